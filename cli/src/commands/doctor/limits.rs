//! Checks the per-process resource limits: open files, file sizes, address space, memory and threads.

use ledger::memory::{PROCESS_BYTES, limit_bytes};
use ledger::store::FileName;
use ledger::{ids, index_bytes};
use parking_lot::Mutex;
use procfs_core::FromRead as _;
use procfs_core::process::{Limit, LimitValue, Limits};
use rustix::process::{Pid, Resource, getrlimit};

use super::report::Finding;
use dgt::config::Settings;
use dgt::home::Home;

/// The minimum number of file descriptors that a node needs with no clients connected. They cover the ledger, the
/// listening sockets and links to a few peers.
const LEAST_FILES: u64 = 64;
/// The number of file descriptors that a node needs for the ledger, links and logs, that is, for everything except
/// client connections.
const OTHER_FILES: u64 = 256;
/// The file descriptors that a node keeps open for each closed pair and its filter files. After a restart it needs half
/// as many.
const FILES_PER_PAIR: u64 = 8;
/// The number of threads that a node starts regardless of the processor count. Per-processor threads are counted
/// separately.
const OTHER_THREADS: usize = 16;

/// Checks the limits on open files, file size and address space. Uses the node's limits if it is running, and this
/// process's limits otherwise.
pub(super) fn limits(home: &Home, settings: &Settings, running: Option<Pid>) -> Vec<Finding> {
    let limit = |resource, field: fn(Limits) -> Limit| match running {
        None => getrlimit(resource).current,
        Some(pid) => match field(Limits::from_file(format!("/proc/{pid}/limits")).ok()?).soft_limit {
            LimitValue::Value(limit) => Some(limit),
            LimitValue::Unlimited => None,
        },
    };
    let mut findings = Vec::new();
    let closed_pairs = FileName::pairs_in(&home.data()).saturating_sub(1) as u64;
    let clients = settings.limits.connections as u64 * (1 + u64::from(settings.component.is_some()));
    let needed = clients + OTHER_FILES + closed_pairs * FILES_PER_PAIR;
    if let Some(limit) = limit(Resource::Nofile, |it| it.max_open_files).filter(|limit| *limit < needed) {
        let what =
            format!("the limit on open files is {limit}, but {needed} are needed with {clients} clients");
        let fix = format!(
            "set LimitNOFILE={needed} in the systemd unit, or run `ulimit -n {needed}` before `dgt start`"
        );
        findings.push(match limit < LEAST_FILES {
            true => Finding::error(format!("{what}: the node may not even start"), fix),
            false => Finding::warning(what, fix),
        });
    }
    for (limit, what, fix) in [
        (
            limit(Resource::Fsize, |it| it.max_file_size),
            "the file size limit is {} MiB: the system kills the node when a file exceeds it",
            "set LimitFSIZE=infinity in the systemd unit, or run `ulimit -f unlimited` before `dgt start`",
        ),
        (
            limit(Resource::As, |it| it.max_address_space),
            "the address space limit is {} MiB: the total size of the node's files cannot exceed it",
            "set LimitAS=infinity in the systemd unit, or run `ulimit -v unlimited` before `dgt start`",
        ),
    ] {
        if let Some(limit) = limit {
            findings.push(Finding::warning(what.replace("{}", &limit.div_ceil(1 << 20).to_string()), fix));
        }
    }
    findings
}

/// Checks that there is enough memory for a ledger of this size.
pub(super) fn memory(home: &Home) -> Vec<Finding> {
    let data = home.data();
    let bytes = |path| std::fs::metadata(path).map_or(0, |file| file.len());
    let filters =
        FileName::all_in(&data).unwrap_or_default().into_iter().map(|name| bytes(name.filter_in(&data)));
    let segments =
        std::fs::read_dir(data.join(ids::FOLDER)).into_iter().flatten().flatten().map(|it| it.path());
    let of_segments = segments.filter(|path| path.extension().is_some_and(|it| it == "filter")).map(bytes);
    let wanted = PROCESS_BYTES + index_bytes(&data) + filters.chain(of_segments).sum::<u64>();
    limit_bytes().and_then(|limit| too_little_memory(limit, wanted)).into_iter().collect()
}

fn too_little_memory(limit: u64, wanted: u64) -> Option<Finding> {
    (limit < wanted).then(|| {
        let limit = limit >> 20;
        let wanted = wanted.div_ceil(1 << 20);
        let what = format!(
            "{limit} MiB of memory are available, but a ledger of this size needs {wanted} MiB. The node will read \
             from its disk more often, and be slower"
        );
        let fix = format!(
            "provide at least {wanted} MiB: raise MemoryMax= in the systemd unit or DGT_MEMORY of a Compose \
             project, or add memory to the machine"
        );
        Finding::warning(what, fix)
    })
}

/// Checks that a node could start all its threads. Several system limits apply, so the simplest test is to start that
/// many threads.
pub(super) fn threads() -> Vec<Finding> {
    let needed = OTHER_THREADS + 3 * std::thread::available_parallelism().map_or(1, usize::from);
    let started = start_threads(needed);
    let finding = (started < needed).then(|| {
        let what = format!("only {started} threads can be started, but a node needs {needed}");
        let fix = "raise TasksMax= in the systemd unit, the Docker container's pids_limit, or `ulimit -u`";
        Finding::error(what, fix)
    });
    finding.into_iter().collect()
}

/// Starts up to `count` concurrent threads, lets them exit, and returns how many could be started.
fn start_threads(count: usize) -> usize {
    let gate = Mutex::new(());
    std::thread::scope(|scope| {
        let _closed = gate.lock();
        let start = |_: &usize| std::thread::Builder::new().spawn_scoped(scope, || drop(gate.lock())).is_ok();
        (0..count).take_while(start).count()
    })
}

#[cfg(test)]
mod tests {
    use super::{start_threads, too_little_memory};

    #[test]
    fn too_little_memory_for_the_ledger_is_reported() {
        assert_eq!(too_little_memory(2 << 30, 2 << 30), None);
        let finding = too_little_memory(1 << 30, (3 << 30) + 1).unwrap();
        assert!(finding.what.contains("1024 MiB") && finding.fix.contains("3073 MiB"), "{finding:?}");
    }

    #[test]
    fn started_threads_are_counted() {
        assert_eq!(start_threads(20), 20);
    }
}
