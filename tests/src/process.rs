//! Other processes, as the kernel shows them.

pub use procfs::process::Process;
use procfs::process::{Stat, all_processes};

/// `None` once the process has exited, even if its parent has not yet noticed.
pub fn stat(pid: i32) -> Option<Stat> {
    Process::new(pid).and_then(|it| it.stat()).ok().filter(|stat| stat.state != 'Z')
}

pub fn children(parent: i32) -> impl Iterator<Item = Stat> {
    let all = all_processes().expect("listing processes").flat_map(|it| it?.stat());
    all.filter(move |stat| stat.ppid == parent)
}

/// Leaves out a thread that exits while they are listed.
pub fn threads(pid: i32) -> impl Iterator<Item = Stat> {
    let tasks = Process::new(pid).and_then(|it| it.tasks()).expect("listing the process's threads");
    tasks.flat_map(|task| task?.stat())
}
