//! Computes block 0 from a network file.

use anyhow::{Context as _, Result};
use ledger::reader::Head;

use dgt::wiring;

/// Executes block 0 of a network in a temporary folder.
pub(crate) fn execute_block_0(genesis: &genesis::Genesis) -> Result<Head> {
    with_block_0(genesis, |ledger| Ok(ledger.head()))
}

/// Calls `read` with a temporary ledger that contains only block 0.
pub(crate) fn with_block_0<T>(
    genesis: &genesis::Genesis,
    read: impl FnOnce(&ledger::Ledger) -> Result<T>,
) -> Result<T> {
    let folder = tempfile::tempdir().context("creating a temporary folder")?;
    let ledger = ledger::Ledger::open(&wiring::ledger_options(folder.path(), genesis))?;
    read(&ledger)
}
