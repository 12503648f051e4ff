//! Fetches the network's history from `GET /network` page by page, and verifies it.

use dgt_api_types::History;
use ledger_types::NetworkId;

use super::anchor::Anchor;
use super::error::{ProofError, ensure};

/// The network's history as reported by a node, verified against the network's id.
#[derive(Clone, Debug)]
pub struct NetworkHistory {
    pub anchor: Anchor,
    /// The first page, with the `epochs` of all pages. Only the anchor is verified: `addresses`, for one, are not.
    pub answer: History,
}

impl NetworkHistory {
    /// Verifies a history against `trusted`, the network's current id. `page` returns the page that begins with an
    /// epoch. A node can withhold the newest epochs, but cannot forge any.
    pub fn of_pages<E: From<ProofError>>(
        mut page: impl FnMut(u64) -> Result<History, E>,
        trusted: NetworkId,
    ) -> Result<Self, E> {
        let mut answer = page(1)?;
        let mut anchor = Anchor::with_id(trusted, &answer.network_file)?;
        anchor.follow(&answer.epochs)?;
        while anchor.newest().number < answer.epoch.0 {
            let from = anchor.newest().number + 1;
            let more = page(from)?.epochs;
            anchor.follow(&more)?;
            ensure(anchor.newest().number >= from, ProofError::WithheldEpoch(from))?;
            answer.epochs.extend(more);
        }
        Ok(Self { anchor, answer })
    }
}
