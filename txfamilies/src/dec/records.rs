//! The records stored in state. Amounts are integers in the smallest unit of the coin or token, and times are block
//! times in milliseconds. Records are stored in their Borsh encoding, so the order of fields and variants must not
//! change.

use std::collections::BTreeMap;

use borsh::{BorshDeserialize, BorshSerialize};

use super::address::RecordName;
use super::approvals::{Approvals, Board, PendingCommand, Signers};
use super::command::{Charter, CoinPool, Invoice, Listing, TokenKind};
use super::decimal::Decimal;
use super::names::{AccountId, Label, TokenId};

/// A record type, such as [`Account`]. Each is wrapped by one variant of [`DecRecord`].
pub trait RecordKind: Clone + Into<DecRecord> {
    fn of(record: &DecRecord) -> Option<&Self>;
}

macro_rules! records {
    ($($kind:ident),+) => {
        #[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
        pub enum DecRecord {
            $($kind(Box<$kind>)),+
        }

        $(impl From<$kind> for DecRecord {
            fn from(record: $kind) -> Self {
                Self::$kind(Box::new(record))
            }
        }

        impl RecordKind for $kind {
            fn of(record: &DecRecord) -> Option<&Self> {
                if let DecRecord::$kind(record) = record { Some(record) } else { None }
            }
        })+
    };
}

records!(Coin, CoinVotes, PayoutApprovals, Account, Alias, Target, Hold, Token, Holding, TokenItem);

impl DecRecord {
    pub fn name(&self) -> RecordName {
        match self {
            Self::Coin(_) => RecordName::Coin,
            Self::CoinVotes(_) => RecordName::CoinVotes,
            Self::PayoutApprovals(payout) => RecordName::PayoutApprovals(payout.tid.clone()),
            Self::Account(account) => RecordName::Account(account.id),
            Self::Alias(alias) => RecordName::Alias(alias.id),
            Self::Target(target) => RecordName::Target(target.id),
            Self::Hold(hold) => RecordName::Hold(hold.payer, hold.name.clone()),
            Self::Token(token) => RecordName::Token(token.id.clone()),
            Self::Holding(holding) => RecordName::Holding(holding.account, holding.token.clone()),
            Self::TokenItem(item) => RecordName::TokenItem(item.token.clone(), item.name.clone()),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Coin {
    pub charter: Charter,
    /// The charter's issuers with their terms of office.
    pub issuers: Board,
    /// The charter's signers with their terms of office.
    pub signers: Board,
    pub issued_ms: u64,
    pub total: u64,
    /// Each pool's balance when the coin was issued, in the order of [`CoinPool::ALL`].
    pub shares: [u64; 3],
    /// Each pool's current balance.
    pub pools: [u64; 3],
    pub burnt: u64,
    pub burns_left: u64,
    /// The loosest limits that the owners of a new account may set.
    pub bounds: SpendLimits,
}

impl Coin {
    pub fn amount(&self, units: u64) -> Decimal {
        Decimal::of(units, self.charter.decimals)
    }

    pub fn pool(&self, pool: CoinPool) -> u64 {
        self.pools[pool as usize]
    }
}

/// Each voter's latest vote on issuing the coin or on appointing its admin, issuers or signers.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CoinVotes(pub BTreeMap<AccountId, PendingCommand>);

/// The issuers' approvals for the payout with this transfer id. They are stored separately from the coin's record,
/// which every payment reads.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct PayoutApprovals {
    pub tid: Label,
    pub approvals: Approvals,
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Account {
    pub id: AccountId,
    pub balance: u64,
    /// The coin's number of decimal places. This field and `bounds` are copied from the coin's record, because the
    /// legacy client's `opts` transaction does not declare that record as an input and therefore cannot read it.
    pub decimals: u8,
    pub owners: Owners,
    pub limits: SpendLimits,
    /// The loosest limits that the owners may set.
    pub bounds: SpendLimits,
    pub is_on: bool,
    pub is_frozen: bool,
    /// Whether the account has been opened, either explicitly or by its first command. Until then, the holder of the
    /// account's key can choose its owners.
    pub is_opened: bool,
    pub created_ms: u64,
    pub last_payment_ms: Option<u64>,
    /// The time and amount of the latest incoming payment.
    pub last_income: Option<(u64, u64)>,
    /// The latest transaction that changed the balance. The account's history is read backwards from here.
    pub last_transaction: Option<[u8; 64]>,
    pub approvals: Approvals,
}

impl Account {
    /// An empty account that has not been opened.
    pub fn new(id: AccountId, coin: &Coin, now_ms: u64) -> Self {
        let decimals = coin.charter.decimals;
        let (owners, limits, bounds) = match id == coin.charter.consortium {
            true => (Owners::Consortium, SpendLimits::of_consortium(decimals), SpendLimits::default()),
            false => (Owners::Key, coin.bounds, coin.bounds),
        };
        Self {
            id,
            balance: 0,
            decimals,
            owners,
            limits,
            bounds,
            is_on: true,
            is_frozen: false,
            is_opened: false,
            created_ms: now_ms,
            last_payment_ms: None,
            last_income: None,
            last_transaction: None,
            approvals: Approvals::default(),
        }
    }

    pub fn amount(&self, units: u64) -> Decimal {
        Decimal::of(units, self.decimals)
    }

    /// The signers who approve the account's orders. The closure `coin` is called only for the consortium's account.
    pub fn signers<E>(&self, coin: impl FnOnce() -> Result<Coin, E>) -> Result<Board, E> {
        Ok(match &self.owners {
            Owners::Key => Board::of(&Signers::only(self.id)),
            Owners::Several(signers) => Board::of(signers),
            Owners::Consortium => coin()?.signers,
        })
    }
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Owners {
    /// The key from which the account's id is derived.
    Key,
    Several(Signers),
    /// The signers that the coin's record currently lists.
    Consortium,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct SpendLimits {
    /// The maximum amount of one payment; 0 means no limit.
    pub limit: u64,
    /// The minimum time between two payments, in seconds.
    pub spend_period: u64,
}

impl SpendLimits {
    /// The initial limits of the consortium's account, as in the original DGT.
    fn of_consortium(decimals: u8) -> Self {
        Self { limit: 100_001 * 10_u64.pow(decimals.into()), spend_period: 1 }
    }

    pub(super) fn allow(self, units: u64) -> bool {
        self.limit == 0 || (1..=self.limit).contains(&units)
    }
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Alias {
    pub id: AccountId,
    /// `None` once the alias is disabled.
    pub account: Option<AccountId>,
    pub created_ms: u64,
}

/// A thing for sale.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Target {
    pub id: AccountId,
    pub creator: AccountId,
    pub owner: AccountId,
    pub listing: Listing,
    pub invoice: Option<Invoice>,
    pub created_ms: u64,
}

/// Coins set aside for a payee.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Hold {
    pub name: Label,
    pub payer: AccountId,
    pub payee: AccountId,
    pub arbiter: Option<AccountId>,
    pub units: u64,
    pub until_ms: u64,
    /// The id of the transaction that created the hold.
    pub made_by: [u8; 64],
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Token {
    pub id: TokenId,
    pub issuer: AccountId,
    pub kind: TokenKind,
    pub cap: u64,
    pub supply: u64,
}

impl Token {
    pub fn amount(&self, units: u64) -> Decimal {
        Decimal::of(units, self.kind.decimals())
    }
}

/// An account's balance of one token. For a unique token, this is the number of items. Empty holdings are deleted.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Holding {
    pub account: AccountId,
    pub token: TokenId,
    pub kind: TokenKind,
    pub units: u64,
}

impl Holding {
    pub fn amount(&self) -> Decimal {
        Decimal::of(self.units, self.kind.decimals())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct TokenItem {
    pub token: TokenId,
    pub name: Label,
    /// `None` once the item is burnt.
    pub holder: Option<AccountId>,
}
