//! A network's history under the id that a node itself reports. That node could sign epochs without end, so only so
//! much is read.

use anyhow::{Context as _, Result};
use dgt_client::api::History;
use dgt_client::proof::{Anchor, NetworkHistory};
use ledger_types::NetworkId;

use crate::connection::client::Connection;

/// How many MiB of proofs are read. Each page counts as at least one, which also bounds the time.
const MAX_MIB: usize = 256;

pub(crate) fn anchor(node: &Connection) -> Result<Anchor> {
    let page = |from: u64| node.data("/network", &[("from_epoch", &from.to_string())]);
    Ok(of_pages(page, node.network_id()?)?.anchor)
}

pub(crate) fn of_pages(
    mut page: impl FnMut(u64) -> Result<History>,
    id: NetworkId,
) -> Result<NetworkHistory> {
    let mut left = MAX_MIB;
    let counted = |from: u64| -> Result<History> {
        let page = page(from)?;
        let mib = serde_json::to_vec(&page.epochs)?.len().div_ceil(1 << 20);
        left = left
            .checked_sub(mib)
            .context("the node's list of epochs does not end; query another node with --url")?;
        Ok(page)
    };
    NetworkHistory::of_pages(counted, id)
}
