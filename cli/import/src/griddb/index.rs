//! `gs_export.json`, which lists the containers of an export.

use serde::Deserialize;

use crate::source::{ImportError, quoted};

#[derive(Deserialize)]
pub struct GridDbIndex {
    container: Vec<IndexEntry>,
}

#[derive(Deserialize)]
struct IndexEntry {
    metafile: String,
}

impl GridDbIndex {
    pub const FILE_NAME: &str = "gs_export.json";

    /// Returns `None` if `json` is not an index.
    pub fn parse(json: &str) -> Option<Self> {
        serde_json::from_str(json).ok()
    }

    /// The names of the properties files, all of which are beside the index. A file occurs once for each of its
    /// containers.
    pub fn files(&self) -> Result<Vec<&str>, ImportError> {
        let names: Vec<_> = self.container.iter().map(|entry| entry.metafile.as_str()).collect();
        match names.iter().find(|name| name.contains('/')) {
            Some(name) => Err(format!("{} is not a file in the export's folder", quoted(name)).into()),
            None => Ok(names),
        }
    }
}
