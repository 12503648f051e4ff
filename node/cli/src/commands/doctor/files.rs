//! Checks the files of a stopped node, and predicts how the node will handle them when it next starts.

use std::path::Path;

use genesis::Genesis;
use ledger::state_file::StateView;
use ledger::store::{File, FileKind, FileName, FileOptions, LockError, StoreError};
use ledger::{LedgerError, Reader};
use ledger_types::{Lineage, Protocol, Rollback, setting};
use txfamilies::topology::Membership;

use super::machine::is_past;
use super::report::Finding;
use crate::place::next_start;
use dgt::config::Settings;
use dgt::home::Home;
use dgt::reason::reason;

/// After a crash, the state store is at most this many blocks behind the block store.
const BEHIND: u64 = 128;
const FOLLOW_THE_MESSAGE: &str = "do what the message says, then run `dgt doctor` again";

/// Checks that a stopped node's files are complete and readable, and that they belong to its network. Also returns the
/// committee recorded in the node's newest state, if it can be read.
pub(super) fn files(
    home: &Home,
    settings: &Settings,
    genesis: &Genesis,
) -> (Vec<Finding>, Option<Membership>) {
    let data = home.data();
    if FileName::any_in(&data).is_none() {
        return (Vec::new(), None);
    }
    let lost = FileName::missing_stores(&data).into_iter().map(|kind| {
        let fix = match kind {
            FileKind::Merkle | FileKind::Receipts => {
                "mount or restore it, or rebuild it: `dgt start --rebuild`"
            }
            _ => "mount or restore it (docs/operate/backup.md)",
        };
        Finding::error(format!("{} is not in {}", kind.file_name(), data.display()), fix)
    });
    let lost: Vec<Finding> = lost.collect();
    if !lost.is_empty() {
        return (lost, None);
    }
    match Reader::of_stopped_without_ids(&data, genesis.lineage.current()) {
        Ok(reader) => {
            let head = reader.head().height;
            let time_ms = reader.header(head).ok().flatten().map_or(0, |header| header.time_ms);
            let value = reader.state(&setting::address(setting::TOPOLOGY), head).ok().flatten();
            let other_block = settings.checkpoint.and_then(|it| it.above(&reader, &genesis.lineage).err());
            let other_block = other_block.map(|error| Finding::error(reason(&error), FOLLOW_THE_MESSAGE));
            drop(reader);
            let clock = is_past(time_ms, &format!("block {head}"));
            let findings = clock.into_iter().chain(rules(&data, head)).chain(votes(&data, genesis));
            (findings.chain(other_block).collect(), value.and_then(|value| Membership::decode(&value)))
        }
        // Not a problem: the next start completes the commit that a crash interrupted.
        Err(LedgerError::Behind { blocks, .. }) => (rules(&data, blocks).into_iter().collect(), None),
        // Missing permissions are already reported by `folder::folder`.
        Err(LedgerError::Lock(LockError::Io { .. })) => (Vec::new(), None),
        Err(error) => {
            let missed = missed_rollback(&error, &genesis.lineage)
                .map(|rollback| LedgerError::NotRolledBack { rollback });
            let error = missed.unwrap_or(error);
            (vec![Finding::error(error.to_string(), fix_of(&error))], None)
        }
    }
}

/// If a file has an earlier id of this network: the rollback that ended that id.
fn missed_rollback(error: &LedgerError, lineage: &Lineage) -> Option<Box<Rollback>> {
    let LedgerError::Store(StoreError::OtherNetwork { found, .. }) = error else { return None };
    let (rollback, _) = lineage.rollbacks().get(lineage.as_of(*found)?.rollbacks().len())?;
    Some(Box::new(*rollback))
}

/// Checks whether the vote store will make the next start fail, or will delay the node's voting after that start.
fn votes(data: &Path, genesis: &Genesis) -> Option<Finding> {
    match next_start(data, genesis) {
        Ok(None) => None,
        Ok(Some(advice)) => {
            Some(Finding::warning("after the next start, the node will not vote immediately", advice))
        }
        Err(error) => Some(Finding::error(reason(&error), FOLLOW_THE_MESSAGE)),
    }
}

fn fix_of(error: &LedgerError) -> &'static str {
    match error {
        LedgerError::Lock(_) => "stop that process, or wait until it ends",
        LedgerError::NotRolledBack { .. }
        | LedgerError::Ahead { .. }
        | LedgerError::Store(StoreError::NoIds { .. }) => "run the command that the error suggests",
        LedgerError::Store(StoreError::OtherNetwork { .. }) => {
            "if `dgt rollback` was interrupted, run it again. Otherwise the data or etc/network.toml is from another \
             network: restore whichever is wrong"
        }
        LedgerError::Store(StoreError::MissingFile { .. } | StoreError::Mismatch { .. }) => {
            "put back this node's own file, or restore a backup (docs/operate/large-ledgers.md)"
        }
        LedgerError::Store(StoreError::UnknownVersion { .. }) => {
            "use the version of dgt that wrote it, or a newer one"
        }
        LedgerError::Store(StoreError::Damaged { .. } | StoreError::DamagedPage { .. }) => {
            "restore from a backup; state and receipts can be rebuilt with `dgt start --rebuild`"
        }
        LedgerError::Store(StoreError::HeldByStockTool { .. }) => "wait until the LMDB tool has finished",
        _ => "see docs/operate/troubleshooting.md, Messages",
    }
}

/// Checks that this version of dgt supports the execution rules of the next block.
fn rules(data: &Path, newest: u64) -> Option<Finding> {
    let file = File::open(&data.join(FileKind::Merkle.file_name()), FileOptions::EXISTING).ok()?;
    let view = file.read().ok()?;
    let value = |height| StateView::new(&view).value(&setting::address(setting::PROTOCOL), height).ok();
    let value = (newest.saturating_sub(BEHIND)..=newest).rev().find_map(value)?;
    let unknown = Protocol::read(value.as_deref()).err()?;
    Some(Finding::error(
        unknown.to_string(),
        "install the version that the other members run; nothing is lost",
    ))
}
