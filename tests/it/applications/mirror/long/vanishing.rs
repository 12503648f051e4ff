//! Either end of the feed's connection to its database vanishes. A server that is only slow keeps its connection.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Instant;

use tests::binary::run;
use tests::feed::{Feed, MIRROR, Mirrored, feed_command};
use tests::firewall::{Firewall, assert_soon, port_of};
use tests::front::forward;
use tests::load::batch;
use tests::postgres::Postgres;
use tests::tables::{create, put_texts};
use tests::user::{assert_says, assert_says_all};

const WAITING_FOR_LOCKS: &str = "SELECT count(*) FROM pg_locks WHERE NOT granted";

fn feed_in_step(site: &Mirrored, database: &str) -> Feed {
    let mut feed = Feed::start(&mut feed_command(&site.home, site.client.url(), database));
    feed.await_output("in step");
    feed
}

fn await_head(site: &Mirrored, server: &Postgres) {
    server.await_answer(MIRROR, "SELECT block FROM ledger.cursor", &site.client.head().id);
}

fn standby_of(site: &Mirrored) -> Postgres {
    let standby = Postgres::start();
    standby.restore(MIRROR, &site.postgres.dump(MIRROR));
    standby
}

/// A TCP proxy. It returns its URI, and the port of its server, which the test may change.
fn proxy(server: &Postgres) -> (String, Arc<AtomicUsize>) {
    let port = Arc::new(AtomicUsize::new(server.port().into()));
    let target = port.clone();
    let address = forward(move || format!("127.0.0.1:{}", target.load(Ordering::Relaxed)), |_| ());
    (format!("postgresql://postgres@{address}/{MIRROR}"), port)
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn a_firewall_forgets_the_connection() {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        let feed = feed_in_step(&site, &site.postgres.url(MIRROR));
        firewall.forget(site.postgres.port());
        let vanished = Instant::now();
        site.client.commit(&batch("later"));
        await_head(&site, &site.postgres);
        assert_soon("the feed has reconnected", vanished);
        assert_says_all(&feed.stop(), &["the connection seems lost", "reconnecting"]);
    });
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn the_primary_vanishes_and_a_standby_takes_over() {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        site.sync();
        let standby = standby_of(&site);
        let [first, second] = [&site.postgres, &standby].map(|server| format!("127.0.0.1:{}", server.port()));
        let both = format!("postgresql://postgres@{first},{second}/{MIRROR}?target_session_attrs=read-write");
        let feed = feed_in_step(&site, &both);
        firewall.unplug(site.postgres.port());
        let vanished = Instant::now();
        site.client.commit(&batch("later"));
        await_head(&site, &standby);
        assert_soon("the feed is at the standby", vanished);
        assert_says_all(&feed.stop(), &[&format!("waiting for {first}"), &format!("mirror on {second}")]);
    });
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn the_server_vanishes_behind_a_proxy_that_still_acknowledges() {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        let (database, port) = proxy(&site.postgres);
        let feed = feed_in_step(&site, &database);
        let standby = standby_of(&site);
        firewall.unplug(site.postgres.port());
        port.store(standby.port().into(), Ordering::Relaxed);
        let vanished = Instant::now();
        site.client.commit(&batch("later"));
        await_head(&site, &standby);
        assert_soon("the feed has reconnected through the proxy", vanished);
        assert_says(&feed.stop(), "the connection seems lost");
    });
}

/// `port` is the one to which `database` leads. The feed vanishes in its statement on `table`.
fn vanish_with_the_lock(firewall: &Firewall, site: &Mirrored, database: &str, port: u16, table: &str) {
    let first = feed_in_step(site, database);
    let report = site.postgres.hold(MIRROR, &format!("LOCK {table} IN SHARE MODE"));
    site.client.commit(&tests::tables::batch(&[create("later", "k LONG")]));
    site.postgres.await_answer(MIRROR, WAITING_FOR_LOCKS, "1");
    firewall.forget(port);
    let vanished = Instant::now();
    drop((first, report));
    let second = Feed::start(&mut feed_command(&site.home, site.client.url(), database));
    await_head(site, &site.postgres);
    assert_soon("the second feed has the lock", vanished);
    assert_says(&second.stop(), "(postgres, dgt feed, 127.0.0.1) holds a lock");
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn a_feed_vanishes_with_the_lock() {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        vanish_with_the_lock(
            firewall,
            &site,
            &site.postgres.url(MIRROR),
            site.postgres.port(),
            "ledger.blocks",
        );
    });
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn a_feed_vanishes_behind_a_proxy_in_a_copy() {
    vanish_behind_a_proxy("ledger.blocks");
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn a_feed_vanishes_behind_a_proxy_between_statements() {
    vanish_behind_a_proxy("ledger.definitions");
}

fn vanish_behind_a_proxy(table: &str) {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        let (database, _) = proxy(&site.postgres);
        vanish_with_the_lock(
            firewall,
            &site,
            &database,
            port_of(database.trim_end_matches("/mirror")),
            table,
        );
    });
}

/// Makes the feed's next statement on `ledger.transactions` pause at its first row, for longer than all limits.
fn store_slowly(site: &Mirrored, database: &str) -> String {
    site.sql(
        "CREATE SEQUENCE calls; GRANT USAGE ON calls TO PUBLIC;
         CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql
             AS 'BEGIN PERFORM pg_sleep(55) WHERE nextval(''calls'') = 1; RETURN NEW; END';
         CREATE TRIGGER pause BEFORE INSERT ON ledger.transactions FOR EACH ROW EXECUTE FUNCTION pause()",
    );
    let ran = run(site.feed(database).arg("--once"));
    assert_eq!(site.sql("SELECT block FROM ledger.cursor"), site.client.head().id, "{ran:?}");
    ran.stderr
}

/// The server reads nothing meanwhile, so the rows fill its window of TCP.
#[test]
#[ignore = "needs PostgreSQL"]
fn a_long_statement_is_not_cut_off() {
    let site = Mirrored::start();
    const COLUMNS: &str = "k LONG, text STRING";
    site.commit(&[create("t", COLUMNS)]);
    let large = |part: usize| {
        let rows = Vec::from_iter((0..100).map(|row| format!("{},{}", 100 * part + row, "v".repeat(4000))));
        put_texts("t", COLUMNS, &Vec::from_iter(rows.iter().map(String::as_str)))
    };
    site.client.commit(&tests::tables::batch(&Vec::from_iter((0..4).map(large))));
    assert_says(&store_slowly(&site, MIRROR), "is running a long statement");
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_long_statement_is_not_cut_off_if_the_server_has_no_second_connection() {
    let site = Mirrored::start();
    site.sql("CREATE USER feed CONNECTION LIMIT 1; GRANT CREATE ON DATABASE mirror TO feed");
    let database = format!("{MIRROR}?user=feed");
    run(site.feed(&database).arg("--once")).ok();
    site.client.commit(&batch("slow"));
    assert_says(&store_slowly(&site, &database), "too many connections");
}
