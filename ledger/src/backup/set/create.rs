//! Creates full backup sets of a stopped or running node.

use std::cell::Cell;
use std::fmt::Display;
use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

use ledger_types::Hash;

use super::catalog::StoredSet;
use super::check::digest_of_dump;
use super::draft::{CreatedSet, SetDraft};
use super::error::SetError;
use super::manifest::{FORMAT, Manifest, SetFile, SetPrivate};
use super::moment;
use super::progress::{OnProgress, SetProgress};
use super::sharing::Sharing;
use crate::backup::FileDigest;
use crate::backup::dump::{Encoding, write_held_dump};
use crate::backup::verify::{Files, check_presence};
use crate::durable::GROUP_READABLE;
use crate::private::{BackingUp, PRIVATE_FILE};
use crate::store::{FileKind, FileLock, FileName, HeldFile, KeyValue, existing_files, pages};
use crate::{Ledger, Moment, MomentFile};

/// A backup set to create.
#[derive(Clone)]
pub struct NewSet<'a> {
    /// The folder to write the backup set to. It must be empty or not exist yet.
    pub folder: &'a Path,
    pub compress: bool,
    pub sharing: Sharing,
    /// The time of the backup in UTC, in RFC 3339 format.
    pub time: String,
    /// `None` leaves the private store out.
    pub private: Option<&'a BackingUp<'a>>,
    /// The node's configuration, already sealed.
    pub configuration: Option<&'a [u8]>,
}

/// The files in a data directory that are named like LMDB files, but that no backup set includes.
pub fn unknown_files(data: &Path) -> io::Result<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(data)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name.to_ascii_lowercase().ends_with(".lmdb")
            && name != PRIVATE_FILE
            && FileName::parse(&name).is_none()
        {
            names.push(name);
        }
    }
    names.sort_unstable();
    Ok(names)
}

impl NewSet<'_> {
    /// Backs up the data directory of a stopped node.
    pub fn of_stopped(&self, data: &Path, progress: &mut OnProgress<'_>) -> Result<CreatedSet, SetError> {
        let lock = FileLock::take_to_read(&data.join("node.lock"))?;
        check_presence(data)?;
        let draft = SetDraft::begin(self.folder, self.configuration)?;
        // Check the pages first, because reading a damaged one could crash LMDB. Closed files are checked later, while
        // they are dumped.
        for kind in FileKind::ALL {
            let newest = existing_files(data, kind)?.pop();
            newest.map(|name| pages::check(&name.path_in(data), &mut |_| {})).transpose()?;
        }
        let files = Files::open(lock, data, None)?;
        moment::head_of(&files)?;
        SetWriter { new: self, draft, vote_record: None, progress }.write(files.hold()?)
    }

    /// Backs up a ledger while it continues to commit blocks. If `vote_record` is `Some((key, value))`, then `value`
    /// replaces the stored value of `key` in the dump of the vote store.
    pub fn of_running(
        &self,
        ledger: &Ledger,
        vote_record: Option<(&[u8], &[u8])>,
        progress: &mut OnProgress<'_>,
    ) -> Result<CreatedSet, SetError> {
        let draft = SetDraft::begin(self.folder, self.configuration)?;
        SetWriter { new: self, draft, vote_record, progress }.write(ledger.hold()?)
    }

    pub(super) fn dump_name(&self, file: impl Display) -> String {
        format!("{file}.dump{}", if self.compress { ".gz" } else { "" })
    }
}

struct SetWriter<'a, 'p> {
    new: &'a NewSet<'a>,
    draft: SetDraft,
    vote_record: Option<(&'a [u8], &'a [u8])>,
    progress: &'a mut OnProgress<'p>,
}

/// A dump that has not been read back yet.
struct WrittenDump {
    file: FileName,
    closed: Option<Hash>,
    records: u64,
}

impl SetWriter<'_, '_> {
    fn write(mut self, moment: Moment<'_>) -> Result<CreatedSet, SetError> {
        // At once, before a later block erases values that these files still commit to.
        let private = save_private(self.new, self.draft.path(), self.progress)?;
        let manifest = Manifest {
            format: FORMAT.to_owned(),
            time: self.new.time.clone(),
            network_id: moment.network_id,
            height: moment.head.height,
            block_id: moment.head.id,
            state_root: moment.head.state_root,
            record_format: moment.format,
            files: self.save_all(moment.files)?,
            increment: None,
            private,
        };
        self.draft.publish(manifest)
    }

    fn save_all(&mut self, mut held: Vec<MomentFile<'_>>) -> Result<Vec<SetFile>, SetError> {
        // A file grows while its snapshot is held, because LMDB cannot reuse freed pages. Each is released when its dump
        // ends, so the smallest goes first: then only the largest grows for long. Closed files do not grow at all, and
        // the dumps are read back only after all snapshots are released.
        held.sort_by_key(|file| {
            let stats = file.records.stats();
            (file.closed.is_some(), stats.leaf_pages + stats.overflow_pages)
        });
        let earlier = StoredSet::beside(self.new.folder).unwrap_or_default();
        let mut saved = Vec::new();
        let mut written = Vec::new();
        for file in held {
            match self.link(&file, &earlier)? {
                Some(linked) => saved.push(linked),
                None => written.push(self.dump(&file)?),
            }
        }
        for WrittenDump { file, closed, records } in written {
            let dump = self.new.dump_name(file);
            let FileDigest { sha256, records } =
                digest_of_dump(self.draft.path(), &dump, records, self.progress)?;
            saved.push(SetFile { file, dump, records, sha256, closed });
        }
        saved.sort_by_key(|saved| saved.file);
        Ok(saved)
    }

    /// Reuses the dump of a closed file by hard-linking it from the newest set that contains it. Returns `None` if
    /// the file must be dumped.
    fn link(&mut self, file: &MomentFile<'_>, earlier: &[StoredSet]) -> Result<Option<SetFile>, SetError> {
        if self.new.sharing == Sharing::Nothing {
            return Ok(None);
        }
        let dump = self.new.dump_name(file.name);
        let records = file.records.stats().entries as u64;
        let is_same = |old: &&SetFile| {
            file.closed.is_some() && old.closed == file.closed && old.dump == dump && old.records == records
        };
        let found = earlier.iter().find_map(|set| Some((set, set.manifest.files.iter().find(is_same)?)));
        let Some((set, old)) = found else { return Ok(None) };
        match set.share_dump(old, self.draft.path(), self.new.sharing, self.progress) {
            Ok(bytes) => {
                self.draft.linked_bytes += bytes;
                Ok(Some(old.clone()))
            }
            Err(SetError::NoLink { .. }) => Ok(None),
            Err(aborted @ SetError::Aborted(_)) => Err(aborted),
            Err(error) => {
                tracing::warn!(%error, "an earlier backup is damaged");
                Ok(None)
            }
        }
    }

    fn dump(&mut self, file: &MomentFile<'_>) -> Result<WrittenDump, SetError> {
        let path = self.draft.path().join(self.new.dump_name(file.name));
        let output = create_dump(&path, GROUP_READABLE)?;
        let replaced = self.vote_record.filter(|_| file.name.kind == FileKind::Consensus);
        let records = write_dump(self.new, &file.records, replaced, (output, &path), self.progress)?;
        Ok(WrittenDump { file: file.name, closed: file.closed, records })
    }
}

/// Dumps the private store into the folder of an unfinished set, if the set is to have it. Each set has a dump
/// of its own, so that erased values go with the old sets.
pub(super) fn save_private(
    new: &NewSet<'_>,
    folder: &Path,
    progress: &mut OnProgress<'_>,
) -> Result<Option<SetPrivate>, SetError> {
    let Some(file) = new.private.map(|it| it.file).filter(|file| file.exists()) else { return Ok(None) };
    let dump = new.dump_name(PRIVATE_FILE);
    let path = folder.join(&dump);
    let output = create_dump(&path, 0o600)?;
    let records = file.hold(|held| write_dump(new, held, None, (output, &path), progress)).map_err(
        |error| match error {
            SetError::Ledger(cause) => SetError::Private(cause),
            other => other,
        },
    )?;
    let FileDigest { sha256, records } = digest_of_dump(folder, &dump, records, progress)?;
    Ok(Some(SetPrivate { dump, records, sha256 }))
}

fn create_dump(path: &Path, mode: u32) -> Result<fs::File, SetError> {
    let file = fs::OpenOptions::new().write(true).create_new(true).mode(mode).open(path);
    file.map_err(SetError::io(path, "creating"))
}

/// Writes a dump into a new file, syncs it, and returns the number of records.
fn write_dump(
    new: &NewSet<'_>,
    records: &HeldFile<'_>,
    replaced: Option<KeyValue<'_>>,
    (file, path): (fs::File, &Path),
    progress: &mut OnProgress<'_>,
) -> Result<u64, SetError> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let encoding = if new.compress { Encoding::Gzip } else { Encoding::Hex };
    let latest = Cell::new(SetProgress::records("writing", &name, 0, records.stats().entries as u64));
    let mut count = |done, total| latest.set(SetProgress { done, total, ..latest.get() });
    let mut output = DumpOutput { file, unsynced_bytes: 0, report: || progress(latest.get()) };
    let records = write_held_dump(records, replaced, encoding, &mut output, &mut count)?;
    output.file.sync_all().map_err(SetError::io(path, "syncing"))?;
    Ok(records)
}

/// A dump is synced in chunks of this size. One huge sync would delay the votes of a node that uses the same disk.
const SYNC_BYTES: usize = 32 << 20;

/// Writes a dump file and reports progress before each write. The write fails if the caller has cancelled the backup.
struct DumpOutput<F> {
    file: fs::File,
    unsynced_bytes: usize,
    report: F,
}

impl<F: FnMut() -> Result<(), SetError>> Write for DumpOutput<F> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        (self.report)().map_err(io::Error::other)?;
        if self.unsynced_bytes >= SYNC_BYTES {
            self.file.sync_data()?;
            self.unsynced_bytes = 0;
        }
        self.file.write(bytes).inspect(|written| self.unsynced_bytes += written)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}
