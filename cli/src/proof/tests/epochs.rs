//! Tests of the light client across epoch boundaries.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use dgt_client::api::{History, U64};
use dgt_client::proof::NetworkHistory;
use ledger_types::certificate::{Candidate, Certified};
use ledger_types::{BlockHeader, BlockId, NetworkId, Topology};
use serde_json::{Value, json};

use super::super::answer::final_block;
use super::network::{ANCHOR, GENESIS, certificate_in, header};
use crate::connection::client::typed;
use crate::reading::claimed_history;

/// The committee of an epoch. Epoch 0 has both clusters. Later epochs alternate between the two clusters, so that from
/// epoch 1 onward, consecutive committees share no key.
fn committee(epoch: u64) -> Topology {
    match epoch {
        0 => GENESIS.topology.clone(),
        _ => Topology::new(vec![GENESIS.topology.clusters()[usize::from(epoch % 2 == 1)].clone()]).unwrap(),
    }
}

fn block(epoch: u64, height: u64) -> BlockHeader {
    BlockHeader { epoch, cfg_hash: committee(epoch).cfg_hash(), ..header(height, BlockId::ZERO) }
}

/// The boundary block that precedes `epoch`, at height `10 * epoch`.
fn boundary(epoch: u64) -> BlockHeader {
    BlockHeader { next_cfg_hash: Some(committee(epoch).cfg_hash()), ..block(epoch - 1, 10 * epoch) }
}

fn finalization(header: &BlockHeader, view: u64, by_epoch: u64) -> String {
    let certified = Certified::Finalization(Candidate { view, height: header.height, block: header.id() });
    let topology = committee(by_epoch);
    let signers: Vec<usize> = (0..topology.validators().count()).collect();
    BASE64_STANDARD.encode(certificate_in(header.epoch, &topology, certified, &signers))
}

/// The proof of an epoch. Its boundary block is finalized in a later view than the view in the block's header.
fn proof(epoch: u64) -> Value {
    let header = boundary(epoch);
    json!({
        "certificate": finalization(&header, header.view + 2, epoch - 1), "epoch": epoch.to_string(),
        "header": BASE64_STANDARD.encode(header.encode()), "topology": committee(epoch),
    })
}

fn signers(header: &BlockHeader, epochs: &[Value]) -> Result<usize, String> {
    let certificate = finalization(header, header.view, header.epoch);
    let answer = json!({"certificate": certificate, "epochs": epochs, "headers": [BASE64_STANDARD.encode(header.encode())]});
    final_block(&mut ANCHOR.clone(), &answer)
        .map(|found| found.signers.len())
        .map_err(|error| format!("{error:#}"))
}

#[test]
fn a_committee_proves_only_the_blocks_between_its_boundaries() {
    let epochs = [proof(1), proof(2)];
    for (header, count) in [(block(0, 9), 8), (boundary(1), 8), (block(1, 11), 4), (block(2, 21), 4)] {
        assert_eq!(signers(&header, &epochs), Ok(count));
    }
    for (epoch, height) in [(0, 10), (0, 11), (1, 10), (1, 21), (2, 5)] {
        assert_eq!(
            signers(&block(epoch, height), &epochs),
            Err(format!("block {height} is outside epoch {epoch}"))
        );
    }
}

#[test]
fn every_epoch_must_be_proven_by_the_one_before() {
    let refusal = |epochs: &[Value]| signers(&block(2, 21), epochs).unwrap_err();
    assert!(refusal(&[proof(1)]).contains("the proof of epoch 2 is missing"));
    assert!(refusal(&[proof(2)]).contains("the proof of epoch 1 is missing"));
    for (field, value, words) in [
        ("certificate", json!(finalization(&boundary(2), 20, 2)), "does not verify"),
        ("certificate", json!(finalization(&block(1, 20), 20, 1)), "another block"),
        ("certificate", Value::Null, "there is no certificate"),
        ("topology", json!(committee(0)), "does not name this committee"),
        ("topology", json!({"clusters": []}), "invalid certificate response"),
        ("epoch", json!("3"), "the block begins epoch 2"),
    ] {
        let mut changed = proof(2);
        changed[field] = value;
        let refusal = refusal(&[proof(1), changed]);
        assert!(refusal.contains(words), "{field}: {refusal}");
    }
}

#[test]
fn a_history_is_read_page_by_page_and_must_have_the_trusted_id() {
    let id = GENESIS.lineage.current();
    let page = |from| -> anyhow::Result<History> {
        typed(&json!({
            "addresses": {}, "cfg_hash": GENESIS.cfg_hash, "epoch": "3", "epochs": [proof(from)], "first_network_id": id,
            "network_file": GENESIS.file.to_toml(), "network_id": id, "rollbacks": [], "topology": GENESIS.topology,
        }))
    };
    let history = NetworkHistory::of_pages(page, id).unwrap();
    assert_eq!(history.anchor.newest().block, boundary(3).id());
    assert_eq!(json!(history.answer.epochs), json!([proof(1), proof(2), proof(3)]));
    let foreign = NetworkHistory::of_pages(page, NetworkId::ZERO).err().unwrap();
    assert!(foreign.to_string().starts_with("the node belongs to network"), "{foreign}");
    let stuck = NetworkHistory::of_pages(|_| page(1), id).err().unwrap();
    assert_eq!(stuck.to_string(), "the node sent no proof of epoch 2");

    assert!(claimed_history::of_pages(page, id).is_ok());
    let endless = |from| page(from).map(|page| History { epoch: U64(u64::MAX), ..page });
    let endless = claimed_history::of_pages(endless, id).err().unwrap();
    assert!(endless.to_string().contains("does not end"), "{endless}");
}
