//! Restores nodes from old copies of their whole folders, including `keys`. No such node may confirm a write on another
//! branch of the chain.

use tests::load::batch;
use tests::membership::grow;
use tests::node::{Home, Start};
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;
use tests::wait::{until, wait};

fn save(home: &Home, name: &str) -> Home {
    let saved = home.beside(name);
    home.user().copy(home.path(), saved.path());
    saved
}

fn restore(home: &Home, saved: &Home) {
    home.user().copy(saved.path(), home.path());
}

/// Asserts that a node refuses writes, and returns why it is not ready.
fn refusal(network: &Testnet, index: usize) -> String {
    let client = network.client(index);
    assert_eq!(client.try_submit(&[batch("fork")]).unwrap().status, 503);
    let answer = client.try_get("/readyz").unwrap();
    assert_eq!(answer.status, 503);
    answer.text
}

#[test]
#[ignore = "slow"]
fn three_nodes_restored_with_their_keys_wait_for_the_fourth() {
    let mut network = Testnet::start(1, 4);
    network.commit_until_all_vote("saved");
    network.stop_all();
    let saved = [0, 1, 2].map(|index| save(network.home(index), &format!("saved-{index}")));
    network.start_all();
    network.commit(0, &batch("paid"));
    let head = network.wait_same_head();
    network.stop_all();

    restore(network.home(0), &saved[0]);
    restore(network.home(1), &saved[1]);
    // Overwriting the files in place keeps their inodes.
    network.user().ok("cp -a --sparse=always saved-2/. net/dgt_clust/c1/dgt3");
    (0..3).for_each(|index| network.start_node(index));
    network.stop(0);
    network.start_node(0);
    for index in 0..3 {
        until("a quorum is heard", || network.status(index), |status| status["is_quorum_heard"] == true);
        assert_says(&refusal(&network, index), "keys/vote-generation is a copy");
    }

    network.start_node(3);
    assert_eq!(network.wait_same_head(), head);
    network.stop_all();
    network.check_votes();
}

#[test]
#[ignore = "slow"]
fn a_founder_that_is_restored_from_before_its_network_grew_does_not_continue_alone() {
    let mut network = Testnet::create(1, 1);
    std::fs::remove_file(network.home(0).path().join("keys/test-network")).unwrap();
    let installed = save(network.home(0), "installed");
    network.start_node(0);
    network.commit(0, &batch("alone"));
    assert!(!network.stop(0).contains("dgt join"), "a first start gives no cause for a warning");
    let saved = save(network.home(0), "saved");
    network.start_node(0);
    let nodes = grow(&network);
    let second = nodes[0].0.client();
    second.commit(&batch("grown"));
    network.stop(0);
    let joining = |network: &Testnet| network.status(0)["joining"]["detail"].to_string();

    // The others dial it. Their proof outlasts a restart, and the flag does not override it.
    restore(network.home(0), &saved);
    for arguments in [&[][..], &["--trust-vote-store"]] {
        network.start_with(0, arguments);
        assert_eq!(network.client(0).try_submit(&[batch("fork")]).unwrap().status, 503);
        assert_says(&joining(&network), "the network has reached epoch 1");
        network.stop(0);
    }

    // Without a sign, the node does not start. `network.join` is a sign even if no source answers.
    restore(network.home(0), &saved);
    let unknown_port = format!("network.address=127.0.0.1:{}", free_ports(1));
    assert_says(
        &Start::as_settled(network.home(0), &[]).set(&[&unknown_port]).refusal(),
        "may be old copies",
    );
    network.start_with(0, &["--set", &format!("network.join=http://127.0.0.1:{}", free_ports(1))]);
    assert_eq!(network.client(0).try_submit(&[batch("fork")]).unwrap().status, 503);
    assert_says(&joining(&network), "network.join suggests that other validators have joined");
    network.stop(0);

    // With the keys of its first day and nothing else, `dgt join` brings it back.
    restore(network.home(0), &installed);
    let user = network.home(0).user();
    let id = network.lineage(0).current();
    let address = second.get("/network")["data"]["addresses"]["c1-1"].as_str().unwrap().to_owned();
    let join = format!("dgt join {} --network-id {id} --name c1-1 --address {address} --home", second.url());
    user.ok(&format!("{join} net/dgt_clust/c1/dgt1"));
    // Keys that have no seat now may have had one.
    user.ok(&format!("dgt keygen vote --key-dir former/keys; {join} former"));
    assert_eq!(user.read("former/keys/committee-changed"), format!("1 {id}"));
    network.start_node(0);
    network.client(0).wait_votes_in(1);
    network.commit(0, &batch("back"));
    assert!(network.client(0).head().height > 2);
}

#[test]
#[ignore = "slow"]
fn a_checkpoint_keeps_followers_off_another_branch() {
    let home = Home::new();
    home.start().stop();
    let twin = save(&home, "twin");
    twin.on_folder("next-start --trust-vote-store").ok();
    let port = format!("network.address=127.0.0.1:{}", free_ports(1));
    let [honest, fork] = [Start::new(&home).arg("--set").arg(&port).serve(), twin.start()];
    honest.client().commit(&batch("honest"));
    ["fork", "longer"].into_iter().for_each(|name| fork.client().commit(&batch(name)));
    let head = honest.client().head();
    let [honest_url, fork_url] = [&honest, &fork].map(|node| node.client().url().to_owned());
    let id = honest.client().status()["network_id"].as_str().unwrap().to_owned();

    let address = format!("127.0.0.1:{}", free_ports(1));
    let join = format!("dgt join {honest_url},{fork_url} --network-id {id} --block {} --name new", head.id);
    home.user().ok(&format!("{join} --address {address} --api 127.0.0.1:0 --home new"));
    let newcomer = home.beside("new");
    let node = Start::new(&newcomer).arg("--set").arg(format!("network.join={fork_url}")).serve();
    wait("the fork is refused", || {
        assert_eq!(node.client().try_get("/readyz").unwrap().status, 503, "at {:?}", node.client().head());
        let following = node.client().status()["following"].to_string();
        if following.contains("another history") { Ok(()) } else { Err(following) }
    });
    assert_eq!(node.client().head().height, 0);
    node.stop();
    let node = newcomer.start();
    until("the honest chain is copied", || node.client().head(), |copied| *copied == head);
    node.client().wait_ready();

    let checkpoint = format!("{}:{}", head.height, head.id);
    let archive = |folder: &str, options: &str| {
        home.user().run(&format!("dgt archive {folder} --network new/etc/network.toml {options}"))
    };
    archive("forked", &format!("--from {fork_url}")).ok();
    assert_says(
        &archive("copy", &format!("--from forked --checkpoint {checkpoint}")).failed(1),
        "another history",
    );
    assert_says(
        &archive("forked", &format!("--from forked --checkpoint {checkpoint}")).failed(1),
        "this copy has another history",
    );
    let beyond = format!("--from forked --checkpoint 9:{}", head.id);
    assert_says(&archive("copy", &beyond).failed(1), "the archive ends at block 0");
    let both = format!("--from {fork_url},{honest_url} --checkpoint {checkpoint}");
    assert_says(&archive("copy", &both).ok(), "ends at block 1");

    fork.stop();
    let refused = Start::new(&twin).arg("--set").arg(format!("network.checkpoint={checkpoint}")).refusal();
    assert_says(&refused, "this node has another history");
}
