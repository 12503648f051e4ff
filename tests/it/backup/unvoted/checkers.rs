//! Gives one proof to `dgt`, to the gateway, and to the libraries for Rust and JavaScript, and compares their verdicts.

use std::cell::OnceCell;

use dgt_client::proof::{Anchor, Final};
use serde_json::{Value, from_value, json};
use tests::client::Client;
use tests::gateway::Gateway;
use tests::user::{User, assert_says};
use tests::{tools, workspace};

/// The heights that nobody voted for, each with the validators that it appoints. `None` if the proof is invalid.
pub(super) type Verdict = Option<Value>;

pub(super) const WARNING: &str = "This rests only on a rollback record";

const SCRIPT: &str = "
    import { readFileSync } from 'node:fs';
    const { verify, parseTrust } = await import(process.env.LIBRARY);
    const [proof, network, trust] = ['proof.json', 'network.json', 'genesis.txt'].map(it => readFileSync(it, 'utf8'));
    const { result, claim } = await verify(JSON.parse(proof), JSON.parse(network), parseTrust(trust));
    const unvoted = claim?.unvoted.map(it => [Number(it.height), it.validators]);
    console.log(JSON.stringify(result === 'proven' ? unvoted : null));";

/// All checkers, trusting the same network file.
pub(super) struct Checkers {
    user: User,
    file: String,
    anchor: Anchor,
    /// The output of `dgt genesis show`.
    shown: String,
    node_url: String,
    /// Started by the first proof that it must check.
    gateway: OnceCell<Gateway>,
}

impl Checkers {
    /// `file` is in the user's working directory. The gateway needs a node's URL, but checks proofs without that node.
    pub(super) fn trusting(user: &User, file: &str, node: &Client) -> Self {
        tools::require("node");
        let anchor = Anchor::with_file(&user.read(file)).unwrap();
        let shown = user.ok(&format!("dgt genesis show {file}"));
        Self {
            user: user.clone(),
            file: file.into(),
            anchor,
            shown,
            node_url: node.url().into(),
            gateway: OnceCell::new(),
        }
    }

    /// The verdict, on which all must agree. The proof is left in `proof.json`.
    #[track_caller]
    pub(super) fn verdict(&self, proof: &Value) -> Verdict {
        self.user.save("proof.json", proof.to_string());
        let is_certificate = proof["data"]["headers"].is_array();
        let verdict = self.of_command(if is_certificate { "verify-certificate" } else { "verify-proof" });
        assert_eq!(self.of_rust(proof), verdict, "Rust");
        assert_eq!(self.of_javascript(), verdict, "JavaScript");
        if !is_certificate {
            let start = || Gateway::start(&self.user, &[&self.node_url], &format!("--network {}", self.file));
            let answer = self.gateway.get_or_init(start).app().post("/verify", proof);
            assert!([200, 422].contains(&answer.status), "{answer:?}");
            assert_eq!(
                (answer.status == 200).then(|| listed(&answer.json()["data"])),
                verdict,
                "the gateway"
            );
        }
        verdict
    }

    fn of_command(&self, command: &str) -> Verdict {
        let command = format!("dgt {command} proof.json --network {} -F json", self.file);
        let ran = self.user.run(&command);
        if ran.code == Some(1) {
            return None;
        }
        let unvoted = listed(&serde_json::from_str(&ran.clone().ok()).unwrap());
        let strict = self.user.run(&format!("{command} --strict"));
        if unvoted == json!([]) {
            assert_eq!((ran.stderr.as_str(), strict.code), ("", Some(0)));
        } else {
            assert_says(&ran.stderr, WARNING);
            assert!(!ran.stderr.contains(&self.anchor.network_id().to_string()), "{}", ran.stderr);
            assert_eq!(strict.stdout, "");
            assert_says(&strict.failed(1), WARNING);
        }
        Some(unvoted)
    }

    fn of_rust(&self, proof: &Value) -> Verdict {
        let (mut anchor, data) = (self.anchor.clone(), proof["data"].clone());
        let block: Final = if data["headers"].is_array() {
            anchor.verify_certificate(&from_value(data).unwrap()).ok()?
        } else if proof["receipt"].is_object() {
            let [transaction, receipt] =
                [data, proof["receipt"].clone()].map(|part| from_value(part).unwrap());
            anchor.verify_committed(&transaction, &receipt).ok()?.block
        } else {
            anchor.verify_state(&from_value(data).unwrap()).ok()?.block
        };
        Some(block.unvoted.iter().map(|unvoted| json!([unvoted.height, unvoted.validators()])).collect())
    }

    fn of_javascript(&self) -> Verdict {
        let genesis = self.anchor.genesis();
        let rollbacks = genesis.lineage.rollbacks().iter();
        let rollbacks =
            Vec::from_iter(rollbacks.map(
                |(rollback, _)| json!({"height": rollback.height.to_string(), "block_id": rollback.block}),
            ));
        let network = json!({"first_network_id": genesis.lineage.first(), "rollbacks": rollbacks, "topology": genesis.topology});
        self.user.save("network.json", network.to_string());
        self.user.save("genesis.txt", &self.shown);
        self.user.save("check.mjs", SCRIPT);
        let user = self.user.clone().with("LIBRARY", workspace::root().join("api/javascript/src/index.js"));
        serde_json::from_str(&user.ok("node check.mjs")).unwrap()
    }
}

fn listed(statement: &Value) -> Value {
    assert_eq!(statement["valid"], true);
    let unvoted = statement["unvoted"].as_array().into_iter().flatten();
    unvoted.map(|entry| json!([entry["block_num"], entry["validators"]])).collect()
}

/// Commits a batch with one transaction, and returns the proof of that transaction and of its receipt.
pub(super) fn commit_and_prove(node: &Client, name: &str) -> Value {
    let batch = tests::load::batch(name);
    node.commit(&batch);
    let id = &batch.transactions[0].header_signature;
    let proof = |kind| node.get(&format!("/{kind}/{id}/proof"))["data"].take();
    json!({"data": proof("transactions"), "receipt": proof("receipts")})
}
