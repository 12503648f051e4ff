//! The node's handle to its links, through which senders queue frames without blocking.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use consensus::{Message, Recipients};
use ledger_types::ValidatorId;

use super::peer::Peer;
use super::streams::StreamKind;
use super::trouble::LinkProblem;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LinkState {
    pub(crate) peer: ValidatorId,
    /// `tcp://HOST:PORT` or `quic://HOST:PORT`.
    pub(crate) endpoint: String,
    pub(crate) is_up: bool,
    /// What is wrong with the link, if known.
    pub(crate) trouble: Option<LinkProblem>,
}

/// The traffic of all links since the start.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) sent_frames: u64,
    pub(crate) sent_bytes: u64,
    pub(crate) received_frames: u64,
    pub(crate) received_bytes: u64,
    pub(crate) dropped_frames: u64,
}

/// A handle to the links to all peers. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Links {
    pub(super) peers: Arc<BTreeMap<ValidatorId, Peer>>,
}

impl Links {
    /// The links of a network of one.
    pub(crate) fn none() -> Self {
        Self { peers: Arc::default() }
    }

    /// Links that report being up but have no connection.
    #[cfg(test)]
    pub(crate) fn to(peers: impl IntoIterator<Item = ValidatorId>) -> Self {
        let peers = peers.into_iter().map(|id| (id, Peer::new(String::new())));
        let links = Self { peers: Arc::new(peers.collect()) };
        links.peers.values().for_each(Peer::set_up);
        links
    }

    #[cfg(test)]
    pub(crate) fn waiting(&self, peer: ValidatorId, way: StreamKind) -> usize {
        self.peers.get(&peer).map_or(0, |peer| peer.track(way).lane.waiting())
    }

    #[cfg(test)]
    pub(super) fn watch(&self, peer: ValidatorId) -> Option<tokio::sync::watch::Receiver<bool>> {
        self.peers.get(&peer).map(Peer::watch)
    }

    pub(crate) fn send(&self, to: Recipients, message: &Message) {
        if self.peers.is_empty() {
            return;
        }
        let way = match message {
            Message::Entries(_) | Message::Run(_) => StreamKind::Blocks,
            _ => StreamKind::Consensus,
        };
        self.put(to, way, &Bytes::from(message.encode()));
    }

    /// Queues a frame for its recipients.
    pub(crate) fn put(&self, to: Recipients, way: StreamKind, frame: &Bytes) {
        match to {
            Recipients::Others => self.peers.values().for_each(|peer| peer.push(way, frame)),
            Recipients::One(id) => self.peers.get(&id).into_iter().for_each(|peer| peer.push(way, frame)),
        }
    }

    pub(crate) fn totals(&self) -> Totals {
        let mut totals = Totals::default();
        for track in self.peers.values().flat_map(Peer::tracks) {
            let (sent_frames, sent_bytes) = track.sent.read();
            let (received_frames, received_bytes) = track.received.read();
            totals.sent_frames += sent_frames;
            totals.sent_bytes += sent_bytes;
            totals.received_frames += received_frames;
            totals.received_bytes += received_bytes;
            totals.dropped_frames += track.lane.dropped();
        }
        totals
    }

    /// All links, ordered by validator.
    pub(crate) fn states(&self) -> Vec<LinkState> {
        let state = |(id, peer): (&ValidatorId, &Peer)| LinkState {
            peer: *id,
            endpoint: peer.endpoint.clone(),
            is_up: peer.is_up(),
            trouble: peer.trouble(),
        };
        self.peers.iter().map(state).collect()
    }

    /// Records why there is no link to a peer, and logs the reason if it changed. Refusals do not resolve
    /// themselves, so if more peers refuse than can be faulty, one error lists them all.
    pub(super) fn note(&self, peer: ValidatorId, trouble: LinkProblem, believed: usize) {
        let text = trouble.to_string();
        let is_refusal = trouble.is_refusal();
        if !self.peers.get(&peer).is_some_and(|end| end.set_trouble(trouble)) {
            return;
        }
        if !is_refusal {
            tracing::info!(%peer, "no link: {text}");
            return;
        }
        tracing::warn!(%peer, "no link: {text}");
        let named = |is_it: fn(&LinkProblem) -> bool| -> Vec<String> {
            let peers = self.peers.iter().filter(|(_, end)| end.trouble().as_ref().is_some_and(is_it));
            peers.map(|(peer, _)| peer.to_string()).collect()
        };
        let elsewhere = named(LinkProblem::is_wrong_address);
        let refusing = named(LinkProblem::is_refusal);
        if elsewhere.len() > 1 && elsewhere == refusing {
            tracing::error!(
                "other nodes answer at the addresses of {}: correct these addresses in network.peers, which \
                 may be swapped",
                elsewhere.join(", ")
            );
        } else if refusing.len() >= believed {
            tracing::error!(
                "{} of {} other validators refuse this node or show the wrong keys: {}. That is more than can \
                 be faulty: most likely this node's network file, keys or rollback differ from theirs. \
                 Compare the network files with `dgt genesis show`",
                refusing.len(),
                self.peers.len(),
                refusing.join(", ")
            );
        }
    }
}
