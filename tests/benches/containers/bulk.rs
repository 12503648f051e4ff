//! Bulk loading and aggregate queries in dgt and PostgreSQL. Both write durably, and each receives its rows as text
//! from its own client, 1,000 rows per transaction.

use std::time::Instant;

use tests::measure::{CpuTimes, Spread};
use tests::postgres::Postgres;
use tests::testnet::Testnet;
use tests::wait::wait;
use txfamilies::container::timestamp;

use crate::readings::{height, profile, query, reading, sql_height};

const AGGREGATE: &str = "SELECT count(*), min(value), max(value), avg(value) FROM readings";
const GROUPED: &str = "SELECT count(*), avg(value) FROM readings GROUP BY meter";
const REPEATS: u32 = 5;

/// Benchmarks PostgreSQL. Returns the number of rows loaded per second, and the duration of each aggregate query in
/// milliseconds.
pub(crate) fn postgres(rows: u32) -> (f64, [f64; 2]) {
    let server = Postgres::start_durable();
    server.create_database("bench");
    let psql = |script: &str| server.psql("bench", script);
    psql("CREATE TABLE readings (ts timestamptz, meter text, value float8, PRIMARY KEY (ts, meter))");
    let tuple = |(ms, meter, value)| format!("('{}','{meter}',{value})", timestamp::format(ms));
    let tuples: Vec<String> = (0..rows).map(reading).map(tuple).collect();
    let upsert = "ON CONFLICT (ts, meter) DO UPDATE SET value = excluded.value";
    let script: String = tuples
        .chunks(1_000)
        .map(|rows| format!("INSERT INTO readings VALUES {} {upsert};\n", rows.join(",")))
        .collect();
    let start = Instant::now();
    psql(&script);
    let rate = f64::from(rows) / start.elapsed().as_secs_f64();
    println!("PostgreSQL {}, {rows} rows: {rate:.0} per second", psql("SHOW server_version"));
    assert_eq!(psql("VACUUM ANALYZE readings; SELECT count(*) FROM readings"), rows.to_string());
    let times = [AGGREGATE, GROUPED].map(|sql| {
        let printed = psql(&format!("\\timing on\n{}", format!("{sql};\n").repeat(REPEATS as usize)));
        median_ms(
            sql,
            printed.lines().filter_map(|line| line.strip_prefix("Time: ")?.split(' ').next()?.parse().ok()),
        )
    });
    (rate, times)
}

/// Returns the import rate in rows per second, timed from the start of `dgt container import` until every node's SQL
/// file has all rows.
pub(crate) fn import(network: &Testnet, rows: u32) -> f64 {
    let line = |(ms, meter, value)| format!("{},{meter},{value}\n", timestamp::format(ms));
    let lines: String = (0..rows).map(reading).map(line).collect();
    let home = network.home(0);
    std::fs::write(home.scratch("readings.csv"), format!("ts,meter,value\n{lines}")).unwrap();
    let before = CpuTimes::of_all(&network.pids());
    let start = Instant::now();
    let printed =
        home.dgt(["container", "import", "readings", "readings.csv", "--url", network.client(0).url()]).ok();
    assert_eq!(printed, format!("readings: {rows} rows written\n"));
    let last = height(network, 0);
    wait("all SQL files have the rows", || {
        let behind = network.running().into_iter().find(|node| sql_height(network.client(*node)) < last);
        behind.map_or(Ok(()), |node| Err(network.name(node)))
    });
    let rate = f64::from(rows) / start.elapsed().as_secs_f64();
    println!("dgt 1x{}, {rows} rows: {rate:.0} per second", network.len());
    profile(&network.pids(), &before, rows, "row");
    rate
}

/// The median time of each aggregate query in milliseconds, including the HTTP round trip.
pub(crate) fn aggregates(network: &Testnet, rows: u32) -> [f64; 2] {
    let time = |sql| {
        let start = Instant::now();
        let answer = query(network.client(0), sql);
        let counts = answer["rows"].as_array().into_iter().flatten().filter_map(|row| row[0].as_u64());
        assert_eq!(counts.sum::<u64>(), u64::from(rows), "{answer}");
        start.elapsed().as_secs_f64() * 1e3
    };
    [AGGREGATE, GROUPED].map(|sql| {
        // Warm up: the first query has to start the worker process.
        time(sql);
        let pids = with_children(network.pids()[0]);
        let before = CpuTimes::of_all(&pids);
        let ms = median_ms(sql, (0..REPEATS).map(|_| time(sql)));
        profile(&pids, &before, REPEATS, "query");
        ms
    })
}

fn with_children(pid: i32) -> Vec<i32> {
    tests::process::children(pid).map(|child| child.pid).chain([pid]).collect()
}

fn median_ms(sql: &str, times: impl Iterator<Item = f64>) -> f64 {
    let median = Spread::of(times.collect()).unwrap().median;
    println!("  {sql}: {median:.1} ms");
    median
}
