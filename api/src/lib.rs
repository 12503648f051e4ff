//! The node's REST interface. Its routes, envelopes and errors are compatible with clients of Hyperledger Sawtooth 1.x.
//!
//! This crate serves committed data over REST, and does not depend on consensus. It submits batches to a
//! [`BatchIntake`], and reads everything else through [`ledger::Reader`]. [`ApiLimits`] bounds the memory and CPU time
//! that clients can consume.
//!
//! Four modules work together to produce each response: `call` reads the request line and headers, a handler in
//! `routes` reads the ledger, `shapes` converts the values to the types of [`dgt_api_types`], and `json` writes them
//! like Python's `json.dumps`.
#![forbid(unsafe_code)]

mod admin;
mod after;
mod aliases;
mod answers;
mod audit;
mod body;
mod call;
mod closing;
mod committed;
mod connection;
mod cors;
mod cursor;
mod deltas;
mod envelope;
mod epochs;
mod error;
mod finality;
mod guarded;
mod heights;
mod intake;
mod json;
mod key_order;
mod limits;
mod link;
mod listing;
mod login;
mod members;
mod metrics;
mod modules;
mod node;
mod openapi;
mod paging;
mod private;
mod processors;
mod query;
mod ration;
pub mod render;
mod route;
mod router;
mod routes;
mod runs;
pub mod scan;
mod selection;
pub mod service;
mod shapes;
mod shared;
mod snapshots;
mod socket;
mod sql;
mod table;
mod tls;
mod turns;
mod wire;

pub use admin::{
    AdminError, AdminServices, Authentication, BackupStore, CreatedBackup, LogLevels, OperatorStore,
    admin_router,
};
pub use audit::{AuditCategory, AuditEvent, AuditSink, AuditedPort};
pub use committed::StateAtHeight;
pub use connection::serve;
pub use dgt_api_types::{
    Abstention, Backlog, BackupProgress, BackupRequest, BackupSummary, Base64, BodyCounts, CatchingUp,
    FollowedSource, HolderReport, Holdings, LastFailure, NodeRole, Obstacle, ObstacleKind, Offender,
    OperatorAccount, OperatorRole, PrivateState, Purged, QueueKind, RegisteredVersion, ResultSet, SafeName,
    SignerShare, Snapshot, SqlRequest, Transition, TransitionStage, U64, VotingState, run_headers,
};
pub use intake::{BatchIntake, ForwardMark, IntakeError, Submission};
pub use limits::{ApiLimits, Cors};
pub use login::{ClientDirectory, ClientRole, KnownClient, LoginError};
pub use members::member_record;
pub use metrics::{CommitContents, Metrics, Pipeline, Stage, ViewEnd, ViewLog, ViewRecord};
pub use node::{
    FamilyStatus, FinalitySource, Following, Link, LinkTraffic, NodeDescription, NodeStatus, PeerReport,
    SeatStatus, StatusSource, Vitals,
};
pub use private::store::{Bodies, Draft, PrivateError, PrivateFuture, PrivateStore, RowVersion};
pub use ration::Ration;
pub use router::{audited, router};
pub use runs::{PreparedRun, RunError, RunSource};
pub use shared::ApiState;
pub use snapshots::{ChunkName, PreparedChunk, SnapshotRefusal, SnapshotSource};
pub use sql::{SqlAnswer, SqlError, SqlFormat, SqlFuture, SqlSource};
pub use tls::{Tls, TlsCertificate, TlsError};
pub use turns::{Claimant, Turn, Turns};
