//! `dgt rotate`.

use std::process::Stdio;

use tests::binary::Ran;
use tests::testnet::Testnet;

use crate::membership::common::{assert_says, batch, command, dgt, wait_all_vote_in};

#[test]
fn all_nodes_rotate_at_the_same_time() {
    let network = Testnet::start(1, 4);
    let rotations = [0, 1, 2, 3].map(|index| {
        let mut rotate = command(&network, &format!("rotate --home net/dgt_clust/c1/dgt{}", index + 1));
        rotate.env_remove("DGT_API_URL").stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap()
    });
    for ran in rotations.map(|rotation| Ran::from(rotation.wait_with_output().unwrap())) {
        ran.ok();
    }
    wait_all_vote_in(&network, 4);
    network.commit(0, &batch("new keys"));
}

#[test]
fn no_key_is_lost_that_the_committee_lists_or_may_list() {
    const ROTATE: &str = "rotate --home net/dgt_clust/c1/dgt1";
    let mut network = Testnet::start(1, 1);
    network.commit(0, &batch("before"));
    let before = network.client(0).head();
    let forget = format!("{ROTATE} --forget");
    // Simulate a rotation that was interrupted after writing its new key, but before sending anything.
    let keys = network.home(0).path().join("keys");
    let next = "07".repeat(32);
    std::fs::write(keys.join("vote.next.priv"), &next).unwrap();
    assert_says(&dgt(&network, &forget).ok(), "no retired keys");
    assert_says(&dgt(&network, ROTATE).ok(), "dgt1/keys again");
    assert_eq!(std::fs::read_to_string(keys.join("vote.priv")).unwrap().trim(), next);
    assert_says(&dgt(&network, ROTATE).failed(1), "already rotated");
    assert!(!keys.join("vote.next.priv").exists());

    network.stop(0);
    assert_says(&network.home(0).dgt(ROTATE.split(' ')).failed(1), "no validator is running");
    let rollback = format!(
        "rollback --to-height {} --to-block {} --home net/dgt_clust/c1/dgt1",
        before.height, before.id
    );
    network.home(0).dgt(rollback.split(' ')).ok();
    network.start_node(0);
    assert_says(&dgt(&network, &forget).failed(1), "an older key may still be needed");
    network.commit(0, &batch("with the old key"));
    dgt(&network, ROTATE).ok();
    assert_says(&dgt(&network, &forget).ok(), "deleted vote-0, vote-0-1");
    network.commit(0, &batch("with the third key"));
}
