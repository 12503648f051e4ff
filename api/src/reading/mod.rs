//! How handlers read the ledger, and the state that they share for it.

pub(crate) mod access;
pub(crate) mod aliases;
pub(crate) mod bookmark;
pub(crate) mod committed;
pub(crate) mod container_sizes;
pub(crate) mod cursor;
pub(crate) mod deltas;
pub(crate) mod epochs;
pub(crate) mod finality;
pub(crate) mod heights;
pub(crate) mod item_scan;
pub(crate) mod key_order;
pub(crate) mod listing;
pub(crate) mod low_priority;
pub(crate) mod members;
pub(crate) mod modules;
pub mod moment;
pub(crate) mod preimages;
pub(crate) mod private;
pub(crate) mod record_index;
pub mod render;
pub mod scan;
mod scratch_database;
pub(crate) mod selection;
mod seniority;
pub(crate) mod shapes;
pub(crate) mod shared;
