//! The handlers, one module per resource. A handler reads the request and the ledger, and builds the response.

pub(crate) mod batches;
pub(crate) mod blocks;
pub(crate) mod certificates;
pub(crate) mod dag;
pub(crate) mod dec;
pub(crate) mod docs;
pub(crate) mod events;
pub(crate) mod find;
pub(crate) mod health;
pub(crate) mod history;
pub(crate) mod legacy;
pub(crate) mod live;
pub(crate) mod metrics;
pub(crate) mod network;
pub(crate) mod pages;
pub(crate) mod proofs;
pub(crate) mod receipts;
pub(crate) mod rejections;
pub(crate) mod revisions;
pub(crate) mod runs;
pub(crate) mod state;
pub(crate) mod status;
pub(crate) mod statuses;
pub(crate) mod subscriptions;
pub(crate) mod transactions;
pub(crate) mod views;
