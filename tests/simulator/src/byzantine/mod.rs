//! Byzantine characters (attack strategies) for the simulator, one per file. A character replaces a validator: it has
//! that validator's key, receives its messages, and sends anything it likes. It cannot sign for honest validators, and
//! it cannot read, delay or drop messages between others. Network faults are injected by the simulator itself.
//!
//! Most characters contain a *face*: an honest core whose outgoing messages the character tampers with. The face
//! ensures that the character's messages stay relevant to the current view. Faulty validators that collude follow a
//! shared plan, the *plot*.

mod ambush;
mod ballots;
mod casting;
mod double_voter;
mod equivocating_leader;
mod face;
mod flooder;
mod forger;
mod forking_leader;
mod gang;
mod late;
mod liar_about_its_past;
mod liar_in_sync;
mod lying_arbitrator;
mod lying_cluster;
mod plot;
mod proposals;
mod record_forger;
mod replayer;
mod silent;
mod split_brain;
mod stage;
#[cfg(test)]
mod tests;
mod twist;
mod wrong_root;

use std::sync::Arc;

use bytes::Bytes;
use consensus::{Committee, Signer, Timing};
use ledger_types::certificate::Statement;
use ledger_types::{BlockHeader, Signature, ValidatorId};

pub use casting::{Casting, cast};

use crate::random::Random;
use crate::sim::execution::Handover;

/// What a character can see and do while it handles one message or tick (a *turn*).
pub struct Stage<'a> {
    pub committee: &'a Arc<Committee>,
    /// The block from which the character starts: the newest block that was final at this node when it became faulty,
    /// or the genesis block if the node was never honest.
    pub genesis: &'a BlockHeader,
    /// The committee change that a leader may currently propose.
    pub handover: Option<Handover>,
    /// The timing parameters that honest nodes use.
    pub timing: Timing,
    /// The validator that the character replaces.
    pub own: ValidatorId,
    /// All faulty validators of this simulation, in order, including this one. They may collude.
    pub liars: &'a [ValidatorId],
    /// Virtual time.
    pub now_ms: u64,
    pub random: &'a mut Random,
    /// Returns a `Signer` for a faulty validator, or `None` if the validator is honest.
    pub signer: &'a dyn Fn(ValidatorId) -> Option<Box<dyn Signer>>,
    /// Signs a statement as any validator, even an honest one. The signature is for a committee of *another* network or
    /// epoch, where the validator has the same key. Never called with this simulation's own committee.
    pub elsewhere: &'a dyn Fn(ValidatorId, &Committee, &Statement) -> Signature,
    /// Encoded messages to send this turn, including those to other faulty validators.
    pub outbox: &'a mut Vec<(ValidatorId, Bytes)>,
    /// Labels for the actions taken this turn, such as "proposed twice". They are counted for statistics.
    pub acts: &'a mut Vec<&'static str>,
}

/// A validator that does not follow the protocol.
pub trait Character {
    /// The character's name, as printed in the simulator's reports.
    fn name(&self) -> &'static str;

    /// Handles a message, which may be malformed.
    fn on_message(&mut self, stage: &mut Stage<'_>, from: ValidatorId, bytes: &Bytes);

    /// Called at random intervals of 20 to 100 virtual milliseconds.
    fn on_tick(&mut self, stage: &mut Stage<'_>);
}
