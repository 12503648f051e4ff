//! What one operation costs a network in time, CPU and disk. A benchmark measures rounds of different operations in
//! turn, so that all meet the same state and the same load of the machine.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use ledger::store::{File, FileKind, FileName};

use super::CpuTimes;
use crate::testnet::Testnet;

/// A node syncs most of its stores 0.2 s after the last block. That work belongs to the round.
const LAZY_SYNC: Duration = Duration::from_millis(300);

/// One operation's share of a round.
#[derive(Clone, Copy, Debug)]
pub struct Cost {
    pub seconds: f64,
    /// The sum over all nodes.
    pub cpu_seconds: f64,
    /// The growth of one node's used pages.
    pub used_bytes: f64,
    file_bytes: f64,
    /// Operations in smaller blocks cost more, because fewer of them share the votes and the top of the state tree.
    blocks: f64,
}

impl Cost {
    /// Measures a round that performs `operations` operations.
    pub fn measure(network: &Testnet, operations: usize, round: impl FnOnce()) -> Self {
        let (disk_before, height_before) = (DiskUse::of(network), network.client(0).head().height);
        let (cpu_before, began) = (CpuTimes::of_all(&network.pids()), Instant::now());
        round();
        let seconds = began.elapsed().as_secs_f64();
        let height = network.wait_same_head().height;
        std::thread::sleep(LAZY_SYNC);
        let cpu = CpuTimes::of_all(&network.pids()).since(&cpu_before);
        let disk = DiskUse::of(network);
        let operations = operations as f64;
        Self {
            seconds: seconds / operations,
            cpu_seconds: cpu.total() / operations,
            used_bytes: (disk.used_bytes - disk_before.used_bytes) / operations,
            file_bytes: (disk.file_bytes - disk_before.file_bytes) / operations,
            blocks: (height - height_before) as f64 / operations,
        }
    }

    pub fn mean(rounds: &[Self]) -> Self {
        let mean = |figure: fn(&Self) -> f64| rounds.iter().map(figure).sum::<f64>() / rounds.len() as f64;
        Self {
            seconds: mean(|round| round.seconds),
            cpu_seconds: mean(|round| round.cpu_seconds),
            used_bytes: mean(|round| round.used_bytes),
            file_bytes: mean(|round| round.file_bytes),
            blocks: mean(|round| round.blocks),
        }
    }

    pub fn heading() -> String {
        format!("{:>7}{:>8}{:>8}{:>8}{:>11}", "per s", "CPU µs", "used B", "file B", "per block")
    }

    pub fn cells(self) -> String {
        let Self { used_bytes, file_bytes, .. } = self;
        let (rate, cpu_us, per_block) = (self.seconds.recip(), self.cpu_seconds * 1e6, self.blocks.recip());
        format!("{rate:7.0}{cpu_us:8.0}{used_bytes:8.0}{file_bytes:8.0}{per_block:11.0}")
    }

    pub fn relative_to(self, base: Self) -> String {
        let (cpu, disk) = (self.cpu_seconds / base.cpu_seconds, self.used_bytes / base.used_bytes);
        format!("CPU {cpu:.2}, used disk {disk:.2}, files {:.2}", self.file_bytes / base.file_bytes)
    }
}

/// The size of a node's stores, as the mean of all nodes.
#[derive(Debug, Default)]
pub struct DiskUse {
    /// The pages that have records.
    pub used_bytes: f64,
    /// This includes free pages, so it grows in leaps.
    file_bytes: f64,
}

impl DiskUse {
    pub fn of(network: &Testnet) -> Self {
        let (mut mean, nodes) = (Self::default(), network.len() as f64);
        for folder in (0..network.len()).map(|node| network.home(node).data()) {
            for name in FileName::all_in(&folder).unwrap() {
                let path = name.path_in(&folder);
                mean.file_bytes += path.metadata().unwrap().len() as f64 / nodes;
                // Most of the vote store is recent blocks, which it drops again at times of its own.
                if name.kind != FileKind::Consensus {
                    let stats = File::open_existing(&path).unwrap().read().unwrap().stats().unwrap();
                    let pages = stats.branch_pages + stats.leaf_pages + stats.overflow_pages;
                    mean.used_bytes += pages as f64 * f64::from(stats.page_bytes) / nodes;
                }
            }
        }
        mean
    }
}

/// Performs the operations with the numbers below `operations`. Each thread takes the next one when it is free.
pub fn on_threads(threads: usize, operations: usize, perform: impl Fn(usize) + Sync) {
    let next = AtomicUsize::new(0);
    let numbers = || std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
    std::thread::scope(|scope| {
        for _ in 0..threads {
            scope.spawn(|| numbers().take_while(|number| *number < operations).for_each(&perform));
        }
    });
}
