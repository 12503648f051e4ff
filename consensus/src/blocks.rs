//! The tree of undecided blocks. Its root, called the head in this file, is the newest decided block.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use ledger_types::certificate::Candidate;
use ledger_types::{BlockHeader, BlockId};

use crate::effect::Scrutiny;
use crate::message::Propose;

/// An undecided block.
#[derive(Debug)]
pub(crate) struct TrackedBlock {
    pub(crate) source: BlockSource,
    pub(crate) check: Check,
    /// Whether the block arrived in a run, which proves that it is final.
    pub(crate) is_final: bool,
    /// When its proposal arrived or was made here. 0 if the block came from the vote store or in a run.
    pub(crate) proposed_ms: u64,
}

/// What is known about the proposal of a block.
#[derive(Debug)]
pub(crate) enum BlockSource {
    /// The whole PROPOSE, which may be sent to peers.
    Proposed(Box<Propose>),
    /// Only the header. The block came in a run, or this node built it and its own PROPOSE is not durable yet.
    HeaderOnly(Box<BlockHeader>),
}

/// How far the check of a block has progressed. `is_stored` is true if the block's body is in the vote store.
#[derive(Debug)]
pub(crate) enum Check {
    /// The check has not begun: the parent is not checked yet, or the block's view has not started. If the body is
    /// `None`, the shell will have to assemble it.
    Waiting(Option<KnownBody>),
    /// The shell is assembling and executing the body.
    Assembling(Scrutiny),
    /// The check failed, which proves nothing. The block is replayed if it becomes certified.
    Failed,
    /// The shell is executing a body that this node already had.
    ExecutingKnown { is_stored: bool },
    /// Executed, and all roots match.
    Valid { is_stored: bool },
    /// The block was found to be invalid during decoding or execution.
    Invalid { is_stored: bool },
}

/// A body that was restored from the vote store or received in a run.
#[derive(Debug)]
pub(crate) struct KnownBody {
    pub(crate) body: Bytes,
    pub(crate) is_stored: bool,
}

impl TrackedBlock {
    /// A block that has been proposed, but whose body has not been assembled yet.
    pub(crate) fn proposed(propose: Propose, proposed_ms: u64) -> Self {
        Self {
            source: BlockSource::Proposed(Box::new(propose)),
            check: Check::Waiting(None),
            is_final: false,
            proposed_ms,
        }
    }

    /// A block restored from the vote store.
    pub(crate) fn restored(propose: Propose, body: Bytes) -> Self {
        let check = Check::Waiting(Some(KnownBody { body, is_stored: true }));
        Self { check, ..Self::proposed(propose, 0) }
    }

    /// A block that this node built and executed. Its PROPOSE and body are in the journal, but are not durable yet.
    pub(crate) fn built(header: BlockHeader, proposed_ms: u64) -> Self {
        Self {
            source: BlockSource::HeaderOnly(Box::new(header)),
            check: Check::Valid { is_stored: true },
            is_final: false,
            proposed_ms,
        }
    }

    pub(crate) fn header(&self) -> &BlockHeader {
        match &self.source {
            BlockSource::Proposed(propose) => &propose.header,
            BlockSource::HeaderOnly(header) => header,
        }
    }

    pub(crate) fn candidate(&self) -> Candidate {
        let header = self.header();
        Candidate { view: header.view, height: header.height, block: header.id() }
    }

    /// The proposal, if it is known and may be sent to peers.
    pub(crate) fn proposal(&self) -> Option<&Propose> {
        match &self.source {
            BlockSource::Proposed(propose) => Some(propose),
            BlockSource::HeaderOnly(_) => None,
        }
    }
}

impl Check {
    /// Whether the shell is assembling or executing the block.
    pub(crate) fn is_running(&self) -> bool {
        matches!(self, Self::Assembling(_) | Self::ExecutingKnown { .. })
    }

    /// Whether the vote store has the body.
    pub(crate) fn is_stored(&self) -> bool {
        match self {
            Self::Waiting(body) => body.as_ref().is_some_and(|known| known.is_stored),
            Self::Assembling(_) | Self::Failed => false,
            Self::ExecutingKnown { is_stored } | Self::Valid { is_stored } | Self::Invalid { is_stored } => {
                *is_stored
            }
        }
    }
}

impl Path {
    /// Whether the path contains the block.
    pub(crate) fn leads_over(&self, id: &BlockId) -> bool {
        matches!(self, Self::Complete(path) if path.contains(id))
    }
}

/// The newest decided block.
#[derive(Clone, Debug)]
pub(crate) struct DecidedHead {
    pub(crate) id: BlockId,
    pub(crate) header: BlockHeader,
}

/// The result of following parent links from a block down to the head.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Path {
    /// The path reaches the head. The vector lists the blocks in height order, from the head's child to the requested
    /// block.
    Complete(Vec<BlockId>),
    /// The path stops at this block, which is unknown.
    Missing(BlockId),
    /// The block is not a descendant of the head.
    Conflict,
}

/// The decided head, the undecided blocks above it, and the decided blocks whose bodies are still in the vote store.
#[derive(Debug)]
pub(crate) struct BlockTree {
    head: DecidedHead,
    by_id: BTreeMap<BlockId, TrackedBlock>,
    decided: BTreeMap<(u64, BlockId), Propose>,
}

impl BlockTree {
    pub(crate) fn new(head: DecidedHead) -> Self {
        Self { head, by_id: BTreeMap::new(), decided: BTreeMap::new() }
    }

    /// The newest decided block.
    pub(crate) fn head(&self) -> &DecidedHead {
        &self.head
    }

    pub(crate) fn get(&self, id: &BlockId) -> Option<&TrackedBlock> {
        self.by_id.get(id)
    }

    pub(crate) fn get_mut(&mut self, id: &BlockId) -> Option<&mut TrackedBlock> {
        self.by_id.get_mut(id)
    }

    /// The undecided blocks, by id.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (&BlockId, &TrackedBlock)> {
        self.by_id.iter()
    }

    /// Adds an undecided block, or a decided one whose body is still in the vote store.
    pub(crate) fn insert(&mut self, block: TrackedBlock) {
        let Candidate { height, block: id, .. } = block.candidate();
        if height > self.head.header.height {
            self.by_id.insert(id, block);
        } else if let BlockSource::Proposed(propose) = block.source {
            self.decided.insert((height, id), *propose);
        }
    }

    /// Adds a block from a run. If the block is already known, the run's body is used only if the check has failed,
    /// or if it has not begun and no body is stored.
    pub(crate) fn insert_final(&mut self, header: BlockHeader, body: Bytes) {
        let check = Check::Waiting(Some(KnownBody { body, is_stored: false }));
        match self.by_id.entry(header.id()) {
            Entry::Vacant(free) => {
                free.insert(TrackedBlock {
                    source: BlockSource::HeaderOnly(Box::new(header)),
                    check,
                    is_final: true,
                    proposed_ms: 0,
                });
            }
            Entry::Occupied(known) => {
                let known = known.into_mut();
                known.is_final = true;
                if matches!(known.check, Check::Waiting(None) | Check::Failed) {
                    known.check = check;
                }
            }
        }
    }

    /// Whether any block that was received as part of a run is still undecided.
    pub(crate) fn has_run(&self) -> bool {
        self.by_id.values().any(|block| block.is_final)
    }

    /// The first height above the head and the undecided blocks of a run.
    pub(crate) fn height_after_run(&self) -> u64 {
        let run = self.by_id.values().filter(|block| block.is_final);
        run.map(|block| block.header().height).max().unwrap_or(self.head.header.height) + 1
    }

    /// Among the blocks that arrived in a run, the next one to decide: the block whose parent is the head.
    pub(crate) fn next_final(&self) -> Option<BlockId> {
        let follows = |block: &TrackedBlock| block.is_final && block.header().parent == self.head.id;
        self.by_id.iter().find(|(_, block)| follows(block)).map(|(id, _)| *id)
    }

    /// Drops the unexecuted blocks of a run; they can be requested again. A block whose body is in the vote store is
    /// kept, because this node may have voted for it. The block that is being executed is always dropped, because its
    /// body has turned out to be invalid. Returns the dropped blocks, and whether each has a stored body.
    pub(crate) fn drop_run(&mut self) -> Vec<(BlockId, bool)> {
        let mut dropped = Vec::new();
        for (id, block) in self.by_id.iter_mut().filter(|(_, block)| block.is_final) {
            match &block.check {
                Check::Valid { .. } => {}
                Check::ExecutingKnown { .. } => dropped.push(*id),
                check if check.is_stored() => block.is_final = false,
                _ => dropped.push(*id),
            }
        }
        let take = |id: BlockId| (id, self.by_id.remove(&id).is_some_and(|block| block.check.is_stored()));
        dropped.into_iter().map(take).collect()
    }

    /// The blocks that were proposed in views up to `view` and that this node has not begun to check. Excludes blocks
    /// that arrived in a run.
    pub(crate) fn untouched_up_to(&self, view: u64) -> impl Iterator<Item = BlockId> {
        let is_untouched = move |block: &TrackedBlock| {
            block.header().view <= view && matches!(block.check, Check::Waiting(None)) && !block.is_final
        };
        self.by_id.iter().filter(move |(_, block)| is_untouched(block)).map(|(id, _)| *id)
    }

    /// Forgets an undecided block, so that its proposal can be accepted again.
    pub(crate) fn forget(&mut self, id: &BlockId) {
        self.by_id.remove(id);
    }

    /// Returns a block's proposal, if it is known and may be sent to peers. The block may be decided or undecided.
    pub(crate) fn proposal(&self, id: &BlockId) -> Option<&Propose> {
        let decided = || self.decided.iter().find(|((_, held), _)| held == id);
        match self.by_id.get(id) {
            Some(block) => block.proposal(),
            None => decided().map(|(_, propose)| propose),
        }
    }

    /// Whether the block was executed successfully, so that its resulting state is available.
    pub(crate) fn is_executed(&self, id: &BlockId) -> bool {
        let is_valid = |block: &TrackedBlock| matches!(block.check, Check::Valid { .. });
        *id == self.head.id || self.by_id.get(id).is_some_and(is_valid)
    }

    /// The header of the head or of an undecided block.
    pub(crate) fn header(&self, id: &BlockId) -> Option<&BlockHeader> {
        if *id == self.head.id {
            return Some(&self.head.header);
        }
        self.by_id.get(id).map(TrackedBlock::header)
    }

    /// The path from a block down to the head.
    pub(crate) fn path(&self, to: Candidate) -> Path {
        let mut path = Vec::new();
        let mut id = to.block;
        while id != self.head.id {
            let Some(block) = self.by_id.get(&id) else {
                // An unknown block counts as missing only if it is above the head. Otherwise the path is on another
                // branch.
                let is_above = to.height > self.head.header.height + path.len() as u64;
                return if is_above { Path::Missing(id) } else { Path::Conflict };
            };
            path.push(id);
            id = block.header().parent;
        }
        path.reverse();
        Path::Complete(path)
    }

    /// Advances the head to its child `id`. Returns the blocks on other branches, which can no longer be decided, and
    /// whether each has a stored body.
    pub(crate) fn advance(&mut self, id: BlockId) -> Vec<(BlockId, bool)> {
        let Some(block) = self.by_id.remove(&id) else { return Vec::new() };
        let header = block.header().clone();
        if let BlockSource::Proposed(propose) = block.source {
            self.decided.insert((header.height, id), *propose);
        }
        self.head = DecidedHead { id, header };
        self.prune()
    }

    /// Removes the decided blocks up to `height` and returns their ids.
    pub(crate) fn take_decided(&mut self, height: u64) -> Vec<BlockId> {
        let kept = self.decided.split_off(&(height.saturating_add(1), BlockId::ZERO));
        std::mem::replace(&mut self.decided, kept).into_keys().map(|(_, id)| id).collect()
    }

    fn prune(&mut self) -> Vec<(BlockId, bool)> {
        let mut order: Vec<(u64, BlockId)> =
            self.by_id.iter().map(|(id, block)| (block.header().height, *id)).collect();
        order.sort_unstable();
        let mut removed = BTreeSet::new();
        for (height, id) in order {
            let Some(block) = self.by_id.get(&id) else { continue };
            let parent = block.header().parent;
            let next = self.head.header.height + 1;
            // A descendant of the head must have a greater height and a later view than the head.
            let is_late = block.header().view <= self.head.header.view;
            let is_beside = height < next || is_late || (height == next && parent != self.head.id);
            if is_beside || removed.contains(&parent) {
                removed.insert(id);
            }
        }
        let take = |id: BlockId| (id, self.by_id.remove(&id).is_some_and(|block| block.check.is_stored()));
        removed.into_iter().map(take).collect()
    }
}
