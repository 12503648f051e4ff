//! Warns of an account into which a contract can take more than it can pay out: limits stop only what leaves it.

use anyhow::Result;
use ledger_types::contract;
use txfamilies::dec::{Account, AccountId, Coin, DecRecord, RecordKind, RecordName};

use crate::connection::client::Connection;

pub(super) fn limit_warnings(connection: &Connection, name: &str) -> Result<Vec<String>> {
    let Some(coin) = record::<Coin>(connection, &RecordName::Coin)? else { return Ok(Vec::new()) };
    let id = AccountId::of_key(&contract::signer(name));
    let account = record(connection, &RecordName::Account(id))?.unwrap_or_else(|| Account::new(id, &coin, 0));
    let mut warnings = Vec::new();
    if account.limits.limit > 0 {
        warnings.push(format!(
            "the account of {name} has a limit of {}, so it can receive amounts that it cannot pay out at \
             once. The coin's admin can remove the limit with `dgt dec govern contract:{name} --limit 0{}`",
            account.amount(account.limits.limit),
            connection.flag()
        ));
    }
    if account.limits.spend_period > 0 {
        warnings.push(format!(
            "the account of {name} has a spend period of {} s. After each payment, the contract must wait that long \
             before it can pay again, even to another user",
            account.limits.spend_period
        ));
    }
    Ok(warnings)
}

fn record<T: RecordKind>(connection: &Connection, name: &RecordName) -> Result<Option<T>> {
    Ok(connection.state(&name.address())?.map(|value| DecRecord::decode_as(&value)).transpose()?)
}
