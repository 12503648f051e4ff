//! The information that a joining node obtains from the network.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, ensure};
use dgt_client::proof::{Anchor, NetworkHistory, Unvoted};
use genesis::NetworkFile;
use ledger_types::{BlockId, NetworkId, Topology};

use crate::connection::client::Connection;
use crate::proof::unvoted::unvoted_at_node;
use dgt::runs::{Checkpoint, Cursor};

pub(crate) struct ServedNetwork {
    pub(crate) anchor: Anchor,
    pub(crate) file: NetworkFile,
    pub(crate) epoch: u64,
    pub(crate) committee: Topology,
    pub(crate) checkpoint: Option<Checkpoint>,
    pub(crate) unvoted: Vec<Unvoted>,
    /// Each validator's `HOST:PORT`, by name. Unlike the other fields, the addresses are not verified. This is safe
    /// because every link authenticates its peer.
    pub(crate) addresses: BTreeMap<String, String>,
}

impl ServedNetwork {
    /// Fetches the network's details from `node` and verifies them against the network id. If `block` is given, the
    /// node must also prove that this block is final in its chain.
    pub(crate) fn fetch(node: &Connection, id: NetworkId, block: Option<BlockId>) -> Result<Self> {
        let NetworkHistory { mut anchor, answer } = node.ask(|node| node.history(id))?;
        anchor.genesis().file.settings().check_executable().context("the node's network file")?;
        node.require_known_protocol("a node of this version cannot join the network")?;
        let mut checkpoint = None;
        if let Some(block) = block {
            // The caller checks `unvoted`, which covers the whole network.
            anchor.accept_unvoted(anchor.network_id());
            let proven = node.ask(|node| Ok(anchor.verify_certificate(&node.certificate(&block)?)?));
            let proven = proven.context("--block: the node cannot prove that this block is final")?;
            ensure!(
                proven.header.id() == block,
                "--block: the node sent a proof for a different block than the one \
                 that you named"
            );
            let block = Cursor { height: proven.header.height, block };
            checkpoint = Some(Checkpoint { block, network: Some(anchor.network_id()) });
        }
        let unvoted = unvoted_at_node(node, &mut anchor);
        let newest = anchor.newest();
        Ok(Self {
            file: anchor.genesis().file.clone(),
            epoch: newest.number,
            committee: newest.topology.clone(),
            checkpoint,
            unvoted,
            addresses: answer.addresses,
            anchor,
        })
    }
}
