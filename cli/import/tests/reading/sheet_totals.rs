//! The lines below a table that are no rows: totals that a sheet declares, and footnotes.

use import::{CsvOptions, TotalLines};
use rust_xlsxwriter::{Formula, Table, Worksheet};

use crate::workbooks::{edited, saved};
use crate::{assert_says, created, into};

const PARTS: &str = "code STRING; price LONG";
const ROWS: &str = "\nbolt|10\nnut|20\npin|60";
const QUESTION: &str = "line 5: this is a total of other lines; add --totals skip";
const WARNING: &str = "warning: line 5 is a total in the sheet";

fn parts() -> Worksheet {
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, ["code", "price"]).unwrap();
    sheet.write_column(1, 0, ["bolt", "nut", "pin"]).unwrap().write_column(1, 1, [10, 20, 60]).unwrap();
    sheet
}

fn with_formula(formula: &str) -> Worksheet {
    let mut sheet = parts();
    sheet.write(4, 0, "Yhteensä").unwrap().write(4, 1, Formula::new(formula).set_result("90")).unwrap();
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
    let rows = into(PARTS, file, &CsvOptions::default());
    assert!(rows.contains(WARNING) && rows.ends_with("\nYhteensä|90"), "{rows}");
    assert_says(&into(PARTS, file, &rejecting()), QUESTION);
    assert!(into(PARTS, file, &totals(TotalLines::Skip)).ends_with(ROWS));
    assert!(into(PARTS, file, &totals(TotalLines::Keep)).ends_with("\nYhteensä|90"));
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
        .write(4, 1, 90)
        .unwrap();
    let file = saved([sheet]);
    assert_is_total(&file);
    assert_is_total(&edited(&file, "../tables/", "/xl/tables/"));
    for (from, to) in
        [(r#"totalsRowCount="1""#, r#"totalsRowCount="0""#), ("A1:B5", "D1:E5"), ("../tables", "gone")]
    {
        assert_says(&into(PARTS, &edited(&file, from, to), &rejecting()), "\nYhteensä|90");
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
        let rows = into(PARTS, &saved([with_formula(formula)]), &rejecting());
        assert!(rows.ends_with("\nYhteensä|90"), "{formula}: {rows}");
    }
}

#[test]
fn only_the_sums_in_imported_columns_count() {
    let mut sheet = with_formula("SUM(B2:B4)");
    sheet.write(0, 2, "qty").unwrap().write(4, 2, Formula::new("SUM(C2:C4)").set_result("3")).unwrap();
    let shared = edited(&saved([sheet]), "<f>SUM(B2", r#"<f t="shared" si="0" ref="B5:C5">SUM(B2"#);
    let shared = edited(&shared, "<f>SUM(C2:C4)</f>", r#"<f t="shared" si="0"/>"#);
    let options = CsvOptions { ignores_others: true, ..rejecting() };
    assert_says(&into("code STRING; qty LONG", &shared, &options), QUESTION);
    assert!(into("code STRING", &shared, &options).ends_with("\nYhteensä"));
}

#[test]
fn a_total_has_no_say_in_the_new_columns() {
    let mut sheet = parts();
    sheet.write(4, 1, Formula::new("AVERAGE(B2:B4)").set_result("30.125")).unwrap();
    assert_eq!(
        created(&saved([sheet]), &totals(TotalLines::Skip)).unwrap(),
        "code STRING; price DECIMAL(18,2)"
    );
}

#[test]
fn a_note_below_the_table_is_no_row() {
    let mut sheet = parts();
    sheet.write_column(5, 0, ["Source: the annual report", "Provisional"]).unwrap();
    let csv = |end: &str| format!("code,price\nbolt,10\nnut,20\npin,60\n{end}").into_bytes();
    for file in [saved([sheet]), csv(",\nQuelle:,Destatis"), csv("\n* without tax")] {
        assert_says(&into(PARTS, &file, &rejecting()), "line 6: this is a note below the table; add");
        let rows = into(PARTS, &file, &totals(TotalLines::Skip));
        assert!(
            rows.ends_with(&format!("skipping the notes below the table, from line 6 on{ROWS}")),
            "{rows}"
        );
    }
    let rows = into(PARTS, &csv("\nSource: us,"), &CsvOptions::default());
    assert!(rows.contains("warning: line 6 looks like a note") && rows.ends_with("\nSource: us"), "{rows}");
    assert_says(
        &into(PARTS, &csv("\n* without tax"), &CsvOptions::default()),
        "line 6: this is a note below",
    );
    assert!(into(PARTS, &csv("\nSource: us,"), &totals(TotalLines::Keep)).ends_with("\nSource: us"));
    for end in ["\nwasher,", "\nKit: small,\nwasher,1"] {
        assert!(!into(PARTS, &csv(end), &CsvOptions::default()).contains("below the table"), "{end}");
    }
    // Without an empty line above it, it is too uncertain to be left out.
    for end in ["Kit: small,", "\"a\nb\",1\nKit: small,"] {
        let rows = into(PARTS, &csv(end), &totals(TotalLines::Skip));
        assert!(rows.contains("looks like a note") && rows.ends_with("\nKit: small"), "{rows}");
    }
}
