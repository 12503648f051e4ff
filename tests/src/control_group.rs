//! Runs a node in a control group (cgroup), with resource limits like those of a Docker container.

use std::ffi::OsString;
use std::path::PathBuf;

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
        let mut group = Self { folders: Vec::new() };
        for (hierarchy, file, limit) in limits {
            let name = format!("{hierarchy}dgt-test-{}", std::process::id());
            let folder = PathBuf::from("/sys/fs/cgroup").join(name);
            if !group.folders.contains(&folder) {
                std::fs::create_dir(&folder).ok()?;
                group.folders.push(folder.clone());
            }
            std::fs::write(folder.join(file), limit).ok()?;
        }
        Some(group)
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
