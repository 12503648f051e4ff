//! The state machine. Each input updates the state. The rules below are then applied until none of them fires.
//!
//! | rule | when | result | module |
//! |---|---|---|---|
//! | decide | a block has a finalization and is executed | `Commit` of the block and its ancestors | `decide` |
//! | enter | a certificate ends the current view or a later one | the next view | `enter` |
//! | check | a proposal has arrived and its parent is executed | `CheckProposal` | `check` |
//! | notarize | the current view's proposal satisfies SPEC 3.5 V2 | NOTARIZE | `vote` |
//! | notarize again | the tip is a boundary and did not become final in time | NOTARIZE | `boundary` |
//! | finalize | a notarized block is executed | FINALIZE | `vote` |
//! | propose | this node leads, and does not linger for more batches | `BuildProposal` | `propose`, `linger` |
//! | give up | a deadline has passed, or the proposal is invalid | NULLIFY | `vote` |
//! | repeat | a view or the tip is stalled | `Send` of earlier votes and certificates | `enter` |
//! | relay | a section is due, or a certificate did not come through the arbitrators | `Send` of a SECTION, or of withheld messages | `relay` |
//! | gather, catch up | entries or final blocks are missing | `Send` of a REQUEST, or `Fetch` | `check`, `catch_up`, `read_ahead`, `transfer` |
//! | guard | this node may have lost vote history | voting stops, GUARD_REQUEST | `guard` |
//! | confirm | a client waits for a fresh read | ASK, `Confirmed` | `fresh` |
//! | live | every second or two | HEARTBEAT | `peers` |
//! | release | records became durable | `Send` of held messages, which this node also handles | `release` |

mod boundary;
mod catch_up;
mod check;
mod decide;
mod enter;
mod fetch;
mod fresh;
mod gather;
mod guard;
mod invariants;
mod linger;
mod origin;
mod passed;
mod peers;
mod propose;
mod read_ahead;
mod receive;
mod relay;
mod release;
mod restore;
mod state;
mod status;
mod transfer;
mod vote;

pub use invariants::BrokenInvariant;
pub use peers::PeerStatus;
pub use state::Core;
pub use status::{CommittedHead, CoreStatus, Duty, Role};
