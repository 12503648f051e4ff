//! Recognises messages that are too old to matter, so that their signatures need not be verified.

use ledger_types::certificate::Certified;

use super::status::CoreStatus;
use crate::message::Message;

impl CoreStatus {
    /// Whether a message is obsolete: a core with this status will always ignore it, even if its signatures are valid.
    /// This applies to certificates and proposals below the floor (which never decreases), and to runs that begin at or
    /// below the head.
    ///
    /// Callers should drop obsolete messages without verifying them, or a peer could waste CPU time by replaying old
    /// messages. Little is lost: a second PROPOSE of a decided block is not kept as evidence, and a late answer is not
    /// marked as received.
    ///
    /// Votes and guard answers are never obsolete. An old vote shows that its signer lags (SPEC 3.5), or reveals lost
    /// vote history (G1, G3).
    pub fn has_passed(&self, message: &Message) -> bool {
        match message {
            Message::Certificate(certificate) => {
                // A boundary can be finalized in several views. While this node lacks the boundary, a finalization from
                // an earlier view is still useful: it shows that the sender has the block, and it may replace a damaged
                // finalization.
                let goal = self.final_height.max(self.decided_height + 1);
                let is_of_goal =
                    matches!(certificate.certified(), Certified::Finalization(it) if it.height >= goal);
                certificate.view() < self.final_view && !is_of_goal
            }
            Message::Propose(propose) => {
                // This node may still need a block above its head, even if the block's view is below the floor.
                propose.header.view < self.final_view && propose.header.height <= self.decided_height
            }
            Message::Run(run) => run.headers.first().is_some_and(|first| first.height <= self.decided_height),
            Message::Vote(_)
            | Message::Request(_)
            | Message::Entries(_)
            | Message::Heartbeat(_)
            | Message::GuardRequest(_)
            | Message::GuardAnswer(_) => false,
        }
    }
}
