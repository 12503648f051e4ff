//! The manifest of a backup set, `manifest.json`.

use std::path::Path;

use ledger_types::{BlockId, Hash, NetworkId};
use serde::{Deserialize, Serialize};

use super::SetError;
use crate::backup::FileDigest;
use crate::store::{FileKind, schema};

const NAME: &str = "manifest.json";
/// The value of `format` in the manifest.
const FORMAT: &str = "dgt-backup-1";
/// The size limit for a manifest. A real one is about a kilobyte.
const MAX_BYTES: u64 = 64 << 10;

/// The contents of a backup set.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    /// When the set was created, UTC, in the format of RFC 3339.
    pub time: String,
    pub network_id: NetworkId,
    /// The height of the newest block.
    pub height: u64,
    /// The id of the newest block.
    pub block_id: BlockId,
    /// The state root after the newest block.
    pub state_root: Hash,
    /// The format version of the block store (`ledger/FORMAT.md`).
    pub record_format: u32,
    /// The dumps, in the order of [`FileKind::ALL`].
    pub files: Vec<SetFile>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SetFile {
    /// The file that was dumped.
    pub kind: FileKind,
    /// The name of the dump in the set.
    pub dump: String,
    pub digest: FileDigest,
}

/// The manifest as JSON.
#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Document {
    format: String,
    time: String,
    network_id: NetworkId,
    height: u64,
    block_id: BlockId,
    state_root: Hash,
    record_format: u32,
    files: Vec<ManifestFile>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct ManifestFile {
    file: String,
    dump: String,
    records: u64,
    /// SHA-256 of the output of `mdb_dump -n FILE | sed '1,/HEADER=END/d'`.
    sha256: Hash,
}

impl Manifest {
    /// Reads the manifest of a set. Does not check the dumps.
    pub fn read(folder: &Path) -> Result<Self, SetError> {
        let path = folder.join(NAME);
        let invalid = |reason: String| SetError::Manifest { path: path.clone(), reason };
        match std::fs::metadata(&path) {
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => {
                return Err(SetError::NoSet { path: folder.to_owned() });
            }
            Err(error) => return Err(SetError::io(&path, "reading")(error)),
            Ok(found) if found.len() > MAX_BYTES => return Err(invalid("too large for a manifest".into())),
            Ok(_) => {}
        }
        let text = std::fs::read(&path).map_err(SetError::io(&path, "reading"))?;
        let document: Document = serde_json::from_slice(&text).map_err(|error| invalid(error.to_string()))?;
        document.check().map_err(invalid)
    }

    pub(super) fn to_json(&self) -> Result<String, SetError> {
        let entry = |file: &SetFile| ManifestFile {
            file: file.kind.file_name().to_owned(),
            dump: file.dump.clone(),
            records: file.digest.records,
            sha256: file.digest.sha256,
        };
        let document = Document {
            format: FORMAT.to_owned(),
            time: self.time.clone(),
            network_id: self.network_id,
            height: self.height,
            block_id: self.block_id,
            state_root: self.state_root,
            record_format: self.record_format,
            files: self.files.iter().map(entry).collect(),
        };
        let text = serde_json::to_string_pretty(&document);
        text.map(|text| text + "\n")
            .map_err(|error| SetError::Manifest { path: NAME.into(), reason: error.to_string() })
    }

    pub(super) fn path(folder: &Path) -> std::path::PathBuf {
        folder.join(NAME)
    }
}

impl Document {
    fn check(self) -> Result<Manifest, String> {
        if self.format != FORMAT {
            return Err(format!("format {:?} is not supported; this dgt supports {FORMAT:?}", self.format));
        }
        if !schema::is_known_format(self.record_format) {
            let found = self.record_format;
            let known = schema::EPOCHS_FORMAT_VERSION;
            return Err(format!("record format {found} is not supported; this dgt supports {known}"));
        }
        let mut files = Vec::new();
        for kind in FileKind::ALL {
            let entry = self.files.iter().find(|entry| entry.file == kind.file_name());
            let entry = entry.ok_or_else(|| format!("{} is not in the set", kind.file_name()))?;
            // All dumps are in the set's folder, so a name must not point outside it.
            if Path::new(&entry.dump).file_name() != Some(entry.dump.as_ref()) {
                return Err(format!("{:?} is not the name of a dump", entry.dump));
            }
            let digest = FileDigest { sha256: entry.sha256, records: entry.records };
            files.push(SetFile { kind, dump: entry.dump.clone(), digest });
        }
        if self.files.len() != files.len() {
            return Err("a file is listed twice or is not a dgt file".to_owned());
        }
        let Self { time, network_id, height, block_id, state_root, record_format, .. } = self;
        Ok(Manifest { time, network_id, height, block_id, state_root, record_format, files })
    }
}
