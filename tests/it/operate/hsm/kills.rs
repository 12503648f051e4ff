//! A validator under load whose `dgt-hsm` is killed. `DGT_HSM_KILLS` sets how often (default 3).

use tests::crowd::Crowd;
use tests::load::batch;
use tests::measure::number_from_env;
use tests::membership::ADMIN;
use tests::random::Random;
use tests::testnet::Testnet;
use tests::user::assert_says;

use super::common::SoftHsm;

#[test]
#[ignore = "needs SoftHSM"]
fn a_validator_rotates_into_an_hsm_and_votes_again_after_each_kill() {
    let mut random = Random::from_env();
    let mut network = Testnet::start(1, 4);
    let hsm = SoftHsm::with_keys(network.home(0), &["vote", "admin"]);
    let (mut agent, _admin) = (hsm.serve_with_files("vote"), hsm.serve_with_files("admin"));
    let user = network.user();
    user.ok(&format!("dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat admin.pub) {ADMIN}"));

    let kills = number_from_env("DGT_HSM_KILLS", 3);
    let crowd = Crowd::of(&network);
    let _agent = crowd.submit_during(&mut random.fork(), || {
        network.wait_height(0, network.client(0).head().height + 2);
        user.ok("dgt rotate --to vote.priv --home net/dgt_clust/c1/dgt1");
        network.wait_votes_in(1);
        assert_says(&user.ok("dgt proposal create example.set_by=hsm --key admin.priv"), "applied");
        for _ in 0..kills {
            network.wait_height(0, network.client(1).head().height + random.below(1..4));
            drop(agent);
            network.client(0).wait_refusal("cannot use its vote key");
            agent = hsm.serve("vote");
            network.wait_node_ready(0);
        }
        agent
    });
    network.wait_same_head();
    println!("{kills} kills, {:?}", crowd.check());

    let mut logs = vec![network.stop(3)];
    network.commit(0, &batch("needs the HSM"));
    for index in 0..3 {
        assert_eq!(network.status(index)["offenders"], serde_json::json!([]));
    }
    logs.extend([2, 1, 0].map(|index| network.stop(index)));
    // A peer bans a validator for an invalid signature.
    for words in ["protocol violation:", "missing from the vote store"] {
        assert!(!logs.iter().any(|log| log.contains(words)), "{words}: {logs:#?}");
    }
    network.check_votes();
    network.check_chain(1);
}
