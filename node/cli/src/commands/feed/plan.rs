//! The configuration of a feed, which does not change while the feed runs.

use anyhow::{Context as _, Result};
use bytes::Bytes;
use genesis::Genesis;
use ledger_types::{Epoch, Lineage};
use mirror::connect::Destination;
use mirror::{MirrorScope, RunRows};

use crate::block_0::with_block_0;
use dgt::home::signing_key::SigningKey;
use dgt::runs::{ChainSource, Cursor};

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
