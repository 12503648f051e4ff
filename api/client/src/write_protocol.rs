//! The one check of the network's protocol, which precedes every write that the library signs.

use std::sync::atomic::Ordering;

use dgt_api_types::ErrorKind;
use ledger_types::{Protocol, Rule, identity, setting};
use txfamilies::dec::{Command, Ticket};
use txfamilies::{UnsignedTransaction, user};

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
        self.require_pinned_network()?;
        if self.knows_write_protocol() {
            return Ok(());
        }
        let newest = self.at_newest();
        let mut protocol = newest.sharing_reads().protocol_number()?;
        if protocol < WRITE_PROTOCOL.number() {
            // The node may be behind the vote, and an earlier attempt may have taken effect since.
            protocol = match newest.fresh().protocol_number() {
                Err(error) if error.is(ErrorKind::FreshUnsupported) => protocol,
                confirmed => confirmed?,
            };
        }
        if protocol < WRITE_PROTOCOL.number() {
            return Err(Error::Unsupported { protocol });
        }
        self.has_write_protocol.store(true, Ordering::Relaxed);
        Ok(())
    }

    /// Like [`Client::require_write_protocol`], unless the transaction is allowed under any protocol.
    pub(crate) fn require_protocol_for(&self, transaction: &UnsignedTransaction) -> Result<()> {
        if self.knows_write_protocol() || is_exempt(transaction) {
            return self.require_pinned_network();
        }
        self.require_write_protocol()
    }

    fn knows_write_protocol(&self) -> bool {
        self.has_write_protocol.load(Ordering::Relaxed)
    }

    /// A rollback can undo the vote.
    pub(crate) fn forget_write_protocol(&self) {
        self.has_write_protocol.store(false, Ordering::Relaxed);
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
pub(crate) fn upgrade_advice(protocol: u64) -> String {
    let missing = protocol.saturating_add(1)..=WRITE_PROTOCOL.number();
    let votes: Vec<String> =
        missing.map(|number| format!("`dgt proposal create dgt.protocol={number}`")).collect();
    format!(
        "writes need dgt.protocol {WRITE_PROTOCOL}, but the network runs {protocol}. Upgrade all nodes, then vote with \
         {}. Until then, `withdraw` still stops a payment. Ids that paid before protocol 6 can pay again, so seal them \
         after the vote: see docs/operate/upgrading.md",
        votes.join(" and then ")
    )
}
