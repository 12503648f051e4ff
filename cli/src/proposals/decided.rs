//! Determines what a settings transaction did. The answer comes from the transaction's receipt, which concurrent votes
//! cannot affect.

use std::io::Write;
use std::time::Duration;

use anyhow::Result;
use dgt_client::api::Receipt;
use ledger_types::setting;
use txfamilies::UnsignedTransaction;
use txfamilies::settings::CLOSED_EVENT;

use crate::connection::client::Connection;
use crate::outcome::{Outcome, Report};
use crate::reading::open_proposals::{self, OpenProposal};
use crate::writing::commit::{Sent, commit};
use crate::writing::governance;
use dgt::home::signing_key::SigningKey;

pub(super) struct Decided {
    /// The open proposals after the transaction, if it changed them.
    pub(super) open: Vec<OpenProposal>,
    /// The keys of the settings that the transaction changed.
    pub(super) updated: Vec<String>,
    /// The ids of other proposals that this change has closed.
    pub(super) closed: Vec<String>,
    /// Whether the transaction cast the deciding vote in favour of a committee change.
    pub(super) is_change_agreed: bool,
}

/// Submits transactions in one batch and waits for their effects. Returns `None` if `wait` is zero.
///
/// # Errors
/// If the batch is rejected (the error includes the reason) or is not committed in time.
pub(super) fn decide(
    out: &mut dyn Write,
    connection: &Connection,
    key: &SigningKey,
    transactions: impl IntoIterator<Item = UnsignedTransaction>,
    wait: Duration,
) -> Result<Option<Vec<Decided>>> {
    let batch = governance::sign(connection, key, transactions)?;
    if commit(out, connection, &batch, &[], wait)? == Sent::Pending {
        return Ok(None);
    }
    let mut effects = Vec::new();
    for transaction in &batch.transactions {
        let effect = Decided::read(connection, &transaction.header_signature).map_err(|error| {
            Report::of(Outcome::Unknown)
                .failing(error.context("the vote is committed, but its result is unknown"))
        })?;
        effects.push(effect);
    }
    Ok(Some(effects))
}

impl Decided {
    fn read(connection: &Connection, transaction: &str) -> Result<Self> {
        let [receipt]: [Receipt; 1] = connection.data("/receipts", &[("id", transaction)])?;
        let ballot = setting::address(setting::PROPOSALS);
        let ballot = receipt.state_changes.iter().find(|change| change.address == ballot);
        let ballot = ballot.and_then(|change| setting::value_of(setting::PROPOSALS, &change.value.0));
        let subjects = |kind: &str| -> Vec<String> {
            let events = receipt.events.iter().filter(|event| event.event_type == kind);
            events.filter_map(|event| Some(event.attributes.first()?.value.clone())).collect()
        };
        Ok(Self {
            open: open_proposals::decode(ballot)?,
            updated: subjects("settings/update"),
            closed: subjects(CLOSED_EVENT),
            is_change_agreed: !subjects("topology/agreed").is_empty(),
        })
    }
}
