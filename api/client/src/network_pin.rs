//! Keeps a client with a [pinned id](crate::Builder::network_id) away from the nodes of other networks.
//!
//! Every response of a node names its network in the position header. That is enough for a read, whose response the
//! client discards. A post cannot be taken back, so a node gets one only after it has named the pinned network.
//!
//! A node can change its network between two requests, by a rollback, and a load balancer can choose another node. So each
//! request also names the pinned network in [`Position::NETWORK_HEADER`], and a node of another network refuses it.

use std::sync::{Mutex, MutexGuard, PoisonError};

use dgt_api_types::Position;
use ledger_types::NetworkId;
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::{Error, Result};
use crate::node::Opened;
use crate::request::Request;

impl Client {
    /// Fails with [`Error::Unpinned`] unless the network's id is [pinned](crate::Builder::network_id), or all nodes are
    /// on loopback. Otherwise, whoever serves a URL would choose the network for which the client signs.
    ///
    /// The library calls this before it signs anything. It makes no request.
    pub fn require_pinned_network(&self) -> Result<()> {
        match self.nodes.iter().find(|node| node.network_pin.is_none() && !node.is_loopback) {
            Some(node) => Err(Error::Unpinned { url: node.url.clone() }),
            None => Ok(()),
        }
    }

    /// The URLs of all nodes, without any password.
    pub fn urls(&self) -> impl Iterator<Item = &str> {
        self.nodes.iter().map(|node| node.url.as_str())
    }
}

/// The pinned id, and what one node has last reported.
pub(crate) struct NetworkPin {
    pub(crate) id: NetworkId,
    membership: Mutex<Membership>,
}

#[derive(Clone, Copy)]
enum Membership {
    Unknown,
    Member,
    Foreign,
}

impl NetworkPin {
    pub(crate) fn new(id: NetworkId) -> Self {
        Self { id, membership: Mutex::new(Membership::Unknown) }
    }

    /// Whether the node must name its network before it gets this request.
    pub(crate) fn needs_probe_before(&self, request: &Request) -> bool {
        match *self.lock() {
            Membership::Member => false,
            Membership::Unknown => request.is_submission(),
            // After a rollback, some routes echo the client's old position. A probe has no position to echo.
            Membership::Foreign => true,
        }
    }

    /// Fails unless the response is from the pinned network, or is a failure that implies nothing about the ledger.
    pub(crate) fn check(&self, node_url: &str, opened: &Opened) -> Result<()> {
        let found = opened.header::<Position>(Position::HEADER).and_then(|position| position.network);
        let status = opened.response.status();
        // The login and proxies refuse without a position. A 404 could be taken for the absence of a value.
        if found.is_none() && !status.is_success() && status != StatusCode::NOT_FOUND {
            return Ok(());
        }
        if found == Some(self.id) {
            *self.lock() = Membership::Member;
            return Ok(());
        }
        *self.lock() = Membership::Foreign;
        let has_accepted = status == StatusCode::ACCEPTED;
        Err(Error::OtherNetwork { url: node_url.to_owned(), pinned: self.id, found, has_accepted })
    }

    fn lock(&self) -> MutexGuard<'_, Membership> {
        self.membership.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
