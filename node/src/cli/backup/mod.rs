//! `dgt backup`: backup sets, each with all four files of a stopped node.

mod list;

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::{Args, Subcommand};
use ledger::backup::{Manifest, NewSet, Restoring, check_set, create_set};

use crate::cli::place::{Place, next_start, read_network};
use crate::cli::progress::Progress;
use crate::cli::verify::Verify;
use crate::clock;

#[derive(Debug, Subcommand)]
pub(super) enum Backup {
    /// Back up the four files of a stopped node to a new folder. Keys are never included.
    Create(Create),
    /// Check that a backup set is complete and unchanged.
    Verify {
        /// The folder of the backup set.
        set: PathBuf,
    },
    /// Verify a backup set like `dgt verify`, then restore the four files of a stopped node from it.
    Restore(Restore),
    /// List backup sets and the networks and heights in their manifests.
    List {
        /// Backup sets, or folders that contain them.
        #[arg(required = true)]
        folders: Vec<PathBuf>,
    },
}

#[derive(Debug, Args)]
pub(super) struct Create {
    /// The folder for the backup set, which must not exist yet.
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    /// Compress the dumps with gzip.
    #[arg(long)]
    compress: bool,
}

#[derive(Debug, Args)]
pub(super) struct Restore {
    /// The folder of the backup set.
    set: PathBuf,
    #[command(flatten)]
    place: Place,
    /// Replace existing files.
    #[arg(long)]
    replace: bool,
    /// Do not verify the chain, only the digests of the backup set.
    #[arg(long)]
    no_verify: bool,
}

impl Backup {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        match self {
            Self::Create(create) => create.run(out),
            Self::Verify { set } => {
                let mut progress = Progress::default();
                let manifest =
                    check_set(&set, &mut |kind, done| progress.show(kind.file_name(), "records", done, None));
                progress.clear();
                let manifest = manifest?;
                writeln!(out, "{}: complete and unchanged", set.display())?;
                print(out, &manifest)
            }
            Self::Restore(restore) => restore.run(out),
            Self::List { folders } => list::run(out, &folders),
        }
    }
}

impl Create {
    fn run(self, out: &mut dyn Write) -> Result<()> {
        let data = self.place.data()?;
        let time = clock::utc(clock::wall_ms());
        let new = NewSet { data: &data, folder: &self.set, compress: self.compress, time };
        let mut progress = Progress::default();
        let manifest =
            create_set(&new, &mut |kind, done| progress.show(kind.file_name(), "records", done, None));
        progress.clear();
        let manifest = manifest?;
        writeln!(out, "{}: created", self.set.display())?;
        print(out, &manifest)
    }
}

impl Restore {
    fn run(self, out: &mut dyn Write) -> Result<()> {
        let data = self.place.data()?;
        let network_file = self.place.network_file()?;
        let network = network_file.as_deref().map(read_network).transpose()?;
        let network_id = network.as_ref().map(|genesis| genesis.lineage.current());
        let restoring = Restoring { set: &self.set, data: &data, network_id, replace: self.replace };
        let mut progress = Progress::default();
        let staged =
            restoring.stage(&mut |kind, done| progress.show(kind.file_name(), "records", done, None));
        progress.clear();
        let staged = staged?;
        if !self.no_verify {
            // Verify before replacing any file, so that an invalid set changes nothing.
            let verify = Verify::of(staged.folder().to_owned(), network_file);
            verify.run(out).with_context(|| format!("{}: nothing was restored", self.set.display()))?;
        }
        let manifest = staged.publish()?;
        writeln!(out, "{}: restored", data.display())?;
        print(out, &manifest)?;
        if let Some(advice) = network.map(|genesis| next_start(&data, &genesis)).transpose()?.flatten() {
            writeln!(out, "Before you start the node: {advice}")?;
        }
        Ok(())
    }
}

fn print(out: &mut dyn Write, manifest: &Manifest) -> Result<()> {
    writeln!(out, "  created  {}", manifest.time)?;
    writeln!(out, "  network  {}", manifest.network_id)?;
    writeln!(out, "  head     {} {}", manifest.height, manifest.block_id)?;
    writeln!(out, "  state    {}", manifest.state_root)?;
    for file in &manifest.files {
        writeln!(
            out,
            "  {}  {}  {} records",
            file.digest.sha256,
            file.kind.file_name(),
            file.digest.records
        )?;
    }
    Ok(())
}
