//! Finds out what has become of a transfer id, under every protocol. A node runs this on its own files.

use std::fmt;

use bytes::Bytes;
use ledger_types::receipt::Receipt;
use ledger_types::{Address, TransactionId};

use super::address::RecordName;
use super::approval_signer::ApprovalSigner;
use super::approvals::{Approvals, Board, PendingCommand, Tally, WEEK_MS};
use super::command::{Command, Order};
use super::contract_call::{ContractCall, is_hold_name};
use super::events::BalanceChange;
use super::instruction::{Instruction, Trade};
use super::names::{AccountId, Label};
use super::records::{Coin, DecRecord};
use super::rejection::{OrderRejection, Rejections};
use super::side_records::SideRecord;
use super::ticket::Ticket;
use super::transfer_record::{Cancellation, Execution, NEVER_MS, Reuse, TransferRecord};
use super::violation::Violation;

/// Each payer has its own transfer ids, approvals and signers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Payer {
    Pools,
    Account(AccountId),
}

impl Payer {
    /// The payer among whose ids the instruction's transfer id counts. Other instructions ignore theirs.
    pub fn of(instruction: &Instruction, account: AccountId) -> Option<Self> {
        if let Instruction::Reject(reject) = instruction {
            return Some(reject.payer(account));
        }
        match instruction.command() {
            Some(Command::Payout { .. } | Command::CancelPayout) => Some(Self::Pools),
            Some(Command::Order(_) | Command::Cancel) | None => Some(Self::Account(account)),
            Some(_) => None,
        }
    }

    /// The account under which the payer's ids have their [records](TransferRecord::address).
    pub fn account(self) -> AccountId {
        match self {
            Self::Pools => AccountId::POOLS,
            Self::Account(account) => account,
        }
    }

    /// The attribute `account` of an event about one of the payer's ids.
    pub(super) fn in_events(self) -> String {
        match self {
            Self::Pools => "pools".to_owned(),
            Self::Account(account) => account.to_string(),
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
        if account == AccountId::POOLS { Self::Pools } else { Self::Account(account) }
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
    /// The opening of an offer. That moves nothing: `execution` follows when the buyer accepts.
    pub offer: Option<Execution>,
    /// The order that was pending when rejections closed the id.
    pub rejected: Option<Instruction>,
    /// The rejections that count against the pending order, or that have closed the id. The oldest comes first.
    pub rejections: Vec<OrderRejection>,
    /// The keys that signed the approvals of the pending order, or else of the offer or the execution.
    pub signers: Vec<ApprovalSigner>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TransferStatus {
    /// An order can use the id. It may have paid more than 7 days ago.
    Free,
    Pending,
    /// The id has opened an offer, which its buyer can accept.
    Offered,
    /// The id's offer has ended unaccepted.
    Expired,
    Cancelled,
    Done,
    /// The id is in use, but the node cannot tell for what. A [sealed](Transfer::is_sealed) id stays so.
    Used,
}

/// A command that awaits approval.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PendingTransfer {
    pub payer: Payer,
    pub tid: Label,
    /// `None` if it has no record, and was begun by a contract or in a block that the node no longer has.
    pub instruction: Option<Instruction>,
    /// The call that a hold is for. `None` also if the first approval does not show it.
    pub call: Option<ContractCall>,
    pub reuse: Reuse,
    /// The transaction that had the first approval.
    pub transaction: TransactionId,
    pub approved_by: Vec<AccountId>,
    pub needed: usize,
    pub lapses_ms: u64,
    /// The owners who have rejected the order, oldest first. They were too few to stop it.
    pub rejections: Vec<OrderRejection>,
    /// See [`Transfer::signers`].
    pub signers: Vec<ApprovalSigner>,
}

impl PendingTransfer {
    pub fn tally(&self) -> Tally {
        Tally { approvals: self.approved_by.len(), needed: self.needed }
    }

    /// Finds out what the approvals in a payer's record are for.
    #[doc(hidden)]
    pub fn find<S: TransferSource>(
        source: &S,
        (payer, signers): (Payer, &Board),
        (tid, pending): (&Label, &PendingCommand),
    ) -> Result<Self, S::Error> {
        let transaction = TransactionId(pending.transaction);
        let proposal = record_of(source, payer, tid)?.and_then(|record| record.proposal);
        let reuse = proposal.as_ref().map_or(Reuse::AfterAWeek, |proposal| proposal.terms.reuse);
        let recorded = proposal.map(|proposal| proposal.instruction);
        let is_complete = recorded.as_ref().is_some_and(
            |instruction| !matches!(instruction.order(), Some(Order::Hold { name, .. }) if is_hold_name(name)),
        );
        let first = if is_complete { None } else { source.ticket(transaction)? };
        let (signed, call) = first.map_or((None, None), |ticket| (Some(ticket.instruction), ticket.call));
        let rejections = rejections_of(source, payer, tid)?;
        Ok(Self {
            payer,
            tid: tid.clone(),
            instruction: recorded.or(signed),
            call,
            reuse,
            transaction,
            approved_by: pending.approved_by.keys().copied().collect(),
            needed: signers.needed,
            lapses_ms: pending.lapses_ms,
            rejections: rejections.map(|stored| stored.against(pending, signers)).unwrap_or_default(),
            signers: Vec::new(),
        })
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
    fn ticket(&self, transaction: TransactionId) -> Result<Option<Ticket>, Self::Error>;

    fn unreadable(&self, violation: Violation) -> Self::Error;
}

impl Transfer {
    pub fn status(&self) -> TransferStatus {
        match &self.pending {
            Some(_) => TransferStatus::Pending,
            None if self.free_ms <= self.time_ms => TransferStatus::Free,
            None if self.cancellation.is_some() => TransferStatus::Cancelled,
            None if self.execution.is_some() => TransferStatus::Done,
            None => match self.offer.as_ref().map(|opening| &opening.instruction) {
                Some(Instruction::Trade(Trade::Offer { until_ms, .. })) if self.time_ms < *until_ms => {
                    TransferStatus::Offered
                }
                Some(_) => TransferStatus::Expired,
                None => TransferStatus::Used,
            },
        }
    }

    /// Whether the id can never pay again.
    pub fn is_used_for_ever(&self) -> bool {
        self.free_ms == NEVER_MS
    }

    /// Whether the id is cancelled for ever. If it has an `execution`, that payment was made before the rejected order.
    pub fn is_void(&self) -> bool {
        self.is_used_for_ever() && self.cancellation.is_some()
    }

    /// Whether the id is closed for ever as one that may have paid, although the ledger has no record of a payment.
    pub fn is_sealed(&self) -> bool {
        self.is_used_for_ever() && self.is_blank()
    }

    fn is_blank(&self) -> bool {
        self.execution.is_none() && self.cancellation.is_none() && self.offer.is_none()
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
            offer: None,
            rejected: None,
            rejections: Vec::new(),
            signers: Vec::new(),
        };
        if let Some(record) = record_of(source, payer, tid)? {
            transfer.free_ms = record.free_ms;
            transfer.rejected = record.rejected().cloned();
            transfer.execution = record.execution;
            transfer.cancellation = record.cancellation;
            transfer.offer = record.offer;
        }
        if transfer.is_used_for_ever() {
            let rejections = rejections_of(source, payer, tid)?;
            transfer.rejections = rejections.as_ref().map(Rejections::closing).unwrap_or_default();
        }
        let Some((approvals, signers)) = approvals_of(source, &payer.record(tid))? else {
            return Ok(transfer);
        };
        if let Some(listed_ms) = approvals.free_ms(tid).filter(|_| transfer.is_blank()) {
            transfer.free_ms = transfer.free_ms.max(listed_ms);
            transfer.add_unrecorded_use(source, listed_ms)?;
        }
        if let Some(pending) = approvals.pending_at(tid, &signers, transfer.time_ms) {
            let pending = PendingTransfer::find(source, (payer, &signers), (tid, &pending))?;
            transfer.rejections.clone_from(&pending.rejections);
            transfer.pending = Some(pending);
        }
        Ok(transfer)
    }

    /// Finds what used an id that only the payer's list has. The list's `free_ms` is exactly a week after that block, so
    /// no history has to be searched.
    fn add_unrecorded_use<S: TransferSource>(&mut self, source: &S, free_ms: u64) -> Result<(), S::Error> {
        let time_ms = free_ms.saturating_sub(WEEK_MS);
        let lists_id = |value: &[u8]| match DecRecord::decode(value) {
            Ok(DecRecord::Account(account)) => account.approvals.free_ms(&self.tid) == Some(free_ms),
            Ok(DecRecord::PayoutApprovals(payout)) => payout.approvals.free_ms(&self.tid) == Some(free_ms),
            _ => false,
        };
        let address = self.payer.record(&self.tid).address();
        let Some(receipt) = source.first_write(time_ms, &address, lists_id)? else { return Ok(()) };
        let transaction = receipt.transaction.0;
        let instruction = source.ticket(receipt.transaction)?.map(|ticket| ticket.instruction);
        match instruction.or_else(|| self.payment_in(&receipt)) {
            Some(cancel) if cancel.is_cancel() => {
                // A sealed id may have paid before that cancellation.
                self.cancellation = (!self.is_sealed()).then_some(Cancellation { transaction, time_ms });
            }
            Some(instruction) => {
                self.execution =
                    Some(Execution { transaction, time_ms, instruction, approved_by: Vec::new() });
            }
            None => {}
        }
        Ok(())
    }

    /// No payload has the command that a contract gave, but the events show a plain payment in full.
    fn payment_in(&self, receipt: &Receipt) -> Option<Instruction> {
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

pub(super) fn record_of<S: TransferSource>(
    source: &S,
    payer: Payer,
    tid: &Label,
) -> Result<Option<TransferRecord>, S::Error> {
    read(source, &TransferRecord::address(payer.account(), tid), TransferRecord::decode)
}

fn rejections_of<S: TransferSource>(
    source: &S,
    payer: Payer,
    tid: &Label,
) -> Result<Option<Rejections>, S::Error> {
    match read(source, &Rejections::address(payer.account(), tid), SideRecord::decode)? {
        None => Ok(None),
        Some(SideRecord::Rejections(rejections)) => Ok(Some(rejections)),
        Some(_) => Err(source.unreadable(Violation::Unreadable)),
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

pub(super) fn read<S: TransferSource, T>(
    source: &S,
    address: &Address,
    decode: fn(&[u8]) -> Result<T, Violation>,
) -> Result<Option<T>, S::Error> {
    let decoded = source.state(address)?.map(|value| decode(&value));
    decoded.transpose().map_err(|violation| source.unreadable(violation))
}
