//! Runs the commands in docs/operate/membership.md, changing only the ports.

use tests::load::batch;
use tests::membership::ADMIN;
use tests::node::Start;
use tests::page::Page;
use tests::testnet::{Testnet, free_ports};
use tests::user::{User, assert_says, assert_says_all, suggested};

fn recipe<const N: usize>(name: &str) -> [String; N] {
    Page::read("docs/operate/membership.md").commands(name)
}

fn word_after<'a>(text: &'a str, word: &str) -> &'a str {
    text.split_whitespace().skip_while(|it| *it != word).nth(1).unwrap()
}

/// Asserts that `dgt config validate` and `dgt doctor` succeed, and returns the report of `dgt doctor`.
fn assert_healthy(user: &User, home: &str) -> String {
    user.ok(&format!("dgt config validate --home {home}"));
    user.ok(&format!("dgt doctor --home {home}"))
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_reader_adds_a_fifth_node_rotates_its_key_and_removes_another() {
        let mut network = Testnet::start(1, 4);
        let user = network.user();
        let port = free_ports(15);
        let urls = [0, 1].map(|index| network.client(index).url().to_owned());
        let with_ports = |line: String| {
            line.replace("http://127.0.0.1:8108", &urls[0])
                .replace("http://127.0.0.1:8109", &urls[1])
                .replace(":8105", &format!(":{port}"))
                .replace(":8112", &format!(":{}", port + 7))
        };
        let [_create, _up, first_status] = recipe("test-network").map(with_ports);
        let [join] = recipe("join").map(with_ports);
        let [add] = recipe("add").map(with_ports);
        let [start] = recipe("start").map(with_ports);
        let [show, status] = recipe("check").map(with_ports);
        let joined = user.ok(&join.replace("ID", word_after(&user.ok(&first_status), "network")));
        let add = add
            .replace("VOTE_KEY", word_after(&joined, "--vote-key"))
            .replace("NET_KEY", word_after(&joined, "--net-key"));
        assert_eq!(suggested(&joined, "dgt topology"), add.replace(ADMIN, &format!("--url {}", urls[0])));
        assert_eq!([suggested(&joined, "dgt start"), suggested(&joined, "dgt status")], [&start, &status]);
        assert_says_all(&user.ok(&add), &["quorum 3 of 4", "quorum 4 of 5", "waits for c1-5"]);
        assert_says(&user.ok(&show), "agreed    add c1-5");
        assert_healthy(&user, "node5");

        let home = network.home(0).beside("node5");
        let fifth = Start::as_settled(&home, &[]).serve();
        user.wait_for(&status, ", votes\n");
        network.wait_votes_in(1);
        assert_says(&user.ok(&show), "AA.aa5");
        network.stop(3);
        network.commit(0, &batch("needs the fifth"));

        let [rotate] = recipe("rotate");
        let [forget] = recipe("forget");
        user.ok(&rotate);
        assert_says(&user.ok(&forget), "deleted vote-1");
        network.commit(0, &batch("needs the new key"));
        network.start_node(3);
        network.wait_votes_in(2);

        let [remove, status] = recipe("remove").map(with_ports);
        let removed = user.ok(&remove);
        assert_says(&removed, "c1: c1-1, (vacant), c1-3, c1-4, c1-5");
        assert_says(&removed, "admin key can still propose and vote");
        assert_says(&user.wait_for(&status, "leaving    done"), "switched off");
        assert_healthy(&user, "net/dgt_clust/c1/dgt2");
        network.stop(1);
        fifth.client().wait_votes_in(3);
        assert_healthy(&user, "node5");
        fifth.stop();
        network.commit(0, &batch("three of four"));
        let report = assert_healthy(&user, "node5");
        assert!(!report.contains("c1-2"), "a removed validator must not be reported: {report}");
    }
}
