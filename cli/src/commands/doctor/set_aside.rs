//! `dgt doctor --set-aside`: moves a ledger or keys out of the way. The image has no shell that could do that, and a
//! mistake in a recovery must not destroy anything.

use std::io::Write;
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::ValueEnum;
use consensus::store::Operator;
use ledger::durable::sync_folder;
use ledger::private::PRIVATE_FILE;
use ledger::store::{FileKind, FileLock};

use crate::local::files::SET_ASIDE_PREFIX;
use dgt::backup::configuration::check_writer;
use dgt::clock::{utc, wall_ms};
use dgt::home::Home;
use dgt::home::declared_start::DeclaredStart;

const HALT_FILE: &str = "halted.json";

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Part {
    /// The blocks, the state and the votes, and the proof of a halt. The private values stay.
    Ledger,
    /// The vote keys and the net key. The admin key stays.
    Keys,
}

pub(super) fn set_aside(out: &mut dyn Write, home: &Home, part: Part) -> Result<()> {
    check_writer(home)?;
    let folder = if part == Part::Ledger { home.data() } else { home.keys() };
    ensure!(folder.is_dir(), "{} does not exist, so there is nothing to set aside", folder.display());
    let lock = |folder: PathBuf, lock: PathBuf| folder.is_dir().then(|| FileLock::take(&lock)).transpose();
    let _data_lock = lock(home.data(), home.data().join("node.lock"))?;
    let mut names = names_in(&folder).with_context(|| format!("reading {}", folder.display()))?;
    names.retain(|name| part.contains(name));
    // The file that records the votes goes last, so that an interrupted move never leaves a node that looks new.
    names.sort_by_key(|name| name.starts_with(FileKind::Consensus.file_name()) || name == "vote-generation");
    let files = Vec::from_iter(names.iter().map(|name| folder.join(name)));
    let halt = home.keys().join(HALT_FILE);
    let is_halted = part == Part::Ledger && halt.exists();
    if files.is_empty() && !is_halted {
        return Ok(writeln!(out, "{}: nothing to set aside", folder.display())?);
    }
    if part == Part::Ledger && home.keys().join("vote.priv").exists() && !home.vote_generation_file().exists()
    {
        // Nothing else would show the next start that this node has lost its votes.
        DeclaredStart::write(home, Operator::Restored)?;
    }
    let _vote_lock = lock(home.keys(), home.vote_lock())?;
    let name = format!("{SET_ASIDE_PREFIX}{}", utc(wall_ms()).replace(':', ""));
    move_into(&folder, &name, &files)?;
    if is_halted {
        // `keys` may be on another disk than `data`.
        move_into(&home.keys(), &name, &[halt])?;
    }
    let aside = folder.join(name);
    writeln!(out, "moved to {}. Delete that folder once the node votes again.", aside.display())?;
    Ok(writeln!(out, "{}.", dgt::SEE_DOCTOR)?)
}

impl Part {
    fn contains(self, name: &str) -> bool {
        match self {
            Self::Ledger => ![PRIVATE_FILE, SET_ASIDE_PREFIX, "node.lock", "usage", "lost+found"]
                .iter()
                .any(|kept| name.starts_with(kept)),
            Self::Keys => {
                ["vote.", "vote-", "net."].iter().any(|key| name.starts_with(key))
                    && !name.starts_with("vote.lock")
            }
        }
    }
}

/// A name that is not UTF-8 is not the node's, and stays.
fn names_in(folder: &Path) -> std::io::Result<Vec<String>> {
    let entries = std::fs::read_dir(folder)?.collect::<std::io::Result<Vec<_>>>()?;
    Ok(entries.into_iter().filter_map(|entry| entry.file_name().into_string().ok()).collect())
}

/// The subfolder must be new, so that no file of an earlier run is overwritten.
fn move_into(folder: &Path, name: &str, files: &[PathBuf]) -> Result<()> {
    let aside = folder.join(name);
    std::fs::DirBuilder::new()
        .mode(0o700)
        .create(&aside)
        .with_context(|| format!("creating {}", aside.display()))?;
    for file in files {
        let target = aside.join(file.file_name().unwrap_or_default());
        let moved = std::fs::rename(file, target)
            .and_then(|()| sync_folder(&aside))
            .and_then(|()| sync_folder(folder));
        moved.with_context(|| format!("moving {}", file.display()))?;
    }
    Ok(())
}
