//! The schema that a file suggests.

use std::io::Cursor;

use import::{CsvOptions, InferredSchema, SchemaWishes, TableFile};
use proptest::prelude::{ProptestConfig, prop, proptest};
use txfamilies::container::ColumnType;

use crate::{assert_says, explained};

/// The inferred columns, with `*` after those of the key; then the notes and the rows. Or else the error.
fn created(file: &str, options: &CsvOptions, wishes: &SchemaWishes) -> String {
    let opened = TableFile::open(Cursor::new(file), options);
    match opened.and_then(|mut file| InferredSchema::of(&mut file, options, wishes)) {
        Ok(InferredSchema { schema, notes, .. }) => {
            let columns = schema.columns().iter();
            let columns: Vec<_> = columns
                .map(|it| format!("{} {}{}", it.name, it.kind, if it.not_null { "*" } else { "" }))
                .collect();
            format!("{}\n{}\n{}", columns.join("; "), notes.join("\n"), explained(&schema, file, options))
        }
        Err(error) => error.to_string(),
    }
}

fn plain(file: &str) -> String {
    created(file, &CsvOptions::default(), &SchemaWishes::default())
}

/// Infers a column from its heading and cells, which are separated by `&`.
fn column(cells: &str) -> String {
    plain(
        &(0..)
            .zip(cells.split('&'))
            .map(|(id, cell)| format!("{id};{cell}\n"))
            .collect::<String>()
            .replacen('0', "id", 1),
    )
}

#[test]
fn a_title_as_wide_as_a_table_of_text_is_not_taken_for_the_header() {
    for (file, header) in [
        ("Acme Ltd,Draft\nName,City\nAnna,Bonn\n", 2),
        ("Name,Acme Ltd\n\nwho,where\nAnna,Bonn\n", 3),
        ("Acme Ltd,Draft\n\nwho,where\nAnna,Bonn\n", 3),
        ("Acme Ltd,Draft\nMade by,Sales\n,\nwho,where\nAnna,Bonn\nBob,Rom\n", 4),
    ] {
        assert_says(&plain(file), &format!("may be line 1 or line {header}. Choose with --header-line"));
        let options = CsvOptions { header_line: Some(header), ..CsvOptions::default() };
        assert_says(&created(file, &options, &SchemaWishes::default()), "\n1|Anna|Bonn");
    }
    for file in [
        "name,city\n\nAnna,Bonn\nBob,Rom\n",
        "who,where\n\nAnna,Bonn\n\nBob,Rom\n",
        "who,\"where\nnow\"\nAnna,Bonn\nBob,Rom\n",
    ] {
        assert_says(&plain(file), "1|Anna|Bonn\n2|Bob|Rom");
    }
}

#[test]
fn all_cells_and_the_heading_decide_the_type() {
    for (cells, kind, last) in [
        ("v&1&&-2", "LONG", "-2"),
        ("v&12.0&13.0", "LONG", "13"),
        ("v&1&2,5", "DECIMAL(18,2)", "2.50"),
        ("v&1.200&0,1234", "DECIMAL(18,4)", "0.1234"),
        ("v&12,00", "DECIMAL(18,2)", "12.00"),
        ("v&5 €", "DECIMAL(18,2)", "5.00"),
        ("price&12000000000", "DECIMAL(18,2)", "12000000000.00"),
        ("v&1.5&0.30000000000000004", "DOUBLE", "0.30000000000000004"),
        ("v&6.02E+23", "DOUBLE", "6.02e23"),
        ("v&12&007", "STRING", "007"),
        ("v&007&A7&7&1.10", "STRING", "1.10"),
        ("v&1&4111111111111111", "STRING", "4111111111111111"),
        ("v&5320130001&532013000123", "STRING", "532013000123"),
        ("account_no&12345678", "STRING", "12345678"),
        ("v&+4930123456", "STRING", "+4930123456"),
        ("v&12E4", "STRING", "12E4"),
        ("v&192.168.100.200", "STRING", "192.168.100.200"),
        ("v&1&a&b", "STRING", "b"),
        ("country&NO&NO", "STRING", "NO"),
        ("version&1.1&1.10", "STRING", "1.10"),
        ("v&ja&NEIN", "BOOL", "false"),
        ("v&31.12.2024&01.02.2024", "TIMESTAMP", "2024-02-01T00:00:00.000Z"),
    ] {
        let result = column(cells);
        assert!(result.lines().next().unwrap().ends_with(kind), "{cells}: {result}");
        assert!(result.ends_with(&format!("|{last}")), "{cells}: {result}");
    }
}

#[test]
fn a_doubtful_column_is_not_made_text() {
    for (cells, words) in [
        ("price&1&2&about 3", "looks like a DECIMAL(18,2), except for \"about 3\" in line 4"),
        ("v&1,5&2&about 3", "add --type v=STRING"),
        (
            "v&1,5&N/A&N/A&N/A",
            "except for \"N/A\" in line 3 and 2 other cells; if that means no value, add --null",
        ),
        ("v&2024-01-31&2024-02-30", "line 3, v: \"2024-02-30\" is not a TIMESTAMP"),
        ("v&31.12.24", "two-digit year; add --dates"),
        ("v&01.02.2024", "add --dates dmy"),
        ("v&1.200", "add --decimal comma"),
        ("ean&4.00638E+12", "may have cut the digits"),
        ("v&5%&7,5%", "has a unit"),
        ("v&000123,45", "may be a code or a number"),
        ("v&5 €&$5", "different currencies"),
        ("date&45322", "add --notation date=excel"),
        ("created_at&1706659200000", "add --notation created_at=epoch-ms"),
        ("Buchungsdatum&20240131", "add --notation buchungsdatum=ymd"),
    ] {
        assert_says(&column(cells), words);
    }
}

#[test]
fn only_a_unique_column_that_is_meant_as_a_key_becomes_one() {
    for (file, columns) in [
        ("name,ID\na,1\nb,2", "name STRING; id LONG*\n"),
        ("Order No,n\nA1,1\nA2,1", "order_no STRING*; n LONG\n"),
        ("ts,n\n2024-01-01 08:00,1", "ts TIMESTAMP*; n LONG\n"),
        ("day,n\n2024-01-01,1", "row_no LONG*; day TIMESTAMP; n LONG\n"),
        ("name,n\na,1\nb,2", "row_no LONG*; name STRING; n LONG\n"),
        ("id,n\n1,1\n1,1", "row_no LONG*; id LONG; n LONG\nid cannot be the key, because lines 2 and 3"),
        ("row_no,n\n1,1\n,1", "row_no_2 LONG*; row_no LONG; n LONG\n"),
    ] {
        assert!(plain(file).starts_with(columns), "{}", plain(file));
    }
}

#[test]
fn the_header_is_found_by_its_shape() {
    for file in [
        "Name;Unit price;name\nBolt, large;1,5;x\nNut, small;2,5;y",
        "Report, 2024;;\n;;\nAccount:;12;\nName;Unit price;name\nBolt, large;1,5;x\nNut, small;2,5;y",
        "# Exported today\nName,Unit price,name\n\"Bolt, large\",1.5,x\n,,\n\"Nut, small\",2.5,y",
    ] {
        let result = plain(file);
        assert!(
            result.starts_with("row_no LONG*; name STRING; unit_price DECIMAL(18,2); name_2 STRING\n"),
            "{result}"
        );
        assert!(result.ends_with("\n1|Bolt, large|1.50|x\n2|Nut, small|2.50|y"), "{result}");
    }
    assert!(plain("amount\n1,5\n2,5").ends_with("\n1|1.50\n2|2.50"));
    assert_says(&plain("Bolt,3\nNut,4"), "add --columns NAMES");
    assert_says(
        &plain("Kunde;Meier\nMonat;Mai\n\nArtikel;Ort\nA;Bonn"),
        "or --header-line 4. The lines above",
    );
    assert_says(&plain("Report,2024\nname,amount\nA,1\nB,2"), "or --header-line 2. The lines above");
    assert_says(&plain("name,qty"), "no rows");
}

#[test]
fn flags_shape_the_schema() {
    let file = "Town,Day,Net,Secret\nLeeds,45322,1.5,x";
    let options = CsvOptions {
        ignores_others: true,
        mapped: vec![("Day".into(), "day".parse().unwrap()), ("Net".into(), "sum".parse().unwrap())],
        notations: vec![("day".parse().unwrap(), "excel".parse().unwrap())],
        constants: vec![("branch".parse().unwrap(), "007".into())],
        ..CsvOptions::default()
    };
    let key = vec!["Town".into(), "branch".into()];
    let result = created(file, &options, &SchemaWishes { key, ..SchemaWishes::default() });
    assert!(
        result.starts_with("town STRING*; day TIMESTAMP; sum DECIMAL(18,2); branch STRING*\n"),
        "{result}"
    );
    assert!(result.ends_with("\nLeeds|2024-01-31T00:00:00.000Z|1.50|007"), "{result}");

    let wishes = SchemaWishes { types: vec![("Day".into(), ColumnType::String)], ..SchemaWishes::default() };
    assert_says(&created(file, &CsvOptions::default(), &wishes), "day STRING");
    let mistyped = CsvOptions { ignored: vec!["Secrt".into()], ..CsvOptions::default() };
    assert_says(&created(file, &mistyped, &wishes), "there is no heading \"Secrt\"");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(32))]

    #[test]
    fn every_heading_keeps_its_own_column(headings in prop::collection::vec("[aA][ _%ä-]?[b2]?", 2..6)) {
        let cells: Vec<_> = (1..=headings.len()).map(|number| number.to_string()).collect();
        let result = plain(&format!("{}\n{}", headings.join(","), cells.join(",")));
        assert!(result.ends_with(&format!("\n1|{}", cells.join("|"))), "{result}");
    }
}
