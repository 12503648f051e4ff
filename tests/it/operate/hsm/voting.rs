//! A node whose vote key is in an agent that fails. The names begin with the rules of node/src/engine/signer.rs.

use std::time::{Duration, Instant};

use consensus::{Message, Record};
use ledger_types::Signature;
use rustix::process::{Pid, Signal, kill_process};
use tests::load::batch;
use tests::testnet::{Testnet, check_stopped};
use tests::user::assert_says;
use tests::wait::PATIENCE;

use super::common::{Agent, ssh_add};
use super::mock::{ALL, Defect, FINALIZE, GUARD_ANSWER, MockAgent, NOTARIZE, PROPOSE};
use crate::hostile::liar::Liar;
use crate::hostile::link::{Ears, say};

const HOME: &str = "--home net/dgt_clust/c1/dgt1";

fn lone_node() -> (Testnet, MockAgent) {
    let mut network = Testnet::create(1, 1);
    let agent = MockAgent::for_vote_key(network.home(0));
    network.start_node(0);
    (network, agent)
}

/// A lone node verifies no vote, so only the driver keeps it from committing a block with zeros for signatures.
#[test]
#[ignore = "slow"]
fn k1_k3_a_failed_or_invalid_signature_is_neither_stored_nor_used() {
    let (mut network, agent) = lone_node();
    for (defect, message, words) in [
        (Defect::Refuses, PROPOSE, "has refused to sign"),
        (Defect::Silent, NOTARIZE, "has not responded within 1 s"),
        (Defect::Invalid, FINALIZE, "has returned an invalid signature"),
    ] {
        network.wait_ready();
        let (head, batch) = (network.client(0).head(), batch(words.get(..10).unwrap()));
        agent.set(defect, message);
        network.client(0).submit(std::slice::from_ref(&batch));
        network.client(0).wait_refusal(words);
        assert_eq!(network.client(0).head(), head);
        if message == FINALIZE {
            network.stop(0);
            let records = network.consensus_file(0).records_below(u8::MAX).unwrap().sound;
            let signatures =
                records.into_iter().filter_map(|(key, value)| match Record::decode(&key, value) {
                    Ok(Record::Voted { vote, .. }) => Some(vote.signature),
                    _ => None,
                });
            let signatures = Vec::from_iter(signatures);
            assert!(!signatures.is_empty() && !signatures.contains(&Signature::ZERO), "{signatures:?}");
            network.start_node(0);
        }
        agent.repair();
        network.wait_committed(&[batch.header_signature]);
    }
    check_stopped(network);
}

#[test]
#[ignore = "slow"]
fn k3_an_agent_whose_signatures_differ_is_refused() {
    const WORDS: &str = "gives different signatures for the same message";
    let mut network = Testnet::create(1, 1);
    let agent = MockAgent::for_vote_key(network.home(0));
    agent.set(Defect::Randomized, ALL);
    network.start_node(0);
    network.client(0).wait_refusal(WORDS);
    network.user().refused("dgt bgt set a 1 --nonce n --key net/dgt_clust/c1/dgt1/keys/vote.priv", WORDS);
    assert_eq!(agent.asked(b"FBFT1"), 0);
}

#[test]
#[ignore = "needs ssh-agent"]
fn k2_k4_a_node_waits_for_an_agent_that_works_and_has_no_other_key() {
    let mut network = Testnet::start(1, 1);
    let home = network.home(0).beside(".");
    let socket = home.scratch("agent.sock");
    let agent = Agent::of_openssh(&socket);
    ssh_add(&home, &socket, "ed25519", "vote");
    network.user().ok("dgt keygen new --key-dir . --agent agent.sock");
    network.user().ok(&format!("dgt rotate --to new.priv {HOME}"));
    network.commit(0, &batch("before"));
    assert!(network.client(0).metric("dgt_vote_signing_seconds_count") >= 3.0);

    ssh_add(&home, &socket, "ecdsa", "other");
    network.client(0).wait_refusal("offers other keys besides the vote key");
    assert_says(
        &network.user().run(&format!("dgt doctor {HOME}")).stdout,
        "the node cannot vote: the agent at",
    );

    // The node is idle, so it must notice each of these without signing.
    let signal = |signal| kill_process(Pid::from_child(&agent.0), signal).unwrap();
    signal(Signal::STOP);
    network.client(0).wait_refusal("has not responded within 1 s");
    drop(agent);
    network.stop(0);
    let generation = || std::fs::read(home.scratch("net/dgt_clust/c1/dgt1/keys/vote-generation")).unwrap();
    let before = generation();
    network.start_node(0);
    assert_eq!(generation(), before, "a start that cannot ask the peers must not count");
    let node = network.client(0);
    node.wait_refusal(&format!("the agent at {} cannot be reached", socket.display()));
    assert_eq!(network.status(0)["obstacle"]["kind"], "no_vote_key");
    assert_eq!(["dgt_votes", "dgt_validators_voting"].map(|name| node.metric(name)), [0.0; 2]);
    assert_eq!(node.get("/blocks")["data"].as_array().unwrap().len(), 3);
    assert_eq!(node.try_submit(&[batch("refused")]).unwrap().status, 503);

    std::fs::remove_file(&socket).unwrap();
    let _agent = Agent::of_openssh(&socket);
    network.user().ok("SSH_AUTH_SOCK=agent.sock ssh-add vote");
    network.commit(0, &batch("after"));
    check_stopped(network);
}

#[test]
#[ignore = "slow"]
fn k2_the_operators_word_on_the_vote_store_waits_for_the_agent() {
    let mut network = Testnet::create(1, 4);
    let agent = MockAgent::for_vote_key(network.home(0));
    agent.set(Defect::Refuses, ALL);
    network.start_with(0, &["--trust-vote-store"]);
    network.client(0).wait_refusal("has refused to sign");
    agent.repair();
    // Without the flag, it would wait for the answers of its peers, which are down.
    network.client(0).wait_status("duty", "votes");
}

#[test]
#[ignore = "slow"]
fn a_peer_gets_only_a_small_share_of_a_slow_key_and_the_doctor_warns_of_it() {
    let mut network = Testnet::create(1, 4);
    let peer = Liar::instead_of(&network, 3);
    let is_question =
        |word: &bytes::Bytes| matches!(Message::decode(word.clone()), Ok(Message::GuardRequest(_)));
    let question = peer.useless(400).into_iter().find(is_question).unwrap();
    let agent = MockAgent::for_vote_key(network.home(0));
    agent.set(Defect::Slow(Duration::from_millis(20)), ALL);
    network.start_node(0);

    let began = Instant::now();
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let (_link, mut ways) = peer.link(peer.doors[0], Ears::Open).await.unwrap();
        let mut pace = tokio::time::interval(Duration::from_millis(10));
        while agent.asked(GUARD_ANSWER) < 3 {
            assert!(began.elapsed() < PATIENCE, "a repeated question must be answered");
            say(&mut ways.consensus, &question).await.unwrap();
            pace.tick().await;
        }
    });
    // Each of the two pauses is 20 times the time for a signature.
    assert!(began.elapsed() >= Duration::from_millis(790), "three answers in {:?}", began.elapsed());
    assert_says(
        &network.user().run(&format!("dgt doctor {HOME}")).stdout,
        "ms for a signature. This slows the node down, because each block needs four",
    );
}
