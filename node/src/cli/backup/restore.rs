//! `dgt backup restore`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::Args;
use genesis::Genesis;
use ledger::backup::{OnProgress, Restoring, Staged, StoredSet};

use super::create::open_existing;
use super::report::{print_manifest, with_progress};
use crate::backup;
use crate::cli::place::{Place, next_start, read_network};
use crate::cli::verify::Verify;

#[derive(Debug, Args)]
pub(in crate::cli) struct Restore {
    /// The folder of the backup set.
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    /// Replace existing files.
    #[arg(long)]
    replace: bool,
    /// Check only the backup set's digests, and skip verifying the chain.
    #[arg(long)]
    no_verify: bool,
}

impl Restore {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let data = self.place.data()?;
        let network_file = self.place.network_file()?;
        let network = network_file.as_deref().map(read_network).transpose()?;
        let staged = with_progress(|progress| self.stage(&data, network.as_ref(), progress))?;
        if !self.no_verify {
            // Verify before replacing any file, so that an invalid backup set leaves the node unchanged.
            Verify::of(staged.folder().to_owned(), network_file).run(out).with_context(|| self.failure())?;
        }
        let manifest = staged.publish()?;
        writeln!(out, "{}: restored", data.display())?;
        print_manifest(out, &manifest)?;
        if let Some(advice) = network.map(|genesis| next_start(&data, &genesis)).transpose()?.flatten() {
            writeln!(out, "Before you start the node: {advice}")?;
        }
        Ok(())
    }

    /// Rebuilds the ledger's files in a staging folder, up to the set's newest block.
    fn stage(&self, data: &Path, network: Option<&Genesis>, progress: &mut OnProgress<'_>) -> Result<Staged> {
        let set = StoredSet::open(&self.set)?;
        let network_id = network.map(|genesis| genesis.lineage.current());
        let restoring = Restoring { set: &self.set, data, network_id, replace: self.replace };
        if set.manifest.increment.is_none() {
            return Ok(restoring.stage(progress)?);
        }
        let genesis = network
            .context("an incremental set needs the node's etc/network.toml: restore that file first")?;
        let staged = restoring.stage(progress)?;
        let ledger = open_existing(staged.folder(), genesis)?;
        backup::apply_runs(&set, ledger, genesis, progress).with_context(|| self.failure())?;
        Ok(staged)
    }

    fn failure(&self) -> String {
        format!("{}: nothing was restored", self.set.display())
    }
}
