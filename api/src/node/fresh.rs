//! The interface through which the API learns how far the network is.

use std::pin::Pin;

/// A height that covers every block which was final when this was asked for, or why the node cannot know one. While no
/// quorum answers, it does not end.
pub type Confirmation = Pin<Box<dyn Future<Output = Result<u64, String>> + Send>>;

pub trait FreshSource: Send + Sync + 'static {
    /// The API asks for one at a time, and only from protocol 5 on.
    fn confirm(&self) -> Confirmation;
}
