//! Kills the source node, the feed and the database under load. `DGT_FEED_KILLS` sets the number of kills.

use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::time::Duration;

use tests::client::Client;
use tests::feed::{Feed, MIRROR, Mirrored};
use tests::load::set;
use tests::measure::number_from_env;
use tests::tables::{act, batch, create, create_publishable, delete, put, swap};
use tests::wait::wait;
use txfamilies::container::Verb;

/// Posts batches until the channel is closed.
fn load(client: &Client, stop: &Receiver<()>) {
    let is_running = |_: &i64| stop.recv_timeout(Duration::from_millis(25)) == Err(RecvTimeoutError::Timeout);
    for n in (0..).take_while(is_running) {
        let mut transactions =
            vec![set(&format!("n{n}"), 1), put("t", &[&[n % 17, n], &[100 + n, 0, n]]), delete("t", n % 13)];
        if n % 40 == 0 {
            transactions.extend([
                swap("t", "a", "b"),
                create("brief", "k LONG"),
                put("brief", &[&[n]]),
                act("brief", Verb::Drop),
            ]);
        }
        // Ignore errors, because the node may be down.
        let _ = client.try_submit(&[batch(&transactions)]);
    }
}

/// Waits until the feed moves the mirror's cursor.
fn await_progress(site: &Mirrored, feed: &mut Feed) {
    let height = || site.sql("SELECT height FROM ledger.cursor");
    let before = height();
    wait("the mirror advances", || {
        feed.assert_running();
        (height() != before).then_some(()).ok_or_else(|| before.clone())
    });
}

#[test]
#[ignore = "needs PostgreSQL"]
fn a_mirror_survives_kills_restores_and_a_rollback() {
    const STAGE: &str =
        "CREATE SCHEMA stage; CREATE TABLE stage.sent (k int); SELECT ledger.publish('stage.sent', 'sent')";
    let rounds: u32 = number_from_env("DGT_FEED_KILLS", 3);
    let mut site = Mirrored::start();
    site.commit(&[create("t", "k LONG, a LONG, b LONG"), create_publishable("sent", "k LONG")]);
    site.sql(STAGE);
    let (client, (stop, stopped)) = (site.client.clone(), mpsc::channel());
    let loader = std::thread::spawn(move || load(&client, &stopped));
    let mut feed = Feed::start(&mut site.publishing_feed());
    let mut heads = Vec::new();
    for round in 0..rounds {
        site.sql(&format!("INSERT INTO stage.sent VALUES ({round})"));
        drop(feed);
        let older = (round % 10 == 2).then(|| site.postgres.dump(MIRROR));
        feed = Feed::start(&mut site.publishing_feed());
        await_progress(&site, &mut feed);
        site.node.take().unwrap().kill();
        site.start_node();
        await_progress(&site, &mut feed);
        site.postgres.kill();
        site.postgres.restart();
        await_progress(&site, &mut feed);
        if let Some(older) = older {
            site.postgres.restore(MIRROR, &older);
            await_progress(&site, &mut feed);
        }
        heads.push(site.client.head());
    }
    let second = Feed::start(&mut site.publishing_feed());
    wait("two feeds compete", || {
        let output = feed.output() + &second.output();
        output.contains("the mirror's position has changed").then_some(()).ok_or(output)
    });
    drop(stop);
    loader.join().unwrap();
    second.stop();
    feed.stop();
    let sent = "SELECT count(*) FROM ledger.transactions WHERE summary LIKE '%into sent'";
    site.commit(&[set("last", 1)]);
    site.assert_equals_fresh("undisturbed", "");
    assert_eq!(site.sql(sent), rounds.to_string());

    site.roll_back(&heads[heads.len() / 2]);
    site.commit(&[put("t", &[&[1, 2, 3]])]);
    site.assert_equals_fresh("fresh", "");
    assert_eq!(site.sql(sent), rounds.to_string());
}
