//! Network files with made-up rollback records, and honest rollbacks, which must cause no warning.

use consensus::Committee;
use data_encoding::{BASE64, HEXLOWER};
use dgt_client::proof::Anchor;
use genesis::NetworkFile;
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified};
use ledger_types::signature::Curve;
use ledger_types::{BlockHeader, BlockId, Lineage, PrivateKey, Rollback, Topology};
use serde_json::{Value, json};
use tests::epochs::{self, network_file, network_id};
use tests::front;
use tests::node::{Home, Node};
use tests::user::{assert_says, assert_says_all};

use super::checkers::{Checkers, WARNING, commit_and_prove};

/// The height of the made-up block, above all genuine ones.
const HEIGHT: u64 = 100;

/// Somebody with a network of their own, who passes its blocks off as those of the genuine network.
struct Stranger {
    node: Node,
    topology: Topology,
    /// The genuine network file.
    file: String,
    lineage: Lineage,
    /// A block that claims to be of the genuine network's epoch 0, with the stranger's roots.
    block: BlockHeader,
    /// The proof of a transaction in the stranger's own network.
    proof: Value,
}

impl Stranger {
    fn beside(genuine: &Node) -> Self {
        let read = |home: &Home| std::fs::read_to_string(network_file(home)).unwrap();
        let node = Home::new().start();
        let proof = commit_and_prove(node.client(), "invoice");
        let file = read(genuine.home());
        let [genesis, own] =
            [&file, &read(node.home())].map(|text| Anchor::with_file(text).unwrap().genesis().clone());
        let header =
            BASE64.decode(proof["data"]["block"]["headers"][0].as_str().unwrap().as_bytes()).unwrap();
        let block = BlockHeader {
            network_id: genesis.lineage.current(),
            cfg_hash: genesis.cfg_hash,
            height: HEIGHT,
            ..BlockHeader::decode(header.into()).unwrap()
        };
        Self { node, topology: own.topology, file, lineage: genesis.lineage, block, proof }
    }

    /// The genuine file with a single further record, so nothing in it looks like a relaunch.
    fn file_naming(&self, block: &BlockHeader) -> String {
        self.file.clone() + &NetworkFile::rollback_toml(&record(block))
    }

    /// The stranger's proof of the transaction or the receipt, moved into other blocks.
    fn moved(
        &self,
        part: &str,
        headers: &[&BlockHeader],
        certificate: Option<String>,
        epochs: Value,
    ) -> Value {
        let mut proof = self.proof[part].clone();
        proof["block"]["headers"] = headers.iter().map(|header| BASE64.encode(&header.encode())).collect();
        proof["block"]["certificate"] = certificate.into();
        proof["block"]["epochs"] = epochs;
        // False labels alone would give the forgery away.
        proof["block"]["block_num"] = headers[0].height.to_string().into();
        proof["block"]["id"] = headers[0].id().to_string().into();
        proof
    }

    fn finalization(&self, boundary: &BlockHeader, header: &BlockHeader) -> String {
        let secret = std::fs::read(self.node.home().path().join("keys/vote.priv")).unwrap();
        let secret = HEXLOWER.decode(secret.trim_ascii()).unwrap().try_into().unwrap();
        let lineage = self.lineage.clone().then(record(boundary));
        let committee = Committee::new(lineage, 1, self.topology.clone(), &BlockId::ZERO);
        let certified = Certified::Finalization(Candidate {
            view: header.view,
            height: header.height,
            block: header.id(),
        });
        let signed = committee.statement_bytes(&certified.statement(header.view).unwrap());
        let signature = PrivateKey::from_bytes(Curve::Ed25519, secret).unwrap().sign(&signed);
        let (id, _) = self.topology.validators().next().unwrap();
        let votes = [(id, CertificateVote { from_view: header.view, signature })];
        BASE64.encode(&Certificate::new(1, certified, votes).unwrap().to_bytes())
    }
}

fn record(block: &BlockHeader) -> Rollback {
    Rollback { height: block.height, block: block.id() }
}

#[test]
#[ignore = "needs Node.js"]
fn a_made_up_rollback_cannot_hide_the_strangers_committee() {
    let node = Home::new().start();
    let (user, genuine) = (node.user(), commit_and_prove(node.client(), "invoice"));
    let stranger = Stranger::beside(&node);
    let cfg_hash = stranger.topology.cfg_hash();
    let boundary = BlockHeader { next_cfg_hash: Some(cfg_hash), ..stranger.block.clone() };
    let later = BlockHeader {
        network_id: stranger.lineage.clone().then(record(&boundary)).current(),
        epoch: 1,
        height: HEIGHT + 1,
        parent: boundary.id(),
        cfg_hash,
        ..stranger.block.clone()
    };
    let epochs = json!([{
        "certificate": null, "epoch": "1", "header": BASE64.encode(&boundary.encode()), "topology": stranger.topology,
    }]);
    let forged = |part, headers: &[&BlockHeader]| {
        stranger.moved(part, headers, Some(stranger.finalization(&boundary, &later)), epochs.clone())
    };
    user.save("forged.toml", stranger.file_naming(&boundary));
    let checkers = Checkers::trusting(&user, "forged.toml", node.client());

    let name = &stranger.topology.validators().next().unwrap().1.name;
    let unvoted = Some(json!([[HEIGHT, [name]]]));
    let mut receipt = forged("receipt", &[&later]);
    assert_eq!(checkers.verdict(&json!({"data": forged("data", &[&later]), "receipt": receipt})), unvoted);
    // The proven block claims to be of the founders' epoch, and only its descendant is the stranger's.
    let [data, below] = ["data", "receipt"].map(|part| forged(part, &[&boundary, &later]));
    assert_eq!(checkers.verdict(&json!({"data": data, "receipt": below})), unvoted);
    for label in ["block_num", "id"] {
        receipt["block"][label] = genuine["data"]["block"][label].clone();
    }
    assert_eq!(checkers.verdict(&json!({"data": genuine["data"], "receipt": receipt})), None);
    assert_eq!(checkers.verdict(&genuine), Some(json!([])));

    let certificate = epochs::certificate(node.client(), node.client().head().id);
    for (proof, label) in [(&genuine, "/data/block/block_num"), (&certificate, "/data/statement/block_num")] {
        let mut altered = proof.clone();
        *altered.pointer_mut(label).unwrap() = json!("777");
        assert_eq!(checkers.verdict(&altered), None, "{label}");
    }
}

#[test]
#[ignore = "needs Node.js"]
fn a_made_up_rollback_cannot_hide_a_block_without_any_committee() {
    let node = Home::new().start();
    let (user, stranger) = (node.user(), Stranger::beside(&node));
    let forged = |block: &BlockHeader| {
        let [data, receipt] = ["data", "receipt"].map(|part| stranger.moved(part, &[block], None, json!([])));
        json!({"data": data, "receipt": receipt})
    };
    user.save("forged.toml", stranger.file_naming(&stranger.block));
    let checkers = Checkers::trusting(&user, "forged.toml", node.client());
    assert_eq!(checkers.verdict(&forged(&stranger.block)), Some(json!([[HEIGHT, []]])));

    // An id accepts the block that it names, also after a later rollback, but no other block at that height.
    let accepted = stranger.lineage.clone().then(record(&stranger.block)).current();
    let verify = format!("dgt verify-proof proof.json --network later.toml --accept-unvoted {accepted}");
    let append = |block| {
        user.save("later.toml", user.read("forged.toml") + &NetworkFile::rollback_toml(&record(block)));
    };
    let higher = BlockHeader { height: HEIGHT + 5, ..stranger.block.clone() };
    append(&higher);
    assert_says(&user.ok(&verify), "unvoted:");
    let other = BlockHeader { time_ms: 1, ..stranger.block.clone() };
    append(&other);
    user.save("proof.json", forged(&other).to_string());
    user.refused(&verify, WARNING);
}

#[test]
fn a_node_that_withholds_the_forged_epoch_does_not_get_the_file_adopted() {
    let node = Home::new().start();
    node.client().commit(&tests::load::batch("genuine"));
    let record = Rollback { height: HEIGHT, block: BlockId([7; 64]) };
    let file =
        std::fs::read_to_string(network_file(node.home())).unwrap() + &NetworkFile::rollback_toml(&record);
    let id = Anchor::with_file(&file).unwrap().network_id();
    let user = node.home().user();
    user.save("forged.toml", &file);
    let mut history = node.client().get("/network");
    history["data"]["network_file"] = file.into();
    let (genuine, old_id) = (node.client().url().to_owned(), network_id(node.client()));
    let forger = front::serve(move |request| {
        if request.target().starts_with("/network") {
            return front::response_with("200 OK", history.to_string());
        }
        String::from_utf8_lossy(&request.pass_to(&genuine)).replace(&old_id, &id.to_string()).into_bytes()
    });

    let words = "no certificate shows that a committee voted for block 100";
    user.refused(&format!("dgt genesis show forged.toml --from {forger}"), words);
    let join = format!("dgt join {forger} --network-id {id} --name new --address 127.0.0.1:1 --home new");
    assert_says(&user.run(&join).failed(2), words);
    assert!(!user.file("new").exists());
    let offline = user.run("dgt genesis show forged.toml --strict");
    assert_says(&offline.stderr, "can replace the validators without a vote");
    assert_says(&offline.ok(), "are those of block 0");
}

#[test]
#[ignore = "needs Node.js"]
fn honest_rollbacks_cause_no_warning_even_to_a_boundary_and_the_block_after_it() {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&tests::load::batch("first"));
    epochs::rotate(&home, node.client(), "second key");
    let boundary = epochs::boundary(node.client(), 1);
    node.stop();
    home.on_folder(&format!("rollback --to-height {} --to-block {}", boundary.height, boundary.id())).ok();
    let node = home.start();
    let proof = commit_and_prove(node.client(), "kept");
    let kept = node.client().head();
    node.stop();
    home.on_folder(&kept.rollback()).ok();
    let verified = home.on_folder("verify --strict");
    assert!(!verified.ok().contains("unvoted"));

    let node = home.start();
    let (user, url, id) = (home.user(), node.client().url(), network_id(node.client()));
    user.copy(network_file(&home), "network.toml");
    let checkers = Checkers::trusting(&user, "network.toml", node.client());
    assert_eq!(checkers.verdict(&proof), Some(json!([])));
    let ran = user.with("DGT_STRICT", "1").run(&format!(
        "dgt genesis show network.toml --from {url}
         dgt archive blocks --from {url} --network network.toml
         dgt join {url} --network-id {id} --name new --address 127.0.0.1:1 --home new --block {} --snapshot",
        kept.id
    ));
    assert!(!ran.stderr.contains("voted for"), "{ran:?}");
    assert_says_all(&ran.ok(), &["unvoted     none", "installed"]);
}
