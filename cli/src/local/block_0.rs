//! Computes block 0 from a network file.

use anyhow::{Context as _, Result};
use ledger::reader::Head;

/// Executes block 0 of a network in a temporary folder.
pub(crate) fn execute_block_0(genesis: &genesis::Genesis) -> Result<Head> {
    with_block_0(genesis, |ledger| Ok(ledger.head()))
}

/// Calls `read` with a temporary ledger that contains only block 0.
pub(crate) fn with_block_0<T>(
    genesis: &genesis::Genesis,
    read: impl FnOnce(&ledger::Ledger) -> Result<T>,
) -> Result<T> {
    // An anchor's genesis may be of a newer protocol, and then has no batches.
    genesis.file.settings().check_executable().context("cannot compute block 0")?;
    let folder = tempfile::tempdir().context("creating a temporary folder")?;
    let ledger = ledger::Ledger::open(&dgt::ledger_options(folder.path(), genesis))?;
    read(&ledger)
}
