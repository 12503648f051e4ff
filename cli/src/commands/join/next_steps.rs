//! Prints the remaining steps for a joining node, and the commands to run.

use std::io::Write;

use anyhow::Result;
use ledger::Reader;
use ledger_types::NetworkId;
use ledger_types::setting::AUTHORIZED_KEYS;
use txfamilies::topology::{ChangeStep, Membership, TopologyChange};

use super::flags::Join;
use crate::connection::client::Connection;
use crate::output::{printable, shell_word};
use crate::reading::open_proposals::open_changes;
use dgt::home::{Home, unused};
use dgt::runs::ChainSource;

/// Prints what the members must do to admit the node. `change` is `None` if the node is a validator already.
pub(super) fn for_members(
    out: &mut dyn Write,
    connection: &Connection,
    membership: &Membership,
    change: Option<&TopologyChange>,
) -> Result<()> {
    let Some(change) = change else {
        return Ok(writeln!(
            out,
            "The committee already lists these keys. Make sure that no other machine uses them."
        )?);
    };
    let admits = |other: &TopologyChange| {
        change.keys().all(|key| other.keys().any(|it| it == key))
            && change.addresses().all(|address| other.addresses().any(|it| it == address))
    };
    if membership.agreed.iter().any(|agreed| admits(&agreed.change)) {
        return Ok(writeln!(out, "The members have agreed to admit this node.")?);
    }
    if let Some(open) = open_changes(connection)?.iter().find(|open| admits(&open.change)) {
        writeln!(out, "The proposal to admit this node has {}. Ask the other members to run", open.votes)?;
        return Ok(writeln!(out, "  {}", open.vote_command(connection))?);
    }
    writeln!(
        out,
        "The members have not admitted this node yet. Ask one of them to run this with their admin key (--key):"
    )?;
    for arguments in change.steps.iter().filter_map(arguments) {
        writeln!(out, "  dgt topology {arguments}{}", connection.flag())?;
    }
    if let [ChangeStep::Replace { name, .. }] = &change.steps[..] {
        writeln!(out, "Validator {} already exists: this change replaces its machine.", printable(name))?;
    }
    writeln!(
        out,
        "This gives the node a vote on blocks. For a vote on settings, create a key with `dgt keygen`, and have it added \
         to {AUTHORIZED_KEYS}."
    )?;
    if let Err(reason) = membership.check(change) {
        writeln!(out, "As it stands, that change will be refused. {}.", printable(&reason))?;
    }
    Ok(())
}

fn arguments(step: &ChangeStep) -> Option<String> {
    let (ChangeStep::Add { name, vote_key, net_key, address, .. }
    | ChangeStep::Replace { name, vote_key, net_key, address }) = step
    else {
        return None;
    };
    let action = match step {
        ChangeStep::Add { cluster, .. } => {
            format!("add {} --cluster {}", shell_word(name), shell_word(cluster))
        }
        _ => format!("replace {}", shell_word(name)),
    };
    Some(format!("{action} --vote-key {vote_key} --net-key {net_key} --address {}", shell_word(address)))
}

/// Blocks that the joining node needs, and that none of its sources still has.
#[derive(Clone, Copy)]
pub(super) struct Gap {
    last_height: u64,
    has_ledger: bool,
}

impl Gap {
    /// Sources that do not answer are left out. `None` also if the node's head cannot be read.
    pub(super) fn find(home: &Home, join: &Join, network_id: NetworkId) -> Option<Self> {
        let mut bases = Vec::new();
        let states = join.urls.iter().filter_map(|url| Connection::new(url.clone()).node_state().ok());
        for state in states.filter(|state| state.network_id == network_id) {
            bases.push(state.base?.0);
        }
        let last_height = bases.into_iter().min()?;
        let has_ledger = unused::has_ledger(&home.data());
        let head = match has_ledger {
            true => Reader::of_stopped(&home.data(), network_id).ok()?.head().height,
            false => 0,
        };
        (head < last_height).then_some(Self { last_height, has_ledger })
    }
}

pub(super) fn for_operator(
    out: &mut dyn Write,
    join: &Join,
    gap: Option<Gap>,
    own: &Connection,
    is_restored: bool,
) -> Result<()> {
    let home = join.home.to_string_lossy();
    let home = shell_word(&home);
    if let Some(Gap { last_height, has_ledger }) = gap {
        writeln!(
            out,
            "The node cannot copy the chain from these URLs: those nodes no longer store the blocks up to \
             {last_height}. Install a snapshot, with the id of a recent block from a member you trust:"
        )?;
        let urls = Vec::from_iter(join.urls.iter().map(|url| ChainSource::Node(url.clone()).to_string()));
        let block = join.block.map_or("BLOCK".to_owned(), |block| block.to_string());
        let replace = if has_ledger { " --replace" } else { "" };
        writeln!(
            out,
            "  dgt snapshot install {} --block {block} --home {home}{replace}",
            shell_word(&urls.join(","))
        )?;
        writeln!(out, "Then start the node. It votes as soon as it is allowed to:")?;
    } else {
        writeln!(
            out,
            "You can start the node now. It copies the chain, and votes as soon as it is allowed to:"
        )?;
    }
    let restored = if is_restored { " --restored" } else { "" };
    writeln!(out, "  dgt start --home {home}{restored}")?;
    Ok(writeln!(out, "To see what it is waiting for, run\n  dgt status{}", own.flag())?)
}
