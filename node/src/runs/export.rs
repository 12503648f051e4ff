//! Writes a node's own blocks to a file of runs, for an incremental backup.

use std::io::Write as _;
use std::path::Path;

use anyhow::{Context as _, Result};
use ledger::Ledger;
use ledger::durable::{GROUP_READABLE, TempFile};
use ledger_types::Lineage;

use super::file::RunFileName;
use super::format::RunPrefix;
use super::server::prepare;
use crate::votes::finalization;

/// The size at which a file is considered full.
const FILE_BYTES: usize = 64 << 20;

/// Writes the blocks above `after` to one file, until the file is full or contains block `target`. Returns the file's
/// name and the height of its last block. Returns `None` if no block above `after` is proven final yet. `reached`
/// gets the height after each run, and can cancel the export.
pub(crate) fn export_runs(
    ledger: &Ledger,
    lineage: &Lineage,
    folder: &Path,
    after: u64,
    target: u64,
    reached: &mut dyn FnMut(u64) -> Result<()>,
) -> Result<Option<(String, u64)>> {
    let name = RunFileName { rollbacks: lineage.rollbacks().len(), first_height: after + 1 }.to_string();
    let path = folder.join(&name);
    let writing = || format!("writing {}", path.display());
    let mut file = TempFile::create(&path, GROUP_READABLE).with_context(writing)?;
    let mut height = after;
    let mut bytes = 0;
    while let Some(run) = prepare(ledger, height + 1)? {
        file.write_all(&run).with_context(writing)?;
        height = *RunPrefix::read(&mut &run[..])?.heights.end();
        bytes += run.len();
        reached(height)?;
        // Stop only at a block that has its own finalization. Otherwise the run's certificate would be for a later
        // block, and a restored node would learn of final blocks that it does not have.
        if (height >= target || bytes >= FILE_BYTES) && has_own_finalization(ledger, height)? {
            break;
        }
    }
    (height > after).then(|| file.publish().with_context(writing).map(|()| (name, height))).transpose()
}

fn has_own_finalization(ledger: &Ledger, height: u64) -> Result<bool> {
    let certificate = finalization(ledger.consensus(), height)?;
    Ok(certificate.is_some_and(|it| it.certified().candidate().is_some_and(|block| block.height == height)))
}
