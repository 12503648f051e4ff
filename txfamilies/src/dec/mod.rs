//! The dec family implements a network's money. It provides a single coin that is issued once, accounts
//! with one or more owners, holds (escrow), things for sale, and tokens that any account may define. It is compatible
//! with the original DGT's `dec` command, which these modules call the legacy client.
//!
//! A transaction passes through these modules:
//! - `payload` decodes a [`Command`] and checks that it is well-formed.
//! - `rules` checks that the signer is authorized, and executes the command, buffering its changes in a `Book`.
//! - `book` checks that the changes neither create nor lose coins or tokens, and writes them to state.
//! - `stored` encodes each record (see `records`), along with a copy in the legacy client's format (see `legacy`).
//!
//! `transfer_record` has the rules by which a transfer id pays only once, and `transfer` finds out what became of one.

mod address;
mod approvals;
mod book;
mod command;
mod decimal;
mod events;
mod exchange;
mod legacy;
mod names;
mod outcome;
mod payload;
mod records;
mod rules;
mod stored;
mod supply;
mod transfer;
mod transfer_record;
mod violation;
mod words;

pub use address::{NAMESPACE, RecordGroup, RecordName};
pub use approvals::{Approvals, Board, PendingCommand, Signers, Tally};
pub use command::{
    AccountOptions, Appointment, Charter, CoinDetails, CoinPool, Command, Invoice, Listing, Order, Purchase,
    Quantity, Settlement, TokenKind,
};
pub use decimal::Decimal;
pub use events::{APPROVAL_EVENT, BalanceChange};
pub use exchange::Offer;
pub use names::{AccountId, Label, TokenId};
pub use payload::Payload;
pub use records::{
    Account, Alias, Coin, CoinVotes, DecRecord, Hold, Holding, Owners, PayoutApprovals, RecordKind,
    SpendLimits, Target, Token, TokenItem,
};
#[doc(hidden)]
pub use rules::Dec;
pub(crate) use rules::OnceFamily;
#[doc(hidden)]
pub use supply::Supply;
#[doc(hidden)]
pub use transfer::TransferSource;
pub use transfer::{Payer, PendingTransfer, Transfer, TransferStatus};
pub use transfer_record::{Cancellation, Execution, Reuse, TransferRecord};
pub use violation::Violation;
