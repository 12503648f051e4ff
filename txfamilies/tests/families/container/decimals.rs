//! Exact numbers, and which numbers may be rounded to floats.

use ledger_types::setting::PROTOCOL;
use proptest::prelude::*;
use serde_json::json;
use txfamilies::container::{ColumnType, DecimalType};
use txfamilies::settings::propose;

use super::tables::{Tables, table};
use crate::apply;

fn under_protocol_3() -> Tables {
    let mut tables = Tables::empty();
    apply(&mut tables.context, 1, &propose(PROTOCOL, "3", "")).unwrap();
    tables.context.begin_block().unwrap();
    tables
}

fn column_of(kind: &str) -> Tables {
    let mut tables = under_protocol_3();
    tables.accepts("create", table(json!({"Columns": [["k", "LONG"], ["v", kind]]})));
    tables
}

#[test]
fn protocol_2_does_not_know_the_type() {
    let unknown = |name| {
        format!(
            "unknown type \"{name}\": use one of BOOL, BYTE, SHORT, INTEGER, LONG, FLOAT, DOUBLE, STRING, BLOB, \
             TIMESTAMP"
        )
    };
    for name in ["DECIMAL(12,2)", "DECIMAL"] {
        let columns = json!({"Columns": [["k", "LONG"], ["v", name]]});
        let message = format!("invalid payload: \"Columns\": item 2: {}", unknown(name));
        Tables::empty().rejects("create", table(columns), &message);
        let message = format!("invalid payload: \"Add\": item 1: {}", unknown(name));
        Tables::with(json!({})).rejects("alter", json!({"Add": [["w", name]]}), &message);
    }
}

#[test]
fn the_type_has_up_to_18_digits_and_is_no_key() {
    assert_eq!(
        column_of("decimal( 18, 18 )").definition().schema.columns()[1].kind.to_string(),
        "DECIMAL(18,18)"
    );
    for name in ["DECIMAL", "DECIMAL(5)", "DECIMAL(0,0)", "DECIMAL(19,2)", "DECIMAL(2,3)", "DECIMAL(2,-1)"] {
        let message = "invalid payload: \"Columns\": item 2: expected DECIMAL(p,s) with 1 to 18 digits, s of them \
                       after the point, such as DECIMAL(12,2)";
        under_protocol_3().rejects(
            "create",
            table(json!({"Columns": [["k", "LONG"], ["v", name]]})),
            message,
        );
    }
    let message = "invalid payload: column k is a DECIMAL(5,0), which cannot be part of a key";
    under_protocol_3().rejects("create", table(json!({"Columns": [["k", "DECIMAL(5,0)"]]})), message);
}

#[test]
fn a_decimal_is_stored_in_one_form() {
    for (kind, forms, stored) in [
        ("DECIMAL(5,2)", json!([12, "12", "+012.", "12.000"]), "12.00"),
        ("DECIMAL(5,2)", json!([0, "-0", "-.00"]), "0.00"),
        ("DECIMAL(5,2)", json!(["-.1"]), "-0.10"),
        ("DECIMAL(18,0)", json!([-999_999_999_999_999_999_i64]), "-999999999999999999"),
        ("DECIMAL(18,2)", json!(["9999999999999999.99"]), "9999999999999999.99"),
        ("DECIMAL(18,18)", json!([".999999999999999999"]), "0.999999999999999999"),
    ] {
        for value in forms.as_array().unwrap() {
            let mut tables = column_of(kind);
            tables.accepts("put", json!({"Rows": [[7, value]]}));
            assert_eq!(tables.rows(), json!([[7, stored]]), "{kind} {value}");
        }
    }
}

#[test]
fn a_decimal_is_never_rounded() {
    let mut tables = column_of("DECIMAL(5,2)");
    let mut rejects = |value, reason: &str| {
        tables.rejects("put", json!({"Rows": [[1, value]]}), &format!("row 1, v: {reason}"));
    };
    rejects(json!("1.005"), "\"1.005\" has too many decimals for a DECIMAL(5,2)");
    rejects(json!(1000), "\"1000\" is too large for a DECIMAL(5,2)");
    rejects(json!(i64::MIN), "\"-9223372036854775808\" is too large for a DECIMAL(5,2)");
    rejects(json!(1.5), "this floating-point number is not a DECIMAL(5,2): send text or an integer");
    for text in ["", ".", "-", "--1", "1e2", "1,5", " 1", "1.2.3", "NaN"] {
        rejects(json!(text), &format!("\"{text}\" is not a DECIMAL(5,2)"));
    }
}

#[test]
fn only_long_fractions_are_rounded_to_a_float() {
    use ColumnType::{Double, Float};
    for (kind, text) in [
        (Float, "250000.01"),
        (Float, "16777217"),
        (Float, "-16777217.000000"),
        (Float, "16777217.123456"),
        (Float, "1234567.89001"),
        (Float, "1.6777217E7"),
        (Float, "2.5000001e+5"),
        (Float, "1e-50"),
        (Double, "9007199254740993"),
        (Double, "99999999999999.99"),
    ] {
        assert!(kind.parse(text).unwrap_err().contains("would lose digits"), "{kind} {text}");
    }
    for (kind, text) in [
        (Float, "0.1"),
        (Float, "+1234.50"),
        (Float, "52.5200066"),
        (Float, "250000.015625"),
        (Float, "200000.123456"),
        (Float, "0.000e5"),
        (Float, "1.2345679e+08"),
        (Float, "1.23456789e-3"),
        (Float, "99999.99"),
        (Float, "1.23456789e20"),
        (Double, "3.14159265358979323846"),
        (Double, "9223372036854775808"),
        (Double, "9223372036854776000"),
    ] {
        assert!(kind.parse(text).is_ok(), "{kind} {text}");
    }
}

proptest! {
    #[test]
    fn units_survive_their_text(units in -999_999_999_999_999_999_i64..=999_999_999_999_999_999, scale in 0..=18_u8) {
        let kind = DecimalType::new(18, scale).unwrap();
        prop_assert_eq!(kind.units(&kind.text(units.into())), Ok(units));
    }
}
