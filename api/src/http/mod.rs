//! HTTP itself, from the socket to the envelope. It imports no other part of this crate.

pub(crate) mod audit;
pub(crate) mod caching;
pub(crate) mod call;
pub(crate) mod claimant;
pub(crate) mod closing;
pub(crate) mod connection;
pub(crate) mod cors;
pub(crate) mod envelope;
pub(crate) mod error;
mod event_source;
pub(crate) mod full_log;
pub(crate) mod guarded;
pub(crate) mod hosts;
pub(crate) mod json;
pub(crate) mod limits;
pub(crate) mod link;
pub(crate) mod paging;
pub(crate) mod places;
pub(crate) mod private;
pub(crate) mod query;
pub(crate) mod ration;
pub(crate) mod socket;
pub(crate) mod stream_slot;
pub(crate) mod tls;
pub(crate) mod turns;
pub(crate) mod vanishing;
pub(crate) mod wire;
