//! Prints the remaining steps for a joining node, and the commands to run.

use std::io::Write;
use std::path::Path;

use anyhow::Result;
use ledger_types::setting::AUTHORIZED_KEYS;
use txfamilies::topology::{ChangeStep, Membership, TopologyChange};

use crate::client::Connection;
use crate::output::{printable, shell_word};
use crate::proposals::open_changes;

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

pub(super) fn for_operator(
    out: &mut dyn Write,
    home: &Path,
    own: &Connection,
    is_restored: bool,
) -> Result<()> {
    let restored = if is_restored { " --restored" } else { "" };
    writeln!(out, "You can start the node now. It copies the chain, and votes as soon as it is allowed to:")?;
    writeln!(out, "  dgt start --home {}{restored}", shell_word(&home.to_string_lossy()))?;
    Ok(writeln!(out, "To see what it is waiting for, run\n  dgt status{}", own.flag())?)
}
