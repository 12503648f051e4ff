//! The dec family implements a network's money. It provides a single coin that is issued once, accounts
//! with one or more owners, holds (escrow), things for sale, and tokens that any account may define. It is compatible
//! with the original DGT's `dec` command, which these modules call the legacy client.
//!
//! A transaction passes through these modules:
//! - `payload` decodes a [`Command`] and checks that it is well-formed. `ticket` does so for a [`Trade`], and
//!   `run` for a [`Run`].
//! - `rules` checks that the signer is authorized, and executes the command, buffering its changes in a `Book`.
//! - `book` checks that the changes neither create nor lose coins or tokens, and writes them to state.
//! - `stored` encodes each record (see `records`), along with a copy in the legacy client's format (see `legacy`).
//!
//! `transfer_record` has the rules by which a transfer id pays only once, and `transfer` finds out what became of one.
//! `contract_call` binds a hold to one call, `claim` returns an account to its member, and `side_records` has what
//! those and trades keep in the state. `rejection` closes a transfer id for ever.

mod address;
mod approval_signer;
mod approvals;
mod book;
mod claim;
mod command;
mod contract_call;
mod decimal;
mod events;
mod exchange;
mod instruction;
mod legacy;
mod names;
mod outcome;
mod payload;
mod placeholder;
mod records;
mod references;
mod rejection;
mod rules;
mod run;
mod side_records;
mod stored;
mod supply;
mod ticket;
mod transfer;
mod transfer_record;
mod violation;
mod voters;
mod words;

pub use address::{NAMESPACE, RecordGroup, RecordName};
pub use approval_signer::ApprovalSigner;
pub use approvals::{Approvals, Board, PendingCommand, Signers, Tally};
pub use claim::{ClaimPayload, ClaimVerb, PendingClaim};
pub use command::{
    AccountOptions, Appointment, Charter, CoinDetails, CoinPool, Command, Invoice, Listing, Order, Purchase,
    Quantity, Settlement, TokenKind,
};
pub use contract_call::{ContractCall, is_hold_name};
pub use decimal::Decimal;
pub use events::{APPROVAL_EVENT, BalanceChange, HoldingChange};
pub use exchange::Offer;
pub use instruction::{Instruction, Trade, TradeTerms};
pub use names::{AccountId, Label, TokenId};
pub use payload::Payload;
#[doc(hidden)]
pub use payload::ignored::ignored_fields;
pub use placeholder::{PlaceholderId, is_placeholder_id, refuse_placeholder_id};
pub use records::{
    Account, Alias, Coin, CoinVotes, DecRecord, Hold, Holding, Owners, PayoutApprovals, RecordKind,
    SpendLimits, Target, Token, TokenItem,
};
#[doc(hidden)]
pub use references::{PaymentReferences, RecordChange};
pub use rejection::{OrderRejection, REJECTION_EVENT, Reject, Rejections};
#[doc(hidden)]
pub use rules::Dec;
pub(crate) use rules::DecExtension;
#[doc(hidden)]
pub use run::{
    LineFault, LineNote, PartState, PlanRequest, PlannedPart, RunPart, RunParts, RunPlan, RunProblem,
    RunStatus,
};
pub use run::{Run, RunLine, RunSummary};
pub use side_records::{LastMove, OpenOffer, SideRecord};
#[doc(hidden)]
pub use supply::Supply;
pub use ticket::Ticket;
#[doc(hidden)]
pub use transfer::TransferSource;
pub use transfer::{Payer, PendingTransfer, Transfer, TransferStatus};
pub use transfer_record::{Cancellation, Execution, Reuse, TransferRecord};
pub use violation::Violation;
#[doc(hidden)]
pub use voters::Voters;
