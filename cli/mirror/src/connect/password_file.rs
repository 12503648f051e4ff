//! The password file, whose lines are `host:port:database:user:password`.

use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use super::error::ConnectResult;
use super::files;

#[derive(Default)]
pub(super) struct PasswordFile(Vec<u8>);

impl PasswordFile {
    /// Reads the password file. A missing file is treated as empty.
    pub(super) fn read(path: &Path) -> ConnectResult<Self> {
        match path.metadata() {
            Err(_) => Ok(Self::default()),
            Ok(file) if !file.is_file() => Err(files::unusable(path, "it is not a regular file")),
            Ok(file) if file.mode() & 0o077 != 0 => Err(files::not_private(path)),
            Ok(_) => files::read(path).map(Self),
        }
    }

    /// The password in the first line that matches host, port, database and user.
    pub(super) fn find(&self, wanted: [&str; 4]) -> Option<Vec<u8>> {
        let lines = self.0.split(|byte| matches!(byte, b'\n' | b'\r'));
        let mut lines = lines.filter(|line| !line.starts_with(b"#"));
        lines.find_map(|line| wanted.into_iter().try_fold(line, strip_field)).map(unescape_password)
    }
}

/// If the line's first field matches `wanted`, returns the rest of the line. As in libpq, the colons in an IPv6 address
/// need not be escaped.
fn strip_field<'a>(line: &'a [u8], wanted: &str) -> Option<&'a [u8]> {
    let strip_byte = |rest: &'a [u8], byte| rest.strip_prefix(b"\\").unwrap_or(rest).strip_prefix(&[byte]);
    line.strip_prefix(b"*:").or_else(|| wanted.bytes().try_fold(line, strip_byte)?.strip_prefix(b":"))
}

fn unescape_password(field: &[u8]) -> Vec<u8> {
    let mut bytes = field.iter().copied();
    let next = || match bytes.next()? {
        b':' => None,
        b'\\' => bytes.next().or(Some(b'\\')),
        other => Some(other),
    };
    std::iter::from_fn(next).collect()
}
