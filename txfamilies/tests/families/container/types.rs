//! The values that each column type accepts, and how they are stored and formatted as text.

use data_encoding::HEXLOWER;
use proptest::prelude::*;
use serde_json::json;
use txfamilies::container::{ColumnType, StoredRow, TimeError, Value, WrittenTime, timestamp};

use super::tables::Tables;

fn column_of(kind: &str) -> Tables {
    Tables::with(json!({"Columns": [["k", "LONG"], ["v", kind]]}))
}

#[test]
fn a_value_is_stored_in_one_form() {
    for (kind, forms, stored) in [
        ("BOOL", json!([true]), "f5"),
        ("BYTE", json!([1, "#1b0000000000000001"]), "01"),
        ("LONG", json!([i64::MIN]), "3b7fffffffffffffff"),
        ("LONG", json!([i64::MAX]), "1b7fffffffffffffff"),
        ("FLOAT", json!([2, 2.0, "#f94000", "#fa40000000"]), "fa40000000"),
        ("FLOAT", json!([0, -0.0, "#f98000"]), "fa00000000"),
        ("FLOAT", json!([f64::from(f32::MAX)]), "fa7f7fffff"),
        ("DOUBLE", json!([2, 2.0, "#f94000", "#fa40000000"]), "fb4000000000000000"),
        ("DOUBLE", json!([-0.0]), "fb0000000000000000"),
        ("DOUBLE", json!([i64::MIN]), "fbc3e0000000000000"),
        ("STRING", json!(["ab", "#7f61616162ff"]), "626162"),
        ("BLOB", json!(["#4200ff", "#5f410041ffff"]), "4200ff"),
    ] {
        for value in forms.as_array().unwrap() {
            let mut tables = column_of(kind);
            tables.accepts("put", json!({"Rows": [[7, value]]}));
            let found = HEXLOWER.encode(&tables.context.state()[&tables.addresses()[0]]);
            assert_eq!(found, format!("830007{stored}"), "{kind} {value}");
        }
    }
}

#[test]
fn integers_and_timestamps_have_ranges() {
    for (article, kind, low, high) in [
        ("a", "BYTE", -128_i64, 127),
        ("a", "SHORT", -32_768, 32_767),
        ("an", "INTEGER", -2_147_483_648, 2_147_483_647),
        ("a", "TIMESTAMP", -62_135_596_800_000, 253_402_300_799_999_i64),
    ] {
        let mut tables = column_of(kind);
        tables.accepts("put", json!({"Rows": [[1, low], [2, high]]}));
        for beyond in [low - 1, high + 1] {
            tables.rejects(
                "put",
                json!({"Rows": [[1, beyond]]}),
                &format!("row 1, v: {beyond} is not {article} {kind}"),
            );
        }
    }
    for beyond in ["#1b8000000000000000", "#3b8000000000000000"] {
        let message = "invalid payload: \"Rows\": item 1: item 2: expected a signed 64-bit integer";
        column_of("LONG").rejects("put", json!({"Rows": [[1, beyond]]}), message);
    }
}

#[test]
fn nothing_is_rounded_or_converted_from_another_type() {
    let inexact = |kind| format!("this floating-point number has no exact, finite value as a {kind}");
    for (kind, values, reason) in [
        ("BOOL", json!([1]), "1 is not a BOOL"),
        ("BYTE", json!([true]), "true is not a BYTE"),
        ("LONG", json!([1.0]), "this floating-point number is not a LONG"),
        ("FLOAT", json!([16_777_217]), "16777217 has no exact, finite value as a FLOAT"),
        ("FLOAT", json!([0.1, 1e39, 1e-50, "#fa7f800000"]), &inexact("FLOAT")),
        ("DOUBLE", json!([i64::MAX]), "9223372036854775807 has no exact, finite value as a DOUBLE"),
        ("DOUBLE", json!(["#f97e00", "#f9fc00", "#fb7ff8000000000000"]), &inexact("DOUBLE")),
        ("DOUBLE", json!(["abc"]), "\"abc\" is not a DOUBLE"),
        ("STRING", json!(["a\0"]), "a STRING cannot contain NUL"),
        ("STRING", json!(["#4161"]), "a byte string is not a STRING"),
        ("BLOB", json!(["é".repeat(65)]), &format!("\"{}...\" is not a BLOB", r"\u{e9}".repeat(64))),
        ("TIMESTAMP", json!(["2024-01-01"]), "\"2024-01-01\" is not a TIMESTAMP"),
    ] {
        for value in values.as_array().unwrap() {
            column_of(kind).rejects("put", json!({"Rows": [[1, value]]}), &format!("row 1, v: {reason}"));
        }
    }
}

#[test]
fn every_half_float_has_the_value_that_ieee_754_defines() {
    for half in 0..=u16::MAX {
        let exponent = half >> 10 & 31;
        let fraction = f64::from(half & 1023);
        let units =
            if exponent == 0 { 2.0 * fraction } else { (1024.0 + fraction) * f64::from(1_u32 << exponent) };
        let number = if half >> 15 == 1 { -units } else { units } / f64::from(1 << 25);
        let [high, low] = half.to_be_bytes();
        let decoded = StoredRow::decode(&[0x82, 0, 0xf9, high, low]).unwrap().values.remove(0);
        assert_eq!(
            ColumnType::Double.accept(decoded).ok(),
            (exponent < 31).then_some(Value::Double(number)),
            "{half:04x}"
        );
    }
}

/// Checking 400 years is enough, because the calendar then repeats.
#[test]
fn dates_agree_with_counting_days() {
    for (first_year, mut ms) in [(1, -62_135_596_800_000), (1970, 0)] {
        for year in first_year..=first_year + 400 {
            let february = 28 + u8::from(year % 4 == 0 && (year % 100 != 0 || year % 400 == 0));
            for (month, days) in (1..).zip([31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31]) {
                let date = |day: u8| format!("{year:04}-{month:02}-{day:02}");
                assert_eq!((timestamp::parse(&date(1)), timestamp::parse(&date(days + 1))), (Some(ms), None));
                assert_eq!(timestamp::format(ms), date(1) + "T00:00:00.000Z");
                ms += i64::from(days) * 86_400_000;
                assert_eq!(timestamp::format(ms - 1), date(days) + "T23:59:59.999Z");
            }
        }
    }
    assert_eq!(timestamp::format(253_402_300_799_999), "9999-12-31T23:59:59.999Z");
}

#[test]
fn times_are_read_in_the_forms_of_iso_8601() {
    for (time, ms) in [
        ("", 0),
        (" 00:01", 60_000),
        ("t00:00:01.5z", 1_500),
        ("T00:00:00.012000Z", 12),
        ("T05:30+05:30", 0),
        ("T05:30+0530", 0),
        ("T00:00-01", 3_600_000),
    ] {
        assert_eq!(timestamp::parse(&format!("2024-01-01{time}")), Some(1_704_067_200_000 + ms), "{time}");
    }
    for time in
        ["T", "Z", "T24:00", "T00:60", "T23:59:60", "T00:00:00.", "T00:00:00.0001", "T00:00+01:", "T00:00Z "]
    {
        assert_eq!(timestamp::parse(&format!("2024-01-01{time}")), None, "{time}");
    }
    for text in ["", "2024-1-1", "2024-13-01", "0000-12-31", "0001-01-01T00:00+01", "9999-12-31T23:59-01"] {
        assert_eq!(timestamp::parse(text), None, "{text}");
    }
}

#[test]
fn a_written_time_is_truncated_towards_the_past() {
    for (text, ms, is_finer, lacks_offset) in [
        ("1970-01-01", 0, false, false),
        ("1970-01-01 00:00:01.5", 1_500, false, true),
        ("1970-01-01T00:00:00.012000000Z", 12, false, false),
        ("1970-01-01T01:00:00,012999999+01:00", 12, true, false),
        ("1970-01-01T01:00+01:00[Europe/Berlin]", 0, false, false),
        ("1969-12-31T23:59:59.9999Z[Etc/GMT-0]", -1, true, false),
        ("9999-12-31T23:59:59.9999999Z", *timestamp::RANGE.end(), true, false),
    ] {
        assert_eq!(text.parse(), Ok(WrittenTime { ms, is_finer, lacks_offset }), "{text}");
    }
    for rest in ["[UTC]", "T00:00[Etc/GMT-1]", "T00:00Z[UTC", "T00:00.5Z", "T00:00:00.Z", "T00:00:00.1234x"] {
        assert_eq!(format!("1970-01-01{rest}").parse::<WrittenTime>(), Err(TimeError::Invalid), "{rest}");
    }
}

proptest! {
    #[test]
    fn the_text_of_a_value_is_parsed_to_the_same_value(ms in timestamp::RANGE, float: f32, double: f64, blob: Vec<u8>) {
        for (kind, value) in [
            (ColumnType::Timestamp, Value::Integer(ms)),
            (ColumnType::Float, Value::Float(float)),
            (ColumnType::Double, Value::Double(double)),
            (ColumnType::Blob, Value::Blob(blob)),
        ] {
            prop_assert_eq!(kind.parse(&kind.to_text(&value).unwrap()), Ok(value));
        }
    }
}
