//! The transactions of an aged ledger. Of ten small blocks, seven update a row, one inserts a row, one deletes the
//! oldest row, and one has a payment with a transfer id.

use std::ops::Range;

use ledger_types::PrivateKey;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use txfamilies::container::{Row, Value, Verb};
use txfamilies::dec::{Command, Payload};
use txfamilies::{UnsignedTransaction, sign_batch};

use super::Age;
use crate::load::key;
use crate::money::{Payer, emission, pay, payout};
use crate::random::Random;
use crate::tables;

/// The large table.
pub const ORDERS: &str = "orders";
/// A table of which all but [`QUEUED_ROWS`] rows were deleted.
pub const QUEUE: &str = "queue";
pub const QUEUED_ROWS: u64 = 100;

const COLUMNS: &str = "id LONG, note STRING";
const ROWS_PER_TRANSACTION: usize = 1_000;
const ROWS_PER_BLOCK: u64 = 5_000;
/// [`QUEUE`] has lost one row for so many of [`ORDERS`]: 200,000 for three million.
const ORDERS_PER_QUEUED: u64 = 15;
/// With one payer for so many blocks, each pays a hundred times.
const BLOCKS_PER_PAYER: u64 = 1_000;

/// The key that may write to the tables.
pub fn owner() -> PrivateKey {
    key(Curve::Ed25519, "owner")
}

/// A row with this key, and a note that is unlike any other.
pub fn order(id: u64, random: &mut Random) -> Row {
    let note = format!("order {:016x}{:016x}{:08x}", random.draw(), random.draw(), random.draw() as u32);
    vec![Value::Integer(id as i64), Value::Text(note)]
}

/// The transactions that put or delete these rows.
pub fn transactions(table: &str, verb: fn(Vec<Row>) -> Verb, rows: &[Row]) -> Vec<UnsignedTransaction> {
    rows.chunks(ROWS_PER_TRANSACTION).map(|rows| tables::act(table, verb(rows.to_vec()))).collect()
}

/// What one of the large blocks at the chain's beginning does.
enum FirstBlock {
    CreateTables,
    IssueCoin,
    PayOut(Range<u64>),
    Put(&'static str, Range<u64>),
    Dequeue(Range<u64>),
}

pub(super) struct Workload {
    owner: PrivateKey,
    voter: Payer,
    payers: Vec<Payer>,
    first_blocks: Vec<FirstBlock>,
    /// The keys of the rows in [`ORDERS`].
    orders: Range<u64>,
    small_blocks: u64,
    random: Random,
}

impl Workload {
    pub(super) fn new(age: Age, voter: Payer) -> Self {
        let payers = (age.blocks / BLOCKS_PER_PAYER).max(2);
        let dequeued = age.rows / ORDERS_PER_QUEUED;
        let mut first_blocks = vec![FirstBlock::CreateTables, FirstBlock::IssueCoin];
        first_blocks.extend(parts(payers, 100).map(FirstBlock::PayOut));
        for (table, rows) in [(ORDERS, age.rows), (QUEUE, dequeued + QUEUED_ROWS)] {
            first_blocks.extend(parts(rows, ROWS_PER_BLOCK).map(|ids| FirstBlock::Put(table, ids)));
        }
        first_blocks.extend(parts(dequeued, ROWS_PER_BLOCK).map(FirstBlock::Dequeue));
        Self {
            owner: owner(),
            voter,
            payers: (0..payers as usize).map(Payer::numbered).collect(),
            first_blocks,
            orders: 0..age.rows,
            small_blocks: 0,
            random: Random::new(age.blocks),
        }
    }

    pub(super) fn first_blocks(&self) -> usize {
        self.first_blocks.len()
    }

    pub(super) fn first_block(&mut self, number: usize, time_ms: u64) -> proto::Batch {
        let voted = |command: Command| Payload::new(command, time_ms).transaction(self.voter.account);
        let (key, unsigned) = match &self.first_blocks[number] {
            FirstBlock::CreateTables => {
                (&self.owner, [ORDERS, QUEUE].map(|table| tables::create(table, COLUMNS)).to_vec())
            }
            FirstBlock::IssueCoin => (&self.voter.key, vec![voted(emission(self.voter.account))]),
            FirstBlock::PayOut(payers) => {
                let accounts = payers.clone().map(|payer| self.payers[payer as usize].account);
                (&self.voter.key, accounts.map(|account| voted(payout(account, 1_000))).collect())
            }
            FirstBlock::Put(table, ids) => {
                let rows: Vec<Row> = ids.clone().map(|id| order(id, &mut self.random)).collect();
                (&self.owner, transactions(table, Verb::Put, &rows))
            }
            FirstBlock::Dequeue(ids) => {
                let keys: Vec<Row> = ids.clone().map(|id| vec![Value::Integer(id as i64)]).collect();
                (&self.owner, transactions(QUEUE, Verb::Delete, &keys))
            }
        };
        sign_batch(key, &unsigned)
    }

    pub(super) fn small_block(&mut self, time_ms: u64) -> proto::Batch {
        self.small_blocks += 1;
        let transaction = match self.small_blocks % 10 {
            0 => return self.payment(time_ms),
            1 => {
                self.orders.end += 1;
                self.put(self.orders.end - 1)
            }
            2 => {
                self.orders.start += 1;
                tables::delete(ORDERS, self.orders.start as i64 - 1)
            }
            _ => {
                let id = self.random.below(self.orders.clone());
                self.put(id)
            }
        };
        sign_batch(&self.owner, &[transaction.with_nonce(format!("{:016x}", self.random.draw()))])
    }

    fn put(&mut self, id: u64) -> UnsignedTransaction {
        tables::act(ORDERS, Verb::Put(vec![order(id, &mut self.random)]))
    }

    fn payment(&mut self, time_ms: u64) -> proto::Batch {
        let from = self.random.index(self.payers.len());
        let to = (from + 1 + self.random.index(self.payers.len() - 1)) % self.payers.len();
        let transfer_id = format!("invoice-{}", self.small_blocks).parse().expect("the id should be valid");
        let payload =
            Payload { tid: Some(transfer_id), ..Payload::new(pay(self.payers[to].account, 1), time_ms) };
        let payer = &self.payers[from];
        sign_batch(&payer.key, &[payload.transaction(payer.account)])
    }
}

/// Divides the numbers below `count` into ranges of at most `size`.
fn parts(count: u64, size: u64) -> impl Iterator<Item = Range<u64>> {
    (0..count).step_by(size as usize).map(move |first| first..count.min(first + size))
}
