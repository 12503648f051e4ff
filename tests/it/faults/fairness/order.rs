//! An idle node executes a list of batches in its order, whatever their families.

use ledger_types::contract::DEFAULT_FUEL;
use tests::client::Client;
use tests::load::{inc, set};
use tests::testnet::Testnet;
use tests::wait::wait;

use super::common::{batch, deploy, ids, quick, serve, task};

/// The places in `posted` of the batches in the newest blocks, in the order of their execution.
fn executed(node: &Client, posted: &[String]) -> Vec<usize> {
    let blocks = node.get(&format!("/blocks?limit={}", 2 * posted.len()))["data"].take();
    let ids =
        blocks.as_array().unwrap().iter().rev().flat_map(|it| it["header"]["batch_ids"].as_array().unwrap());
    ids.filter_map(|id| posted.iter().position(|it| id == it)).collect()
}

#[test]
#[ignore = "slow"]
fn a_list_of_several_families_keeps_its_order() {
    let network = Testnet::start_with_components(1, 1);
    let node = network.client(0);
    deploy(&network, &["left", "right"], DEFAULT_FUEL);
    serve(&network, &["outside"]);
    node.commit(&batch("customer", [set("counter", 0)]));
    let (built_in, outside) = (inc("counter", 1), task("outside", 0, "valid"));
    let mut list = [
        vec![built_in.clone()],
        vec![quick("left")],
        vec![outside.clone()],
        vec![quick("right")],
        vec![built_in],
        vec![quick("right"), quick("left")],
        vec![outside, quick("left")],
        vec![quick("left")],
    ];
    // A busy machine can make any batch slow, and then the order is not promised.
    wait("the list keeps its order, whichever batch is its first", || {
        for _ in 0..list.len() {
            list.rotate_left(1);
            let batches = list.clone().map(|transactions| batch("customer", transactions));
            node.submit(&batches);
            network.wait_committed(&ids(&batches));
            let order = executed(node, &ids(&batches));
            if !order.iter().copied().eq(0..list.len()) {
                return Err(format!("{order:?}"));
            }
        }
        Ok(())
    });
}
