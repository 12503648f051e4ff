//! Reads service files, password files, certificates and keys.

use std::fmt::Display;
use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use super::error::{ConnectError, ConnectResult};

const LARGEST_MIB: u64 = 64;

/// Reads a file and strips any byte-order mark. Returns bytes, because libpq does not require UTF-8.
pub(super) fn read(path: &Path) -> ConnectResult<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path).and_then(|file| file.take((LARGEST_MIB << 20) + 1).read_to_end(&mut bytes));
    if read.map_err(|error| unusable(path, error))? as u64 > LARGEST_MIB << 20 {
        return Err(unusable(path, format!("it is larger than {LARGEST_MIB} MiB")));
    }
    match &bytes[..] {
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => Err(unusable(path, "it is UTF-16; save the file as UTF-8")),
        [0xef, 0xbb, 0xbf, rest @ ..] => Ok(rest.to_vec()),
        _ => Ok(bytes),
    }
}

pub(super) fn unusable(path: &Path, reason: impl Display) -> ConnectError {
    ConnectError::permanent(reason).context(path.display())
}

pub(super) fn not_private(path: &Path) -> ConnectError {
    unusable(path, "other users have access to it; run chmod 600 on it")
}
