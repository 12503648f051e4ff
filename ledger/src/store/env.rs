//! Opens an LMDB file and manages its memory map. This is the only module of the workspace that uses `unsafe`.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use heed::types::Bytes as Raw;
use heed::{Database, Env, EnvFlags, EnvOpenOptions, MdbError, RoTxn, WithoutTls};
use parking_lot::Mutex;
use rustix::io::Errno;
use rustix::mm::{MapFlags, ProtFlags, mmap_anonymous, munmap};

use super::gate::ReadGate;
use super::lock::ReaderTable;
use super::{StoreError, newer_lmdb, seal};

/// How long [`File::open`] waits for a stock LMDB tool, such as `mdb_dump`, to close the file.
const STOCK_TOOL_PATIENCE: Duration = Duration::from_secs(5);

/// Determines when commits become durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Durability {
    /// Each commit is durable when it returns.
    EveryCommit,
    /// Each commit keeps the file consistent, but a power loss may undo the commits since the last [`File::sync`].
    UntilSync,
    /// A power loss before [`File::sync`] may leave the file inconsistent. Use this only if nothing else uses the file
    /// before it is synced.
    OnlySync,
}

/// How a file is read through its memory map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Access {
    /// For each missing page, the system also reads its neighbours: 128 KiB or more.
    Sequential,
    /// Only the missing page is read. Long ranges are read with [`File::scan`].
    Random,
}

impl Access {
    fn flags(self) -> EnvFlags {
        match self {
            Self::Sequential => EnvFlags::empty(),
            Self::Random => EnvFlags::NO_READ_AHEAD,
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct FileOptions {
    pub durability: Durability,
    /// The size of the memory map in bytes, which is rounded up to whole pages. If this is 0, the map size recorded in
    /// the file is used. The file itself grows only as needed.
    pub map_bytes: usize,
    pub must_exist: bool,
}

impl FileOptions {
    /// Options for opening an existing file, using the map size stored in the file.
    pub const EXISTING: Self = Self { durability: Durability::EveryCommit, map_bytes: 0, must_exist: true };
}

/// An open LMDB file. Dropping it closes the file and removes the `-lock` file. The `-lock` file is kept if another
/// process still has the LMDB file open.
pub struct File {
    pub(super) env: Env<WithoutTls>,
    pub(super) records: Database<'static, Raw, Raw>,
    name: String,
    path: PathBuf,
    pub(super) durability: Durability,
    pub(super) access: Access,
    pub(super) page_bytes: usize,
    map_bytes: AtomicUsize,
    /// The size up to which the map grows automatically; `None` if it never does.
    pub(super) most_map_bytes: Option<usize>,
    /// Every read through the map passes this gate, which blocks reads while the map is resized.
    pub(super) gate: ReadGate,
    /// The writer lock: held during a write transaction and while the map grows.
    pub(super) turn: Mutex<()>,
    /// Whether the disk has reported a failure. Once it has, nothing more is written.
    has_failed: AtomicBool,
    // Declared after `env`: the environment must be closed before its reader table is removed.
    reader_table: ReaderTable,
}

impl File {
    /// Opens or creates a file. If a stock LMDB tool has the file open, waits a few seconds for the tool to close it.
    /// On a read-only file system, the file is opened read-only if `must_exist` is set.
    pub fn open(path: &Path, options: FileOptions) -> Result<Self, StoreError> {
        Self::open_for(path, options, Access::Sequential)
    }

    pub(super) fn open_for(path: &Path, options: FileOptions, access: Access) -> Result<Self, StoreError> {
        Ok(Self { access, ..Self::open_with(path, options, access.flags())? })
    }

    /// Opens a file for a caller that only reads. If this user may not write to it, it is opened read-only.
    pub fn open_existing(path: &Path) -> Result<Self, StoreError> {
        Self::open_existing_for(path, Access::Sequential)
    }

    pub(crate) fn open_existing_for(path: &Path, access: Access) -> Result<Self, StoreError> {
        match Self::open_for(path, FileOptions::EXISTING, access) {
            Err(error) if error.is_denied() => {
                let flags = EnvFlags::READ_ONLY | access.flags();
                Ok(Self { access, ..Self::open_with(path, FileOptions::EXISTING, flags)? })
            }
            opened => opened,
        }
    }

    /// Opens a file that nothing writes to. It is opened read-only and without LMDB's lock file, so that tools of any
    /// LMDB version can read it at the same time. The caller must hold `node.lock`.
    pub(super) fn open_closed(path: &Path) -> Result<Self, StoreError> {
        Self::open_with(path, FileOptions::EXISTING, EnvFlags::READ_ONLY | EnvFlags::NO_LOCK)
    }

    /// Unlinks the reader table of a file that has just been marked as closed, so that tools of any LMDB version can
    /// read the file, as with [`File::open_closed`]. This is safe because the table only protects readers from a
    /// writer, and the file no longer has one.
    pub(super) fn retire(&self) {
        self.reader_table.unlink();
    }

    fn open_with(path: &Path, options: FileOptions, access: EnvFlags) -> Result<Self, StoreError> {
        let name = file_name(path);
        let failed = |operation| {
            let file = name.clone();
            move |source: heed::Error| StoreError::Failed { file, operation, source }
        };
        // Make the path absolute, because heed treats the parent of a bare file name as an empty path.
        let path = std::path::absolute(path).map_err(|e| failed("resolving the path")(e.into()))?;
        if options.must_exist && !path.exists() {
            let missing = std::io::Error::from(ErrorKind::NotFound);
            return Err(failed("opening")(missing.into()));
        }
        let reader_table = ReaderTable::of(&path);
        let env = open_patiently(&path, options, access, &reader_table, &name)?;
        let transaction = env.read_txn().map_err(failed("reading"))?;
        let records = env
            .open_databases_and_commit(transaction, |opener, transaction| {
                let records = opener.open_database::<Raw, Raw>(transaction, None)?;
                Ok::<_, heed::Error>(heed::CommitOrAbort::<_, ()>::Commit(records))
            })
            .map_err(failed("opening the main database"))?
            .unwrap_commit()
            .expect("invariant: the unnamed database always exists");
        env.clear_stale_readers().map_err(failed("clearing stale readers"))?;
        let tree = env.read_txn().and_then(|transaction| records.stat(&transaction));
        Ok(Self {
            page_bytes: tree.map_err(failed("reading"))?.page_size as usize,
            map_bytes: env.info().map_size.into(),
            most_map_bytes: None,
            env,
            records,
            name,
            path,
            gate: ReadGate::default(),
            turn: Mutex::default(),
            has_failed: AtomicBool::new(false),
            durability: options.durability,
            access: Access::Sequential,
            reader_table,
        })
    }

    /// The file name without its folder.
    pub fn name(&self) -> &str {
        &self.name
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn map_bytes(&self) -> usize {
        self.map_bytes.load(Ordering::Relaxed)
    }

    /// Keeps the pages of the newest state from being overwritten. The caller reads them with ordinary file reads, so
    /// the map is free to grow in the meantime.
    pub(super) fn hold_pages(&self) -> Result<PageHold<'_>, StoreError> {
        let _pass = self.gate.enter();
        self.env.read_txn().map(PageHold).map_err(|source| self.error("reading", source))
    }

    /// The total size of all pages, including free pages.
    pub(crate) fn bytes(&self) -> u64 {
        let _pass = self.gate.enter();
        self.used_bytes() as u64
    }

    /// Like [`File::bytes`], for callers that already hold the writer lock (`turn`) or have entered `gate`.
    pub(super) fn used_bytes(&self) -> usize {
        self.env.info().last_page_number.saturating_add(1).saturating_mul(self.page_bytes)
    }

    /// Makes all commits so far durable.
    ///
    /// # Errors
    /// Fails if the disk reports a failure. The disk's contents are then unknown, so all later writes and syncs are
    /// refused.
    pub fn sync(&self) -> Result<(), StoreError> {
        self.check_intact()?;
        // A sync accesses the memory map, so it must pass the gate.
        let _pass = self.gate.enter();
        self.env.force_sync().map_err(|source| {
            self.refuse_writes();
            self.error("syncing", source)
        })
    }

    /// Fails if a previous write or sync failed.
    pub(super) fn check_intact(&self) -> Result<(), StoreError> {
        match self.has_failed.load(Ordering::Relaxed) {
            true => Err(StoreError::PreviousFailure { file: self.name.clone() }),
            false => Ok(()),
        }
    }

    /// Refuses all further writes, because the disk has reported a failure.
    pub(super) fn refuse_writes(&self) {
        self.has_failed.store(true, Ordering::Relaxed);
    }

    /// Checks the seal (trailing checksum) of a stored value and returns the value without it.
    pub(super) fn unsealed<'v>(&self, key: &[u8], stored: &'v [u8]) -> Result<&'v [u8], StoreError> {
        seal::open(key, stored).ok_or_else(|| {
            let record = data_encoding::HEXLOWER.encode(key);
            StoreError::damaged(&self.name, record, seal::BROKEN)
        })
    }

    pub(super) fn error(&self, operation: &'static str, source: heed::Error) -> StoreError {
        match source {
            heed::Error::Mdb(MdbError::MapFull) => {
                StoreError::MapFull { file: self.name.clone(), map_bytes: self.map_bytes() }
            }
            source => StoreError::Failed { file: self.name.clone(), operation, source },
        }
    }

    /// Resizes the map. The caller must hold `turn`, and must have exclusive access through `gate`.
    ///
    /// # Errors
    /// Fails if the process cannot get `bytes` of address space. In that case the map is unchanged.
    #[allow(unsafe_code)]
    pub(super) fn remap(&self, bytes: usize) -> Result<(), Errno> {
        let bytes = whole_pages(bytes);
        // LMDB unmaps the old map before it requests the new one, so it is left without a map if the request fails.
        // Check first that the address space is available.
        // SAFETY: this creates a mapping at an address that the system chooses, and removes it before anything uses it.
        unsafe {
            let place = mmap_anonymous(std::ptr::null_mut(), bytes, ProtFlags::empty(), MapFlags::PRIVATE)?;
            munmap(place, bytes)?;
        }
        // SAFETY: no transaction in this process may access the map during the resize. This module ensures that every
        // writer holds `turn` and every reader holds a gate pass. A [`PageHold`] is a transaction too, but it cannot
        // read, and ending it changes only the reader table (`mdb_txn_end`).
        if let Err(error) = unsafe { self.env.resize(bytes) } {
            // Any further access to the map would be invalid. Aborting is safe: it leaves the file consistent.
            tracing::error!(file = self.name, %error, "cannot resize the memory map; aborting");
            std::process::abort();
        }
        self.map_bytes.store(self.env.info().map_size, Ordering::Relaxed);
        Ok(())
    }
}

/// Prevents the pages of one version of the file from being overwritten.
pub(super) struct PageHold<'a>(RoTxn<'a, WithoutTls>);

impl PageHold<'_> {
    /// The id of the LMDB transaction that wrote the version being held.
    pub(super) fn transaction_id(&self) -> u64 {
        self.0.id() as u64
    }
}

pub(super) fn file_name(path: &Path) -> String {
    path.file_name().unwrap_or(path.as_os_str()).to_string_lossy().into_owned()
}

/// A map consists of this machine's pages. They may be larger than those of the machine that wrote a file or a dump.
fn whole_pages(bytes: usize) -> usize {
    let page_bytes = page_size::get();
    bytes.div_ceil(page_bytes).saturating_mul(page_bytes)
}

fn open_patiently(
    path: &Path,
    options: FileOptions,
    mut access: EnvFlags,
    table: &ReaderTable,
    name: &str,
) -> Result<Env<WithoutTls>, StoreError> {
    let deadline = Instant::now() + STOCK_TOOL_PATIENCE;
    loop {
        let needs_table = !access.contains(EnvFlags::NO_LOCK);
        let is_free =
            !needs_table || table.take_over().map_err(StoreError::io(name, "replacing its lock file"))?;
        if needs_table {
            table.allocate().map_err(StoreError::io(name, "creating its lock file"))?;
        }
        // A tool that holds another user's table is waited for like one that holds ours.
        let held = Err(heed::Error::Mdb(MdbError::VersionMismatch));
        match if is_free { open_env(path, options, access) } else { held } {
            Ok(env) => return Ok(env),
            Err(heed::Error::Mdb(MdbError::VersionMismatch)) if Instant::now() < deadline => {
                tracing::warn!(
                    file = name,
                    "another LMDB version has the file open; waiting for it to close the file"
                );
                // Poll: there is no notification when the other process closes the file.
                std::thread::sleep(Duration::from_millis(100));
            }
            Err(heed::Error::Mdb(MdbError::VersionMismatch)) => {
                return Err(StoreError::HeldByStockTool { file: name.to_owned() });
            }
            Err(heed::Error::Mdb(MdbError::Invalid)) if newer_lmdb::wrote_file(path) => {
                return Err(StoreError::NewerLmdb { file: name.to_owned() });
            }
            Err(heed::Error::Io(error))
                if error.kind() == ErrorKind::ReadOnlyFilesystem
                    && options.must_exist
                    && !access.contains(EnvFlags::READ_ONLY) =>
            {
                access |= EnvFlags::READ_ONLY;
            }
            Err(source) => {
                return Err(StoreError::Failed { file: name.to_owned(), operation: "opening", source });
            }
        }
    }
}

#[allow(unsafe_code)]
fn open_env(path: &Path, options: FileOptions, access: EnvFlags) -> heed::Result<Env<WithoutTls>> {
    let mut flags = EnvFlags::NO_SUB_DIR | access;
    match options.durability {
        Durability::EveryCommit => {}
        Durability::UntilSync => flags |= EnvFlags::NO_META_SYNC,
        Durability::OnlySync => flags |= EnvFlags::NO_SYNC,
    }
    let mut open = EnvOpenOptions::new().read_txn_without_tls();
    if options.map_bytes > 0 {
        open.map_size(whole_pages(options.map_bytes));
    }
    // SAFETY: a memory map is sound only while nothing else changes the file. `node.lock` keeps other dgt processes out
    // of the data directory, and LMDB's lock file synchronizes other LMDB processes. NO_LOCK bypasses the lock file,
    // but is used only for closed files. Only a rollback writes to those, and it holds `node.lock`. NO_SYNC is used
    // only for new files, which are synced before anything else opens them. On a read-only file system LMDB works
    // without its lock file.
    unsafe {
        open.flags(flags);
        open.open(path)
    }
}

#[cfg(test)]
mod tests {
    use super::{Durability, File};
    use crate::store::StoreError;

    fn put(file: &File, value: &[u8]) -> Result<(), StoreError> {
        file.change(|writer| writer.put(b"key", value))
    }

    // Real disk failures are covered by the acceptance tests.
    #[test]
    fn after_a_failed_write_the_file_can_only_be_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = File::open_growing(&folder.path().join("some.lmdb"), Durability::EveryCommit, 0).unwrap();
        put(&file, b"before").unwrap();
        file.refuse_writes();
        for refused in [put(&file, b"after"), file.sync()] {
            let refusal = refused.unwrap_err();
            assert!(refusal.to_string().contains("a previous write failed"), "{refusal}");
        }
        assert_eq!(file.read().unwrap().get(b"key").unwrap(), Some(&b"before"[..]));
    }
}
