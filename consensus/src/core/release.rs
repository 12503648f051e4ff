//! Releases the messages and `Commit` effects that were held back until their records became durable. A released
//! message is sent to the peers, and this node also handles it like a message from a peer.

use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId};

use super::state::Core;
use crate::effect::Effect;
use crate::message::{Message, VerifiedMessage};

#[derive(Debug)]
pub(super) enum Held {
    /// A message from this node.
    Message(Box<Message>),
    /// A decided block. It is held until its finalization is durable. If it has no finalization, it is held until the
    /// new floor is durable.
    Commit { block: BlockId, header: Box<BlockHeader>, certificate: Option<Box<Certificate>> },
}

impl Held {
    pub(super) fn is_signed(&self) -> bool {
        matches!(self, Self::Message(message) if matches!(**message, Message::Vote(_) | Message::Propose(_)))
    }
}

impl Core {
    /// Releases the messages and commits that were held back, in order. Stops at the first one whose record is not
    /// durable yet.
    pub(super) fn release(&mut self) -> bool {
        let synced = self.journal.synced();
        let mut has_released = false;
        while let Some(first) = self.held.pop_front() {
            match first.open(&synced) {
                Ok(held) => self.let_go(held),
                Err(still_held) => {
                    self.held.push_front(still_held);
                    break;
                }
            }
            has_released = true;
        }
        has_released
    }

    fn let_go(&mut self, held: Held) {
        match held {
            Held::Message(message) => {
                self.spread(&message);
                // This node's own message may be stale by now. That is harmless, as with a stale message from a peer.
                let _ignored = self.on_message(VerifiedMessage::own(*message).into_message());
            }
            Held::Commit { block, header, certificate } => {
                let certificate = certificate.map(|certificate| *certificate);
                self.effects.push(Effect::Commit { block, header: *header, certificate });
            }
        }
    }
}
