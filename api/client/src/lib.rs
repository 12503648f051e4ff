#![doc = include_str!("../README.md")]
#![forbid(unsafe_code)]

#[cfg(unix)]
mod agent_key;
mod batch_list;
mod batch_log;
mod client;
mod clock_check;
mod conditions;
mod containers;
mod contracts;
mod copies;
mod credentials;
mod error;
mod events;
mod external_key;
mod gathering;
mod items;
mod key_file;
mod keyed;
mod known_contracts;
mod lanes;
mod members;
mod money;
mod network_pin;
mod node;
mod omissions;
mod past;
mod private;
pub mod proof;
mod readiness;
mod reads;
mod relay;
mod request;
mod runs;
mod session;
mod shared_reads;
mod signer;
mod signing;
mod slips;
mod snapshots;
mod sql_parameter;
mod stopper;
mod stream;
mod submit;
mod subscription;
mod text;
mod time;
mod timing;
mod transfers;
mod transport;
mod usage;
mod users;
mod wallet;
mod write_protocol;

pub use bytes::Bytes;
pub use ureq::http::{Method, StatusCode};
pub use {dgt_api_types as api, genesis, ledger_types as types, serde_json as json, txfamilies as families};

#[cfg(unix)]
pub use agent_key::{AgentError, AgentKey, InvalidAgentKey};
pub use batch_list::{ListStep, ListSubmission};
pub use client::{Builder, Client};
pub use containers::ContainerChanges;
pub use contracts::{Declare, Prepared};
pub use credentials::Credentials;
pub use error::{Error, Refusal, Result, TransportError};
pub use events::EventSubscription;
pub use external_key::{ExternalKey, ExternalKeyError};
pub use items::{Items, Page};
pub use key_file::{KeyError, parse_key, parse_public_key, read_key, read_public_key};
pub use keyed::{
    Call, CallResult, Cancellation, Coins, ContainerRef, Delete, HoldName, InvalidKey, KeyState, Put, Step,
    StepProblem, WriteError, Written, canonical_json, check_idempotency_key,
};
pub use past::{AccountStatement, StatementRequest};
pub use private::{SealedPut, confirmed_members};
pub use request::{Request, Response};
pub use signer::Signer;
pub use signing::{new_key, new_nonce, sign, sign_final};
pub use sql_parameter::SqlParameter;
pub use stopper::Stopper;
pub use submit::{Pipeline, Posted};
pub use subscription::{BlockEvent, Subscription};
pub use users::{Enrolment, EnrolmentRequest, Expiry, UserChange, UserError};
pub use wallet::{Approval, ListedOrder, Payment, PaymentError, RunOutcome, RunPartOutcome, Wallet};
pub use write_protocol::WRITE_PROTOCOL;

// The rest is there for the other crates of dgt.
#[doc(hidden)]
pub mod url;
#[doc(hidden)]
pub use batch_log::{BatchLog, Delivery, LoggedBatch};
#[doc(hidden)]
pub use keyed::{JSON_DEPTH, JsonMembers, UncheckedWrite};
#[doc(hidden)]
pub use relay::Relayed;
#[doc(hidden)]
pub use slips::{slip_in, trailing_slip_in};
#[doc(hidden)]
pub use transfers::{typed_rejections, typed_signers};
#[doc(hidden)]
pub use wallet::{RunPurpose, RunStep, RunSteps};
#[doc(hidden)]
pub use {containers::PlannedAlteration, users::UserPlan, users::check_user_label, users::decode_user};
#[doc(hidden)]
pub use {key_file::KeyProblem, key_file::StoredKey, text::decode_text};
#[doc(hidden)]
pub use {runs::Run, session::Session, transport::pinned::Pins, wallet::check_transfer_id};
#[doc(hidden)]
pub use {submit::rejection_in, wallet::Closure, wallet::Intent, wallet::OpenAttempt, wallet::Standing};
