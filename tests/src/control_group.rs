//! Runs a node in a control group (cgroup), with resource limits like those of a Docker container.

mod disk;

use std::ffi::OsString;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};

pub use disk::{DiskGroup, DiskUse};

#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The memory limit. The page cache of the node's files counts towards it.
    pub memory_bytes: u64,
    /// The CPU quota, as a number of processors. `None` for no limit.
    pub processors: Option<u32>,
}

/// A new control group that is removed on drop. Its processes must exit before it is dropped.
#[derive(Debug)]
pub struct ControlGroup {
    name: String,
    /// The group's folder in each cgroup hierarchy.
    folders: Vec<PathBuf>,
}

impl ControlGroup {
    pub fn new(limits: Limits) -> Self {
        crate::tools::require_root();
        const PERIOD_US: u32 = 100_000;
        let memory = limits.memory_bytes.to_string();
        let time = limits.processors.map(|processors| processors * PERIOD_US);
        let unified = time.map(|time| ("cpu.max", format!("{time} {PERIOD_US}")));
        let older = time.map(|time| ("cpu/", "cpu.cfs_quota_us", time.to_string()));
        let unified = [("memory.max", memory.clone())].into_iter().chain(unified);
        let kinds: [Vec<_>; 2] = [
            [("memory/", "memory.limit_in_bytes", memory)].into_iter().chain(older).collect(),
            unified.map(|(file, limit)| ("", file, limit)).collect(),
        ];
        let group = kinds.into_iter().find_map(|limits| Self::with(&limits));
        group.expect("this test needs the permission to create a control group")
    }

    fn with(limits: &[(&str, &str, String)]) -> Option<Self> {
        static GROUPS: AtomicU64 = AtomicU64::new(0);
        let name = format!("dgt-test-{}-{}", std::process::id(), GROUPS.fetch_add(1, Ordering::Relaxed));
        let mut group = Self { name, folders: Vec::new() };
        for (hierarchy, file, limit) in limits {
            std::fs::write(group.join(hierarchy)?.join(file), limit).ok()?;
        }
        Some(group)
    }

    /// The group's folder in a hierarchy, which is created if it is missing.
    fn join(&mut self, hierarchy: &str) -> Option<PathBuf> {
        let folder = PathBuf::from("/sys/fs/cgroup").join(format!("{hierarchy}{}", self.name));
        if !self.folders.contains(&folder) {
            std::fs::create_dir(&folder).ok()?;
            self.folders.push(folder.clone());
        }
        Some(folder)
    }

    /// Evicts the files that the group has in the page cache, also those that its processes have mapped.
    pub fn evict_files(&self) {
        for folder in &self.folders {
            // Only one of the two exists, and it fails if less can be freed.
            let _ = std::fs::write(folder.join("memory.force_empty"), "0");
            let _ = std::fs::write(folder.join("memory.reclaim"), "1T");
        }
    }

    /// The command line that runs a program in this group.
    pub fn wrapper(&self) -> Vec<OsString> {
        let enter = |folder: &PathBuf| format!("echo $$ > {}/cgroup.procs && ", folder.display());
        let enter: String = self.folders.iter().map(enter).collect();
        ["sh", "-c", &format!("{enter}exec \"$@\""), "sh"].map(OsString::from).to_vec()
    }
}

impl Drop for ControlGroup {
    fn drop(&mut self) {
        for folder in &self.folders {
            let _ = std::fs::remove_dir(folder);
        }
    }
}
