//! Sums what each member's batches cost, by day. Operators find a heavy member with the sums, and bill from them.
//!
//! Validators and replicas pass every committed block to [`Accounts::charge`]. That finds the [payer](payers) of each
//! [charge](ledger::execute::Charge), informs the budgets' [`Meter`], and adds to sums in memory. The thread `usage`
//! moves those sums into [one file for each day](store), and [counts the blocks](bookkeeper) that the files are missing.
//!
//! The files are derived data. No vote, digest or backup depends on them, and a failure to write them stops nothing.
//!
//! # Invariants
//!
//! - **U1** A block is counted at most once. A day's sums are stored together with the heights that they include.
//! - **U2** Every block up to a report's height is either counted or in a reported gap.
//! - **U3** Only blocks of the node's present chain are counted, also after a restore or a rollback.
//! - **U4** Memory and files grow with members and days, but not with keys or blocks.
//! - **U5** The commit thread never waits for the usage files.

mod bookkeeper;
mod file;
mod meter;
mod payers;
mod recent;
mod report;
mod signers;
mod store;
mod tables;
#[cfg(test)]
mod tests;
mod totals;

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Instant;

use api::only_stops_orders;
use dgt_client::api::{UsageTotals, ValidatorService};
use ledger::execute::{Charge, Executed};
use ledger::{Ledger, Pool, Reader};
use ledger_types::Entry;
use parking_lot::{Mutex, MutexGuard};

pub(crate) use bookkeeper::Bookkeeper;
pub(crate) use meter::{Debit, Meter};
pub(crate) use payers::{Payer, Payers};
use recent::Recent;
use store::Store;
use totals::{Day, DayTotals};

/// The usage of all payers on one node.
pub(crate) struct Accounts {
    reader: Reader,
    payers: Arc<Payers>,
    meter: OnceLock<Arc<dyn Meter>>,
    /// Never held during I/O (U5). Take it after `store`.
    live: Mutex<Live>,
    store: Mutex<Store>,
    stored_bytes: AtomicU64,
    uncounted_blocks: AtomicU64,
}

/// What the commit thread updates.
struct Live {
    /// The newest block that was charged, or the head at the start.
    height: u64,
    /// The sums that the store has not taken yet.
    days: BTreeMap<Day, DayTotals>,
    recent: Recent,
    since_start: BTreeMap<Payer, UsageTotals>,
}

impl Accounts {
    /// Call this before the node commits a block. The files are read later, and only a [`Bookkeeper`] writes them.
    pub(crate) fn open(data: &Path, ledger: &Ledger) -> Arc<Self> {
        let (reader, height) = (ledger.reader(), ledger.head().height);
        let live =
            Live { height, days: BTreeMap::new(), recent: Recent::default(), since_start: BTreeMap::new() };
        Arc::new(Self {
            payers: Arc::new(Payers::new(reader.clone())),
            meter: OnceLock::new(),
            live: Mutex::new(live),
            store: Mutex::new(Store::new(data, reader.clone())),
            stored_bytes: AtomicU64::new(0),
            uncounted_blocks: AtomicU64::new(0),
            reader,
        })
    }

    pub(crate) fn payers(&self) -> &Arc<Payers> {
        &self.payers
    }

    /// Restores the meter's levels, and from now on charges and saves the meter. Only the first call counts.
    pub(crate) fn attach(&self, meter: Arc<dyn Meter>) {
        if let Some(levels) = self.store.lock().read_levels() {
            meter.restore(&levels);
        }
        self.meter.get_or_init(|| meter);
    }

    /// The stored bytes of all blocks that were charged since the node started.
    pub(crate) fn stored_bytes(&self) -> u64 {
        self.stored_bytes.load(Ordering::Relaxed)
    }

    /// Adds to a validator's record of the day that contains `wall_ms`.
    pub(crate) fn add_service(&self, wall_ms: u64, validator: &str, service: ValidatorService) {
        let mut live = self.live.lock();
        let day = live.days.entry(Day::of(wall_ms)).or_default();
        *day.validators.entry(validator.to_owned()).or_default() += service;
    }

    /// Charges the next block. Call this once the block is readable, and before its batches leave the pool. The meter
    /// then never overlooks a batch, and the pool can name the signers of a replayed block's rejections.
    pub(crate) fn charge(&self, executed: &Executed, pool: Option<&Pool>) {
        let header = executed.header();
        let identify = |charge: &Charge| {
            let pooled = pool.filter(|_| charge.origin.is_none()).and_then(|pool| pool.get(&charge.batch));
            pooled.map_or_else(|| charge.clone(), |batch| charge.clone().identified_as(&batch))
        };
        let entries = executed.block().entries.iter().zip(executed.charges().iter().map(identify));
        let charged = self.payers.assign(entries.map(tables::with_tables), header.time_ms);
        self.payers.advance(executed);
        // The block is then missing from the counted heights, so the bookkeeper counts it later.
        let charged = charged.inspect_err(|error| {
            api::rationed!(warn, %error, height = header.height, "cannot find the payers of a block");
        });
        if let (Some(meter), Ok(charged)) = (self.meter.get(), &charged) {
            // The entry of a rejection does not contain its batch.
            let is_stop = |entry: &Entry| match entry.batch() {
                Some(batch) => only_stops_orders(batch),
                None => pool
                    .and_then(|pool| pool.get(&entry.batch_id()))
                    .is_some_and(|batch| only_stops_orders(&batch)),
            };
            let entries = charged.iter().zip(&executed.block().entries);
            let debits = entries.filter_map(|(charged, entry)| Debit::of(charged, is_stop(entry)));
            meter.charge(header.height, header.time_ms, &Vec::from_iter(debits));
        }
        let stored_bytes = charged.iter().flatten().map(|(_, charge)| charge.stored_bytes).sum();
        self.stored_bytes.fetch_add(stored_bytes, Ordering::Relaxed);

        let mut live = self.live.lock();
        debug_assert!(header.height > live.height, "U1: block {} is charged again", header.height);
        live.height = header.height;
        let Ok(charged) = charged else { return };
        let sums =
            live.days.entry(Day::of(header.time_ms)).or_default().add(header.height, executed.id(), &charged);
        live.recent.add(Instant::now(), header.time_ms, &sums);
        for (payer, sum) in sums {
            *live.since_start.entry(payer).or_default() += sum;
        }
    }

    /// The store, with every block that has been charged so far. May read files.
    fn current_store(&self) -> MutexGuard<'_, Store> {
        let mut store = self.store.lock();
        let (height, days) = {
            let mut live = self.live.lock();
            (live.height, std::mem::take(&mut live.days))
        };
        store.advance(height, days);
        let uncounted = store.gaps().iter().map(|gap| gap.last - gap.first + 1).sum();
        self.uncounted_blocks.store(uncounted, Ordering::Relaxed);
        store
    }
}
