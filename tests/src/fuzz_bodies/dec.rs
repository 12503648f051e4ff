//! Fuzzes the payloads of the `dec` family, and the records of its transfer ids.

use std::sync::LazyLock;

use data_encoding::HEXLOWER;
use ledger_types::setting::{AUTHORIZED_KEYS, DEC_FAUCET, PROTOCOL};
use ledger_types::signature::Curve;
use ledger_types::transfer;
use serde_json::Value;
use txfamilies::dec::{
    AccountId, Appointment, Command, Label, Order, Payload, Quantity, Reuse, Settlement, Signers, TokenId,
    TokenKind, TransferRecord, Violation,
};
use txfamilies::{MemoryContext, registry, settings};

use super::families::{transaction, transaction_of_version};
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

/// [`STATE`] after the votes up to protocol 6.
static STATE_UNDER_6: LazyLock<MemoryContext> = LazyLock::new(|| {
    let mut state = STATE.clone();
    for protocol in ["3", "4", "5", "6"] {
        let vote = transaction("sawtooth_settings", &settings::propose(PROTOCOL, protocol, "").payload);
        state.apply(&registry(), &vote).expect("the vote should be valid");
        state.begin_block().expect("the protocol is known");
    }
    state
});

pub fn dec_payload(input: &[u8]) -> bool {
    for reuse in [Reuse::AfterAWeek, Reuse::Never] {
        apply_under_6(input, reuse);
    }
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

/// Checks that any record which the payload writes can be read, and that `once` writes one that prevents a repeat.
fn apply_under_6(payload: &[u8], reuse: Reuse) {
    let mut state = STATE_UNDER_6.clone();
    let transaction = transaction_of_version("dec", reuse.version(), payload);
    let applied = state.apply(&registry(), &transaction);
    assert_ne!(applied, Err(Violation::Unbalanced.into()));
    let records = records_in(&state);
    assert!(records.iter().all(|record| dec_transfer_record(record)));
    if reuse == Reuse::Never && applied.is_ok() {
        let tid = TransferRecord::decode(&records[0]).expect("the record was read before").tid;
        assert_eq!(state.apply(&registry(), &transaction), Err(Violation::TidUsed { tid }.into()));
    }
}

fn records_in(state: &MemoryContext) -> Vec<Vec<u8>> {
    let records = state.state().iter().filter(|(address, _)| transfer::is_in_namespace(address));
    records.map(|(_, value)| value.to_vec()).collect()
}

/// A client decodes a command from a node's answer, compares it with its own, and prints it.
pub fn dec_command(input: &[u8]) -> bool {
    let Ok(command) = Command::from_bytes(input) else { return false };
    assert!(!command.to_string().contains(char::is_control));
    assert!(command.repeats(&command));
    assert_eq!(Command::from_bytes(&command.to_bytes()), Ok(command));
    true
}

pub fn dec_transfer_record(input: &[u8]) -> bool {
    let Ok(record) = TransferRecord::decode(input) else { return false };
    assert!(!record.to_string().contains(char::is_control));
    true
}

pub(super) fn command_seeds() -> Vec<Vec<u8>> {
    let decode = |seed: &Vec<u8>| Payload::decode(seed).expect("a seed should be valid");
    seeds().iter().map(decode).map(|payload| payload.command.to_bytes()).collect()
}

/// The records of an execution, a cancellation and an order that awaits approval.
pub(super) fn record_seeds() -> Vec<Vec<u8>> {
    let mut state = STATE_UNDER_6.clone();
    for payload in commands_with_ids() {
        state.apply(&registry(), &transaction("dec", &payload)).expect("a seed should be valid");
    }
    records_in(&state)
}

fn commands_with_ids() -> [Vec<u8>; 5] {
    let own = SIGNER.account;
    let [other, consortium] = ["other", "consortium"].map(AccountId::of_text);
    let signers = Some(Signers { needed: 2, members: vec![own, other] });
    let commands = [
        ("paid", None, pay(other, 100)),
        ("void", None, Command::Cancel),
        ("funds", None, payout(consortium, 1)),
        ("board", None, Command::Appoint(Appointment { signers, ..Appointment::default() })),
        ("pending", Some(consortium), pay(other, 100)),
    ];
    commands.map(|(tid, by, command)| {
        let tid = Some(tid.parse().expect("the id should be valid"));
        let payload = Payload { tid, by, ..Payload::new(command, 0) };
        payload.recorded_transaction(own, Reuse::AfterAWeek).payload.to_vec()
    })
}

/// Valid payloads: the legacy client's payloads from the test vectors, followed by our own.
pub(super) fn seeds() -> Vec<Vec<u8>> {
    let vectors: Value = serde_json::from_str(include_str!("../../vectors/dec.json")).expect("valid JSON");
    let steps = (0..2).filter_map(|scenario| vectors["scenarios"][scenario]["steps"].as_array()).flatten();
    let valid = steps.filter(|step| step["payload"].is_object() && step["ours"]["status"] == "COMMITTED");
    let legacy = valid.filter_map(|step| HEXLOWER.decode(step["payload_hex"].as_str()?.as_bytes()).ok());
    legacy.chain(commands()).chain(commands_with_ids()).collect()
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
