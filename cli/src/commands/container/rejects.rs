//! The file that collects the lines that could not be imported.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use txfamilies::container::Definition;

/// A name to suggest for the file. One that exists may hold the lines of another import.
pub(super) fn unused_name() -> String {
    let (mut name, mut number) = ("rejects.csv".to_owned(), 1);
    while Path::new(&name).exists() {
        number += 1;
        name = format!("rejects-{number}.csv");
    }
    name
}

/// The file is created when the first bad line is found. An existing file is never overwritten: its lines must match
/// the ones being written, which is the case when an import is repeated.
pub(super) struct RejectsFile {
    path: PathBuf,
    header: Option<String>,
    mode: u32,
    file: Option<File>,
}

impl RejectsFile {
    pub(super) fn new(path: PathBuf, header: Option<&str>) -> Self {
        // JSON has no header.
        Self {
            path,
            header: header.filter(|text| !text.is_empty()).map(str::to_owned),
            mode: 0o666,
            file: None,
        }
    }

    /// Lines with private values are for the user's eyes only.
    pub(super) fn of(self, container: &Definition) -> Self {
        Self { mode: if container.options.private.is_some() { 0o600 } else { self.mode }, ..self }
    }

    pub(super) fn add(&mut self, line: &str) -> Result<()> {
        let header = self.header.take().map(|header| header + "\n").unwrap_or_default();
        self.write(format!("{header}{line}\n").as_bytes())
            .with_context(|| format!("writing {}", self.path.display()))
    }

    fn write(&mut self, bytes: &[u8]) -> Result<()> {
        let file = match &mut self.file {
            Some(file) => file,
            None => self.file.insert(
                File::options().read(true).append(true).create(true).mode(self.mode).open(&self.path)?,
            ),
        };
        let mut present = Vec::new();
        if file.metadata()?.is_file() {
            file.take(bytes.len() as u64).read_to_end(&mut present)?;
        }
        ensure!(bytes.starts_with(&present), "the file already exists with other content");
        Ok(file.write_all(&bytes[present.len()..])?)
    }
}
