//! Measurement helpers for the benchmarks. They read the resource usage of other processes, measure the current speed
//! of this machine, and compute medians. `docs/internals/benchmark.md` explains the figures.

mod calibration;
mod cost;
mod cpu;
mod figures;
mod output;
mod settled;
mod stand;
mod usage;

use std::time::{Duration, Instant};

pub use calibration::{Calibration, at_most, calibrate, ceiling};
pub use cost::{Cost, DiskUse, on_threads};
pub use cpu::CpuTimes;
pub use figures::{Figures, Spread, Summary};
pub use output::{Output, number_from_env, words};
pub use settled::settled;
pub use stand::{Shape, Stand};
pub use usage::{Gauge, Usage};

/// Measures how many times per second `work` can run.
pub fn per_second(span: Duration, mut work: impl FnMut()) -> f64 {
    let start = Instant::now();
    let mut count = 0.0;
    while start.elapsed() < span {
        work();
        count += 1.0;
    }
    count / start.elapsed().as_secs_f64()
}
