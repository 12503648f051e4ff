//! Selects the stopped node whose files a command reads or writes.

use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::{ArgMatches, Args};
use genesis::Genesis;
use ledger::store::{FileLock, epochs};
use ledger_types::Topology;

use dgt::home::Home;
use dgt::home::network_file;
use dgt::home::unused;

#[derive(Debug, Args)]
pub(crate) struct Place {
    /// The node's data folder [default: the data folder in --home]. The network file is read from DATA_DIR/../etc.
    #[arg(value_name = "DATA_DIR", conflicts_with = "home")]
    directory: Option<PathBuf>,
    /// The folder of the stopped node [default: $DGT_HOME, else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
}

impl Place {
    pub(crate) fn data(&self) -> Result<PathBuf> {
        match &self.directory {
            Some(directory) => Ok(std::path::absolute(directory)?),
            None => Ok(Home::or_default(self.home.as_deref())?.data()),
        }
    }

    /// The node's network file, if it exists.
    pub(crate) fn network_file(&self) -> Result<Option<PathBuf>> {
        let data = self.data()?;
        let file = Home::new(data.parent().unwrap_or(&data))?.network_file();
        Ok(file.exists().then_some(file))
    }
}

/// The node's folder whose `data` the command line names as DATA_DIR.
pub(crate) fn home_of_data_dir(mut matches: &ArgMatches) -> Option<Home> {
    while let Some((_, inner)) = matches.subcommand() {
        matches = inner;
    }
    let data = std::path::absolute(matches.try_get_one::<PathBuf>("directory").ok()??).ok()?;
    let home = Home::new(data.parent()?).ok()?;
    if home.data() == data { Some(home) } else { None }
}

pub(crate) fn read_network(file: &Path) -> Result<Genesis> {
    network_file::read_network(file)?.genesis().with_context(|| file.display().to_string())
}

/// Predicts whether this stopped node will be unable to vote right after its next start, for example after a restore.
/// If so, returns the message that the node will log, which says what command to run and what the consequences are.
///
/// # Errors
/// If the node is running, or if its next start will be refused.
pub(crate) fn next_start(data: &Path, genesis: &Genesis) -> Result<Option<String>> {
    let _lock = FileLock::take(&data.join("node.lock"))?;
    let (votes, _) = unused::votes(data)?;
    let committee = committee_in(data, genesis)?;
    let epoch = epochs::newest_in(data)?.map_or(0, |epoch| epoch.number);
    let home = Home::new(data.parent().unwrap_or(data))?;
    dgt::foresee(&votes, &home, genesis.lineage.current(), epoch, &committee)
}

/// The newest committee that a stopped node's blocks name.
pub(crate) fn committee_in(data: &Path, genesis: &Genesis) -> Result<Topology> {
    Ok(epochs::newest_in(data)?.map_or_else(|| genesis.topology.clone(), |epoch| epoch.topology))
}
