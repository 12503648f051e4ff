//! The committee on the ledger (docs/operate/membership.md).
//!
//! Members agree on a [`TopologyChange`] by a vote on the setting `dgt.topology`. The change waits in the
//! [`Membership`] until the required nodes have declared themselves ready. Each [`Declaration`] is a transaction of the
//! family `dgt_topology` 1.0, signed with the node's vote key.
//!
//! The errors of this module become rejections, so their wording must not change.

mod apply;
mod change;
mod endpoint;
mod membership;
mod payload;

pub use apply::TopologyFamily;
pub(crate) use apply::{agree, check_proposal, relaunch};
pub use change::{ChangeStep, TopologyChange, check_name, newcomers};
pub(crate) use endpoint::check_endpoint;
pub use endpoint::{endpoint_since, is_endpoint};
pub use membership::{AGREED_CHANGES, AgreedChange, Membership, READY_MS, ROTATION_INTERVAL_MS};
pub use payload::{Declaration, FAMILY};
