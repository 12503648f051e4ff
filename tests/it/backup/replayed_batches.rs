//! Posts batches again where they must not count: on the original of a trial copy, and after the rollback that undid
//! them. Nobody needs a key for that.

use data_encoding::HEXLOWER;
use ledger::Reader;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Entry, NetworkId, PrivateKey, nonce};
use serde_json::json;
use tests::client::{HeadBlock, Outcome};
use tests::governance::{governed_under, key_file, keygen};
use tests::load::{key, set};
use tests::node::{Home, Node, Start};
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::settings::propose;
use txfamilies::topology::Declaration;
use txfamilies::{UnsignedTransaction, sign_batch};

const FOREIGN: &str = "signed for another network, or before a rollback";
const UNNAMED: &str = "accepts only governance transactions that name it";

/// A running network of one.
struct Lone {
    node: Node,
    id: NetworkId,
}

impl Lone {
    fn of(node: Node) -> Self {
        Self { id: node.client().status()["network_id"].as_str().unwrap().parse().unwrap(), node }
    }

    fn rolled_back(home: &Home, to: &HeadBlock) -> Self {
        home.on_folder(&to.rollback()).ok();
        Self::of(home.start())
    }

    fn key(&self, name: &str, curve: Curve) -> PrivateKey {
        let text = std::fs::read(self.node.home().path().join(format!("keys/{name}.priv"))).unwrap();
        PrivateKey::from_bytes(curve, HEXLOWER.decode(text.trim_ascii()).unwrap().try_into().unwrap())
            .unwrap()
    }

    fn named(&self, key: &PrivateKey, transaction: UnsignedTransaction) -> proto::Batch {
        sign_batch(key, &[transaction.with_nonce(nonce::naming(self.id, 1))])
    }

    #[track_caller]
    fn assert_rejects(&self, batch: &proto::Batch, words: &str) {
        let outcome = self.node.client().decide(batch);
        assert!(
            matches!(&outcome, Outcome::Invalid { message, .. } if message.contains(words)),
            "{outcome:?}"
        );
    }

    /// Stops the node, and returns the batches above a block.
    fn stop(self, above: &HeadBlock) -> Vec<proto::Batch> {
        let data = self.node.home().data();
        self.node.stop();
        let reader = Reader::of_stopped(&data, self.id).unwrap();
        let blocks = (above.height + 1..).map_while(|height| reader.block(height).unwrap());
        let batch = |entry: Entry| entry.batch().map(|batch| batch.to_proto());
        blocks.flat_map(|block| block.entries).filter_map(batch).collect()
    }
}

#[test]
fn after_a_rollback_under_protocol_2_a_script_must_state_that_the_network_is_no_copy() {
    let home = Home::new();
    let node = governed_under("2", &home, &[&keygen(&home, "a", "secp256k1")], "1");
    let propose =
        |motto: &str| format!("dgt proposal create example.motto={motto} --key {}", key_file(&home, "a"));
    node.operator().ok(&propose("before"));
    let kept = node.client().head();
    node.stop();
    let after = Lone::rolled_back(&home, &kept);
    assert_says(&after.node.operator().run(&propose("after")).failed(2), "add --not-a-copy");
    assert_says(&after.node.operator().ok(&format!("{} --not-a-copy", propose("after"))), "applied");
}

#[test]
#[ignore = "slow"]
fn what_dgt_signs_on_a_trial_copy_is_invalid_on_the_original() {
    let home = Home::new();
    let original = Lone::of(home.start());
    let admin = original.key("admin", Curve::Secp256k1).public_key();
    original.node.operator().ok(&format!("dgt proposal create sawtooth.identity.allowed_keys={admin}"));
    original.node.operator().ok("dgt keygen second --key-dir .");
    let copied = original.node.client().head();
    original.node.stop();
    let copy = home.beside("trial");
    home.user().ok("cp -a c1/dgt1 trial");

    let trial = Lone::rolled_back(&copy, &copied);
    trial.node.operator().ok("dgt proposal create dgt.dec.faucet=1000000");
    trial.node.operator().ok("dgt container create notes 'id LONG PRIMARY KEY' --key second.priv");
    trial.node.operator().ok("dgt identity policy create default 'DENY_KEY *'");
    trial.node.operator().ok("dgt identity role create transactor default");
    trial.node.operator().ok("dgt topology address trial.example:8101");
    trial.node.operator().ok("dgt topology quorum nodes");
    trial.node.client().wait_votes_in(1);
    let second = std::fs::read_to_string(home.scratch("second.pub")).unwrap();
    let keys = format!("sawtooth.settings.vote.authorized_keys={admin},{}", second.trim());
    trial
        .node
        .operator()
        .ok(&format!("dgt proposal create {keys} sawtooth.settings.vote.approval_threshold=2"));
    for (act, more) in [("withdraw", ""), ("vote", "accept --key second.priv")] {
        let proposed = trial.node.operator().ok("dgt proposal create example.motto=a");
        let id = proposed.split_whitespace().rev().nth(1).unwrap();
        trial.node.operator().ok(&format!("dgt proposal {act} {id} {more}"));
    }
    let tried = trial.stop(&copied);

    let original = Lone::of(home.start());
    tried.iter().for_each(|batch| original.assert_rejects(batch, FOREIGN));
    assert_eq!(tried.len(), 12);
    let first = ledger_types::Transaction::from_proto(tried[0].transactions[0].clone()).unwrap();
    assert!(nonce::expiry_ms(&first.header.nonce).is_some_and(|until_ms| until_ms <= now_ms() + 900_000));
}

#[test]
#[ignore = "slow"]
fn what_a_rollback_undid_cannot_be_posted_again_even_if_protocol_2_decided_it() {
    let home = Home::new();
    home.user().ok("dgt genesis new --home c1/dgt1 --out network.toml");
    let file = home.scratch("network.toml");
    tests::network_file::begin_with(&file, 2);
    let before = Lone::of(Start::new(&home).arg("--network").arg(&file).serve());
    let admin = before.key("admin", Curve::Secp256k1);
    let origin = before.node.client().head();
    let payment = sign_batch(&admin, &[set("a", 1)]);
    before.node.client().commit(&payment);
    before.node.client().commit(&sign_batch(&admin, &[propose("example.motto", "as sawset signs it", "")]));
    let thief = key(Curve::Ed25519, "thief").public_key();
    before.node.operator().ok(&format!("dgt proposal create sawtooth.settings.vote.authorized_keys={thief}"));
    let foreign = before.named(&admin, set("b", 1));
    let [_, unnamed, takeover] = &before.stop(&origin)[..] else { panic!("three batches were committed") };

    let after = Lone::rolled_back(&home, &origin);
    // Protocol 2 is frozen, and ignores the name.
    after.node.client().commit(&foreign);
    let early = after.node.operator().run("dgt proposal create example.motto=b").failed(2);
    assert_says(&early, "anybody can post this batch to the original");
    let raised = after.node.operator().run("dgt proposal create dgt.protocol=3");
    after.assert_rejects(takeover, FOREIGN);
    after.assert_rejects(unnamed, UNNAMED);
    assert!(raised.code == Some(0) && !raised.stderr.contains("anybody can post"), "{raised:?}");
    after.node.client().commit(&payment);
    after.node.client().commit(&after.named(&admin, propose("example.motto", "from a library", "")));
    let until =
        |until_ms| sign_batch(&admin, &[set("d", 1).with_nonce(nonce::expiring(after.id, until_ms, 1))]);
    after.assert_rejects(&until(now_ms() - 60_000), "has expired");
    after.node.client().commit(&until(now_ms() + 60_000));
    let malformed = set("c", 1).with_nonce(format!("dgt-network:{}", after.id.to_string().to_uppercase()));
    after.assert_rejects(&sign_batch(&admin, &[malformed]), FOREIGN);
    assert_eq!(after.node.operator().run("dgt proposal create example.motto=b").stderr, "");
    after.node.stop();
    home.on_folder("verify").ok();
}

#[test]
#[ignore = "slow"]
fn a_newcomer_that_was_ready_before_a_rollback_must_say_so_again() {
    let home = Home::new();
    let before = Lone::of(home.start());
    let [vote, net] = ["vote", "net"].map(|name| key(Curve::Ed25519, name));
    let step = json!({
        "do": "add", "name": "new", "cluster": "c1", "address": "127.0.0.1:1",
        "vote_key": vote.public_key().to_string(), "net_key": net.public_key().to_string(),
    });
    let value = json!({"changes": [step], "force": true}).to_string();
    let admin = before.key("admin", Curve::Secp256k1);
    before.node.client().commit(&sign_batch(&admin, &[propose("dgt.topology", &value, "")]));
    let change = txfamilies::settings::proposal_id("dgt.topology", &value, "");
    let ready = || Declaration::Ready { change: change.clone(), until_ms: now_ms() + 300_000 }.transaction();
    before.node.client().commit(&before.named(&vote, ready()));
    let origin = before.node.client().head();
    before.node.stop();

    // The node has no address for peers, so it sends no READY of its own.
    let after = Lone::rolled_back(&home, &origin);
    after.node.client().commit(&after.named(&after.key("vote", Curve::Ed25519), ready()));
    assert_says(&after.node.operator().ok("dgt topology show"), "waits for new to start");
    after.node.client().commit(&after.named(&vote, ready()));
    assert!(!after.node.operator().ok("dgt topology show").contains("waits for"));
}
