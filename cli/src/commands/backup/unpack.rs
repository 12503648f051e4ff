//! A backup set as a folder, wherever it comes from.
//!
//! A container cannot read a secret file that is mounted into it, because the file belongs to another user. So a set
//! can also be a tar archive, as `docker cp` writes it, and come through standard input.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, ErrorKind, IsTerminal as _, Read};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Component, Path, PathBuf};

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use ledger::durable::TempFolder;

use crate::ask::tell;
use crate::output::printable;
use dgt::reason::reason;

/// More than the largest manifest lists.
const MAX_ENTRIES: usize = 200_000;
/// Linux opens no longer path.
const MAX_PATH_BYTES: usize = 4096;
/// More than the zeros with which tar fills its last record.
const TRAILING_BYTES: u64 = 1 << 16;
const ETC: &str = "etc";

pub(super) struct Unpacked {
    given: PathBuf,
    /// `None` if a folder was given.
    folder: Option<TempFolder>,
}

impl Unpacked {
    pub(super) fn is_archive(given: &Path) -> bool {
        given == Path::new("-") || given.metadata().is_ok_and(|found| !found.is_dir())
    }

    /// Whether nothing at all was given. Waits for the first bytes of standard input, and leaves them there.
    pub(super) fn is_missing_or_empty(given: &Path) -> bool {
        if given == Path::new("-") {
            return io::stdin().is_terminal() || io::stdin().lock().fill_buf().is_ok_and(<[u8]>::is_empty);
        }
        match given.metadata() {
            Ok(found) if found.is_dir() => fs::read_dir(given).is_ok_and(|mut files| files.next().is_none()),
            Ok(found) => found.is_file() && found.len() == 0,
            Err(error) => error.kind() == ErrorKind::NotFound,
        }
    }

    /// An archive is unpacked into `scratch`, which is replaced, and removed on drop.
    pub(super) fn of(given: &Path, scratch: &Path) -> Result<Self> {
        let mut unpacked = Self { given: given.to_owned(), folder: None };
        if !Self::is_archive(given) {
            ensure!(
                given.try_exists().unwrap_or(true),
                "{}: not a backup: there is no such file or folder. In a Docker container, pass the backup on \
                 standard input with `- < BACKUP.tar`",
                given.display()
            );
            return Ok(unpacked);
        }
        let folder =
            TempFolder::create(scratch).with_context(|| format!("creating {}", scratch.display()))?;
        unpacked.folder = Some(folder);
        let unpack = || match given == Path::new("-") {
            true if io::stdin().is_terminal() => bail!("it is a terminal; add `< BACKUP.tar`"),
            true => unpack(io::stdin().lock(), scratch),
            false => unpack(BufReader::new(File::open(given)?), scratch),
        };
        unpack().with_context(|| format!("unpacking {} into {}", unpacked.name(), scratch.display()))?;
        Ok(unpacked)
    }

    pub(super) fn folder(&self) -> &Path {
        self.folder.as_ref().map_or(&self.given, TempFolder::path)
    }

    pub(super) fn name(&self) -> String {
        match self.given == Path::new("-") {
            true => "standard input".to_owned(),
            false => self.given.display().to_string(),
        }
    }

    /// Lets an error name what the user gave, and adds the way around a file that this user may not read.
    pub(super) fn explain(&self, error: Error) -> Error {
        if let Some(folder) = &self.folder {
            return anyhow!(reason(&error).replace(&folder.path().display().to_string(), &self.name()));
        }
        let is_denied =
            |path: &Path| File::open(path).is_err_and(|it| it.kind() == ErrorKind::PermissionDenied);
        let files = fs::read_dir(&self.given).into_iter().flatten().flatten().map(|entry| entry.path());
        match files
            .chain([self.given.clone()])
            .any(|path| (path.is_file() || path.is_dir()) && is_denied(&path))
        {
            true => anyhow!(
                "{}. As the user who owns the backup, pass the backup on standard input: `tar -C BACKUP -c . | ... \
                 backup restore -`",
                reason(&error)
            ),
            false => error,
        }
    }
}

fn unpack(input: impl Read, folder: &Path) -> Result<()> {
    let mut archive = tar::Archive::new(input);
    let mut count = 0;
    // Whether a folder `etc` is in the set or leads to it shows only once a dump has come.
    let (mut set, mut waiting) = (None, Vec::new());
    for entry in archive.entries()? {
        // The library's messages quote the bytes that it took for a header.
        let mut entry = entry.map_err(|_| match count {
            0 => {
                anyhow!("it is neither a folder nor a tar archive; if it is compressed, decompress it first")
            }
            _ => anyhow!("the archive is truncated or damaged"),
        })?;
        count += 1;
        ensure!(count <= MAX_ENTRIES, "the archive has more than {MAX_ENTRIES} files");
        let kind = entry.header().entry_type();
        if kind.is_dir() || kind.is_pax_global_extensions() {
            continue;
        }
        let whole: PathBuf =
            entry.path()?.components().filter(|it| matches!(it, Component::Normal(_))).collect();
        ensure!(whole.as_os_str().len() <= MAX_PATH_BYTES, "the archive has a name that is too long");
        let last = whole.file_name().context("the archive has a file without a name")?;
        if set.is_none() && last.to_string_lossy().contains(".lmdb.dump") {
            set = whole.parent().map(Path::to_owned);
        }
        let name = name_in_set(&whole, set.as_deref().unwrap_or(Path::new("")));
        let shown = printable(&name.to_string_lossy());
        // Its holes would let a tiny archive fill the disk.
        ensure!(!kind.is_gnu_sparse(), "{shown} is a sparse file, which a backup never contains");
        if !kind.is_file() {
            tell(format_args!("note: {shown} is left out, because it is not a regular file in the archive"));
            continue;
        }
        let path = if set.is_none() && name.starts_with(ETC) {
            let path = folder.join(format!(".waiting-{count}"));
            waiting.push((path.clone(), whole));
            path
        } else {
            free_place(folder, &name)?
        };
        let mode = entry.header().mode()? & 0o777 | 0o400;
        let file = File::options().write(true).create_new(true).mode(mode).open(&path);
        let mut file = file.with_context(|| shown.clone())?;
        let copied = io::copy(&mut entry, &mut file).with_context(|| shown.clone())?;
        ensure!(copied == entry.size(), "the archive is truncated: it ends within {shown}");
    }
    ensure!(count > 0, "it is empty");
    let mut rest = Vec::new();
    archive.into_inner().take(TRAILING_BYTES).read_to_end(&mut rest)?;
    ensure!(
        rest.iter().all(|byte| *byte == 0),
        "more data follows the archive, perhaps another backup. Pass only one, or unpack it with tar and pass its folder"
    );
    let set = set.unwrap_or_default();
    for (path, whole) in waiting {
        fs::rename(path, free_place(folder, &name_in_set(&whole, &set))?)?;
    }
    Ok(())
}

/// Drops the folders that lead to the set, whose dumps are in `set`. Only `etc`, beside stock dumps, is a folder within
/// it.
fn name_in_set(path: &Path, set: &Path) -> PathBuf {
    let parts = Vec::from_iter(path);
    let shared = parts.iter().zip(set).take_while(|(part, of_set)| *part == of_set).count();
    let etc = parts.iter().skip(shared).position(|part| *part == ETC).map(|index| shared + index);
    parts.iter().skip(etc.unwrap_or(parts.len().saturating_sub(1))).collect()
}

fn free_place(folder: &Path, name: &Path) -> Result<PathBuf> {
    let path = folder.join(name);
    let shown = name.to_string_lossy();
    ensure!(
        !path.exists(),
        "the archive contains {} twice, but must contain only one backup",
        printable(&shown)
    );
    fs::create_dir_all(path.parent().unwrap_or(folder))?;
    Ok(path)
}
