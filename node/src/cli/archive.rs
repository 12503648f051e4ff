//! `dgt archive`.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;
use ledger_types::Epoch;

use super::genesis::execute_block_0;
use super::place::read_network;
use crate::clock::wall_ms;
use crate::home::Home;
use crate::runs::{self, ChainSource, Fetched, RunReader, RunVerifier};

/// How long a request waits for a new block. Finishing a file can be delayed by up to this long.
const POLL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(super) struct Archive {
    /// The folder for the files. An existing archive is continued, even if its files were moved away.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// URLs of nodes or folders of other archives, separated by commas.
    #[arg(long, required = true, value_delimiter = ',', value_name = "SOURCE")]
    from: Vec<ChainSource>,
    /// Keep running, and finish a file this long after its first block, such as 20s or 1h [default: copy the
    /// blocks that exist, then exit].
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    every: Option<Duration>,
    /// The network file with which blocks are verified [default: etc/network.toml in --home].
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    /// The folder of a node of this network. Only its network file is read.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
}

impl Archive {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let genesis = read_network(&self.network_file()?)?;
        let block_0 = execute_block_0(&genesis)?.id;
        let mut archive = runs::Archive::open(&self.folder, genesis.lineage.clone(), block_0)?;
        let first = Epoch::first(genesis.topology, block_0);
        let verifier = RunVerifier::new(&genesis.lineage, archive.epoch().unwrap_or(&first));
        let mut reader = RunReader::new(&self.from, verifier, archive.cursor())?;
        let began_ms = wall_ms();
        let mut troubles = BTreeMap::new();
        let mut requests_without_blocks = 0;
        let mut is_done = false;
        while !is_done {
            let Fetched { source, result } = reader.fetch(self.every.map_or(Duration::ZERO, |_| POLL));
            let before = troubles.remove(&source);
            let run = result.map(|delivery| delivery.run).unwrap_or_else(|trouble| {
                if before.as_ref() != Some(&trouble) {
                    eprintln!("warning: {}: {trouble}", self.from[source]);
                }
                troubles.insert(source, trouble);
                None
            });
            run.iter().try_for_each(|run| archive.append(run))?;
            requests_without_blocks = if run.is_some() { 0 } else { requests_without_blocks + 1 };
            // A busy network always has another block, so also stop at the first block created after this command
            // started.
            let is_new = run.is_some_and(|run| run.last().time_ms > began_ms);
            is_done = self.every.is_none() && (is_new || requests_without_blocks >= self.from.len());
            let age = if is_done { Duration::ZERO } else { self.every.unwrap_or(Duration::MAX) };
            if let Some(path) = archive.finish_file(age)? {
                writeln!(out, "{}: up to block {}", path.display(), archive.cursor().height)?;
                out.flush()?;
            }
        }
        let height = archive.cursor().height;
        ensure!(troubles.len() < self.from.len(), "no source works; the archive ends at block {height}");
        Ok(writeln!(out, "the archive ends at block {height}")?)
    }

    fn network_file(&self) -> Result<PathBuf> {
        if let Some(given) = &self.network {
            return Ok(given.clone());
        }
        let path = Home::new(&self.home)?.network_file();
        ensure!(path.exists(), "blocks are verified with the network file: pass it with --network FILE");
        Ok(path)
    }
}
