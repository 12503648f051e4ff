//! How a replica behaves towards clients and operators.

use tests::client::Outcome;
use tests::load::batch;
use tests::node::{Home, Start};
use tests::replicas::follow;
use tests::stopped;
use tests::testnet::Testnet;
use tests::user::assert_says;

use crate::operate::replicas::common::assert_equal;

#[test]
fn a_request_for_a_run_waits_for_its_block() {
    let home = Home::new();
    let node = home.start();
    let client = node.client();
    for (height, status) in [("1", 204), ("1?wait=1", 204), ("18446744073709551615", 204), ("-1", 400)] {
        assert_eq!(client.try_get(&format!("/runs/{height}")).unwrap().status, status, "{height}");
    }
    std::thread::scope(|scope| {
        let agent: ureq::Agent = ureq::Agent::config_builder().proxy(None).build().into();
        let waiting =
            scope.spawn(move || agent.get(format!("{}/runs/3?wait=100", client.url())).call().unwrap());
        ["a", "b", "c"].into_iter().for_each(|name| client.commit(&batch(name)));
        let answer = waiting.join().unwrap();
        assert_eq!(answer.status(), 200);
        assert_eq!(answer.headers()["dgt-head"], client.head().id);
    });
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_replica_of_a_replica_serves_reads_and_forwards_writes() {
    let [home, near_home, far_home] = std::array::from_fn(|_| Home::new());
    let node = home.start();
    // Commit more blocks than fit into one run.
    (0..8).for_each(|round| stopped::fill(&node, &format!("{round}.")));
    let near = follow(&near_home, &home, node.client().url()).serve();
    let far = follow(&far_home, &home, near.client().url()).serve();
    let client = far.client();
    client.wait_same_head(node.client());
    client.wait_ready();
    let status = client.status();
    assert_eq!([&status["role"], &status["duty"]], ["observer", "follows"]);
    assert!(client.get("/votes?height=1")["data"][0].is_object(), "old blocks must have certificates");
    let metrics = client.metrics();
    assert!(
        metrics.contains("\ndgt_behind_seconds ") && !metrics.contains("\ndgt_quorum_heard "),
        "{metrics}"
    );

    for number in 0..20 {
        let batch = batch(&format!("forwarded {number}"));
        client.submit(std::slice::from_ref(&batch));
        let at_once = client.try_outcomes(std::slice::from_ref(&batch.header_signature), 0).unwrap();
        assert_ne!(at_once, [Outcome::Unknown]);
        assert_eq!(client.outcome(&batch.header_signature), Outcome::Committed);
    }
    assert!(matches!(client.decide(&batch("a name that is too long for intkey")), Outcome::Invalid { .. }));
    let mut forged = [batch("valid"), batch("forged")];
    forged[1].header_signature = batch("other").header_signature;
    let refusal = client.try_submit(&forged).unwrap();
    assert_eq!(refusal.status, 400);
    assert_eq!(refusal, node.client().try_submit(&forged).unwrap());

    let api = client.url().replace("http://", "--api=");
    let sources = format!("--follow={}", near.client().url());
    let doctor = || far_home.on_folder(&format!("doctor --admin=127.0.0.1:0 {api} {sources}")).ok();
    doctor();
    let mistaken = far_home.user().with("DGT_ADMIN_ADDRESS", node.client().url().replace("http://", ""));
    // Without this file, a command has only the settings.
    std::fs::remove_file(far_home.path().join("keys/ports")).unwrap();
    mistaken.refused("dgt healthcheck --home=c1/dgt1", "belongs to another process");
    [far, near, node].into_iter().for_each(|node| _ = node.stop());
    assert!(!doctor().contains("will not vote"));
    assert_equal(&near_home, &home);
    assert_equal(&far_home, &home);
}

#[test]
fn useless_sources_are_named_and_the_next_one_is_asked() {
    let [home, foreign_home, replica_home] = std::array::from_fn(|_| Home::new());
    let foreign = foreign_home.start();
    foreign.client().commit(&batch("foreign"));
    let node = home.start();
    node.client().commit(&batch("first"));
    // This source answers requests for runs with 404.
    let without_runs = format!("{}/elsewhere", foreign.client().url());
    let sources = [&without_runs, foreign.client().url(), "nowhere", node.client().url()];
    let replica = follow(&replica_home, &home, sources.join(",")).serve();
    replica.client().wait_same_head(node.client());
    let status = replica.user().ok("dgt status");
    for (source, trouble) in
        sources.iter().zip(["the source has no /runs", "another history", "cannot read the folder"])
    {
        assert_says(&status, &format!("{source}: {trouble}"));
    }
    replica.client().commit(&batch("second"));
    assert_eq!([&foreign, &node].map(|node| node.client().head().height), [1, 2]);
}

#[test]
fn a_replica_without_a_network_file_creates_nothing() {
    let home = Home::new();
    let refusal = Start::new(&home).arg("--follow=fifo").refusal();
    assert!(refusal.contains("--network FILE") && !home.path().exists(), "{refusal}");
}

#[test]
fn a_promoted_replica_knows_that_it_lacks_votes_even_without_the_flag() {
    let mut network = Testnet::start(1, 2);
    network.commit(0, &batch("first"));
    let home = Home::new();
    let replica = follow(&home, network.home(0), network.client(0).url()).serve();
    replica.client().wait_same_head(network.client(0));
    replica.stop();
    network.stop_all();
    tests::node::copy_files(&home.data(), &network.home(1).data());
    std::fs::remove_file(network.home(1).path().join("keys/vote-generation")).unwrap();
    network.start_node(1);
    assert_eq!(network.status(1)["duty"], "forgot");
    network.stop(1);
    network.start_with(1, &["--trust-vote-store"]);
    network.start_node(0);
    network.commit(1, &batch("needs both votes"));
}

mod long {
    use rustix::process::Signal;

    use super::{Home, assert_says, batch, follow};

    #[test]
    #[ignore = "slow"]
    fn replicas_that_are_cut_off_are_not_ready_but_those_of_an_idle_network_are() {
        let [home, near_home, far_home] = std::array::from_fn(|_| Home::new());
        let node = home.start();
        let near = follow(&near_home, &home, node.client().url()).serve();
        let far = follow(&far_home, &home, near.client().url()).serve();
        far.client().wait_ready();
        node.signal(Signal::STOP);
        for (replica, cause) in [(&near, node.client().url()), (&far, "its sources are behind too")] {
            let reason = replica.client().wait_for("/readyz", "more than 30 s behind");
            assert_says(&reason, cause);
            assert_eq!(replica.client().try_get("/readyz").unwrap().status, 503);
            assert_eq!(replica.client().try_submit(&[batch("late")]).unwrap().status, 503);
        }
        node.signal(Signal::CONT);
        far.client().wait_ready();
        assert_eq!(far.client().head().height, 0, "the replica must become ready without a new block");
    }
}
