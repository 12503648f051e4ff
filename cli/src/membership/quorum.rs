//! Chooses a quorum rule and explains its consequences.

use std::io::Write;

use anyhow::Result;
use clap::{Args, ValueEnum};
use genesis::NetworkFile;
use ledger_types::topology::QuorumRule;
use ledger_types::{Quorum, Topology};

use crate::output::printable;
use dgt::clusters;

/// A [`QuorumRule`] on the command line.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum QuorumBy {
    /// More than two thirds of all validators, spread over enough clusters.
    Clusters,
    /// More than two thirds of all validators.
    Nodes,
}

impl From<QuorumBy> for QuorumRule {
    fn from(by: QuorumBy) -> Self {
        match by {
            QuorumBy::Clusters => Self::Clusters,
            QuorumBy::Nodes => Self::Nodes,
        }
    }
}

pub(crate) fn rule_name(rule: QuorumRule) -> &'static str {
    match rule {
        QuorumRule::Clusters => "clusters",
        QuorumRule::Nodes => "nodes",
    }
}

/// The `--quorum` flag, shared by the commands that create a network.
#[derive(Clone, Copy, Debug, Default, Args)]
pub(crate) struct QuorumChoice {
    /// The quorum rule for deciding a block [default: `clusters`, unless there are several clusters and `nodes` is
    /// equally safe].
    #[arg(long, value_enum, value_name = "RULE")]
    quorum: Option<QuorumBy>,
}

impl QuorumChoice {
    pub(crate) fn apply(self, network: NetworkFile) -> NetworkFile {
        let topology = network.topology();
        let rule = match self.quorum {
            Some(by) => by.into(),
            None if clusters::count(topology) > 1 && Quorum::of(topology).is_safe_by_nodes() => {
                QuorumRule::Nodes
            }
            None => QuorumRule::Clusters,
        };
        network.with_rule(rule)
    }

    /// Formats the `--quorum` flag, prefixed with `separator`, so that it can be included in another command line.
    /// Returns an empty string if the flag was not given.
    pub(crate) fn flag(self, separator: &str) -> String {
        self.quorum.map(|by| format!("{separator}--quorum={}", rule_name(by.into()))).unwrap_or_default()
    }
}

/// Prints the quorum, and how many nodes may be down.
pub(crate) fn print_quorum(out: &mut dyn Write, topology: &Topology) -> Result<()> {
    writeln!(out, "validators  {}", topology.validators().count())?;
    writeln!(out, "quorum      {}", Quorum::of(topology).flat_quorum())?;
    writeln!(out, "may be down {}", printable(&clusters::spare(topology)))?;
    if clusters::count(topology) > 1 {
        writeln!(out, "rule        by {}: {}", rule_name(topology.rule()), tolerance(topology))?;
    }
    print_advice(out, topology)
}

/// Prints a comparison of the two quorum rules if the rule that is not in use would have an advantage. Also notes if a
/// single failure would stop the network.
pub(crate) fn print_advice(out: &mut dyn Write, topology: &Topology) -> Result<()> {
    if let Some(choice) = choice(topology) {
        writeln!(out, "{choice}")?;
    }
    if let Some(advice) = clusters::advice(topology) {
        writeln!(out, "Note: {advice}")?;
    }
    Ok(())
}

/// Describes how many node failures the network tolerates in the worst case.
pub(crate) fn tolerance(topology: &Topology) -> String {
    match clusters::spare_anywhere(topology) {
        0 => "a single node failure can stop the network".to_owned(),
        1 => "any one node may be down".to_owned(),
        nodes => format!("any {nodes} nodes may be down"),
    }
}

/// Compares the two rules. Returns `None` if switching rules would have no advantage.
fn choice(topology: &Topology) -> Option<String> {
    let [by_clusters, by_nodes] =
        [QuorumRule::Clusters, QuorumRule::Nodes].map(|rule| topology.clone().with_rule(rule));
    let quorum = Quorum::of(topology);
    let is_other_better = match topology.rule() {
        QuorumRule::Clusters => clusters::spare_anywhere(&by_nodes) > clusters::spare_anywhere(topology),
        QuorumRule::Nodes => clusters::count(topology) > 1 && !quorum.is_safe_by_nodes(),
    };
    let overlap = quorum.overlap();
    let (protection, risk) = if quorum.is_safe_by_nodes() {
        ("", "it is equally safe".to_owned())
    } else if clusters::count(topology) == 2 && quorum.shape().iter().any(|size| *size >= overlap) {
        (
            "; no member can fork the chain with its own cluster alone",
            format!("a member who runs {overlap} nodes can fork the chain alone"),
        )
    } else {
        (
            "; a fork also needs quorums within the clusters",
            format!("any {overlap} faulty nodes can fork the chain"),
        )
    };
    is_other_better.then(|| {
        format!(
            "The quorum is counted by {}. To choose how the quorum is counted, pass --quorum for a new network, or \
             run `dgt topology quorum` for a running network. The choices are:\n  clusters  {}{protection}\n  \
             nodes     {}; {risk}",
            rule_name(topology.rule()),
            tolerance(&by_clusters),
            tolerance(&by_nodes)
        )
    })
}
