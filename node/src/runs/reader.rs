//! Follows the chain by reading from several sources. A source can withhold blocks but not forge them, so one working
//! source is enough.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::Credentials;
use ledger_types::{BlockId, Lineage};

use super::folder::RunFolder;
use super::format::EncodedRun;
use super::linked::{LinkAnswer, LinkedSource};
use super::remote::{BlockGone, LockedOut, RemoteNode, RunAnswer};
use super::source::ChainSource;
use super::time_limit::{Standby, TimeLimit};
use super::verify::{Cursor, RunVerifier, VerifiedRun};
use crate::outdated::Outdated;
use crate::reason::reason;

/// How long a source is used before the next one gets its turn. Without this limit, a slow source could hold the reader
/// back.
const TURN: Duration = Duration::from_secs(10);
/// How long to skip a source after it fails, provided that another node is available.
const REST: Duration = Duration::from_secs(30);
/// Minimum interval between the starts of two requests to the same source, if the first returned no blocks.
const RETRY: Duration = Duration::from_millis(250);

/// The result of one request to one source.
pub struct Fetched {
    /// The index of the source.
    pub source: usize,
    /// On failure, contains the reason why the source is currently unusable.
    pub result: Result<Delivery, String>,
    /// Whether the source has refused the token, or wants one.
    pub is_locked_out: bool,
}

pub struct Delivery {
    /// `None` if the source has no newer blocks.
    pub run: Option<VerifiedRun>,
    /// The chain height that the source claims to have reached.
    pub height: Option<u64>,
    /// How far the source is behind the network, if it knows: the time since it was last known to be up to date.
    pub behind: Option<Duration>,
}

enum OpenSource {
    Node(RemoteNode),
    Folder(RunFolder),
    Links(Arc<LinkedSource>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum SourceHealth {
    Untried,
    Working,
    /// It has later blocks, but not the one at this height. It does not rest, since it may be needed for the next.
    Lacks(u64),
    FailedUntil(Instant),
}

struct TrackedSource {
    open: OpenSource,
    health: SourceHealth,
    /// Whether the last request failed because of its version.
    is_outdated: bool,
    standby: Standby,
    next_request: Instant,
    /// The height up to which the source claims to have the checkpoint's chain. There is no limit once it has shown
    /// the checkpoint itself.
    vetted_height: u64,
}

impl OpenSource {
    /// The id that the source claims for a block. The claim cannot be verified yet.
    fn claimed_id(
        &mut self,
        lineage: &Lineage,
        height: u64,
        limit: Option<Duration>,
    ) -> Result<Option<BlockId>> {
        let run = self.peek(lineage, height, limit)?;
        run.map_or(Ok(None), |run| run.claimed_id(height)).context("invalid run")
    }

    /// If the source lacks the block above `height`, the parent that it claims for its next one.
    fn end_of_gap(&mut self, lineage: &Lineage, height: u64, limit: Option<Duration>) -> Option<Cursor> {
        let first = match self {
            Self::Node(node) => node.base().ok()?.checked_add(1)?,
            Self::Folder(folder) => folder.first_above(lineage, height).ok()??,
            Self::Links(_) => return None,
        };
        let run = (first > height + 1).then(|| self.peek(lineage, first, limit))?.ok()??;
        Some(Cursor { height: first - 1, block: run.claimed_header(first).ok()??.parent })
    }

    fn peek(
        &mut self,
        lineage: &Lineage,
        height: u64,
        limit: Option<Duration>,
    ) -> Result<Option<EncodedRun>> {
        match self {
            Self::Node(node) => Ok(node.run(height, Duration::ZERO, limit)?.run),
            Self::Folder(folder) => folder.peek(lineage, height),
            Self::Links(_) => Ok(None),
        }
    }
}

pub struct RunReader {
    verifier: RunVerifier,
    cursor: Cursor,
    checkpoint: Option<Cursor>,
    checks_versions: bool,
    /// Never empty.
    sources: Vec<TrackedSource>,
    current: usize,
    turn_began: Instant,
    time_limit: TimeLimit,
}

impl RunReader {
    pub fn new(
        sources: &[ChainSource],
        credentials: &Credentials,
        verifier: RunVerifier,
        cursor: Cursor,
    ) -> Result<Self> {
        Self::with_links(sources, credentials, None, verifier, cursor)
    }

    /// Creates a reader with `links` as its last source. Runs that arrive over links have no receipts, so the reader
    /// cannot learn the next committee from them. The reader must therefore be replaced at each epoch boundary.
    pub(crate) fn with_links(
        sources: &[ChainSource],
        credentials: &Credentials,
        links: Option<Arc<LinkedSource>>,
        verifier: RunVerifier,
        cursor: Cursor,
    ) -> Result<Self> {
        ensure!(!sources.is_empty() || links.is_some(), "there is no source to follow");
        let open = |source: &ChainSource| match source {
            ChainSource::Node(url) => OpenSource::Node(RemoteNode::new(url, credentials)),
            ChainSource::Folder(path) => OpenSource::Folder(RunFolder::new(path.clone())),
        };
        let now = Instant::now();
        let track = |open| TrackedSource {
            open,
            health: SourceHealth::Untried,
            is_outdated: false,
            standby: Standby::default(),
            next_request: now,
            vetted_height: 0,
        };
        let sources = sources.iter().map(open).chain(links.map(OpenSource::Links)).map(track).collect();
        Ok(Self {
            verifier,
            cursor,
            checkpoint: None,
            checks_versions: false,
            sources,
            current: 0,
            turn_began: now,
            time_limit: TimeLimit::new(),
        })
    }

    /// Makes the reader accept only a chain that contains this block.
    pub fn through(self, checkpoint: Option<Cursor>) -> Self {
        Self { checkpoint, ..self }
    }

    /// Makes the reader refuse nodes that are older than the previous release. A replica needs more of them than runs.
    pub(crate) fn refusing_outdated(self) -> Self {
        Self { checks_versions: true, ..self }
    }

    fn lacked_checkpoint(&self) -> Option<Cursor> {
        self.checkpoint.filter(|checkpoint| checkpoint.height > self.cursor.height)
    }

    /// Fails while the reader is below its checkpoint.
    pub fn ensure_checkpoint(&self) -> Result<()> {
        match self.lacked_checkpoint() {
            Some(Cursor { height, .. }) => {
                bail!("no source has provided the blocks up to the checkpoint, block {height}")
            }
            None => Ok(()),
        }
    }

    /// Fails if a source has later blocks, but not the next one. Call it once no source delivers any more.
    pub fn ensure_no_gap(&self) -> Result<()> {
        let next = self.cursor.height + 1;
        let has_gap = self.sources.iter().any(|source| source.health == SourceHealth::Lacks(next));
        ensure!(!has_gap, "no source has block {next}, although later blocks are available");
        Ok(())
    }

    /// Requests the next blocks from one source, and advances the cursor past them. A source that is a node waits up to
    /// `wait` for a new block.
    pub fn fetch(&mut self, wait: Duration) -> Fetched {
        let source = self.current;
        std::thread::sleep(self.sources[source].next_request.saturating_duration_since(Instant::now()));
        let began = Instant::now();
        let vetted = self.vet();
        let is_vetted = vetted.is_ok();
        let asked = Instant::now();
        let result = vetted.and_then(|()| self.ask(wait)).and_then(|delivery| self.check(delivery));
        match &result {
            Ok(Delivery { run: Some(run), .. }) => {
                self.sources[source].standby.note_run(run.bytes(), asked.elapsed().saturating_sub(wait));
                self.time_limit.note_run(asked.elapsed());
            }
            Ok(delivery) => self.sources[source].standby.note_no_run(delivery.behind),
            Err(_) => self.time_limit.note_failure(began.elapsed()),
        }
        let lacks = SourceHealth::Lacks(self.cursor.height + 1);
        self.sources[source].health = match (&result, &self.sources[source].open) {
            (Ok(_), _) => SourceHealth::Working,
            (Err(error), _) if error.is::<BlockGone>() => lacks,
            (Err(_), OpenSource::Folder(folder))
                if is_vetted && folder.height() > Some(self.cursor.height) =>
            {
                lacks
            }
            // A source that trickles must not take most of the time.
            (Err(_), _) => SourceHealth::FailedUntil(Instant::now() + REST.max(3 * began.elapsed())),
        };
        self.sources[source].is_outdated = result.as_ref().is_err_and(anyhow::Error::is::<Outdated>);
        let is_locked_out = result.as_ref().is_err_and(anyhow::Error::is::<LockedOut>);
        let result = result.map_err(|error| reason(&error));
        let run = result.as_ref().ok().and_then(|delivery| delivery.run.as_ref());
        match run {
            Some(run) => self.cursor = run.end(),
            None => self.sources[source].next_request = began + RETRY,
        }
        if let Some(epoch) = run.and_then(VerifiedRun::next_epoch) {
            self.verifier = RunVerifier::new(self.verifier.committee().lineage(), epoch);
        }
        if run.is_none() || self.turn_began.elapsed() >= TURN {
            self.pass_turn();
        }
        Fetched { source, result, is_locked_out }
    }

    fn check(&self, delivery: Delivery) -> Result<Delivery> {
        if let Some((checkpoint, run)) = self.checkpoint.zip(delivery.run.as_ref()) {
            let found = run.blocks().iter().find(|block| block.header.height == checkpoint.height);
            found.map_or(Ok(()), |block| check_id(block.header.id(), checkpoint))?;
        }
        Ok(delivery)
    }

    /// Fails unless the current source claims to have the checkpoint's chain. The claim keeps the reader from copying
    /// the beginning of another branch, from which there would be no way back.
    fn vet(&mut self) -> Result<()> {
        let limit = self.limit();
        let is_below = self.lacked_checkpoint().is_some();
        let TrackedSource { open, vetted_height, .. } = &mut self.sources[self.current];
        let is_due = *vetted_height <= self.cursor.height
            && match open {
                OpenSource::Node(_) => true,
                OpenSource::Folder(_) => is_below,
                OpenSource::Links(_) => false,
            };
        let Some(checkpoint) = self.checkpoint.filter(|_| is_due) else { return Ok(()) };
        match open.claimed_id(self.verifier.committee().lineage(), checkpoint.height, limit) {
            // The reader has passed the checkpoint, and accepts only blocks that extend its own.
            Err(error) if error.is::<BlockGone>() && !is_below => {}
            Err(error) => return Err(error),
            Ok(Some(found)) => check_id(found, checkpoint)?,
            Ok(None) => {
                if is_below {
                    self.trace_back(checkpoint, limit);
                }
                let is_vetted = self.sources[self.current].vetted_height > self.cursor.height;
                ensure!(is_vetted, "the source does not have the checkpoint, block {}", checkpoint.height);
                return Ok(());
            }
        }
        *vetted_height = u64::MAX;
        Ok(())
    }

    /// Vets sources that end below the checkpoint. One that has the checkpoint, but not the next block, names the block
    /// on which its own build. That block then serves as a checkpoint for the others, and so on.
    fn trace_back(&mut self, checkpoint: Cursor, limit: Option<Duration>) {
        let lineage = self.verifier.committee().lineage();
        let mut unvetted = Vec::from_iter(&mut self.sources);
        let mut marks = vec![checkpoint];
        while let Some(mark) = marks.pop() {
            let has_mark = |source: &mut &mut TrackedSource| {
                source.open.claimed_id(lineage, mark.height, limit).is_ok_and(|id| id == Some(mark.block))
            };
            for source in unvetted.extract_if(.., has_mark) {
                source.vetted_height = source.vetted_height.max(mark.height);
                marks.extend(source.open.end_of_gap(lineage, self.cursor.height, limit));
            }
        }
    }

    fn ask(&mut self, wait: Duration) -> Result<Delivery> {
        let has_node = self.sources.iter().any(|source| matches!(source.open, OpenSource::Node(_)));
        let limit = self.limit();
        let lacked = self.lacked_checkpoint();
        let TrackedSource { open, health, is_outdated, .. } = &mut self.sources[self.current];
        match open {
            OpenSource::Node(node) => {
                // Long-poll only if the source is known to work. Batches are forwarded only to working sources, so a
                // slow first response would delay the batches.
                let wait = if *health == SourceHealth::Working { wait } else { Duration::ZERO };
                // The version is asked after a run, so that a source that is down costs one timeout and not two. But
                // one that is known to be outdated must not send a run each time.
                if *is_outdated {
                    node.check_version()?;
                }
                let answer = node.run(self.cursor.height + 1, wait, limit)?;
                if self.checks_versions && *health != SourceHealth::Working {
                    node.check_version()?;
                }
                check_answer(answer, &self.verifier, self.cursor)
            }
            // Each request over links may go to another peer, so the claim of one says nothing about the next.
            OpenSource::Links(links) if has_node && lacked.is_some() && links.has_link() => {
                bail!("blocks below the checkpoint are fetched only from the sources in network.join")
            }
            OpenSource::Links(links) => Ok(match links.ask(self.cursor.height + 1)? {
                Some(LinkAnswer::Run(range)) => Delivery {
                    run: Some(self.verifier.verify_range(&range, self.cursor)?),
                    height: None,
                    behind: None,
                },
                Some(LinkAnswer::NoRun { head_height }) if head_height == self.cursor.height => {
                    Delivery { run: None, height: Some(head_height), behind: Some(Duration::ZERO) }
                }
                Some(LinkAnswer::NoRun { .. }) | None => Delivery { run: None, height: None, behind: None },
            }),
            OpenSource::Folder(folder) => {
                let run = folder.next(&self.verifier, self.cursor)?;
                let height = folder.height().max(Some(self.cursor.height));
                // A folder does not know the network's height, so it counts as up to date only if none of the sources
                // is a node.
                Ok(Delivery { run, height, behind: (!has_node).then_some(Duration::ZERO) })
            }
        }
    }

    /// The limit on a whole request to the current source. A single source can hold up only itself.
    fn limit(&self) -> Option<Duration> {
        let others = self.other_nodes(self.current).map(|other| other.standby);
        (self.sources.len() > 1).then(|| self.time_limit.beside(others))
    }

    /// The other nodes that can take over from the source at `index`. Nodes that have failed do not count. Neither
    /// do folders, since they may stay empty.
    fn other_nodes(&self, index: usize) -> impl Iterator<Item = &TrackedSource> {
        let others = self.sources[..index].iter().chain(&self.sources[index + 1..]);
        others.filter(|it| {
            let is_node = match &it.open {
                OpenSource::Node(_) => true,
                OpenSource::Links(links) => links.has_link(),
                OpenSource::Folder(_) => false,
            };
            is_node && matches!(it.health, SourceHealth::Untried | SourceHealth::Working)
        })
    }

    fn pass_turn(&mut self) {
        let count = self.sources.len();
        let is_resting = |index: usize| match self.sources[index].health {
            SourceHealth::FailedUntil(end) => {
                Instant::now() < end && self.other_nodes(index).any(|other| !other.standby.is_behind)
            }
            _ => false,
        };
        let mut in_order = (1..=count).map(|step| (self.current + step) % count);
        self.current = in_order.find(|index| !is_resting(*index)).unwrap_or((self.current + 1) % count);
        self.turn_began = Instant::now();
    }
}

fn check_id(found: BlockId, Cursor { height, block }: Cursor) -> Result<()> {
    ensure!(
        found == block,
        "another history: block {height} is {found} at the source, but the checkpoint is {block}"
    );
    Ok(())
}

fn check_answer(answer: RunAnswer, verifier: &RunVerifier, cursor: Cursor) -> Result<Delivery> {
    let run = answer.run.map(|run| verifier.verify(run, cursor)).transpose()?;
    if let Some(head) = answer.head.filter(|head| run.is_none() && head.height <= cursor.height) {
        ensure!(
            head.height == cursor.height,
            "the source is at height {}, behind the local height {}",
            head.height,
            cursor.height
        );
        cursor.check_same(head.block)?;
    }
    Ok(Delivery { run, height: answer.head.map(|head| head.height), behind: answer.behind })
}
