//! The bodies of the fuzz targets for the files that `dgt container import` reads.

use std::io::Cursor;

use import::{CsvOptions, CsvTable, GridDbTable, TimeOptions};
use txfamilies::container::{Column, ColumnType, Row, TableSchema, Value};

/// Parses the input as CSV. Writing the parsed rows back as CSV and parsing them again must yield the same rows.
pub fn csv_file(input: &[u8]) -> bool {
    let columns = ColumnType::ALL.map(|kind| Column::new(kind.name().parse().expect("invalid name"), kind));
    let schema =
        TableSchema::new(columns.into(), &["long".parse().expect("invalid name")]).expect("invalid schema");
    let Some(rows) = good_rows(input, &schema).filter(|rows| !rows.is_empty()) else { return false };
    let mut written = ColumnType::ALL.map(ColumnType::name).join(",");
    for row in &rows {
        let mut values = row.iter();
        let texts = ColumnType::ALL.map(|kind| kind.to_text(values.next().unwrap_or(&Value::Null)));
        let cells = texts
            .map(|text| text.map_or_else(String::new, |text| format!("\"{}\"", text.replace('"', "\"\""))));
        written.extend(["\n", &cells.join(",")]);
    }
    assert_eq!(good_rows(written.as_bytes(), &schema), Some(rows));
    true
}

fn good_rows(input: &[u8], schema: &TableSchema) -> Option<Vec<Row>> {
    let times = TimeOptions { zone: "Europe/Berlin".parse().ok(), ..TimeOptions::default() };
    let options = CsvOptions { times, ..CsvOptions::default() };
    let mut file = Cursor::new(input);
    let table = CsvTable::survey(&mut file, schema, &options).ok()?;
    let rows = table.rows(&mut file).ok()?.map(|row| row.expect("rereading a surveyed record"));
    Some(rows.filter_map(|row| row.values.ok()).collect())
}

pub(super) fn valid_csv_files() -> Vec<Vec<u8>> {
    let american = "\u{feff}Long,Timestamp,Float,Blob\n1,12/31/2024 2:05:06.5 PM,\"1,234.5\",0x00ff\n2,2-Jan-2024,1e-3,\n";
    vec![
        b"Title\r\nlong;timestamp;double;string;bool\r\n1;27.10.2024 03:30;-1.234,5;\"K\xf6ln\n\"\"\";WAHR\r\n".into(),
        b"byte\t long\ttimestamp\r7\t 1 000\t2024-01-01T00:00:00.000+0900".into(),
        american.into(),
        american.encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ]
}

pub fn griddb_properties(input: &[u8]) -> bool {
    str::from_utf8(input).is_ok_and(|json| GridDbTable::parse_all(json).is_ok())
}

pub(super) fn valid_griddb_properties() -> Vec<Vec<u8>> {
    vec![
        include_bytes!("../../vectors/griddb/public.t001_properties.json").into(),
        br#"[{"container": "c", "columnSet": [{"columnName": "a", "type": "geometry"}]}]"#.into(),
    ]
}
