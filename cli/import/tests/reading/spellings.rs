//! Amounts and times as people save them, and how a file decides between two readings.

use import::{CsvOptions, TimeOptions};
use txfamilies::container::ColumnType::{Double, Long, Timestamp};

use crate::values::first;
use crate::{assert_says, into, read};

fn plain(columns: &str, file: &str) -> String {
    into(columns, file, &CsvOptions::default())
}

fn with_dates(order: &str) -> CsvOptions {
    let times =
        TimeOptions { order: order.parse().ok(), zone: "Europe/Berlin".parse().ok(), truncates: false };
    CsvOptions { times, ..CsvOptions::default() }
}

#[test]
fn amounts_are_exact_in_every_spelling() {
    let amount = |cell| first("DECIMAL(18,2)".parse().unwrap(), cell, &CsvOptions::default());
    for cell in [
        "-1234.5",
        "-1,234.50",
        "-1.234,50",
        "\u{2013}1\u{2009}234,50",
        "CHF -1\u{2019}234.50",
        "1.234,50-",
        "(1,234.50)",
        "($1,234.50)",
        "$ (1,234.50)",
        "-$1,234.50",
        "-1 234,50\u{a0}€",
        "1.234,50- EUR",
        "-1.2345E+03",
        "－１２３４．５",
    ] {
        assert_eq!(amount(cell), "-1234.50", "{cell}");
    }
    for (cell, value) in [
        ("12,-", "12.00"),
        ("Fr. 12.\u{2013}", "12.00"),
        ("Rs.5", "5.00"),
        ("₹12,34,567.89", "1234567.89"),
        ("9999999999999999.99", "9999999999999999.99"),
    ] {
        assert_eq!(amount(cell), value, "{cell}");
    }
    for (cells, words) in [
        ("0.125", "too many decimals"),
        ("1.23457E+15", "may have cut digits off the number"),
        ("1e2147483647", "exact enough"),
        ("5 €&$6", "different currencies"),
        ("N/A", "add --null 'N/A'"),
    ] {
        assert_says(&amount(cells), words);
    }
    for cell in ["5%", "(-5)", "-5-", "(5", "5 CR", "INV 5", "EUR-2024", "1 23", "1,2,3", "$5 €", "5²"] {
        assert_says(&amount(cell), "is not a valid DECIMAL(18,2)");
    }
}

#[test]
fn times_are_read_in_every_spelling() {
    for cell in [
        "5. März 2024 14:05 Uhr",
        "Tue, 05 Mar 2024 15:05:00 GMT+0100",
        "Tuesday, March 5th, 2024 at 2:05 p.m.",
        "5 de marzo de 2024 14:05",
        "5\u{a0}mars\u{a0}2024 14:05",
        "2024年3月5日 14:05",
        "20240305T140500Z",
    ] {
        assert_eq!(first(Timestamp, cell, &CsvOptions::default()), "2024-03-05T14:05:00.000Z", "{cell}");
    }
    assert_says(&first(Timestamp, "5 jui 2024", &CsvOptions::default()), "is not");
}

#[test]
fn a_time_that_is_one_number_needs_its_flag() {
    for (cell, order, time) in [
        ("1706659200000", "epoch-ms", "2024-01-31T00:00:00.000Z"),
        ("1706659200.25", "epoch-s", "2024-01-31T00:00:00.250Z"),
        ("-1.5", "epoch-s", "1969-12-31T23:59:58.500Z"),
        ("20240131", "ymd", "2024-01-30T23:00:00.000Z"),
        ("20240131140500", "ymd", "2024-01-31T13:05:00.000Z"),
        ("01022024", "dmy", "2024-01-31T23:00:00.000Z"),
        ("45322,73611", "excel", "2024-01-31T16:40:00.000Z"),
    ] {
        assert_says(&first(Timestamp, cell, &CsvOptions::default()), "add --dates ymd for 20241231");
        assert_eq!(first(Timestamp, cell, &with_dates(order)), time, "{cell}");
    }
    assert_says(&first(Timestamp, "1706659200000", &with_dates("epoch-s")), "check the unit");
    for (cell, order) in [("20240131", "epoch-s"), ("1706659200", "epoch-ms"), ("20100201", "dmy")] {
        assert_says(&first(Timestamp, cell, &with_dates(order)), "add --notation");
    }
    assert_says(&first(Timestamp, "1706659200.0001", &with_dates("epoch-s")), "--truncate-times");
}

#[test]
fn columns_that_disagree_stop_the_import() {
    let german = "id,qty,price\n1,1.200,\"3,50\"\n2,12.000,\"4,25\"";
    for columns in ["id LONG; qty DOUBLE; price DOUBLE", "id LONG; qty INTEGER; price DOUBLE"] {
        assert_says(
            &plain(columns, german),
            "\"3,50\" in line 2, in another column, has a decimal comma; add --decimal",
        );
    }
    let ignoring = CsvOptions { ignores_others: true, ..CsvOptions::default() };
    assert_says(&into("id LONG; qty DOUBLE", german, &ignoring), "add --decimal");
    assert_says(&read(Long, "id,the_value\n1,12.000", &CsvOptions::default()), "add --decimal");

    let (columns, file) = ("id LONG; a TIMESTAMP; b TIMESTAMP", "id,a,b\n1,1/2/2024,1/13/2024\n2,13/2/2024,");
    assert_says(&plain(columns, file), "the columns disagree");
    let notations = vec![("a".parse().unwrap(), "dmy".parse().unwrap())];
    let rows = into(columns, file, &CsvOptions { notations, ..CsvOptions::default() });
    assert_says(&rows, "1|2024-02-01T00:00:00.000Z|2024-01-13T00:00:00.000Z");
    assert_says(&plain("id LONG; a DOUBLE; b DOUBLE", "id;a;b\n1;2.5;3,5"), "1|2.5|3.5");
}

#[test]
fn one_cell_does_not_decide_an_unusual_reading() {
    for (kind, file) in [
        (Double, "id;the_value\n1;1,200\n2;3,400\n3;15,000\n4;2.5"),
        (Double, "id;the_value\n1;1.200\n4;2.5"),
        (Double, "id,the_value\n1,1.200\n2,3.400\n4,\"2,5\""),
        (Double, "id\tthe_value\n1\t1,200\n2\t3,400\n4\t2.5"),
        (Timestamp, "id;the_value\n1;01.02.2024\n2;01.03.2024\n3;01.04.2024\n4;01.13.2024"),
        (Timestamp, "id,the_value\n1,01/02/2024\n2,01/03/2024\n4,01/13/2024"),
    ] {
        assert_says(&read(kind, file, &CsvOptions::default()), "may be mistyped; add --d");
    }
    for (cells, day) in
        [("02/01/2024&03/02/2024&15/04/2024", "2024-01-02"), ("2/1/2024&3/2/2024&4/15/2024", "2024-02-01")]
    {
        let file = format!("id,the_value\n1,{}", cells.replace('&', "\n1,"));
        assert!(read(Timestamp, file, &CsvOptions::default()).starts_with(&format!("1|{day}")), "{cells}");
    }
}

#[test]
fn a_note_names_the_line_that_decided() {
    assert_eq!(
        plain("id LONG; qty LONG; price DOUBLE", "id;qty;price\n1;1.200;3\n2;5;4,25"),
        "note: column qty: reading a decimal comma, as \"4,25\" in line 3 shows\n\
         note: column price: reading a decimal comma, as \"4,25\" in line 3 shows\n\
         1|1200|3.0\n2|5|4.25"
    );
}

#[test]
fn the_order_of_lines_decides_the_repeated_hour() {
    let options = CsvOptions { times_in_order: true, ..with_dates("dmy") };
    let utc = |lines: &str| {
        let file: String = lines.split(' ').map(|line| format!("\n27.10.2024 {line}")).collect();
        let rows = into("ts TIMESTAMP key; meter STRING key", &format!("ts;meter{file}"), &options);
        rows.lines()
            .map(|row| row.get(11..16).filter(|_| row.starts_with("2024")).unwrap_or("?"))
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(utc("01:00;a 02:00;a 02:00;a 03:00;a"), "23:00 00:00 01:00 02:00");
    assert_eq!(utc("03:00;a 02:00;a 02:00;a 01:00;a"), "02:00 01:00 00:00 23:00");
    assert_eq!(utc("02:10;a 02:50;a 02:05;a 02:55;a"), "00:10 00:50 01:05 01:55");
    assert_eq!(utc("02:00;a 02:00;b 02:00;a 02:00;b"), "00:00 00:00 01:00 01:00");
    assert_eq!(utc("02:10;a 02:10;a 02:30;a"), "? ? ?");
    assert_eq!(utc("01:00;a 02:00;a 03:00;a"), "23:00 ? 02:00");
    assert_eq!(utc("02:00;a 02:00;a 02:30;a 02:30;a"), "? ? ? ?");
    assert_says(&first(Timestamp, "27.10.2024 02:00", &with_dates("dmy")), "add --times-in-order");
}

#[test]
fn the_other_cells_show_that_a_comma_separates_thousands() {
    for (cells, values) in [
        (["\"19,582\"", "845", "\"1,200\""], ["19582.0", "845.0", "1200.0"]),
        (["\"19,582\"", "12.50", "7"], ["19582.0", "12.5", "7.0"]),
        (["\"19,582\"", "\"1,234,567\"", "7"], ["19582.0", "1234567.0", "7.0"]),
        (["\"$19,582\"", "$7", "$8"], ["19582.0", "7.0", "8.0"]),
    ] {
        let file = format!("id,the_value\n1,{}", cells.join("\n1,"));
        assert_eq!(read(Double, file, &CsvOptions::default()), format!("1|{}", values.join("\n1|")));
    }
}

#[test]
fn a_short_year_beside_the_name_of_a_month_needs_no_flag_unless_its_century_is_open() {
    let day = |cell| first(Timestamp, cell, &CsvOptions::default());
    assert_eq!(day("26-May-11"), "2011-05-26T00:00:00.000Z");
    assert_eq!(day("3-Dec-99"), "1999-12-03T00:00:00.000Z");
    assert_says(&day("26-May-45"), "may be in either century");
}
