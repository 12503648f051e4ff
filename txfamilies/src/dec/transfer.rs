//! Finds out what has become of a transfer id, under every protocol. A node runs this on its own files. A client runs
//! it over REST for the pools, and at a node that is too old to answer.

use std::fmt;

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, TransactionId};

use super::address::RecordName;
use super::approvals::{Approvals, Board, Tally, WEEK_MS};
use super::command::{Command, Order};
use super::events::BalanceChange;
use super::names::{AccountId, Label};
use super::payload::Payload;
use super::records::{Coin, DecRecord};
use super::transfer_record::{Cancellation, Execution, NEVER_MS, Proposal, Reuse, TransferRecord};
use super::violation::Violation;

/// Each payer has its own transfer ids, approvals and signers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Payer {
    Pools,
    Account(AccountId),
}

impl Payer {
    /// The payer among whose ids the command's transfer id counts. Other commands ignore theirs.
    pub fn of(command: &Command, account: AccountId) -> Option<Self> {
        match command {
            Command::Payout { .. } | Command::CancelPayout => Some(Self::Pools),
            Command::Order(_) | Command::Cancel => Some(Self::Account(account)),
            _ => None,
        }
    }

    /// The record that has the approvals for an id.
    #[doc(hidden)]
    pub fn record(self, tid: &Label) -> RecordName {
        match self {
            Self::Pools => RecordName::PayoutApprovals(tid.clone()),
            Self::Account(id) => RecordName::Account(id),
        }
    }
}

impl From<AccountId> for Payer {
    fn from(account: AccountId) -> Self {
        Self::Account(account)
    }
}

impl fmt::Display for Payer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Pools => f.write_str("the pools"),
            Self::Account(id) => id.fmt(f),
        }
    }
}

/// What has become of a transfer id, as of one block.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Transfer {
    pub payer: Payer,
    pub tid: Label,
    /// The height of that block.
    pub height: u64,
    /// The time of that block.
    pub time_ms: u64,
    /// The time from which the id can be used again: 0 if no use is known, and `u64::MAX` if it is used for ever.
    pub free_ms: u64,
    pub pending: Option<PendingTransfer>,
    /// The latest known execution, even if the id has been free or cancelled since.
    pub execution: Option<Execution>,
    /// The cancellation that voided the id, unless a command was executed since.
    pub cancellation: Option<Cancellation>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransferStatus {
    /// An order can use the id. It may have paid more than 7 days ago.
    Free,
    Pending,
    Cancelled,
    Done,
    /// The id is in use, but the node cannot tell for what.
    Used,
}

/// A command that awaits approval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingTransfer {
    /// `None` if it has no record, and was begun by a contract or in a block that the node no longer has.
    pub command: Option<Command>,
    pub reuse: Reuse,
    /// The transaction that had the first approval.
    pub transaction: TransactionId,
    pub approved_by: Vec<AccountId>,
    pub needed: usize,
    pub lapses_ms: u64,
}

impl PendingTransfer {
    pub fn tally(&self) -> Tally {
        Tally { approvals: self.approved_by.len(), needed: self.needed }
    }
}

/// A ledger as of one block. Of blocks that it no longer has, it answers `None`.
pub trait TransferSource {
    type Error;

    fn height(&self) -> u64;

    fn time_ms(&self) -> Result<u64, Self::Error>;

    fn state(&self, address: &Address) -> Result<Option<Bytes>, Self::Error>;

    /// The first receipt in the block of this time that gives the address a value which `is_wanted`.
    fn first_write(
        &self,
        time_ms: u64,
        address: &Address,
        is_wanted: impl Fn(&[u8]) -> bool,
    ) -> Result<Option<Receipt>, Self::Error>;

    /// `None` for a transaction of another family, such as a contract's call.
    fn payload(&self, transaction: TransactionId) -> Result<Option<Payload>, Self::Error>;

    fn unreadable(&self, violation: Violation) -> Self::Error;
}

impl Transfer {
    pub fn status(&self) -> TransferStatus {
        match &self.pending {
            Some(_) => TransferStatus::Pending,
            None if self.free_ms <= self.time_ms => TransferStatus::Free,
            None if self.cancellation.is_some() => TransferStatus::Cancelled,
            None if self.execution.is_some() => TransferStatus::Done,
            None => TransferStatus::Used,
        }
    }

    /// Whether the id can never pay again.
    pub fn is_used_for_ever(&self) -> bool {
        self.free_ms == NEVER_MS
    }

    #[doc(hidden)]
    pub fn find<S: TransferSource>(source: &S, payer: Payer, tid: &Label) -> Result<Self, S::Error> {
        let mut transfer = Self {
            payer,
            tid: tid.clone(),
            height: source.height(),
            time_ms: source.time_ms()?,
            free_ms: 0,
            pending: None,
            execution: None,
            cancellation: None,
        };
        let mut proposal = None;
        if let Payer::Account(account) = payer
            && let Some(record) =
                read(source, &TransferRecord::address(account, tid), TransferRecord::decode)?
        {
            transfer.free_ms = record.free_ms;
            transfer.execution = record.execution;
            transfer.cancellation = record.cancellation;
            proposal = record.proposal;
        }
        let Some((mut approvals, signers)) = approvals_of(source, &payer.record(tid))? else {
            return Ok(transfer);
        };
        if let Some(free_ms) = approvals.free_ms(tid).filter(|_| transfer.free_ms == 0) {
            transfer.free_ms = free_ms;
            transfer.add_unrecorded_use(source)?;
        }
        approvals.prune(&signers, transfer.time_ms);
        if let Some(pending) = approvals.pending.remove(tid) {
            let transaction = TransactionId(pending.transaction);
            let (command, reuse) = match proposal {
                Some(Proposal { command, terms }) => (Some(command), terms.reuse),
                None => (source.payload(transaction)?.map(|payload| payload.command), Reuse::AfterAWeek),
            };
            transfer.pending = Some(PendingTransfer {
                command,
                reuse,
                transaction,
                approved_by: pending.approved_by.into_keys().collect(),
                needed: signers.needed,
                lapses_ms: pending.lapses_ms,
            });
        }
        Ok(transfer)
    }

    /// Finds what used an id that only the payer's list has. It is free again exactly a week after that block, so no
    /// history has to be searched.
    fn add_unrecorded_use<S: TransferSource>(&mut self, source: &S) -> Result<(), S::Error> {
        let time_ms = self.free_ms.saturating_sub(WEEK_MS);
        let lists_id = |value: &[u8]| match DecRecord::decode(value) {
            Ok(DecRecord::Account(account)) => account.approvals.free_ms(&self.tid) == Some(self.free_ms),
            Ok(DecRecord::PayoutApprovals(payout)) => {
                payout.approvals.free_ms(&self.tid) == Some(self.free_ms)
            }
            _ => false,
        };
        let address = self.payer.record(&self.tid).address();
        let Some(receipt) = source.first_write(time_ms, &address, lists_id)? else { return Ok(()) };
        let transaction = receipt.transaction.0;
        let command = source.payload(receipt.transaction)?.map(|payload| payload.command);
        match command.or_else(|| self.payment_in(&receipt)) {
            Some(Command::Cancel | Command::CancelPayout) => {
                self.cancellation = Some(Cancellation { transaction, time_ms });
            }
            Some(command) => self.execution = Some(Execution { transaction, time_ms, command }),
            None => {}
        }
        Ok(())
    }

    /// No payload has the command that a contract gave, but the events show a plain payment in full.
    fn payment_in(&self, receipt: &Receipt) -> Option<Command> {
        let Payer::Account(account) = self.payer else { return None };
        let changes = BalanceChange::find(receipt, account);
        let mut with_id =
            changes.iter().filter(|it| it.verb == "send" && it.tid.as_deref() == Some(self.tid.as_str()));
        with_id.find_map(|change| {
            let amount = change.change.strip_prefix('-')?.parse().ok()?;
            Some(Order::Pay { to: change.with.parse().ok()?, amount, purchase: None }.into())
        })
    }
}

/// The approvals in a payer's record, and those who may give them.
fn approvals_of<S: TransferSource>(
    source: &S,
    name: &RecordName,
) -> Result<Option<(Approvals, Board)>, S::Error> {
    let coin = || {
        let coin = read(source, &RecordName::Coin.address(), DecRecord::decode_as::<Coin>)?;
        coin.ok_or_else(|| source.unreadable(Violation::NoCoin))
    };
    match read(source, &name.address(), DecRecord::decode)? {
        None => Ok(None),
        Some(DecRecord::Account(account)) => {
            let signers = account.signers(coin)?;
            Ok(Some((account.approvals, signers)))
        }
        Some(DecRecord::PayoutApprovals(payout)) => Ok(Some((payout.approvals, coin()?.issuers))),
        Some(_) => Err(source.unreadable(Violation::Unreadable)),
    }
}

fn read<S: TransferSource, T>(
    source: &S,
    address: &Address,
    decode: fn(&[u8]) -> Result<T, Violation>,
) -> Result<Option<T>, S::Error> {
    let decoded = source.state(address)?.map(|value| decode(&value));
    decoded.transpose().map_err(|violation| source.unreadable(violation))
}
