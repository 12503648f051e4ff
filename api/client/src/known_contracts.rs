//! Remembers which contracts can be called without a simulation, and the time that their last one told.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::{Duration, Instant};

use ledger_types::NetworkId;

/// The members may vote for another list of families, and the chain's time may jump.
const REMEMBERED: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct KnownContracts(Mutex<BTreeMap<String, Known>>);

struct Known {
    network: NetworkId,
    time_ms: u64,
    since: Instant,
}

impl KnownContracts {
    /// The network's id and the chain's time. `seen` is the id in the newest answer, which changes with a rollback.
    pub(crate) fn find(&self, contract: &str, seen: Option<NetworkId>) -> Option<(NetworkId, u64)> {
        let all = self.0.lock().ok()?;
        let Known { network, time_ms, since } = *all.get(contract)?;
        (since.elapsed() < REMEMBERED && seen == Some(network))
            .then(|| (network, time_ms + since.elapsed().as_millis() as u64))
    }

    pub(crate) fn add(&self, contract: &str, network: NetworkId, time_ms: u64) {
        if let Ok(mut all) = self.0.lock() {
            all.insert(contract.to_owned(), Known { network, time_ms, since: Instant::now() });
        }
    }
}
