//! Creates the accounts that the generated transactions update.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use ledger_types::TransactionId;
use tokio::time::Instant;

use super::driver::{Driver, Pace, Routes};
use super::node::Node;
use super::options::Options;
use super::progress::Counters;
use super::run::PATIENCE;
use super::workload::{Prepared, Workload};

/// The number of batches in flight while accounts are created.
const WINDOW: usize = 16;
/// The number of accounts per chunk. The next chunk's batches are signed while the current chunk's are being committed.
const SIGNED_AHEAD: u32 = 50_000;
/// A timeout that is long enough never to expire.
const A_WEEK: Duration = Duration::from_secs(7 * 24 * 3_600);

/// Creates accounts for later runs that use `--accounts-of`. The batches are signed in chunks, so that even millions of
/// accounts do not exhaust memory.
///
/// # Errors
/// If a node does not respond, or if the accounts cannot be created.
pub async fn make_accounts(options: &Options, seed: u64, accounts: Range<u32>) -> Result<()> {
    let nodes = options.urls.iter().map(|url| Node::new(url)).collect::<Result<Vec<_>>>()?;
    let routes = Routes::new(&nodes, Counters::new());
    let workload = Arc::new(Workload::new(options, seed));
    let sign = |first: u32| {
        let workload = Arc::clone(&workload);
        let end = accounts.end.min(first.saturating_add(SIGNED_AHEAD));
        tokio::task::spawn_blocking(move || workload.sign_accounts(first..end))
    };
    let step = SIGNED_AHEAD as usize;
    let mut signing = sign(accounts.start);
    for first in accounts.clone().step_by(step) {
        let signed = signing.await?;
        signing = sign(accounts.end.min(first.saturating_add(SIGNED_AHEAD)));
        make(Arc::clone(&routes), signed).await?;
    }
    Ok(())
}

/// Commits the batches that create the accounts, and returns the ids of their transactions.
pub(super) async fn make(routes: Arc<Routes>, accounts: Vec<Prepared>) -> Result<Vec<TransactionId>> {
    let batches = accounts.len();
    let mut driver = Driver::new(routes, accounts);
    let now = Instant::now();
    driver.drive(Pace::Closed { window: WINDOW }, now, now + A_WEEK).await?;
    driver.drain(PATIENCE).await?;
    if let Some(reason) = driver.carried().iter().find_map(|carried| carried.rejection.as_ref()) {
        bail!("the accounts cannot be created: {reason} (each seed works only once per chain)");
    }
    ensure!(driver.carried().len() == batches, "the accounts were not committed within {PATIENCE:?}");
    Ok(driver.posted().iter().flat_map(|batch| batch.transactions.iter().copied()).collect())
}
