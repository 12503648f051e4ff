//! Networks whose validators have pruned.

use tests::load::batch;
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL, Past, add_blocks, base_of, close_pair, start};

#[test]
#[ignore = "slow"]
fn a_lagging_validator_is_served_by_the_one_peer_with_the_blocks_and_no_id_is_lost_when_all_prune() {
    let mut network = start(4);
    let past = Past::commit(network.client(0));
    network.wait_same_head();
    close_pair(network.client(0));
    add_blocks(network.client(0), KEPT_BLOCKS + 8);
    network.wait_same_head();
    network.wipe(3);
    network.stop_all();
    (0..2).for_each(|index| drop(network.home(index).on_folder(PRUNE_ALL).ok()));
    network.start_all();
    network.commit_until_all_vote("served");
    for index in 0..4 {
        let log = network.stop(index);
        assert!(!log.contains("cannot respond") && !log.contains("violation"), "{log}");
    }

    // The emptied node has taken the blocks in runs, so its first pair may end with a later block.
    network.start_all();
    network.wait_ready();
    add_blocks(network.client(0), KEPT_BLOCKS);
    network.wait_same_head();
    network.stop_all();
    (2..4).for_each(|index| drop(network.home(index).on_folder(PRUNE_ALL).ok()));
    network.start_all();
    network.commit(0, &batch("all have pruned"));
    for index in 0..4 {
        network.wait_node_ready(index);
        assert!(base_of(network.client(index)) > Some(past.height));
        past.assert_remembered(network.client(index));
    }
    network.wait_same_head();
    network.stop_all();
    network.check_votes();
}
