//! Signatures that their signer has crafted with a point of small order get one verdict everywhere.

use curve25519_dalek::constants::EIGHT_TORSION;
use curve25519_dalek::{EdwardsPoint, Scalar};
use ed25519_dalek::VerifyingKey;
use ledger_types::hash::sha512;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{PublicKey, Signature, setting};
use prost::Message as _;
use tests::epochs::network_file;
use tests::load::{key, set};
use tests::network_file::begin_with;
use tests::node::Home;
use tests::replicas::follow;
use tests::testnet::{Testnet, check_stopped};
use tests::user::assert_says;
use txfamilies::settings::propose;
use txfamilies::{batch_of, sign_batch};

/// A batch for each pair of torsion components, in A and in R, and whether `verify_strict` accepts its transaction.
fn crafted(name: &str) -> Vec<(proto::Batch, bool)> {
    let batcher = key(Curve::Ed25519, "batcher");
    let secret = Scalar::from(7u8);
    let craft = |number: usize| {
        let nonce = Scalar::from(100 + number as u64);
        let a = (EdwardsPoint::mul_base(&secret) + EIGHT_TORSION[number / 8]).compress().0;
        let r = (EdwardsPoint::mul_base(&nonce) + EIGHT_TORSION[number % 8]).compress().0;
        let mut transaction = set(&format!("{name} {number}"), 1).sign(&batcher, &batcher.public_key());
        let mut header = proto::TransactionHeader::decode(transaction.header).unwrap();
        header.signer_public_key = PublicKey::Ed25519(a).to_string();
        transaction.header = header.encode_to_vec().into();
        let k = Scalar::from_bytes_mod_order_wide(&sha512(&[&r, &a, &transaction.header]));
        let signature = ed25519_dalek::Signature::from_components(r, (nonce + k * secret).to_bytes());
        transaction.header_signature = Signature(signature.to_bytes()).to_string();
        let strict = VerifyingKey::from_bytes(&a).unwrap().verify_strict(&transaction.header, &signature);
        (batch_of(&batcher, vec![transaction]), strict.is_ok())
    };
    (0..64).map(craft).collect()
}

fn ids(batches: &[proto::Batch]) -> Vec<String> {
    batches.iter().map(|batch| batch.header_signature.clone()).collect()
}

#[test]
fn under_protocol_3_they_are_valid_alone_in_groups_on_a_replica_and_in_proofs() {
    let network = Testnet::start(1, 2);
    let home = Home::new();
    let file = network.home(0).path().join("etc/network.toml");
    let replica = follow(&home, network.home(0), network.client(1).url()).serve();
    let [alone, grouped] = ["alone", "grouped"]
        .map(|name| crafted(name).into_iter().map(|(batch, _)| batch).collect::<Vec<_>>());
    alone.chunks(1).for_each(|batch| network.client(0).submit(batch));
    network.client(1).submit(&grouped);
    network.wait_committed(&[ids(&alone), ids(&grouped)].concat());

    network.wait_same_head();
    replica.client().wait_same_head(network.client(0));
    let id = &alone[1].transactions[0].header_signature;
    replica.user().ok(&format!("dgt transaction proof {id} > proof.json"));
    let printed = home.user().ok(&format!("dgt verify-proof proof.json --network {}", file.display()));
    assert_says(&printed, "true");
    replica.stop();
    home.on_folder("verify").ok();
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn before_the_vote_the_verdict_is_that_of_verify_strict() {
        let mut network = Testnet::create(1, 2);
        (0..2).for_each(|node| begin_with(&network_file(network.home(node)), 2));
        network.start_all();
        network.wait_ready();
        let mut refused = Vec::new();
        for node in 0..2 {
            let mut accepted = Vec::new();
            for (batch, is_strict) in crafted(&format!("to {node}")) {
                let answer = network.client(node).try_submit(std::slice::from_ref(&batch)).unwrap();
                assert_eq!(answer.status, if is_strict { 202 } else { 400 }, "{answer:?}");
                assert!(is_strict || answer.text.contains("does not verify before protocol 3"), "{answer:?}");
                if is_strict { accepted.push(batch) } else { refused.push(batch) }
            }
            assert!((2..32).contains(&accepted.len()), "{}", accepted.len());
            network.wait_committed(&ids(&accepted));
        }

        network.commit(1, &sign_batch(&network.admin_key(), &[propose(setting::PROTOCOL, "3", "")]));
        network.client(1).submit(&refused);
        network.wait_committed(&ids(&refused));
        check_stopped(network);
    }
}
