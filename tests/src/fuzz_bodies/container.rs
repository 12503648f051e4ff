//! The fuzz bodies for payloads and state values of the `container` family.

use std::sync::LazyLock;

use ledger_types::setting::{AUTHORIZED_KEYS, PROTOCOL};
use ledger_types::{Hash, PublicKey, TransactionId};
use txfamilies::container::{
    Alteration, Column, ColumnType, Condition, DefinitionSlot, FAMILY, Identifier, Payload, Row, RowSuffix,
    StoredRow, TableOptions, TableSchema, Value, Verb, Writers,
};
use txfamilies::{MemoryContext, registry, settings};

use super::families::transaction;

/// A state in which container `t` has one row and container `u` has been dropped.
static STATE: LazyLock<MemoryContext> = LazyLock::new(|| {
    let mut state = MemoryContext::new(1_000);
    for (key, value) in [(AUTHORIZED_KEYS, signer().to_string().as_str()), (PROTOCOL, "2"), (PROTOCOL, "3")] {
        let proposal = transaction("sawtooth_settings", &settings::propose(key, value, "").payload);
        state.apply(&registry(), &proposal).expect("the settings proposal should be valid");
        state.begin_block().expect("the protocol is known");
    }
    for (container, verb) in
        [("t", create()), ("t", Verb::Put(vec![row()])), ("u", create()), ("u", Verb::Drop)]
    {
        let payload = Payload::new(name(container), verb).encode();
        state.apply(&registry(), &transaction(FAMILY, &payload)).expect("the payload should be valid");
    }
    state
});

pub fn container_payload(input: &[u8]) -> bool {
    let mut state = STATE.clone();
    let applied = state.apply(&registry(), &transaction(FAMILY, input));
    if let Err(rejection) = &applied {
        assert!(rejection.to_string().bytes().all(|byte| matches!(byte, b' '..=b'~')), "{rejection}");
    }
    let Ok(payload) = Payload::decode(input) else {
        assert!(applied.is_err());
        let Ok(condition) = Condition::decode(input) else { return false };
        let encoded = condition.transaction().payload;
        assert_eq!(Condition::decode(&encoded).map(|again| again.transaction().payload), Ok(encoded));
        return true;
    };
    // Compare the encodings instead of the values, because NaN does not equal itself.
    assert_eq!(Payload::decode(&payload.encode()).map(|again| again.encode()), Ok(payload.encode()));
    if applied.is_ok() {
        check_container(&state, &payload.name);
    }
    true
}

/// Checks that every stored row is encoded canonically, fits the schema, and is stored at the address derived from its
/// key.
fn check_container(state: &MemoryContext, name: &Identifier) {
    let stored = &state.state()[&name.address()];
    let slot = DefinitionSlot::decode(stored).expect("a stored definition must be valid");
    assert_eq!(slot.encode(), *stored);
    let Some(definition) = slot.definition_of(name) else { return };
    for (address, stored) in
        state.state().iter().filter(|(address, _)| definition.rows_prefix().covers(address))
    {
        let row = StoredRow::decode(stored).expect("a stored row should be valid");
        assert_eq!(row.encode(), *stored);
        assert_eq!(definition.row_address(&definition.schema.key_of(&row.values)), *address);
        for (Column { kind, .. }, value) in definition.schema.columns().iter().zip(&row.values) {
            assert_eq!(
                kind.to_text(value).map_or(Ok(Value::Null), |text| kind.parse(&text)).as_ref(),
                Ok(value)
            );
        }
    }
}

pub fn container_state(input: &[u8]) -> bool {
    if let Ok(row) = StoredRow::decode(input) {
        assert_eq!(StoredRow::decode(&row.encode()).map(|again| again.encode()), Ok(row.encode()));
        return true;
    }
    let Ok(slot) = DefinitionSlot::decode(input) else { return false };
    assert_eq!(DefinitionSlot::decode(&slot.encode()), Ok(slot));
    true
}

pub(super) fn valid_payloads() -> Vec<Vec<u8>> {
    let alter = Verb::Alter(Alteration {
        was: None,
        rename: vec![(name("BOOL"), name("flag"))],
        add: vec![Column::new(name("new"), ColumnType::Long)],
        index: Some(vec![name("flag")]),
        keep_ms: Some(None),
        writers: Some(Writers::Anyone),
        owner: Some(signer()),
        holders: None,
    });
    let delete = Verb::Delete(vec![vec![Value::Integer(900), Value::Text("é".to_owned())]]);
    let guarded = Payload {
        of: Some(TransactionId::ZERO),
        until_ms: Some(2_000),
        ..Payload::new(name("t"), Verb::Drop)
    };
    let verbs = [Verb::Put(vec![row()]), delete, alter, Verb::Sweep(vec![RowSuffix([1; 24])])];
    let payloads = verbs.map(|verb| Payload::new(name("t"), verb));
    let condition = Condition {
        name: name("t"),
        was: Some(Hash::ZERO),
        rows: vec![(row(), Some(Hash::ZERO)), (row(), None)],
    };
    let others = [guarded, Payload::new(name("u"), create())];
    payloads
        .iter()
        .chain(&others)
        .map(Payload::encode)
        .chain([condition.transaction().payload.to_vec()])
        .collect()
}

pub(super) fn valid_values() -> Vec<Vec<u8>> {
    let is_own = |address| ["t", "u"].iter().any(|container| name(container).prefix().covers(address));
    STATE.state().iter().filter(|&(address, _)| is_own(address)).map(|(_, value)| value.to_vec()).collect()
}

/// Creates a container with one column of each type. Each column is named after its type.
fn create() -> Verb {
    let kinds = ColumnType::ALL.into_iter().chain(["DECIMAL(18,2)".parse().expect("invalid type")]);
    let columns = kinds.map(|kind| Column::new(name(kind.name()), kind)).collect();
    let schema = TableSchema::new(columns, &[name("TIMESTAMP"), name("STRING")]).expect("invalid schema");
    Verb::Create(schema, TableOptions { keep_ms: Some(500), ..TableOptions::default() })
}

fn row() -> Row {
    use Value::{Blob, Bool, Double, Float, Integer, Null, Text};
    vec![
        Bool(true),
        Integer(-128),
        Null,
        Integer(70_000),
        Integer(i64::MIN),
        Float(0.1),
        Double(1e300),
        Text("é".to_owned()),
        Blob(vec![0, 255]),
        Integer(900),
        Text("-12.50".to_owned()),
    ]
}

fn name(text: &str) -> Identifier {
    text.parse().expect("the name should be valid")
}

fn signer() -> PublicKey {
    transaction(FAMILY, &[]).signer
}
