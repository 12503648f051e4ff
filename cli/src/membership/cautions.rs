//! Warns of slips in a committee change: confusing a validator's name with a place, bringing a retired key back,
//! and counting on validators that do not vote.

use std::io::Write;

use anyhow::{Context as _, Result, bail};
use dgt_client::proof::Anchor;
use ledger_types::{Quorum, Topology, VoteKey};
use txfamilies::topology::{ChangeStep, TopologyChange};

use crate::connection::client::Connection;
use crate::output::printable;
use crate::reading::claimed_history;
use dgt::config::parse_validator;
use dgt::home::names;

pub(crate) const NEWER_KEYS: &str =
    "import a newer key bundle (`dgt keys import --replace`), or join with an empty folder";

/// Fails if the change has a place where it needs a name.
pub(crate) fn refuse_places(change: &TopologyChange, current: &Topology) -> Result<()> {
    let is_added = |name: &str| {
        change.steps.iter().any(|step| matches!(step, ChangeStep::Add { .. }) && step.name() == Some(name))
    };
    let steps = change.steps.iter().filter(|step| !matches!(step, ChangeStep::Withdraw { .. }));
    for name in steps.filter_map(ChangeStep::name).filter(|name| !is_added(name)) {
        if let Some(holder) = parse_validator(name).and_then(|place| current.validator(place))
            && current.validators().all(|(_, validator)| validator.name != name)
        {
            bail!(
                "There is no validator {name}. {name} is a position in the committee, and the validator at that \
                 position is {}. Use the validator's name instead",
                printable(&holder.name)
            );
        }
    }
    Ok(())
}

/// A warning for each validator in the change whose name is a place, but not its own.
pub(crate) fn confusable(change: &TopologyChange, current: &Topology, next: &Topology) -> Vec<String> {
    let warning = |name: &str| {
        let named = parse_validator(name)?;
        let (place, _) = current.validators().chain(next.validators()).find(|(_, it)| it.name == name)?;
        let other = current.validator(named).or(next.validator(named));
        let other = other.map(|it| format!(", not {}, which is at the position {name}", printable(&it.name)));
        (place != named).then(|| {
            format!(
                "{name} is both a validator's name and a position in the committee. Here it means the validator of \
                 that name, at the position {place}{}",
                other.unwrap_or_default()
            )
        })
    };
    change.steps.iter().filter_map(ChangeStep::name).filter_map(warning).collect()
}

/// A warning for each vote key in the change that an earlier committee had, and the present one does not. `remedy`
/// says how the node's operator gets another key.
pub(crate) fn retired_keys(anchor: &Anchor, change: &TopologyChange, remedy: &str) -> Vec<String> {
    let present = anchor.newest().number;
    let warning = |(name, key): (&String, &VoteKey)| {
        let mut epochs = (0..=present).rev().filter_map(|number| anchor.epoch(number));
        let last = epochs.find(|epoch| epoch.topology.find(key).is_some())?.number;
        (last < present).then(|| {
            format!(
                "the vote key for {} was retired after epoch {last}, and may have leaked. This change makes the key \
                 valid again. Unless a removed node is meant to return with its old keys, the node's operator should \
                 {remedy}",
                printable(name)
            )
        })
    };
    vote_keys(change).filter_map(warning).collect()
}

/// [`retired_keys`], by the epochs that this node reports.
pub(crate) fn retired_keys_at(node: &Connection, change: &TopologyChange) -> Result<Vec<String>> {
    if vote_keys(change).next().is_none() {
        return Ok(Vec::new());
    }
    let anchor = claimed_history::anchor(node).context("cannot check whether a vote key was retired")?;
    Ok(retired_keys(&anchor, change, NEWER_KEYS))
}

pub(crate) fn vote_keys(change: &TopologyChange) -> impl Iterator<Item = (&String, &VoteKey)> {
    change.steps.iter().filter_map(|step| match step {
        ChangeStep::Add { name, vote_key, .. } | ChangeStep::Replace { name, vote_key, .. } => {
            Some((name, vote_key))
        }
        _ => None,
    })
}

/// Prints which of the remaining validators do not vote now, as the node sees them, and what that leaves of the margin.
pub(crate) fn print_absent(
    out: &mut dyn Write,
    connection: &Connection,
    current: &Topology,
    next: &Topology,
) -> Result<()> {
    let links = connection.node_state()?.links;
    let out_now = links.iter().filter(|link| !link.is_up || link.is_voting == Some(false));
    let absent = out_now.filter_map(|link| parse_validator(&link.validator));
    let remains =
        |id: &_| current.validator(*id).is_some_and(|it| next.find_by_net_key(&it.net_key).is_some());
    let absent: Vec<_> = absent.filter(remains).collect();
    if absent.is_empty() {
        return Ok(());
    }
    let others = next.validators().map(|(id, _)| id).filter(|id| !absent.contains(id));
    let margin = Quorum::of(next).may_fail(others);
    let margin =
        margin.map_or_else(|| "the others are no quorum".to_owned(), |more| format!("{more} more may fail"));
    Ok(writeln!(
        out,
        "absent    {}: not voting now, so {margin} after the change",
        names::list(next, absent.into_iter())
    )?)
}
