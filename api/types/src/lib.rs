#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

mod activity;
mod admin;
mod backlog;
mod budget;
mod chain;
mod changes;
mod codes;
mod coin;
mod containers;
mod contracts;
mod copies;
mod envelopes;
mod error;
mod events;
mod holds;
mod idempotency;
mod name;
mod names;
mod network;
mod obstacle;
mod order_signer;
mod payers;
mod private;
mod processors;
mod proofs;
mod query;
mod role;
mod runs;
mod scalars;
mod simulation;
mod snapshot;
mod statement;
mod status;
mod streams;
mod time;
#[doc(hidden)]
mod tokens;
pub mod transfer;
mod transfer_ids;
mod usage;
mod verdicts;

pub use activity::{Interval, LiveBlocks, Percentiles, Speed, TimedVertex, View, ViewOutcome};
pub use admin::{
    BackupProgress, BackupRequest, BackupSummary, CreatedBackup, LogFilter, OperatorAccount, OperatorToken,
};
pub use backlog::{Backlog, QueueKind, SignerShare};
pub use budget::{BudgetStatus, OverBudget};
pub use chain::{
    Attribute, Batch, BatchHeader, BatchState, BatchStatus, Block, BlockHeader, ChangeKind, Event,
    InvalidTransaction, Match, MatchKind, Outcome, Receipt, Rejection, Revision, RevisionList, StateChange,
    StateValue, Transaction, TransactionHeader, Vertex,
};
pub use changes::{ChangePage, ContainerChange, ContainerChangeKind, DecodedEvent, EventPage};
pub use codes::{ErrorCause, RejectionCode, WaitingCode};
pub use coin::{
    Account, AccountSummary, Alias, Aliases, BalanceChange, Claim, Coin, Hold, Holding, PendingSummary,
    Pools, Signers, TokenKind,
};
pub use containers::{
    Column, Container, ContainerKind, ContainerSize, ContainerUsage, PrivateColumns, PrivateStatus,
    ResultSet, Row, RowChange, RowChangeList, RowProof, RowStatus, SqlRequest,
};
pub use contracts::{ContractDefinition, DeployedContract, ModuleSummary};
pub use copies::{Copies, HolderReports};
pub use envelopes::{Accepted, Answer, Data, List, Paging, Pinned};
pub use error::{ErrorAnswer, ErrorDetail, ErrorKind};
pub use events::{EmittedEvent, EventBlock, EventFilter, EventRequest, EventSelector, FilterType, Position};
pub use holds::OpenHold;
pub use idempotency::{IdempotencyKey, KeyStatus};
pub use name::SafeName;
pub use names::{KeyKind, KeyName, SignerAccount};
pub use network::{
    Activity, Cluster, ClusterTag, Family, Gate, LegacyGate, Network, NetworkTag, Validator, ValidatorRole,
    ValidatorTag,
};
pub use obstacle::{Obstacle, ObstacleKind};
pub use order_signer::OrderSigner;
pub use payers::{PayersRequest, TransferIdUse};
pub use private::{
    BodyCounts, DeclineCause, HolderReport, Holdings, MemberNodes, NamedRows, PrivateState, PrivateUsage,
    Purged, StoredRows,
};
pub use processors::{EnabledFamily, LastFailure, ProcessorFamily, ProcessorState, RegisteredVersion};
pub use proofs::{
    CastVote, Certificate, Epoch, FinalBlock, History, Inclusion, ProvenValue, Rollback, RootKind, Section,
    StateProof, Statement, Vote, VoteKind,
};
pub use query::Query;
pub use role::OperatorRole;
pub use runs::{
    LineEffect, LineNote, LineNoteKind, PartState, PaymentRun, PlannedPart, RunLine, RunPart, RunPayment,
    RunPlan, RunPlanRequest, RunProblem, RunProblemKind, RunStatus, RunSummary,
};
pub use scalars::{Base64, U64};
pub use simulation::{SimulatedRejection, Simulation, SimulationRequest};
pub use snapshot::Snapshot;
pub use statement::{NamedBlock, StatementLine, StatementPage};
pub use status::{
    Abstention, CatchingUp, FollowedSource, Following, Health, NetworkState, NodeRole, NodeState, Offender,
    Peer, PeerLink, READY_HEADER, Saturation, Status, Transition, TransitionStage, VotingState,
};
pub use streams::{BlockCommit, DeltaChange, StateDelta, SubscriptionMessage, SubscriptionRequest};
pub use time::{chain_time_ms, omits_end_of_day, time_ahead_ms};
pub use tokens::{Offer, Token, TokenHolder, TokenItem};
pub use transfer_ids::{
    Cancellation, Execution, HeldCall, Order, OrderRejection, PendingOrder, Transfer, TransferStatus,
};
pub use usage::{
    DayUsage, PayerKind, PayerUsage, SignerUsage, Usage, UsageCoverage, UsageGap, UsageTotals, ValidatorDay,
    ValidatorService,
};
pub use verdicts::{OrderVerdict, Verdict, VerdictCall, VerdictRequest};

// The rest is there for the other crates of dgt.
#[doc(hidden)]
pub use self::{
    error::LINKS_FULL, error::NOT_FORWARDED, private::BODIES_FIELD, private::UNREADABLE_ROWS_HEADER,
    query::run_headers, status::refuses_stale_reads, transfer_ids::is_unambiguous_id,
};
