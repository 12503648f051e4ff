//! The one check of the network's protocol, which precedes every write that the library signs.

use std::sync::atomic::Ordering;

use dgt_api_types::ErrorKind;
use ledger_types::{Protocol, Rule, identity, setting};
use txfamilies::dec::{Command, Ticket};
use txfamilies::{UnsignedTransaction, request, user};

use crate::client::Client;
use crate::error::{Error, Result};

/// The oldest protocol under which the library signs writes.
pub const WRITE_PROTOCOL: Protocol = Rule::IdempotencyKeys.since();

impl Client {
    /// Fails with [`Error::Unsupported`] unless the network runs [`WRITE_PROTOCOL`] or a later one. It first
    /// [requires a pinned network](Client::require_pinned_network), whose protocol that then is.
    ///
    /// The library calls this before it signs a write. After the first success, the client and its clones make no
    /// further request for it, until they notice a rollback.
    pub fn require_write_protocol(&self) -> Result<()> {
        self.require_protocol(WRITE_PROTOCOL, "writes")
    }

    /// Like [`Client::require_write_protocol`], for a write with this idempotency key.
    pub(crate) fn require_protocol_for_key(&self, key: &request::Key) -> Result<()> {
        if key.since() <= WRITE_PROTOCOL {
            return self.require_write_protocol();
        }
        self.require_protocol(key.since(), "idempotency keys of more than 64 bytes")
    }

    /// `feature` is a plural, such as "writes".
    pub(crate) fn require_protocol(&self, needed: Protocol, feature: &'static str) -> Result<()> {
        self.require_pinned_network()?;
        if self.knows_protocol(needed) {
            return Ok(());
        }
        let needed = needed.number();
        let newest = self.at_newest();
        let mut protocol = newest.sharing_reads().protocol_number()?;
        if protocol < needed {
            // The node may be behind the vote, and an earlier attempt may have taken effect since.
            protocol = match newest.fresh().protocol_number() {
                Err(error) if error.is(ErrorKind::FreshUnsupported) => protocol,
                confirmed => confirmed?,
            };
        }
        if protocol < needed {
            return Err(Error::Unsupported { protocol, needed, feature });
        }
        self.known_protocol.fetch_max(protocol, Ordering::Relaxed);
        Ok(())
    }

    /// Like [`Client::require_write_protocol`], unless the transaction is allowed under any protocol.
    pub(crate) fn require_protocol_for(&self, transaction: &UnsignedTransaction) -> Result<()> {
        if self.knows_protocol(WRITE_PROTOCOL) || is_exempt(transaction) {
            return self.require_pinned_network();
        }
        self.require_write_protocol()
    }

    fn knows_protocol(&self, needed: Protocol) -> bool {
        self.known_protocol.load(Ordering::Relaxed) >= needed.number()
    }

    /// A rollback can undo the vote.
    pub(crate) fn forget_write_protocol(&self) {
        self.known_protocol.store(0, Ordering::Relaxed);
    }

    pub(crate) fn protocol_number(&self) -> Result<u64> {
        let stored = self.state(&setting::address(setting::PROTOCOL))?;
        Ok(Protocol::read(stored.as_deref()).map_or_else(|newer| newer.needed, Protocol::number))
    }
}

/// Votes are how a network upgrades. Stopping a payment and removing a user must not wait for them.
fn is_exempt(transaction: &UnsignedTransaction) -> bool {
    let UnsignedTransaction { family_name, family_version, payload, .. } = transaction;
    if identity::is_governance(family_name, family_version) {
        return true;
    }
    if family_name == user::FAMILY {
        return user::Payload::decode(payload).is_ok_and(|change| change.verb == user::Verb::Remove);
    }
    let Some(ticket) = Ticket::decode(family_name, family_version, payload) else { return false };
    matches!(ticket.instruction.command(), Some(Command::Cancel | Command::CancelPayout))
}

/// The text of [`Error::Unsupported`].
pub(crate) fn upgrade_advice(protocol: u64, needed: u64, feature: &str) -> String {
    let missing = protocol.saturating_add(1)..=needed;
    let votes: Vec<String> =
        missing.map(|number| format!("`dgt proposal create dgt.protocol={number}`")).collect();
    let about_payments = if protocol < WRITE_PROTOCOL.number() {
        ". Until then, `withdraw` still stops a payment. Ids that paid before protocol 6 can pay again, so seal them \
         after the vote"
    } else {
        ""
    };
    format!(
        "{feature} need dgt.protocol {needed}, but the network runs {protocol}. Upgrade all nodes, then vote with \
         {}{about_payments}: see docs/operate/upgrading.md",
        votes.join(" and then ")
    )
}
