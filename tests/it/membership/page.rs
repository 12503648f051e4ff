//! Runs the commands in docs/operate/membership.md, changing only the ports.

use tests::node::Start;
use tests::testnet::{Testnet, free_ports};
use tests::workspace;

use crate::membership::common::{
    ADMIN, assert_says, batch, dgt, suggested, wait_all_vote_in, wait_for_words, wait_votes_in,
};

/// The commands in one section of docs/operate/membership.md. The section's heading starts with `heading`.
pub(crate) fn recipe<const N: usize>(heading: &str) -> [String; N] {
    let page = std::fs::read_to_string(workspace::root().join("docs/operate/membership.md")).unwrap();
    let section = page.split("\n## ").find(|section| section.starts_with(heading)).unwrap();
    let lines = section.split("```").skip(1).step_by(2).flat_map(|block| block.trim().lines());
    lines.map(str::to_owned).collect::<Vec<_>>().try_into().unwrap()
}

fn word_after<'a>(text: &'a str, word: &str) -> &'a str {
    text.split_whitespace().skip_while(|it| *it != word).nth(1).unwrap()
}

#[test]
#[ignore = "slow"]
fn a_reader_adds_a_fifth_node_rotates_its_key_and_removes_another() {
    let mut network = Testnet::start(1, 4);
    let port = free_ports(15);
    let urls = [0, 1].map(|index| network.client(index).url().to_owned());
    let with_ports = |line: String| {
        line.replace("http://127.0.0.1:8108", &urls[0])
            .replace("http://127.0.0.1:8109", &urls[1])
            .replace(":8105", &format!(":{port}"))
            .replace(":8112", &format!(":{}", port + 7))
    };
    let [_create, _up, first_status, join, add, start, show, status] =
        recipe("Adding a node").map(with_ports);
    let joined =
        dgt(&network, &join.replace("ID", word_after(&dgt(&network, &first_status).ok(), "network"))).ok();
    let add = add
        .replace("VOTE_KEY", word_after(&joined, "--vote-key"))
        .replace("NET_KEY", word_after(&joined, "--net-key"));
    assert_eq!(suggested(&joined, "dgt topology"), add.replace(ADMIN, &format!("--url {}", urls[0])));
    assert_eq!([suggested(&joined, "dgt start"), suggested(&joined, "dgt status")], [&start, &status]);
    let added = dgt(&network, &add).ok();
    for words in ["quorum 3 of 4", "quorum 4 of 5", "waits for c1-5"] {
        assert_says(&added, words);
    }
    assert_says(&dgt(&network, &show).ok(), "agreed    add c1-5");
    assert_healthy(&network, "node5");

    let home = network.home(0).beside("node5");
    let fifth = Start::as_settled(&home, &[]).serve();
    wait_for_words(&network, &status, ", votes\n");
    wait_all_vote_in(&network, 1);
    assert_says(&dgt(&network, &show).ok(), "AA.aa5");
    network.stop(3);
    network.commit(0, &batch("needs the fifth"));

    let [rotate, forget] = recipe("Rotating a key");
    dgt(&network, &rotate).ok();
    assert_says(&dgt(&network, &forget).ok(), "deleted vote-1");
    network.commit(0, &batch("needs the new key"));
    network.start_node(3);
    wait_all_vote_in(&network, 2);

    let [remove, status] = recipe("Removing a node").map(with_ports);
    let removed = dgt(&network, &remove).ok();
    assert_says(&removed, "c1: c1-1, (vacant), c1-3, c1-4, c1-5");
    assert_says(&removed, "admin key can still propose and vote");
    assert_says(&wait_for_words(&network, &status, "leaving    done"), "switched off");
    assert_healthy(&network, "net/dgt_clust/c1/dgt2");
    network.stop(1);
    wait_votes_in(fifth.client(), 3);
    assert_healthy(&network, "node5");
    fifth.stop();
    network.commit(0, &batch("three of four"));
    let report = assert_healthy(&network, "node5");
    assert!(!report.contains("c1-2"), "a removed validator must not be reported: {report}");
}

/// Asserts that `dgt config validate` and `dgt doctor` succeed, and returns the report of `dgt doctor`.
fn assert_healthy(network: &Testnet, home: &str) -> String {
    dgt(network, &format!("config validate --home {home}")).ok();
    dgt(network, &format!("doctor --home {home}")).ok()
}
