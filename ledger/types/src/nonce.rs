//! A transaction names its network in its nonce, as `dgt-network:ID:ANYTHING`. From protocol 3 on, it is then valid on
//! no other network, and not after a rollback, which gives a network a new id. The nonce is signed, every client library
//! can set it, and earlier protocols ignore it.
//!
//! A rejected transaction is not spent, so anybody can post it again when it would succeed. If `ANYTHING` begins with
//! `until=MILLISECONDS:`, it is valid only in blocks up to that time.
//!
//! From protocol 5 on, `ID` may be followed by `@` and the [`Actor`] for which the transaction acts. Earlier protocols
//! take that for another network.

use crate::acting::Actor;
use crate::ids::NetworkId;

const PREFIX: &str = "dgt-network:";
const UNTIL: &str = "until=";

/// A nonce that names the network. `unique` distinguishes transactions that are otherwise identical.
pub fn naming(network: NetworkId, unique: impl std::fmt::Display) -> String {
    format!("{PREFIX}{network}:{unique}")
}

/// Like [`naming`], for a transaction that expires at `until_ms`, in milliseconds since 1970.
pub fn expiring(network: NetworkId, until_ms: u64, unique: impl std::fmt::Display) -> String {
    naming(network, format_args!("{UNTIL}{until_ms}:{unique}"))
}

/// The same nonce for a transaction that acts for `actor`. If it names no network yet, it gets `network`.
pub fn acting_as(network: NetworkId, actor: &Actor, nonce: &str) -> String {
    let rest = nonce.strip_prefix(PREFIX).and_then(|named| named.split_once(':'));
    match rest {
        Some((id, rest)) => format!("{PREFIX}{}@{actor}:{rest}", id.split('@').next().unwrap_or(id)),
        None => format!("{PREFIX}{network}@{actor}:{nonce}"),
    }
}

/// The text of the [`Actor`] that a nonce names, and the nonce's beginning before it.
pub fn actor_in(nonce: &str) -> Option<(&str, &str)> {
    let end = PREFIX.len() + nonce.strip_prefix(PREFIX)?.split(':').next()?.len();
    nonce[..end].split_once('@').map(|(beginning, actor)| (actor, beginning))
}

/// The time at which a nonce expires. A malformed time counts as 0, so that a client's mistake shows at once.
pub fn expiry_ms(nonce: &str) -> Option<u64> {
    let time = nonce.strip_prefix(PREFIX)?.split(':').nth(1)?.strip_prefix(UNTIL)?;
    Some(time.parse().unwrap_or(0))
}

/// The network that a nonce names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NamedNetwork {
    None,
    This,
    /// Also a malformed id, so that a client's mistake does not leave its transactions valid everywhere.
    Other,
}

impl NamedNetwork {
    pub fn of(nonce: &str, this: NetworkId) -> Self {
        let Some(rest) = nonce.strip_prefix(PREFIX) else { return Self::None };
        let id = rest.split_once(':').map_or(rest, |(id, _)| id);
        if id.parse().is_ok_and(|id: NetworkId| id == this) { Self::This } else { Self::Other }
    }
}
