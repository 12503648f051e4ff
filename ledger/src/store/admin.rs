//! File operations for startup and for the operator's tools.

use std::path::Path;

use heed::{CompactionOption, PutFlags};

use super::{File, FileKind, FileName, Snapshot, StoreError, Writer};

/// The size of one of the ledger's files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileUse {
    /// The file's name, without the directory part.
    pub name: String,
    pub bytes: u64,
    /// The size of the memory map, which grows with the file.
    pub map_bytes: u64,
}

impl FileUse {
    /// The file size and map size of an open file. `bytes` is 0 if the file's metadata cannot be read.
    pub fn of(file: &File) -> Self {
        let bytes = std::fs::metadata(file.path()).map_or(0, |metadata| metadata.len());
        Self { name: file.name().to_owned(), bytes, map_bytes: file.map_bytes() as u64 }
    }
}

/// LMDB's statistics for a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileStats {
    /// The map size stored in the file.
    pub map_bytes: usize,
    pub max_readers: u32,
    /// The current number of readers, including the one that reads these statistics.
    pub readers: u32,
    pub page_bytes: u32,
    pub last_page: usize,
    pub last_transaction: usize,
    /// The number of levels in the B-tree.
    pub depth: u32,
    pub branch_pages: usize,
    pub leaf_pages: usize,
    /// The number of pages that hold values too large for a leaf page.
    pub overflow_pages: usize,
    pub entries: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copying {
    AsIs,
    /// Omits free pages.
    Compacting,
}

impl Snapshot<'_> {
    pub fn stats(&self) -> Result<FileStats, StoreError> {
        let info = self.file.env.info();
        let tree = self.file.records.stat(&self.transaction);
        let tree = tree.map_err(|source| self.file.error("reading", source))?;
        Ok(FileStats {
            map_bytes: info.map_size,
            max_readers: info.maximum_number_of_readers,
            readers: info.number_of_readers,
            page_bytes: tree.page_size,
            last_page: info.last_page_number,
            last_transaction: info.last_txn_id,
            depth: tree.depth,
            branch_pages: tree.branch_pages,
            leaf_pages: tree.leaf_pages,
            overflow_pages: tree.overflow_pages,
            entries: tree.entries,
        })
    }
}

impl Writer<'_> {
    /// Appends a record. Like [`Writer::put_stored`], but several times faster, and it fills pages completely.
    ///
    /// # Errors
    /// Fails unless the key is greater than every key in the file.
    pub fn append_stored(&mut self, key: &[u8], stored: &[u8]) -> Result<(), StoreError> {
        self.count(key.len() + stored.len(), 0);
        let put = self.file.records.put_with_flags(&mut self.transaction, PutFlags::APPEND, key, stored);
        put.map_err(|source| self.file.write_error("writing", source))
    }

    /// Like [`Writer::put_stored`], but does not overwrite an existing record.
    pub fn put_new_stored(&mut self, key: &[u8], stored: &[u8]) -> Result<(), StoreError> {
        let found = self.file.records.get(&self.transaction, key);
        match found.map_err(|source| self.file.error("reading", source))? {
            Some(_) => Ok(()),
            None => self.put_stored(key, stored),
        }
    }
}

impl File {
    /// Copies a snapshot of the file into an open, empty file. Does not sync the copy.
    pub fn copy_to(&self, target: &mut std::fs::File, copying: Copying) -> Result<(), StoreError> {
        let compaction = match copying {
            Copying::AsIs => CompactionOption::Disabled,
            Copying::Compacting => CompactionOption::Enabled,
        };
        let _pass = self.gate.enter();
        self.env.copy_to_file(target, compaction).map_err(|source| self.error("copying", source))
    }
}

/// The names of a store's existing files, sorted.
pub(crate) fn existing_files(directory: &Path, kind: FileKind) -> Result<Vec<FileName>, StoreError> {
    let mut names = FileName::all_in(directory).map_err(StoreError::io(directory.display(), "listing"))?;
    names.retain(|name| name.kind == kind && name.path_in(directory).exists());
    // An id store without a byte is one whose creation was interrupted.
    names.retain(|name| {
        kind != FileKind::Ids || name.path_in(directory).metadata().is_ok_and(|it| it.len() > 0)
    });
    Ok(names)
}

/// Whether another process has the LMDB file at `path` open. The calling process must not have the file open, because
/// this check would release the caller's own fcntl locks.
pub fn is_open_somewhere(path: &Path) -> std::io::Result<bool> {
    super::lock::ReaderTable::of(path).is_held()
}

pub fn lmdb_version() -> &'static str {
    heed::lmdb_version().string
}
