use ledger_types::proto::client as proto;
use tests::epochs::{change_quorum, rotate};
use tests::load::batch;
use tests::node::{Home, Node};

/// The batch that [`in_epoch_3`] commits in the given epoch.
pub(crate) fn batch_of_epoch(epoch: u64) -> proto::Batch {
    batch(&format!("epoch {epoch}"))
}

/// Starts a single-node network and commits a batch in each of epochs 0 to 3. A vote key rotation starts epoch 2.
pub(crate) fn in_epoch_3(home: &Home) -> Node {
    let node = home.start();
    let client = node.client();
    client.commit(&batch_of_epoch(0));
    change_quorum(home, client, "nodes");
    client.commit(&batch_of_epoch(1));
    rotate(home, client, "second");
    client.commit(&batch_of_epoch(2));
    change_quorum(home, client, "clusters");
    client.commit(&batch_of_epoch(3));
    node
}

/// Runs `dgt verify` on each stopped node, and asserts that all have the same blocks, state and receipts.
pub(crate) fn assert_equal(homes: &[&Home]) {
    for home in homes {
        home.on_folder("verify").ok();
        assert_eq!(home.digests()[..3], homes[0].digests()[..3]);
    }
}
