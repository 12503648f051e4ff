//! The source of a replica, a feed or an archive vanishes, or a firewall forgets the connections to it.

use std::fs::File;
use std::process::{Child, Stdio};
use std::time::Instant;

use dgt_client::api::NOT_FORWARDED;
use tests::feed::{Feed, MIRROR, Mirrored};
use tests::firewall::{Firewall, assert_soon, port_of};
use tests::front::forward;
use tests::load::batch;
use tests::node::{Home, Node};
use tests::replicas::follow;
use tests::tables::create_publishable;
use tests::user::assert_says;
use tests::wait::until;

/// A way to a node that the firewall can cut without cutting off the test. Returns its URL.
fn way_to(node: &Node) -> String {
    let address = node.client().url().replace("http://", "");
    format!("http://{}", forward(move || address.clone(), |_| ()))
}

#[test]
#[ignore = "needs root"]
fn a_replica_notices_that_its_source_has_vanished() {
    Firewall::around(|firewall| {
        let [home, replica_home] = std::array::from_fn(|_| Home::new());
        let validator = home.start();
        let source = way_to(&validator);
        let mut replica = follow(&replica_home, &home, &source).serve();
        let client = replica.client().clone();
        let post = |name: &str| client.try_submit(&[batch(name)]).unwrap();
        let fresh_read = || client.try_get("/blocks?limit=1&fresh=true").unwrap();
        let recover = |name: &str, since: Instant| {
            std::thread::scope(|scope| {
                scope.spawn(|| {
                    until("a post succeeds", || post(name), |answer| answer.status == 202);
                    assert_soon(&format!("{name}: a post succeeds"), since);
                });
                until("a fresh read succeeds", fresh_read, |answer| answer.status == 200);
                assert_soon(&format!("{name}: a fresh read succeeds"), since);
            });
            client.commit(&batch(name));
        };
        recover("started", Instant::now());
        firewall.forget(port_of(&source));
        recover("forgotten", Instant::now());

        firewall.unplug(port_of(&source));
        let vanished = Instant::now();
        std::thread::scope(|scope| {
            scope.spawn(|| {
                assert_says(&post("lost").text, NOT_FORWARDED);
                assert_soon("a post fails", vanished);
            });
            assert_says(&fresh_read().text, "no answer");
            assert_soon("a fresh read fails", vanished);
        });
        until("the status names the source", || client.status().to_string(), |it| it.contains("no answer"));
        assert_soon("the replica cannot follow", vanished);
        replica.await_warning("cannot follow this source");
        firewall.heal();
        recover("healed", Instant::now());
    });
}

#[test]
#[ignore = "needs PostgreSQL and root"]
fn a_feed_notices_that_its_node_has_vanished() {
    Firewall::around(|firewall| {
        let site = Mirrored::start();
        site.commit(&[create_publishable("t", "k LONG")]);
        site.sql("CREATE TABLE stage (k int); SELECT ledger.publish('stage', 't')");
        let mut feed = Feed::start(&mut site.publishing_feed());
        let publish = |key: u8| site.sql(&format!("INSERT INTO stage VALUES ({key})"));
        let await_row =
            |key: &str| site.postgres.await_answer(MIRROR, "SELECT max(k) FROM containers.t", key);
        publish(1);
        await_row("1");

        firewall.unplug(port_of(site.client.url()));
        let vanished = Instant::now();
        publish(2);
        feed.await_output(&format!("warning: {}: no answer", site.client.url()));
        assert_soon("the feed cannot fetch", vanished);
        feed.await_output("cannot publish");
        assert_soon("the feed cannot publish", vanished);
        firewall.heal();
        await_row("2");

        firewall.forget(port_of(site.client.url()));
        let vanished = Instant::now();
        publish(3);
        await_row("3");
        assert_soon("forgotten: a published row is back", vanished);
    });
}

struct Running(Child);

impl Drop for Running {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

#[test]
#[ignore = "needs root"]
fn an_archive_notices_that_its_node_has_vanished() {
    Firewall::around(|firewall| {
        let home = Home::new();
        let node = home.start();
        let (source, user) = (way_to(&node), home.user());
        let mut archive = home.command();
        archive.args(["archive", "fifo", "--every", "10ms", "--from", &source, "--home"]).arg(home.path());
        let log = File::create(user.file("log")).unwrap();
        archive.stdin(Stdio::null()).stdout(log.try_clone().unwrap()).stderr(log);
        let _running = Running(archive.spawn().unwrap());
        let await_words =
            |words: &str| until("the archive says so", || user.read("log"), |log| log.contains(words));
        node.client().commit(&batch("first"));
        await_words("up to block 1");

        firewall.unplug(port_of(&source));
        let vanished = Instant::now();
        await_words("no answer");
        assert_soon("the archive cannot fetch", vanished);
        firewall.heal();
        node.client().commit(&batch("second"));
        await_words("up to block 2");

        firewall.forget(port_of(&source));
        let vanished = Instant::now();
        node.client().commit(&batch("third"));
        await_words("up to block 3");
        assert_soon("forgotten: the archive goes on", vanished);
    });
}
