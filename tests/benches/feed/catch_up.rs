//! Compares the catch-up rate of a new feed with the rate of PostgreSQL's binary COPY. The COPY loads the same rows
//! from files into identical tables and indexes.

use std::time::Instant;

use ledger_types::signature::Curve;
use tests::binary::run;
use tests::feed::{Feed, feed_command};
use tests::load::key;
use tests::measure::{CpuTimes, Figures, Stand, number_from_env};
use tests::node::Home;
use tests::postgres::{Postgres, SUPERUSER};
use txfamilies::container::{Payload, TableOptions, Value, Verb};
use txfamilies::sign_batch;

use crate::MIRROR;
use crate::profile::Profile;

pub(crate) fn transactions(postgres: &Postgres, stand: &mut Stand) -> Figures {
    let count = stand.transactions() as f64;
    let network = stand.network();
    compare(postgres, network.home(0), network.client(0).url(), network.pids(), "tx", count)
}

pub(crate) fn container_rows(postgres: &Postgres) -> Figures {
    let home = Home::new();
    let node = home.start();
    let commit = |verb| {
        let payload = Payload::new("readings".parse().expect("a name"), verb);
        node.client().commit(&sign_batch(&key(Curve::Ed25519, "owner"), &[payload.transaction()]));
    };
    let schema =
        query::parse_columns("ts TIMESTAMP, sensor STRING, value DOUBLE, PRIMARY KEY (ts)").expect("columns");
    commit(Verb::Create(schema, TableOptions::default()));
    let row = |n: u32| {
        vec![Value::Integer(n.into()), Value::Text(format!("s{}", n % 50)), Value::Double(f64::from(n) / 7.0)]
    };
    let rows = Vec::from_iter((0..number_from_env("DGT_BENCH_ROWS", 100_000)).map(row));
    rows.chunks(1000).for_each(|chunk| commit(Verb::Put(chunk.to_vec())));
    compare(postgres, &home, node.client().url(), vec![node.pid()], "row", rows.len() as f64)
}

fn compare(
    postgres: &Postgres,
    home: &Home,
    source: &str,
    nodes: Vec<i32>,
    unit: &str,
    count: f64,
) -> Figures {
    postgres.restore(MIRROR, &home.dgt(["feed", "--sql"]).ok());
    postgres.psql(SUPERUSER, "CHECKPOINT");
    let nodes_before = CpuTimes::of_all(&nodes);
    let began = Instant::now();
    let mut feed = Feed::start(&mut feed_command(home, source, &postgres.url(MIRROR)));
    feed.await_output("in step");
    let feed_seconds = began.elapsed().as_secs_f64();
    let mut figures = Profile::start(postgres, &feed, nodes).backdated(nodes_before).per(unit, count);
    feed.stop();
    let copy_seconds = time_copy(postgres);
    figures.add(format!("feed_{unit}_per_second"), count / feed_seconds);
    figures.add(format!("copy_{unit}_per_second"), count / copy_seconds);
    figures.add("feed_to_copy", copy_seconds / feed_seconds);
    figures
}

fn time_copy(postgres: &Postgres) -> f64 {
    let folder = postgres.create_folder("copies");
    let copy_all = |direction: &str| {
        format!(
            r"BEGIN;
            SELECT format($$COPY %I.%I {direction} '{}/%2$s' (FORMAT binary)$$, schemaname, tablename)
            FROM pg_tables WHERE schemaname IN ('ledger', 'containers') \gexec
            COMMIT",
            folder.display()
        )
    };
    postgres.psql(MIRROR, &copy_all("TO"));
    postgres.restore("copied", &run(postgres.client("pg_dump").args(["--schema-only", MIRROR])).ok());
    postgres.psql(SUPERUSER, "CHECKPOINT");
    let began = Instant::now();
    postgres.psql("copied", &copy_all("FROM"));
    let seconds = began.elapsed().as_secs_f64();
    let changes = |database| postgres.psql(database, "SELECT count(*) FROM ledger.changes");
    assert_eq!(changes("copied"), changes(MIRROR));
    postgres.psql(SUPERUSER, "DROP DATABASE copied");
    std::fs::remove_dir_all(&folder).expect("removing the files");
    seconds
}
