//! Measures the CPU time spent in each stage of the pipeline from a node to the mirror.

use tests::feed::Feed;
use tests::measure::{CpuTimes, Figures};
use tests::postgres::{Postgres, SUPERUSER};

/// Finds the PostgreSQL backend that serves the feed. It is the one with the newest TCP connection to the mirror
/// database; psql does not match, because it uses the Unix socket.
const BACKEND: &str = "SELECT pid FROM pg_stat_activity WHERE datname = 'mirror' AND client_addr IS NOT NULL
                       ORDER BY backend_start DESC LIMIT 1";

pub(crate) struct Profile {
    /// The process ids of the nodes, the feed and its PostgreSQL backend.
    pids: [Vec<i32>; 3],
    before: [CpuTimes; 3],
}

impl Profile {
    pub(crate) fn start(postgres: &Postgres, feed: &Feed, nodes: Vec<i32>) -> Self {
        let backend =
            postgres.psql(SUPERUSER, BACKEND).parse().expect("cannot find the feed's PostgreSQL backend");
        let pids = [nodes, vec![feed.pid()], vec![backend]];
        Self { before: pids.each_ref().map(|pids| CpuTimes::of_all(pids)), pids }
    }

    /// Backdates the baseline to just before the feed started. `nodes` is the CPU time that the nodes had used by then.
    pub(crate) fn backdated(self, nodes: CpuTimes) -> Self {
        Self { before: [nodes, CpuTimes::default(), CpuTimes::default()], ..self }
    }

    pub(crate) fn per(&self, unit: &str, count: f64) -> Figures {
        let [nodes, feed, backend] =
            [0, 1, 2].map(|at| CpuTimes::of_all(&self.pids[at]).since(&self.before[at]));
        let serving = nodes.threads()["runs"];
        let fetching = feed.threads()["fetch"];
        let mut figures = Figures::default();
        for (stage, seconds) in [
            ("", nodes.total() + feed.total() + backend.total()),
            ("/nodes_runs", serving),
            ("/nodes_other", nodes.total() - serving),
            ("/feed_fetch", fetching),
            ("/feed_write", feed.total() - fetching),
            ("/postgres", backend.total()),
        ] {
            figures.add(format!("cpu_us_per_{unit}{stage}"), seconds * 1e6 / count);
        }
        figures
    }
}
