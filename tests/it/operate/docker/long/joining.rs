//! Runs the recipe "Adding and removing nodes" from docs/operate/docker.md under load.

use std::sync::atomic::{AtomicBool, Ordering};

use tests::client::{Client, Outcome};
use tests::docker::Containers;
use tests::page::Page;
use tests::testnet::free_ports;
use tests::wait::until;

use crate::operate::docker::{Over, new_batch};

/// Returns the Compose file and commands from the section of `docs/operate/docker.md` on adding and removing nodes, adapted to
/// the test's ports and project name.
fn recipe<const N: usize>(network: &Containers, fifth_port: u16) -> (String, [String; N]) {
    let text = Page::read("docs/operate/docker.md")
        .text
        .replace("http://c1-1:8108", &network.client(0).url().replace("127.0.0.1", "c1-1"))
        .replace(":8112:", &format!(":{fifth_port}:"))
        .replace("1x4_network", &network.project().full_name("network"))
        .replace(" ID ", &format!(" {} ", network.status(0)["network_id"].as_str().unwrap()));
    let page = Page { text };
    let commands =
        Vec::from_iter(["add", "remove"].map(|name| page.block(name)).concat().lines().map(str::to_owned));
    (page.block("fifth-node"), commands.try_into().unwrap())
}

#[test]
#[ignore = "needs Docker"]
fn a_fifth_node_joins_and_another_leaves_without_a_failed_write() {
    tests::docker::require_docker();
    let mut network = Containers::up(1, 4);
    let port = free_ports(1);
    let (file, [join, add, up, joining, remove, leaving, stop]) = recipe(&network, port);
    network.project_mut().change(&file);
    // `exec` needs `-T`, because tests run without a terminal.
    let compose = |line: &str| {
        network.project().compose(&line.replace(" exec ", " exec -T ").split(' ').skip(1).collect::<Vec<_>>())
    };
    let wait_for = |line: &str, words: &str| until(words, || compose(line), |it| it.contains(words));
    let is_over = AtomicBool::new(false);
    let written = std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let staying = (0..3).cycle().take_while(|_| !is_over.load(Ordering::SeqCst));
            staying.map(|index| network.client(index).commit(&new_batch())).count()
        });
        let over = Over(&is_over);
        let joined = compose(&join);
        let key = |flag| joined.split_whitespace().skip_while(|word| *word != flag).nth(1).unwrap();
        compose(&add.replace("VOTE_KEY", key("--vote-key")).replace("NET_KEY", key("--net-key")));
        compose(&up);
        network.project().wait_healthy("c1-5");
        wait_for(&joining, ", votes\n");
        compose(&remove);
        wait_for(&leaving, "leaving    done");
        compose(&stop);
        drop(over);
        writer.join().unwrap()
    });
    eprintln!("{written} batches written during the committee changes");
    assert!(written > 0);
    // Stop one more node, so that the quorum needs the fifth node's vote.
    network.docker("stop", 2);
    assert_eq!(Client::new(&format!("http://127.0.0.1:{port}")).decide(&new_batch()), Outcome::Committed);
}
