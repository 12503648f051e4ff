//! Names the command that holds a lock, so that a refusal can tell a node from a backup or a check.
//!
//! The lock file contains only the process id, because scripts and released versions read the whole file as a number.
//! That id identifies nothing outside the holder's container. So the holder also records its command in an extended
//! attribute of the file. On a file system without such attributes, the command remains unknown.

use std::fs::{File, Metadata};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use rustix::fs::{XattrFlags, fsetxattr, getxattr};

const ATTRIBUTE: &str = "user.dgt.holder";
const MAX_RECORD_BYTES: usize = 200;

/// Call this after the last write to the lock file.
pub(super) fn record(lock: &File) {
    let Ok(metadata) = lock.metadata() else { return };
    let record = stamp(&metadata) + &own_command();
    let _ = fsetxattr(lock, ATTRIBUTE, record.as_bytes(), XattrFlags::empty());
}

/// The command that last wrote its process id into the lock file, such as `dgt backup create`.
pub(super) fn recorded(lock: &Path) -> Option<String> {
    let mut bytes = [0; MAX_RECORD_BYTES];
    let length = getxattr(lock, ATTRIBUTE, &mut bytes[..]).ok()?;
    let record = str::from_utf8(bytes.get(..length)?).ok()?;
    let command = record.strip_prefix(&stamp(&lock.metadata().ok()?))?;
    let is_printable = command.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
    (is_printable && !command.is_empty()).then(|| command.to_owned())
}

/// Ties a record to one holder. A released version takes over the file of a killed process, and leaves the record there.
fn stamp(lock: &Metadata) -> String {
    format!("{}.{} ", lock.mtime(), lock.mtime_nsec())
}

/// The program's name and its subcommand. Other arguments are left out, because a URL may contain a password.
fn own_command() -> String {
    let mut arguments = std::env::args_os().map(|argument| argument.to_string_lossy().into_owned());
    let path = arguments.next().unwrap_or_default();
    let program = path.rsplit('/').next().unwrap_or_default().to_owned();
    let is_flag = |argument: &String| argument.starts_with('-');
    let is_word = |argument: &String| {
        !is_flag(argument) && argument.bytes().all(|byte| byte == b'-' || byte.is_ascii_lowercase())
    };
    let subcommand = arguments.skip_while(is_flag).take_while(is_word).take(2);
    Vec::from_iter([program].into_iter().chain(subcommand)).join(" ")
}
