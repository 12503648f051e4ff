//! Ends a subscription from another thread.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Ends a [`Subscription`](crate::Subscription) or an [`EventSubscription`](crate::EventSubscription), also while it
/// waits for a block.
#[derive(Clone, Debug, Default)]
pub struct Stopper(Arc<AtomicBool>);

impl Stopper {
    /// Makes the iterator return `None` within a moment. If it is connecting, that attempt ends first.
    pub fn stop(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_stopped(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}
