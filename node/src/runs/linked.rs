//! A source that fetches runs from the validators over peer links. It is used by nodes that are not in the committee
//! (SPEC 3.16 E8).

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use bytes::Bytes;
use consensus::message::BlockRange;
use ledger_types::certificate::Certificate;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::topology::NetKey;
use ledger_types::{BlockHeader, ValidatorId};
use parking_lot::{Condvar, Mutex};

use crate::network::{Links, StreamKind};

/// How long a validator may take to answer.
const ANSWER: Duration = Duration::from_secs(10);
/// How often a waiting request checks that its link is still up.
const LINK_CHECK: Duration = Duration::from_millis(100);
/// How long a validator stays at the back of the queue after it fails to answer.
const PENALTY: Duration = Duration::from_secs(60);

/// Unsigned frames on the consensus stream. Their first byte is a tag. A consensus message begins with a version byte
/// instead, and every tag is greater than any version, so the two cannot be confused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum FollowerFrame {
    /// Requests a RUN message that starts at `from_height`.
    Fetch { from_height: u64 },
    /// The reply of a node that does not have the requested run.
    NoRun { head_height: u64 },
    /// Follows `NoRun` if the requested block is a boundary whose body the node has pruned. A restored founder learns
    /// from it that its epoch has ended. It is not verified yet.
    PrunedBoundary(Box<(BlockHeader, Certificate)>),
}

impl FollowerFrame {
    pub(crate) fn decode(frame: &Bytes) -> Option<Self> {
        let mut input = Decoder::new(frame.clone());
        let decoded = match input.u8("tag").ok()? {
            3 => Self::Fetch { from_height: input.u64("height").ok()? },
            4 => Self::NoRun { head_height: input.u64("height").ok()? },
            5 => {
                let header = BlockHeader::decode(input.bytes("header").ok()?).ok()?;
                Self::PrunedBoundary(Box::new((header, Certificate::decode(&mut input).ok()?)))
            }
            _ => return None,
        };
        input.finish().ok().map(|()| decoded)
    }

    pub(crate) fn send(self, links: &Links, peer: &NetKey) {
        let mut frame = Encoder::new();
        match self {
            Self::Fetch { from_height } => _ = frame.u8(3).u64(from_height),
            Self::NoRun { head_height } => _ = frame.u8(4).u64(head_height),
            Self::PrunedBoundary(proof) => proof.1.encode(frame.u8(5).bytes(&proof.0.encode())),
        }
        links.put_to(peer, StreamKind::Consensus, &frame.finish().into());
    }
}

pub(crate) enum LinkAnswer {
    /// A run that has not been verified yet.
    Run(Box<BlockRange>),
    NoRun {
        head_height: u64,
    },
}

/// Requests runs from the validators of one epoch, round-robin and one request at a time.
pub(crate) struct LinkedSource {
    links: Links,
    state: Mutex<LinkedState>,
    answered: Condvar,
}

#[derive(Default)]
struct LinkedState {
    awaited: Option<NetKey>,
    answer: Option<LinkAnswer>,
    /// For each validator, the time at which it was last asked, plus any penalty delay. The validator with the earliest
    /// time is asked next.
    turns: BTreeMap<ValidatorId, Instant>,
    /// The head height that each validator reported in its last `NoRun` reply.
    heights: BTreeMap<ValidatorId, u64>,
}

impl LinkedSource {
    pub(crate) fn new(links: Links) -> Self {
        Self { links, state: Mutex::default(), answered: Condvar::new() }
    }

    /// Passes an answer to the waiting request. Unsolicited answers are ignored.
    pub(crate) fn deliver(&self, from: NetKey, answer: LinkAnswer) {
        let mut state = self.state.lock();
        if state.awaited.take_if(|awaited| *awaited == from).is_some() {
            state.answer = Some(answer);
            self.answered.notify_one();
        }
    }

    /// The validators that claim to have the block at this height.
    pub(crate) fn holders_of(&self, height: u64) -> Vec<ValidatorId> {
        self.state.lock().heights.iter().filter(|(_, head)| **head >= height).map(|(id, _)| *id).collect()
    }

    pub(super) fn has_link(&self) -> bool {
        !self.links.reachable().is_empty()
    }

    /// Requests a run from the next validator in turn. Returns `None` if no link is up, or if the link goes down before
    /// the answer arrives.
    pub(super) fn ask(&self, from_height: u64) -> Result<Option<LinkAnswer>> {
        let mut state = self.state.lock();
        let next = self.links.reachable().into_iter().min_by_key(|(id, _)| state.turns.get(id).copied());
        let Some((id, key)) = next else { return Ok(None) };
        let began = Instant::now();
        state.turns.insert(id, began);
        state.awaited = Some(key);
        state.answer = None;
        FollowerFrame::Fetch { from_height }.send(&self.links, &key);
        while state.answer.is_none() && self.links.is_up(&key) {
            if began.elapsed() > ANSWER {
                state.turns.insert(id, began + PENALTY);
                bail!("{} did not answer", self.links.name(&key));
            }
            self.answered.wait_for(&mut state, LINK_CHECK);
        }
        if let Some(LinkAnswer::NoRun { head_height }) = state.answer {
            state.heights.insert(id, head_height);
        }
        Ok(state.answer.take())
    }
}
