//! Recognises messages that are too old to matter, so that their signatures need not be verified.

use ledger_types::certificate::Certified;

use super::status::CoreStatus;
use crate::message::Message;

impl CoreStatus {
    /// Whether a message is obsolete, meaning that a core with this status will always ignore it, even if its
    /// signatures are valid. Certificates and proposals are obsolete if they are below the floor, which never
    /// decreases. Runs are obsolete if they begin at or below the head.
    ///
    /// Callers should drop obsolete messages without verifying them. Otherwise a peer could waste CPU time by replaying
    /// old messages. Dropping them has only two minor effects: a second PROPOSE for a decided block is not kept as
    /// evidence, and a late answer is not marked as received.
    ///
    /// Votes and guard answers are never obsolete. An old vote can show that its signer is lagging (SPEC 3.5), or that
    /// this node has lost vote history (SPEC 3.10, G1 and G3).
    pub fn has_passed(&self, message: &Message) -> bool {
        match message {
            Message::Certificate(certificate) => {
                // A boundary can be finalized in several views. As long as this node lacks the boundary block, even a
                // finalization from a view below the floor is useful: it shows that the sender has the block, and it
                // may replace a damaged finalization.
                let goal = self.final_height.max(self.decided_height + 1);
                let is_of_goal =
                    matches!(certificate.certified(), Certified::Finalization(it) if it.height >= goal);
                certificate.view() < self.final_view && !is_of_goal
            }
            Message::Section(section) => section.view() < self.final_view,
            Message::Propose(propose) | Message::Relay(propose) => {
                // This node may still need a block above its head, even if the block's view is below the floor.
                propose.header.view < self.final_view && propose.header.height <= self.decided_height
            }
            Message::Run(run) => run.headers.last().is_some_and(|last| last.height <= self.decided_height),
            Message::Vote(_)
            | Message::Request(_)
            | Message::Entries(_)
            | Message::Heartbeat(_)
            | Message::Ask { .. }
            | Message::Locked { .. }
            | Message::Fetch(_)
            | Message::GuardRequest(_)
            | Message::GuardAnswer(_) => false,
        }
    }
}
