//! Detects file systems that are unsuitable for a data folder. LMDB's locks and memory map require a local file system
//! (lmdb.h, "Restrictions").

use std::path::Path;

/// Network file systems, by the magic number that statfs reports (statfs(2), linux/magic.h).
const REMOTE: [(u32, &str); 10] = [
    (0x0000_6969, "NFS"),
    (0x0000_517b, "SMB"),
    (0xff53_4d42, "CIFS"),
    (0xfe53_4d42, "SMB"),
    (0x00c3_6400, "Ceph"),
    (0x5346_414f, "AFS"),
    (0x6b41_4653, "AFS"),
    (0x7461_636f, "OCFS2"),
    (0x7375_7245, "Coda"),
    (0x0bd0_0bd0, "Lustre"),
];
/// The magic number of FUSE, shared by all userspace file systems. Some of them are remote, such as sshfs and
/// GlusterFS; others are local.
const FUSE: u32 = 0x6573_5546;
/// Docker Desktop and WSL share the folders of the same machine with this protocol.
const PLAN_9: u32 = 0x0102_1997;
const TMPFS: u32 = 0x0102_1994;

/// The kind of file system that a folder is on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileSystemKind {
    /// A local disk, or a file system of unknown type.
    Disk,
    Remote(&'static str),
    /// A file system whose files may be on this machine or on another one.
    PossiblyRemote(&'static str),
    /// An in-memory file system (tmpfs).
    Memory,
}

impl FileSystemKind {
    pub fn of(folder: &Path) -> Self {
        // The type of `f_type` depends on the platform. Its low 32 bits hold the magic number.
        rustix::fs::statfs(folder).map_or(Self::Disk, |found| Self::by_number(found.f_type as u32))
    }

    fn by_number(number: u32) -> Self {
        match (REMOTE.iter().find(|(known, _)| *known == number), number) {
            (Some((_, name)), _) => Self::Remote(name),
            (None, FUSE) => Self::PossiblyRemote("FUSE"),
            (None, PLAN_9) => Self::PossiblyRemote("9p"),
            (None, TMPFS) => Self::Memory,
            (None, _) => Self::Disk,
        }
    }

    /// Describes the problem, if any, with keeping a data folder on this file system.
    pub fn trouble(self, data: &Path) -> Option<String> {
        let data = data.display();
        match self {
            Self::Disk => None,
            Self::Remote(name) => Some(format!(
                "{data} is on a network file system ({name}), which can damage the node's files"
            )),
            Self::PossiblyRemote(name) => Some(format!(
                "{data} is on a {name} file system: if its files are on another machine, as with sshfs or GlusterFS, \
                 the node's files can be damaged"
            )),
            Self::Memory => {
                Some(format!("{data} is in memory (tmpfs): its files are lost when the machine restarts"))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::FileSystemKind;

    #[test]
    fn file_systems_are_recognised_by_their_magic_numbers() {
        for (number, name) in [(0x6969, "NFS"), (0x00c3_6400, "Ceph"), (0x517b, "SMB")] {
            assert_eq!(FileSystemKind::by_number(number), FileSystemKind::Remote(name));
        }
        for (number, name) in [(0x6573_5546, "FUSE"), (0x0102_1997, "9p")] {
            assert_eq!(FileSystemKind::by_number(number), FileSystemKind::PossiblyRemote(name));
        }
        // ext4, xfs, btrfs, overlayfs, zfs.
        for number in [0xef53, 0x5846_5342, 0x9123_683e, 0x794c_7630, 0x2fc1_2fc1] {
            assert_eq!(FileSystemKind::by_number(number), FileSystemKind::Disk);
        }
        assert_eq!(
            FileSystemKind::of("/proc/self/nowhere".as_ref()),
            FileSystemKind::Disk,
            "an unknown file system should count as a disk"
        );
        if std::path::Path::new("/dev/shm").is_dir() {
            assert_eq!(FileSystemKind::of("/dev/shm".as_ref()), FileSystemKind::Memory);
        }
    }
}
