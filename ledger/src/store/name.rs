//! The names of the files in a data directory.

use std::path::{Path, PathBuf};
use std::{fmt, fs, io};

use crate::durable::{sync_folder, unless_missing};

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum FileKind {
    /// The block store: committed blocks.
    Block = 1,
    /// The state store: the authenticated global state.
    Merkle = 2,
    /// The receipt store: receipts and rejections.
    Receipts = 3,
    /// The vote store. It holds this node's votes, the certificates, and the bodies of uncommitted blocks.
    Consensus = 4,
    /// The id store: the [id log](crate::ids).
    Ids = 5,
}

impl FileKind {
    /// All kinds, in the order in which their stores are opened.
    pub const ALL: [Self; 5] = [Self::Block, Self::Merkle, Self::Receipts, Self::Consensus, Self::Ids];
    /// The kinds that every ledger has. One without a base computes its id store if that is missing.
    pub const REQUIRED: [Self; 4] = [Self::Block, Self::Merkle, Self::Receipts, Self::Consensus];

    /// Whether the store can span several numbered files.
    pub fn is_numbered(self) -> bool {
        matches!(self, Self::Block | Self::Receipts)
    }

    /// The name of the store's first file.
    pub fn file_name(self) -> &'static str {
        match self {
            Self::Block => "block-01.lmdb",
            Self::Merkle => "merkle-01.lmdb",
            Self::Receipts => "txn-receipts-01.lmdb",
            Self::Consensus => "pbft_consensus-01.lmdb",
            Self::Ids => "ids-01.lmdb",
        }
    }
}

/// The name of an LMDB file, such as `block-02.lmdb`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct FileName {
    pub kind: FileKind,
    /// Starts at 1. Only block and receipts files can have a higher number.
    pub number: u16,
}

impl FileName {
    /// The most pairs that a folder can have at once. The last of them is closed only after pruning.
    pub const MOST_PAIRS: usize = 256;
    /// The highest possible file number. The block file and the receipts file with this number are never closed, since
    /// no files can follow them.
    pub const LAST_NUMBER: u16 = 9999;

    pub fn first(kind: FileKind) -> Self {
        Self { kind, number: 1 }
    }

    pub fn next(self) -> Self {
        Self { number: self.number + 1, ..self }
    }

    /// Accepts only the names that dgt gives to its files.
    pub fn parse(text: &str) -> Option<Self> {
        let number = text.strip_suffix(".lmdb")?.rsplit_once('-')?.1.parse().ok()?;
        let mut names = FileKind::ALL.into_iter().map(|kind| Self { kind, number });
        let name = names.find(|name| name.to_string() == text)?;
        let last = if name.kind.is_numbered() { Self::LAST_NUMBER } else { 1 };
        (1..=last).contains(&number).then_some(name)
    }

    /// The node's LMDB files in a directory, sorted, including broken symbolic links.
    pub fn all_in(directory: &Path) -> io::Result<Vec<Self>> {
        let mut names = Vec::new();
        for entry in fs::read_dir(directory)? {
            names.extend(entry?.file_name().to_str().and_then(Self::parse));
        }
        names.sort_unstable();
        Ok(names)
    }

    /// Returns the first of the node's LMDB files found in a directory. Broken symbolic links are skipped, and so is
    /// the id store: a script that knows only the other kinds leaves it behind when it empties the folder.
    pub fn any_in(directory: &Path) -> Option<Self> {
        Self::all_in(directory)
            .ok()?
            .into_iter()
            .find(|name| name.kind != FileKind::Ids && name.path_in(directory).exists())
    }

    /// The name of the highest-numbered file of this kind. If none is found, returns the name that the first file would
    /// have.
    pub fn newest_in(directory: &Path, kind: FileKind) -> Self {
        let names = Self::all_in(directory).unwrap_or_default();
        names.into_iter().rfind(|name| name.kind == kind).unwrap_or(Self::first(kind))
    }

    /// The number of block files in a directory.
    pub fn pairs_in(directory: &Path) -> usize {
        Self::all_in(directory).unwrap_or_default().iter().filter(|name| name.kind == FileKind::Block).count()
    }

    /// Whether `directory` contains a block file or receipts file with a number greater than 1.
    pub fn has_later_pairs(directory: &Path) -> bool {
        Self::all_in(directory).is_ok_and(|names| names.iter().any(|name| name.number > 1))
    }

    /// Lists the stores whose first file is missing from a directory. If there are several pairs of files, the block
    /// and receipt stores are not listed, because opening them gives a better error: it names the heights that the
    /// missing file held.
    pub fn missing_stores(directory: &Path) -> Vec<FileKind> {
        let has_later_pairs = Self::has_later_pairs(directory);
        let kinds = FileKind::REQUIRED.into_iter().filter(|kind| !(has_later_pairs && kind.is_numbered()));
        kinds.filter(|kind| !Self::first(*kind).path_in(directory).exists()).collect()
    }

    pub fn path_in(self, directory: &Path) -> PathBuf {
        directory.join(self.to_string())
    }

    pub fn filter_in(self, directory: &Path) -> PathBuf {
        self.path_in(directory).with_extension("filter")
    }

    /// Durably removes the file and its filter, if they exist. If the file is a symbolic link, its target is kept,
    /// since it may be somebody's archive.
    pub fn remove_from(self, directory: &Path) -> io::Result<()> {
        unless_missing(fs::remove_file(self.filter_in(directory)))?;
        unless_missing(fs::remove_file(self.path_in(directory)))?;
        sync_folder(directory)
    }
}

impl fmt::Display for FileName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let stem = self.kind.file_name().trim_end_matches("01.lmdb");
        f.pad(&format!("{stem}{:02}.lmdb", self.number))
    }
}

#[cfg(test)]
mod tests {
    use super::FileName;

    #[test]
    fn each_file_has_exactly_one_name() {
        for name in ["block-01.lmdb", "txn-receipts-12.lmdb", "block-256.lmdb", "merkle-01.lmdb"] {
            assert_eq!(FileName::parse(name).unwrap().to_string(), name);
        }
        for stem in
            ["block-2", "block-002", "block-+2", "block-00", "block-10000", "merkle-02", "../block-01"]
        {
            assert_eq!(FileName::parse(&format!("{stem}.lmdb")), None, "{stem}");
        }
    }
}
