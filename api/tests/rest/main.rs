//! Tests the REST interface over real sockets, with a real ledger in a temporary folder.
#![allow(clippy::unwrap_used, clippy::panic)]

mod administration;
mod batch_statuses;
mod browsing;
mod client;
mod coin;
mod containers;
mod epochs;
mod errors;
mod events;
mod finality;
mod lists;
mod network;
mod node;
mod openapi;
mod processors;
mod receipt_events;
mod resources;
mod schema;
mod serving;
mod signing;
mod simulation;
mod snapshots;
mod subscriptions;
mod types;
mod typescript;
