//! Describes committees and their changes. All returned text is escaped, so it is safe to print.

use std::io::Write;

use anyhow::Result;
use ledger_types::topology::Validator;
use ledger_types::{Quorum, Topology, VoteKey};
use txfamilies::topology::{ChangeStep, TopologyChange, newcomers};

use crate::membership::quorum::{print_advice, rule_name, tolerance};
use crate::output::printable;
use dgt::clusters;

/// A one-line summary of a change. It omits the validators' keys.
pub(crate) fn summary(change: &TopologyChange) -> String {
    let steps: Vec<String> = change.steps.iter().map(step).collect();
    steps.join("; ") + if change.force { " (forced)" } else { "" }
}

fn step(step: &ChangeStep) -> String {
    printable(&match step {
        ChangeStep::Add { name, cluster, address, delegate, .. } => {
            format!(
                "add {name} at {address} to cluster {cluster}{}",
                if *delegate { "" } else { ", not as a delegate" }
            )
        }
        ChangeStep::Replace { name, address, .. } => format!("replace {name} with a machine at {address}"),
        ChangeStep::Remove { name, evidence: None } => format!("remove {name}"),
        ChangeStep::Remove { name, evidence: Some(_) } => format!("remove {name}, with evidence"),
        ChangeStep::Delegate { name, delegate: true } => format!("make {name} a delegate"),
        ChangeStep::Delegate { name, delegate: false } => format!("revoke the delegate role of {name}"),
        ChangeStep::Quorum { by } => format!("count the quorum by {}", rule_name(*by)),
        ChangeStep::Withdraw { name } => format!("withdraw the pending change for {name}"),
    })
}

/// Prints everything a voter needs to know: each step with its keys, then the committee and its quorum before and after
/// the change.
pub(crate) fn print_change(
    out: &mut dyn Write,
    change: &TopologyChange,
    current: &Topology,
    next: &Topology,
) -> Result<()> {
    for each in &change.steps {
        writeln!(out, "change    {}", step(each))?;
        if let ChangeStep::Add { vote_key, net_key, .. } | ChangeStep::Replace { vote_key, net_key, .. } =
            each
        {
            writeln!(out, "          vote key {vote_key}\n          net key  {net_key}")?;
        }
    }
    for (label, topology) in [("before", current), ("after", next)] {
        writeln!(out, "{label:<10}{}\n          {}", places(topology), quorum(topology))?;
    }
    let unforced = TopologyChange { force: false, ..change.clone() };
    if unforced.apply_to(current).is_err() {
        writeln!(
            out,
            "forced    if the new nodes fail, the network stops until they return or it is rolled back"
        )?;
    }
    print_advice(out, next)
}

/// Lists the validator in each place, for example `c1: a1, (vacant), a3; c2: b1`.
fn places(topology: &Topology) -> String {
    fn holder(place: &Validator) -> &str {
        if place.is_vacant() { "(vacant)" } else { &place.name }
    }
    let clusters = topology.clusters().iter().filter(|cluster| cluster.size() > 0).map(|cluster| {
        format!("{}: {}", cluster.name, cluster.validators.iter().map(holder).collect::<Vec<_>>().join(", "))
    });
    printable(&clusters.collect::<Vec<_>>().join("; "))
}

fn quorum(topology: &Topology) -> String {
    let rule = match clusters::count(topology) {
        1 => String::new(),
        _ => format!(", by {}", rule_name(topology.rule())),
    };
    let needed = Quorum::of(topology).flat_quorum();
    format!("quorum {needed} of {}{rule}: {}", topology.validators().count(), tolerance(topology))
}

/// Describes what an agreed change is waiting for.
pub(crate) fn awaited(current: &Topology, next: &Topology, is_ready: impl Fn(&VoteKey) -> bool) -> String {
    let absent = |(_, it): (_, &Validator)| (!is_ready(&it.vote_key)).then(|| printable(&it.name));
    let new: Vec<String> = newcomers(current, next).filter_map(absent).collect();
    if !new.is_empty() {
        return format!("waits for {} to start (`dgt start`), catch up and connect", new.join(", "));
    }
    format!(
        "waits until a quorum of the next committee is ready. Running nodes report their readiness automatically. \
         These nodes are not ready yet: {}",
        next.validators().filter_map(absent).collect::<Vec<_>>().join(", ")
    )
}
