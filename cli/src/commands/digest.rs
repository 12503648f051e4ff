//! `dgt digest`.

use std::cell::RefCell;
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use ledger::backup::{Advance, Digester, FileDigest, check_complete, has_settled_ids};
use ledger::private::PRIVATE_FILE;
use ledger::store::{FileKind, FileLock, FileName};

use crate::ask::{NoDoubt, warn};
use crate::local::files::{lock_to_read, read_unchanged};
use crate::output::progress::Progress;
use dgt::home::Home;

#[derive(Debug, Args)]
pub(super) struct Digest {
    /// Data folders of stopped nodes, or single LMDB files [default: the data folder under --home]. In a folder, all
    /// numbered files of a store are hashed together.
    #[arg(conflicts_with = "home")]
    paths: Vec<PathBuf>,
    /// The folder of the stopped node [default: $DGT_HOME, else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
    /// Hash only the blocks and receipts from this height on, to compare nodes that keep different histories.
    #[arg(long, value_name = "HEIGHT")]
    from: Option<u64>,
    /// Hash only the addresses and values of the newest state, to compare with a node that installed a snapshot.
    #[arg(long)]
    state: bool,
}

impl Digest {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let progress = RefCell::new(Progress::default());
        let printed = self.print_all(out, &progress);
        progress.borrow().clear();
        printed
    }

    fn print_all(self, out: &mut dyn Write, progress: &RefCell<Progress>) -> Result<()> {
        let mut print = |file: &Path, found: FileDigest| {
            progress.borrow().clear();
            // The format of `sha256sum`, followed by the number of records.
            writeln!(out, "{}  {}  {} records", found.sha256, file.display(), found.records)
        };
        let paths = match self.paths.is_empty() {
            true => vec![Home::or_default(self.home.as_deref())?.data()],
            false => self.paths,
        };
        let is_partial = self.from.is_some() || self.state;
        for path in paths {
            let mut report = |advance: Advance<'_>| progress.borrow_mut().advance(advance);
            let mut digester = Digester::new(&mut report);
            if path.is_file() {
                ensure!(!is_partial, "{}: --from and --state need a data folder, not a file", path.display());
                let _lock = lock_to_read(&path)?;
                print(&path, read_unchanged(&path, || Ok(digester.file(&path)?))?)?;
                continue;
            }
            if !path.is_dir() {
                bail!("{}: no such file or folder", path.display());
            }
            let _lock = FileLock::take_to_read(&path.join("node.lock"))?;
            let missing = FileName::missing_stores(&path);
            if missing == FileKind::REQUIRED {
                bail!("{}: no ledger in this folder", path.display());
            }
            // Label each store's digest with the name of the store's first file, so that all nodes print the same lines.
            let mut show = |kind: FileKind, found| print(&path.join(kind.file_name()), found);
            if let Some(from) = self.from {
                let mut of =
                    |kind| digester.store_from(&path, kind, from).with_context(|| path.display().to_string());
                let blocks = of(FileKind::Block)?;
                ensure!(blocks.records > 0, "{}: no block has height {from}", path.display());
                show(FileKind::Block, blocks)?;
                show(FileKind::Receipts, of(FileKind::Receipts)?)?;
            }
            if self.state {
                show(FileKind::Merkle, digester.state(&path)?)?;
            }
            if is_partial {
                continue;
            }
            for kind in FileKind::REQUIRED.into_iter().filter(|kind| !missing.contains(kind)) {
                show(kind, digester.store(&path, kind)?)?;
            }
            if has_settled_ids(&path)? {
                show(FileKind::Ids, digester.store(&path, FileKind::Ids)?)?;
            }
            let private = path.join(PRIVATE_FILE);
            if private.exists() {
                print(&private, digester.file(&private)?)?;
            }
            // Scripts compare folders that have only some stores. But one that saves all four may not know of the ids.
            match check_complete(&path) {
                Err(error) if !missing.is_empty() => {
                    warn(NoDoubt::Certain, format_args!("{}: {error}", path.display()));
                }
                checked => checked.with_context(|| path.display().to_string())?,
            }
        }
        Ok(())
    }
}
