//! What a number format makes of a cell.

use import::{CellReading, CsvOptions};
use proptest::prelude::{ProptestConfig, prop, proptest};
use rust_xlsxwriter::Format;

use crate::workbooks::{edited, paid, payment_sheet, read_as, saved, sheet, with_number};
use crate::{assert_says, created, into, read};

const ACCOUNTING: &str = r#"_("$"* #,##0.00_);_("$"* \(#,##0.00\);_("$"* "-"??_);_(@_)"#;

fn column(cells: &[(f64, &str)]) -> Vec<u8> {
    let mut sheet = sheet(cells.len() as u32);
    for (row, (number, format)) in (3..).zip(cells) {
        sheet.write_number_with_format(row, 1, *number, &Format::new().set_num_format(*format)).unwrap();
    }
    saved([sheet])
}

/// The type that `--create` gives the column of values, and the values in it.
fn inferred(file: &[u8]) -> String {
    created(file, &CsvOptions::default()).map_or_else(
        |error| error,
        |columns| {
            let kind = columns.rsplit(' ').next().unwrap();
            let rows = read_as(kind, file);
            let values = rows.lines().map(|row| row.split_once('|').map_or(row, |(_, value)| value));
            format!("{kind} {}", values.collect::<Vec<_>>().join("|"))
        },
    )
}

#[track_caller]
fn assert_means(format: &str, numbers: &[f64], expected: &str) {
    let cells: Vec<_> = numbers.iter().map(|number| (*number, format)).collect();
    assert_eq!(inferred(&column(&cells)), expected, "{format}");
}

#[test]
fn a_column_with_several_currencies_or_units_is_refused() {
    let mixed =
        column(&[(100.0, "[$€-407]#,##0.00"), (100.0, "[$$-409]#,##0.00"), (-100.0, "[$¥-411]#,##0")]);
    let numbers = |file: &[u8]| into("id LONG; the_value DOUBLE", file, &CsvOptions::default());
    let refusal =
        r#"column the_value: "100.00 €" in line 4 and "100.00 $" in line 5 have different currencies"#;
    assert!(numbers(&mixed).starts_with(refusal), "{}", numbers(&mixed));
    assert_says(&inferred(&mixed), "have different currencies");
    assert_eq!(read_as("STRING", &mixed), "1|€100.00\n2|$100.00\n3|-¥100");
    for (one, other) in [
        (ACCOUNTING, r#"#,##0.00\ "zł""#),
        ("[$KES] 0", "[$₸-43F]0"),
        ("0.00 USD", "0.00 EUR"),
        (r#"0,"k€""#, r#"0,"k$""#),
        (r#"0.0 "kg""#, r#"General" lb""#),
        ("0%", r#"0"%""#),
    ] {
        assert_says(&numbers(&column(&[(5.0, one), (5.0, other)])), "have different");
    }
    let euros = column(&[(5.0, "[$€-407]0"), (6.0, r#"0.00\ "EUR""#), (7.0, "General")]);
    let rows = into("id LONG; the_value LONG", &euros, &CsvOptions::default());
    assert_says(&rows, "the currency € is not stored");
    assert!(rows.ends_with("\n1|5\n2|6\n3|7"), "{rows}");
    assert_means("[$¥-411]#,##0", &[1e10], "DECIMAL(18,2) 10000000000.00");
}

#[test]
fn a_row_that_names_its_currency_loses_nothing() {
    let statement = |rows: &str| {
        into("id LONG; ccy STRING; amount LONG", &format!("id,ccy,amount\n{rows}"), &CsvOptions::default())
    };
    assert_eq!(statement("1,USD,$5\n2,eur,6 €"), "1|USD|5\n2|eur|6");
    assert_says(&statement("1,USD,$5\n2,USD,6 €"), "have different currencies");
    assert_says(&statement("1,,$5\n2,,6 USD"), "have different currencies");
    assert!(statement("1,,5 €\n2,,EUR 6").ends_with("the currency € is not stored\n1|NULL|5\n2|NULL|6"));
}

#[test]
fn the_plain_reading_keeps_words_only_around_zeros() {
    let mut options = CsvOptions::default();
    options.workbook.cells = Some(CellReading::Plain);
    let formats = [r#""INV-"0"#, r#""A-"000"#, "#00", r#"0.0 "kg""#, "(0)", r#"[=7]"open";0"#, "hh:mm"];
    assert_eq!(
        read("STRING".parse().unwrap(), column(&formats.map(|format| (7.0, format))), &options),
        "1|7\n2|A-007\n3|7\n4|7.0\n5|7\n6|7\n7|1900-01-07"
    );
}

#[test]
fn the_plain_reading_ignores_built_in_currency_formats() {
    let mut sheet = sheet(4);
    for (row, id) in (3..).zip(5..=8) {
        sheet.write_number_with_format(row, 1, 12.5, &Format::new().set_num_format_index(id)).unwrap();
    }
    let mut options = CsvOptions::default();
    options.workbook.cells = Some(CellReading::Plain);
    assert_eq!(read("STRING".parse().unwrap(), saved([sheet]), &options), "1|12.5\n2|12.5\n3|12.5\n4|12.5");
}

#[test]
fn a_code_is_what_the_sheet_shows() {
    assert_means("0#\" \"##\" \"##\" \"##\" \"##", &[600_000_002.0], "STRING 06 00 00 00 02");
    let postcode = r"[<=999]000;[<=9999]000\-00;000\-0000";
    assert_means(postcode, &[60.0, 6_001.0, 600_001.0], "STRING 060|060-01|060-0001");
    let phone = r"[<=9999999]###\-####;\(###\)\ ###\-####";
    assert_means(phone, &[5_551_234.0, 2_125_551_234.0], "STRING 555-1234|(212) 555-1234");
    assert_means("\"0\"#", &[301_234.0], "STRING 0301234");
    assert_means("+0", &[4_930_123_456.0], "STRING +4930123456");
    assert_means("[Blue]#00", &[7.0, 1_234.0], "STRING 07|1234");
    assert_means("0000/00/00", &[20_240_301.0], "TIMESTAMP 2024-03-01T00:00:00.000Z");
}

#[test]
fn words_that_name_a_number_are_text_unless_the_column_holds_numbers() {
    for (format, meaning) in [
        (r#""INV-"0"#, "STRING INV-1|INV-2"),
        (r#"[=1]"open";[=2]"paid";General"#, "STRING open|paid"),
        (r#"[=1]"no";"yes""#, "BOOL false|true"),
    ] {
        assert_means(format, &[1.0, 2.0], meaning);
        assert_eq!(read_as("LONG", &column(&[(1.0, format), (2.0, format)])), "1|1\n2|2");
    }
    let mut texts = sheet(2);
    for (row, format) in (3..).zip([r#""DE-"@"#, r"0;-0;0;\ @\ "]) {
        texts.write_string_with_format(row, 1, "BY", &Format::new().set_num_format(format)).unwrap();
    }
    assert_eq!(read_as("STRING", &saved([texts])), "1|DE-BY\n2|BY");
}

#[test]
fn a_quantity_keeps_its_value_however_it_is_shown() {
    for format in [
        ACCOUNTING,
        r#"#,##0.00;[Red]#,##0.00;"nil""#,
        r"#\ ###\ ##0.00",
        r"[>=100000]##\,##\,##0.00;##,##0.00",
        r#"0.00 "CR";0.00 "DR""#,
        r#"[>=1000000]0.00,,"M";[>=1000]0.00,"K";0.00"#,
        r#"[<0.01]"<0.01";0.00"#,
        r#"0.00 "m2""#,
        r#""R$"0.00;"▲R$"0.00"#,
        "+0;-0;0",
        "# ?/8",
        "0.0E+00",
        ";;;",
    ] {
        assert_means(format, &[1_234_567.25, -1_500.0, 0.0], "DECIMAL(18,2) 1234567.25|-1500.00|0.00");
    }
    for format in [r"#\ ###\ ##0", r"#'##0", r#"[=1]0 "day";0 "days""#, r#"0;"▲"0"#, r"#,##0.\-", "#", "t0"]
    {
        assert_means(format, &[1.0, -1_500.0, 0.0], "LONG 1|-1500|0");
    }
    let options = CsvOptions { nulls: vec!["-1.00".into()], ..CsvOptions::default() };
    assert_eq!(read("DOUBLE".parse().unwrap(), with_number(-1.0, ACCOUNTING), &options), "1");
}

#[test]
fn a_tiny_number_is_zero_only_if_a_subtraction_has_left_it() {
    for tiny in [1.234_567_890_123e-10, -6.626_070_150_123_4e-34, 1.234_567_890_123e-60] {
        let row = read_as("DOUBLE", &with_number(tiny, "0.00"));
        assert_eq!(row.strip_prefix("1|").unwrap().parse::<f64>().unwrap(), tiny);
    }
    for residue in [0.1 + 0.2 - 0.3, 5.551_115_123_125_78e-17, 1_000.1 - 1_000.0 - 0.1] {
        assert_eq!(read_as("STRING", &with_number(residue, "0.00")), "1|0.00", "{residue}");
    }
    // Stored keys depend on the plain reading.
    let mut options = CsvOptions::default();
    options.workbook.cells = Some(CellReading::Plain);
    assert_eq!(
        read("STRING".parse().unwrap(), with_number(1.234_567_890_123e-10, "0.00"), &options),
        "1|0.00"
    );
}

#[test]
fn an_amount_is_paid_only_if_the_sheet_shows_it_in_full() {
    let number = |format: &str| {
        let mut sheet = payment_sheet();
        sheet.write_number_with_format(1, 1, 1_234.5, &Format::new().set_num_format(format)).unwrap();
        paid(&saved([sheet]))
    };
    for format in ["General", "@", "#,##0.00", "0.0;;;", "0.0000E+00"] {
        assert_eq!(number(format).unwrap(), "1234.5", "{format}");
    }
    for format in ["0", "#,##0.0,", "0.0E+00", ";;;", r#"[>1000]"many";0.00"#] {
        assert_says(&number(format).unwrap_err(), "show");
    }
    let text = |format: &str| {
        let mut sheet = payment_sheet();
        sheet.write_string_with_format(1, 1, "10", &Format::new().set_num_format(format)).unwrap();
        paid(&saved([sheet]))
    };
    for format in [";;", ";;;@", ";;;General"] {
        assert_eq!(text(format).unwrap(), "10", "{format}");
    }
    for format in [";;;", r#"0;0;0;"none""#] {
        assert_says(&text(format).unwrap_err(), "show");
    }
}

#[test]
fn a_sign_that_the_format_reverses_is_refused() {
    for (number, format, words) in [
        (5.0, r"\-0.00;0.00", r#"holds 5.00, but shows "-5.00""#),
        (5.0, r#"("$"0)"#, r#"holds 5, but shows "($5)""#),
        (1.234, "(0.000)", r#"holds 1.234, but shows "(1.234)""#),
        (-5.0, "0;0", r#"holds -5, but shows "5""#),
    ] {
        assert_says(&read_as("DOUBLE", &with_number(number, format)), words);
    }
}

#[test]
fn a_time_of_day_stays_one_after_midnight() {
    assert_means("hh:mm", &[0.75, 1.0, 1.25], "STRING 18:00:00|00:00:00|06:00:00");
    assert_means("h:mm AM/PM", &[45_352.5], "TIMESTAMP 2024-03-01T12:00:00.000Z");
    assert_means("[h]:mm;[Red]-[h]:mm", &[1.0, -0.5], "STRING 24:00:00|-12:00:00");
    assert_means("mm:ss.00", &[61.25 / 86_400.0], "STRING 00:01:01.250");
    assert_means(r#"[=0]"";yyyy\-mm\-dd"#, &[45_352.0, 0.0], "TIMESTAMP 2024-03-01T00:00:00.000Z|2");
}

#[test]
fn the_built_in_formats_of_all_countries_are_known() {
    let mut dated = sheet(1);
    dated.write_number_with_format(3, 1, 45_352.0, &Format::new().set_num_format_index(14)).unwrap();
    let dated = saved([dated]);
    let with_id = |id| edited(&dated, r#"numFmtId="14""#, &format!(r#"numFmtId="{id}""#));
    for id in [27, 58, 71, 77, 81] {
        assert_eq!(inferred(&with_id(id)), "TIMESTAMP 2024-03-01T00:00:00.000Z", "{id}");
    }
    assert_eq!(inferred(&with_id(79)), "STRING 1088448:00:00");
    let own = r#"<numFmts><numFmt numFmtId="71" formatCode="0.00"/></numFmts><fonts "#;
    assert_eq!(inferred(&edited(&with_id(71), "<fonts ", own)), "DECIMAL(18,2) 45352.00");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(8))]

    #[test]
    fn any_format_gives_a_value_or_an_error(
        cells in prop::collection::vec(
            (-1e7..1e7, r#"([0#?.,;/%@"\\_* ()€eEdhms:-]|\[(<|>=|\$|h|Red)?[0-9é-]{0,2}\]?|General){1,16}"#),
            50,
        ),
    ) {
        let cells: Vec<_> = cells.iter().map(|(number, format): &(f64, String)| (number.round(), &**format)).collect();
        assert_eq!(read_as("STRING", &column(&cells)).lines().count(), cells.len());
    }
}
