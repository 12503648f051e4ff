//! Fills the pool with batches whose dependencies are never committed.

use ledger_types::limits::{PAYLOAD_BYTES, POOL_BATCHES};
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use serde_json::json;
use tests::load::{key, raw, set};
use txfamilies::sign_batch;

use crate::faults::hostile_clients::victim::{Victim, kind};

const LIST: usize = 1_000;
/// A side queue may take half of the budget, and one signer half of that.
const SHARE: usize = POOL_BATCHES / 4;
/// The number of maximum-size payloads per batch. One more would exceed the block size limit.
const PAYLOADS: usize = 7;

fn missing_dependency() -> String {
    "ab".repeat(64)
}

#[test]
#[ignore = "slow"]
fn batches_with_missing_dependencies_cannot_exceed_their_share_of_the_pool() {
    let mut victim = Victim::start(&[]);
    let bob = key(Curve::Ed25519, "bob");
    let waiting = |number: usize| {
        sign_batch(&bob, &[set("w", 1).with_nonce(number.to_string()).after(missing_dependency())])
    };
    for list in 0..SHARE / LIST {
        let batches: Vec<proto::Batch> = (0..LIST).map(|index| waiting(list * LIST + index)).collect();
        assert_eq!(victim.submit(&batches).status, 202);
    }
    let one_more = [waiting(SHARE)];
    let answer = victim.submit(&one_more);
    assert_eq!(kind(answer.status, &answer.text), "429/31", "{answer:?}");
    let [one_more] = one_more;
    assert!(victim.has_forgotten(one_more));
    let path = format!("/batch_statuses?id={}", waiting(0).header_signature);
    let status = victim.client().get(&path)["data"][0].take();
    let reason = format!("The dependency {} is not committed yet", missing_dependency());
    assert_eq!((&status["status"], &status["reason"]), (&json!("PENDING"), &json!(reason)));
    victim.survived("batches with missing dependencies");
    victim.stop();
}

#[test]
#[ignore = "slow"]
fn a_pool_at_its_byte_limit_refuses_batches() {
    let mut victim = Victim::start(&[]);
    let bob = key(Curve::Ed25519, "bob");
    let large = |number: usize| {
        let payloads = (0..PAYLOADS).map(|index| {
            raw("intkey", "1.0", vec![0; PAYLOAD_BYTES])
                .with_nonce(format!("{number}-{index}"))
                .after(missing_dependency())
        });
        sign_batch(&bob, &payloads.collect::<Vec<_>>())
    };
    // A third batch would take the signer beyond its quarter of the budget.
    let most = 2;
    for number in 0..most {
        assert_eq!(victim.submit(&[large(number)]).status, 202, "{number}");
    }
    for number in most..most + 3 {
        let answer = victim.submit(&[large(number)]);
        assert_eq!(kind(answer.status, &answer.text), "429/31", "{answer:?}");
    }
    victim.survived("a pool of large batches");
    victim.stop();
}
