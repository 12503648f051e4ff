//! Tests of sums over several batches, and of the switch to the rule of protocol 3.

use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::{EdwardsPoint, Scalar};
use futures_util::FutureExt as _;
use ledger_types::hash::sha512;
use ledger_types::signature::Curve;
use ledger_types::{Batch, PrivateKey, Protocol, PublicKey, Signature, batch_list, setting};
use prost::Message as _;
use txfamilies::bgt::{Payload, Verb};
use txfamilies::settings::propose;
use txfamilies::{batch_of, sign_batch};

use super::super::Collector;
use super::Bench;
use crate::network::Links;
use crate::testing::{batch, commit, forged, key, net_key, outbox_frame};

fn payload(name: &str) -> txfamilies::UnsignedTransaction {
    Payload { verb: Verb::Set, name: name.to_owned(), value: 1 }.transaction()
}

/// A batch whose transaction has a torsion component in R.
fn crafted() -> Batch {
    let (secret, nonce) = (Scalar::from(7u8), Scalar::from(9u8));
    let a = EdwardsPoint::mul_base(&secret).compress().0;
    let r = (EdwardsPoint::mul_base(&nonce) + EIGHT_TORSION[1]).compress().0;
    let mut transaction = payload("crafted").sign(&key(1), &key(1).public_key());
    let mut header = ledger_types::proto::client::TransactionHeader::decode(transaction.header).unwrap();
    header.signer_public_key = PublicKey::Ed25519(a).to_string();
    transaction.header = header.encode_to_vec().into();
    let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r, &a, &transaction.header]));
    let signature = [r, (nonce + k * secret).to_bytes()].concat();
    transaction.header_signature = Signature(signature.try_into().unwrap()).to_string();
    Batch::from_proto(batch_of(&key(1), vec![transaction])).unwrap()
}

#[test]
fn an_invalid_batch_spoils_one_sum_in_nine_and_no_other_verdict() {
    let bench = Bench::new();
    let signatures = &bench.admission.signatures;
    let secp256k1 = PrivateKey::from_bytes(Curve::Secp256k1, [7; 32]).unwrap();
    let other_curve = Batch::from_proto(sign_batch(&secp256k1, &[payload("other")])).unwrap();
    let valid = [batch(1).into_inner(), other_curve, crafted()];
    for victim in &valid {
        let mut summed = 0;
        for _ in 0..18 {
            summed += usize::from(signatures.is_summing());
            let batches = [&valid[..], &[forged(victim), batch(2).into_inner()]].concat();
            let verdicts = signatures.verify(Protocol::V3, batches);
            assert_eq!(
                verdicts.iter().map(Result::is_ok).collect::<Vec<_>>(),
                [true, true, true, false, true]
            );
        }
        assert_eq!(summed, 2);
    }
    assert!(signatures.verify(Protocol::V3, valid.to_vec()).iter().all(Result::is_ok));
    assert!(signatures.is_summing());
}

#[test]
fn the_pool_has_the_rule_of_the_head_and_a_block_that_of_its_parent() {
    let bench = Bench::under(Protocol::V2);
    let intake = bench.peers(bench.broadcast(&Links::none()));
    let collector = Collector::new(bench.admission.clone(), || ());
    let crafted = crafted();
    let frame = batch_list::encode([&crafted]);
    let forward = || {
        assert_eq!(intake.take_from_outbox(net_key(2), outbox_frame(0, &frame)).now_or_never(), Some(Ok(())));
        bench.admission.arriving.settle();
        assert_eq!(bench.admission.arriving.offence(net_key(2)), None);
        bench.pool.contains(&crafted.id)
    };
    assert!(!forward());
    for (protocol, found) in [(Protocol::V2, 0), (Protocol::V3, 1)] {
        assert_eq!(collector.collect(vec![crafted.id], frame.clone(), (protocol, 1)).unwrap().len(), found);
        assert!(!bench.pool.contains(&crafted.id));
    }

    let before = bench.ledger.head().id;
    let vote = sign_batch(&key(200), &[propose(setting::PROTOCOL, "3", "")]);
    let vote = commit(&bench.ledger, &bench.network, Batch::from_proto(vote).unwrap().verify().unwrap());
    let protocols = [before, vote.id()].map(|parent| bench.ledger.protocol_after(&parent).unwrap());
    assert_eq!(protocols, [Protocol::V2, Protocol::V3]);
    assert!(forward());
}
