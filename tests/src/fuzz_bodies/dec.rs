//! Fuzzes the payloads of the `dec` family.

use std::sync::LazyLock;

use data_encoding::HEXLOWER;
use ledger_types::setting::{AUTHORIZED_KEYS, DEC_FAUCET, PROTOCOL};
use ledger_types::signature::Curve;
use serde_json::Value;
use txfamilies::dec::{
    AccountId, Appointment, Command, Label, Order, Payload, Quantity, Settlement, TokenId, TokenKind,
    Violation,
};
use txfamilies::{MemoryContext, registry, settings};

use super::families::transaction;
use crate::load::key;
use crate::money::{Payer, emission, pay, payout};

static SIGNER: LazyLock<Payer> = LazyLock::new(|| Payer::of(key(Curve::Ed25519, "fuzz")));

/// The state after all [`commands`] have been applied.
static STATE: LazyLock<MemoryContext> = LazyLock::new(|| {
    let mut state = MemoryContext::new(0);
    let voter = SIGNER.key.public_key().to_string();
    for (key, value) in [(AUTHORIZED_KEYS, voter.as_str()), (PROTOCOL, "2"), (DEC_FAUCET, "9")] {
        let proposal = transaction("sawtooth_settings", &settings::propose(key, value, "").payload);
        state.apply(&registry(), &proposal).expect("the settings should be valid");
    }
    state.begin_block().expect("protocol 2 is known");
    commands()
        .for_each(|it| state.apply(&registry(), &transaction("dec", &it)).expect("a setup command failed"));
    state
});

pub fn dec_payload(input: &[u8]) -> bool {
    let applied = STATE.clone().apply(&registry(), &transaction("dec", input));
    assert_ne!(applied, Err(Violation::Unbalanced.into()));
    let Ok(payload) = Payload::decode(input) else {
        assert!(applied.is_err());
        return false;
    };
    assert!(!payload.to_string().contains(char::is_control));
    assert_eq!(Payload::decode(&payload.encode(SIGNER.account)), Ok(payload));
    true
}

/// Valid payloads: the legacy client's payloads from the test vectors, followed by the payloads from [`commands`].
pub(super) fn seeds() -> Vec<Vec<u8>> {
    let vectors: Value = serde_json::from_str(include_str!("../../vectors/dec.json")).expect("valid JSON");
    let steps = (0..2).filter_map(|scenario| vectors["scenarios"][scenario]["steps"].as_array()).flatten();
    let valid = steps.filter(|step| step["payload"].is_object() && step["ours"]["status"] == "COMMITTED");
    let legacy = valid.filter_map(|step| HEXLOWER.decode(step["payload_hex"].as_str()?.as_bytes()).ok());
    legacy.chain(commands()).collect()
}

fn commands() -> impl Iterator<Item = Vec<u8>> {
    let own = SIGNER.account;
    let to = AccountId::of_text("other");
    let token = || "GOLD".parse::<TokenId>().expect("the id should be valid");
    let name = || "name".parse::<Label>().expect("the name should be valid");
    let amount = |whole: u64| Quantity::Amount(whole.into());
    let hold = Order::Hold { name: name(), payee: to, amount: 1.into(), until_ms: 1_500, arbiter: None };
    let orders = [
        hold.clone(),
        Order::Settle { how: Settlement::Release, name: name(), payer: own, payee: to, made_by: None },
        hold,
        Order::Govern { account: to, limit: Some(5.into()), frozen: Some(false) },
        Order::TokenDefine {
            token: token(),
            kind: TokenKind::Fungible { decimals: 2 },
            cap: Some(99.into()),
        },
        Order::TokenMint { token: token(), to: own, quantity: amount(9) },
        Order::TokenTransfer { token: token(), to, quantity: amount(1), price: Some(1.into()) },
        Order::TokenBurn { token: token(), quantity: amount(1) },
    ];
    let appoint = Command::Appoint(Appointment { admin: Some(own), ..Appointment::default() });
    let commands =
        [emission(own), appoint, payout(own, 99), Command::Faucet { to, amount: 1.into() }, pay(to, 125)];
    commands
        .into_iter()
        .chain(orders.map(Command::from))
        .map(move |command| Payload::new(command, 0).encode(own))
}
