//! Finds records of the dec family by what they contain: an owner's accounts, a payee's holds, a holder's items.
//!
//! The state is sorted by address, so without an index such a list is a search of all records of a kind. A route calls
//! [`RecordIndex::candidates`] with a [`Term`], and gets the records that may belong to its list.
//!
//! - **The index only proposes addresses.** Each record is read from the state at the requested height, and the route
//!   checks it. So a list is exact as long as the index misses nothing.
//! - **The index serves a height only if it is complete for that height.** Otherwise the candidates are all records, in
//!   the same order. That happens while the index is built, for old blocks, and after a failure. Lists are then slower
//!   but the same, and can switch between the two sources at any address.
//! - **The index is derived from the state store alone,** so it works under every protocol, on replicas, and without
//!   old blocks. It is in a [scratch database](super::scratch_database), which limits its memory and ends with the
//!   process.
//! - **A kind of record is indexed from its first list on.** A background task then scans the records once, and follows
//!   the new blocks, using at most half a core. A request catches up with the newest blocks itself. Both only read the
//!   ledger, in short transactions, so no commit waits for the index.

mod candidates;
mod entries;
mod index;
mod terms;

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::sync::{Arc, Once, Weak};
use std::time::{Duration, Instant};

use ledger::Reader;
use ledger_types::Address;
use parking_lot::FairMutex;
use txfamilies::dec::{AccountId, RecordGroup};

pub(crate) use self::candidates::{Candidate, Search};
use self::index::{Index, IndexError, Source, Work};
pub(crate) use self::terms::Term;
use crate::http::paging::SEARCH_TIME;
use crate::metrics::ListMetrics;
use crate::reading::scan::addresses_under;

/// How often the background task looks for new blocks.
const TICK: Duration = Duration::from_secs(1);
/// How long the background task works before it pauses for the same time.
const PORTION_TIME: Duration = Duration::from_millis(20);
/// How long lists are searched after a failure, before the index is built again.
const RETRY_DELAY: Duration = Duration::from_secs(60);

pub(crate) struct RecordIndex {
    reader: Reader,
    folder: PathBuf,
    metrics: ListMetrics,
    /// Fair, so that lists get their turn between the steps of indexing.
    slot: FairMutex<Slot>,
    background_task: Once,
}

#[derive(Default)]
struct Slot {
    index: Option<Index>,
    failed_at: Option<Instant>,
}

impl RecordIndex {
    pub(crate) fn new(reader: Reader, folder: PathBuf, metrics: ListMetrics) -> Arc<Self> {
        Arc::new(Self { reader, folder, metrics, slot: FairMutex::default(), background_task: Once::new() })
    }

    /// The addresses of the shared accounts of which this owner has approved an order. An approval that was withdrawn
    /// or has lapsed may be forgotten. `None` if the index cannot serve `height`: no search could replace it.
    pub(crate) fn accounts_signed_by(
        self: &Arc<Self>,
        owner: AccountId,
        height: u64,
    ) -> Option<Vec<Address>> {
        let group = RecordGroup::Accounts;
        self.prepare(Source::Records(group), height);
        self.prepare(Source::Transfers, height);
        self.with_index(|index| {
            if !index.serves(Source::Transfers, height) {
                return Ok(None);
            }
            index.addresses(
                (group, &Term::SignedBy(owner)),
                &addresses_under(group.prefix()),
                height,
                usize::MAX,
            )
        })?
    }

    /// Begins to index a source, and works for a bounded time towards `height`.
    fn prepare(self: &Arc<Self>, source: Source, height: u64) {
        self.background_task.call_once(|| drop(tokio::spawn(maintain(Arc::downgrade(self)))));
        let began = Instant::now();
        while self.with_index(|index| index.advance(source, height)) == Some(Work::Remains)
            && began.elapsed() < SEARCH_TIME
        {}
    }

    /// The first addresses in a range that may have a record with this term. `None` if the index cannot serve `height`.
    fn addresses(
        &self,
        (group, term): (RecordGroup, &Term),
        range: &RangeInclusive<Address>,
        height: u64,
        limit: usize,
    ) -> Option<Vec<Address>> {
        self.with_index(|index| index.addresses((group, term), range, height, limit))?
    }

    /// Spares later lists an address whose record is missing at `height`, or no longer has the term.
    fn report_absent(&self, term: &Term, address: Address, height: u64) {
        self.with_index(|index| index.report_absent(term, address, height));
    }

    fn work_for_a_portion(&self) -> Work {
        let began = Instant::now();
        while self.with_index(Index::maintain) == Some(Work::Remains) {
            if began.elapsed() >= PORTION_TIME {
                return Work::Remains;
            }
        }
        Work::Done
    }

    /// Returns `None` if the index has failed, or if another caller keeps it for long, as on a cold disk.
    fn with_index<T>(&self, step: impl FnOnce(&mut Index) -> Result<T, IndexError>) -> Option<T> {
        let mut slot = self.slot.try_lock_for(SEARCH_TIME)?;
        if slot.failed_at.is_some_and(|failed_at| failed_at.elapsed() < RETRY_DELAY) {
            return None;
        }
        // An error or a panic may leave the index incomplete, so the index is put back only after a success.
        let index = slot.index.take().map_or_else(|| Index::create(&self.reader, &self.folder), Ok);
        match index.and_then(|mut index| Ok((step(&mut index)?, index))) {
            Ok((result, index)) => {
                slot.index = Some(index);
                Some(result)
            }
            Err(error) => {
                tracing::warn!(%error, "the index of accounts, holds and tokens failed, so their lists are slower");
                slot.failed_at = Some(Instant::now());
                None
            }
        }
    }
}

/// Keeps the index near the head, so that a rare request does not pay for all blocks since the previous request. Ends
/// when the router is dropped.
async fn maintain(index: Weak<RecordIndex>) {
    while let Some(index) = index.upgrade() {
        let work = tokio::task::spawn_blocking(move || index.work_for_a_portion()).await;
        tokio::time::sleep(if matches!(work, Ok(Work::Remains)) { PORTION_TIME } else { TICK }).await;
    }
}
