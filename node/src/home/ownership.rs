//! Finds the files in a node's folder that belong to another user, and gives them back. Tools that root runs leave them.
//! dgt's own commands give back what they create.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use ledger::store::{FileName, sees_all_locks};
use rustix::fs::{Access, Mode, OFlags, access, openat};

use crate::home::volume::group_of_volume;

/// A folder that `mkfs` creates in a new file system. It does not belong to the node.
const OF_THE_DISK: &str = "lost+found";
const EVERYBODY_READS: u32 = 0o004;
/// More levels than a command creates below a new folder.
const NEW_LEVELS: u8 = 8;
/// File systems round the times of files, and take them from a coarse clock.
const TIME_ROUNDING: Duration = Duration::from_secs(2);

/// A node's folder, and the user and group that own it.
#[derive(Clone, Copy, Debug)]
pub struct Ownership<'a> {
    pub(super) home: &'a Path,
    pub user: u32,
    pub group: u32,
}

/// A file or folder, but not a symbolic link.
#[derive(Debug)]
pub struct Part {
    pub path: PathBuf,
    pub found: Metadata,
    area: Area,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Area {
    Data,
    Keys,
    /// The node runs without writing here.
    Other,
}

impl Ownership<'_> {
    /// What is in the folder, as far as this user can see. Links are followed only to `data`, `keys` and the stores.
    pub fn parts(&self) -> Vec<Part> {
        let mut parts = Vec::new();
        collect(self.home, 0, Area::Other, &mut parts);
        for path in entries(self.home) {
            let (depth, area) = match path.file_name().and_then(|name| name.to_str()) {
                Some("data") => (3, Area::Data),
                Some("keys") => (1, Area::Keys),
                Some("backup") => (2, Area::Other),
                _ => (1, Area::Other),
            };
            let target = target_of(&path).filter(|_| area != Area::Other);
            collect(target.as_ref().unwrap_or(&path), depth, area, &mut parts);
        }
        for link in entries(&self.home.join("data")) {
            let Some(target) = target_of(&link).filter(|_| link.extension().is_some_and(|it| it == "lmdb"))
            else {
                continue;
            };
            // A closed file may be in somebody's archive.
            let name = link.file_name().and_then(|name| FileName::parse(name.to_str()?));
            let is_closed = name.is_some_and(|name| link.with_file_name(name.next().to_string()).exists());
            collect(&target, 0, if is_closed { Area::Other } else { Area::Data }, &mut parts);
            let mut table = target.into_os_string();
            table.push("-lock");
            collect(table.as_ref(), 0, Area::Data, &mut parts);
        }
        parts
    }

    /// Whether root lends this mount point to the node's group. In a pod, nobody could change that.
    pub fn is_own_volume(&self, folder: &Path) -> bool {
        group_of_volume(folder) == Some(self.group)
    }

    fn is_foreign(&self, part: &Part) -> bool {
        let is_own = part.found.uid() == self.user || self.is_own_volume(&part.path);
        !is_own && (part.area != Area::Other || part.found.mode() & EVERYBODY_READS == 0)
    }

    /// The parts of other users, except for the lock files that the node takes over by itself.
    pub fn foreign(&self) -> Vec<Part> {
        let is_taken_over = |part: &Part| {
            let name = part.path.to_string_lossy();
            (name.ends_with("-lock") || name.ends_with(".lock"))
                && (part.found.mode() & EVERYBODY_READS != 0 || sees_all_locks())
        };
        self.parts().into_iter().filter(|part| self.is_foreign(part) && !is_taken_over(part)).collect()
    }

    /// The first foreign part of `data` or `keys` that this process cannot use.
    pub(crate) fn first_unusable(&self) -> Option<PathBuf> {
        let is_unusable = |part: &Part| match part.area {
            Area::Data => access(&part.path, Access::READ_OK | Access::WRITE_OK).is_err(),
            Area::Keys => access(&part.path, Access::READ_OK).is_err(),
            Area::Other => false,
        };
        self.foreign().into_iter().find(is_unusable).map(|part| part.path)
    }

    /// How root gives everything to the node's user.
    pub fn fix(&self) -> String {
        let Self { user, group, .. } = self;
        let home = self.home.display();
        // The image has no program but dgt. Compose's own containers lack the capability to change an owner.
        if !Path::new("/bin/sh").exists() {
            return format!(
                "run `docker run --rm --user 0 --volumes-from CONTAINER IMAGE doctor --fix-owners --home {home}` on \
                 the host. Replace CONTAINER and IMAGE with this node's container and image"
            );
        }
        let (mut tops, mut elsewhere) = (vec![self.home.to_owned()], None);
        for Part { path, .. } in self.foreign() {
            // The node's user decides where links lead, and root pastes this command.
            let is_in_own_folder =
                path.parent().and_then(|it| it.metadata().ok()).is_some_and(|it| it.uid() == *user);
            match tops.iter().any(|top| path.starts_with(top)) {
                true => {}
                false if is_in_own_folder => tops.push(path),
                false => elsewhere = elsewhere.or(Some(path)),
            }
        }
        let tops = Vec::from_iter(tops.iter().map(|top| shell_word(top))).join(" ");
        let command = format!("chown -R {user}:{group} {tops} && chmod -R u+rwX {tops}");
        match elsewhere {
            Some(path) => {
                format!(
                    "a symbolic link points to {path:?}. If that path belongs to the node, add the path to the \
                     following command: {command}"
                )
            }
            None => command,
        }
    }

    /// The cause and the fix, if an error's text says that a foreign part cannot be opened, and lacks them.
    pub fn explain(&self, error: &str) -> Option<String> {
        if !error.contains("ermission denied") {
            return None;
        }
        let is_named =
            |part: &Part| part.path.file_name().is_some_and(|it| error.contains(&*it.to_string_lossy()));
        // The last is the most exact: a folder comes before its files.
        let Part { path, found, .. } = self.foreign().into_iter().rfind(is_named)?;
        let fix = Some(self.fix()).filter(|fix| !error.contains(fix))?;
        Some(format!("{} belongs to user {}: {fix}", path.display(), found.uid()))
    }

    /// Does what [`Self::fix`] advises, to the parts that need it. Returns the result for each.
    pub fn give_back(&self) -> Vec<(PathBuf, io::Result<()>)> {
        let needs_it = |part: &Part| {
            self.is_foreign(part)
                || (part.found.uid() == self.user && !part.found.mode() & part.rights() != 0)
        };
        let parts = self.parts().into_iter().filter(needs_it);
        parts.map(|part| (part.path.clone(), self.give(&part))).collect()
    }

    /// Whether this process is root, and the folder belongs to another user.
    pub(crate) fn is_used_by_root(&self) -> bool {
        self.user != 0 && rustix::process::geteuid().is_root()
    }

    /// Runs a command. If root runs it, what the command has created in the folder then goes to the node's user, who
    /// could otherwise neither restore nor delete root's backup, for example.
    pub fn give_new_files_of<T>(&self, command: impl FnOnce() -> T) -> T {
        if !self.is_used_by_root() || self.links_to_foreign_store() {
            return command();
        }
        let began = SystemTime::now() - TIME_ROUNDING;
        let id_of = |found: &Metadata| (found.dev(), found.ino());
        let old: BTreeSet<_> = self.parts_of_root().iter().map(|part| id_of(&part.found)).collect();
        let result = command();
        // The node's user can move or link root's older files into view meanwhile, but cannot change their times.
        let is_new = |found: &Metadata| {
            let is_recent = found.modified().is_ok_and(|time| time >= began);
            let has_one_name = found.is_dir() || found.nlink() == 1;
            found.uid() == 0 && is_recent && has_one_name && !old.contains(&id_of(found))
        };
        let mut parts = Vec::new();
        for part in self.parts_of_root().iter().filter(|part| is_new(&part.found)) {
            collect(&part.path, NEW_LEVELS, part.area, &mut parts);
        }
        for part in parts {
            // The command has ended. `dgt doctor` reports what is left.
            if let Ok(file) = self.open(&part)
                && let Ok(found) = file.metadata()
                && is_new(&found)
            {
                // Any other group comes from a folder with the setgid bit.
                let group = if found.gid() == 0 { self.group } else { found.gid() };
                let _ = fchown(&file, Some(self.user), Some(group));
            }
        }
        result
    }

    /// The node's user must not get root's backup of a store that belongs to somebody else.
    fn links_to_foreign_store(&self) -> bool {
        self.parts().iter().any(|part| {
            let is_store = part.path.extension() == Some(OsStr::new("lmdb"));
            is_store && !part.path.starts_with(self.home) && part.found.uid() != self.user
        })
    }

    /// Root's parts, also those behind a link `backup`.
    fn parts_of_root(&self) -> Vec<Part> {
        let mut parts = self.parts();
        if let Some(target) = target_of(&self.home.join("backup")) {
            collect(&target, 1, Area::Other, &mut parts);
        }
        parts.retain(|part| part.found.uid() == 0);
        parts
    }

    fn give(&self, part: &Part) -> io::Result<()> {
        let file = self.open(part)?;
        file.set_permissions(Permissions::from_mode(file.metadata()?.mode() | part.rights()))?;
        fchown(&file, Some(self.user), Some(self.group))
    }

    /// The node's user decides where links lead, also while this runs. So it gets only what is in a folder of its own.
    fn open(&self, part: &Part) -> io::Result<File> {
        let (parent, name) =
            part.path.parent().zip(part.path.file_name()).ok_or(io::ErrorKind::InvalidInput)?;
        let folder = File::open(parent)?;
        let (opened, named) = (folder.metadata()?, parent.symlink_metadata()?);
        let is_lent =
            self.is_own_volume(parent) && (opened.dev(), opened.ino()) == (named.dev(), named.ino());
        if opened.uid() != self.user && !is_lent {
            return Err(io::Error::other(
                "its folder does not belong to the node's user, so change the owner with chown",
            ));
        }
        let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        Ok(File::from(openat(&folder, name, flags, Mode::empty())?))
    }
}

impl Part {
    /// The permissions that the node's user needs.
    fn rights(&self) -> u32 {
        match self.area {
            _ if self.found.is_dir() && self.area == Area::Other => 0o500,
            _ if self.found.is_dir() => 0o700,
            Area::Data => 0o600,
            Area::Keys | Area::Other => 0o400,
        }
    }
}

/// Adds `path`, and then what is up to `depth` levels below it.
fn collect(path: &Path, depth: u8, area: Area, parts: &mut Vec<Part>) {
    let Ok(found) = path.symlink_metadata() else { return };
    let is_folder = found.is_dir();
    if is_folder || found.is_file() {
        parts.push(Part { path: path.to_owned(), found, area });
    }
    if is_folder && depth > 0 {
        entries(path).iter().for_each(|entry| collect(entry, depth - 1, area, parts));
    }
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten();
    let mut paths = Vec::from_iter(entries.filter(|it| it.file_name() != OF_THE_DISK).map(|it| it.path()));
    paths.sort_unstable();
    paths
}

fn target_of(link: &Path) -> Option<PathBuf> {
    link.is_symlink().then(|| link.canonicalize().ok()).flatten()
}

fn shell_word(path: &Path) -> String {
    let text = path.to_string_lossy();
    match text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_./".contains(&byte)) {
        true => text.into_owned(),
        false => format!("'{}'", text.replace('\'', r"'\''")),
    }
}
