//! `dgt genesis show`.

use std::io::Write;

use anyhow::{Context as _, Result};
use genesis::NetworkFile;
use ledger::reader::Head;

use crate::cli::quorum::print_quorum;
use crate::network_file::check_time;
use crate::{clock, wiring};

pub(super) fn run(out: &mut dyn Write, network: &NetworkFile) -> Result<()> {
    let genesis = network.genesis()?;
    let head = execute_block_0(&genesis)?;
    writeln!(out, "name        {}", network.name())?;
    writeln!(out, "network     {}", genesis.lineage.current())?;
    if !genesis.lineage.rollbacks().is_empty() {
        writeln!(out, "first id    {}", genesis.lineage.first())?;
    }
    for (rollback, id) in genesis.lineage.rollbacks() {
        writeln!(out, "rollback    to height {}, block {}: network {id}", rollback.height, rollback.block)?;
    }
    writeln!(out, "time        {}", clock::utc(network.time_ms()))?;
    writeln!(out, "protocol    {}", genesis.protocol)?;
    writeln!(out, "committee   {}", genesis.cfg_hash)?;
    writeln!(out, "block 0     {}", head.id)?;
    writeln!(out, "state root  {}", head.state_root)?;
    writeln!(out, "clusters    {}", genesis.topology.clusters().len())?;
    print_quorum(out, &genesis.topology)?;
    check_time(network)
}

/// Executes block 0 of a network in a temporary folder.
pub(in crate::cli) fn execute_block_0(genesis: &genesis::Genesis) -> Result<Head> {
    with_block_0(genesis, |ledger| Ok(ledger.head()))
}

/// Calls `read` with a temporary ledger that contains only block 0.
pub(in crate::cli) fn with_block_0<T>(
    genesis: &genesis::Genesis,
    read: impl FnOnce(&ledger::Ledger) -> Result<T>,
) -> Result<T> {
    let folder = tempfile::tempdir().context("creating a temporary folder")?;
    let ledger = ledger::Ledger::open(&wiring::ledger_options(folder.path(), genesis))?;
    read(&ledger)
}
