//! The component port, at which Hyperledger Sawtooth's transaction processors and ZeroMQ clients connect to a node.
//! docs/reference/component-port.md describes its messages.
//!
//! [`serve`] runs the port. It answers clients through [`api::service`], and enters processors into a [`Registry`],
//! through which the node asks them about transactions.
//!
//! Each connection has one task, which translates Sawtooth's messages into calls of the service.
#![forbid(unsafe_code)]

mod clients;
mod connection;
mod context;
mod events;
mod filters;
pub mod limits;
mod paging;
mod reads;
mod registry;
mod request;
mod shapes;
mod subscription;
mod zmtp;

/// Protobuf messages, generated from `proto/`.
pub mod proto {
    #![allow(unreachable_pub, clippy::all)]
    include!(concat!(env!("OUT_DIR"), "/component.rs"));
}

pub use connection::serve;
pub use registry::{Registration, Registry, ServedFamilies};
#[doc(hidden)]
pub use request::decode_conversation;
