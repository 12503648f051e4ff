//! Callbacks from batch admission into the engine.

use std::sync::Arc;

/// Callbacks into the engine. Cheap to clone.
#[derive(Clone)]
pub(crate) struct EngineHooks {
    /// Reports that the pool has new batches.
    pub(crate) pool_changed: Arc<dyn Fn() + Send + Sync>,
    /// Shuts the process down gracefully after a fatal error.
    pub(crate) fail: Arc<dyn Fn(String) + Send + Sync>,
}
