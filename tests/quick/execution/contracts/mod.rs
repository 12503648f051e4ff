//! Contracts on a ledger with real files. `vectors` has the rules for one transaction, and `invariants` those that
//! span several. `tables` has those of protocol 4.

mod invariants;
mod tables;
mod vectors;

use std::sync::Arc;

use ledger_types::PrivateKey;
use ledger_types::family::FamilyRegistry;
use ledger_types::signature::Curve;
use tests::load::key;
use txfamilies::{UnsignedTransaction, sign_batch};

use super::chain::{Chain, network_with};

fn admin() -> PrivateKey {
    key(Curve::Ed25519, "admin")
}

fn chain_with(families: Arc<dyn FamilyRegistry>) -> Chain {
    Chain::with_families(&network_with(Some(3), &[]).unwrap(), families)
}

/// Commits each transaction in a batch of the admin, in as many blocks as it takes.
fn commit_all(chain: &mut Chain, transactions: &[UnsignedTransaction]) {
    let admin = admin();
    let mut batches: Vec<_> = transactions.chunks(1).map(|one| sign_batch(&admin, one)).collect();
    while !batches.is_empty() {
        chain.commit_at(chain.header().time_ms + 1, &batches);
        batches.iter().for_each(|batch| assert_eq!(chain.rejection(batch), None));
        batches.retain(|batch| !chain.is_committed(batch));
    }
}
