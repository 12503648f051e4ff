//! The thread `private`: opens the store, follows committed blocks, erases and purges. A failure here never stops the
//! node (P1).

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use api::{Purged, RowVersion, U64};
use ledger::private::{PRIVATE_FILE, remove_unfinished_dumps};
use ledger::store::{Snapshot, StoreError, free_bytes};
use ledger_types::receipt::Receipt;
use ledger_types::{Address, Lineage};
use tokio::sync::{mpsc, oneshot};
use tokio::time::sleep;
use txfamilies::container::namespace;

use super::chain::damaged;
use super::continuations;
use super::custody::Witness;
use super::holder::{Halt, Holder};
use super::policy::{Verdict, purge_bytes};
use super::records::{BODY, CONTAINER, DRAFT, Position, Record as _, Records as _, Unpurged};
use super::tally::{RowCounts, parties};
use super::update::PORTION;
use crate::clock::wall_ms;

/// Blocks are collected for this long, so that several share a sync.
const COLLECT: Duration = Duration::from_millis(20);
/// The pause between two rounds, and after a failure.
const PAUSE: Duration = Duration::from_secs(1);
/// A file that could not be opened, or purged, is tried again this seldom: each attempt reads all of it.
const LONG_PAUSE: Duration = Duration::from_secs(60);
/// The position is written at least once in so many blocks, so that a start has little to follow.
const UNWRITTEN_BLOCKS: u64 = 1_000;

pub(super) type PurgeAnswer = oneshot::Sender<Result<Purged, String>>;

pub(super) struct Keeper {
    holder: Arc<Holder>,
    lineage: Lineage,
    /// The node's folder of backup sets.
    sets: PathBuf,
    witness: Witness,
    purge_after: Duration,
    /// `None` until the ledger is known to have the store's block. It may be ahead of the position in the file.
    followed: Option<u64>,
    round: Option<Round>,
    /// When the last round ended, and the block at which it began.
    last_round: Option<(Instant, u64)>,
    purge: Option<Purge>,
    /// No purge begins by itself before this.
    rest_until: Instant,
    /// When declined rows are next examined.
    take_up_at: Instant,
}

/// One pass over the drafts and the containers, for what time alone erases.
#[derive(Clone, Copy)]
struct Round {
    height: u64,
    drafts: Option<Address>,
    containers: Option<Address>,
}

/// A purge that waits until all that was erased up to `height` is deleted.
struct Purge {
    height: u64,
    answer: Option<PurgeAnswer>,
}

impl Keeper {
    pub(super) fn new(
        holder: Arc<Holder>,
        lineage: Lineage,
        sets: PathBuf,
        witness: Witness,
        purge_after: Duration,
    ) -> Self {
        let (followed, round, last_round, purge) = Default::default();
        Self {
            holder,
            lineage,
            sets,
            witness,
            purge_after,
            followed,
            round,
            last_round,
            purge,
            rest_until: Instant::now(),
            take_up_at: Instant::now(),
        }
    }

    /// Ends when `purges` is closed.
    pub(super) async fn run(mut self, mut purges: mpsc::Receiver<PurgeAnswer>) {
        let mut head = self.holder.head.clone();
        while !purges.is_closed() {
            head.mark_unchanged();
            self.holder.replaced.lock().expire(Instant::now());
            let (pause, follows) = match self.step() {
                Ok(true) => (Duration::ZERO, false),
                Ok(false) => (PAUSE, true),
                Err(halt) => (self.halt(halt), false),
            };
            let has_purge = self.purge.is_some();
            if pause.is_zero() && (has_purge || purges.is_empty()) {
                continue;
            }
            tokio::select! {
                biased;
                answer = purges.recv(), if !has_purge => self.begin_purge(answer),
                Ok(()) = head.changed(), if follows => sleep(COLLECT).await,
                () = sleep(pause) => {}
            }
        }
        if let Some(Ok(custody)) = self.followed.map(|_| self.holder.file.read(|view| view.custody())) {
            self.witness.write(&custody);
        }
    }

    /// Publishes the reason, and returns how long to wait.
    fn halt(&mut self, halt: Halt) -> Duration {
        if let Some(answer) = self.purge.take().and_then(|purge| purge.answer) {
            let _ = answer.send(Err(halt.to_string()));
        }
        if self.holder.progress.borrow().halt.as_ref() != Some(&halt) {
            tracing::warn!(reason = %halt, "the private store has stopped following the ledger");
            self.holder.progress.send_modify(|progress| {
                (progress.halt, progress.is_following) = (Some(halt), false);
                (progress.has_caught_up, progress.has_counted) = (false, false);
            });
        }
        if self.holder.progress.borrow().member.is_some() { PAUSE } else { LONG_PAUSE }
    }

    fn begin_purge(&mut self, answer: Option<PurgeAnswer>) {
        self.purge = Some(Purge { height: self.holder.reader.head().height, answer });
        (self.round, self.last_round) = (None, None);
    }

    /// Does a bounded amount of work, and returns whether there may be more.
    fn step(&mut self) -> Result<bool, Halt> {
        // A purge may have failed to open its copy.
        let followed = match self.followed.filter(|_| self.holder.file.is_open()) {
            Some(followed) => followed,
            None => self.resume()?,
        };
        self.followed = Some(followed);
        let needs_current = {
            let progress = self.holder.progress.borrow();
            !progress.has_counted || progress.unknown_name.is_some()
        };
        // Before the head is read, so that the head is that of a current ledger.
        let is_current = needs_current && self.holder.is_ready();
        let head = self.holder.reader.head().height;
        let takes_up = Instant::now() >= self.take_up_at;
        if takes_up {
            self.take_up_at = Instant::now() + PAUSE;
        }
        let (changed, followed) = self.changes_after(followed)?;
        if self.round.is_none() && self.is_round_due(followed) {
            self.holder.has_new_drafts.store(false, Ordering::Relaxed);
            self.round = Some(Round {
                height: followed,
                drafts: Some(Address::ZERO),
                containers: Some(Address::ZERO),
            });
        }
        let updated = self.holder.update(|update| {
            update.apply_setting(is_current)?;
            changed.iter().try_for_each(|address| update.follow(*address))?;
            if takes_up {
                update.take_up_declined()?;
            }
            update.has_written |= followed >= update.position.followed + UNWRITTEN_BLOCKS;
            update.position.followed = followed;
            let is_scanning = update.scan()?;
            let Some(mut round) = self.round else { return Ok((is_scanning, None)) };
            round.drafts = round.drafts.map(|start| update.settle_drafts(start)).transpose()?.flatten();
            round.containers = round.containers.map(|start| update.expire(start)).transpose()?.flatten();
            // The round may have found a container that must be compared.
            Ok((is_scanning || update.scan()?, Some(round)))
        });
        let ((is_scanning, round), position) = match updated {
            // Newer blocks have pruned the state that the update began with.
            Err(StoreError::NoState { .. }) => return Ok(true),
            updated => updated.inspect_err(|error| drop(self.holder.failed(error)))?,
        };
        self.followed = Some(followed);
        let ended = round.filter(|it| it.drafts.is_none() && it.containers.is_none() && !is_scanning);
        self.round = round.filter(|_| ended.is_none());
        self.last_round = ended.map(|round| (Instant::now(), round.height)).or(self.last_round);
        let published = self.publish(&position, is_scanning, followed >= head, is_current);
        published.inspect_err(|error| drop(self.holder.failed(error)))?;
        self.purge_if_due(&position);
        Ok(followed < head || is_scanning || self.round.is_some() || self.purge.is_some())
    }

    fn is_round_due(&self, followed: u64) -> bool {
        let Some((ended, height)) = self.last_round else { return true };
        let has_news = followed > height || self.holder.has_new_drafts.load(Ordering::Relaxed);
        has_news && (ended.elapsed() >= PAUSE || self.purge.is_some())
    }

    fn publish(
        &mut self,
        position: &Position,
        is_scanning: bool,
        is_at_head: bool,
        is_current: bool,
    ) -> Result<(), StoreError> {
        let (counts, parties, custody) = self
            .holder
            .file
            .read(|view| Ok::<_, StoreError>((RowCounts::read(view)?, parties(view)?, view.custody()?)))?;
        self.witness.follow(&custody);
        let policy = (counts.declined + counts.lost > 0).then(|| self.holder.policy().ok()).flatten();
        let is_short_of_room = policy.is_some_and(|policy| {
            let mut waiting = parties.iter().filter(|(_, tally)| tally.declined + tally.lost > 0);
            waiting.any(|(party, tally)| policy.verdict(*party, tally.bytes) == Verdict::NoRoom)
        });
        let unknown_name = self.holder.acceptance.unknown_name(&custody.names).map(str::to_owned);
        self.holder.progress.send_if_modified(|progress| {
            let before = progress.clone();
            progress.erased_height = self.last_round.map_or(progress.erased_height, |(_, height)| height);
            progress.purged_height = position.unpurged.map_or(progress.erased_height, |it| it.clean_height);
            (progress.followed, progress.counts) = (position.followed, counts);
            (progress.is_short_of_room, progress.unknown_name) = (is_short_of_room, unknown_name);
            (progress.is_scanning, progress.is_following, progress.halt) = (is_scanning, true, None);
            progress.has_caught_up |= is_at_head && !is_scanning && self.last_round.is_some();
            progress.has_counted |= is_current && is_at_head && !is_scanning;
            *progress != before
        });
        Ok(())
    }

    /// Opens the store, and returns the block from which to follow. Fails while the ledger is behind the store (P5).
    fn resume(&self) -> Result<u64, Halt> {
        let Holder { file, reader, .. } = &*self.holder;
        file.open()?;
        let (position, is_empty) =
            file.read(|view| Ok::<_, StoreError>((view.position()?, view.seek(&[CONTAINER])?.is_none())))?;
        // A store without any body passes to the member in the setting, which may have been mistyped.
        let is_kept = |it: &Position| {
            !is_empty || it.unpurged.is_some() || self.holder.setting.is_none_or(|set| set == it.member)
        };
        let position = match position.filter(is_kept) {
            Some(position) => position,
            None => self.first_position()?,
        };
        let then = self.lineage.as_of(position.network).ok_or_else(|| {
            Halt::Failed(format!(
                "{PRIVATE_FILE} belongs to network {}: move that file away",
                position.network
            ))
        })?;
        let (counts, custody) =
            file.read(|view| Ok::<_, StoreError>((RowCounts::read(view)?, view.custody()?)))?;
        self.holder.progress.send_modify(|it| (it.member, it.counts) = (Some(position.member), counts));
        let rollbacks = self.lineage.rollbacks().iter().skip(then.rollbacks().len());
        let (seen, block) = position.seen;
        let needed = rollbacks.map(|(rollback, _)| rollback.height).fold(seen, u64::min);
        if reader.head().height < needed {
            return Err(Halt::Ahead(needed));
        }
        let is_same_chain = position.network == self.lineage.current()
            && reader.base().is_none_or(|base| base <= position.followed)
            && reader.block_id(seen)? == Some(block);
        if is_same_chain && self.witness.confirms(&custody, &position) {
            return Ok(position.followed);
        }
        let ((), position) = self.holder.update(|update| {
            update.position.network = self.lineage.current();
            update.begin_anew()
        })?;
        Ok(position.followed)
    }

    fn first_position(&self) -> Result<Position, Halt> {
        let member =
            self.holder.setting.ok_or_else(|| Halt::Failed("private.member is not set".to_owned()))?;
        let head = self.holder.reader.head();
        let position = Position {
            member,
            network: self.lineage.current(),
            followed: head.height,
            seen: (head.height, head.id),
            discover: Some(Address::ZERO),
            counts: Default::default(),
            unpurged: None,
        };
        self.holder.file.change(|writer| position.put(writer))?;
        Ok(position)
    }

    /// The addresses of containers and rows that the next blocks have changed, and the last of these blocks.
    fn changes_after(&self, mut height: u64) -> Result<(BTreeSet<Address>, u64), StoreError> {
        let (reader, namespace) = (&self.holder.reader, namespace());
        let (mut changed, mut work, head) = (BTreeSet::new(), 0, reader.head().height);
        while height < head && work + changed.len() < PORTION {
            height += 1;
            work += 1;
            reader.for_each_receipt(height, |bytes| {
                let receipt = Receipt::decode(bytes.to_vec().into()).map_err(damaged)?;
                changed.extend(
                    receipt.state_changes.iter().map(|it| it.address).filter(|it| namespace.covers(it)),
                );
                work += 1;
                Ok::<_, StoreError>(())
            })?;
        }
        Ok((changed, height))
    }

    fn purge_if_due(&mut self, position: &Position) {
        // A time in the future comes from a clock that was wrong.
        let age = position.unpurged.map(|it| Duration::from_millis(wall_ms().abs_diff(it.since_ms)));
        if self.purge.is_none() && age >= Some(self.purge_after) && Instant::now() >= self.rest_until {
            return self.begin_purge(None);
        }
        let Some((_, height)) = self.last_round else { return };
        let Some(Purge { answer, .. }) = self.purge.take_if(|purge| purge.height <= height) else { return };
        let began = Instant::now();
        let is_file_clean = position.unpurged.is_some_and(Unpurged::is_only_in_backups);
        let purged = self.rewrite(answer.is_some(), is_file_clean, height);
        let failure = match &purged {
            Ok(purged) => purged.gap(),
            Err(reason) => Some(reason.clone()),
        };
        self.holder.progress.send_modify(|progress| progress.purge_failure.clone_from(&failure));
        // Writes wait during a purge, also one that fails, so they must get their share of the time.
        self.rest_until = Instant::now() + 4 * began.elapsed();
        if let Some(reason) = failure {
            self.rest_until += LONG_PAUSE;
            tracing::warn!(reason, "cannot purge the private store");
        } else {
            self.holder.progress.send_modify(|progress| progress.purged_height = height);
            tracing::info!(height, ms = began.elapsed().as_millis(), "purged the private store");
        }
        answer.into_iter().for_each(|answer| drop(answer.send(purged.clone())));
    }

    fn rewrite(&self, is_requested: bool, is_file_clean: bool, height: u64) -> Result<Purged, String> {
        let file = &self.holder.file;
        let rewriting = file.rewriting().ok_or("a backup is being written; try again when it is done")?;
        // Otherwise a node that purges after every erasure would break every night's backup.
        if !is_requested && continuations::may_be_downloading(&self.sets) {
            return Err("a backup is being fetched; run `dgt private purge` to purge without waiting for it"
                .to_owned());
        }
        let needed = purge_bytes(file.used_bytes().map_err(|error| error.to_string())?);
        if free_bytes(file.path()).is_ok_and(|free| free < needed) {
            return Err(format!("a purge needs {} MiB of free space beside {PRIVATE_FILE}", needed >> 20));
        }
        let removed = remove_unfinished_dumps(&rewriting, &self.sets).map_err(anyhow::Error::from);
        let removed = removed.and(continuations::delete(&rewriting, &self.sets));
        let unreadable = removed.and_then(|()| continuations::unreadable(&self.sets));
        let is_complete = unreadable.as_ref().is_ok_and(Vec::is_empty);
        // A backup may be in the way for days, and each rewrite copies the whole file while writes wait.
        let rewritten = if is_file_clean && !is_complete && !is_requested {
            drop(rewriting);
            Ok(())
        } else {
            rewriting.rewrite(survives_purge, |writer| {
                let Some(position) = writer.position()? else { return Ok(()) };
                let unpurged =
                    if is_complete { None } else { position.unpurged.map(Unpurged::only_in_backups) };
                Position { unpurged, ..position }.put(writer)
            })
        };
        let count =
            || file.read(|view| view.starting_at(vec![DRAFT]).try_fold(0, |count, it| it.map(|_| count + 1)));
        let drafts = rewritten.and_then(|()| count()).map_err(|error| error.to_string())?;
        let purged =
            unreadable.map(|unreadable_backups| Purged { drafts, height: U64(height), unreadable_backups });
        purged.map_err(|error| {
            format!(
                "the store was purged, but the unfinished backups in {} could not be deleted, and may still contain \
                 private values: {error}",
                self.sets.display()
            )
        })
    }
}

fn survives_purge(store: &Snapshot<'_>, key: &[u8]) -> Result<bool, StoreError> {
    key.strip_prefix(&[BODY]).map_or(Ok(true), |body| store.refers_to(&RowVersion::stored(body)?))
}
