//! Budgets limit what one member can cost the others. Beyond its budget, a member's posts get 429.
//!
//! Budgets apply only where a client posts. Peers, leaders and voters must not enforce them, because their meters differ:
//! a batch that peers refuse arms only its origin's timer, and voters that refuse lose views. So budgets need no protocol,
//! and a node that is altered or older admits without limit. Its cost still lowers the levels on all other nodes.
//!
//! # Rules
//!
//! [`usage`](crate::usage) decides who pays for a batch, and how much. docs/reference/budgets.md has the exact rules.
//!
//! - Each payer with a budget has two token buckets, the *levels*. Every committed cost lowers the first level, perhaps
//!   below zero. Payments also lower the second, and only the second judges them.
//! - A list passes while each payer's level exceeds the [estimate](ledger::pool::Estimates) for its batches in the pool.
//!   Batches that are pending or committed always pass, and so do this node's own declarations.
//! - Over budget, a governing key still has an *allowance* of governance batches.
//! - Over budget, a member also has one allowance of *stops*: batches that only reject or cancel transfer ids.
//! - Anybody can repeat a rejected batch. A repeat also needs the shared payer's level, and uses no allowance.
//! - A payer that exceeds its share of the validators' free space (`shares`) counts as over budget in these rules. For
//!   governance and stops, the share is twice as large.
//! - A changed budget starts full, and with an unused share.
//!
//! # Invariants
//!
//! - **B1** If all nodes check, a member's cost over any period, without governance and stops, is at most two bursts, the rate times
//!   the period, one list per node, and what was underestimated.
//! - **B2** Budgets change no verdict, receipt or root, and delay no admitted batch.
//! - **B3** One member's debt refuses no other member's list, and costs no view.
//! - **B4** Every admin key that is not suspended gets a vote or a proposal of up to 20 kB through each minute, whatever
//!   others have proposed.
//! - **B5** Nobody can shift cost to another member.
//!
//! `meter` has the decisions, and `tests/network.rs` checks the invariants on several meters in virtual time. This file
//! connects a meter to the ledger and the clock.

mod account;
mod allowance;
mod clock;
mod meter;
mod proposals;
mod shares;
mod table;
#[cfg(test)]
mod tests;

use std::collections::HashMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use api::IntakeError;
use dgt_client::api::{BudgetStatus, OverBudget};
use ledger::Reader;
use ledger::execute::{BatchKind, Origin};
use ledger::pool::{Billing, Estimates, PayerId, PoolSize};
use ledger::reader::ReadError;
use ledger_types::{Batch, PublicKey};
use parking_lot::Mutex;

use crate::clock::{Clock, wall_ms};
use crate::usage::{self, Debit, Payer, Payers};
use allowance::Draw;
pub(crate) use meter::Permit;
use meter::{Cause, Cost, Denial, Meter, Request};
use proposals::{ProposalsSize, ballots};
pub(crate) use shares::DiskShare;
use table::BudgetTable;

pub(crate) struct Budgets {
    reader: Reader,
    payers: Arc<Payers>,
    clock: Clock,
    /// Whether any payer has a limit. If not, no batch needs its payer looked up.
    is_in_force: AtomicBool,
    state: Mutex<MeterAtHeight>,
}

struct MeterAtHeight {
    meter: Meter,
    /// The block whose budgets the meter has. `None` until they are first read.
    height: Option<u64>,
    refusals: HashMap<PayerId, u64>,
}

/// A batch that is neither pending nor committed, as the meter sees it.
pub(crate) struct NewBatch(Request);

impl Budgets {
    pub(crate) fn new(reader: Reader, payers: Arc<Payers>) -> Self {
        let clock = Clock::start();
        let meter = Meter::new(BudgetTable::default(), clock.now());
        let state = Mutex::new(MeterAtHeight { meter, height: None, refusals: HashMap::new() });
        Self { reader, payers, clock, is_in_force: AtomicBool::new(false), state }
    }

    /// Whether any payer has a limit as of the newest block. It reads the budgets at most once for each block.
    pub(crate) fn is_in_force(&self) -> Result<bool, ReadError> {
        if self.state.lock().height < Some(self.reader.head().height) {
            let (height, table) = BudgetTable::read_newest(&self.reader)?;
            self.advance(&mut self.state.lock(), height, &table);
        }
        Ok(self.is_in_force.load(Ordering::Relaxed))
    }

    fn advance(&self, state: &mut MeterAtHeight, height: u64, table: &BudgetTable) {
        if state.height < Some(height) {
            state.height = Some(height);
            state.meter.set_table(table.clone());
            self.is_in_force.store(table.limits_anybody(), Ordering::Relaxed);
        }
    }

    /// Against which estimate a batch counts while it is in the pool.
    pub(crate) fn billing(&self, batch: &Batch) -> Result<Option<Billing>, ReadError> {
        if !self.is_in_force.load(Ordering::Relaxed) {
            return Ok(None);
        }
        self.billing_of(batch)
    }

    /// `None` for a vote key's governance, which no level pays for. But the shared payer pays for its repeats, too.
    fn billing_of(&self, batch: &Batch) -> Result<Option<Billing>, ReadError> {
        let payer = payer_id(self.payers.of(batch, wall_ms())?);
        let is_repeat = self.reader.rejection_height(&batch.id)?.is_some();
        let is_payment = Origin::of(batch).kind == BatchKind::Payment;
        Ok((payer.is_some() || is_repeat).then(|| Billing { payer: payer.flatten(), is_payment, is_repeat }))
    }

    /// Each batch comes with the id of the key that governs with it, if it is governance of known keys. `governance` is
    /// the pool's queue of that name.
    pub(crate) fn classify(
        &self,
        list: &[(&Batch, Option<PublicKey>)],
        governance: PoolSize,
    ) -> Result<Vec<NewBatch>, ReadError> {
        let mut proposals = ProposalsSize::default();
        if list.iter().any(|(batch, _)| ballots(batch).next().is_some()) {
            proposals = ProposalsSize::read(&self.reader, governance)?;
        }
        let mut new = Vec::with_capacity(list.len());
        for &(batch, governor) in list {
            proposals.add(batch);
            new.push(self.request(batch, governor, proposals)?);
        }
        Ok(new)
    }

    fn request(
        &self,
        batch: &Batch,
        governor: Option<PublicKey>,
        proposals: ProposalsSize,
    ) -> Result<NewBatch, ReadError> {
        let draw = |key| Draw::of(key, batch.encoded_len()).with_rewrites(batch, proposals);
        Ok(NewBatch(match self.billing_of(batch)? {
            Some(billing) => {
                let stopper = billing.payer.filter(|_| api::only_stops_orders(batch));
                let stop = stopper.map(|member| Draw::of_stops(&member, batch));
                Request::Billed { billing, draw: governor.map(draw).or(stop) }
            }
            // Whoever has signed the later transactions: a batch that no level pays for must use an allowance.
            None => Request::OfVoteKey(draw(Origin::of(batch).signer)),
        }))
    }

    /// Uses nothing up, so the signatures need not be verified. Read `pending` before this call: a block is charged before
    /// its batches leave the pool, so they then count at least once.
    pub(crate) fn check(
        &self,
        list: Vec<NewBatch>,
        pending: &Estimates,
        share: DiskShare,
    ) -> Result<Permit, IntakeError> {
        let list = Vec::from_iter(list.into_iter().map(|NewBatch(request)| request));
        let state = &mut *self.state.lock();
        let checked = state.meter.check(&list, pending, share, self.clock.now());
        checked.map_err(|Denial { payer, budget, cause, wait_ms }| match cause {
            Cause::DiskShare => IntakeError::DiskReserve(beyond_share(payer, wait_ms)),
            Cause::Budget => {
                *state.refusals.entry(payer).or_default() += 1;
                let member = payer.map(|id| id.to_string());
                IntakeError::OverBudget(Box::new(OverBudget {
                    budget: budget.to_string(),
                    member,
                    name: None,
                    wait_ms,
                }))
            }
        })
    }

    /// Notes that a verified list has entered the pool.
    pub(crate) fn spend(&self, permit: Permit) {
        self.state.lock().meter.spend(permit, self.clock.now());
    }

    /// Like [`Self::is_in_force`], for callers that must go on with the last known budgets. Admission reports the error.
    fn follow_head(&self) {
        if let Err(error) = self.is_in_force() {
            api::rationed!(warn, %error, "cannot read the members' budgets");
        }
    }
}

impl usage::Meter for Budgets {
    fn charge(&self, height: u64, time_ms: u64, debits: &[Debit]) {
        let of_block = BudgetTable::read(&self.reader, height).inspect_err(|_| self.follow_head()).ok();
        let state = &mut *self.state.lock();
        if let Some(table) = &of_block {
            self.advance(state, height, table);
        }
        // The meter may be ahead of this block. A budget starts full, so it pays for no block from before its vote.
        let present = state.meter.table();
        let counts = |cost: &Cost| {
            of_block.as_ref().is_none_or(|table| table.of(cost.payer) == present.of(cost.payer))
        };
        let costs = debits.iter().filter(|_| present.limits_anybody());
        let costs = costs.filter_map(|debit| {
            Some(Cost {
                payer: payer_id(debit.payer)?,
                kind: debit.kind,
                is_stop: debit.is_stop,
                bytes: debit.cost,
                stored_bytes: debit.stored_bytes,
            })
        });
        let (costs, now) = (Vec::from_iter(costs.filter(counts)), self.clock.now());
        state.meter.charge(time_ms, costs, now);
        debug_assert_eq!(state.meter.check_invariants(now), Ok(()));
    }

    fn save(&self) -> Vec<u8> {
        let saved = self.state.lock().meter.save();
        saved.and_then(|saved| serde_json::to_vec(&saved).ok()).unwrap_or_default()
    }

    fn restore(&self, saved: &[u8]) {
        self.follow_head();
        match serde_json::from_slice(saved) {
            Ok(saved) => self.state.lock().meter.restore(saved, self.clock.now()),
            Err(error) => {
                tracing::warn!(%error, "the stored levels are unreadable, so all budgets start full");
            }
        }
    }

    fn status(&self, payer: Payer) -> Option<BudgetStatus> {
        self.follow_head();
        let (payer, state) = (payer_id(payer)?, self.state.lock());
        let refusals = state.refusals.get(&payer).copied().unwrap_or_default();
        Some(BudgetStatus { refusals, ..state.meter.status(payer, self.clock.now())? })
    }
}

/// The message for a list that exceeds its payer's share of the disks.
fn beyond_share(payer: PayerId, wait_ms: Option<u64>) -> String {
    let payer = match payer {
        Some(id) => format!("the member {:.16}", id.to_string()),
        None => "the keys without a member".to_owned(),
    };
    let advice = match wait_ms {
        Some(wait_ms) => format!(
            "is used up; retry in {} min. Stop the job that `dgt member usage --by signer` shows",
            wait_ms.div_ceil(60_000)
        ),
        None => "is too small for this list. Post smaller lists".to_owned(),
    };
    format!(
        "the validators' disks are nearly full, and the share of {payer} {advice}, or free some space; see \
         docs/operate/budgets.md"
    )
}

/// `None` for a payer that cannot have a budget.
fn payer_id(payer: Payer) -> Option<PayerId> {
    match payer {
        Payer::Member(id) => Some(Some(id)),
        Payer::Shared => Some(None),
        Payer::Validators | Payer::Unknown => None,
    }
}
