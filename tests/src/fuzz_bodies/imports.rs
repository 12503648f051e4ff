//! The bodies of the fuzz targets for the files that `dgt container import` reads.

use std::io::{Cursor, Write as _};

use import::{
    CsvOptions, CsvTable, GridDbIndex, GridDbTable, InferredSchema, SchemaWishes, TableFile, TimeOptions,
    TotalLines,
};
use txfamilies::container::{Column, ColumnType, Row, TableSchema, Value};

/// Parses the input as CSV. Writing the parsed rows back as CSV and parsing them again must yield the same rows.
pub fn csv_file(input: &[u8]) -> bool {
    read_as_inferred(input);
    let columns = ColumnType::ALL.map(|kind| Column::new(kind.name().parse().expect("invalid name"), kind));
    let schema =
        TableSchema::new(columns.into(), &["long".parse().expect("invalid name")]).expect("invalid schema");
    let Some(rows) = good_rows(input, &schema, CsvOptions::default()).filter(|rows| !rows.is_empty()) else {
        return false;
    };
    let mut written = ColumnType::ALL.map(ColumnType::name).join(",");
    for row in &rows {
        let mut values = row.iter();
        let texts = ColumnType::ALL.map(|kind| kind.to_text(values.next().unwrap_or(&Value::Null)));
        let cells = texts
            .map(|text| text.map_or_else(String::new, |text| format!("\"{}\"", text.replace('"', "\"\""))));
        written.extend(["\n", &cells.join(",")]);
    }
    // Without the bad lines, or outside JSON, a row may look like a total or like several rows.
    let all_are_rows =
        CsvOptions { totals: Some(TotalLines::Keep), has_multiline_cells: true, ..CsvOptions::default() };
    assert_eq!(good_rows(written.as_bytes(), &schema, all_are_rows), Some(rows));
    true
}

fn read_as_inferred(input: &[u8]) -> Option<Vec<Row>> {
    let options = CsvOptions::default();
    let mut file = TableFile::open(Cursor::new(input), &options).ok()?;
    let schema = InferredSchema::of(&mut file, &options, &SchemaWishes::default()).ok()?.schema;
    good_rows(input, &schema, CsvOptions::default())
}

fn good_rows(input: &[u8], schema: &TableSchema, options: CsvOptions) -> Option<Vec<Row>> {
    let times = TimeOptions { zone: "Europe/Berlin".parse().ok(), ..TimeOptions::default() };
    let options = CsvOptions { times, times_in_order: true, ..options };
    let mut file = TableFile::open(Cursor::new(input), &options).ok()?;
    let table = CsvTable::survey(&mut file, schema, &options).ok()?;
    let rows = table.rows(&mut file).ok()?.map(|row| row.expect("rereading a surveyed record"));
    Some(rows.filter_map(|row| row.values.ok()).collect())
}

pub(super) fn valid_csv_files() -> Vec<Vec<u8>> {
    let american = "\u{feff}Long,Timestamp,Float,Blob\n1,12/31/2024 2:05:06.5 PM,\"1,234.5\",0x00ff\n2,2-Jan-2024,1e-3,\n";
    vec![
        "Title\r\nlong;timestamp;double;string;bool\r\n1;27.10.2024 03:30;-1.234,5;\"Köln\n\"\"\";WAHR\r\n"
            .into(),
        b"byte\t long\ttimestamp\r7\t 1 000\t2024-01-01T00:00:00.000+0900".into(),
        american.into(),
        american.encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ]
}

pub fn griddb_properties(input: &[u8]) -> bool {
    let is_index = |json| GridDbIndex::parse(json).is_some_and(|index| index.files().is_ok());
    str::from_utf8(input).is_ok_and(|json| is_index(json) || GridDbTable::parse_all(json, &[]).is_ok())
}

pub(super) fn valid_griddb_properties() -> Vec<Vec<u8>> {
    vec![
        include_bytes!("../../vectors/griddb/public.t001_properties.json").into(),
        br#"[{"container": "c", "columnSet": [{"columnName": "a", "type": "geometry"}]}]"#.into(),
        br#"{"container": [{"name": "c", "metafile": "public.c_properties.json"}]}"#.into(),
    ]
}

/// The format is recognized by content, so only the seeds differ from those of [`csv_file`].
pub fn json_file(input: &[u8]) -> bool {
    csv_file(input)
}

pub(super) fn valid_json_files() -> Vec<Vec<u8>> {
    vec![
        b"{\"long\":1,\"string\":\"K\\u00f6ln \\\"\",\"bool\":true}\r\n{\"double\":-1.5e3,\"long\":2,\"blob\":null}\n".into(),
        b"[\n  {\n    \"long\": 1,\n    \"timestamp\": \"2024-01-01T00:00:00Z\"\n  },{\"long\": [{}]}\n]".into(),
    ]
}

/// The input is a number format and, after a line break, the XML of a sheet. It is packed here, because a mutated
/// archive would hardly ever pass its checksums.
pub fn xlsx_sheet(input: &[u8]) -> bool {
    let (format, sheet) = input.split_at(input.iter().position(|byte| *byte == b'\n').unwrap_or(0));
    let link = |kind: &str, target: &str| {
        format!(
            r#"<Relationships><Relationship Id="r" Type="x/relationships/{kind}" Target="{target}"/></Relationships>"#
        )
    };
    let styles = [
        br#"<styleSheet><numFmts><numFmt numFmtId="164" formatCode=""#,
        format,
        br#""/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/></cellXfs></styleSheet>"#,
    ];
    let mut zip = zip::ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in [
        ("_rels/.rels", link("officeDocument", "workbook.xml").as_bytes()),
        ("_rels/workbook.xml.rels", link("worksheet", "sheet.xml").as_bytes()),
        ("workbook.xml", br#"<workbook><sheet name="s" id="r"/></workbook>"#),
        ("styles.xml", &styles.concat()),
        ("sheet.xml", sheet),
    ] {
        let stored =
            zip::write::SimpleFileOptions::default().compression_method(zip::CompressionMethod::Stored);
        zip.start_file(name, stored).expect("packing");
        zip.write_all(content).expect("packing");
    }
    csv_file(zip.finish().expect("packing").get_ref())
}

pub(super) fn valid_xlsx_sheets() -> Vec<Vec<u8>> {
    let sheet = r#"<worksheet><sheetData><row r="1"><c t="str"><v>long</v></c><c t="str"><v>string</v></c></row>
<row r="2" hidden="0"><c r="A2"><f>SUM(B1:B1)</f><v>2</v></c><c r="B2" s="1"><v>45352</v></c></row>
<row><c><v>3</v></c></row></sheetData><mergeCells><mergeCell ref="B2:B3"/></mergeCells></worksheet>"#;
    let formats =
        ["yyyy-mm-dd", "[h]:mm", "0.00%", r"\A000-0", "[>9][$€-407]#,##0.0,;[Red](# ?/8);General;_(@"];
    formats.map(|format| format!("{format}\n{sheet}").into()).into()
}
