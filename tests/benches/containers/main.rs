//! Compares dgt's containers (ledger tables) with PostgreSQL on the same machine: `cargo bench --bench
//! containers`.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark prints its results and panics on failure"
)]

mod bulk;
mod readings;
mod steady;

use std::time::Duration;

use clap::Parser;
use tests::measure::{calibrate, words};

#[derive(Parser)]
struct Arguments {
    /// Rows to load into PostgreSQL and the single-node network. The four-node network gets a quarter as many.
    #[arg(long, default_value_t = 1_000_000)]
    rows: u32,
    /// The duration of each steady load, in seconds.
    #[arg(long, default_value_t = 12)]
    seconds: u64,
}

enum Goal {
    AtLeast(f64),
    AtMost(f64),
}

fn main() {
    let Arguments { rows, seconds } = Arguments::parse_from(words());
    let span = Duration::from_secs(seconds);
    println!("calibration, this run");
    calibrate();
    let (postgres_rate, postgres_ms) = bulk::postgres(rows);

    let one = readings::network(1);
    let rate_of_one = bulk::import(&one, rows);
    let aggregate_ms = bulk::aggregates(&one, rows);
    let (thread_us, behind_s) = steady::sql_thread(&one, rows, span);
    drop(one);

    let four = readings::network(4);
    let slowdown = steady::slowdown_by_queries(&four, span);
    let rate_of_four = bulk::import(&four, rows / 4);

    println!("results");
    report("put rate, one node, relative to PostgreSQL", rate_of_one / postgres_rate, &Goal::AtLeast(0.35));
    report("put rate, 1x4, relative to PostgreSQL", rate_of_four / postgres_rate, &Goal::AtLeast(0.12));
    report(
        "time of an aggregate query, relative to PostgreSQL",
        aggregate_ms[0] / postgres_ms[0],
        &Goal::AtMost(2.0),
    );
    report(
        "GROUP BY query time, relative to PostgreSQL",
        aggregate_ms[1] / postgres_ms[1],
        &Goal::AtMost(2.0),
    );
    report("SQL thread, us per row", thread_us, &Goal::AtMost(5.0));
    report("SQL thread, longest delay in s", behind_s, &Goal::AtMost(1.0));
    report("slowdown of commit p99 under two endless queries", slowdown, &Goal::AtMost(1.5));
}

fn report(figure: &str, value: f64, goal: &Goal) {
    let (is_met, goal) = match *goal {
        Goal::AtLeast(bound) => (value >= bound, format!("at least {bound}")),
        Goal::AtMost(bound) => (value <= bound, format!("at most {bound}")),
    };
    println!(
        "  {figure:<52}{value:>8.3}  goal {goal}: {}",
        if is_met { "met" } else { "MISSED, see its profile above" }
    );
}
