//! Who gives an account's orders, and what restricts its payments. docs/reference/money-rules.md has the records.

use crate::dec::{Account, Amount};
use crate::dec_record::{
    ACCOUNT, DECIMAL_BYTES, INVALID, account, account_address, bytes, coin_address, flag, number, read,
    read_coin,
};
use crate::{Host, Result, reject};

/// The limit with which the consortium's account begins, in coins. Its spend period begins as 1 s.
const CONSORTIUM_LIMIT: u64 = 100_001;

/// What restricts an account's payments, besides its balance. The default restricts nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// The most that one payment or hold may have.
    pub limit: Option<Amount>,
    /// The fewest seconds between two payments or holds.
    pub spend_period: u64,
    /// Whether the coin's admin has frozen the account. It can then receive coins, but give no order.
    pub is_frozen: bool,
    /// Whether its owners let it pay.
    pub is_on: bool,
}

impl Default for Limits {
    fn default() -> Self {
        Self { limit: None, spend_period: 0, is_frozen: false, is_on: true }
    }
}

impl Limits {
    fn read(rest: &mut &[u8], decimals: u8) -> Result<Self> {
        let units = number(rest, 8)?;
        let limit = (units > 0).then(|| Amount::from_units(units, decimals));
        Ok(Self { limit, spend_period: number(rest, 8)?, ..Self::default() })
    }
}

/// `needed` of the members must approve each order.
pub(crate) struct Owners {
    pub(crate) needed: u64,
    pub(crate) members: Vec<Account>,
}

impl Owners {
    fn key_of(id: &Account) -> Self {
        Self { needed: 1, members: vec![id.clone()] }
    }

    fn read(rest: &mut &[u8]) -> Result<Self> {
        let needed = number(rest, 8)?;
        Ok(Self { needed, members: (0..number(rest, 4)?).map(|_| account(rest)).collect::<Result<_>>()? })
    }
}

pub(crate) struct AccountRules {
    pub(crate) owners: Owners,
    pub(crate) limits: Limits,
}

impl AccountRules {
    /// For an account without a record, these are the rules with which it would begin.
    pub(crate) fn of(host: &impl Host, id: &Account) -> Result<Self> {
        let Some(value) = host.get(&account_address(host, id)) else { return Self::initial(host, id) };
        read(&value, ACCOUNT, |rest| {
            let (_id, _balance, decimals) = (bytes(rest, 22)?, number(rest, 8)?, bytes(rest, 1)?[0]);
            let owners = match bytes(rest, 1)? {
                [0] => Owners::key_of(id),
                [1] => Owners::read(rest)?,
                [2] => Coin::read(host)?.ok_or(INVALID)?.signers,
                _ => reject!("{INVALID}"),
            };
            let (limits, _bounds) = (Limits::read(rest, decimals)?, Limits::read(rest, decimals)?);
            let (is_on, is_frozen) = (flag(rest)?, flag(rest)?);
            Ok(Self { owners, limits: Limits { is_on, is_frozen, ..limits } })
        })
    }

    fn initial(host: &impl Host, id: &Account) -> Result<Self> {
        Ok(match Coin::read(host)? {
            Some(coin) if coin.consortium == *id => {
                let limits =
                    Limits { limit: Some(CONSORTIUM_LIMIT.into()), spend_period: 1, ..Limits::default() };
                Self { owners: coin.signers, limits }
            }
            coin => Self { owners: Owners::key_of(id), limits: coin.map(|it| it.bounds).unwrap_or_default() },
        })
    }
}

/// What the coin's record says about accounts.
struct Coin {
    consortium: Account,
    /// The owners of the consortium's account.
    signers: Owners,
    /// The limits of a new account.
    bounds: Limits,
}

impl Coin {
    fn read(host: &impl Host) -> Result<Option<Self>> {
        let Some(value) = host.get(&coin_address(host)) else { return Ok(None) };
        read_coin(&value, |decimals, rest| {
            let (_shares, _burns, _admin) =
                (bytes(rest, 2 * DECIMAL_BYTES)?, number(rest, 8)?, bytes(rest, 22)?);
            let (_issuers, consortium, signers) = (Owners::read(rest)?, account(rest)?, Owners::read(rest)?);
            let bounds = Limits::read(&mut &rest.last_chunk::<16>().ok_or(INVALID)?[..], decimals)?;
            Ok(Some(Self { consortium, signers, bounds }))
        })
    }
}
