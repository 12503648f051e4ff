//! The interface through which the API learns how far the network is.

use std::pin::Pin;

/// A height or a time that the network has reached, or why the node cannot know one. While no quorum answers, it does
/// not end.
pub type Confirmation = Pin<Box<dyn Future<Output = Result<u64, String>> + Send>>;

pub trait FreshSource: Send + Sync + 'static {
    /// A height that covers every block which was final when this was called. The API asks for one at a time, and only
    /// from protocol 5 on.
    fn confirm(&self) -> Confirmation;

    /// A time, in milliseconds since 1970, that the clocks of a quorum of validators have reached. Unlike the node's own
    /// clock, it is never ahead unless more clocks are wrong than the network tolerates. The API asks for one at a time.
    fn quorum_time(&self) -> Confirmation;
}
