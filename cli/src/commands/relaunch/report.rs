//! What `dgt relaunch` prints. Except for the line `this node`, a report is the same on all nodes, so members can compare
//! theirs.

use std::io::Write;

use anyhow::Result;
use ledger_types::{NetworkId, Quorum, Rollback};
use txfamilies::relaunch::Relaunch;

use super::cautions::Cautions;
use super::members::Members;
use crate::output::printable;
use crate::recovery::rolling_back::report_committee;
use dgt::home::Home;
use dgt::relaunch::Prepared;

fn line(out: &mut dyn Write, label: &str, value: impl std::fmt::Display) -> Result<()> {
    Ok(writeln!(out, "{label:<15} {}", printable(&value.to_string()))?)
}

/// The whole report of a relaunch that was computed here.
pub(super) fn change(
    out: &mut dyn Write,
    verb: &str,
    Prepared { block, rollback, lineage, consequences, .. }: &Prepared,
    (change, members): (&Relaunch, &Members),
    home: &Home,
) -> Result<()> {
    writeln!(out, "{verb} at height {}, block {}", rollback.height, rollback.block)?;
    line(out, "agreed block", block.header.parent)?;
    line(out, "network before", block.header.network_id)?;
    line(out, "network", lineage.current())?;
    line(out, "epoch", block.header.next_epoch())?;
    let committee = &consequences.committee;
    report_committee(out, committee, home)?;
    let may_fail = Quorum::of(committee).may_fail(committee.validators().map(|(id, _)| id));
    line(
        out,
        "may be down",
        format_args!("{} of {} validators", may_fail.unwrap_or(0), change.validators.len()),
    )?;
    line(out, "removed nodes", consequences.removed_validators.join(", "))?;
    if !consequences.new_delegates.is_empty() {
        line(out, "new delegates", consequences.new_delegates.join(", "))?;
    }
    for (name, address) in &consequences.addresses {
        line(out, "address", format_args!("{name}={address}"))?;
    }
    for id in &consequences.members {
        line(out, "member", members.in_full(id))?;
    }
    for id in &consequences.removed_members {
        line(out, "removed", members.in_full(id))?;
    }
    let (voters, before) = (consequences.members.len(), consequences.threshold_before);
    line(out, "threshold", format_args!("{} of {voters}, was {before}", change.threshold))?;
    let (proposals, changes) = (consequences.closed_proposals.len(), consequences.dropped_changes.len());
    line(
        out,
        "dropped",
        format_args!("{proposals} open proposals, {changes} waiting changes of the committee"),
    )
}

pub(super) fn cautions(out: &mut dyn Write, cautions: &Cautions) -> Result<()> {
    cautions.lines.iter().try_for_each(|(label, text)| line(out, label, text))
}

/// The short report of a relaunch whose block was appended earlier.
pub(super) fn summary(
    out: &mut dyn Write,
    verb: &str,
    rollback: &Rollback,
    change: &Relaunch,
    network: NetworkId,
) -> Result<()> {
    writeln!(out, "{verb} at height {}, block {}", rollback.height, rollback.block)?;
    line(out, "network", network)?;
    line(out, "change", change)
}

pub(super) fn already_done(
    out: &mut dyn Write,
    rollback: &Rollback,
    change: &Relaunch,
    network: NetworkId,
) -> Result<()> {
    summary(out, "already relaunched", rollback, change, network)?;
    Ok(writeln!(out, "Nothing changed.")?)
}

pub(super) fn how_to_confirm(out: &mut dyn Write, network: NetworkId) -> Result<()> {
    writeln!(out, "Nothing changed. Compare the line `network` with all members who stay.")?;
    Ok(writeln!(out, "If it is the same on every node, replace --dry-run with --to-network {network}")?)
}

pub(super) fn next_steps(out: &mut dyn Write, home: &Home) -> Result<()> {
    writeln!(out, "Run this on all other nodes and replicas that stay, and start the nodes.")?;
    writeln!(
        out,
        "Replace all copies of the network file with {}, give your clients the new network id, and make a new backup.",
        home.network_file().display()
    )?;
    Ok(())
}
