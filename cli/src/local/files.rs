//! Locks the files of a node for a command, opens a command's input file, and writes its output file.

use std::fs::{File, Permissions};
use std::io::{self, BufWriter, Read, Seek as _, Write};
use std::os::fd::AsRawFd as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result};
use clap::ArgMatches;
use ledger::durable::TempFile;
use ledger::store::{FileLock, FileName, LockError, is_open_somewhere};
use rustix::fs::{AtFlags, CWD, linkat};

use crate::ask::refuse_incomplete;

/// Begins the names of the folders that `dgt doctor --set-aside` makes.
pub(crate) const SET_ASIDE_PREFIX: &str = "set-aside-";

/// Opens a file that can be read several times, or standard input for `-`. Also returns its name for messages.
///
/// A pipe or a device is cut one byte past `most_bytes`, so the caller must refuse a file that is longer than that.
pub(crate) fn open_input(path: &Path, most_bytes: u64) -> Result<(String, File)> {
    let (label, file) = if path.as_os_str() == "-" {
        ("standard input".to_owned(), spool(io::stdin(), most_bytes))
    } else {
        (path.display().to_string(), open_seekable(path, most_bytes))
    };
    let file = file.with_context(|| format!("reading {label}"))?;
    Ok((label, file))
}

fn open_seekable(path: &Path, most_bytes: u64) -> io::Result<File> {
    let file = File::open(path)?;
    if file.metadata()?.is_file() { Ok(file) } else { spool(file, most_bytes) }
}

/// Copies the data from a pipe to a temporary file, because the input is read several times.
fn spool(pipe: impl Read, most_bytes: u64) -> io::Result<File> {
    let mut file = tempfile::tempfile()?;
    io::copy(&mut pipe.take(most_bytes + 1), &mut file)?;
    Ok(file)
}

/// Writes an output file. One that exists is replaced only once the new one is complete.
pub(crate) fn write_output<T>(path: &Path, write: impl FnOnce(&mut dyn Write) -> Result<T>) -> Result<T> {
    write_output_as(path, 0o666, write)
}

/// Like [`write_output`], with at most these permissions.
pub(crate) fn write_output_as<T>(
    path: &Path,
    mode: u32,
    write: impl FnOnce(&mut dyn Write) -> Result<T>,
) -> Result<T> {
    let context = || format!("writing {}", path.display());
    if is_stream(path) {
        return write(&mut File::options().append(true).open(path).with_context(context)?);
    }
    // Nobody gains access.
    let mode = path.metadata().map_or(mode, |found| mode & found.mode());
    let mut file = TempFile::create(path, mode).with_context(context)?;
    let written = write(&mut file)?;
    file.publish().with_context(context)?;
    Ok(written)
}

/// Writes a new file, with at most these permissions. It has no name until it is complete, so a process that is
/// interrupted or killed leaves nothing of it.
pub(crate) fn write_new(
    path: &Path,
    mode: u32,
    write: impl FnOnce(&mut dyn Write) -> Result<()>,
) -> Result<()> {
    let context = || format!("creating {}", path.display());
    let folder = path.parent().filter(|it| !it.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut file = tempfile::tempfile_in(folder).with_context(context)?;
    let mut buffered = BufWriter::new(&file);
    write(&mut buffered)?;
    buffered.flush().with_context(context)?;
    drop(buffered);
    let mut link = || {
        let own = format!("/proc/self/fd/{}", file.as_raw_fd());
        let limited = file.set_permissions(Permissions::from_mode(mode & file.metadata()?.mode()));
        if limited.is_ok() && linkat(CWD, own, CWD, path, AtFlags::SYMLINK_FOLLOW).is_ok() {
            return Ok(());
        }
        // Not every file system can name such a file. Its copy has a temporary name for a moment.
        let mut copy =
            tempfile::Builder::new().permissions(Permissions::from_mode(mode)).tempfile_in(folder)?;
        file.rewind()?;
        io::copy(&mut file, copy.as_file_mut())?;
        copy.persist_noclobber(path).map(drop).map_err(|failed| failed.error)
    };
    link().with_context(context)
}

/// Whether this is a pipe, a device or one of this process's descriptors. It has no content to keep, and must not be
/// replaced itself.
pub(crate) fn is_stream(path: &Path) -> bool {
    let descriptors = ["/dev/stdout", "/dev/stderr", "/dev/fd", "/proc/self/fd"];
    descriptors.iter().any(|name| path.starts_with(name))
        || path.metadata().is_ok_and(|found| !found.is_file())
}

/// Fails while a node runs in the folder that contains the file, unless that node has closed the file.
///
/// A node that stops cleanly removes its lock file, and none is created here: commands may read several files at once,
/// or pipe a dump into a load in the same folder. So a node can start meanwhile, which [`read_unchanged`] notices.
pub(crate) fn lock_to_read(file: &Path) -> Result<Option<FileLock>, LockError> {
    let lock = file.with_file_name("node.lock");
    match lock.exists().then(|| FileLock::take_to_read(&lock)).transpose() {
        Err(LockError::Held { .. }) if is_closed(file) => Ok(None),
        taken => taken,
    }
}

/// Calls `read`, and fails if the file was written to meanwhile.
pub(crate) fn read_unchanged<T>(file: &Path, read: impl FnOnce() -> Result<T>) -> Result<T> {
    let modified = || file.metadata().and_then(|found| found.modified()).ok();
    let before = modified();
    let result = read()?;
    if modified() != before {
        refuse_incomplete(format_args!(
            "{} changed while it was read, so the result may not match the node's other files. Stop the node, and \
             repeat this for all files",
            file.display()
        ))?;
    }
    Ok(result)
}

/// Whether this file is closed: the file with the next number exists, and no process has this one open for writing.
fn is_closed(file: &Path) -> bool {
    let name = file.file_name().and_then(|name| FileName::parse(name.to_str()?));
    name.is_some_and(|name| file.with_file_name(name.next().to_string()).exists())
        && is_open_somewhere(file).is_ok_and(|is_open| !is_open)
}

/// Locks the folder that contains the file, so that no node starts while the file changes.
pub(crate) fn lock_to_write(file: &Path) -> Result<FileLock, LockError> {
    FileLock::take(&file.with_file_name("node.lock"))
}

/// An argument that is taken for a path, but is a URL. `s3://bucket/sets` would become a local folder named `s3:`.
pub(crate) fn url_among_paths(matches: &ArgMatches) -> Option<String> {
    let is_url = |text: &str| {
        text.split_once("://").is_some_and(|(scheme, _)| {
            !scheme.is_empty()
                && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
        })
    };
    let paths = matches.ids().filter_map(|id| matches.try_get_many::<PathBuf>(id.as_str()).ok()?).flatten();
    let own = paths.map(|path| path.to_string_lossy()).find(|text| is_url(text)).map(String::from);
    own.or_else(|| url_among_paths(matches.subcommand()?.1))
}
