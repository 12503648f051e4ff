//! Recognises a command whose proposal or vote the ledger already has. It succeeds without a batch, and skips the checks
//! and prompts that its own first run would set off.

use std::io::Write;

use anyhow::Result;
use dgt_client::Client;
use ledger_types::{Protocol, setting};
use txfamilies::settings::check_value;
use txfamilies::topology::{ChangeStep, Membership, TopologyChange};

use super::voting::{Voting, print_earlier_vote};
use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::outcome::Report;
use crate::output::printable;
use crate::parties::member_ids::id_of;
use crate::reading::open_proposals::{self, OpenProposal};
use crate::reading::voters::Voters;

/// The report, if each setting is in force or has an open proposal that the user's key has accepted.
pub(crate) fn repeated_proposal(
    out: &mut dyn Write,
    connection: &Connection,
    settings: &[(String, String)],
    how: &Voting,
) -> Result<Option<Report>> {
    let open = open_proposals::read(connection)?;
    // A new proposal is to meet its checks before the key is read.
    for (key, value) in settings {
        if !open.iter().any(|proposal| proposal.is_of(key, value)) && !is_in_force(connection, key, value)? {
            return Ok(None);
        }
    }
    let voter = id_of(connection, &how.key(connection)?)?.to_string();
    let mut accepted = Vec::new();
    for (key, value) in settings {
        let own = open.iter().find(|proposal| proposal.is_of(key, value) && proposal.has_voted(&voter, true));
        if own.is_none() && !is_in_force(connection, key, value)? {
            return Ok(None);
        }
        accepted.push(own);
    }
    require_up_to_date(connection)?;
    let voters = Voters::read(connection)?;
    let mut report = Report::default();
    for ((key, value), own) in settings.iter().zip(accepted) {
        match own {
            Some(proposal) => report = print_earlier_vote(out, proposal, true, &voters)?,
            None => writeln!(out, "unchanged {} = {}", printable(key), printable(value))?,
        }
    }
    Ok(Some(report))
}

/// The report, if the user's key has already accepted the proposal.
pub(crate) fn repeated_vote(
    out: &mut dyn Write,
    connection: &Connection,
    proposal: &OpenProposal,
    how: &Voting,
) -> Result<Option<Report>> {
    let voter = id_of(connection, &how.key(connection)?)?.to_string();
    if !proposal.has_voted(&voter, true) {
        return Ok(None);
    }
    print_earlier_vote(out, proposal, true, &Voters::read(connection)?).map(Some)
}

/// A node that is behind may show a value that the members have changed since.
pub(super) fn require_up_to_date(connection: &Connection) -> Result<()> {
    connection.ask(Client::ready)
}

fn is_in_force(connection: &Connection, key: &str, value: &str) -> Result<bool> {
    // Protocol 1 stores a number that it does not follow.
    if key == setting::PROTOCOL {
        return Ok(connection.exact_protocol()?.is_ok_and(|protocol| protocol.to_string() == value));
    }
    // The ledger reports what is wrong with a value that nobody can propose, even if a setting has it.
    if key == setting::TOPOLOGY || check_value(key, value, Protocol::NEWEST).is_err() {
        return Ok(false);
    }
    Ok(read_setting(connection, key)?.as_deref() == Some(value))
}

/// Whether the committee is as the change would leave it, and no agreed change is about to undo that.
///
/// That is never so for a removal or a withdrawal, because a mistyped name would look the same.
pub(super) fn is_change_in_force(change: &TopologyChange, membership: &Membership) -> bool {
    let committee = &membership.committee;
    let named =
        |name: &str| committee.validators().map(|(_, validator)| validator).find(|known| known.name == name);
    let holds = |step: &ChangeStep| match step {
        ChangeStep::Add { name, vote_key, net_key, address, .. }
        | ChangeStep::Replace { name, vote_key, net_key, address } => {
            let Some(validator) = named(name) else { return false };
            let has_keys = validator.vote_key == *vote_key && validator.net_key == *net_key;
            has_keys && membership.addresses.get(name) == Some(address) && is_placed_as(step, membership)
        }
        ChangeStep::Delegate { name, delegate } => {
            named(name).is_some_and(|validator| validator.delegate == *delegate)
        }
        ChangeStep::Quorum { by } => committee.rule() == *by,
        ChangeStep::Remove { .. } | ChangeStep::Withdraw { .. } => false,
    };
    let is_contested = |step: &ChangeStep| {
        membership
            .agreed
            .iter()
            .flat_map(|agreed| &agreed.change.steps)
            .any(|other| other.name() == step.name())
    };
    !change.steps.is_empty() && change.steps.iter().all(|step| holds(step) && !is_contested(step))
}

/// Whether an added validator has the step's cluster and role.
fn is_placed_as(step: &ChangeStep, membership: &Membership) -> bool {
    let ChangeStep::Add { name, cluster, delegate, .. } = step else { return true };
    let clusters = membership.committee.clusters().iter().filter(|known| known.name == *cluster);
    clusters
        .flat_map(|known| &known.validators)
        .any(|known| known.name == *name && known.delegate == *delegate)
}
