//! Atomic writes of files and folders. Each is written under a temporary name, synced and renamed, so a crash leaves
//! either the complete new version or what was there before. Also keeps files and folders from other users.

use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, ErrorKind, Write};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use ledger_types::hash::sha256;
use rustix::fs::{Mode, OFlags, openat};
use rustix::io::Errno;

/// The mode of the files of backups, archives and snapshots. Their folder decides whether a group reaches them.
pub const GROUP_READABLE: u32 = 0o640;
const OTHERS: u32 = 0o007;
const SETGID: u32 = 0o2000;

/// A new file, written as `TARGET.tmp`. It is removed on drop unless it was published.
pub struct TempFile {
    file: File,
    path: PathBuf,
    target: PathBuf,
}

impl TempFile {
    /// Creates the file with the permissions `mode`, masked by the umask. First removes any temporary file left by a
    /// killed process.
    pub fn create(target: &Path, mode: u32) -> io::Result<Self> {
        let path = temp_path(target);
        unless_missing(fs::remove_file(&path))?;
        let file = OpenOptions::new().write(true).create_new(true).mode(mode).open(&path)?;
        Ok(Self { file, path, target: target.to_owned() })
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Change the owner only through this descriptor: the folder's owner can replace the path with a link.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// Sets the permissions, whatever the umask is.
    pub fn set_mode(&self, mode: u32) -> io::Result<()> {
        self.file.set_permissions(Permissions::from_mode(mode))
    }

    /// Syncs what has been written so far.
    pub fn sync(&self) -> io::Result<()> {
        self.file.sync_data()
    }

    /// Syncs the file and renames it to the target, replacing any existing file.
    pub fn publish(self) -> io::Result<()> {
        self.file.sync_all()?;
        rename(&self.path, &self.target)
    }
}

impl Write for TempFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.file.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.file.flush()
    }
}

impl Drop for TempFile {
    fn drop(&mut self) {
        // If the file was published, there is nothing left to remove.
        let _ = fs::remove_file(&self.path);
    }
}

/// A folder of unfinished files. It is removed on drop unless it was published.
pub struct TempFolder(PathBuf);

impl TempFolder {
    /// Creates an empty folder that only its owner can use, and its parents if needed. First removes any folder left
    /// there by a killed process.
    pub fn create(path: &Path) -> io::Result<Self> {
        Self::create_with_mode(path, 0o700)
    }

    /// Like [`Self::create`], for a backup set. The group may read the folder if the parent is set up for that group:
    /// the group can read the parent, which is closed to other users or has the setgid bit.
    pub fn create_for_backup(path: &Path) -> io::Result<Self> {
        let parent = parent_of(path).metadata().map_or(0, |parent| parent.mode());
        let is_for_group = parent & OTHERS == 0 || parent & SETGID != 0;
        Self::create_with_mode(path, if is_for_group { 0o700 | (parent & 0o050) } else { 0o700 })
    }

    fn create_with_mode(path: &Path, mode: u32) -> io::Result<Self> {
        unless_missing(fs::remove_dir_all(path))?;
        create_folder(path, mode)?;
        Ok(Self(path.to_owned()))
    }

    pub fn path(&self) -> &Path {
        &self.0
    }

    /// Renames the folder to `target`. The folder's files must already be synced. If `target` exists, it must be an
    /// empty folder.
    pub fn publish(self, target: &Path) -> io::Result<()> {
        sync_folder(&self.0)?;
        rename(&self.0, target)
    }
}

impl Drop for TempFolder {
    fn drop(&mut self) {
        // If the folder was published, there is nothing left to remove.
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// Creates a folder that only its owner can use, unless it exists. Missing parents get the usual permissions.
pub fn create_private_folder(path: &Path) -> io::Result<()> {
    create_folder(path, 0o700)
}

fn create_folder(path: &Path, mode: u32) -> io::Result<()> {
    if let Some(parent) = path.parent()
        && !parent.exists()
    {
        fs::create_dir_all(parent)?;
    }
    DirBuilder::new().recursive(true).mode(mode).create(path)
}

/// Takes all permissions for a file or a folder from its group and from other users.
pub fn restrict_to_owner(path: &Path) -> io::Result<()> {
    remove_permissions(path, 0o077)
}

/// Takes all permissions for a file or a folder from the users outside its group.
pub fn restrict_to_group(path: &Path) -> io::Result<()> {
    remove_permissions(path, OTHERS)
}

fn remove_permissions(path: &Path, bits: u32) -> io::Result<()> {
    // Nothing is opened needlessly: closing a file releases this process's `fcntl` locks on it.
    let found = path.metadata()?;
    if found.mode() & bits == 0 || !(found.is_file() || found.is_dir()) {
        return Ok(());
    }
    let file = open_to_change_mode(path)?;
    file.set_permissions(Permissions::from_mode(file.metadata()?.mode() & 0o7777 & !bits))
}

/// The owner of a folder decides where its symbolic links lead. So in another user's folder, root follows a link only to
/// what that user owns.
fn open_to_change_mode(path: &Path) -> io::Result<File> {
    let flags = OFlags::RDONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    if !rustix::process::geteuid().is_root() {
        return Ok(File::from(rustix::fs::open(path, flags, Mode::empty())?));
    }
    let folder = File::open(parent_of(path))?;
    let name = path.file_name().ok_or(ErrorKind::InvalidInput)?;
    match openat(&folder, name, flags | OFlags::NOFOLLOW, Mode::empty()) {
        Err(Errno::LOOP) => {}
        opened => return Ok(File::from(opened?)),
    }
    let target = File::from(openat(&folder, name, flags, Mode::empty())?);
    let owner = folder.metadata()?.uid();
    if owner != 0 && target.metadata()?.uid() != owner {
        return Err(io::Error::other("a symbolic link leads to another user's file"));
    }
    Ok(target)
}

/// The parent of a bare file name is the current folder.
fn parent_of(path: &Path) -> &Path {
    match path.parent() {
        Some(parent) if !parent.as_os_str().is_empty() => parent,
        _ => Path::new("."),
    }
}

/// Identifies a file by its inode and creation time. The id survives a rename, and a file-level copy gets a different one.
/// A block-level copy, such as a disk snapshot or a cloned volume, keeps the id and cannot be detected this way.
pub fn file_id(path: &Path) -> io::Result<[u8; 8]> {
    let metadata = fs::metadata(path)?;
    // The creation time is included because a copy on another machine may have the same inode by chance. If the file
    // system does not record creation times, such a copy goes undetected.
    let created = metadata.created().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let nanoseconds = created.map_or(0, |time| time.as_nanos());
    let hash = sha256(&[&metadata.ino().to_be_bytes(), &nanoseconds.to_be_bytes()]);
    Ok(std::array::from_fn(|index| hash.0[index]))
}

/// The path `TARGET.tmp`. It is in the target's folder, because a rename cannot cross file systems.
pub(crate) fn temp_path(target: &Path) -> PathBuf {
    let mut name = target.file_name().unwrap_or_default().to_owned();
    name.push(".tmp");
    target.with_file_name(name)
}

/// Renames a file or a folder durably.
pub(crate) fn rename(from: &Path, to: &Path) -> io::Result<()> {
    fs::rename(from, to)?;
    sync_folder(to.parent().unwrap_or(to))
}

/// Syncs a folder, making its directory entries durable.
pub fn sync_folder(folder: &Path) -> io::Result<()> {
    // The parent of a bare file name is an empty path.
    let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
    File::open(folder)?.sync_all()
}

/// Treats "not found" as a successful removal.
pub fn unless_missing(removed: io::Result<()>) -> io::Result<()> {
    match removed {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        removed => removed,
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Write as _;
    use std::os::unix::fs::PermissionsExt as _;
    use std::path::{Path, PathBuf};

    use super::{TempFile, TempFolder, temp_path};

    fn names(folder: &Path) -> Vec<String> {
        let names = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name());
        let mut names: Vec<_> = names.map(|name| name.into_string().unwrap()).collect();
        names.sort();
        names
    }

    #[test]
    fn a_file_is_replaced_only_when_the_new_one_is_published() {
        let folder = tempfile::tempdir().unwrap();
        let target = folder.path().join("key.priv");
        fs::write(&target, "old").unwrap();
        fs::write(folder.path().join("key.priv.tmp"), "of a killed process").unwrap();

        let mut file = TempFile::create(&target, 0o600).unwrap();
        file.write_all(b"unfinished").unwrap();
        assert_eq!(fs::read(&target).unwrap(), b"old");
        drop(file);
        assert_eq!(names(folder.path()), ["key.priv"]);

        let mut file = TempFile::create(&target, 0o600).unwrap();
        file.write_all(b"new").unwrap();
        file.publish().unwrap();
        assert_eq!(fs::read(&target).unwrap(), b"new");
        assert_eq!(fs::metadata(&target).unwrap().permissions().mode() & 0o777, 0o600);
        assert_eq!(names(folder.path()), ["key.priv"]);
    }

    #[test]
    fn a_folder_appears_only_when_it_is_published() {
        let place = tempfile::tempdir().unwrap();
        let temp = place.path().join("set.tmp");
        let target = place.path().join("set");
        let fill = |name: &str| {
            let folder = TempFolder::create(&temp).unwrap();
            fs::write(folder.path().join(name), "").unwrap();
            folder
        };
        drop(fill("first"));
        assert!(names(place.path()).is_empty());

        fs::create_dir(&temp).unwrap();
        fs::write(temp.join("rest"), "of a killed process").unwrap();
        fill("second").publish(&target).unwrap();
        assert_eq!(
            (names(place.path()), names(&target)),
            (vec!["set".to_owned()], vec!["second".to_owned()])
        );
        assert!(fill("third").publish(&target).is_err(), "publishing over a non-empty folder must fail");
        assert_eq!(
            (names(place.path()), names(&target)),
            (vec!["set".to_owned()], vec!["second".to_owned()])
        );
    }

    #[test]
    fn temporary_names_are_beside_their_targets() {
        for (target, expected) in [("key", "key.tmp"), ("a/b.c", "a/b.c.tmp"), ("/x/set/", "/x/set.tmp")] {
            assert_eq!(temp_path(Path::new(target)), PathBuf::from(expected));
        }
    }

    #[test]
    fn a_bare_file_name_is_in_the_current_folder() {
        // Creating the file would write into the source folder. Tests of the command line do it in their own folders.
        let synced = super::sync_folder(Path::new("bare").parent().unwrap());
        assert!(synced.is_ok(), "{synced:?}");
    }
}
