//! Tests for moving an existing validator to a new machine.

use tests::front;
use tests::load::batch;
use tests::membership::{ADMIN, Newcomer};
use tests::node::Start;
use tests::testnet::{Testnet, free_ports};
use tests::user::{assert_says, assert_says_all, suggested};

use crate::operate::membership::common::{SECOND_ADMIN, require_two_votes};

#[test]
#[ignore = "slow"]
fn two_members_replace_a_machine_and_the_old_one_is_told_when_it_returns() {
    let mut network = Testnet::start(1, 4);
    let user = network.user();
    require_two_votes(&user);
    network.kill(2);
    let newcomer = Newcomer::new(&network, "c1-3", "new");
    let joined = user.ok(&format!("{} 2>&1", newcomer.join));
    assert!(!joined.contains("was retired"), "{joined}");
    let replace = suggested(&joined, "dgt topology replace c1-3");
    let node = newcomer.start();
    let proposed = user.ok(&format!("{replace} --for-approval {ADMIN}"));
    node.user().wait_for("dgt status", "joining    waits");
    let api = node.client().url().trim_start_matches("http://");
    assert_says(&user.ok(&format!("dgt doctor --home new --api {api}")), "has not joined yet");
    assert_says(&user.ok("dgt proposal list"), "replace c1-3 with a machine at");
    assert_says(&user.ok("dgt topology show"), "1 of 2 required votes");
    user.run(&format!("{replace} {ADMIN}")).failed(4);
    let vote = format!("{} {SECOND_ADMIN}", suggested(&proposed, "dgt proposal vote"));
    assert_says(&user.ok(&vote), "agreed on the change: replace c1-3");
    node.client().wait_votes_in(1);
    network.wait_votes_in(1);
    network.stop(3);
    network.commit(0, &batch("needs the new one"));
    assert_says(&user.ok(&format!("{replace} {ADMIN}")), "unchanged");

    network.start_node(2);
    network.user_of(2).wait_for("dgt status", "replaced");
    network.stop(2);
    network.commit(0, &batch("undisturbed"));

    // The old machine's bundle would bring the retired key back.
    user.ok("mkdir alpha; dgt keys export alpha/c1-3.keys --home net/dgt_clust/c1/dgt3");
    user.ok("dgt member init alpha --node c1-3=a.example:8101");
    let (url, id) = (network.client(0).url(), network.status(0)["network_id"].take());
    let deploy =
        format!("dgt deploy compose alpha --join {url} --network-id {id} --out site --replace-validator");
    let refusal = user.run(&deploy).failed(2);
    assert_says_all(&refusal, &["c1-3 was retired after epoch 0", "make new keys with `dgt member init`"]);
    user.ok(&format!("{deploy} --allow-retired-key"));
}

#[test]
fn a_scripts_vote_for_a_retired_key_needs_a_flag() {
    let network = Testnet::start(1, 1);
    let user = network.user();
    let key = user.read("net/dgt_clust/c1/dgt1/keys/vote.pub");
    network.commit(0, &network.rotation(0));
    network.wait_votes_in(1);
    user.ok(&Newcomer::new(&network, "c1-2", "new").join);
    let add = format!(
        "dgt topology add c1-2 --cluster c1 --vote-key {key} --net-key $(cat new/keys/net.pub) \
         --address 127.0.0.1:{} --force {ADMIN}",
        free_ports(1)
    );
    assert_says_all(
        &user.run(&add).failed(2),
        &["c1-2 was retired after epoch 0", "add --allow-retired-key"],
    );
    assert_says(&user.ok(&format!("{add} --allow-retired-key")), "agreed on");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_machine_with_saved_keys_needs_no_vote_even_after_a_rotation() {
        let mut network = Testnet::start(1, 4);
        let user = network.user();
        user.ok("dgt keys export old.keys --home net/dgt_clust/c1/dgt3");
        user.ok("dgt rotate --home net/dgt_clust/c1/dgt3");
        network.wait_votes_in(1);
        network.commit(0, &batch("rotated"));
        network.kill(2);
        let newcomer = Newcomer::new(&network, "c1-3", "new");
        user.ok("mkdir -p new/keys; cp net/dgt_clust/c1/dgt3/keys/{vote,net}.priv new/keys");
        // The node has to take its seat in the middle of the epoch, when it has reached this block.
        let join = format!("{} --block {}", newcomer.join, network.client(0).head().id);
        assert_says(&user.ok(&join), "dgt start --home new --restored");
        user.ok(&format!("dgt topology address {} --home new", newcomer.address));
        assert_eq!(network.client(0).get("/network")["data"]["addresses"]["c1-3"], *newcomer.address);
        let node = Start::as_settled(&newcomer.home, &[]).arg("--restored").serve();
        node.client().wait_votes_in(1);
        network.stop(3);
        network.commit(0, &batch("needs the new one"));

        // The bundle from before the rotation would bring the retired key back.
        let stale = Newcomer::new(&network, "c1-3", "stale");
        user.ok("dgt keys import old.keys --home stale");
        let declined = user.at_terminal(&stale.join, "n\n");
        assert_says_all(&declined.stdout, &["Join with the retired key?", "cancelled"]);
        require_two_votes(&user);
        let retired = ["c1-3 was retired after epoch 0", "newer key bundle", "empty folder"];
        assert_says(&user.run(&stale.join).failed(2), "add --allow-retired-key");
        let joined = user.ok(&format!("{} --allow-retired-key", stale.join));
        let replace = suggested(&joined, "dgt topology replace c1-3");
        let propose = format!("{replace} --for-approval {ADMIN}");
        assert_says_all(&user.run(&propose).failed(2), &retired);
        let proposed = user.ok(&format!("{propose} --allow-retired-key"));
        let url = network.client(0).url().to_owned();
        let withholding = front::serve(move |request| match request.target().starts_with("/network") {
            true => front::response("404 Not Found"),
            false => request.pass_to(&url),
        });
        let vote = suggested(&proposed, "dgt proposal vote");
        let id = vote.split(' ').nth(3).unwrap();
        assert_says_all(&user.ok(&format!("dgt proposal show {id} 2>&1")), &retired);
        let unchecked = "cannot check whether a vote key was retired";
        user.refused(&format!("dgt proposal show {id} --url {withholding}"), unchecked);
        let vote = format!("{vote} {SECOND_ADMIN}");
        assert_says(&user.run(&vote).failed(2), "To vote for the retired key, add --force");
        user.ok(&format!("{vote} --force"));
    }
}
