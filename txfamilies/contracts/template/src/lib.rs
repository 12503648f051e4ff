//! A token to play with: every key starts with a balance, and can pay any other key.

use dgt_contract_sdk::{Host, Key, Result, Row, contract, ensure};
use serde::Deserialize;

/// What a key has before its first transfer. Anyone can make keys, so a real token would have an issuer instead.
const OPENING_BALANCE: u64 = 1_000_000;

#[derive(Row)]
#[row(table = "token_wallets")]
struct Wallet {
    #[row(key)]
    owner: Key,
    balance: u64,
}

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

contract!(apply, tables = [Wallet]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    match call {
        Call::Transfer { to, amount } => transfer(host, to, amount),
        Call::Balance { of } => host.answer(&wallet(host, of.unwrap_or_else(|| host.signer()))?.balance),
    }
}

fn transfer(host: &mut impl Host, to: Key, amount: u64) -> Result {
    let payer = wallet(host, host.signer())?;
    let available = payer.balance;
    ensure!(amount <= available, "The signer has only {available}");
    Wallet { balance: available - amount, ..payer }.put(host)?;
    // This read follows the write, because `to` may be the signer.
    let payee = wallet(host, to)?;
    Wallet { balance: payee.balance + amount, ..payee }.put(host)
}

fn wallet(host: &impl Host, owner: Key) -> Result<Wallet> {
    Ok(Wallet::get(host, &owner)?.unwrap_or(Wallet { owner, balance: OPENING_BALANCE }))
}

#[cfg(test)]
mod tests;
