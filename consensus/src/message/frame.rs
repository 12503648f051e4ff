//! Handles messages between nodes that may be in different epochs (SPEC 3.16 E6).

use std::cmp::Ordering;

use super::{Message, Request, RunRequest, Wanted};
use crate::committee::Committee;

/// A message as it travels over a link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The epoch that the sender is in.
    pub epoch: u64,
    pub message: Message,
}

/// What the shell must do with a frame. A sender that is in another epoch is not violating the protocol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route {
    /// Verify the message and give it to the core.
    Core,
    /// Answer with a RUN. The request needs no verification: the link authenticates the sender.
    SendRun {
        from_height: u64,
    },
    /// Answer with the finalization of the boundary that ended `epoch`, subject to a rate limit. The peer that sent the
    /// frame then catches up, as it would after missing any other finalization.
    SendBoundary {
        epoch: u64,
    },
    /// The message belongs to a later epoch. Drop it, or route it again after entering that epoch.
    Early,
    Drop,
}

impl Frame {
    /// Decides what to do with the frame. `committee` is the committee of the receiver's epoch, and `are_validators`
    /// says whether both sender and receiver belong to it.
    pub fn route(&self, committee: &Committee, are_validators: bool) -> Route {
        let own_epoch = committee.epoch();
        if let Message::Request(Request { wanted: Wanted::Blocks { from_height }, .. })
        | Message::Fetch(RunRequest { from_height, .. }) = self.message
            && (self.epoch != own_epoch || !are_validators)
        {
            return Route::SendRun { from_height };
        }
        if self.epoch < own_epoch {
            return Route::SendBoundary { epoch: self.epoch };
        }
        match self.subject_epoch().cmp(&own_epoch) {
            Ordering::Greater => Route::Early,
            Ordering::Equal if are_validators && !self.is_boundary_before_rollback(committee) => Route::Core,
            Ordering::Equal | Ordering::Less => Route::Drop,
        }
    }

    /// The epoch that the message is about. This is the sender's epoch, except in answers to a lagging node, where it
    /// may be earlier.
    fn subject_epoch(&self) -> u64 {
        match &self.message {
            Message::Certificate(certificate) => certificate.epoch().min(self.epoch),
            Message::Run(run) => run.headers.first().map_or(self.epoch, |first| first.epoch.min(self.epoch)),
            _ => self.epoch,
        }
    }

    /// Whether the message is a boundary's finalization from before a rollback. Such a finalization was signed under an
    /// earlier network id. The core does not need it: a core that has not reached the origin requests blocks from all
    /// peers anyway.
    fn is_boundary_before_rollback(&self, committee: &Committee) -> bool {
        let Message::Certificate(certificate) = &self.message else { return false };
        let heights = certificate.certified().candidate().zip(committee.origin());
        self.epoch > committee.epoch()
            && heights.is_some_and(|(boundary, origin)| boundary.height <= origin.height)
    }
}
