//! What the feed says while it waits for its database, and the limits that it gives the server.

use tests::binary::run;
use tests::feed::{Feed, MIRROR, Mirrored};
use tests::load::batch;
use tests::tables::{create, put};

#[test]
#[ignore = "needs PostgreSQL"]
fn the_feed_names_the_session_for_whose_lock_it_waits() {
    let site = Mirrored::start();
    let mut feed = Feed::start(&mut site.feed(MIRROR));
    feed.await_output("in step");
    let report = site.postgres.hold(MIRROR, "LOCK ledger.blocks IN SHARE MODE");
    site.client.commit(&batch("waits"));
    feed.await_output(&format!(
        "session {} (postgres, psql) holds a lock that the feed needs",
        report.session
    ));
    drop(report);
    feed.await_output("has answered");
    site.postgres.await_answer(MIRROR, "SELECT block FROM ledger.cursor", &site.client.head().id);
    assert!(!feed.stop().contains("reconnecting"));
}

#[test]
#[ignore = "needs PostgreSQL"]
fn the_server_gets_limits_for_a_vanished_feed_unless_it_has_some() {
    let site = Mirrored::start();
    site.commit(&[create("t", "k LONG")]);
    site.sql(
        "ALTER TABLE containers.t ADD limits text DEFAULT concat_ws(' ', current_setting('tcp_keepalives_idle'),
         current_setting('tcp_user_timeout'), current_setting('idle_in_transaction_session_timeout'))",
    );
    site.commit(&[put("t", &[&[1]])]);
    site.sql("ALTER DATABASE mirror SET idle_in_transaction_session_timeout = '1h'");
    site.client.commit(&tests::tables::batch(&[put("t", &[&[2]])]));
    let options = "-c tcp_keepalives_idle=99 -c tcp_user_timeout=77000";
    run(site.feed(MIRROR).arg("--once").env("PGOPTIONS", options)).ok();
    assert_eq!(site.sql("SELECT limits FROM containers.t ORDER BY k"), "10 25000 45s\n99 77000 1h");
}
