//! Code shared by the commands that download a snapshot, or give a node a base.

use std::io::Write;

use anyhow::{Context as _, Result};
use genesis::Genesis;
use ledger::snapshot::SnapshotError;
use ledger_types::BlockId;

use crate::ask::{NoDoubt, warn};
use crate::local::block_0::with_block_0;
use crate::output::progress::Progress;
use crate::proof::unvoted::describe;
use dgt::runs::ChainSource;
use dgt::snapshot::{Event, Outcome, Report, Request, Trust};

/// Said whenever a node gets a base. Until then, a script that left this file out made backups that worked.
pub(crate) const KEEP_IDS: &str = "From now on, every backup of this node must contain ids-01.lmdb, because the node can no longer rebuild that \
     file. `dgt backup create` includes it; check your own backup scripts.";

pub(crate) fn request(sources: Vec<ChainSource>, genesis: Genesis, block: BlockId) -> Result<Request> {
    let block_0 = with_block_0(&genesis, |ledger| ledger.reader().header(0)?.context("block 0 is missing"))?;
    Ok(Request {
        sources,
        credentials: crate::connection::credentials::all(),
        trust: Trust { genesis, block_0, block },
    })
}

/// Whether a folder was refused only because it has a ledger.
pub(crate) fn is_for_ledger(refusal: &anyhow::Error) -> bool {
    matches!(refusal.downcast_ref(), Some(SnapshotError::HasLedger { .. }))
}

/// Shows a progress bar and the sources' failures while `work` runs.
pub(crate) fn with_progress<T>(work: impl FnOnce(&mut Report<'_>) -> T) -> T {
    let mut bar = Progress::default();
    let result = work(&mut |event| match event {
        Event::Progress { task, unit, done, all } => bar.show(task, unit, done, Some(all)),
        Event::Building(source) => {
            bar.clear();
            eprintln!(
                "waiting for {source} to build a snapshot; that node's log reports how long this takes"
            );
        }
        Event::Downloaded => bar.clear(),
        Event::Failure(failure) => {
            bar.clear();
            warn(NoDoubt::Recovering, failure);
        }
    });
    bar.clear();
    result
}

pub(crate) fn print_outcome(out: &mut dyn Write, outcome: &Outcome) -> Result<()> {
    let Outcome { header, chunks, fetched, unvoted } = outcome;
    writeln!(out, "  block   {} {}", header.height, header.id())?;
    writeln!(out, "  time    {}", dgt::clock::utc(header.time_ms))?;
    for block in unvoted {
        writeln!(out, "  unvoted {}", describe(block))?;
    }
    Ok(writeln!(out, "  chunks  {chunks}, of which {fetched} were fetched now")?)
}
