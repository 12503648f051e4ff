//! The CPU time of processes and their threads, as counted by the kernel.

use std::collections::BTreeMap;

use procfs_core::FromRead as _;
use procfs_core::process::Stat;
use rustix::param::clock_ticks_per_second;

/// The CPU time that a process has used, in seconds, in total and by thread name. Trailing numbers are stripped from
/// the names.
#[derive(Clone, Debug, Default)]
pub struct CpuTimes {
    /// The total CPU time, including that of threads that have already exited.
    total: f64,
    threads: BTreeMap<String, f64>,
    /// The name and the time of each single thread, by its id.
    singles: BTreeMap<i32, (String, f64)>,
}

impl CpuTimes {
    /// Reads the CPU time of a process and of its current threads.
    ///
    /// # Panics
    /// If the process does not exist.
    pub fn of(pid: i32) -> Self {
        let stat = Stat::from_file(crate::process::entry(pid, "stat"));
        let total = name_and_seconds(&stat.expect("reading the process's stat file")).1;
        let mut times = Self { total, ..Self::default() };
        for stat in crate::process::threads(pid) {
            let (name, seconds) = name_and_seconds(&stat);
            *times.threads.entry(name.to_owned()).or_default() += seconds;
            times.singles.insert(stat.pid, (name.to_owned(), seconds));
        }
        times
    }

    /// The sum over several processes.
    pub fn of_all(pids: &[i32]) -> Self {
        let mut all = Self::default();
        for times in pids.iter().map(|pid| Self::of(*pid)) {
            all.total += times.total;
            all.singles.extend(times.singles);
            times
                .threads
                .into_iter()
                .for_each(|(name, seconds)| *all.threads.entry(name).or_default() += seconds);
        }
        all
    }

    /// The CPU time since an earlier measurement.
    #[must_use]
    pub fn since(mut self, before: &Self) -> Self {
        self.total -= before.total;
        for (name, seconds) in &mut self.threads {
            // The total for a name can decrease if threads with that name have exited.
            *seconds = (*seconds - before.threads.get(name).copied().unwrap_or(0.0)).max(0.0);
        }
        for (id, (_, seconds)) in &mut self.singles {
            *seconds -= before.singles.get(id).map_or(0.0, |(_, seconds)| *seconds);
        }
        self
    }

    /// The CPU seconds of all threads, including those that have ended.
    pub fn total(&self) -> f64 {
        self.total
    }

    /// The CPU seconds of the live threads, by name.
    pub fn threads(&self) -> &BTreeMap<String, f64> {
        &self.threads
    }

    /// For each name, the CPU seconds of the busiest thread that has it. [`Self::threads`] adds them all up.
    pub fn busiest(&self) -> BTreeMap<&str, f64> {
        let mut busiest = BTreeMap::new();
        for (name, seconds) in self.singles.values() {
            let most = busiest.entry(name.as_str()).or_insert(0.0);
            *most = seconds.max(*most);
        }
        busiest
    }

    /// Formats each thread's CPU time in microseconds per transaction.
    pub fn table(&self, transactions: u64) -> String {
        let each =
            self.threads.iter().map(|(name, seconds)| (name, seconds * 1e6 / transactions.max(1) as f64));
        let each = each.filter(|(_, us)| *us >= 0.5).map(|(name, us)| format!("{name} {us:.0}"));
        each.collect::<Vec<_>>().join(", ")
    }
}

fn name_and_seconds(stat: &Stat) -> (&str, f64) {
    let seconds = (stat.utime + stat.stime) as f64 / clock_ticks_per_second() as f64;
    (stat.comm.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'), seconds)
}

#[cfg(test)]
mod tests {
    use super::{CpuTimes, name_and_seconds};

    #[test]
    fn a_stat_line_of_the_kernel_is_parsed() {
        let line = "42 (a ) b-17) S 1 42 42 0 -1 4194560 1 0 0 0 150 50 7 7 20 0 1 0 100 0 0";
        let stat = procfs_core::FromRead::from_read((line.to_owned() + &" 0".repeat(13)).as_bytes()).unwrap();
        assert_eq!(name_and_seconds(&stat), ("a ) b", 2.0));
    }

    #[test]
    fn the_busiest_thread_of_a_name_is_one_thread() {
        let times = |seconds: [f64; 3]| {
            let names = ["verify", "verify", "execute"].map(str::to_owned);
            CpuTimes { singles: (1..).zip(names.into_iter().zip(seconds)).collect(), ..CpuTimes::default() }
        };
        let used = times([9.0, 4.0, 2.0]).since(&times([8.0, 1.0, 0.0]));
        assert_eq!(used.busiest(), [("execute", 2.0), ("verify", 3.0)].into());
    }

    #[test]
    #[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
    fn threads_that_have_ended_are_counted() {
        let pid = i32::try_from(std::process::id()).unwrap();
        let before = CpuTimes::of(pid);
        // By its own CPU time, because a busy machine gives it any share of the time that passes.
        let busy = move || while CpuTimes::of(pid).threads()["busy"] < 0.1 {};
        std::thread::Builder::new().name("busy-1".into()).spawn(busy).unwrap().join().unwrap();
        let used = CpuTimes::of(pid).since(&before);
        assert!(used.total() >= 0.05, "{used:?}");
        assert!(used.threads().values().all(|seconds| *seconds >= 0.0), "{used:?}");
    }
}
