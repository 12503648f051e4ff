//! The CPU time of processes and their threads, as counted by the kernel.

use std::collections::BTreeMap;

/// The kernel reports CPU time in hundredths of a second.
const TICKS_PER_SECOND: f64 = 100.0;

/// The CPU time that a process has used, in seconds, in total and by thread name. Trailing numbers are stripped from
/// the names.
#[derive(Clone, Debug, Default)]
pub struct CpuTimes {
    /// The total CPU time, including that of threads that have already exited.
    total: f64,
    threads: BTreeMap<String, f64>,
}

impl CpuTimes {
    /// Reads the CPU time of a process and of its current threads.
    ///
    /// # Panics
    /// If the process does not exist.
    pub fn of(pid: i32) -> Self {
        let process =
            std::fs::read_to_string(format!("/proc/{pid}/stat")).expect("reading the process's stat file");
        let mut times = Self { total: name_and_seconds(&process).1, threads: BTreeMap::new() };
        for task in std::fs::read_dir(format!("/proc/{pid}/task")).expect("listing the process's threads") {
            let path = task.expect("cannot read a thread's directory entry").path().join("stat");
            // The thread may have exited since the directory was listed.
            let Ok(stat) = std::fs::read_to_string(path) else { continue };
            let (name, seconds) = name_and_seconds(&stat);
            *times.threads.entry(name.to_owned()).or_default() += seconds;
        }
        times
    }

    /// The sum over several processes.
    pub fn of_all(pids: &[i32]) -> Self {
        let mut all = Self::default();
        for times in pids.iter().map(|pid| Self::of(*pid)) {
            all.total += times.total;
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

    /// Formats each thread's CPU time in microseconds per transaction.
    pub fn table(&self, transactions: u64) -> String {
        let each =
            self.threads.iter().map(|(name, seconds)| (name, seconds * 1e6 / transactions.max(1) as f64));
        let each = each.filter(|(_, us)| *us >= 0.5).map(|(name, us)| format!("{name} {us:.0}"));
        each.collect::<Vec<_>>().join(", ")
    }
}

/// Parses the name and CPU time from a `stat` file in `/proc`. The name may contain parentheses and spaces.
fn name_and_seconds(stat: &str) -> (&str, f64) {
    let (front, back) = stat.rsplit_once(')').expect("the name should be in parentheses");
    let name = front.split_once('(').expect("the name should be in parentheses").1;
    let mut fields = back.split_whitespace().skip(11);
    let mut ticks = || fields.next().and_then(|text| text.parse::<f64>().ok()).expect("parsing ticks");
    let seconds = (ticks() + ticks()) / TICKS_PER_SECOND;
    (name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '-'), seconds)
}

#[cfg(test)]
mod tests {
    use super::{CpuTimes, name_and_seconds};

    #[test]
    fn a_stat_line_of_the_kernel_is_parsed() {
        let line = "42 (a ) b-17) S 1 42 42 0 -1 4194560 1 0 0 0 150 50 7 7 20 0 1 0 100 0 0";
        assert_eq!(name_and_seconds(line), ("a ) b", 2.0));
    }

    #[test]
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
