//! Checks the files of a stopped node, and predicts how the node will handle them when it next starts.

use std::io::{Error, ErrorKind};
use std::path::Path;

use genesis::Genesis;
use ledger::backup::check_start;
use ledger::private::PRIVATE_FILE;
use ledger::store::{LockError, StoreError, pages};
use ledger::{LedgerError, MergedLoad};
use ledger_types::{Lineage, Rollback, setting};
use txfamilies::topology::Membership;

use super::acceptance;
use super::forecast::Chain;
use super::machine::chain_ahead;
use super::next::{LedgerState, ledger_state};
use super::report::Finding;
use crate::local::place::next_start;
use dgt::clock::wall_ms;
use dgt::config::Settings;
use dgt::home::Home;
use dgt::reason::reason;
use dgt_client::api::time_ahead_ms;

pub(super) const FOLLOW_THE_MESSAGE: &str = "follow the advice in the message, then run `dgt doctor` again";
/// An ordinary crash leaves the state at most so many blocks behind.
const BLOCKS_AFTER_A_CRASH: u64 = 64;

/// What a stopped node's files tell.
#[derive(Default)]
pub(super) struct Files {
    pub(super) findings: Vec<Finding>,
    /// The committee in the node's newest state, if it can be read.
    pub(super) membership: Option<Membership>,
    /// `None` unless the files have a state.
    pub(super) chain: Option<anyhow::Result<Chain>>,
    pub(super) state: LedgerState,
}

impl Files {
    fn with(findings: impl IntoIterator<Item = Finding>) -> Self {
        Self { findings: findings.into_iter().collect(), state: LedgerState::Present, ..Self::default() }
    }
}

/// Checks that a stopped node's files are complete and readable, and that they belong to its network.
pub(super) fn files(home: &Home, settings: &Settings, genesis: &Genesis) -> Files {
    let mut files = as_at_start(home, settings, genesis);
    if matches!(files.state, LedgerState::Present | LedgerState::Rebuildable(_)) {
        // An unreadable file is among the findings already.
        if let Ok(Some(merged)) = MergedLoad::find(&home.data()) {
            let fix = "load the dumps into an empty data folder (docs/operate/lmdb-tools.md)";
            files.findings.push(Finding::error(merged.to_string(), fix));
            files.state = LedgerState::Unusable(merged.to_string());
        }
    }
    files
}

fn as_at_start(home: &Home, settings: &Settings, genesis: &Genesis) -> Files {
    let data = home.data();
    match check_start(&data, &genesis.lineage) {
        Ok(Some(reader)) => {
            let head = reader.head().height;
            let read_head = || {
                let time_ms = reader.header(head)?.map_or(0, |header| header.time_ms);
                anyhow::Ok((time_ms, reader.state(&setting::address(setting::TOPOLOGY), head)?))
            };
            let of_head = read_head();
            let unread = of_head.as_ref().err().map(|error| Finding::unchecked("the newest block", error));
            let (time_ms, value) = of_head.unwrap_or_default();
            let other_block = settings.checkpoint.and_then(|it| it.above(&reader, &genesis.lineage).err());
            let other_block = other_block.map(|error| Finding::error(reason(&error), FOLLOW_THE_MESSAGE));
            let private = unreadable_private_store(&data);
            let chain = Some(Chain::of_files(&reader));
            let unexecuted = reader.unexecuted_blocks().ok().filter(|blocks| *blocks > BLOCKS_AFTER_A_CRASH);
            let unknown_name = acceptance::of_files(settings, genesis, &reader);
            drop(reader);
            let clock = time_ahead_ms(wall_ms(), time_ms).map(chain_ahead);
            let findings = clock.into_iter().chain(votes(&data, genesis)).chain(private_dump(&data));
            Files {
                findings: findings
                    .chain(unread)
                    .chain(private)
                    .chain(unknown_name)
                    .chain(other_block)
                    .chain(unexecuted.map(state_behind))
                    .collect(),
                membership: value.and_then(|value| Membership::decode(&value)),
                chain,
                state: LedgerState::Present,
            }
        }
        // The next start completes the rebuild that was interrupted.
        Ok(None) => Files::with(votes(&data, genesis)),
        Err(LedgerError::NoLedger(_)) => Files::default(),
        // Missing permissions are already reported by `folder::folder`.
        Err(LedgerError::Lock(LockError::Io { .. })) => Files::with(None),
        Err(LedgerError::Store(error)) if error.is_denied() => {
            let fix = home.fix_for_access(&Error::from(ErrorKind::PermissionDenied).into());
            Files::with(fix.map(|fix| Finding::error(error.to_string(), fix)))
        }
        Err(error) => {
            let missed = missed_rollback(&error, &genesis.lineage)
                .map(|rollback| LedgerError::NotRolledBack { rollback });
            let error = missed.unwrap_or(error);
            let state = ledger_state(&error, &genesis.lineage);
            Files { state, ..Files::with([Finding::error(error.to_string(), fix_of(&error))]) }
        }
    }
}

fn state_behind(blocks: u64) -> Finding {
    Finding::warning(
        format!(
            "the state is {blocks} blocks behind the newest stored block. At its next start, the node executes those \
             blocks before it serves requests"
        ),
        "start the node without --rebuild, which would restart the rebuild from the beginning",
    )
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
        | LedgerError::NotRelaunched { .. }
        | LedgerError::Ahead { .. }
        | LedgerError::TooFarBehind { .. }
        | LedgerError::Installing(_)
        | LedgerError::Store(StoreError::NoIds { .. } | StoreError::NewerLmdb { .. }) => {
            "run the command that the error suggests"
        }
        LedgerError::Missing { .. } | LedgerError::BelowBase { .. } => {
            "if the file is on a separate disk, mount that disk; otherwise follow the advice in the message"
        }
        LedgerError::Store(StoreError::UnknownProtocol(_)) => {
            "install the version that the other members run; nothing is lost"
        }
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

/// Only a warning, because the node starts and votes without its private store.
fn unreadable_private_store(data: &Path) -> Option<Finding> {
    let store = Some(data.join(PRIVATE_FILE)).filter(|store| store.exists())?;
    // Missing permissions are already reported by `folder::folder`.
    let error = pages::check(&store, &mut |_| {}).err().filter(|error| !error.is_denied())?;
    Some(Finding::warning(error.to_string(), "the node serves no private values until it is replaced"))
}

/// Reports a dump of the private store beside the store. No purge reaches it, and `mdb_dump` lets all users read it.
fn private_dump(data: &Path) -> Option<Finding> {
    let dump = data.join(format!("{PRIVATE_FILE}.dump"));
    dump.exists().then(|| {
        let what = format!(
            "{} contains private values. `dgt private purge` does not erase the values in this file",
            dump.display()
        );
        Finding::warning(what, "keep dumps outside the data folder (docs/operate/backup.md)")
    })
}
