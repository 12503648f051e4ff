//! A contract with a column of every type. These tests check `TestHost`. tests/it/applications/contracts/tutorial.rs makes this file
//! the `lib.rs` of a project, so that `dgt contract test` compares the node's tables with it.

use dgt_contract_sdk::dec::Amount;
use dgt_contract_sdk::{Column, Decimal, Host, Key, Result, Row, Table, contract};
use serde::{Deserialize, Serialize};

#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize, Column)]
enum State {
    #[default]
    Open,
    PaidOut,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize, Row)]
#[row(table = "things")]
#[serde(default)]
struct Thing {
    #[row(key)]
    id: String,
    #[row(key)]
    number: i64,
    flag: bool,
    #[row(type = "INTEGER")]
    count: u64,
    #[row(default = "EUR")]
    currency: String,
    #[row(default = 7)]
    level: u8,
    #[row(default)]
    state: State,
    #[row(index)]
    owner: Option<Key>,
    #[row(index)]
    r#type: Option<String>,
    #[row(type = "TIMESTAMP")]
    at: Option<u64>,
    small: Option<f32>,
    large: Option<f64>,
    price: Option<Amount>,
    debt: Option<Decimal<3>>,
    data: Option<Vec<u8>>,
}

#[derive(Row)]
#[row(table = "log", insert_only)]
struct Line {
    #[row(key)]
    number: u32,
    text: String,
}

const MEANS: Table<Vec<Option<f64>>> = Table::new(0);

#[derive(Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
enum Call {
    Put(#[cfg_attr(test, schemars(with = "String"))] Box<Thing>),
    Get(String, i64),
    Delete(String, i64),
    Log(u32, Option<String>),
    Mean(f64, f64),
    Row(f64, f64),
}

contract!(apply, tables = [Thing, Line]);

fn apply(host: &mut impl Host, call: Call) -> Result {
    match call {
        Call::Put(thing) => thing.put(host),
        Call::Get(id, number) => host.answer(&Thing::get(host, id, number)?),
        Call::Delete(id, number) => Thing::delete(host, id, number),
        Call::Log(number, Some(text)) => Line { number, text }.put(host),
        Call::Log(number, None) => Line::delete(host, number),
        Call::Mean(sum, count) => MEANS.set(host, "m", &vec![None, Some(sum / count)]),
        Call::Row(sum, count) => Thing { large: Some(sum / count), ..Thing::default() }.put(host),
    }
}

#[cfg(test)]
mod tests {
    use dgt_contract_sdk::container::Container;
    use dgt_contract_sdk::{Decimal, Receipt, Result, Row, TestHost, json};
    use serde::{Deserialize, Serialize};

    use super::{Line, MEANS, State, Thing, apply};

    /// The first version of the table.
    #[derive(Row)]
    #[row(table = "things")]
    struct OldThing {
        #[row(type = "INTEGER")]
        count: u64,
        #[row(key)]
        id: String,
        #[row(key)]
        number: i64,
        flag: bool,
        retired: Option<String>,
    }

    #[track_caller]
    fn send(host: &mut TestHost, call: impl Serialize) -> Result<Receipt> {
        host.send(&TestHost::key("signer"), call)
    }

    #[test]
    fn every_type_is_read_as_it_was_written() {
        let mut host = TestHost::new(apply);
        let thing = Thing {
            id: "äöü and a long text".into(),
            number: i64::MIN,
            flag: true,
            count: 70_000,
            state: State::PaidOut,
            owner: Some(TestHost::key("owner")),
            r#type: Some(String::new()),
            at: Some(1 << 40),
            small: Some(0.1),
            large: Some(121.488_866_666_666_67),
            price: Some("10.5".parse().unwrap()),
            debt: Some(-Decimal { units: 5_000 }),
            data: Some(vec![0, 255]),
            ..Thing::default()
        };
        for thing in [thing, Thing::default()] {
            let key = (&thing.id, thing.number);
            send(&mut host, json!({"put": thing})).unwrap();
            assert_eq!(send(&mut host, json!({"get": key})).unwrap().answer::<Thing>(), thing);
            send(&mut host, json!({"delete": key})).unwrap();
            assert_eq!(send(&mut host, json!({"get": key})).unwrap().answer::<Option<Thing>>(), None);
        }
    }

    #[test]
    fn what_a_node_refuses_is_refused() {
        let mut host = TestHost::new(apply);
        send(&mut host, json!({"log": [1, "first"]})).unwrap();
        send(&mut host, json!({"log": [1, "first"]})).unwrap();
        for (call, words) in [
            (
                json!({"put": {"count": 3_000_000_000_u64}}),
                "table things, count: 3000000000 is not an INTEGER",
            ),
            (json!({"put": {"count": u64::MAX}}), "too large for a column"),
            (json!({"put": {"at": 1_u64 << 60}}), "table things, at: "),
            (json!({"put": {"price": "0.001"}}), "table things, price: "),
            (json!({"put": {"price": "10000000000000000"}}), "is too large"),
            (json!({"put": {"id": "a\0"}}), "table things, id: a STRING cannot contain NUL"),
            (json!({"get": ["a\0", 0]}), "table things, id: a STRING cannot contain NUL"),
            (json!({"get": ["a".repeat(1_017), 0]}), "a key can have at most 1024 bytes"),
            (json!({"put": {"type": "a".repeat(1_025)}}), "an indexed value"),
            (json!({"put": {"currency": "a".repeat(66_000)}}), "a row can have at most"),
            (json!({"row": [0, 0]}), "table things, large: "),
            (json!({"mean": [1, 0]}), "NaN and infinity cannot be stored"),
            (json!({"log": [1, "second"]}), "log is insert-only"),
            (json!({"log": [1, null]}), "its rows cannot be deleted"),
        ] {
            let error = send(&mut host, call).unwrap_err();
            assert!(error.message().contains(words), "{error}");
        }
        assert!(Line { number: 1, text: "third".into() }.put(&mut host).is_err());
    }

    #[test]
    fn old_rows_get_the_defaults_and_unknown_columns_keep_their_values() {
        let mut host = TestHost::new(apply);
        let old = OldThing { id: "a".into(), number: 1, flag: true, count: 5, retired: Some("kept".into()) };
        old.put(&mut host).unwrap();
        let thing: Thing = send(&mut host, json!({"get": ["a", 1]})).unwrap().answer();
        assert_eq!((thing.count, &thing.currency[..], thing.level, thing.state), (5, "EUR", 7, State::Open));

        send(&mut host, json!({"put": Thing { level: 9, ..thing }})).unwrap();
        let old = OldThing::get(&host, "a", 1).unwrap().unwrap();
        assert_eq!(old.retired.as_deref(), Some("kept"));
        OldThing { count: 6, ..old }.put(&mut host).unwrap();
        let thing: Thing = send(&mut host, json!({"get": ["a", 1]})).unwrap().answer();
        assert_eq!((thing.count, thing.level), (6, 9));
    }

    #[test]
    fn a_value_from_before_its_index_can_stay() {
        #[derive(Row)]
        #[row(table = "things")]
        struct Unindexed {
            #[row(key)]
            id: String,
            #[row(key)]
            number: i64,
            flag: bool,
            #[row(type = "INTEGER")]
            count: u64,
            #[row(name = "type")]
            kind: Option<String>,
        }
        let (mut host, kind) = (TestHost::new(apply), Some("a".repeat(1_025)));
        Unindexed { id: String::new(), number: 0, flag: false, count: 0, kind: kind.clone() }
            .put(&mut host)
            .unwrap();
        send(&mut host, json!({"put": {"type": kind, "count": 1}})).unwrap();
        let error = send(&mut host, json!({"put": {"type": "b".repeat(1_025)}})).unwrap_err();
        assert!(error.message().contains("an indexed value"), "{error}");
    }

    #[test]
    fn a_table_that_cannot_be_extended_rejects_the_call() {
        #[derive(Row)]
        #[row(table = "log", insert_only)]
        struct OldLine {
            #[row(key)]
            number: u32,
        }
        let mut host = TestHost::new(apply);
        OldLine { number: 1 }.put(&mut host).unwrap();
        let error = send(&mut host, json!({"log": [2, ""]})).unwrap_err();
        assert_eq!(error, "table log: the new column text must allow NULL, since older rows lack it");
    }

    #[test]
    fn a_container_is_prepared_checked_and_adopted() {
        #[derive(Debug, Deserialize)]
        struct Stock {
            count: i32,
            #[serde(default)]
            currency: String,
        }
        let mut host = TestHost::new(apply);
        let columns = [
            ("id", "STRING"),
            ("number", "LONG"),
            ("count", "INTEGER"),
            ("flag", "BOOL"),
            ("currency", "STRING"),
        ];
        host.add_container("things", &columns, &["id", "number"]);
        let things = Container::open(&host, "things").unwrap();
        things.put(&mut host, &json!({"id": "a", "number": 1, "count": -5})).unwrap();
        things.put(&mut host, &json!({"id": "a", "number": 2, "flag": true})).unwrap();
        let stock: Stock = things.get(&host, ("a", 1)).unwrap().unwrap();
        assert_eq!((stock.count, &stock.currency[..]), (-5, ""));
        let error = things.get::<Stock>(&host, ("a", 2)).unwrap_err();
        assert_eq!(error, "Invalid row in things: missing field `count`, at the key a, 2");
        let error = things.get::<Thing>(&host, ("a", 1)).unwrap_err();
        assert!(error.message().starts_with("Invalid row in things: column count: invalid value"), "{error}");
        let error = send(&mut host, json!({"get": ["a", 1]})).unwrap_err();
        assert_eq!(error, "Invalid row in things: column flag is NULL, at the key a, 1");
    }

    #[test]
    #[should_panic = "row 1, count: 3000000000 is not an INTEGER"]
    fn a_container_checks_types() {
        let mut host = TestHost::new(apply);
        host.add_container("counts", &[("id", "STRING"), ("count", "INTEGER")], &["id"]);
        let row = json!({"id": "a", "count": 3_000_000_000_u64});
        Container::open(&host, "counts").unwrap().put(&mut host, &row).unwrap();
    }

    #[test]
    fn a_float_arrives_unchanged() {
        let mut host = TestHost::new(apply);
        host.send_bytes(&TestHost::key("signer"), br#"{"mean":[121.48886666666667,1]}"#).unwrap();
        assert_eq!(MEANS.get(&host, "m"), Ok(Some(vec![None, Some(121.488_866_666_666_67)])));
    }

    #[test]
    fn a_decimal_is_exact_or_refused() {
        for text in ["", "-", ".", "--1", "1e3", "1,5", "0.001", "92233720368547758.08"] {
            assert!(text.parse::<Decimal<2>>().is_err(), "{text}");
        }
        let [debt, payment] = ["-5.00", "4.5"].map(|text| text.parse::<Decimal<2>>().unwrap());
        assert_eq!([debt + payment, payment - debt].map(String::from), ["-0.50", "9.50"]);
    }
}
