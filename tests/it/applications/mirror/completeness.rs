//! The feed and the mirror's functions deliver all that was requested, or report that they cannot.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::scope;

use tests::binary::{dgt, run};
use tests::feed::{MIRROR, Mirrored, feed_command};
use tests::load::{set, signed};
use tests::postgres::Postgres;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::user::assert_says;
use tests::wait::until;

#[test]
#[ignore = "needs PostgreSQL"]
fn rows_at_refuses_a_table_that_would_drop_or_round_a_value() {
    let site = Mirrored::start();
    site.user().ok("dgt container create rates 'ts TIMESTAMP PRIMARY KEY, rate DOUBLE' --keep 3650d
        dgt container put rates ts=now rate=0.95");
    let exact = site.client.head().height;
    site.user().ok("dgt container put rates ts=now rate=0.9449");
    site.sync();
    site.sql(
        "CREATE TABLE cents (ts timestamptz, rate numeric(12,2)); SELECT ledger.receive('cents', 'rates')",
    );
    let rates = |table: &str, height: u64| {
        format!("SELECT rate FROM ledger.rows_at(NULL::{table}, {height}) ORDER BY 1")
    };

    assert_eq!(site.sql(&rates("cents", exact)), "0.95");
    assert_eq!(site.sql(&rates("containers.rates", exact + 1)), "0.9449\n0.95");
    site.assert_refuses(&rates("cents", exact + 1), "the type of public.cents.rate would change a value");
    site.sql("ALTER TABLE cents DROP ts");
    assert_eq!(site.sql(&rates("cents", exact)), "0.95");
    site.sql("ALTER TABLE containers.rates RENAME ts TO day");
    site.assert_refuses(
        &rates("containers.rates", exact),
        "containers.rates lacks the container's column ts",
    );
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs PostgreSQL and faketime"]
    fn once_reaches_the_newest_block_despite_a_slow_clock_and_refuses_a_node_without_a_quorum() {
        let (mut network, postgres) = (Testnet::start(1, 2), Postgres::start());
        // A run ends with its epoch, so the feed needs several.
        network.commit(0, &network.rotation(0));
        until("the next epoch", || network.epoch(0), |epoch| *epoch == 1);
        network.user().ok("dgt bgt set alice 1");
        let mut feed =
            feed_command(network.home(0), network.client(0).url(), &postgres.create_database(MIRROR));
        feed.arg("--once");

        let (clock, newest) = (at_another_time("-2h"), network.client(0).head().height);
        run(network.home(0).at_home(&clock[0]).args(&clock[1..]).arg(dgt()).args(feed.get_args())).ok();
        assert_eq!(
            postgres.psql(MIRROR, &format!("SELECT least(height, {newest}) FROM ledger.cursor")),
            newest.to_string()
        );

        // While blocks are being committed, a validator often does not count itself as up to date.
        let (client, is_writing) = (network.client(0), AtomicBool::new(true));
        let beside_writer = scope(|threads| {
            threads.spawn(|| {
                for number in (0..).take_while(|_| is_writing.load(Ordering::Relaxed)) {
                    client.commit(&signed(&[set(&format!("meter-{number}"), 1)]));
                }
            });
            let runs = [(); 5].map(|()| run(&mut feed));
            is_writing.store(false, Ordering::Relaxed);
            runs
        });
        assert!(
            beside_writer.iter().all(|ran| ran.code == Some(0) && ran.stderr.is_empty()),
            "{beside_writer:?}"
        );

        network.stop(1);
        until(
            "the node has no quorum",
            || network.client(0).try_get("/readyz").unwrap().status,
            |status| *status != 200,
        );
        assert_says(&run(&mut feed).failed(5), "there may be blocks after");
    }
}
