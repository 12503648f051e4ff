//! Records the fault that stopped a node from adding blocks.

use tokio::sync::watch;

/// The first fault that stopped this node from adding blocks. After a fault, reads continue, and writes are refused
/// with the fault's message.
pub(crate) struct Fault(watch::Sender<Option<Reason>>);

#[derive(Clone, Debug)]
struct Reason {
    text: String,
    /// Whether the process must stop, because the state of its disk is unknown.
    is_fatal: bool,
}

impl Fault {
    pub(crate) fn none() -> Self {
        Self(watch::channel(None).0)
    }

    /// Records a fault after which reads may continue. Later faults are only logged.
    pub(crate) fn set(&self, text: String) {
        self.record(Reason { text, is_fatal: false });
    }

    /// Records a fault after which the process must stop. Later faults are only logged.
    pub(crate) fn set_fatal(&self, text: String) {
        self.record(Reason { text, is_fatal: true });
    }

    fn record(&self, reason: Reason) {
        tracing::error!(reason = reason.text, "this node has stopped adding blocks because of a fault");
        self.0.send_if_modified(|first| {
            let is_first = first.is_none();
            first.get_or_insert(reason);
            is_first
        });
    }

    pub(crate) fn get(&self) -> Option<String> {
        self.0.borrow().as_ref().map(|reason| reason.text.clone())
    }

    pub(crate) async fn any(&self) -> String {
        self.wait_for(|_| true).await
    }

    /// Waits for a fault after which the process must stop.
    pub(crate) async fn fatal(&self) -> String {
        self.wait_for(|reason| reason.is_fatal).await
    }

    async fn wait_for(&self, wanted: fn(&Reason) -> bool) -> String {
        let mut faults = self.0.subscribe();
        let found = faults.wait_for(|reason| reason.as_ref().is_some_and(wanted)).await;
        let found = found.expect("invariant: the sender lives as long as self");
        found.as_ref().map(|reason| reason.text.clone()).unwrap_or_default()
    }
}
