//! Proposes a change of the committee, so that members who run the same command vote for the same proposal.

use std::io::Write;

use anyhow::Result;
use ledger_types::setting;
use txfamilies::topology::TopologyChange;

use super::repeats::{is_change_in_force, repeated_vote, require_up_to_date};
use super::topology;
use super::voting::Voting;
use crate::connection::client::Connection;
use crate::membership::{read_changeable, words};
use crate::outcome::Report;
use crate::reading::open_proposals;

pub(crate) fn propose_change(
    out: &mut dyn Write,
    connection: &Connection,
    change: &TopologyChange,
    how: &Voting,
    allow_retired_key: bool,
) -> Result<Report> {
    let value = change.to_json();
    // A change goes from the proposals to the membership. In this order, one that advances meanwhile is not missed.
    let open = open_proposals::read(connection)?;
    if let Some(proposal) = open.iter().find(|proposal| proposal.is_of(setting::TOPOLOGY, &value))
        && let Some(report) = repeated_vote(out, connection, proposal, how)?
    {
        return Ok(report);
    }
    let membership = read_changeable(connection)?;
    if let Some(agreed) = membership.agreed.iter().find(|agreed| agreed.change == *change) {
        require_up_to_date(connection)?;
        writeln!(out, "already agreed on the change: {}", words::summary(change))?;
        return topology::print_awaited(out, connection, &agreed.id).map(Report::from);
    }
    if is_change_in_force(change, &membership) {
        require_up_to_date(connection)?;
        writeln!(out, "unchanged: the change is in force: {}", words::summary(change))?;
        return Ok(Report::default());
    }
    topology::review(out, connection, change, false)?;
    if !allow_retired_key {
        topology::confirm_retired_keys(connection, change, "--allow-retired-key")?;
    }
    how.create_or_accept(out, connection, setting::TOPOLOGY.to_owned(), value)
}
