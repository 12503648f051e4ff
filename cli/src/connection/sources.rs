//! Code shared by the commands that copy the chain.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use clap::Args;
use genesis::Genesis;
use ledger_types::BlockId;

use crate::ask::{NoDoubt, warn};
use crate::connection::client::certificate_hint;
use crate::connection::network_pin::read_pinned_network;
use dgt::clock::wall_ms;
use dgt::home::Home;
use dgt::runs::{ChainSource, Checkpoint, Cursor, Fetched, VerifiedRun};

/// A source counts as up to date if it is at most this far behind the network, like a replica that is ready.
const CURRENT_WITHIN: Duration = Duration::from_secs(30);
/// How long a single pass waits for a source to be up to date. A busy validator is so only between two blocks.
const CONFIRMATION_TIMEOUT: Duration = Duration::from_secs(3);

#[derive(Debug, Args)]
pub(crate) struct NetworkChoice {
    /// The network file used to verify blocks [default: etc/network.toml in --home].
    #[arg(long, value_name = "FILE")]
    network: Option<PathBuf>,
    /// The folder of a node of this network. Only its network file is read.
    #[arg(long, env = "DGT_HOME", default_value = "dgt_clust/c1/dgt1", value_name = "DIR")]
    home: PathBuf,
    /// A recent block, obtained from a member you trust. dgt copies only a chain that contains this block, which
    /// protects against a chain forged with the keys of former validators.
    #[arg(long, value_name = "HEIGHT:ID")]
    checkpoint: Option<Checkpoint>,
}

impl NetworkChoice {
    pub(crate) fn read(&self) -> Result<Genesis> {
        if let Some(given) = &self.network {
            return read_pinned_network(given);
        }
        let path = Home::new(&self.home)?.network_file();
        ensure!(path.exists(), "a network file is needed to verify blocks: pass it with --network FILE");
        read_pinned_network(&path)
    }

    pub(crate) fn checkpoint(&self, genesis: &Genesis) -> Result<Option<Cursor>> {
        self.checkpoint.map_or(Ok(None), |checkpoint| checkpoint.in_force(&genesis.lineage))
    }
}

/// Tracks the responses from sources, and warns when a source fails.
pub(crate) struct SourceTracker {
    sources: Vec<ChainSource>,
    /// The result of the last request to each source.
    results: Vec<Option<Result<(), String>>>,
    /// The height that each source reported first.
    first_heights: Vec<Option<u64>>,
    began_ms: u64,
    /// Whether the last run has reached blocks that were made after this tracker.
    has_caught_up: bool,
    requests_without_blocks: usize,
}

impl SourceTracker {
    pub(crate) fn new(sources: &[ChainSource]) -> Self {
        Self {
            sources: sources.to_vec(),
            results: vec![None; sources.len()],
            first_heights: vec![None; sources.len()],
            began_ms: wall_ms(),
            has_caught_up: false,
            requests_without_blocks: 0,
        }
    }

    /// Records a request's result and returns the fetched run, if any. If the same failure repeats, it is printed only
    /// once.
    pub(crate) fn note(&mut self, Fetched { source, result, .. }: Fetched) -> Option<VerifiedRun> {
        let before = self.results[source].replace(result.as_ref().map(drop).map_err(String::clone));
        if let Err(trouble) = &result
            && before != self.results[source]
        {
            warn(
                NoDoubt::Recovering,
                format_args!("{}: {trouble}{}", self.sources[source], certificate_hint(trouble)),
            );
        }
        self.requests_without_blocks += 1;
        let delivery = result.ok()?;
        let first_height = self.first_heights[source].or(delivery.height);
        self.first_heights[source] = first_height;
        let run = delivery.run?;
        self.requests_without_blocks = 0;
        // If this clock is slow, old blocks look new. So the source's height must have been reached, too.
        self.has_caught_up = run.last().time_ms > self.began_ms && Some(run.last().height) >= first_height;
        Some(run)
    }

    /// Whether the sources have no more blocks. A busy network may never stop producing blocks, so this also returns
    /// true after fetching a block that was made after this tracker.
    pub(crate) fn has_reached_end(&self) -> bool {
        self.requests_without_blocks >= self.sources.len() || self.has_caught_up
    }

    pub(crate) fn all_fail(&self) -> bool {
        self.results.iter().all(|result| matches!(result, Some(Err(_))))
    }

    /// The indexes of the sources whose last request succeeded.
    pub(crate) fn working(&self) -> Vec<usize> {
        (0..self.results.len()).filter(|index| self.results[*index] == Some(Ok(()))).collect()
    }
}

/// Tells the end of the chain from the end of a source that lags or is cut off from the network.
#[derive(Default)]
pub(crate) struct Confirmation {
    /// The lowest height that a source reported while it was up to date.
    height: Option<u64>,
    pub(crate) is_given: bool,
    waiting_since: Option<Instant>,
}

impl Confirmation {
    pub(crate) fn note(&mut self, fetched: &Fetched) {
        let Ok(delivery) = &fetched.result else { return };
        let is_current = delivery.behind.is_some_and(|behind| behind <= CURRENT_WITHIN);
        self.height = self.height.into_iter().chain(delivery.height.filter(|_| is_current)).min();
        self.is_given |= match &delivery.run {
            Some(run) => self.height.is_some_and(|height| run.last().height >= height),
            None => is_current,
        };
    }

    /// The first call starts the timeout.
    pub(crate) fn is_worth_waiting_for(&mut self) -> bool {
        !self.is_given && self.waiting_since.get_or_insert_with(Instant::now).elapsed() < CONFIRMATION_TIMEOUT
    }
}

/// Compares the checkpoint with `own`, the block that an archive or a mirror has already copied at its height.
pub(crate) fn check_copied(Cursor { height, block }: Cursor, own: Option<BlockId>) -> Result<()> {
    let Some(own) = own else {
        bail!(
            "this copy no longer has block {height}, so it cannot be compared with the checkpoint. Give --checkpoint a \
             newer block, or remove the flag if an earlier run has checked it"
        );
    };
    ensure!(
        own == block,
        "this copy has another history: block {height} is {own} here, but the checkpoint is {block}"
    );
    Ok(())
}
