//! The network's coin. A contract has an account of its own, and can be the arbiter of holds.
//!
//! It must list `"dec"` in `calls`. What dec refuses, such as a payment above the balance, ends the transaction.
//!
//! A contract cannot spend its caller's coins. The caller puts them into a hold with the contract as arbiter, in the
//! same batch. The contract [takes](take) a hold for itself, or releases one for another (`dgt dec hold --call`):
//!
//! ```
//! use dgt_contract_sdk::dec::{self, Account, Amount};
//! use dgt_contract_sdk::{Host, Result, TestHost, ensure};
//!
//! fn apply(host: &mut impl Host, hold: String) -> Result {
//!     let (buyer, shop) = (Account::of(host, &host.signer()), Account::of(host, &TestHost::key("shop")));
//!     let paid = dec::release(host, &hold, &buyer, &shop)?;
//!     ensure!(paid == Amount::from(40), "The price is 40, not {paid}");
//!     Ok(())
//! }
//!
//! let (mut host, key) = (TestHost::new(apply), TestHost::key("buyer"));
//! let (buyer, shop) = (Account::of(&host, &key), Account::of(&host, &TestHost::key("shop")));
//! host.add_hold("short", &buyer, &shop, "39.5");
//! host.add_hold("right", &buyer, &shop, "40");
//! assert_eq!(host.send(&key, "short").unwrap_err(), "The price is 40, not 39.5");
//! host.send(&key, "right").unwrap();
//! assert_eq!(host.balance(&shop), Amount::from(40));
//! ```

use std::fmt;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

pub use crate::amount::Amount;
use crate::cbor::Item;
use crate::dec_record::{COIN, COIN_NAME, DID, HOLD, INVALID, address, bytes, number, read};
use crate::{Error, Event, Host, Key, Result, ensure, hex};

/// The id of an account. In JSON it is a text: `0x` and 44 hex characters in lower case.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String")]
pub struct Account(String);

impl Account {
    /// The account of a signer, or of [the contract](Host::contract_key).
    pub fn of(host: &impl Host, key: &Key) -> Self {
        Self::with_checksum(host, &hex::encode(&host.keccak256(key.as_ref())[12..]))
    }

    /// Fails if the id is mistyped. dec checks the accounts that it gets, so this is for those that a contract stores.
    pub fn check(&self, host: &impl Host) -> Result {
        ensure!(*self == Self::with_checksum(host, &self.0[2..42]), "The account {self} is mistyped");
        Ok(())
    }

    /// The id, with `0x`.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn with_checksum(host: &impl Host, digits: &str) -> Self {
        let checksum = host.sha256(&[digits.as_bytes(), &host.sha256(digits.as_bytes())].concat());
        Self(["0x", digits, &hex::encode(&checksum[..2])].concat())
    }
}

impl TryFrom<String> for Account {
    type Error = Error;

    fn try_from(text: String) -> Result<Self> {
        let digits = text.strip_prefix("0x").unwrap_or_default();
        let is_account = digits.len() == 44 && digits.bytes().all(|it| hex::digit(it).is_some());
        ensure!(is_account, "an account is 0x and 44 hex characters in lower case");
        Ok(Self(text))
    }
}

impl FromStr for Account {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        text.to_owned().try_into()
    }
}

/// The characters of the id.
impl AsRef<[u8]> for Account {
    fn as_ref(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

impl fmt::Display for Account {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

#[cfg(not(target_arch = "wasm32"))]
impl schemars::JsonSchema for Account {
    fn schema_name() -> std::borrow::Cow<'static, str> {
        "Account".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({"description": "An account of dec.", "type": "string", "pattern": "^0x[0-9a-f]{44}$"})
    }
}

/// The event `dec/balance`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BalanceChange {
    /// Whose balance has changed.
    pub account: Account,
    /// By how much.
    pub amount: Amount,
    /// Whether the balance fell.
    pub is_debit: bool,
    /// The new balance.
    pub balance: Amount,
    /// The other party: an account, or the name of a pool.
    pub with: String,
}

impl BalanceChange {
    /// `None` for another event.
    pub fn of(event: &Event) -> Option<Self> {
        let change = event.attribute("change").filter(|_| event.kind == "dec/balance")?;
        Some(Self {
            account: event.attribute("account")?.parse().ok()?,
            amount: change.trim_start_matches('-').parse().ok()?,
            is_debit: change.starts_with('-'),
            balance: event.attribute("balance")?.parse().ok()?,
            with: event.attribute("with")?.into(),
        })
    }
}

/// Coins that a payer has set aside. Tokens cannot be held.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hold {
    /// Who gets the coins if they are released.
    pub payee: Account,
    /// Who can release or refund them at any time.
    pub arbiter: Option<Account>,
    /// How many there are.
    pub amount: Amount,
    /// From this time on, in milliseconds since 1970, the payer can take them back.
    pub until_ms: u64,
}

/// The payer's hold of this name, also one that has ended and is not refunded yet. It needs no `calls`.
///
/// **A hold that was only read is no cover.** The payer chose every field, so check all four. Even then the hold can
/// end, be released early, or be shown to the contract twice. For escrow, [`take`] it.
pub fn hold(host: &impl Host, name: &str, payer: &Account) -> Result<Option<Hold>> {
    let Some(value) = host.get(&address(host, "holds", payer.as_str(), name)) else { return Ok(None) };
    let account = |rest: &mut &[u8]| Account::try_from(["0x", &hex::encode(bytes(rest, 22)?)].concat());
    let (units, hold) = read(&value, HOLD, |rest| {
        let (_payer, payee) = (account(rest)?, account(rest)?);
        let arbiter = (bytes(rest, 1)? == [1]).then(|| account(rest)).transpose()?;
        Ok((number(rest, 8)?, Hold { payee, arbiter, amount: Amount::default(), until_ms: number(rest, 8)? }))
    })?;
    let coin = host.get(&address(host, "emissions", DID, COIN_NAME)).ok_or(INVALID)?;
    // The coin's total comes first.
    let decimals = read(&coin, COIN, |rest| Ok(bytes(rest, 12)?[11]))?;
    Ok(Some(Hold { amount: Amount::from_units(units, decimals), ..hold }))
}

/// Pays from the contract's own account. Returns the changes of its balance and of the payee's, or none if they are the
/// same account.
pub fn pay(host: &mut impl Host, to: &Account, amount: Amount) -> Vec<BalanceChange> {
    let own = Account::of(host, &host.contract_key());
    send(host, "send", [own.as_str(), "accounts"], to, Item::map([("val", amount.item())]))
}

/// Moves the coins of the signer's hold to the contract's own account, and returns their amount. **Compare it with what
/// is due**: the payer chose it. From then on only the contract can [`pay`] them, whenever the hold would have ended.
///
/// The transaction ends unless the contract is both payee and arbiter of the hold, which needs `dgt.protocol` 5.
/// `dgt contract call --pay` makes such a hold. To take one of a shared account, [`release`] it to the contract.
///
/// ```
/// use dgt_contract_sdk::dec::{self, Account, Amount};
/// use dgt_contract_sdk::{Host, Result, TestHost, ensure};
///
/// fn apply(host: &mut impl Host, hold: String) -> Result {
///     let paid = dec::take(host, &hold)?;
///     ensure!(paid == Amount::from(40), "The deposit is 40, not {paid}");
///     Ok(())
/// }
///
/// let (mut host, key) = (TestHost::new(apply), TestHost::key("bidder"));
/// let (bidder, own) = (Account::of(&host, &key), Account::of(&host, &host.contract_key()));
/// host.add_hold("deposit", &bidder, &own, "40");
/// assert_eq!(dec::hold(&host, "deposit", &bidder).unwrap().unwrap().amount, Amount::from(40));
/// host.send(&key, "deposit").unwrap();
/// assert_eq!((host.balance(&own), dec::hold(&host, "deposit", &bidder)), (Amount::from(40), Ok(None)));
/// ```
pub fn take(host: &mut impl Host, hold: &str) -> Result<Amount> {
    let [payer, own] = [host.signer(), host.contract_key()].map(|key| Account::of(host, &key));
    release(host, hold, &payer, &own)
}

/// Gives the coins of a hold to its payee, and returns their amount. **Compare it with the price**: the payer chose it.
///
/// The transaction ends unless `payer` has a hold of this name for `payee`, and the contract is its arbiter or payer.
pub fn release(host: &mut impl Host, hold: &str, payer: &Account, payee: &Account) -> Result<Amount> {
    settle(host, "release", hold, payer, payee)
}

/// Like [`release`], but returns the coins to the payer. The contract must be the arbiter or the payee.
pub fn refund(host: &mut impl Host, hold: &str, payer: &Account, payee: &Account) -> Result<Amount> {
    settle(host, "refund", hold, payer, payee)
}

fn settle(host: &mut impl Host, verb: &str, hold: &str, payer: &Account, payee: &Account) -> Result<Amount> {
    let (to, from) = if verb == "release" { (payee, payer) } else { (payer, payee) };
    let changes = send(host, verb, [hold, "holds"], payee, Item::map([("payer", payer.as_str().into())]));
    let credit = changes.iter().find(|it| it.account == *to && it.with == from.0 && !it.is_debit);
    Ok(credit.ok_or("The hold has paid nothing")?.amount)
}

/// `record` is a name and its group.
fn send(
    host: &mut impl Host,
    verb: &str,
    record: [&str; 2],
    to: &Account,
    arguments: Item,
) -> Vec<BalanceChange> {
    let reference = |[name, group]: [&str; 2]| Item::Array(vec![name.into(), group.into(), DID.into()]);
    let seconds = Amount::from_units(host.time_ms(), 3).item();
    let command = Item::map([
        ("Name", reference(record)),
        ("To", Item::Array(vec![reference([to.as_str(), "accounts"])])),
        ("Value", Item::map([(verb, arguments), ("timestamp", seconds), ("valid", Item::Integer(3_600))])),
        ("Verb", verb.into()),
    ]);
    let payload = Item::map([("val", Item::Bytes(command.encode()))]).encode();
    host.call("dec", &payload).iter().filter_map(BalanceChange::of).collect()
}
