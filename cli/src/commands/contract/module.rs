//! Gets the module that is to be deployed, from a project or a file.

use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Error, Result, anyhow, ensure};
use ledger_types::contract::Callee;

use super::project::Project;
use crate::output::printable;

/// Debug information makes a file many times larger than the module that remains.
const FILE_BYTES: u64 = 256 << 20;

pub(super) struct Source {
    path: PathBuf,
    /// `None` for a file.
    project: Option<Project>,
}

impl Source {
    pub(super) fn at(path: &Path) -> Result<Self> {
        let metadata = path.metadata().with_context(|| format!("reading {}", path.display()))?;
        let project = metadata.is_dir().then(|| Project::find(path)).transpose()?;
        Ok(Self { path: path.to_owned(), project })
    }

    pub(super) fn name(&self) -> Option<&str> {
        self.project.as_ref().map(Project::name)
    }

    /// The families that the project's manifest names.
    pub(super) fn calls(&self) -> &[Callee] {
        self.project.as_ref().map_or(&[], Project::calls)
    }

    /// The module without its custom sections, except its schema and its needs.
    pub(super) fn module(&self) -> Result<Vec<u8>> {
        if let Some(project) = &self.project {
            return project.build();
        }
        let mut bytes = Vec::new();
        File::open(&self.path)
            .and_then(|file| file.take(FILE_BYTES + 1).read_to_end(&mut bytes))
            .with_context(|| format!("reading {}", self.path.display()))?;
        ensure!(bytes.len() as u64 <= FILE_BYTES, self.refusal("the file is larger than 256 MiB"));
        contracts::strip(&bytes, None).map_err(|refusal| self.refusal(&format!("{refusal}{}", hint(&bytes))))
    }

    pub(super) fn refusal(&self, reason: &str) -> Error {
        anyhow!("cannot deploy {}: {}", self.path.display(), printable(reason))
    }
}

/// What to do with a file that is often taken for a module.
fn hint(file: &[u8]) -> &'static str {
    match file.trim_ascii_start() {
        [] => "; the file is empty",
        [b'(', ..] | [b';', b';', ..] => "; convert WebAssembly text with wat2wasm",
        [0x1f, 0x8b, ..] | [b'B', b'Z', b'h', ..] | [b'P', b'K', ..] => {
            "; unpack this archive, and name its .wasm file"
        }
        [0xff, 0xfe, ..] | [0xef, 0xbb, 0xbf, ..] => "; the file was saved as text instead of binary",
        _ => "",
    }
}
