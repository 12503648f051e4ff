//! The load generator's report of its results.

use std::fmt::{self, Display, Formatter};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::options::Options;

/// The whole report. Its JSON form has the same field names.
#[derive(Clone, Debug, Serialize)]
pub struct Report {
    pub options: Options,
    pub seed: u64,
    /// The measured part of the run.
    pub measured: Measured,
    /// Totals for the whole run, including account creation and warm-up.
    pub whole_run: WholeRun,
    /// The resources used by the generator.
    pub generator: Generator,
}

/// The results for the blocks that were committed during the measurement. Only this run's transactions are counted.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measured {
    pub ended_by: Ended,
    pub seconds: f64,
    pub committed: u64,
    pub committed_per_second: f64,
    /// The average number of request body bytes per transaction. Requests that create accounts are not counted.
    pub posted_bytes_per_transaction: f64,
    pub blocks: u64,
    pub blocks_per_second: f64,
    /// The time from posting a batch until the last node reports it as COMMITTED. In an open loop, the time is measured
    /// from when the batch was due. Only committed batches that were due during the measurement are included. `None` if
    /// there were no such batches.
    pub latency: Option<Latency>,
    /// How many times a busy node refused a batch.
    pub refusals: u64,
}

/// Why the measurement ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Ended {
    Time,
    /// All pre-signed transactions were posted.
    Supply,
}

/// The distribution of batch latencies.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Latency {
    /// The number of batches.
    pub batches: u64,
    pub mean_ms: f64,
    pub p50_ms: f64,
    pub p90_ms: f64,
    pub p99_ms: f64,
    pub max_ms: f64,
}

/// Transaction counts for the whole run, including account creation and warm-up.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct WholeRun {
    pub posted: u64,
    /// Transactions of this run that were committed.
    pub committed: u64,
    /// Transactions whose batches were rejected.
    pub rejected: u64,
    /// Transactions whose batches were still undecided when the run ended.
    pub undecided: u64,
    /// Other clients' transactions in the same blocks.
    pub foreign: u64,
    pub blocks: u64,
    /// The reason for the first rejection.
    pub first_rejection: Option<String>,
}

/// The resources used by the generator.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Generator {
    /// CPU time during the measurement.
    pub cpu_seconds: f64,
    /// CPU time per committed transaction.
    pub cpu_us_per_transaction: f64,
    /// The longest delay between a batch's scheduled and actual posting time in an open-loop run.
    pub lag_ms_max: f64,
    /// The time spent signing all batches before the run.
    pub signing_seconds: f64,
}

impl Latency {
    /// Returns `None` if `times` is empty.
    pub(super) fn of(mut times: Vec<Duration>) -> Option<Self> {
        times.sort_unstable();
        let max_ms = times.last()?.as_secs_f64() * 1e3;
        // The nearest-rank percentile.
        let at = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1].as_secs_f64() * 1e3;
        let batches = times.len() as u64;
        let mean_ms = times.iter().sum::<Duration>().as_secs_f64() * 1e3 / batches as f64;
        Some(Self { batches, mean_ms, p50_ms: at(50), p90_ms: at(90), p99_ms: at(99), max_ms })
    }
}

impl Display for Report {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Self { options, measured, whole_run, generator, .. } = self;
        let pace = match options.rate {
            Some(rate) => format!("open loop at {rate} tx/s"),
            None => format!("closed loop with {} batches in flight", options.window()),
        };
        let curve = ledger_types::signature::Curve::from(options.curve);
        writeln!(f, "{pace}, batches of {}, {curve}, {} node(s)", options.batch_size, options.urls.len())?;
        let Measured { seconds, committed, committed_per_second: rate, blocks_per_second, .. } = measured;
        writeln!(
            f,
            "  committed      {rate:.0} tx/s ({committed} in {seconds:.1} s, counted from the chain)"
        )?;
        writeln!(f, "  blocks         {blocks_per_second:.1} /s")?;
        match &measured.latency {
            None => writeln!(f, "  latency        no batch was committed")?,
            Some(Latency { p50_ms, p90_ms, p99_ms, max_ms, .. }) => writeln!(
                f,
                "  latency        p50 {p50_ms:.1} ms, p90 {p90_ms:.1} ms, p99 {p99_ms:.1} ms, max {max_ms:.1} ms"
            )?,
        }
        let cpu = generator.cpu_us_per_transaction;
        writeln!(f, "  generator      {:.2} s of CPU, {cpu:.0} us/tx", generator.cpu_seconds)?;
        let WholeRun { posted, committed, rejected, undecided, .. } = whole_run;
        writeln!(
            f,
            "  whole run      {posted} posted, {committed} on the chain, {rejected} rejected, {undecided} undecided"
        )?;
        if measured.refusals > 0 {
            writeln!(f, "  refused        {} times, because a node was busy", measured.refusals)?;
        }
        if let Some(reason) = &whole_run.first_rejection {
            writeln!(f, "  first rejected {reason}")?;
        }
        if options.rate.is_some() {
            writeln!(f, "  lag            at most {:.1} ms behind schedule", generator.lag_ms_max)?;
        }
        if measured.ended_by == Ended::Supply {
            writeln!(f, "  cut short      all signed transactions were posted; increase --transactions")?;
        }
        write!(f, "  seed           {}", self.seed)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::Latency;

    #[test]
    fn percentiles_are_measured_times() {
        let of = |count: u64| Latency::of((1..=count).rev().map(Duration::from_millis).collect());
        assert_eq!(of(0), None);
        let lone = of(1).unwrap();
        assert_eq!((lone.p50_ms, lone.p99_ms, lone.max_ms), (1.0, 1.0, 1.0));
        let many = of(200).unwrap();
        assert_eq!((many.p50_ms, many.p90_ms, many.p99_ms, many.max_ms), (100.0, 180.0, 198.0, 200.0));
        assert_eq!((many.batches, many.mean_ms), (200, 100.5));
    }
}
