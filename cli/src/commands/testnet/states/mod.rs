//! Named states of a test network: `dgt testnet save`, `restore`, `states` and `forget`.
//!
//! A state is a copy of the ledgers, votes and keys of all nodes, taken while they are stopped. Restoring it looks to the
//! nodes like a move of the whole network (SPEC 3.10): each queries all others, and votes once none has seen a later
//! vote. So no vote store has to be trusted, and the network keeps its id.
//!
//! A state appears, is replaced and disappears by a single rename. A restore checks the state before it changes
//! anything, discards unsaved blocks only if told to, and [marks](dgt::home::unfinished_switch) all nodes meanwhile.

mod files;
mod forget;
mod list;
mod nodes;
mod restore;
mod save;
mod shelf;

pub(super) use self::forget::Forget;
pub(super) use self::list::States;
pub(super) use self::restore::Restore;
pub(super) use self::save::Save;
