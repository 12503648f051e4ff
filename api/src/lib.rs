//! The node's REST interface. Its routes, envelopes and errors are compatible with clients of Hyperledger Sawtooth 1.x.
//!
//! This crate serves committed data over REST, and does not depend on consensus. It submits batches to a
//! [`BatchIntake`], and reads everything else through [`ledger::Reader`]. [`ApiLimits`] bounds the memory and CPU time
//! that clients can consume.
//!
//! Four modules work together to produce each response: `call` reads the request line and headers, a module in
//! `handlers` reads the ledger, `shapes` converts the values to the types of [`dgt_api_types`], and `json` writes them
//! like Python's `json.dumps`.
#![forbid(unsafe_code)]

mod admin;
mod body;
pub mod gateway;
mod grants;
mod handlers;
mod http;
mod login;
mod metrics;
mod node;
pub mod openapi;
mod reading;
mod route_table;
mod route_types;
mod router;
pub mod service;
mod stops;

pub use admin::{
    AdminError, AdminServices, BackupOptions, BackupStore, CreatedBackup, LogLevels, OperatorStore,
    admin_router,
};
pub use dgt_api_types::{
    Abstention, Backlog, BackupProgress, BackupRequest, BackupSummary, Base64, BodyCounts, CatchingUp,
    FollowedSource, HolderReport, Holdings, LastFailure, NodeRole, Obstacle, ObstacleKind, Offender,
    OperatorAccount, OperatorRole, PrivateState, Purged, QueueKind, RegisteredVersion, ResultSet, SafeName,
    SignerShare, Snapshot, SqlRequest, Transition, TransitionStage, U64, VotingState, run_headers,
};
pub use dgt_api_types::{Copies, DeclineCause, PrivateUsage, StoredRows};
pub use grants::{
    BoundContainer, Claimed, ClientRole, ContainerNames, ContainerNamesError, Grant, KnownClient,
    LimitedWriter, ReadScope, Scope,
};
pub use handlers::dec::orders::order_shape;
pub use http::audit::{AuditCategory, AuditEvent, AuditSink, AuditedPort};
pub use http::claimant::Claimant;
pub use http::connection::serve;
pub use http::hosts::restrict_hosts;
pub use http::limits::{ApiLimits, Cors};
pub use http::places::PortMetrics;
pub use http::ration::Ration;
pub use http::tls::{Tls, TlsCertificate, TlsError};
pub use http::turns::{Turn, Turns};
pub use metrics::{
    CommitContents, EXPIRY_NOTICE_MS, Metrics, Pipeline, Stage, ViewEnd, ViewLog, ViewRecord, expires_soon,
};
pub use node::clients::{ClientDirectory, LoginError};
pub use node::fresh::{Confirmation, FreshSource};
pub use node::intake::{BatchIntake, ForwardMark, IntakeError, Submission};
pub use node::private::{Bodies, Draft, PrivateError, PrivateFuture, PrivateStore, RowVersion};
pub use node::runs::{PreparedRun, RunError, RunSource};
pub use node::snapshots::{ChunkName, PreparedChunk, SnapshotRefusal, SnapshotSource};
pub use node::sql::{SqlAnswer, SqlError, SqlFormat, SqlFuture, SqlSource};
pub use node::status::{
    FamilyStatus, FinalitySource, Following, Link, LinkTraffic, NodeDescription, NodeStatus, PeerReport,
    SeatStatus, StatusSource, Vitals,
};
pub use node::usage::{PayerStanding, UsageSource};
pub use reading::committed::StateAtHeight;
pub use reading::members::{NameCache, member_record, unless_imitation};
pub use reading::shared::ApiState;
pub use reading::{moment, render, scan};
pub use router::{audited, router};
pub use stops::only_stops_orders;
