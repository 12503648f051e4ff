//! Keys and nonces. The families cannot make them, because they have no randomness.

use std::io;

use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use ledger_types::{Hash, PrivateKey};
use txfamilies::{UnsignedTransaction, sign_batch};

/// Signs transactions as one batch: either all of them take effect or none. Those without a nonce get a random one, so
/// each call makes a new batch. To retry, post the same batch again.
pub fn sign(
    key: &PrivateKey,
    transactions: impl IntoIterator<Item = UnsignedTransaction>,
) -> io::Result<Batch> {
    let distinct =
        |it: UnsignedTransaction| Ok(if it.nonce.is_empty() { it.with_nonce(new_nonce()?) } else { it });
    Ok(sign_batch(key, &transactions.into_iter().map(distinct).collect::<io::Result<Vec<_>>>()?))
}

/// A random string that makes otherwise identical transactions distinct.
pub fn new_nonce() -> io::Result<String> {
    Ok(format!("{:032x}", u128::from_be_bytes(random()?)))
}

/// A random key.
pub fn new_key(curve: Curve) -> io::Result<PrivateKey> {
    PrivateKey::from_bytes(curve, random()?).map_err(io::Error::other)
}

/// Parses the text of a `.priv` file from `dgt keygen`. Returns `None` if it is not a key of this curve.
pub fn parse_key(curve: Curve, text: &str) -> Option<PrivateKey> {
    PrivateKey::from_bytes(curve, text.trim().parse::<Hash>().ok()?.0).ok()
}

pub(crate) fn random<const N: usize>() -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes)
        .map_err(|error| io::Error::other(format!("reading random bytes from the system: {error}")))?;
    Ok(bytes)
}
