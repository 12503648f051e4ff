//! Runs the files in `tests/vectors/contracts`. Their outcomes and fuel are hashed into blocks, so none may change
//! under a released protocol.

use std::collections::BTreeMap;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use ledger::execute::PendingBatch;
use ledger_types::block::RejectionReason;
use ledger_types::receipt::Receipt;
use ledger_types::signature::Curve;
use ledger_types::{Address, Hash, Rejection, TransactionId, contract};
use tests::contract_runs::{Notes, Recorder, call, deployment};
use tests::contract_vectors::{Vector, parse};
use tests::load::{key, set, signed_by};
use tests::money::{emission, pay, payout};
use tests::probe::put;
use tests::vectors::Script;
use tests::workspace;
use txfamilies::container::{
    self, Alteration, Column, ColumnType, DefinitionSlot, Identifier, RowSuffix, TableOptions, TableSchema,
    Value, Verb, Writers,
};
use txfamilies::dec::{self, AccountId, RecordName};
use txfamilies::sign_batch;

use super::{admin, commit_all};
use crate::execution::chain::{Chain, network_with};

const TIME_MS: u64 = 0x0200_0000_0001;
/// A block with fewer transactions is executed sequentially.
const PARALLEL_FROM: usize = 50;

/// Keys for the vectors.
type Keys = Vec<(&'static str, String)>;

#[test]
fn limits() {
    check("limits", |_| Keys::new());
}

#[test]
fn modules() {
    check("modules", |_| Keys::new());
}

#[test]
fn fuel() {
    check("fuel", |_| Keys::new());
}

#[test]
fn floats() {
    check("floats", |_| Keys::new());
}

#[test]
fn dgt1() {
    check("dgt1", store_values);
}

#[test]
fn sabre() {
    check("sabre", store_values);
}

#[test]
fn calls() {
    check("calls", |chain| [issue_coins(chain), create_containers(chain)].concat());
}

#[test]
fn tables() {
    (4..=8).for_each(|protocol| check_under(protocol, "tables", |_| Keys::new()));
}

#[test]
fn users() {
    (4..=8).for_each(|protocol| check_under(protocol, "users", enrol_clerk));
}

#[test]
fn trades() {
    for protocol in 6..=8 {
        check_under(protocol, "trades", |chain| [issue_coins(chain), prepare_trades(chain)].concat());
    }
}

#[test]
fn protocol_7() {
    for protocol in 7..=8 {
        check_under(protocol, "protocol_7", |chain| [issue_coins(chain), prepare_protocol_7(chain)].concat());
    }
}

fn check(file: &str, prepare: fn(&mut Chain) -> Keys) {
    (3..=8).for_each(|protocol| check_under(protocol, file, prepare));
}

fn read(file: &str) -> Vec<Vector> {
    let path = workspace::root().join(format!("tests/vectors/contracts/{file}.txt"));
    let vectors = parse(&std::fs::read_to_string(path).unwrap());
    assert!(!vectors.is_empty());
    vectors
}

fn check_under(protocol: u64, file: &str, prepare: fn(&mut Chain) -> Keys) {
    let mut vectors = read(file);
    let recorder = Arc::new(Recorder::default());
    let mut chain = Chain::with_families(&network_with(Some(protocol), &[]).unwrap(), recorder.clone());
    let keys = prepare(&mut chain);
    let signer = admin();
    let (mut parts, mut deployments, mut calls) = (Vec::new(), Vec::new(), Vec::new());
    let mut earlier = Vec::new();
    for (vector, number) in vectors.iter_mut().zip(0..) {
        keys.iter().for_each(|(key, value)| vector.set(key, value));
        let (hashes, transactions) = deployment(vector, number);
        let batch = sign_batch(&signer, &[call(vector)]);
        vector.set("id", &batch.transactions[0].header_signature);
        vector.set("signer", &signer.public_key().to_string());
        vector.set("network", &chain.header().network_id.to_string());
        vector.set("key", &contract::signer(&vector.text("name")).to_string());
        vector.set("rules", &protocol.to_string());
        if !vector.text("repeated").is_empty() {
            earlier.push(call(vector).with_nonce("earlier"));
        }
        parts.push(hashes);
        deployments.extend(transactions);
        calls.push(batch);
    }
    commit_all(&mut chain, &deployments);
    commit_all(&mut chain, &earlier);
    let calls = chain.candidates(&calls, true);

    for (is_cold, is_parallel) in [(true, false), (false, true), (true, true), (false, false)] {
        if is_cold {
            recorder.empty_cache();
        }
        let verdicts = execute(&chain, &calls, is_parallel);
        let notes = recorder.take_notes();
        let differences =
            vectors.iter().zip(&parts).filter_map(|(it, parts)| difference(it, parts, &verdicts, &notes));
        let differences = differences.collect::<Vec<_>>().join("\n");
        assert!(
            differences.is_empty(),
            "protocol {protocol}, cold: {is_cold}, parallel: {is_parallel}\n{differences}"
        );
        assert_eq!(notes.parts_read > 0, is_cold);
    }
}

type Verdicts = BTreeMap<TransactionId, Result<Receipt, Rejection>>;

/// Builds blocks on the head, without committing them, until each call has been in one.
fn execute(chain: &Chain, mut calls: &[PendingBatch], is_parallel: bool) -> Verdicts {
    let padding: Vec<_> = (0..PARALLEL_FROM).map(|name| set(&name.to_string(), 1)).collect();
    let padding = chain.candidates(&[signed_by("admin", &padding)], true);
    let mut verdicts = Verdicts::new();
    while !calls.is_empty() {
        let candidates = match is_parallel {
            true => [&padding, calls].concat(),
            false => calls[..calls.len().min(PARALLEL_FROM - 1)].to_vec(),
        };
        let (built, _) =
            chain.ledger().build(&chain.head().id, &chain.slot(TIME_MS), &candidates, usize::MAX).unwrap();
        chain.ledger().forget(&built.id());
        verdicts
            .extend(built.receipts().iter().map(|(id, it)| (*id, Ok(Receipt::decode(it.clone()).unwrap()))));
        verdicts.extend(built.block().rejections().map(|it| (it.transaction, Err(it.clone()))));
        calls = &calls[built.block().entries.len() - usize::from(is_parallel)..];
    }
    verdicts
}

fn difference(vector: &Vector, parts: &[Hash], verdicts: &Verdicts, notes: &Notes) -> Option<String> {
    let id: TransactionId = vector.text("id").parse().unwrap();
    let no_code = format!("Contract {} has no valid code", vector.text("name"));
    let outcome = match &verdicts[&id] {
        Ok(receipt) => describe(receipt),
        Err(it) if it.reason == RejectionReason::Family && it.message == no_code => {
            format!("refused: {}", notes.refusals[parts])
        }
        Err(it) => format!("{:?}: {}", it.reason, it.message),
    };
    let fuel = notes.runs.get(&id).map_or(0, |run| run.fuel);
    let expected = vector.text("outcome");
    let expected_fuel = if expected.starts_with("refused: ") { 0 } else { vector.number("used") };
    let fits = expected.strip_suffix("...").map_or(outcome == expected, |start| outcome.starts_with(start));
    (!fits || fuel != expected_fuel).then(|| {
        format!(
            "{}\n  expected {expected:.2000} @ {expected_fuel}\n  but got  {outcome:.2000} @ {fuel}",
            vector.title
        )
    })
}

fn describe(receipt: &Receipt) -> String {
    let data = receipt.data.iter().map(|data| format!(", data {}", shown(data)));
    let events = receipt.events.iter().map(|event| {
        let attributes: String =
            event.attributes.iter().map(|(key, value)| format!(" {key}={value}")).collect();
        format!(", event {}{attributes} {}", event.event_type, shown(&event.data))
    });
    let changes = receipt.state_changes.iter().map(|change| match &change.value {
        Some(value) => format!(", set {} {}", change.address, shown(value)),
        None => format!(", delete {}", change.address),
    });
    ["OK".to_owned()].into_iter().chain(data).chain(events).chain(changes).collect()
}

fn shown(bytes: &[u8]) -> String {
    match bytes.len() {
        _ if bytes.iter().all(u8::is_ascii_graphic) => format!("'{}'", String::from_utf8_lossy(bytes)),
        ..=100 => format!("0x{}", HEXLOWER.encode(bytes)),
        length => format!("{length} bytes"),
    }
}

fn store_values(chain: &mut Chain) -> Keys {
    let at = |prefix: &str| format!("{prefix:0<70}").parse().unwrap();
    commit_all(
        chain,
        &[put(at("aaaa01"), b"value"), put(at("aaaa04"), b""), put(at("aaaa03"), &vec![0; 1_000_000])],
    );
    Keys::new()
}

fn enrol_clerk(chain: &mut Chain) -> Keys {
    let mut script = Script::new(&admin(), chain.header().network_id, chain.header().time_ms + 1);
    let block = script.read(r#"admin user enrol clerk 1 {"Label":"anna","Roles":["sell","audit"]}"#).unwrap();
    chain.commit_at(block.time_ms, &block.batches);
    let [member, clerk, stranger] =
        ["admin", "clerk", "stranger"].map(|name| key(Curve::Ed25519, name).public_key().to_string());
    let member_hex = HEXLOWER.encode(member.as_bytes());
    vec![("member", member), ("member_hex", member_hex), ("clerk", clerk), ("stranger", stranger)]
}

fn size_at(chain: &Chain, address: Address) -> String {
    chain.state(&address.to_string()).unwrap().len().to_string()
}

fn issue_coins(chain: &mut Chain) -> Keys {
    let [signer, rich] = [admin().public_key(), contract::signer("rich")].map(|key| AccountId::of_key(&key));
    let now_ms = chain.header().time_ms;
    let commands = [emission(signer), payout(signer, 10), payout(rich, 10)];
    commit_all(chain, &commands.map(|command| dec::Payload::new(command, now_ms).transaction(signer)));
    let payment = |to, by| {
        HEXLOWER.encode(&dec::Payload { by, ..dec::Payload::new(pay(to, 100), TIME_MS) }.encode(rich))
    };
    vec![
        ("pay", payment(signer, None)),
        ("pay_by_signer", payment(rich, Some(signer))),
        ("signer_account", signer.to_string()),
        ("rich_account", rich.to_string()),
        ("account_bytes", size_at(chain, RecordName::Account(rich).address())),
        ("signer_bytes", size_at(chain, RecordName::Account(signer).address())),
    ]
}

fn prepare_trades(chain: &mut Chain) -> Keys {
    let signer = AccountId::of_key(&admin().public_key());
    let alice = AccountId::of_key(&key(Curve::Ed25519, "alice").public_key());
    let [rich, seller, buyer, taker] =
        ["rich", "seller", "buyer", "taker"].map(|name| AccountId::of_key(&contract::signer(name)));
    let (network_id, now_ms) = (chain.header().network_id, chain.header().time_ms);
    let payouts = [seller, buyer, taker, alice].map(|to| dec::Payload::new(payout(to, 10), now_ms));
    commit_all(chain, &payouts.map(|payout| payout.transaction(signer)));
    let name = format!("call-{}", "0".repeat(56));
    let hold = format!(r#"hold {name} {taker} {{"val":1,"until":"<seconds 1000>","arbiter":"{taker}"}}"#);
    let line = format!(r#"alice dec token_define GOLD {{"kind":"fungible"}} & alice dec {hold}"#);
    let block = Script::new(&admin(), network_id, chain.header().time_ms + 1).read(&line).unwrap();
    chain.commit_at(block.time_ms, &block.batches);

    let hex = |command: String| {
        let line = format!("admin {command}");
        let block = Script::new(&admin(), network_id, TIME_MS).read(&line).unwrap();
        HEXLOWER.encode(&block.batches[0].transactions[0].payload)
    };
    let terms = r#""token":"GOLD","val":1,"price":1,"tid":"t""#;
    let until = r#""until":"<seconds 1000>""#;
    vec![
        ("offer", hex(format!(r#"trade offer {seller} {{{terms},"buyer":"{alice}",{until}}}"#))),
        ("accept", hex(format!(r#"trade accept {buyer} {{{terms},"seller":"{alice}","offer":"o"}}"#))),
        ("withdraw", hex("claim withdraw <key admin> {}".to_owned())),
        (
            "pay_with_id",
            hex(format!(r#"dec pay {rich} {signer} {{"val":1,"tid":"t"}} {{"record_only":true}}"#)),
        ),
        ("release", hex(format!(r#"dec release {name} {taker} {{"payer":"{alice}"}}"#))),
        ("token_bytes", size_at(chain, RecordName::Token("GOLD".parse().unwrap()).address())),
        ("hold_bytes", size_at(chain, RecordName::Hold(alice, name.parse().unwrap()).address())),
    ]
}

fn prepare_protocol_7(chain: &mut Chain) -> Keys {
    let alice = AccountId::of_key(&key(Curve::Ed25519, "alice").public_key());
    let dave = AccountId::of_key(&key(Curve::Ed25519, "dave").public_key());
    let network_id = chain.header().network_id;
    let mut script = Script::new(&admin(), network_id, chain.header().time_ms + 1);
    for line in [
        r#"alice dec token_define ART {"kind":"unique"} & alice dec token_mint ART <@alice> {"item":"x"}"#,
        r#"dave dec account <@dave> {"owner_pub_key":{"sign_num":2,"signers":["<@alice>","<@bob>"]}}"#,
    ] {
        let block = script.read(line).unwrap();
        chain.commit_at(block.time_ms, &block.batches);
    }

    let hex = |line: &str| {
        let block = Script::new(&admin(), network_id, TIME_MS).read(line).unwrap();
        HEXLOWER.encode(&block.batches[0].transactions[0].payload)
    };
    let [token, holding, item] = [
        RecordName::Token("ART".parse().unwrap()),
        RecordName::Holding(alice, "ART".parse().unwrap()),
        RecordName::TokenItem("ART".parse().unwrap(), "x".parse().unwrap()),
    ]
    .map(|name| name.address());
    vec![
        ("payment_run", hex(r#"admin run <@dave> {"tid":"r","lines":[["<@bob>",1,"a"]]}"#)),
        ("joint_payment", hex(r#"admin dec pay <@dave> <@bob> {"val":1,"tid":"t"}"#)),
        ("payout", hex(r#"admin dec send coin <@bob> {"val":1,"pool":"sale","tid":"t"}"#)),
        ("joint_bytes", size_at(chain, RecordName::Account(dave).address())),
        ("coin_bytes", size_at(chain, RecordName::Coin.address())),
        ("token", token.to_string()),
        ("token_bytes", size_at(chain, token)),
        ("holding", holding.to_string()),
        ("holding_bytes", size_at(chain, holding)),
        ("token_item", item.to_string()),
        ("item_bytes", size_at(chain, item)),
    ]
}

fn create_containers(chain: &mut Chain) -> Keys {
    let [open, closed, column] = ["open", "closed", "n"].map(|name| name.parse::<Identifier>().unwrap());
    let schema = TableSchema::new(vec![Column::new(column.clone(), ColumnType::Long)], &[column]).unwrap();
    let create = |writers| Verb::Create(schema.clone(), TableOptions { writers, ..TableOptions::default() });
    let payload = |name: &Identifier, verb| container::Payload::new(name.clone(), verb);
    let creations = [payload(&open, create(Writers::Anyone)), payload(&closed, create(Writers::default()))];
    commit_all(chain, &creations.map(|creation| creation.transaction()));

    let row = vec![Value::Integer(7)];
    let slot = DefinitionSlot::decode(&chain.state(&open.address().to_string()).unwrap()).unwrap();
    let row_address = slot.definition_of(&open).unwrap().row_address(&row);
    let hex = |name, verb| HEXLOWER.encode(&payload(name, verb).encode());
    vec![
        ("put", hex(&open, Verb::Put(vec![row.clone()]))),
        ("put_closed", hex(&closed, Verb::Put(vec![row.clone()]))),
        ("delete", hex(&open, Verb::Delete(vec![row]))),
        ("create", hex(&open, create(Writers::Anyone))),
        (
            "alter",
            hex(&open, Verb::Alter(Alteration { writers: Some(Writers::Anyone), ..Default::default() })),
        ),
        ("drop", hex(&open, Verb::Drop)),
        ("sweep", hex(&open, Verb::Sweep(vec![RowSuffix([1; 24])]))),
        ("row_address", row_address.to_string()),
        ("open_bytes", size_at(chain, open.address())),
        ("closed_bytes", size_at(chain, closed.address())),
    ]
}

mod long {
    use tests::node::Home;
    use tests::tools;
    use tests::user::assert_says;

    use super::{Chain, admin, call, commit_all, deployment, read, sign_batch};

    /// Processors differ most in the bits of a NaN, and in conversions that are out of range.
    #[test]
    #[ignore = "needs qemu-user and the arm64 program"]
    fn floats_give_the_same_blocks_on_arm64() {
        let mut chain = Chain::new();
        for (vector, number) in read("floats").iter_mut().zip(0..) {
            commit_all(&mut chain, &deployment(vector, number).1);
            let batch = sign_batch(&admin(), &[call(vector)]);
            chain.commit(std::slice::from_ref(&batch));
            assert_eq!(
                chain.is_committed(&batch),
                vector.text("outcome").starts_with("OK"),
                "{}",
                vector.title
            );
        }
        let copy = chain.copy();
        let user = Home::new().user().using(&tools::arm64_dgt()).with("DATA", copy.path());
        assert_says(&user.ok("dgt verify $DATA"), "executed again yes");
    }
}
