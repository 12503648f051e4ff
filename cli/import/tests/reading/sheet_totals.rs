//! The lines below a table that are no rows: totals that a sheet declares, and footnotes.

use import::{CsvOptions, TotalLines};
use rust_xlsxwriter::{Formula, Table, Worksheet};

use crate::workbooks::{edited, saved};
use crate::{assert_says, created, into};

const PARTS: &str = "code STRING; price LONG";
const ROWS: &str = "\nbolt|10\nnut|20\npin|60";
const SKIPPED: &str = "note: skipping 1 line with totals, from line 5 on";

fn parts() -> Worksheet {
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, ["code", "price"]).unwrap();
    sheet.write_column(1, 0, ["bolt", "nut", "pin"]).unwrap().write_column(1, 1, [10, 20, 60]).unwrap();
    sheet
}

/// Its result is not the sum, so that only the formula can mark the line as a total.
fn with_formula(formula: &str) -> Worksheet {
    let mut sheet = parts();
    sheet.write(4, 0, "Yhteensä").unwrap().write(4, 1, Formula::new(formula).set_result("75")).unwrap();
    sheet
}

fn totals(totals: TotalLines) -> CsvOptions {
    CsvOptions { totals: Some(totals), ..CsvOptions::default() }
}

fn rejecting() -> CsvOptions {
    CsvOptions { rejects_lines: true, ..CsvOptions::default() }
}

#[track_caller]
fn assert_is_total(file: &[u8]) {
    for options in [CsvOptions::default(), rejecting(), totals(TotalLines::Skip)] {
        assert_eq!(into(PARTS, file, &options), format!("{SKIPPED}{ROWS}"));
    }
    assert!(into(PARTS, file, &totals(TotalLines::Keep)).ends_with("\nYhteensä|75"));
}

#[test]
fn the_total_row_of_a_table_is_a_total_in_any_language() {
    let mut sheet = parts();
    sheet.add_table(0, 0, 4, 1, &Table::new().set_total_row(true)).unwrap();
    sheet
        .write_row(0, 0, ["code", "price"])
        .unwrap()
        .write(4, 0, "Yhteensä")
        .unwrap()
        .write(4, 1, 75)
        .unwrap();
    let file = saved([sheet]);
    assert_is_total(&file);
    assert_is_total(&edited(&file, "../tables/", "/xl/tables/"));
    for (from, to) in
        [(r#"totalsRowCount="1""#, r#"totalsRowCount="0""#), ("A1:B5", "D1:E5"), ("../tables", "gone")]
    {
        assert_says(&into(PARTS, &edited(&file, from, to), &CsvOptions::default()), "\nYhteensä|75");
    }
}

#[test]
fn a_formula_that_sums_up_the_cells_above_is_a_total() {
    for formula in
        ["SUM(B2:B4)", "+SUBTOTAL(109,$B$2:B4)", "B2+B3+B4", "ROUND(SUM(B2:B3, B4),2)", "AVERAGE(B2:B4)"]
    {
        assert_is_total(&saved([with_formula(formula)]));
    }
    let others =
        ["B4", "B4+30", "MAX(B$1:B4)+30", "-SUM(B2:B4)", "SUM(A2:A4)", "SUM(B6:B9)", "SUM(May!B2:B4)"];
    for formula in others.into_iter().chain(["SUBTOTAL(3,B$1:B4)", "B3*B4", "MAX(B4,90)"]) {
        let rows = into(PARTS, &saved([with_formula(formula)]), &CsvOptions::default());
        assert!(rows.ends_with("\nYhteensä|75"), "{formula}: {rows}");
    }
}

#[test]
fn only_the_sums_in_imported_columns_count() {
    let mut sheet = with_formula("SUM(B2:B4)");
    sheet.write(0, 2, "qty").unwrap().write(4, 2, Formula::new("SUM(C2:C4)").set_result("3")).unwrap();
    let shared = edited(&saved([sheet]), "<f>SUM(B2", r#"<f t="shared" si="0" ref="B5:C5">SUM(B2"#);
    let shared = edited(&shared, "<f>SUM(C2:C4)</f>", r#"<f t="shared" si="0"/>"#);
    let options = CsvOptions { ignores_others: true, ..CsvOptions::default() };
    let rows = into("code STRING; qty LONG", &shared, &options);
    assert!(rows.contains(SKIPPED) && rows.ends_with("\npin"), "{rows}");
    assert!(into("code STRING", &shared, &options).ends_with("\nYhteensä"));
}

#[test]
fn a_total_has_no_say_in_the_new_columns() {
    let mut sheet = parts();
    sheet.write(4, 1, Formula::new("AVERAGE(B2:B4)").set_result("30.125")).unwrap();
    assert_eq!(created(&saved([sheet]), &CsvOptions::default()).unwrap(), "code STRING; price DECIMAL(18,2)");
}

#[test]
fn a_note_below_the_table_is_no_row() {
    let mut sheet = parts();
    sheet.write_column(5, 0, ["Source: the annual report", "Provisional"]).unwrap();
    let csv = |end: &str| format!("code,price\nbolt,10\nnut,20\npin,60\n{end}").into_bytes();
    for file in [saved([sheet]), csv(",\nQuelle:,Destatis"), csv("\n* without tax")] {
        for options in [CsvOptions::default(), rejecting()] {
            assert_says(&into(PARTS, &file, &options), "line 6: this is a note below the table; add");
        }
        let rows = into(PARTS, &file, &totals(TotalLines::Skip));
        assert!(
            rows.ends_with(&format!("skipping the notes below the table, from line 6 on{ROWS}")),
            "{rows}"
        );
    }
    assert_says(&into(PARTS, &csv("\nSource: us,"), &CsvOptions::default()), "line 6: this is a note below");
    assert!(into(PARTS, &csv("\nSource: us,"), &totals(TotalLines::Keep)).ends_with("\nSource: us"));
    for end in ["\nwasher,", "\nKit: small,\nwasher,1"] {
        assert!(!into(PARTS, &csv(end), &CsvOptions::default()).contains("below the table"), "{end}");
    }
    // Without an empty line above it, it may as well be a row.
    for (end, line) in [("Kit: small,", 5), ("\"a\nb\",1\nKit: small,", 7)] {
        let refusal = into(PARTS, &csv(end), &CsvOptions::default());
        assert!(refusal.starts_with(&format!("line {line}: this is a note below")), "{refusal}");
        assert!(into(PARTS, &csv(end), &totals(TotalLines::Keep)).ends_with("\nKit: small"));
    }
}
