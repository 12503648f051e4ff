//! A token to play with: every key starts with a balance, and can pay any other key.

use dgt_contract_sdk::{Host, Key, Result, Table, contract, ensure};
use serde::Deserialize;

/// What a key has before its first transfer. Anyone can make keys, so a real token would have an issuer instead.
const OPENING_BALANCE: u64 = 1_000_000;

const BALANCES: Table<u64> = Table::new(0);

/// A call of the token.
#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Call {
    /// Moves tokens from the signer to another key.
    Transfer { to: Key, amount: u64 },
    /// Answers with the balance of a key, by default the signer's.
    Balance { of: Option<Key> },
}

contract!(apply);

fn apply(host: &mut impl Host, call: Call) -> Result {
    match call {
        Call::Transfer { to, amount } => transfer(host, &to, amount),
        Call::Balance { of } => {
            let key = of.unwrap_or_else(|| host.signer());
            host.answer(&balance(host, &key)?)
        }
    }
}

fn transfer(host: &mut impl Host, to: &Key, amount: u64) -> Result {
    let from = host.signer();
    let available = balance(host, &from)?;
    ensure!(amount <= available, "The signer has only {available}");
    BALANCES.set(host, &from, &(available - amount))?;
    // This read follows the write, because `to` may be the signer.
    BALANCES.set(host, to, &(balance(host, to)? + amount))
}

fn balance(host: &impl Host, key: &Key) -> Result<u64> {
    Ok(BALANCES.get(host, key)?.unwrap_or(OPENING_BALANCE))
}

#[cfg(test)]
mod tests;
