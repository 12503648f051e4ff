//! `dgt topology`: shows the committee, and proposes changes to it.

mod show;

use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use clap::builder::BoolishValueParser;
use clap::{ArgAction, Args, Subcommand};
use ledger_types::VoteKey;
use ledger_types::topology::NetKey;
use txfamilies::topology::{ChangeStep, Declaration, TopologyChange};

use crate::connection::client::{Connection, UrlFlag};
use crate::local::local_node::HomeFlag;
use crate::membership::quorum::{QuorumBy, print_quorum};
use crate::membership::signer::NodeSigner;
use crate::membership::{check_address, evidence, read_changeable, read_membership};
use crate::outcome::Report;
use crate::output::ListStyle;
use crate::proposals::{Voting, propose_change};
use dgt::config::parse_endpoint;
use dgt::home::Home;
use dgt::text_file::read_text_file;

#[derive(Debug, Args)]
pub(super) struct Topology {
    #[command(flatten)]
    url: UrlFlag,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Show the clusters, their validators, and pending changes. The JSON and YAML formats print the topology exactly
    /// as the node returns it.
    Show {
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Propose a new validator. To get the full command line, run `dgt join` on the new machine.
    Add {
        #[command(flatten)]
        machine: MachineFlags,
        /// The validator's cluster, which is created if it does not exist.
        #[arg(long)]
        cluster: String,
        /// Do not make the validator a delegate of its cluster.
        #[arg(long)]
        no_delegate: bool,
        #[command(flatten)]
        retired: RetiredKey,
        #[command(flatten)]
        how: Proposing,
    },
    /// Propose moving a validator to a new machine with new keys. To get the full command line, run `dgt join` on the
    /// new machine.
    Replace {
        #[command(flatten)]
        machine: MachineFlags,
        #[command(flatten)]
        retired: RetiredKey,
        #[command(flatten)]
        how: Proposing,
    },
    /// Propose removing a validator.
    Remove {
        /// The validator's name.
        name: String,
        /// Attach the node's proof that this validator signed conflicting statements.
        #[arg(long)]
        evidence: bool,
        #[command(flatten)]
        how: Proposing,
    },
    /// Propose that a validator become a delegate of its cluster, or stop being one.
    Delegate {
        /// The validator's name.
        name: String,
        /// Whether the validator should be a delegate: yes or no.
        #[arg(action = ArgAction::Set, value_parser = BoolishValueParser::new(), hide_possible_values = true)]
        delegate: bool,
        #[command(flatten)]
        how: Proposing,
    },
    /// Show the quorum and how many node failures it tolerates, or propose a different quorum rule.
    Quorum {
        /// The rule to propose.
        rule: Option<QuorumBy>,
        #[command(flatten)]
        how: Proposing,
    },
    /// Propose withdrawing an agreed change that has not yet taken effect.
    Withdraw {
        /// The name of a validator that the change affects.
        name: String,
        #[command(flatten)]
        how: Proposing,
    },
    /// Propose a committee change with several steps that take effect together.
    Change {
        /// JSON files such as {"changes": [{"do": "remove", "name": "c1-4"}]}, or the change.json that `dgt join` writes.
        #[arg(required = true, value_name = "FILE")]
        files: Vec<PathBuf>,
        #[command(flatten)]
        retired: RetiredKey,
        #[command(flatten)]
        how: Proposing,
    },
    /// Announce a validator's new address. The announcement is signed with the validator's vote key and needs no
    /// approval from the members.
    Address {
        /// The address at which the other validators can reach this validator.
        #[arg(value_name = "HOST:PORT", value_parser = parse_endpoint)]
        address: String,
        /// The node's folder.
        #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
        home: PathBuf,
        /// Wait up to this many seconds for the result.
        #[arg(long, default_value_t = 30, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3600))]
        wait: u64,
    },
}

#[derive(Debug, Args)]
struct MachineFlags {
    /// The validator's name.
    name: String,
    /// The validator's public vote key.
    #[arg(long, value_name = "KEY")]
    vote_key: VoteKey,
    /// The validator's public net key.
    #[arg(long, value_name = "KEY")]
    net_key: NetKey,
    /// The address at which the other validators can reach this validator.
    #[arg(long, value_name = "HOST:PORT", value_parser = parse_endpoint)]
    address: String,
}

#[derive(Debug, Args)]
struct RetiredKey {
    /// Allow a vote key that an earlier committee has retired, as when a removed node returns with its old keys.
    #[arg(long)]
    allow_retired_key: bool,
}

#[derive(Debug, Args)]
struct Proposing {
    #[command(flatten)]
    voting: Voting,
    /// Allow the change even if the new committee cannot reach a quorum without its new nodes. If those nodes fail, the
    /// network halts.
    #[arg(long)]
    force: bool,
}

impl Topology {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        let mut allow_retired_key = false;
        let (step, how) = match self.command {
            Command::Show { home, style } => {
                return show::run(out, &self.url.or(home), style).map(Report::from);
            }
            Command::Quorum { rule: None, .. } => {
                return print_quorum(out, &read_membership(connection)?.committee).map(Report::from);
            }
            Command::Address { address, home, wait } => {
                return announce(out, connection, &home, &address, wait).map(Report::from);
            }
            Command::Change { files, retired, how } => {
                return how.propose(out, connection, read_changes(&files)?, retired.allow_retired_key);
            }
            Command::Add { machine, cluster, no_delegate, retired, how } => {
                allow_retired_key = retired.allow_retired_key;
                let MachineFlags { name, vote_key, net_key, address } = machine;
                (ChangeStep::Add { name, cluster, vote_key, net_key, address, delegate: !no_delegate }, how)
            }
            Command::Replace { machine: MachineFlags { name, vote_key, net_key, address }, retired, how } => {
                allow_retired_key = retired.allow_retired_key;
                (ChangeStep::Replace { name, vote_key, net_key, address }, how)
            }
            Command::Remove { name, evidence, how } => {
                let evidence = evidence.then(|| evidence::fetch(connection, &name)).transpose()?;
                (ChangeStep::Remove { name, evidence }, how)
            }
            Command::Delegate { name, delegate, how } => (ChangeStep::Delegate { name, delegate }, how),
            Command::Quorum { rule: Some(by), how } => (ChangeStep::Quorum { by: by.into() }, how),
            Command::Withdraw { name, how } => (withdrawal(connection, name)?, how),
        };
        let steps = with_successor(&step, &read_membership(connection)?.committee);
        if steps.len() > 1 {
            writeln!(out, "The cluster would have too few delegates, so this change also appoints one.")?;
        }
        how.propose(out, connection, TopologyChange { steps, force: false }, allow_retired_key)
    }
}

impl Proposing {
    fn propose(
        &self,
        out: &mut dyn Write,
        connection: &Connection,
        mut change: TopologyChange,
        allow_retired_key: bool,
    ) -> Result<Report> {
        change.force |= self.force;
        propose_change(out, connection, &change, &self.voting, allow_retired_key)
    }
}

/// Returns the steps to propose. Normally this is only `step`. If `step` removes a delegate and leaves its cluster with
/// too few delegates, a second step appoints a successor.
fn with_successor(step: &ChangeStep, committee: &ledger_types::Topology) -> Vec<ChangeStep> {
    let is_valid = |steps: &Vec<ChangeStep>| {
        TopologyChange { steps: steps.clone(), force: false }.apply_to(committee).is_ok()
    };
    let alone = vec![step.clone()];
    if !matches!(step, ChangeStep::Remove { .. }) || is_valid(&alone) {
        return alone;
    }
    let appointments =
        committee.validators().map(|(_, it)| ChangeStep::Delegate { name: it.name.clone(), delegate: true });
    appointments.map(|appointment| vec![step.clone(), appointment]).find(is_valid).unwrap_or(alone)
}

fn withdrawal(connection: &Connection, name: String) -> Result<ChangeStep> {
    let waiting = read_changeable(connection)?.agreed;
    ensure!(
        waiting.iter().flat_map(|agreed| &agreed.change.steps).any(|step| step.name() == Some(&name)),
        "there is nothing to withdraw, because no agreed change for {name} is waiting to take effect. If the change \
         is still an open proposal, its proposer can close it with `dgt proposal withdraw ID`"
    );
    Ok(ChangeStep::Withdraw { name })
}

/// Reads several change files and combines them into one change.
fn read_changes(files: &[PathBuf]) -> Result<TopologyChange> {
    let mut combined = TopologyChange::default();
    for file in files {
        let change: TopologyChange = serde_json::from_str(&read_text_file(file)?)
            .with_context(|| format!("{} is not a valid topology change", file.display()))?;
        combined.steps.extend(change.steps);
        combined.force |= change.force;
    }
    Ok(combined)
}

fn announce(
    out: &mut dyn Write,
    connection: &Connection,
    home: &Path,
    address: &str,
    wait_seconds: u64,
) -> Result<()> {
    let signer = NodeSigner::read(&Home::new(home)?, connection)?;
    check_address(connection, address)?;
    signer.declare(&Declaration::Address(address.to_owned()), Duration::from_secs(wait_seconds))?;
    writeln!(out, "The other validators now dial {} at {address}.", signer.name())?;
    Ok(writeln!(
        out,
        "If the node is not listening there yet, set network.address and network.advertise, and restart it."
    )?)
}
