//! Gives one proof to `dgt`, to the gateway, and to the libraries for Rust and JavaScript, and compares their verdicts.

use std::cell::OnceCell;

use dgt_client::proof::{Anchor, Final};
use ledger_types::NetworkId;
use serde_json::{Value, from_value, json};
use tests::client::Client;
use tests::gateway::Gateway;
use tests::user::User;
use tests::{tools, workspace};

/// The heights that nobody voted for, each with the validators that it appoints. `None` if the proof is invalid
/// even for those who accept the network id.
pub(super) type Verdict = Option<Value>;

pub(super) const WARNING: &str = "This rests only on a rollback record";

const SCRIPT: &str = "
    import { readFileSync } from 'node:fs';
    const { verify, parseTrust } = await import(process.env.LIBRARY);
    const [proof, network, trust] = ['proof.json', 'network.json', 'genesis.txt'].map(it => readFileSync(it, 'utf8'));
    const { result, claim } = await verify(JSON.parse(proof), JSON.parse(network),
        { ...parseTrust(trust), acceptUnvoted: process.argv[2] });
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
    /// Without and with `accept_unvoted`. Each is started by the first proof that it must check.
    gateways: [OnceCell<Gateway>; 2],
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
            gateways: Default::default(),
        }
    }

    /// The verdict, on which all must agree. The proof is left in `proof.json`.
    #[track_caller]
    pub(super) fn verdict(&self, proof: &Value) -> Verdict {
        self.user.save("proof.json", proof.to_string());
        let verdict = self.agreed(proof, Some(self.anchor.network_id()));
        let is_voted = verdict == Some(json!([]));
        assert_eq!(self.agreed(proof, None).is_some(), is_voted, "by default");
        verdict
    }

    #[track_caller]
    fn agreed(&self, proof: &Value, accepted: Option<NetworkId>) -> Verdict {
        let is_certificate = proof["data"]["headers"].is_array();
        let verdict =
            self.of_command(if is_certificate { "verify-certificate" } else { "verify-proof" }, accepted);
        assert_eq!(self.of_rust(proof, accepted), verdict, "Rust");
        assert_eq!(self.of_javascript(accepted), verdict, "JavaScript");
        if !is_certificate {
            assert_eq!(self.of_gateway(proof, accepted), verdict, "the gateway");
        }
        verdict
    }

    fn of_command(&self, command: &str, accepted: Option<NetworkId>) -> Verdict {
        let flag = accepted.map(|id| format!("--accept-unvoted {id}")).unwrap_or_default();
        let ran = self.user.run(&format!("dgt {command} proof.json --network {} -F json {flag}", self.file));
        assert!(!ran.stderr.contains(&self.anchor.network_id().to_string()), "{}", ran.stderr);
        if ran.code == Some(1) {
            assert_eq!(ran.stdout, "");
            return None;
        }
        assert_eq!(ran.stderr, "");
        Some(listed(&serde_json::from_str(&ran.ok()).unwrap()))
    }

    fn of_gateway(&self, proof: &Value, accepted: Option<NetworkId>) -> Verdict {
        let start = || {
            let flags = format!("--network {} --accept-unvoted {}", self.file, self.anchor.network_id());
            let mut gateway = Gateway::init(&self.user, &[&self.node_url], &flags);
            let path = gateway.folder().join("gateway.toml");
            let settings = std::fs::read_to_string(&path).unwrap();
            let line = |id: NetworkId| format!("accept_unvoted = \"{id}\"\n");
            let written = line(self.anchor.network_id());
            assert!(settings.contains(&written), "`init` has not written the setting: {settings}");
            std::fs::write(path, settings.replace(&written, &accepted.map(line).unwrap_or_default()))
                .unwrap();
            gateway.restart();
            gateway
        };
        let gateway = self.gateways[usize::from(accepted.is_some())].get_or_init(start);
        let answer = gateway.app().post("/verify", proof);
        if answer.status == 422 {
            return None;
        }
        assert_eq!(answer.status, 200, "{answer:?}");
        Some(listed(&answer.json()["data"]))
    }

    fn of_rust(&self, proof: &Value, accepted: Option<NetworkId>) -> Verdict {
        let (mut anchor, data) = (self.anchor.clone(), proof["data"].clone());
        if let Some(id) = accepted {
            anchor.accept_unvoted(id);
        }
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

    fn of_javascript(&self, accepted: Option<NetworkId>) -> Verdict {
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
        let id = accepted.map(|id| id.to_string()).unwrap_or_default();
        serde_json::from_str(&user.ok(&format!("node check.mjs {id}"))).unwrap()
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
