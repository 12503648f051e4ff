//! Counts and limits the disk requests of a control group.

use std::path::{Path, PathBuf};

use super::ControlGroup;

/// The limits of a general-purpose cloud disk, for reads and for writes.
const REQUESTS_PER_SECOND: u64 = 3_000;
const BYTES_PER_SECOND: u64 = 125_000_000;

/// What the processes of a group have asked of a disk. With cgroup v1, writes that no process waits for are missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskUse {
    pub requests: u64,
    pub read_bytes: u64,
    pub written_bytes: u64,
}

impl DiskUse {
    #[must_use]
    pub fn since(self, before: Self) -> Self {
        Self {
            requests: self.requests - before.requests,
            read_bytes: self.read_bytes - before.read_bytes,
            written_bytes: self.written_bytes - before.written_bytes,
        }
    }
}

/// A group whose use of one disk is counted.
#[derive(Debug)]
pub struct DiskGroup {
    pub group: ControlGroup,
    /// The folder with the disk's limits.
    folder: PathBuf,
    /// `MAJOR:MINOR`.
    device: String,
}

impl DiskGroup {
    /// Watches the disk that has `path`. It has no limit yet.
    pub fn new(mut group: ControlGroup, path: &Path) -> Self {
        let hierarchy = if Path::new("/sys/fs/cgroup/blkio").exists() { "blkio/" } else { "" };
        let folder = group.join(hierarchy).expect("this needs the permission to create a control group");
        let watched = Self { group, folder, device: disk_of(path) };
        // A disk is counted only once it has a rule.
        watched.limit(1_000 * REQUESTS_PER_SECOND, 1_000 * BYTES_PER_SECOND);
        watched
    }

    pub fn limit_like_cloud_disk(&self) {
        self.limit(REQUESTS_PER_SECOND, BYTES_PER_SECOND);
    }

    fn limit(&self, requests: u64, bytes: u64) {
        let rules = match self.is_unified() {
            true => vec![("io.max", format!("riops={requests} wiops={requests} rbps={bytes} wbps={bytes}"))],
            false => vec![
                ("blkio.throttle.read_iops_device", requests.to_string()),
                ("blkio.throttle.write_iops_device", requests.to_string()),
                ("blkio.throttle.read_bps_device", bytes.to_string()),
                ("blkio.throttle.write_bps_device", bytes.to_string()),
            ],
        };
        for (file, rule) in rules {
            std::fs::write(self.folder.join(file), format!("{} {rule}", self.device)).expect(file);
        }
    }

    fn is_unified(&self) -> bool {
        self.folder.join("io.max").exists()
    }

    pub fn used(&self) -> DiskUse {
        let [reads, writes, read_bytes, written_bytes] = match self.is_unified() {
            true => ["rios=", "wios=", "rbytes=", "wbytes="].map(|name| self.count("io.stat", name)),
            false => [
                ("serviced", "Read "),
                ("serviced", "Write "),
                ("service_bytes", "Read "),
                ("service_bytes", "Write "),
            ]
            .map(|(file, name)| self.count(&format!("blkio.throttle.io_{file}"), name)),
        };
        DiskUse { requests: reads + writes, read_bytes, written_bytes }
    }

    /// The number behind `name` in one of this disk's lines of a file.
    fn count(&self, file: &str, name: &str) -> u64 {
        let text = std::fs::read_to_string(self.folder.join(file)).expect(file);
        let lines = text.lines().filter(|line| line.split(' ').next() == Some(&self.device));
        let mut found = lines.filter_map(|line| line.split_once(&format!(" {name}"))?.1.split(' ').next());
        found.next().map_or(0, |number| number.parse().expect("a number"))
    }
}

/// Limits apply to whole disks, not to partitions.
fn disk_of(path: &Path) -> String {
    let device = rustix::fs::stat(path).expect("reading the folder's metadata").st_dev;
    let entry = format!("/sys/dev/block/{}:{}", rustix::fs::major(device), rustix::fs::minor(device));
    let file = if Path::new(&entry).join("partition").exists() { "../dev" } else { "dev" };
    let number = std::fs::read_to_string(Path::new(&entry).join(file));
    number.unwrap_or_else(|error| panic!("{} is not on a disk: {error}", path.display())).trim().to_owned()
}
