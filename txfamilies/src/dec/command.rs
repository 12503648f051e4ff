//! The commands that a transaction can carry. The order of fields and variants must not change: signers approve the
//! hash of a command's Borsh encoding, and some of these types are stored in records.

use std::collections::BTreeMap;
use std::fmt;
use std::str::FromStr;

use borsh::{BorshDeserialize, BorshSerialize};
use data_encoding::HEXLOWER;

use super::approvals::{Signers, digest};
use super::decimal::Decimal;
use super::names::{AccountId, Label, TokenId};
use super::violation::Violation;

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Command {
    /// A vote to issue the coin.
    Emission(Box<Charter>),
    /// A vote to replace the coin's admin, issuers or signers.
    Appoint(Appointment),
    /// An issuer's approval of a payment from a pool.
    Payout {
        pool: CoinPool,
        to: AccountId,
        amount: Decimal,
    },
    /// Withdraws an issuer's approval of a payout. The payload's transfer id identifies the payout.
    CancelPayout,
    Faucet {
        to: AccountId,
        amount: Decimal,
    },
    /// Opens the signer's account. Without `owners`, it belongs to the signer's key.
    Open {
        options: AccountOptions,
        owners: Option<Signers>,
    },
    /// Creates an alias, or disables it if `account` is `None`.
    Alias {
        alias: AccountId,
        account: Option<AccountId>,
    },
    Invoice {
        target: AccountId,
        invoice: Invoice,
    },
    /// An owner's approval of an order. An order is an action that the account is to perform.
    Order(Order),
    /// Withdraws an owner's approval of an order. The payload's transfer id identifies the order.
    Cancel,
}

/// An action by an account. It is executed once enough owners have approved it.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Order {
    Options(AccountOptions),
    Pay {
        to: AccountId,
        amount: Decimal,
        purchase: Option<Purchase>,
    },
    Target {
        id: AccountId,
        listing: Listing,
        invoice: Option<Invoice>,
    },
    Burn {
        amount: Decimal,
    },
    Govern {
        account: AccountId,
        limit: Option<Decimal>,
        frozen: Option<bool>,
    },
    Hold {
        name: Label,
        payee: AccountId,
        amount: Decimal,
        until_ms: u64,
        arbiter: Option<AccountId>,
    },
    /// Releases or refunds a hold. If `made_by` is set, the hold must have been created by that transaction.
    Settle {
        how: Settlement,
        name: Label,
        payer: AccountId,
        payee: AccountId,
        made_by: Option<[u8; 64]>,
    },
    TokenDefine {
        token: TokenId,
        kind: TokenKind,
        cap: Option<Decimal>,
    },
    TokenMint {
        token: TokenId,
        to: AccountId,
        quantity: Quantity,
    },
    /// Transfers tokens. The rules ignore `price`, which only states the seller's asking price in an
    /// [`Offer`](super::Offer).
    TokenTransfer {
        token: TokenId,
        to: AccountId,
        quantity: Quantity,
        price: Option<Decimal>,
    },
    TokenBurn {
        token: TokenId,
        quantity: Quantity,
    },
}

impl Command {
    /// The command without the parts that change when a caller asks for the same again: a hold's end may be given as a
    /// duration, and a purchase pays whoever owns the target now.
    #[doc(hidden)]
    #[must_use]
    pub fn as_requested(&self) -> Self {
        let mut command = self.clone();
        match &mut command {
            Self::Order(Order::Hold { until_ms, .. }) => *until_ms = 0,
            Self::Order(Order::Pay { to, purchase: Some(purchase), .. }) => *to = purchase.target,
            _ => {}
        }
        command
    }

    /// The command as the record of its transfer id keeps it. Only the texts of a target could make that large, so their
    /// hash stands for them.
    pub(super) fn abridged(mut self) -> Self {
        if let Self::Order(Order::Target { listing, .. }) = &mut self
            && !listing.texts.is_empty()
        {
            let key = "sha256".parse().expect("invariant: a short word is a label");
            listing.texts = [(key, HEXLOWER.encode(&digest(&listing.texts)))].into();
        }
        self
    }

    /// Whether this command asks for the same as an earlier one with its transfer id.
    pub(super) fn repeats(&self, earlier: &Self) -> bool {
        let [mut new, mut old] = [self, earlier].map(Self::as_requested);
        // A settlement need not say which hold of that name it means.
        if let Self::Order(Order::Settle { made_by: new, .. }) = &mut new
            && let Self::Order(Order::Settle { made_by: old, .. }) = &mut old
            && (new.is_none() || old.is_none())
        {
            *new = *old;
        }
        new == old || new.abridged() == old
    }

    pub fn verb(&self) -> &'static str {
        match self {
            Self::Emission(_) => "emission",
            Self::Appoint(_) => "appoint",
            Self::Payout { .. } | Self::Order(Order::Pay { purchase: None, .. }) => "send",
            Self::CancelPayout | Self::Cancel => "cancel",
            Self::Faucet { .. } => "faucet",
            Self::Open { .. } => "account",
            Self::Alias { .. } => "alias",
            Self::Invoice { .. } => "invoice",
            Self::Order(Order::Options(_)) => "opts",
            Self::Order(Order::Pay { .. }) => "pay",
            Self::Order(Order::Target { .. }) => "target",
            Self::Order(Order::Burn { .. }) => "burn",
            Self::Order(Order::Govern { .. }) => "govern",
            Self::Order(Order::Hold { .. }) => "hold",
            Self::Order(Order::Settle { how: Settlement::Release, .. }) => "release",
            Self::Order(Order::Settle { how: Settlement::Refund, .. }) => "refund",
            Self::Order(Order::TokenDefine { .. }) => "token_define",
            Self::Order(Order::TokenMint { .. }) => "token_mint",
            Self::Order(Order::TokenTransfer { .. }) => "token_transfer",
            Self::Order(Order::TokenBurn { .. }) => "token_burn",
        }
    }
}

impl From<Order> for Command {
    fn from(order: Order) -> Self {
        Self::Order(order)
    }
}

/// The terms on which the coin is issued. Once it has been issued, only an [`Appointment`] can change them.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Charter {
    pub name: Label,
    pub total: Decimal,
    /// The number of decimal places: the smallest unit is 10^-`decimals` coins.
    pub decimals: u8,
    /// The foundation pool's share of the total, in percent.
    pub foundation_share: Decimal,
    /// The minting pool's share of the total, in percent.
    pub minting_share: Decimal,
    /// The maximum number of burn operations.
    pub burns: u64,
    pub admin: AccountId,
    /// The signers who approve payouts from the pools.
    pub issuers: Signers,
    pub consortium: AccountId,
    /// The owners of the consortium's account.
    pub signers: Signers,
    /// The highest payment limit that an account's owners may set; 0 means no maximum.
    pub limit: Decimal,
    /// The shortest spend period (the minimum time between an account's payments) that owners may set, in seconds.
    pub spend_period: u64,
    pub details: CoinDetails,
}

/// Information about the coin for wallets to display. The rules ignore it.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct CoinDetails {
    pub symbol: Option<Label>,
    pub link: Option<String>,
    pub nominal: Option<Decimal>,
    pub nominal_name: Option<Label>,
    pub fee: Option<Decimal>,
    pub tips: BTreeMap<Label, Decimal>,
    pub mint_param: BTreeMap<Label, Decimal>,
    /// The public keys of those issuers that the `Emission` command identified by key rather than by account id.
    pub issuer_keys: BTreeMap<AccountId, String>,
}

/// A change to the coin's admin, issuers or signers. Fields that are `None` stay unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Appointment {
    pub admin: Option<AccountId>,
    pub issuers: Option<Signers>,
    pub signers: Option<Signers>,
}

/// An update to an account's options. Fields that are `None` stay unchanged.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct AccountOptions {
    pub limit: Option<Decimal>,
    pub spend_period: Option<u64>,
    pub is_on: Option<bool>,
}

/// A reserve of coins that have been issued but not yet paid to an account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum CoinPool {
    Foundation,
    Minting,
    Sale,
}

impl CoinPool {
    pub const ALL: [Self; 3] = [Self::Foundation, Self::Minting, Self::Sale];
}

impl fmt::Display for CoinPool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Foundation => "foundation",
            Self::Minting => "minting",
            Self::Sale => "sale",
        })
    }
}

impl FromStr for CoinPool {
    type Err = Violation;

    fn from_str(text: &str) -> Result<Self, Violation> {
        let pool = Self::ALL.into_iter().find(|pool| pool.to_string() == text);
        pool.ok_or(Violation::InvalidField { field: "pool", expected: "foundation, minting or sale" })
    }
}

/// Describes a target (a thing for sale). `price` is informational: a buyer pays the price in the target's invoice.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Listing {
    pub name: Label,
    pub price: Decimal,
    /// Additional text fields, such as `url` and `target_info`.
    pub texts: BTreeMap<Label, String>,
}

/// The terms on which a target is for sale.
#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Invoice {
    pub price: Decimal,
    pub number: Option<Label>,
    pub customer: Option<AccountId>,
    pub until_ms: Option<u64>,
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub struct Purchase {
    pub target: AccountId,
    /// The invoice's number.
    pub number: Option<Label>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Settlement {
    /// Pays the payee.
    Release,
    /// Pays the payer back.
    Refund,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum TokenKind {
    Fungible {
        decimals: u8,
    },
    /// A non-fungible token: each unit is a named item.
    Unique,
}

impl TokenKind {
    pub fn decimals(self) -> u8 {
        match self {
            Self::Fungible { decimals } => decimals,
            Self::Unique => 0,
        }
    }

    pub fn as_str(self) -> &'static str {
        match self {
            Self::Fungible { .. } => "fungible",
            Self::Unique => "unique",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, BorshSerialize, BorshDeserialize)]
pub enum Quantity {
    Amount(Decimal),
    Item(Label),
}

impl Quantity {
    /// `None` for an item.
    pub fn amount(&self) -> Option<Decimal> {
        if let Self::Amount(amount) = self { Some(*amount) } else { None }
    }

    /// `None` for an amount.
    pub fn item(&self) -> Option<&Label> {
        if let Self::Item(item) = self { Some(item) } else { None }
    }
}
