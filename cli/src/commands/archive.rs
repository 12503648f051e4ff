//! `dgt archive`.

use std::io::Write;
use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use clap::Args;
use ledger_types::Epoch;

use crate::ask::{refuse_gaps, refuse_incomplete};
use crate::connection::sources::{Confirmation, NetworkChoice, SourceTracker, check_copied};
use crate::local::block_0::execute_block_0;
use crate::proof::unvoted::{AcceptUnvoted, UnvotedRuns};
use dgt::runs::{self, ArchiveBase, ChainSource, RunReader, RunVerifier};

/// The long-poll timeout: how long a request waits for a new block. A waiting request can delay the completion of an
/// archive file by up to this long.
const POLL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
pub(super) struct Archive {
    /// The folder for the archive files. If it already holds an archive, archiving resumes where it stopped, even if
    /// the finished files have been moved out of the folder.
    #[arg(value_name = "DIR")]
    folder: PathBuf,
    /// The sources to copy from, separated by commas. Each is a node's URL or another archive's folder. If no source
    /// stores block 1, a new archive needs --strict=false, and begins with the oldest available block.
    #[arg(long, required = true, value_delimiter = ',', value_name = "SOURCE")]
    from: Vec<ChainSource>,
    /// Keep running, and start a new archive file periodically. Each file is finished TIME (such as 20s or 1h) after
    /// its first block was written [default: copy the existing blocks, then exit].
    #[arg(long, value_name = "TIME", value_parser = crate::duration::parse_short)]
    every: Option<Duration>,
    #[command(flatten)]
    network: NetworkChoice,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
}

impl Archive {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let genesis = self.network.read()?;
        let checkpoint = self.network.checkpoint(&genesis)?;
        let block_0 = execute_block_0(&genesis)?.id;
        let mut archive = runs::Archive::open(&self.folder, genesis.lineage.clone(), block_0)?;
        let first = Epoch::first(genesis.topology.clone(), block_0);
        let credentials = crate::connection::credentials::all();
        if archive.cursor().height == 0
            && let Some(base) = ArchiveBase::of(&self.from, &credentials, &genesis, &first)?
        {
            self.unvoted.check(&base.unvoted, &genesis.lineage)?;
            let height = base.block.height;
            ensure!(
                checkpoint.is_none_or(|it| it.height > height || it == base.block),
                "the checkpoint cannot be verified, because no source stores the blocks up to {height}. Choose a \
                 later block as the checkpoint"
            );
            refuse_incomplete(format_args!(
                "no source stores the blocks up to {height}, so the archive would begin at block {}",
                height + 1
            ))?;
            archive.begin_above(base)?;
        }
        if let Some(passed) = checkpoint.filter(|it| it.height <= archive.cursor().height) {
            check_copied(passed, archive.block_at(passed.height)?)?;
        }
        let verifier = RunVerifier::new(&genesis.lineage, archive.epoch().unwrap_or(&first));
        let mut reader =
            RunReader::new(&self.from, &credentials, verifier, archive.cursor())?.through(checkpoint);
        let mut tracker = SourceTracker::new(&self.from);
        let mut unvoted = UnvotedRuns::new(self.unvoted, &genesis.lineage);
        let mut confirmation = Confirmation::default();
        let mut is_done = false;
        while !is_done {
            let fetched = reader.fetch(self.every.map_or(Duration::ZERO, |_| POLL));
            confirmation.note(&fetched);
            let run = tracker.note(fetched);
            let runs = unvoted.pass(run, tracker.has_reached_end())?;
            runs.iter().try_for_each(|run| archive.append(run))?;
            is_done = self.every.is_none()
                && tracker.has_reached_end()
                && (tracker.all_fail() || !confirmation.is_worth_waiting_for());
            let age = if is_done { Duration::ZERO } else { self.every.unwrap_or(Duration::MAX) };
            if let Some(path) = archive.finish_file(age)? {
                writeln!(out, "{}: up to block {}", path.display(), archive.cursor().height)?;
                out.flush()?;
            }
        }
        let height = archive.cursor().height;
        reader.ensure_no_gap().map_err(|gap| {
            anyhow!("the archive ends at block {height}: {gap}. Add a source that stores that block, or archive into an \
                 empty folder")
        })?;
        ensure!(!tracker.all_fail(), "all sources failed; the archive ends at block {height}");
        reader.ensure_checkpoint()?;
        writeln!(out, "the archive ends at block {height}")?;
        if !confirmation.is_given {
            refuse_gaps(format_args!(
                "there may be blocks after {height} that the archive lacks, because no source can confirm that it has \
                 the newest block"
            ))?;
        }
        Ok(())
    }
}
