//! A client's place among the changes of a container, or among the events.
//!
//! At the end of a block, its text is a subscriber's [`Position`], and the checks of [`cursor`](super::cursor) apply. A
//! block can have more items than fit into a response, so a place inside a block appends `:SUBJECT.INDEX`. The index is
//! that of the next item. It has a meaning only for one container, or for the events, so `SUBJECT` is a hash of that name.

use dgt_api_types::Position;
use ledger::Reader;
use ledger_types::BlockId;
use ledger_types::hash::sha256;

use super::committed::ensure_block_kept;
use super::cursor::{check_block, check_network};
use super::shared::ApiContext;
use crate::http::error::{ApiError, ApiResult, ErrorKind};

/// What a client follows, as a position names it.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Subject(String);

impl Subject {
    pub(crate) fn named(name: &str) -> Self {
        Self(sha256(&[name.as_bytes()]).to_string()[..8].to_owned())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Bookmark {
    /// The block to read next.
    pub(crate) height: u64,
    /// The index of the next item, if the client has a part of that block.
    pub(crate) index: Option<u64>,
    /// The id that the client has for the block at [`Self::seen_height`].
    seen_id: Option<BlockId>,
}

impl Bookmark {
    pub(crate) fn before(height: u64) -> Self {
        Self { height, index: None, seen_id: None }
    }

    pub(crate) fn inside(height: u64, index: u64) -> Self {
        Self { height, index: Some(index), seen_id: None }
    }

    /// Also fails for a position of another network, or one that a rollback has undone.
    pub(crate) fn parse(text: &str, subject: &Subject, shared: &ApiContext) -> ApiResult<Self> {
        let invalid = |reason: &str| ApiError::with_reason(ErrorKind::SubscriptionInvalid, reason);
        let (block, inside) = match text.match_indices(':').nth(2) {
            Some((colon, _)) => (&text[..colon], Some(&text[colon + 1..])),
            None => (text, None),
        };
        let position: Position = block.parse().map_err(invalid)?;
        check_network(shared, &position)?;
        let seen_id = Some(position.block);
        let Some(inside) = inside else {
            return Ok(Self { seen_id, ..Self::before(position.height.saturating_add(1)) });
        };
        let (owner, index) = inside.split_once('.').unwrap_or_default();
        let index = index.parse().map_err(|_| invalid("the end of the position is malformed"))?;
        if owner != subject.0 {
            return Err(invalid("the position points into the items of another container or route"));
        }
        Ok(Self { seen_id, ..Self::inside(position.height, index) })
    }

    /// `seen` is the position of the block at [`Self::seen_height`].
    pub(crate) fn text(self, seen: Position, subject: &Subject) -> String {
        match self.index {
            Some(index) => format!("{seen}:{}.{index}", subject.0),
            None => seen.to_string(),
        }
    }

    /// The last block of which the client has all or a part. Every node has block 0, so that also stands for none.
    pub(crate) fn seen_height(self) -> u64 {
        if self.index.is_some() { self.height } else { self.height.saturating_sub(1) }
    }

    /// Fails if the node has pruned the next block, or has another block than the client. The node must have reached
    /// [`Self::seen_height`].
    pub(crate) fn check(self, reader: &Reader) -> ApiResult<()> {
        ensure_block_kept(reader, self.height)?;
        self.seen_id.map_or(Ok(()), |id| check_block(reader, self.seen_height(), id))
    }
}
