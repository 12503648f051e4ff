//! Lists the backup sets in a folder, and deletes individual or old sets.

use std::cmp::Reverse;
use std::fs;
use std::io::ErrorKind;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::{Path, PathBuf};

use super::error::SetError;
use super::manifest::Manifest;
use crate::durable::unless_missing;

/// A node deletes such sets by itself, so this must be no name that a user's script would choose.
const STREAM: &str = "dgt-in-transit-";

/// A backup set or a continuation on disk. Only its manifest has been read.
#[derive(Clone, Debug)]
pub struct StoredSet {
    pub folder: PathBuf,
    pub manifest: Manifest,
}

impl StoredSet {
    pub fn open(folder: &Path) -> Result<Self, SetError> {
        Ok(Self { folder: folder.to_owned(), manifest: Manifest::read_any(folder)? })
    }

    /// The finished sets in a folder, oldest first. Skips unreadable sets. Also skips symbolic links such as `latest`,
    /// so that no set is counted twice.
    pub fn all_in(parent: &Path) -> Result<Vec<Self>, SetError> {
        let mut sets: Vec<Self> = Self::open_all_in(parent)?.into_iter().flatten().collect();
        // The timestamp in the manifest has a resolution of one second, so the manifest's modification time breaks
        // ties.
        let modified =
            |set: &Self| Manifest::path(&set.folder).metadata().and_then(|file| file.modified()).ok();
        sets.sort_by_cached_key(|set| (set.manifest.time.clone(), modified(set)));
        Ok(sets)
    }

    /// An error for each set that [`Self::all_in`] skips because its manifest is unreadable, and for each set that
    /// is missing a file.
    pub fn unreadable_in(parent: &Path) -> Result<Vec<SetError>, SetError> {
        let sets = Self::open_all_in(parent)?.into_iter();
        let errors = sets.filter_map(|set| set.and_then(|set| set.check_files_exist()).err());
        Ok(errors.filter(|error| !matches!(error, SetError::NoSet { .. })).collect())
    }

    /// The folders of the sets that [`Self::all_in`] skips because their manifests are unreadable.
    pub fn with_unreadable_manifest(parent: &Path) -> Result<Vec<PathBuf>, SetError> {
        let mut folders = Self::folders_in(parent)?;
        folders.retain(|folder| !matches!(Self::open(folder), Ok(_) | Err(SetError::NoSet { .. })));
        folders.sort();
        Ok(folders)
    }

    fn open_all_in(parent: &Path) -> Result<Vec<Result<Self, SetError>>, SetError> {
        Ok(Self::folders_in(parent)?.iter().map(|folder| Self::open(folder)).collect())
    }

    fn folders_in(parent: &Path) -> Result<Vec<PathBuf>, SetError> {
        let entries = match fs::read_dir(parent) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries.map_err(SetError::io(parent, "reading"))?,
        };
        let entries = entries.collect::<Result<Vec<_>, _>>().map_err(SetError::io(parent, "reading"))?;
        let paths = entries.iter().map(fs::DirEntry::path);
        let folders = paths.filter(|path| path.is_dir() && !path.is_symlink() && !Self::is_temporary(path));
        // Only root can enter the folder that a mounted disk brings along.
        let folders = folders.filter(|path| !path.ends_with("lost+found"));
        Ok(folders.collect())
    }

    /// Whether a folder's name marks it as an unfinished backup set.
    pub(super) fn is_temporary(folder: &Path) -> bool {
        folder.extension().is_some_and(|extension| extension == "tmp")
    }

    /// The name under which a set that was begun at this time waits to be streamed.
    pub fn name_for_stream(time_ms: u64) -> String {
        format!("{STREAM}{time_ms:013}")
    }

    /// Whether the set only waits for a client to take it away. Such a set is no backup, and none builds on it.
    pub fn is_in_transit(&self) -> bool {
        let time = self.folder.file_name().and_then(|name| name.to_str()?.strip_prefix(STREAM));
        self.manifest.is_continuation()
            || time.is_some_and(|time| time.len() == 13 && time.bytes().all(|byte| byte.is_ascii_digit()))
    }

    /// The other sets in the parent of `folder`, newest first, without those in transit.
    pub fn beside(folder: &Path) -> Result<Vec<Self>, SetError> {
        let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty());
        let all = Self::all_in(parent.unwrap_or(Path::new(".")))?;
        let others = all.into_iter().rev().filter(|set| set.folder.file_name() != folder.file_name());
        Ok(others.filter(|set| !set.is_in_transit()).collect())
    }

    /// The names of the files that the set may have, except the manifest.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.manifest.names().map(String::as_str).chain([Self::CONFIGURATION])
    }

    /// Fails if a file that the manifest lists is missing, as after an interrupted copy. A set in transit may be
    /// incomplete by design.
    pub fn check_files_exist(&self) -> Result<(), SetError> {
        let mut paths = self.manifest.names().map(|name| self.folder.join(name));
        match paths.find(|path| !path.is_file()) {
            Some(path) if !self.is_in_transit() => Err(SetError::Partial { path }),
            _ => Ok(()),
        }
    }

    /// The size of the set's files, including those that it shares with other sets.
    pub fn bytes(&self) -> u64 {
        self.names().flat_map(|name| self.folder.join(name).metadata()).map(|file| file.len()).sum()
    }

    /// Deletes the set's files, and then its folder unless it contains other files. The manifest is the last file to be
    /// deleted, so an interrupted deletion can be retried.
    pub fn delete(self) -> Result<(), SetError> {
        delete_files(&self.folder, self.names())
    }

    /// Like [`Self::delete`], but also for a set whose manifest is unreadable. Its folder must then contain only files
    /// that are named like a set's, because another program or a later release may have written the manifest.
    pub fn delete_at(folder: &Path) -> Result<(), SetError> {
        match Self::open(folder) {
            Ok(set) => set.delete(),
            Err(error @ SetError::NoSet { .. }) => Err(error),
            Err(error) => {
                delete_files(folder, only_set_files(folder).ok_or(error)?.iter().map(String::as_str))
            }
        }
    }

    /// Deletes this network's oldest backup sets from the folder that contains this set, until `keep` sets remain,
    /// including this one. Returns the deleted folders. Incomplete sets are not counted. Sets with more blocks than
    /// this one are never deleted, because they may contain blocks that the node has lost.
    ///
    /// If the node may have lost private values, `loss` has the times between which that happened. The sets that may
    /// have those values stay, too: the last one before that period, and all within it. So does
    /// [`Self::last_with_private_values`].
    pub fn delete_older(
        &self,
        keep: NonZeroUsize,
        loss: Option<Range<String>>,
    ) -> Result<Vec<PathBuf>, SetError> {
        let mut others = self.predecessors()?;
        let mut spared = loss.map(|loss| from_before(&loss, &others)).unwrap_or_default();
        spared.extend(self.last_with_private_values(keep)?);
        // The time only breaks ties, because a clock may have been wrong.
        others.sort_by_key(|set| Reverse(set.manifest.height));
        let delete = |set: Self| {
            let folder = set.folder.clone();
            set.delete().map(|()| folder)
        };
        let excess = others.into_iter().skip(keep.get() - 1).rev();
        excess.filter(|set| !spared.contains(&set.folder)).map(delete).collect()
    }

    /// The folder of the newest set with private values, if none of the newest `keep` sets contains any. A set
    /// without private values cannot replace that one.
    pub fn last_with_private_values(&self, keep: NonZeroUsize) -> Result<Option<PathBuf>, SetError> {
        if self.manifest.private.is_some() {
            return Ok(None);
        }
        let mut others = self.predecessors()?;
        others.sort_by_key(|set| Reverse(set.manifest.height));
        let newest = others.into_iter().enumerate().find(|(_, set)| set.manifest.private.is_some());
        Ok(newest.filter(|(index, _)| *index >= keep.get() - 1).map(|(_, set)| set.folder))
    }

    /// The complete sets of this network beside this one that are not higher, newest first.
    fn predecessors(&self) -> Result<Vec<Self>, SetError> {
        let mut others = Self::beside(&self.folder)?;
        others.retain(|set| {
            set.manifest.network_id == self.manifest.network_id
                && set.manifest.height <= self.manifest.height
                && set.check_files_exist().is_ok()
        });
        Ok(others)
    }
}

/// Deletes these files, then the manifest, and then the folder unless it contains other files.
fn delete_files<'a>(folder: &Path, names: impl Iterator<Item = &'a str>) -> Result<(), SetError> {
    // Strip any trailing slash. Otherwise the check would follow a symbolic link.
    if folder.components().as_path().is_symlink() {
        return Err(SetError::Symlink { path: folder.to_owned() });
    }
    let folder = folder.canonicalize().map_err(SetError::io(folder, "reading"))?;
    for path in names.map(|name| folder.join(name)).chain([Manifest::path(&folder)]) {
        unless_missing(fs::remove_file(&path)).map_err(SetError::io(&path, "deleting"))?;
    }
    match fs::remove_dir(&folder) {
        Err(error) if error.kind() == ErrorKind::DirectoryNotEmpty => Ok(()),
        removed => removed.map_err(SetError::io(&folder, "deleting")),
    }
}

/// The names of the files beside the manifest. `None` if there are none, or if one is not named like a set's file.
fn only_set_files(folder: &Path) -> Option<Vec<String>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).ok()? {
        let entry = entry.ok().filter(|entry| !entry.path().is_dir())?;
        if entry.path() != Manifest::path(folder) {
            names.push(entry.file_name().into_string().ok()?);
        }
    }
    let is_of_set = |name: &String| {
        name == StoredSet::CONFIGURATION
            || [".lmdb.dump", ".lmdb.dump.gz", ".run"].iter().any(|ending| name.ends_with(ending))
    };
    (!names.is_empty() && names.iter().all(is_of_set)).then_some(names)
}

/// The folders of the sets that may have private values which were lost in this period. `sets` are newest first.
fn from_before(loss: &Range<String>, sets: &[StoredSet]) -> Vec<PathBuf> {
    let with_values = || sets.iter().filter(|set| set.manifest.private.is_some());
    // Of several within one second, this is the first.
    let whole =
        with_values().filter(|set| set.manifest.time <= loss.start).max_by_key(|set| &set.manifest.time);
    let within = with_values().filter(|set| loss.contains(&set.manifest.time));
    within.chain(whole).map(|set| set.folder.clone()).collect()
}
