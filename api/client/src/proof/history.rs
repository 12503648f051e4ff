//! Fetches the network's history from `GET /network` page by page, and verifies it.

use anyhow::{Context as _, Result, ensure};
use genesis::NetworkFile;
use ledger_types::NetworkId;
use serde_json::Value;

use super::anchor::Anchor;
use crate::client::Connection;
use crate::item::{number_at, text_at};

/// The network's history as reported by a node, verified against the network's id.
pub(crate) struct NetworkHistory {
    pub(crate) anchor: Anchor,
    /// The response's `data` field, with the `epochs` of all pages concatenated. The `addresses` in it are not
    /// verified.
    pub(crate) answer: Value,
}

impl NetworkHistory {
    /// Fetches the history and verifies it against `trusted`, the network's current id. A node can withhold the newest
    /// epochs, but cannot forge any.
    pub(crate) fn fetch(node: &Connection, trusted: NetworkId) -> Result<Self> {
        let page =
            |from: u64| Ok(node.get("/network", &[("from_epoch", &from.to_string())])?["data"].clone());
        Self::of_pages(page, trusted)
    }

    pub(super) fn of_pages(page: impl Fn(u64) -> Result<Value>, trusted: NetworkId) -> Result<Self> {
        let mut answer = page(1)?;
        let genesis = NetworkFile::parse(text_at(&answer, "/network_file")?).and_then(|file| file.genesis());
        let mut anchor = Anchor::of(genesis.context("invalid network file in the node's response")?);
        check_id(&anchor, trusted)?;
        anchor.follow(&answer)?;
        let mut epochs = answer["epochs"].as_array().cloned().unwrap_or_default();
        while anchor.newest().number < number_at(&answer, "/epoch")? {
            let from = anchor.newest().number + 1;
            let more = page(from)?;
            anchor.follow(&more)?;
            ensure!(anchor.newest().number >= from, "the node sent no proof of epoch {from}");
            epochs.extend(more["epochs"].as_array().into_iter().flatten().cloned());
        }
        answer["epochs"] = epochs.into();
        Ok(Self { anchor, answer })
    }
}

fn check_id(anchor: &Anchor, trusted: NetworkId) -> Result<()> {
    let lineage = anchor.file().lineage();
    let is_former = (0..lineage.rollbacks().len()).any(|count| lineage.up_to(count).current() == trusted);
    ensure!(!is_former, "the node says that network {trusted} was rolled back: ask a member for the new id");
    ensure!(lineage.current() == trusted, "the node belongs to network {}, not {trusted}", lineage.current());
    Ok(())
}
