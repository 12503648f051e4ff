//! Reads `tests/vectors/dec.json`, which contains transactions of the legacy client and their expected results. The
//! `money` tests use this file too.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use data_encoding::HEXLOWER;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, Transaction};
use serde_json::Value;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{CoinPool, DecRecord, Supply};

pub(crate) static VECTORS: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("../../../../tests/vectors/dec.json")).unwrap());

pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

pub(crate) fn bytes(hex: &Value) -> Vec<u8> {
    HEXLOWER.decode(text(hex).as_bytes()).unwrap()
}

fn find(part: &str, field: &str, value: &str) -> &'static Value {
    list(&VECTORS[part]).iter().find(|item| item[field] == value).unwrap()
}

pub(crate) fn private_key(name: &str) -> PrivateKey {
    let secret = bytes(&find("keys", "name", name)["private"]);
    PrivateKey::from_bytes(Curve::Secp256k1, secret.try_into().unwrap()).unwrap()
}

/// The network's settings, ordered so that a single voter can set them all.
pub(crate) fn settings() -> [(&'static str, &'static str); 3] {
    use ledger_types::setting::{APPROVAL_THRESHOLD, AUTHORIZED_KEYS, DEC_FAUCET};
    [AUTHORIZED_KEYS, DEC_FAUCET, APPROVAL_THRESHOLD].map(|key| (key, text(&VECTORS["settings"][key])))
}

/// The steps of a scenario, preceded by the steps of the scenarios that it builds on.
pub(crate) fn steps(scenario: &str) -> Vec<Step> {
    let scenario = find("scenarios", "name", scenario);
    let mut steps = scenario["after"].as_str().map(steps).unwrap_or_default();
    steps.extend(list(&scenario["steps"]).iter().map(Step));
    steps
}

pub(crate) struct Step(pub(crate) &'static Value);

impl Step {
    pub(crate) fn time_ms(&self) -> u64 {
        self.0["time_ms"].as_u64().unwrap()
    }

    pub(crate) fn key(&self) -> PrivateKey {
        private_key(text(&self.0["signer"]))
    }

    pub(crate) fn signed(&self) -> proto::Transaction {
        proto::Transaction {
            header: bytes(&self.0["header_hex"]).into(),
            header_signature: text(&self.0["transaction_id"]).to_owned(),
            payload: bytes(&self.0["payload_hex"]).into(),
        }
    }

    pub(crate) fn unsigned(&self) -> UnsignedTransaction {
        let Transaction { header, payload, .. } = Transaction::from_proto(self.signed()).unwrap();
        let proto::TransactionHeader {
            family_name,
            family_version,
            inputs,
            outputs,
            dependencies,
            nonce,
            ..
        } = header;
        UnsignedTransaction { family_name, family_version, inputs, outputs, dependencies, nonce, payload }
    }

    /// Checks that the step had the expected outcome: either committed, or rejected by the expected rule.
    pub(crate) fn check_outcome(&self, rejection: Option<&str>) {
        let ours = &self.0["ours"];
        let command = &self.0["command"];
        assert_eq!(rejection.is_none(), ours["status"] == "COMMITTED", "{command}: {rejection:?}");
        if let Some(message) = rejection {
            let expected = wording(text(&ours["why"])).to_lowercase();
            assert!(message.to_lowercase().contains(&expected), "{command}: {message:?} lacks {expected:?}");
        }
    }
}

/// Maps the name that the test vectors use for a rule to a substring of our error message.
fn wording(rule: &str) -> &str {
    match rule {
        "The account's balance is too low" => "The account has ",
        "The pool's balance is too low" => " pool has ",
        "This transfer id has already been used" => "has already been used",
        "This transfer id belongs to a different pending command" => "a different pending command",
        "This account needs several approvals, so a transfer id is required" => "needs a transfer id",
        "Only the coin's admin can create aliases" => "Only the coin's admin",
        "The payload does not have the required form" => "Not supported",
        "The command was signed more than an hour ago, or in the future" => "more than 3600 s ago",
        same => same,
    }
}

/// Checks that the state has the balances expected after `steps`. `values` are the family's state values.
pub(crate) fn check_balances(steps: &[Step], values: impl IntoIterator<Item = impl AsRef<[u8]>>) {
    let changes = steps.iter().filter_map(|step| step.0["ours"]["balances"].as_object()).flatten();
    let expected: BTreeMap<_, _> =
        changes.map(|(name, coins)| (name.clone(), text(coins).parse().unwrap())).collect();
    let mut found = BTreeMap::new();
    let mut supply = Supply::default();
    for record in values.into_iter().map(|value| DecRecord::decode(value.as_ref()).unwrap()) {
        supply.add(&record);
        if let DecRecord::Account(account) = &record {
            let name = text(&find("keys", "account", &account.id.to_string())["name"]);
            found.insert(name.to_owned(), account.amount(account.balance));
        }
        if let DecRecord::Coin(coin) = &record {
            found.extend(CoinPool::ALL.map(|pool| (format!("pool {pool}"), coin.amount(coin.pool(pool)))));
            found.insert("burnt".to_owned(), coin.amount(coin.burnt));
        }
    }
    assert_eq!(found, expected, "after {} steps", steps.len());
    assert!(supply.coins_add_up(), "{supply:?}");
}
