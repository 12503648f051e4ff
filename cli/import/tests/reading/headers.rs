//! Which lines are the header, a title or a total, and which headings are columns.

use import::{CsvOptions, TotalLines, column_name};

use crate::{assert_says, into};

const TOWNS: &str = "code STRING; name STRING";

fn plain(columns: &str, file: &str) -> String {
    into(columns, file, &CsvOptions::default())
}

#[test]
fn rows_under_an_earlier_header_are_never_skipped() {
    let file = "code,name,remark\na,Leeds,old\nb,York,old\n\ncode,name\nc,Bath";
    let rows = into(TOWNS, file, &CsvOptions { ignored: vec!["remark".into()], ..CsvOptions::default() });
    assert_says(&rows, "a|Leeds\nb|York\nline 5: the header is repeated");
    assert_says(&plain(TOWNS, file), "1 column is not read:\n  \"remark\"");
    assert_says(&plain(TOWNS, "code,remark\na,old\ncode,name\nc,Bath"), "not read:\n  \"remark\"");

    let sorted = "a,Leeds\ncode,name\nd,York";
    assert_says(&plain(TOWNS, sorted), "line 1 could be a row, but is above the header");
    assert_says(
        &into(TOWNS, sorted, &CsvOptions { header_line: Some(2), ..CsvOptions::default() }),
        "it\nd|York",
    );
    assert_says(&plain(TOWNS, "Code,\nMarch,\ncode,name\na,Leeds"), "above it\na|Leeds");
    let statement = "Name;Smith\nFrom;2024-01-01\n\nCode;Name;Qty\na;Bolt;3";
    assert_says(
        &plain("code STRING; name STRING; qty LONG", statement),
        "skipping the text above it\na|Bolt|3",
    );
}

#[test]
fn a_line_of_column_names_is_no_row() {
    for header in ["\u{feff}code,name", "\u{feff}\"code\",\"name\"", "\"code\",\"name\"", "CODE, Name "] {
        let rows = plain(TOWNS, &format!("code,name\na,Leeds\n{header}\nb,York"));
        assert_says(&rows, "line 3: the header is repeated");
        assert_says(&rows, "\nb|York");
    }
    assert_says(&plain("code STRING", "code\na\nCode\nb"), "line 3: the header is repeated");
    assert_says(
        &plain(TOWNS, "code,name\na,Leeds\nname,code\nYork,b"),
        "line 4: the row belongs to a second table",
    );
    let headings = vec!["code".into(), "name".into()];
    assert_says(
        &into(TOWNS, "Code,Name\na,Leeds", &CsvOptions { headings, ..CsvOptions::default() }),
        "omit --columns",
    );
    assert_eq!(plain(TOWNS, "code,name\n\"code\",name\nname,name\nb,code"), "code|name\nname|name\nb|code");
}

#[test]
fn a_total_is_noticed() {
    assert_says(&plain(TOWNS, "code,name\na,1\nb,2\nTotal,3"), "line 4: this is a total");
    let sales = "code STRING; qty DOUBLE";
    let file = |last| format!("code;qty\na;1,5\nb;2\n{last}");
    for last in ["Total;3,5", "Summe:;3,50", "Grand total 2024;3,5", "合計;3,5", "Итого;3,5"] {
        assert_says(&plain(sales, &file(last)), "line 4: this is a total of other lines; add --totals skip");
        let with =
            |totals| into(sales, &file(last), &CsvOptions { totals: Some(totals), ..CsvOptions::default() });
        assert!(with(TotalLines::Skip).ends_with("from line 4 on\na|1.5\nb|2.0"));
        assert!(with(TotalLines::Keep).ends_with("|3.5"));
    }
    assert_says(&plain(sales, &file("Total Leeds;3,5")), "line 4: this is a total");
    assert_says(
        &plain("row_no LONG; code STRING; qty DOUBLE", &file(";3,5\nPrinted by Anna;")),
        "line 4: this is a total",
    );
    let with_gap = "code,qty,note\na,100,x\nb,250,y\nall,350,";
    assert_says(&plain("code STRING; qty LONG; note STRING", with_gap), "line 4: this is a total");
    for last in ["c;3,5", "Total SA;4", "TotalEnergies;3,5"] {
        assert!(!plain(sales, &file(last)).contains("total"), "{last}");
    }
}

#[test]
fn subtotals_are_skipped_but_a_company_named_total_is_not() {
    let columns = "row_no LONG; payee STRING; amount LONG";
    let file = "payee,amount\nNorth,10\nTotal SA,20\nNorth Total,30\nSouth,5\nSouth Total,5\nGrand Total,35";
    let options = CsvOptions { totals: Some(TotalLines::Skip), ..CsvOptions::default() };
    let rows = into(columns, file, &options);
    assert!(rows.ends_with("\n1|North|10\n2|Total SA|20\n3|South|5"), "{rows}");
    assert_says(
        &into(columns, &file.replace(" SA", ""), &options),
        "line 3: this is labelled as a total, but is not the sum",
    );
}

#[test]
fn other_headings_are_named_at_once_or_ignored() {
    let file = "a,Name*,code,b,name\n1,2,x,3,Leeds";
    assert_says(
        &plain(TOWNS, file),
        "3 columns are not read:\n  \"a\"\n  \"Name*\"\n  \"b\"\nthe container has the columns code, name",
    );
    let ignoring = CsvOptions { ignores_others: true, ..CsvOptions::default() };
    assert_eq!(into(TOWNS, file, &ignoring), "note: ignoring \"a\", \"Name*\", \"b\"\nx|Leeds");
    assert_eq!(plain("meter_id LONG; groesse LONG", "Größe,MeterID\n2,1"), "1|2");
}

#[test]
fn slips_in_flags_are_noticed() {
    let mistyped = CsvOptions { ignored: vec!["nme".into()], ..CsvOptions::default() };
    assert_says(&into(TOWNS, "code,name\na,b", &mistyped), "there is no heading \"nme\"");
    let constants = ["a", "b"].map(|value| ("name".parse().unwrap(), value.into())).into();
    assert_says(
        &into(TOWNS, "code\na", &CsvOptions { constants, ..CsvOptions::default() }),
        "more than once",
    );
}

#[test]
fn headings_become_names() {
    for (heading, name) in [
        ("Größe (cm)", "groesse_cm"),
        ("GRO\u{308}SSE", "groesse"),
        ("Prix unitaire (€)", "prix_unitaire_eur"),
        ("Сумма", "summa"),
        ("2024", "c_2024"),
        ("xmin", "xmin_"),
        ("sqlite_x", "c_sqlite_x"),
    ] {
        assert_eq!(column_name(heading).unwrap().as_str(), name);
    }
    assert!(column_name(&"long ".repeat(40)).is_some() && column_name("?").is_none());
}

#[test]
fn a_key_that_the_file_lacks_can_number_the_rows() {
    let file = "name\na\na";
    assert!(plain("row_no LONG; name STRING", file).ends_with("\n1|a\n2|a"));
    assert_says(&plain("n LONG; name STRING", file), "--number-rows");
    let from_7 = CsvOptions { first_row: Some(7), ..CsvOptions::default() };
    assert!(into("n LONG; name STRING", file, &from_7).ends_with("\n7|a\n8|a"));
    assert_says(&into("name STRING", file, &from_7), "row numbers need a key column");
}
