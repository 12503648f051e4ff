//! Other processes, as Linux shows them in `/proc`. This compiles on other systems, too, but finds nothing there.

use std::path::{Path, PathBuf};

use procfs_core::FromRead as _;
use procfs_core::process::{Io, Stat, Status};

/// `None` once the process has exited, even if its parent has not yet noticed.
pub fn stat(pid: i32) -> Option<Stat> {
    Stat::from_file(entry(pid, "stat")).ok().filter(|stat| stat.state != 'Z')
}

pub fn status(pid: i32) -> Option<Status> {
    Status::from_file(entry(pid, "status")).ok()
}

pub fn io(pid: i32) -> Option<Io> {
    Io::from_file(entry(pid, "io")).ok()
}

pub fn main_thread_io(pid: i32) -> Option<Io> {
    Io::from_file(entry(pid, &format!("task/{pid}/io"))).ok()
}

pub fn open_files(pid: i32) -> usize {
    entry(pid, "fd").read_dir().expect("listing the process's open files").count()
}

pub fn children(parent: i32) -> impl Iterator<Item = Stat> {
    stats_in(Path::new("/proc")).filter(move |stat| stat.ppid == parent)
}

/// Leaves out a thread that exits while they are listed.
pub fn threads(pid: i32) -> impl Iterator<Item = Stat> {
    stats_in(&entry(pid, "task"))
}

pub(crate) fn entry(pid: i32, name: &str) -> PathBuf {
    format!("/proc/{pid}/{name}").into()
}

fn stats_in(folder: &Path) -> impl Iterator<Item = Stat> + use<> {
    let entries = folder.read_dir().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let numbered = entries.flatten().filter(|it| it.file_name().to_string_lossy().parse::<i32>().is_ok());
    numbered.flat_map(|it| Stat::from_file(it.path().join("stat")))
}
