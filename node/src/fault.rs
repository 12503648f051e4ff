//! Records the fault that stopped a node from adding blocks.

use ledger::LedgerError;
use ledger::store::StoreError;
use tokio::sync::watch;

use crate::full_disk::DiskShortage;

/// The fault that stopped this node from adding blocks: the first fatal one, or else the first. After a fault, reads
/// continue, and writes are refused with the fault's message.
pub(crate) struct Fault(watch::Sender<Option<Reason>>);

#[derive(Clone, Debug)]
struct Reason {
    text: String,
    /// Whether the process must stop, because the state of its disk is unknown.
    is_fatal: bool,
    /// Set if the node can restart by itself once its disk has room.
    shortage: Option<DiskShortage>,
}

impl Fault {
    pub(crate) fn none() -> Self {
        Self(watch::channel(None).0)
    }

    /// Records a fault after which reads may continue. Only a fatal fault replaces it.
    pub(crate) fn set(&self, text: String) {
        self.record(Reason { text, is_fatal: false, shortage: None });
    }

    /// Like [`Self::set`], but if the cause is a full disk, the fault lasts only until there is room.
    pub(crate) fn set_by_store(&self, cause: &StoreError, text: String) {
        self.record(Reason { text, is_fatal: false, shortage: DiskShortage::of(cause) });
    }

    /// Like [`Self::set_by_store`]. `step` names what has failed.
    pub(crate) fn set_by_ledger(&self, step: &str, cause: &LedgerError) {
        let text = format!("{step}: {cause}");
        match cause {
            LedgerError::Store(cause) => self.set_by_store(cause, text),
            _ => self.set(text),
        }
    }

    /// Records a fault after which the process must stop. Later faults are only logged.
    pub(crate) fn set_fatal(&self, text: String) {
        self.record(Reason { text, is_fatal: true, shortage: None });
    }

    fn record(&self, reason: Reason) {
        tracing::error!(reason = reason.text, "this node has stopped adding blocks because of a fault");
        self.0.send_if_modified(|kept| {
            let is_worse = kept.as_ref().is_none_or(|kept| reason.is_fatal && !kept.is_fatal);
            if is_worse {
                *kept = Some(reason);
            }
            is_worse
        });
    }

    pub(crate) fn get(&self) -> Option<String> {
        self.0.borrow().as_ref().map(|reason| reason.text.clone())
    }

    pub(crate) fn is_fatal(&self) -> bool {
        self.0.borrow().as_ref().is_some_and(|reason| reason.is_fatal)
    }

    pub(crate) async fn any(&self) -> String {
        self.wait_for(|reason| Some(reason.text.clone())).await
    }

    /// Waits for a fault after which the process must stop.
    pub(crate) async fn fatal(&self) -> String {
        self.wait_for(|reason| if reason.is_fatal { Some(reason.text.clone()) } else { None }).await
    }

    /// Waits for a fault whose cause is a full disk.
    pub(crate) async fn full_disk(&self) -> DiskShortage {
        self.wait_for(|reason| reason.shortage).await
    }

    async fn wait_for<T>(&self, wanted: fn(&Reason) -> Option<T>) -> T {
        let mut faults = self.0.subscribe();
        loop {
            let found = faults.borrow_and_update().as_ref().and_then(wanted);
            if let Some(found) = found {
                return found;
            }
            faults.changed().await.expect("invariant: the sender lives as long as self");
        }
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::Fault;

    #[test]
    fn a_fatal_fault_replaces_a_milder_one_and_then_stays() {
        let fault = Fault::none();
        fault.set("full".to_owned());
        fault.set("still full".to_owned());
        assert_eq!((fault.get().as_deref(), fault.fatal().now_or_never()), (Some("full"), None));
        fault.set_fatal("damaged".to_owned());
        fault.set_fatal("a consequence".to_owned());
        fault.set("full again".to_owned());
        assert_eq!(fault.fatal().now_or_never().as_deref(), Some("damaged"));
    }
}
