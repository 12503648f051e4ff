//! The node's REST interface. Its routes, envelopes and errors are compatible with clients of Hyperledger Sawtooth 1.x.
//!
//! This crate serves committed data over REST, and does not depend on consensus. It submits batches to a
//! [`BatchIntake`], and reads everything else through [`ledger::Reader`]. [`ApiLimits`] bounds the memory and CPU time
//! that clients can consume.
//!
//! Four modules work together to produce each response: `call` reads the request line and headers, a handler in
//! `routes` reads the ledger, `shapes` defines the JSON form of the values, and `json` writes them like Python's
//! `json.dumps`.
#![forbid(unsafe_code)]

mod admin;
mod after;
mod answers;
mod audit;
mod body;
mod call;
mod closing;
mod coin;
mod committed;
mod connection;
mod containers;
mod cors;
mod deltas;
mod envelope;
mod epochs;
mod error;
mod finality;
mod heights;
mod intake;
mod json;
mod limits;
mod link;
mod listing;
mod metrics;
mod node;
mod obstacle;
mod openapi;
mod paging;
mod query;
pub mod render;
mod router;
mod routes;
mod runs;
mod shapes;
mod shared;
mod socket;
mod sql;
mod tls;
mod wire;

pub use admin::{
    AdminError, AdminServices, Authentication, BackupProgress, BackupRequest, BackupStore, BackupSummary,
    CreatedBackup, LogLevels, OperatorAccount, OperatorRole, OperatorStore, SafeName, admin_router,
};
pub use audit::{AuditCategory, AuditEvent, AuditSink, AuditedPort, audited};
pub use coin::{AccountChange, CoinError, CoinSource, StateAtHeight};
pub use connection::serve;
pub use containers::{ContainerError, ContainerSource, JsonPage, PageBounds, RowClaim, RowSelection};
pub use intake::{BatchIntake, ForwardMark, IntakeError, Submission};
pub use limits::{ApiLimits, Cors};
pub use metrics::{CommitContents, Metrics, Pipeline, Stage, ViewEnd, ViewLog, ViewRecord};
pub use node::{
    CatchingUp, FinalitySource, FollowedSource, Following, Link, LinkTraffic, NodeDescription, NodeRole,
    NodeStatus, Offender, PeerReport, SeatStatus, StatusSource, Transition, TransitionStage, Vitals,
    VotingState,
};
pub use obstacle::{Obstacle, ObstacleKind};
pub use router::router;
pub use runs::{PreparedRun, RunError, RunSource, run_headers};
pub use shared::ApiState;
pub use sql::{SqlAnswer, SqlError, SqlFormat, SqlFuture, SqlRequest, SqlSource};
pub use tls::{Tls, TlsCertificate, TlsError};
