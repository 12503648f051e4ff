//! Measures, under steady load, how well the SQL thread keeps up and how non-terminating queries affect commit latency.

use std::collections::VecDeque;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use ledger_types::signature::Curve;
use tests::client::Outcome;
use tests::load::{key, set};
use tests::measure::CpuTimes;
use tests::testnet::Testnet;
use txfamilies::sign_batch;

use crate::readings::{height, profile, put, query, sql_height};

const ENDLESS: &str =
    "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) SELECT count(*) FROM n";
const PUT_EVERY: Duration = Duration::from_millis(100);
const SAMPLE_EVERY: Duration = Duration::from_millis(20);

/// Writes 10,000 rows per second. Returns the SQL thread's CPU time in microseconds per row, and its maximum lag in
/// seconds.
pub(crate) fn sql_thread(network: &Testnet, first_row: u32, span: Duration) -> (f64, f64) {
    let node = network.client(0);
    let rows = span.div_duration_f64(PUT_EVERY).round() as u32 * 1_000;
    let batches: Vec<_> =
        (first_row..first_row + rows).step_by(1_000).map(|first| put(first..first + 1_000)).collect();
    let before = CpuTimes::of_all(&network.pids());
    let start = Instant::now();
    let delay = scope(|threads| {
        let sender = threads.spawn(|| {
            for (number, batch) in (1..).zip(batches.chunks(1)) {
                sleep((PUT_EVERY * number).saturating_sub(start.elapsed()));
                node.submit(batch);
            }
            for batch in &batches {
                assert_eq!(node.outcome(&batch.header_signature), Outcome::Committed);
            }
        });
        longest_delay(network, || sender.is_finished())
    });
    println!("dgt 1x1, steady load: {:.0} rows per second", f64::from(rows) / start.elapsed().as_secs_f64());
    let used = profile(&network.pids(), &before, rows, "row");
    (used.threads()["query"] * 1e6 / f64::from(rows), delay.as_secs_f64())
}

/// The longest observed delay between a block's commit and its appearance in the SQL file.
fn longest_delay(network: &Testnet, is_load_over: impl Fn() -> bool) -> Duration {
    let mut awaited = VecDeque::new();
    let mut longest = Duration::ZERO;
    loop {
        let is_over = is_load_over();
        awaited.push_back((height(network, 0), Instant::now()));
        let reached = sql_height(network.client(0));
        longest = longest.max(awaited[0].1.elapsed());
        awaited.retain(|(height, _)| *height > reached);
        if is_over && awaited.is_empty() {
            return longest;
        }
        sleep(SAMPLE_EVERY);
    }
}

/// The factor by which p99 commit latency grows while two non-terminating queries run on the client's node. The
/// baseline is measured both before and after the queries, because the machine's speed drifts.
pub(crate) fn slowdown_by_queries(network: &Testnet, span: Duration) -> f64 {
    let mut quiet = commit_times(network, "before", span / 2);
    let busy = scope(|threads| {
        let node = network.client(0);
        let end = Instant::now() + span;
        for _ in 0..2 {
            threads.spawn(move || {
                while Instant::now() < end {
                    let start = Instant::now();
                    let answer = query(node, ENDLESS);
                    assert!(start.elapsed() > Duration::from_secs(1), "the query ended too soon: {answer}");
                }
            });
        }
        commit_times(network, "during", span)
    });
    quiet.extend(commit_times(network, "after", span / 2));
    percentile(&busy, 99) / percentile(&quiet, 99)
}

/// Submits batches one at a time, and returns the milliseconds from POST to COMMITTED for each.
fn commit_times(network: &Testnet, phase: &str, span: Duration) -> Vec<f64> {
    let signer = key(Curve::Ed25519, "client");
    let mut times = Vec::new();
    let before = CpuTimes::of_all(&network.pids());
    let start = Instant::now();
    while start.elapsed() < span {
        let batch = sign_batch(&signer, &[set(&format!("{phase}-{}", times.len()), 1)]);
        let posted = Instant::now();
        network.client(0).commit(&batch);
        times.push(posted.elapsed().as_secs_f64() * 1e3);
    }
    let [p50, p99] = [50, 99].map(|percent| percentile(&times, percent));
    println!(
        "dgt 1x4, {} commits measured {phase} the endless queries: p50 {p50:.1} ms, p99 {p99:.1} ms",
        times.len()
    );
    profile(&network.pids(), &before, times.len().try_into().unwrap(), "commit");
    times
}

fn percentile(times: &[f64], percent: usize) -> f64 {
    *times.to_vec().select_nth_unstable_by((times.len() * percent).div_ceil(100) - 1, f64::total_cmp).1
}
