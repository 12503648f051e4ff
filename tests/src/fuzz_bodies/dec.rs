//! Fuzzes the payloads of the `dec` family, of its trades and claims, and the records that protocols 6 and 7 add.

use std::sync::LazyLock;

use data_encoding::HEXLOWER;
use ledger_types::setting::{AUTHORIZED_KEYS, DEC_FAUCET, PROTOCOL};
use ledger_types::signature::Curve;
use ledger_types::transfer::{self, CLAIM_FAMILY, TRADE_FAMILY};
use serde_json::Value;
use txfamilies::dec::{
    AccountId, Appointment, ClaimPayload, ClaimVerb, Command, Instruction, Label, Order, Payload, Quantity,
    Reject, Reuse, Settlement, SideRecord, Signers, Ticket, TokenId, TokenKind, Trade, TradeTerms,
    TransferRecord, Violation,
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
static STATE_UNDER_6: LazyLock<MemoryContext> = LazyLock::new(|| after_votes(&STATE, &["3", "4", "5", "6"]));
pub(super) static STATE_UNDER_7: LazyLock<MemoryContext> =
    LazyLock::new(|| after_votes(&STATE_UNDER_6, &["7"]));
pub(super) static STATE_UNDER_8: LazyLock<MemoryContext> =
    LazyLock::new(|| after_votes(&STATE_UNDER_7, &["8"]));

fn after_votes(state: &MemoryContext, protocols: &[&str]) -> MemoryContext {
    let mut state = state.clone();
    for protocol in protocols {
        let vote = transaction("sawtooth_settings", &settings::propose(PROTOCOL, protocol, "").payload);
        state.apply(&registry(), &vote).expect("the vote should be valid");
        state.begin_block().expect("the protocol is known");
    }
    state
}

pub fn dec_payload(input: &[u8]) -> bool {
    for reuse in [Reuse::AfterAWeek, Reuse::Never] {
        apply_with_records(&STATE_UNDER_6, input, reuse);
        apply_with_records(&STATE_UNDER_7, input, reuse);
    }
    if let Some(rejection) = rejection_in(input) {
        assert!(!rejection.to_string().contains(char::is_control));
        assert_eq!(rejection_in(&rejection.transaction(SIGNER.account).payload), Some(rejection));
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

fn rejection_in(payload: &[u8]) -> Option<Ticket> {
    let ticket = Ticket::decode("dec", Reuse::Never.version(), payload);
    ticket.filter(|ticket| matches!(ticket.instruction, Instruction::Reject(_)))
}

/// Checks that any record which the payload writes can be read, that `once` writes one that prevents a repeat, and that
/// the repeat of a rejection changes nothing.
fn apply_with_records(state: &MemoryContext, payload: &[u8], reuse: Reuse) {
    let mut state = state.clone();
    let transaction = transaction_of_version("dec", reuse.version(), payload);
    let applied = state.apply(&registry(), &transaction);
    assert_ne!(applied, Err(Violation::Unbalanced.into()));
    let records = records_in(&state, transfer::NAMESPACE);
    assert!(records.iter().all(|record| dec_transfer_record(record)));
    assert!(records_in(&state, transfer::SIDE_NAMESPACE).iter().all(|record| dec_side_record(record)));
    if reuse == Reuse::AfterAWeek || applied.is_err() {
        return;
    }
    if rejection_in(payload).is_some() {
        let before = state.state().clone();
        assert!(state.apply(&registry(), &transaction).is_ok());
        assert_eq!(*state.state(), before);
    } else {
        let tid = TransferRecord::decode(&records[0]).expect("the record was read before").tid;
        assert_eq!(state.apply(&registry(), &transaction), Err(Violation::TidUsed { tid }.into()));
    }
}

fn records_in(state: &MemoryContext, namespace: &str) -> Vec<Vec<u8>> {
    let records = state.state().iter().filter(|(address, _)| address.to_string().starts_with(namespace));
    records.map(|(_, value)| value.to_vec()).collect()
}

pub fn dec_trade(input: &[u8]) -> bool {
    let mut state = STATE_UNDER_6.clone();
    let applied = state.apply(&registry(), &transaction(TRADE_FAMILY, input));
    assert_ne!(applied, Err(Violation::Unbalanced.into()));
    assert!(records_in(&state, transfer::SIDE_NAMESPACE).iter().all(|record| dec_side_record(record)));
    let Some(ticket) = Ticket::decode(TRADE_FAMILY, "1.0", input) else {
        assert!(applied.is_err());
        return false;
    };
    assert!(!ticket.to_string().contains(char::is_control));
    assert_eq!(
        Ticket::decode(TRADE_FAMILY, "1.0", &ticket.transaction(SIGNER.account).payload),
        Some(ticket)
    );
    true
}

pub fn dec_claim(input: &[u8]) -> bool {
    let applied = STATE_UNDER_6.clone().apply(&registry(), &transaction(CLAIM_FAMILY, input));
    let Ok(claim) = ClaimPayload::decode(input) else {
        assert!(applied.is_err());
        return false;
    };
    assert!(!claim.to_string().contains(char::is_control));
    assert_eq!(ClaimPayload::decode(&claim.transaction().payload), Ok(claim));
    true
}

/// A client decodes an instruction from a node's answer, compares it with its own, and prints it.
pub fn dec_command(input: &[u8]) -> bool {
    let Ok(instruction) = Instruction::from_bytes(input) else { return false };
    assert!(!instruction.to_string().contains(char::is_control));
    assert!(instruction.repeats(&instruction));
    assert_eq!(Instruction::from_bytes(&instruction.to_bytes()), Ok(instruction));
    true
}

pub fn dec_side_record(input: &[u8]) -> bool {
    let Ok(record) = SideRecord::decode(input) else { return false };
    assert!(!record.to_string().contains(char::is_control));
    true
}

pub fn dec_transfer_record(input: &[u8]) -> bool {
    let Ok(record) = TransferRecord::decode(input) else { return false };
    assert!(!record.to_string().contains(char::is_control));
    true
}

pub(super) fn command_seeds() -> Vec<Vec<u8>> {
    let decode = |seed: &Vec<u8>| Payload::decode(seed).expect("a seed should be valid");
    let commands =
        Vec::from_iter(seeds().iter().map(decode).map(|payload| Instruction::from(payload.command)));
    let later = trades().map(Instruction::from).into_iter().chain(rejections().map(Instruction::from));
    commands.into_iter().chain(later).map(|it| it.to_bytes()).collect()
}

fn rejections() -> [Reject; 3] {
    let with_reason = Reject::order().because("wrong payee").expect("the reason should be valid");
    [with_reason, Reject::order().used(), Reject::payout()]
}

fn rejection_seeds() -> impl Iterator<Item = Vec<u8>> {
    rejections().into_iter().zip(["rejected", "sealed", "reward"]).map(|(rejection, tid)| {
        let ticket = Ticket { tid: tid.parse().ok(), ..Ticket::new(rejection, 0) };
        ticket.transaction(SIGNER.account).payload.to_vec()
    })
}

/// The state after an open offer, [`commands_with_ids`] and [`rejections`].
fn state_with_records() -> MemoryContext {
    let mut state = STATE_UNDER_7.clone();
    let offer = transaction(TRADE_FAMILY, &trade_seeds()[0]);
    let commands = commands_with_ids().map(|payload| transaction("dec", &payload));
    let rejections = rejection_seeds().map(|payload| transaction_of_version("dec", "1.1", &payload));
    for transaction in [offer].into_iter().chain(commands).chain(rejections) {
        state.apply(&registry(), &transaction).expect("a seed should be valid");
    }
    state
}

fn trades() -> [Trade; 2] {
    let other = AccountId::of_text("other");
    let token = "GOLD".parse().expect("the id should be valid");
    let terms = TradeTerms { token, quantity: Quantity::Amount(1.into()), price: 2.into() };
    let offer = "sale".parse().expect("the id should be valid");
    [
        Trade::Offer { buyer: other, terms: terms.clone(), until_ms: 1_500 },
        Trade::Accept { seller: other, offer, terms },
    ]
}

pub(super) fn trade_seeds() -> Vec<Vec<u8>> {
    let ticket = |trade| Ticket { tid: "sale".parse().ok(), ..Ticket::new(trade, 0) };
    trades().map(|trade| ticket(trade).transaction(SIGNER.account).payload.to_vec()).into()
}

pub(super) fn claim_seeds() -> Vec<Vec<u8>> {
    let verbs =
        [ClaimVerb::Claim(Some(Signers::only(SIGNER.account))), ClaimVerb::Claim(None), ClaimVerb::Withdraw];
    let claim =
        |verb| ClaimPayload { member: SIGNER.key.public_key(), role: Some("treasury".to_owned()), verb };
    verbs.map(|verb| claim(verb).transaction().payload.to_vec()).into()
}

pub(super) fn side_record_seeds() -> Vec<Vec<u8>> {
    records_in(&state_with_records(), transfer::SIDE_NAMESPACE)
}

pub(super) fn record_seeds() -> Vec<Vec<u8>> {
    records_in(&state_with_records(), transfer::NAMESPACE)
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
    legacy.chain(commands()).chain(commands_with_ids()).chain(rejection_seeds()).collect()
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
