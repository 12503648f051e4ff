//! A contract's own tables. T1 to T3 are the invariants in docs/reference/contract-rules.md.

use std::slice::from_ref;
use std::sync::Arc;

use ledger_types::contract::{self, ContractSetting, Tables};
use ledger_types::{Protocol, TransactionId, nonce, setting};
use tests::contract_runs::Recorder;
use tests::load::fresh;
use tests::notes::{call, definition, module};
use tests::random::Random;
use tests::tables::{act, columns, create, name, put};
use txfamilies::container::{
    Alteration, ContainerChange, Definition, DefinitionSlot, Payload, Privacy, StoredRow, TableOptions,
    TableSchema, Value, Verb, Writers,
};
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, code};

use super::{admin, commit_all};
use crate::execution::chain::{Chain, network_with};

const NULL: i64 = -1;

/// A command of tables.wat.
type Step = (u8, Vec<u8>);

/// Opens a table whose key is the first column. `!` after a name is NOT NULL, and `*` an index.
fn open_with(table: &str, list: &str, options: TableOptions) -> Step {
    let mut columns = columns(&list.replace(['!', '*'], ""));
    for (column, text) in columns.iter_mut().zip(list.split(", ")) {
        (column.not_null, column.indexed) = (text.contains('!'), text.contains('*'));
    }
    let schema = TableSchema::new(columns.clone(), &[columns[0].name.clone()]).unwrap();
    (b'o', Payload::new(name(table), Verb::Create(schema, options)).encode())
}

fn open(list: &str) -> Step {
    open_with("t", list, TableOptions::default())
}

/// An array of small numbers in CBOR.
fn array(values: &[i64]) -> Vec<u8> {
    let items = values.iter().map(|value| u8::try_from(*value).unwrap_or(0xf6));
    [0x80 + values.len() as u8].into_iter().chain(items).collect()
}

fn with(letter: u8, values: &[i64]) -> Step {
    (letter, array(values))
}

struct Site {
    chain: Chain,
    engine: Arc<Recorder>,
    contract: ContractSetting,
    /// Of the last call.
    last: TransactionId,
}

impl Site {
    /// The contract `c` may open `t` and `u`. The voter is also an admin of containers.
    fn new() -> Self {
        Self::with_tables(4)
    }

    fn with_tables(protocol: u64) -> Self {
        let mut site = Self::under(protocol, Arc::default());
        site.define("c", |it| it.tables.names = vec!["t".into(), "U".into()]);
        assert_eq!(
            site.send(propose(setting::CONTAINER_ADMINS, &admin().public_key().to_string(), "")),
            "OK"
        );
        site
    }

    fn under(protocol: u64, engine: Arc<Recorder>) -> Self {
        let mut chain = Chain::with_families(&network_with(Some(protocol), &[]).unwrap(), engine.clone());
        let code = module(include_str!("../../../vectors/protocol-4/tables.wat"));
        commit_all(&mut chain, &[code::parts(&code).remove(0).1]);
        Self { chain, engine, contract: definition("c", &code).into(), last: TransactionId::ZERO }
    }

    fn define(&mut self, name: &str, change: impl FnOnce(&mut ContractSetting)) {
        change(&mut self.contract);
        assert_eq!(self.send(propose(&contract::key(name), &self.contract.to_json(), "")), "OK");
    }

    /// Returns `OK` or the rejection.
    fn send(&mut self, transaction: UnsignedTransaction) -> String {
        let batch = match transaction.nonce.is_empty() {
            true => fresh(&admin(), [transaction]),
            false => txfamilies::sign_batch(&admin(), &[transaction]),
        };
        self.last = batch.transactions[0].header_signature.parse().unwrap();
        self.chain.commit(from_ref(&batch));
        self.chain.rejection(&batch).map_or("OK".into(), |rejection| rejection.message)
    }

    fn call_as(&mut self, contract: &str, steps: &[Step]) -> String {
        let part =
            |(letter, bytes): &Step| [&[*letter][..], &(bytes.len() as u16).to_le_bytes(), bytes].concat();
        self.send(call(contract, Vec::from_iter(steps.iter().flat_map(part))))
    }

    fn call(&mut self, steps: &[Step]) -> String {
        self.call_as("c", steps)
    }

    /// The row as a contract with these columns sees it. Empty if there is none.
    fn get(&mut self, list: &str, key: i64) -> Vec<u8> {
        assert_eq!(self.call(&[open(list), with(b'g', &[key])]), "OK");
        self.chain.reader().receipt(&self.last).unwrap().unwrap().data[0].to_vec()
    }

    fn table(&self) -> Definition {
        let slot = DefinitionSlot::decode(&self.chain.state(&name("t").address().to_string()).unwrap());
        slot.unwrap().definition_of(&name("t")).unwrap()
    }

    fn fuel(&self) -> u64 {
        self.engine.take_notes().runs[&self.last].fuel
    }
}

#[test]
fn t1_only_the_contract_changes_its_tables() {
    let mut site = Site::new();
    assert_eq!(site.call(&[open("k LONG, v LONG"), with(b'p', &[1, 5])]), "OK");
    let owner = Alteration { owner: Some(admin().public_key()), ..Alteration::default() };
    let writers = Alteration { writers: Some(Writers::Anyone), ..Alteration::default() };
    let row = site.table().row_address(&[Value::Integer(1)]);
    let attempts = [
        (put("t", &[&[1, 6]]), "is not a writer of t"),
        (tests::tables::delete("t", 1), "is not a writer of t"),
        (act("t", Verb::Sweep(vec![row.into()])), "has not expired"),
        (create("T", "k LONG"), "already exists"),
        (act("t", Verb::Alter(owner)), "t is a table of contract c"),
        (act("t", Verb::Alter(writers)), "t is a table of contract c"),
    ];
    let refuse_all = |site: &mut Site| {
        for (transaction, words) in &attempts {
            let outcome = site.send(transaction.clone());
            assert!(outcome.contains(words), "{outcome}");
        }
    };
    refuse_all(&mut site);
    assert!(site.send(act("t", Verb::Drop)).contains("t is a table of contract c"));
    // Not even a vote gives it to another contract.
    let id = site.table().id;
    site.define("other", |it| it.tables.adopt = vec![id]);
    assert_eq!(site.call_as("other", &[open("k LONG, v LONG")]), "table t: it belongs to contract c");
    site.define("c", |it| it.paused = true);
    assert!(site.send(act("t", Verb::Drop)).contains("t is a table of contract c"));

    assert_eq!(site.send(propose(&contract::key("c"), "", "")), "OK");
    refuse_all(&mut site);
    site.define("c", |it| it.paused = false);
    assert_eq!(site.get("k LONG, v LONG", 1), array(&[1, 5]));
    assert_eq!(site.send(propose(&contract::key("c"), "", "")), "OK");
    assert_eq!(site.send(act("t", Verb::Drop)), "OK");
    site.define("c", |_| {});
    assert_eq!(site.get("k LONG, w LONG", 1), b"");
}

#[test]
fn t1_ends_for_a_table_that_is_no_longer_listed() {
    for protocol in [4, 5] {
        let mut site = Site::with_tables(protocol);
        let (t, u) = (open("k LONG, v LONG"), open_with("u", "k LONG", TableOptions::default()));
        assert_eq!(site.call(&[t.clone(), with(b'p', &[1, 5]), u]), "OK");
        let id = site.table().id;
        let attempts = |site: &mut Site| {
            [site.call_as("other", &[t.clone(), with(b'p', &[2, 6])]), site.send(act("u", Verb::Drop))]
        };
        site.define("other", |it| it.tables.adopt = vec![id]);
        let refusals = attempts(&mut site);
        assert_eq!(refusals[0], "table t: it belongs to contract c");
        assert!(refusals[1].contains("u is a table of contract c"), "{refusals:?}");

        site.define("c", |it| it.tables = Tables::default());
        site.define("unvoted", |it| it.tables.names = vec!["t".into()]);
        assert_eq!(site.call_as("unvoted", from_ref(&t)), refusals[0]);
        assert!(site.send(put("t", &[&[1, 6]])).contains("is not a writer of t"));
        if protocol == 4 {
            assert_eq!(attempts(&mut site), refusals);
            continue;
        }
        assert_eq!(attempts(&mut site), ["OK", "OK"]);
        assert_eq!(site.call_as("other", &[t.clone(), with(b'g', &[1])]), "OK");
        assert_eq!(site.chain.reader().receipt(&site.last).unwrap().unwrap().data[0], array(&[1, 5]));
        site.define("c", |_| {});
        assert_eq!(site.call(from_ref(&t)), "table t: it belongs to contract other");
    }
}

#[test]
fn a10_a_new_index_freezes_no_row() {
    const REFUSAL: &str = "table t, s: an indexed value can have at most 1024 bytes";
    let put = |key: u8, letter: u8, number: u8| {
        (b'p', [&[0x83, key, 0x79, 4, 1][..], &[letter; 1_025], &[number]].concat())
    };
    for (protocol, outcome) in [(4, REFUSAL), (5, "OK")] {
        let mut site = Site::with_tables(protocol);
        assert_eq!(site.call(&[open("k LONG, s STRING, n LONG"), put(1, b'a', 1)]), "OK");
        let indexed = open("k LONG, s* STRING, n LONG");
        assert_eq!(site.call(from_ref(&indexed)), "OK");
        assert_eq!(site.call(&[indexed.clone(), put(1, b'a', 2)]), outcome);
        assert_eq!(site.call(&[open("k LONG, n LONG"), with(b'p', &[1, 3])]), outcome);
        for new_value in [put(1, b'b', 2), put(2, b'a', 2)] {
            assert_eq!(site.call(&[indexed.clone(), new_value]), REFUSAL);
        }
    }
}

#[test]
fn t2_a_call_finds_its_columns_or_is_rejected() {
    let mut site = Site::new();
    let first = "k LONG, a! LONG, b LONG";
    assert_eq!(site.call(&[open(first), with(b'p', &[1, 2, 3])]), "OK");
    let before = site.table();
    let options = |change: fn(&mut TableOptions)| {
        let mut options = TableOptions::default();
        change(&mut options);
        open_with("t", first, options)
    };
    let private =
        |it: &mut TableOptions| it.private = Some(Privacy { columns: columns("p LONG"), holders: [].into() });
    for (step, rejection) in [
        (open("k LONG, a! INTEGER"), "table t: column a is LONG, and cannot become INTEGER"),
        (open("k LONG, a LONG"), "table t: column a is NOT NULL, and that cannot change"),
        (open("k LONG, b LONG"), "table t: column a is NOT NULL, so the contract must keep it"),
        (open("k LONG, a! LONG, b! LONG"), "table t: column b must allow NULL, since older rows may have it"),
        (
            open("k LONG, a! LONG, c! LONG"),
            "table t: the new column c must allow NULL, since older rows lack it",
        ),
        (open("a LONG, k! LONG"), "table t: its key is (k), and that cannot change"),
        (options(|it| it.insert_only = true), "table t: it is not insert-only, and that cannot change"),
        (options(|it| it.writers = Writers::Anyone), "table t: a contract's table has no other writers"),
        (options(private), "table t: a contract's table has no private columns, because every validator"),
        (
            open_with("v", first, TableOptions::default()),
            "table v: the definition of contract c does not list it",
        ),
        ((b'o', act("t", Verb::Drop).payload.into()), "the declaration of a table must be a create"),
        ((b'o', vec![0xff]), "invalid declaration of a table: expected a CBOR map"),
        (with(b'g', &[1]), "Contract c failed"),
    ] {
        let outcome = site.call(&[step]);
        assert!(outcome.starts_with(rejection), "{outcome}");
    }
    for (step, rejection) in [
        (open("k LONG, a! LONG, c LONG"), "table t: it is open already"),
        (with(b'p', &[1, 2]), "table t: got 2 values, expected 3"),
        (with(b'p', &[1, NULL, 3]), "table t, a: NULL is not allowed"),
        (with(b'g', &[1, 2]), "table t: wrong number of key values: got 2, expected 1"),
        (with(b'd', &[NULL]), "table t, k: NULL is not allowed"),
        ((b'p', vec![0x83]), "table t: item 1: expected a value"),
    ] {
        assert_eq!(site.call(&[open(first), step]), rejection);
    }
    assert_eq!(site.table(), before);
}

#[test]
fn a_table_grows_and_older_declarations_lose_nothing() {
    let mut site = Site::new();
    let (first, second) = ("k LONG, a! LONG, b* LONG", "K LONG, c* LONG, a!* LONG");
    assert_eq!(site.call(&[open(first), with(b'p', &[1, 2, 3])]), "OK");
    assert_eq!(site.get(second, 1), array(&[1, NULL, 2]));
    let table = site.table();
    assert_eq!(Vec::from_iter(table.schema.columns().iter().map(|it| it.indexed)), [false, true, true, true]);
    assert_eq!(site.call(&[open(second), with(b'p', &[1, 4, 5])]), "OK");
    assert_eq!(site.get(first, 1), array(&[1, 5, 3]));
    assert_eq!(site.call(&[open(first), with(b'p', &[1, 6, NULL])]), "OK");
    assert_eq!((site.get(second, 1), site.table()), (array(&[1, 4, 6]), table.clone()));
    let stored = site.chain.state(&table.row_address(&[Value::Integer(1)]).to_string()).unwrap();
    assert_eq!(StoredRow::decode(&stored).unwrap().values[2..], [Value::Null, Value::Integer(4)]);
    // A deleted row leaves nothing to keep.
    assert_eq!(site.call(&[open(first), with(b'd', &[1]), with(b'p', &[1, 7, 8])]), "OK");
    assert_eq!(site.get(second, 1), array(&[1, NULL, 7]));
}

#[test]
fn each_change_is_an_event_and_only_the_first_call_writes_the_definition() {
    let mut site = Site::new();
    let other = open_with("u", "k LONG", TableOptions::default());
    assert_eq!(site.call(&[open("k LONG"), with(b'p', &[1]), with(b'd', &[1]), other]), "OK");
    let reader = site.chain.reader();
    let receipt = reader.receipt(&site.last).unwrap().unwrap();
    let block = reader.block(site.chain.head().height).unwrap().unwrap();
    let changes = ContainerChange::of(&block.batches().next().unwrap().transactions[0], &receipt).unwrap();
    let row = || vec![vec![Value::Integer(1)]];
    let of_t = [
        ContainerChange::Defined(site.table().into()),
        ContainerChange::Put(name("t"), row()),
        ContainerChange::Deleted(name("t"), row()),
    ];
    assert_eq!((&changes[..3], changes.len(), changes[3].name()), (&of_t[..], 4, &name("u")));
    assert_eq!(site.call(&[open("k LONG")]), "OK");
    assert_eq!(reader.receipt(&site.last).unwrap().unwrap().state_changes, []);
}

#[test]
fn a_container_is_adopted_only_by_its_id() {
    let mut site = Site::new();
    let hand_over = Alteration {
        owner: Some(contract::signer("c")),
        writers: Some(Writers::Anyone),
        ..Alteration::default()
    };
    let prepare = |site: &mut Site| {
        for transaction in
            [create("t", "k LONG, v LONG"), put("t", &[&[1, 2]]), act("t", Verb::Alter(hand_over.clone()))]
        {
            assert_eq!(site.send(transaction), "OK");
        }
        site.table().id
    };
    let declared = "k LONG, v! LONG, w LONG";
    let first = prepare(&mut site);
    assert!(site.call(&[open(declared)]).ends_with("the members have not voted to adopt it"));
    site.define("c", |it| it.tables.adopt = vec![first]);
    // A look-alike takes its place after the vote.
    assert_eq!(site.send(act("t", Verb::Drop)), "OK");
    let second = prepare(&mut site);
    assert!(site.call(&[open(declared)]).ends_with("the members have not voted to adopt it"));
    site.define("c", |it| it.tables.adopt = vec![second]);
    assert_eq!(site.get(declared, 1), array(&[1, 2, NULL]));
    assert_eq!((site.table().id, site.table().contract), (second, Some("c".into())));
    assert!(site.send(put("t", &[&[1, 3]])).contains("is not a writer of t"));
}

#[test]
fn t3_outcome_and_fuel_depend_only_on_the_state() {
    // The same engine has found the module valid under protocol 4.
    let mut site = Site::new();
    let steps = [open("k LONG, v LONG"), with(b'g', &[1]), with(b'p', &[1, 2]), with(b'd', &[1])];
    assert_eq!(site.call(&steps[..1]), "OK");
    let mut old = Site::under(3, site.engine.clone());
    old.define("c", |_| {});
    assert_eq!(old.call(&[]), "Contract c has no valid code");
    old.contract.tables.names = vec!["t".into()];
    let vote = propose(&contract::key("c"), &old.contract.to_json(), "");
    assert_eq!(old.send(vote), "Invalid setting dgt.contract.c: the field \"tables\" is unknown");
    assert_eq!(old.send(propose(setting::PROTOCOL, &Protocol::V4.to_string(), "")), "OK");
    assert_eq!(old.call(&[]), "OK");

    // The row has never existed, then it has, and then the node has forgotten all that it had loaded.
    let fuels = [false, false, true].map(|forgets| {
        if forgets {
            site.engine.empty_cache();
            site.chain.reopen();
        }
        assert_eq!(site.call(&steps), "OK");
        site.fuel()
    });
    assert_eq!(fuels, [fuels[0]; 3]);
    let digests = site.chain.digests();
    site.chain.rebuild();
    assert_eq!(site.chain.digests(), digests);
}

#[test]
fn no_damaged_declaration_key_or_row_panics_the_node() {
    let mut site = Site::new();
    let steps =
        [open("k LONG, a! LONG, b* DOUBLE"), with(b'p', &[1, 2, 3]), with(b'g', &[1]), with(b'd', &[1])];
    assert_eq!(site.call(&steps), "OK");
    let mut random = Random::new(4);
    for _ in 0..200 {
        let mut steps = steps.clone();
        let (_, bytes) = &mut steps[random.below(0..4) as usize];
        let at = random.below(0..bytes.len() as u64) as usize;
        bytes[at] ^= 1 << random.below(0..8);
        assert_ne!(site.call(&steps), "Family c 1.0 failed", "{steps:?}");
    }
}

#[test]
fn a_contract_can_demand_a_deadline() {
    let mut site = Site::new();
    site.define("c", |it| it.deadline = true);
    let (network, now_ms) = (site.chain.header().network_id, site.chain.header().time_ms);
    for (nonce, outcome) in [
        ("anything".to_owned(), "Contract c takes only calls that expire"),
        (nonce::naming(network, 1), "Contract c takes only calls that expire"),
        (nonce::expiring(network, now_ms, 1), "The transaction has expired"),
        (format!("dgt-network:other:until={}:", u64::MAX), "The transaction was signed for another network"),
        (nonce::expiring(network, now_ms + 3_600_000, 1), "OK"),
    ] {
        let found = site.send(call("c", []).with_nonce(nonce));
        assert!(found.starts_with(outcome), "{found}");
    }
}
