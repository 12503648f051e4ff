//! The folder `states` of a test network. Each state is a folder with a manifest, and one folder for each node.

use std::collections::BTreeMap;
use std::fs::{self, DirBuilder};
use std::io::ErrorKind;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use ledger::durable::{TempFolder, sync_folder};
use ledger::store::FileLock;
use ledger_types::{BlockId, Hash, NetworkId};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use serde::{Deserialize, Serialize};

use super::files;
use crate::output::printable;
use dgt::text_file::{read_text_file, write_whole};

const MANIFEST: &str = "state.json";
const NAME_BYTES: usize = 64;

/// Selects one state of a test network.
#[derive(Debug, Args)]
pub(super) struct NamedState {
    /// The network's folder.
    #[arg(value_name = "DIR")]
    pub(super) dir: PathBuf,
    /// The state's name: letters, digits, dots, dashes and underscores.
    #[arg(value_name = "NAME", value_parser = parse_name)]
    pub(super) name: String,
}

fn parse_name(name: &str) -> Result<String, String> {
    let is_valid = name.len() <= NAME_BYTES
        && name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "._-".contains(letter));
    if !is_valid {
        return Err(format!(
            "expected at most {NAME_BYTES} ASCII letters, digits, dots, dashes and underscores, beginning with a \
             letter or a digit"
        ));
    }
    Ok(name.to_owned())
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Manifest {
    /// The network's first id, which no rollback changes.
    pub(super) network: NetworkId,
    pub(super) saved_ms: u64,
    /// The newest block that any node stores. `None` before the first start.
    pub(super) head: Option<NewestBlock>,
    /// The checksum of each file, by node.
    pub(super) nodes: BTreeMap<String, BTreeMap<PathBuf, Hash>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct NewestBlock {
    pub(super) height: u64,
    pub(super) id: BlockId,
}

pub(super) struct Shelf(PathBuf);

impl Shelf {
    pub(super) fn of(root: &Path) -> Self {
        Self(root.join("states"))
    }

    /// Keeps other commands from changing the states. Creates the folder, which is secret because it contains keys.
    pub(super) fn lock(&self) -> Result<FileLock> {
        let created = DirBuilder::new().recursive(true).mode(0o700).create(&self.0);
        created
            .and_then(|()| sync_folder(&self.0.join("..")))
            .with_context(|| format!("creating {}", self.0.display()))?;
        FileLock::take(&self.0.join(".lock")).context("another command is using the saved states")
    }

    pub(super) fn folder(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    pub(super) fn names(&self) -> Result<Vec<String>> {
        let context = || format!("reading {}", self.0.display());
        let entries = match self.0.read_dir() {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.with_context(context)?,
        };
        let mut names = Vec::new();
        for entry in entries {
            let entry = entry.with_context(context)?;
            let name = entry.file_name().to_str().and_then(|name| parse_name(name).ok());
            names.extend(name.filter(|_| entry.path().is_dir()));
        }
        names.sort();
        Ok(names)
    }

    pub(super) fn require(&self, name: &str) -> Result<()> {
        match &self.names()?[..] {
            names if names.iter().any(|saved| saved == name) => Ok(()),
            [] => bail!("there is no state {name}; none has been saved with `dgt testnet save`"),
            names => bail!("there is no state {name}; the saved states are {}", names.join(", ")),
        }
    }

    pub(super) fn manifest(&self, name: &str) -> Result<Manifest> {
        let path = self.folder(name).join(MANIFEST);
        let damaged = || format!("{} is damaged", path.display());
        let manifest: Manifest = serde_json::from_str(&read_text_file(&path)?).with_context(damaged)?;
        for file in manifest.nodes.values().flat_map(BTreeMap::keys) {
            let shown = file.to_string_lossy();
            ensure!(files::belongs(file), "{}: {} is no file of a state", damaged(), printable(&shown));
        }
        Ok(manifest)
    }

    /// An empty folder for a new state. Removes what a killed command has left.
    pub(super) fn draft(&self) -> Result<TempFolder> {
        let path = self.0.join(".tmp");
        TempFolder::create(&path).with_context(|| format!("creating {}", path.display()))
    }

    /// Gives a complete draft its name. At every moment, the name belongs to either the old or the new state.
    pub(super) fn publish(&self, draft: TempFolder, manifest: &Manifest, name: &str) -> Result<()> {
        write_whole(&draft.path().join(MANIFEST), &(serde_json::to_string_pretty(manifest)? + "\n"))?;
        let target = self.folder(name);
        if !target.exists() {
            return draft.publish(&target).with_context(|| format!("creating {}", target.display()));
        }
        // Dropping the draft then removes the old state.
        renameat_with(CWD, draft.path(), CWD, &target, RenameFlags::EXCHANGE).with_context(|| {
            format!("replacing {} in one step; save the state under a new name instead", target.display())
        })?;
        sync_folder(&self.0).with_context(|| format!("syncing {}", self.0.display()))
    }

    pub(super) fn remove(&self, name: &str) -> Result<()> {
        let (draft, folder) = (self.draft()?, self.folder(name));
        fs::rename(&folder, draft.path().join(name))
            .and_then(|()| sync_folder(&self.0))
            .and_then(|()| fs::remove_dir_all(draft.path()))
            .with_context(|| format!("removing {}", folder.display()))
    }
}
