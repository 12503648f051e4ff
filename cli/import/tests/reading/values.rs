//! Tests that numbers, times and other values are either read correctly or refused.

use import::{CsvOptions, TimeOptions};
use txfamilies::container::ColumnType::{self, Blob, Bool, Byte, Double, Float, Long, Timestamp};

use crate::{assert_says, read};

/// Splits `cells` at `&`, and reads the parts as the cells of one column. Returns the first cell's value or error.
pub(crate) fn first(kind: ColumnType, cells: &str, options: &CsvOptions) -> String {
    let rows = read(kind, format!("id;the_value\n1;{}", cells.replace('&', "\n1;")), options);
    rows.lines().next().unwrap().trim_start_matches("1|").to_owned()
}

#[test]
fn the_column_decides_how_a_cell_is_read() {
    for (kind, cells, value) in [
        (Double, "1.234&0,5", "1234.0"),
        (Double, "1.234&0.125", "1.234"),
        (Double, "1,234&1,000,000", "1234.0"),
        (Double, "1,234&1234,567", "1.234"),
        (Double, "\u{2212}1\u{a0}234,5", "-1234.5"),
        (Double, "1'234.5", "1234.5"),
        (Double, "1,234E+03", "1234.0"),
        (Double, " -.5 ", "-0.5"),
        (Long, "9.223.372.036.854.775.807,00", "9223372036854775807"),
        (Bool, "WAHR", "true"),
        (Bool, "0", "false"),
        (Float, "-12345679000.0", "-12345679000.0"),
        (Float, "4294967296", "4294967300.0"),
        (Float, "0.00E+00", "0.0"),
        (Blob, "\\x00FF", "00ff"),
        (Timestamp, "01/02/2024&13/02/2024", "2024-02-01T00:00:00.000Z"),
        (Timestamp, "1/2/2024 12:05 AM&2/13/2024", "2024-01-02T00:05:00.000Z"),
        (Timestamp, "3/3/2024 12:05:06\u{202f}pm", "2024-03-03T12:05:06.000Z"),
        (Timestamp, "Oct 2, 2024, 2:05 PM UTC", "2024-10-02T14:05:00.000Z"),
        (Timestamp, "02-Oct-2024", "2024-10-02T00:00:00.000Z"),
        (Timestamp, "2024/1/2 3:04:05,250000 +0100", "2024-01-02T02:04:05.250Z"),
    ] {
        assert_eq!(first(kind, cells, &CsvOptions::default()), value, "{cells}");
    }
}

#[test]
fn nothing_is_guessed_or_rounded() {
    for (kind, cells, words) in [
        (Double, "1.234&5", "\"1.234\" in line 2 can be read in two ways, as 1.234 or 1234; add --decimal"),
        (Long, "1,000", "--decimal"),
        (Long, "1.000&2.5", "two ways"),
        (Double, "9007199254740993", "lose digits"),
        (Float, "16777217", "lose digits"),
        (Float, "1e-60", "lose digits"),
        (Double, "1.5&2,5", "line 3 use different formats"),
        (Double, "1.23.4", "line 2, the_value: \"1.23.4\" is not a valid DOUBLE"),
        (Double, "NaN", "is not"),
        (Double, "1e999", "is not"),
        (Long, "1,5", "is not"),
        (Long, "1.23457E+15", "is not"),
        (Byte, "128", "is not a BYTE"),
        (Timestamp, "01.02.2024", "add --dates dmy or --dates mdy"),
        (Timestamp, "13/1/2024&1/13/2024", "different formats"),
        (Timestamp, "31.12.24", "two-digit year; add --dates"),
        (Timestamp, "29.02.2023", "is not"),
        (Timestamp, "45657", "is not"),
        (Timestamp, "2024-01-01 13:00 PM", "is not"),
        (Timestamp, "2024-01-01 13:00 CST", "is not"),
        (Timestamp, "2024-01-01T00:00:00.0001Z", "--truncate-times"),
    ] {
        assert_says(&first(kind, cells, &CsvOptions::default()), words);
    }
}

#[test]
fn between_commas_only_a_point_is_certain() {
    assert_says(&read(Double, "id\n2.000", &CsvOptions::default()), "--decimal");
    assert_eq!(read(Double, "id,the_value\n1,1.234", &CsvOptions::default()), "1|1.234");
    assert_says(&read(Double, "id,the_value\n1,\"1,234\"", &CsvOptions::default()), "--decimal");
}

#[test]
fn options_answer_the_questions() {
    let times =
        TimeOptions { order: "dmy".parse().ok(), zone: "Europe/Berlin".parse().ok(), truncates: true };
    let mut options = CsvOptions { times, decimal: ",".parse().ok(), ..CsvOptions::default() };
    for (kind, cell, words) in [
        (Double, "1.234", "1234.0"),
        (Double, "1.5", "is not"),
        (Timestamp, "01.07.24 12:00:00.1239", "2024-07-01T10:00:00.123Z"),
        (Timestamp, "02.01.69", "1969-01-01T23:00:00.000Z"),
        (Timestamp, "31.12.9999", "9999-12-30T23:00:00.000Z"),
        (Timestamp, "31.03.2024 02:30", "does not exist"),
        (Timestamp, "27.10.2024 02:30", "occurs twice"),
        (Timestamp, "27.10.2024 02:30+01:00", "2024-10-27T01:30:00.000Z"),
    ] {
        assert_says(&first(kind, cell, &options), words);
    }
    options.times.zone = "-05:00".parse().ok();
    assert_eq!(first(Timestamp, "2024-01-01", &options), "2024-01-01T05:00:00.000Z");
    options.constants.push(("the_value".parse().unwrap(), "2.1.2024".into()));
    assert_eq!(read(Timestamp, "id\n1", &options), "1|2024-01-02T05:00:00.000Z");
}
