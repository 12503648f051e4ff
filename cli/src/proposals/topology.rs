//! Proposals for `dgt.topology`. Unlike other settings, the topology does not change as soon as a proposal is accepted:
//! the nodes must be ready first.

use std::io::Write;

use anyhow::{Result, anyhow, bail};
use ledger_types::setting;
use txfamilies::topology::{ChangeStep, TopologyChange};

use crate::ask::{NoDoubt, confirm_or_refuse, has_person, warn};
use crate::connection::client::Connection;
use crate::membership::{cautions, check_addresses, evidence, read_changeable, read_membership, words};
use crate::output::printable;

/// Describes a change before the user votes to accept it, and prompts a person if it may be a slip.
pub(super) fn review(
    out: &mut dyn Write,
    connection: &Connection,
    change: &TopologyChange,
    allow_false_evidence: bool,
) -> Result<()> {
    let has_warned = describe(out, connection, change, allow_false_evidence)?;
    if has_warned && has_person() { confirm_or_refuse("Is that what you mean?", "") } else { Ok(()) }
}

/// Requires consent to a change that makes a retired vote key valid again. `flag` gives that consent.
pub(super) fn confirm_retired_keys(
    connection: &Connection,
    change: &TopologyChange,
    flag: &str,
) -> Result<()> {
    if cautions::vote_keys(change).next().is_some() {
        connection.require_current()?;
    }
    let problems = cautions::retired_keys_at(connection, change)?.join(". Also, ");
    if problems.is_empty() {
        return Ok(());
    }
    confirm_or_refuse(
        &format!("{problems}.\nVote for the retired key?"),
        format_args!("nothing was sent: {problems}. To vote for the retired key, add {flag}"),
    )
}

/// Checks and prints a change. Returns whether it has warned of a name.
///
/// # Errors
/// If the ledger would reject the change, or if its evidence is invalid and `allow_false_evidence` is not set.
pub(super) fn describe(
    out: &mut dyn Write,
    connection: &Connection,
    change: &TopologyChange,
    allow_false_evidence: bool,
) -> Result<bool> {
    let membership = read_changeable(connection)?;
    cautions::refuse_places(change, &membership.committee)?;
    let next = membership.check(change).map_err(|reason| {
        let can_be_forced = membership.check(&TopologyChange { force: true, ..change.clone() }).is_ok();
        anyhow!("{}{}", printable(&reason), if can_be_forced { " (`dgt topology ... --force`)" } else { "" })
    })?;
    check_addresses(connection, change)?;
    words::print_change(out, change, &membership.committee, &next)?;
    cautions::print_absent(out, connection, &membership.committee, &next)?;
    for verdict in evidence::verify_all(connection, &membership.committee, change) {
        match verdict {
            Ok(proven) => writeln!(out, "evidence  verified: {proven}")?,
            Err(error) if allow_false_evidence => warn(NoDoubt::Certain, format_args!("{error:#}")),
            Err(error) => bail!("{error:#}. Nothing was sent"),
        }
    }
    if change.steps.iter().any(|step| matches!(step, ChangeStep::Remove { .. })) {
        let keys = setting::AUTHORIZED_KEYS;
        writeln!(out, "The member's admin key can still propose and vote, until it is removed from {keys}.")?;
    }
    let warnings = cautions::confusable(change, &membership.committee, &next);
    warnings.iter().for_each(|warning| warn(NoDoubt::Certain, warning));
    Ok(!warnings.is_empty())
}

/// Prints what a newly agreed change is still waiting for.
pub(super) fn print_awaited(out: &mut dyn Write, connection: &Connection, id: &str) -> Result<()> {
    let membership = read_membership(connection)?;
    if let Some((agreed, next)) = membership.prospects().find(|(agreed, _)| agreed.id == id) {
        let current = &membership.committee;
        writeln!(out, "It {}.", words::awaited(current, &next, |key| agreed.ready.contains_key(key)))?;
        if current.validators().count() == 1 && next.validators().count() > 1 {
            writeln!(out, "If the first node has no network.address yet, set it and restart the node.")?;
            writeln!(
                out,
                "Once the change is in force, export a new key bundle of the first node, and delete all older copies of \
                 its keys. A node that is started from one of them takes itself for the whole network, and can fork the chain."
            )?;
        }
    }
    Ok(writeln!(
        out,
        "To see the committee and the pending changes, run\n  dgt topology show{}",
        connection.flag()
    )?)
}
