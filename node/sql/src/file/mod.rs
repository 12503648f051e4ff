//! Writes the SQL file. Each SQLite transaction applies whole blocks and records the last one applied. The file
//! therefore always reflects a single block height, both for readers and after a restart.

mod admission;
mod chores;
mod copy;
mod error;
mod progress;
mod shares;
mod staging;
mod statistics;
mod table;
mod update;

use std::fs::File;
use std::io;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::Duration;

use ledger::Reader;
use ledger::durable::restrict_to_owner;
use ledger::reader::StateQuery;
use ledger::store::{RESERVE_BYTES, free_bytes};
use ledger_types::Address;
use rusqlite::{Connection, OpenFlags};
use txfamilies::container::namespace;

use crate::catalog::{CatalogEntry, FilePosition, SCHEMA, SHARES_SCHEMA};
use crate::sqlite::connect;
pub use error::FileError;
use progress::FileProgress;
use shares::Shares;
use staging::Staging;
use statistics::Statistics;
use table::RowTable;
use update::FileUpdate;
pub use update::TableLimits;

pub const FILE_NAME: &str = "query.sqlite";
/// What SQLite appends to that name, for the file itself and for its journals.
const SUFFIXES: [&str; 4] = ["", "-wal", "-shm", "-journal"];

/// Identifies the file's layout: "dgt" followed by a version byte. Increment the version when the tables or the
/// collation change, so that existing files are rebuilt.
const LAYOUT: i32 = i32::from_be_bytes(*b"dgt\x01");
/// The free disk space that the SQL file must leave for the ledger.
const FREE_BYTES: u64 = 8 * RESERVE_BYTES;
/// SQLite cannot reuse its write-ahead log while queries keep overlapping. Once the log exceeds this size, the writer
/// waits for the running queries to end.
const LOG_BYTES: u64 = 512 << 20;
/// A large cache and infrequent checkpoints reduce the cost of maintaining an SQL index by a third. The limit also
/// keeps SQLite from storing sample values, with which its planner would call our functions on converted arguments.
const PRAGMAS: &str = "PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
                       PRAGMA cache_size = -65536; PRAGMA analysis_limit = 2000";
const PAGES_PER_CHECKPOINT: u32 = 16_384;
/// Each new table writes many pages, so a few small batches could otherwise inflate the log to its full size.
const PAGES_PER_CHECKPOINT_AFTER_NEW_SCHEMA: u32 = 256;

pub struct QueryFile {
    db: Connection,
    folder: PathBuf,
    reader: Reader,
    limits: TableLimits,
    position: FilePosition,
    staging: Option<Staging>,
    is_new_file: bool,
    /// The number of a table whose sort has found no room. Only the next step acts on it, because a node that stops
    /// interrupts a sort in the same way.
    unsortable: Option<i64>,
    /// The newest block that had to wait for a step of a bulk load.
    held_up_height: u64,
    shares: Shares,
    has_just_admitted: bool,
    statistics: Statistics,
    progress: FileProgress,
}

impl QueryFile {
    /// Whether any container has ever been created on the ledger.
    pub fn is_needed(reader: &Reader) -> Result<bool, FileError> {
        let height = reader.head().height;
        let first = StateQuery { prefix: namespace(), height, start: None, reverse: false, limit: 1 };
        Ok(!reader.state_range(&first)?.is_empty())
    }

    /// Opens the SQL file in `folder`. Creates a new one if it is missing, is damaged, or does not match the ledger's
    /// chain.
    pub fn open(folder: &Path, reader: Reader, limits: TableLimits) -> Result<Self, FileError> {
        let existing = match open_existing(folder, &reader) {
            Err(error) if error.needs_rebuild() => None,
            other => other?,
        };
        let (db, position) = existing.map_or_else(|| create(folder, &reader), Ok)?;
        Ok(Self {
            db,
            folder: folder.to_owned(),
            reader,
            limits,
            position,
            staging: None,
            is_new_file: position.scan_from.is_some(),
            unsortable: None,
            held_up_height: 0,
            shares: Shares::default(),
            has_just_admitted: false,
            statistics: Statistics::default(),
            progress: FileProgress::default(),
        })
    }

    /// Deletes the SQL file. The file must not be open for writing.
    pub fn remove(folder: &Path) -> io::Result<()> {
        SUFFIXES.into_iter().try_for_each(|suffix| {
            match std::fs::remove_file(folder.join(format!("{FILE_NAME}{suffix}"))) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
                other => other,
            }
        })
    }

    /// Makes long-running statements fail as soon as `should_stop` returns true or the disk is nearly full.
    pub fn interrupt_when(
        &mut self,
        mut should_stop: impl FnMut() -> bool + Send + 'static,
    ) -> Result<(), FileError> {
        let folder = self.folder.clone();
        Ok(self.db.progress_handler(20_000, Some(move || should_stop() || check_room(&folder).is_err()))?)
    }

    pub fn height(&self) -> u64 {
        self.position.height
    }

    /// Whether the next steps may sort, and so take any time.
    pub fn is_bulk_loading(&self) -> Result<bool, FileError> {
        Ok(copy::being_copied(&self.db)?.is_some_and(|entry| entry.is_bulk_load))
    }

    /// Whether the file lacks blocks that have waited for a bulk load. The next steps then only apply blocks, so that
    /// queries find it up to date between two sorts.
    pub fn is_held_up(&self) -> bool {
        self.position.height < self.held_up_height
    }

    /// Applies a bounded number of blocks, and does a bounded amount of work on each pending maintenance task (see
    /// `chores`). Returns whether there may be more to do.
    pub fn step(&mut self) -> Result<bool, FileError> {
        self.update().inspect_err(|error| {
            if error.may_have_filled_disk() {
                self.unsortable = self.unsortable.or(copy::being_indexed(&self.db).unwrap_or_default());
            }
            if error.may_have_filled_disk() || matches!(error, FileError::NoRoom(_)) {
                // The step's own error says more, and the next failure tries this again.
                let _ = self.release_space();
            }
        })
    }

    /// Gives back the space of the staged rows and of the log. Either may be what keeps the next step from beginning.
    fn release_space(&mut self) -> rusqlite::Result<()> {
        Staging::delete_file(&self.db)?;
        if let Some(staging) = self.staging.take() {
            self.unsortable = Some(staging.number);
        }
        self.truncate_log()
    }

    fn truncate_log(&self) -> rusqlite::Result<()> {
        self.db.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(()))
    }

    fn update(&mut self) -> Result<bool, FileError> {
        check_room(&self.folder)?;
        if self.log_bytes()? > LOG_BYTES {
            self.truncate_log()?;
            return Ok(true);
        }
        let head = self.reader.head().height;
        let was_held_up = self.is_held_up();
        let may_sort = !was_held_up && self.is_bulk_loading()?;
        let transaction = self.db.transaction()?;
        let schema_version =
            || transaction.pragma_query_value(None, "schema_version", |row| row.get::<_, i64>(0));
        let old_schema = schema_version()?;
        let mut update = FileUpdate {
            db: &transaction,
            reader: &self.reader,
            limits: self.limits,
            position: self.position,
            staging: self.staging,
            is_new_file: self.is_new_file,
            added_columns: 0,
            created_tables: 0,
            shares: &mut self.shares,
            has_just_admitted: self.has_just_admitted,
        };
        if let Some(number) = self.unsortable {
            update.abandon_bulk_load(number)?;
        }
        update.apply_blocks()?;
        let had_chores = !was_held_up && update.do_chores()?;
        let FileUpdate { position, staging, is_new_file, has_just_admitted, .. } = update;
        if position != self.position {
            position.write(&transaction)?;
        }
        let pages = if schema_version()? == old_schema {
            PAGES_PER_CHECKPOINT
        } else {
            PAGES_PER_CHECKPOINT_AFTER_NEW_SCHEMA
        };
        transaction.pragma_update(None, "wal_autocheckpoint", pages)?;
        transaction.commit()?;
        self.position = position;
        self.is_new_file = is_new_file;
        self.has_just_admitted = has_just_admitted;
        self.unsortable = None;
        if may_sort {
            self.held_up_height = self.reader.head().height;
        }
        if std::mem::replace(&mut self.staging, staging).is_some() && staging.is_none() {
            Staging::delete_file(&self.db)?;
        }
        self.progress.applied(position.height, head);
        if had_chores
            && let Some(CatalogEntry { number: Some(number), definition, percent, .. }) =
                copy::being_copied(&self.db)?
        {
            self.progress.copied(number, definition.name.as_str(), percent);
        }
        let is_sampling = !had_chores && !may_sort && self.statistics.refresh(&self.db)?;
        Ok(had_chores || was_held_up || is_sampling || position.height < head)
    }

    /// Builds all missing indexes, however long that takes. Returns a `container (column)` label for each index built.
    /// A bulk load builds its indexes anyway, after its rows.
    pub fn reindex(&mut self) -> Result<Vec<String>, FileError> {
        let mut built = Vec::new();
        let mut done = 0;
        while let Some(entry) = CatalogEntry::first(&self.db, "number > ? ORDER BY number", [done])?
            && let Some(table) = RowTable::of(&self.db, &entry)
        {
            let missing = if entry.is_bulk_load { Vec::new() } else { table.prune_indexes()? };
            for position in missing {
                check_room(&self.folder)?;
                table.create_index(position)?;
                built.push(format!(
                    "{} ({})",
                    entry.definition.name,
                    entry.definition.schema.columns()[position].name
                ));
            }
            done = table.number;
        }
        Ok(built)
    }

    /// The size of the write-ahead log. Fails if the SQL file or its log was deleted while it was open.
    fn log_bytes(&self) -> Result<u64, FileError> {
        let size = |suffix| match std::fs::metadata(self.folder.join(format!("{FILE_NAME}{suffix}"))) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Err(FileError::Deleted),
            other => Ok(other?.len()),
        };
        size("").and(size("-shm")).and(size("-wal"))
    }
}

fn open_existing(folder: &Path, reader: &Reader) -> Result<Option<(Connection, FilePosition)>, FileError> {
    if !folder.join(FILE_NAME).try_exists()? {
        return Ok(None);
    }
    for suffix in SUFFIXES {
        // A journal may be missing, and a file that another user owns may still be usable.
        let _ = restrict_to_owner(&folder.join(format!("{FILE_NAME}{suffix}")));
    }
    let db = connect_writer(folder)?;
    if db.pragma_query_value(None, "user_version", |row| row.get::<_, i32>(0))? != LAYOUT {
        return Ok(None);
    }
    let position = FilePosition::read(&db)?;
    // The ledger no longer has the blocks that would bring the file up to date.
    if reader.base().is_some_and(|base| position.height < base) {
        return Ok(None);
    }
    if reader.block_id(position.height)? != Some(position.head) {
        return Ok(None);
    }
    if !db.table_exists(None, "_used_shares")? {
        db.execute_batch(&format!("BEGIN; {SHARES_SCHEMA} COMMIT"))?;
    }
    Statistics::forget_catalog(&db)?;
    Ok(Some((db, position)))
}

fn create(folder: &Path, reader: &Reader) -> Result<(Connection, FilePosition), FileError> {
    QueryFile::remove(folder)?;
    check_room(folder)?;
    let head = reader.head();
    tracing::info!(height = head.height, "building {FILE_NAME} from the state");
    let header = reader
        .header(head.height)?
        .ok_or_else(|| FileError::InvalidData("the head block's header is missing".to_owned()))?;
    let position = FilePosition {
        height: head.height,
        head: head.id,
        time_ms: header.time_ms,
        scan_from: Some(Address::ZERO),
    };
    // SQLite would let all users read a file that it creates. It gives the journals the mode of this file.
    File::options().write(true).create_new(true).mode(0o600).open(folder.join(FILE_NAME))?;
    let mut db = connect_writer(folder)?;
    let transaction = db.transaction()?;
    transaction.execute_batch(SCHEMA)?;
    transaction.execute_batch(SHARES_SCHEMA)?;
    transaction.pragma_update(None, "user_version", LAYOUT)?;
    position.write(&transaction)?;
    transaction.commit()?;
    Ok((db, position))
}

fn connect_writer(folder: &Path) -> rusqlite::Result<Connection> {
    let db =
        connect(&folder.join(FILE_NAME), OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE)?;
    db.busy_timeout(Duration::from_secs(1))?;
    db.set_prepared_statement_cache_capacity(64);
    db.execute_batch(PRAGMAS)?;
    // Building an index needs temporary files. Keep them next to the SQL file, because the node may be unable to write
    // anywhere else.
    if let Some(folder) = folder.to_str() {
        db.pragma_update(None, "temp_store_directory", folder)?;
    }
    Ok(db)
}

fn check_room(folder: &Path) -> Result<(), FileError> {
    if free_bytes(folder)? >= FREE_BYTES { Ok(()) } else { Err(FileError::NoRoom(FREE_BYTES)) }
}
