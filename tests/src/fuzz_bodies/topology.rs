//! Implements the fuzz targets for committee changes, and provides valid inputs for them.

use std::sync::LazyLock;

use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PrivateKey, VoteKey, setting};
use serde_json::json;
use txfamilies::topology::{Declaration, FAMILY, Membership, TopologyChange};
use txfamilies::{MemoryContext, registry, settings};

use super::families::{accepted_or_refused, transaction};
use crate::load::key;

const WAITING: &str = r#"{"changes": [{"do": "remove", "name": "b"}]}"#;

/// A state with two validators and a pending committee change. The key that signs all fuzzed transactions is both a
/// member's key and a validator's vote key.
static STATE: LazyLock<MemoryContext> = LazyLock::new(|| {
    let validators = ["fuzz", "b"].map(|name| {
        json!({"name": name, "vote_key": public(name), "net_key": public(&format!("{name} net")), "delegate": true})
    });
    let mut state = MemoryContext::new(0);
    for (key, value) in [
        (setting::AUTHORIZED_KEYS, &*public("fuzz").to_string()),
        (setting::TOPOLOGY, &json!({"clusters": [{"name": "c1", "validators": validators}]}).to_string()),
        (setting::PROTOCOL, "2"),
        (setting::TOPOLOGY, WAITING),
    ] {
        let proposal = transaction("sawtooth_settings", &settings::propose(key, value, "").payload);
        state.apply(&registry(), &proposal).expect("the initial settings should be valid");
        state.begin_block().expect("the protocol version should be supported");
    }
    state
});

pub fn topology_payload(input: &[u8]) -> bool {
    let mut state = STATE.clone();
    let applied = state.apply(&registry(), &transaction(FAMILY, input));
    check_state(&state);
    let Ok(declaration) = accepted_or_refused(Declaration::decode(input), &applied) else { return false };
    assert_eq!(Declaration::decode(&declaration.clone().transaction().payload), Ok(declaration));
    true
}

/// Fuzzes the value of a settings proposal for `dgt.topology`.
pub fn topology_change(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else { return false };
    let Ok(change) = TopologyChange::parse(text) else { return false };
    assert_eq!(serde_json::from_str(&change.to_json()).ok(), Some(change));
    let mut state = STATE.clone();
    let proposal = transaction("sawtooth_settings", &settings::propose(setting::TOPOLOGY, text, "").payload);
    let applied = state.apply(&registry(), &proposal);
    check_state(&state);
    applied.is_ok()
}

fn check_state(state: &MemoryContext) {
    let stored = &state.state()[&setting::address(setting::TOPOLOGY)];
    let membership = Membership::decode(stored).expect("the state must stay readable");
    assert_eq!(membership.prospects().count(), membership.agreed.len(), "pending changes must stay valid");
}

pub(super) fn valid_payloads() -> Vec<Vec<u8>> {
    let proof = private("new").sign(&Declaration::rotation_bytes(NetworkId::ZERO, public("fuzz")));
    let declarations = [
        Declaration::Ready { change: settings::proposal_id(setting::TOPOLOGY, WAITING, ""), until_ms: 1 },
        Declaration::Rotate { vote_key: public("new"), proof },
        Declaration::Address("[::1]:8101".to_owned()),
    ];
    declarations.map(|declaration| declaration.transaction().payload.to_vec()).into()
}

pub(super) fn valid_changes() -> Vec<Vec<u8>> {
    let [vote, net] = ["new", "new net"].map(public);
    let steps = [
        json!([{"do": "add", "name": "c", "cluster": "c2", "vote_key": vote, "net_key": net, "address": "c:1"}]),
        json!([{"do": "replace", "name": "b", "vote_key": vote, "net_key": net, "address": "b:1"}]),
        json!([{"do": "remove", "name": "b", "evidence": "00"}, {"do": "quorum", "by": "nodes"}]),
        json!([{"do": "delegate", "name": "fuzz", "delegate": false}, {"do": "withdraw", "name": "b"}]),
    ];
    steps.map(|steps| json!({"changes": steps, "force": true}).to_string().into_bytes()).into()
}

fn private(name: &str) -> PrivateKey {
    key(Curve::Ed25519, name)
}

fn public(name: &str) -> VoteKey {
    private(name).public_key().to_string().parse().expect("an ed25519 key")
}
