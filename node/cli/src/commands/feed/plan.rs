//! The configuration of a feed, which does not change while the feed runs.

use std::time::Duration;

use anyhow::{Context as _, Result, ensure};
use bytes::Bytes;
use dgt_client::api::History;
use genesis::Genesis;
use ledger_types::{Epoch, Lineage};
use mirror::connect::Destination;
use mirror::{MirrorScope, RunRows};

use crate::block_0::with_block_0;
use crate::client::Connection;
use dgt::home::signing_key::SigningKey;
use dgt::runs::{ChainSource, Cursor};

/// How long a source that does not tell its network may delay the first start.
const CHECK_PATIENCE: Duration = Duration::from_secs(3);

pub(super) struct FeedPlan {
    pub(super) destination: Destination,
    pub(super) sources: Vec<ChainSource>,
    pub(super) checkpoint: Option<Cursor>,
    pub(super) lineage: Lineage,
    pub(super) first_epoch: Epoch,
    pub(super) block_0: RunRows,
    pub(super) scope: MirrorScope,
    pub(super) key: Option<SigningKey>,
    pub(super) once: bool,
    pub(super) strict: bool,
}

impl FeedPlan {
    /// Fails if every source says that it belongs to another network. A folder, or a node that is down, may be right.
    pub(super) fn check_network(&self) -> Result<()> {
        let is_foreign = |source: &ChainSource| {
            let ChainSource::Node(url) = source else { return false };
            let client = Connection::new(url.clone())
                .client_with(|builder| builder.timeout(CHECK_PATIENCE).no_redirects());
            let history = client.and_then(|client| Connection::of(&client).data::<History>("/network", &[]));
            history.is_ok_and(|history| history.first_network_id != self.lineage.first())
        };
        ensure!(
            !self.sources.iter().all(is_foreign),
            "the network file belongs to network {}, but no source does: correct --network or --from. The mirror is \
             still empty",
            self.lineage.current()
        );
        Ok(())
    }
}

/// Derives the first epoch and block 0 from the network file, because no run contains them.
pub(super) fn start_of_chain(genesis: &Genesis, scope: MirrorScope) -> Result<(Epoch, RunRows)> {
    with_block_0(genesis, |ledger| {
        let block = ledger.reader().block(0)?.context("block 0 is missing")?;
        let mut receipts = Vec::new();
        ledger.reader().for_each_receipt(0, |receipt| {
            receipts.push(Bytes::copy_from_slice(receipt));
            anyhow::Ok(())
        })?;
        let epoch = Epoch::first(genesis.topology.clone(), block.id());
        Ok((epoch, RunRows::new(&[block], &[receipts], None, scope)?))
    })
}
