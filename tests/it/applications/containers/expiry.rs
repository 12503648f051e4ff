//! `--keep` and `sweep`.

use tests::testnet::Testnet;
use tests::user::{User, assert_says};
use tests::wait::{now_ms, until};
use txfamilies::container::{NAMESPACE, timestamp};

use crate::applications::containers::common::{first_row, four_nodes, with_container};

#[test]
fn stored_rows_expire_only_with_consent() {
    let (user, _node) = with_container("'ts TIMESTAMP PRIMARY KEY'");
    for days in [1, 30, 100] {
        let time = timestamp::format(now_ms().cast_signed() - days * 86_400_000);
        user.ok(&format!("dgt container put t ts={time}"));
    }
    let alter = |flags: &str| user.run(&format!("dgt container alter t --keep {flags}"));
    let rows = || user.ok("dgt container export t").lines().count() - 1;
    assert_says(&alter("6m --force").failed(2), "write min for minutes, or mo for months");
    assert_says(&alter("6min").failed(2), "an age of 6 minutes would expire 3 rows of t at once");
    alter("6mo").ok();
    assert_says(&alter("2mo").failed(2), "1 row of t at once, and for ever. To erase them, add --force");
    assert_eq!(rows(), 3);
    alter("2mo --force").ok();
    assert_eq!(rows(), 2);
}

fn rows_that_expire_during_an_import_do_not_stop_it(network: &Testnet, user: &User) {
    let start_ms = now_ms().cast_signed();
    let expiring = (0..2_500).map(|step| start_ms - 60_000 + 2 * step);
    user.save(
        "edge.csv",
        expiring.chain([start_ms + 600_000]).map(timestamp::format).collect::<Vec<_>>().join("\n"),
    );
    assert_says(&user.ok("dgt container import pings edge.csv --columns ts"), "expired");
    wait_until(start_ms + 5_000);
    user.ok("dgt container sweep");
    assert_eq!(stored_rows(network), [2; 4]);
}

fn wait_until(time_ms: i64) {
    until("the rows are old enough", now_ms, |now| now.cast_signed() > time_ms);
}

/// The number of rows in each node's state, not counting the entry for the container's definition.
fn stored_rows(network: &Testnet) -> [usize; 4] {
    network.wait_same_head();
    let path = format!("/state?address={NAMESPACE}");
    [0, 1, 2, 3].map(|node| network.client(node).get(&path)["data"].as_array().unwrap().len() - 1)
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn rows_expire_at_the_same_height_everywhere_and_only_they_are_swept() {
        let network = four_nodes();
        let users = [0, 1, 2, 3].map(|node| network.user_of(node));
        let user = &users[0];
        user.ok("dgt container create pings 'ts TIMESTAMP PRIMARY KEY' --keep 60s");
        let expires_ms = now_ms().cast_signed() + 15_000;
        let [old, young] = [expires_ms - 60_000, expires_ms + 3_600_000].map(timestamp::format);
        user.save("pings.csv", format!("ts\n2020-01-01\n{old}\n{young}\n"));
        assert_eq!(user.ok("dgt container import pings pings.csv"), "pings: 2 rows written, 1 expired\n");
        let before = network.wait_same_head();
        wait_until(expires_ms);
        users.iter().for_each(|user| assert_eq!(first_row(user, "SELECT count(*) FROM pings"), "2"));

        // This sweep is rejected, but it still creates a block. That moves the head's timestamp past the expiry time.
        user.refused(&format!("dgt container sweep pings {young}"), "has not expired");
        assert_eq!(network.wait_same_head().height, before.height + 1);
        for user in &users {
            assert_eq!(
                user.ok(&format!("dgt container export pings --head {}", before.id)),
                format!("ts\n{old}\n{young}\n")
            );
            assert_eq!(user.ok("dgt container export pings"), format!("ts\n{young}\n"));
            assert_eq!(first_row(user, "SELECT count(*) FROM pings"), "1");
        }
        assert_eq!(stored_rows(&network), [2; 4]);
        assert_eq!(user.ok("dgt container sweep pings"), "1 row swept\n");
        assert_eq!(stored_rows(&network), [1; 4]);
        assert_eq!(user.ok("dgt container sweep"), "0 rows swept\n");
        assert_eq!(
            user.ok("dgt container import pings pings.csv"),
            "pings: 0 rows written, 1 unchanged, 2 expired\n"
        );

        rows_that_expire_during_an_import_do_not_stop_it(&network, user);
    }
}
