//! Signs governance transactions, so that they are valid on one network only, and not for long.

use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::Result;
use ledger_types::proto::client as proto;
use ledger_types::{Rule, nonce, setting};
use serde::Deserialize;
use serde::de::IgnoredAny;
use txfamilies::{BatchSigner as _, UnsignedTransaction};

use crate::ask::confirm_or_refuse;
use crate::connection::client::Connection;
use crate::connection::signing_network::check_network;
use dgt::home::signing_key::SigningKey;

/// How long a transaction is valid. Until then, anybody can post it again if it was rejected.
pub(crate) const LIFETIME_MS: u64 = 15 * 60 * 1000;

static IS_NOT_A_COPY: AtomicBool = AtomicBool::new(false);

/// Notes the value of `--not-a-copy`.
pub(crate) fn set_not_a_copy(is_not_a_copy: bool) {
    IS_NOT_A_COPY.store(is_not_a_copy, Ordering::Relaxed);
}

/// When a transaction that is signed now expires.
pub(crate) fn deadline_ms(connection: &Connection) -> Result<u64> {
    Ok(connection.signing_ms()?.saturating_add(LIFETIME_MS))
}

/// Signs a batch in which each transaction names the network of the node. A nonce that it has becomes the end of the new one.
pub(crate) fn sign(
    connection: &Connection,
    key: &SigningKey,
    transactions: impl IntoIterator<Item = UnsignedTransaction>,
) -> Result<proto::Batch> {
    check_network(connection, &key.public_key())?;
    let network = connection.network_id()?;
    let transactions: Vec<UnsignedTransaction> = transactions.into_iter().collect();
    check_replay(connection, &transactions)?;
    let until_ms = deadline_ms(connection)?;
    let named = |it: UnsignedTransaction| {
        let unique = dgt_client::new_nonce()? + &it.nonce;
        Ok(it.with_nonce(nonce::expiring(network, until_ms, unique)))
    };
    Ok(key.sign_round(&transactions.into_iter().map(named).collect::<Result<Vec<_>>>()?, 1)?)
}

/// A network that was rolled back may be a trial copy, and before protocol 3 its original would accept these
/// transactions. A vote on the protocol passes: it ends that risk, and the original needs it too before it can write.
fn check_replay(connection: &Connection, transactions: &[UnsignedTransaction]) -> Result<()> {
    if IS_NOT_A_COPY.load(Ordering::Relaxed) {
        return Ok(());
    }
    let address = setting::address(setting::PROTOCOL).to_string();
    let is_on_protocol = transactions.iter().all(|transaction| transaction.outputs.contains(&address));
    let protocol = connection.protocol()?;
    if is_on_protocol || protocol.has(Rule::NetworkNonces) || !was_rolled_back(connection)? {
        return Ok(());
    }
    let risk = "if this network is a trial copy, anybody can post this batch to the original network";
    confirm_or_refuse(
        &format!("Before dgt.protocol 3, {risk}.\nSign it anyway?"),
        format_args!(
            "nothing was signed: {risk}. If this is the real network, add --not-a-copy. On a copy, first vote up \
             to protocol 3, which prevents that: `dgt proposal create dgt.protocol={}{}`",
            protocol.number() + 1,
            connection.flag()
        ),
    )
}

fn was_rolled_back(connection: &Connection) -> Result<bool> {
    #[derive(Deserialize)]
    struct Network {
        rollbacks: Vec<IgnoredAny>,
    }

    Ok(!connection.data::<Network>("/network", &[])?.rollbacks.is_empty())
}
