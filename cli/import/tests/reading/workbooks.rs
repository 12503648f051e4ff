//! Reading and writing .xlsx.

use std::io::{Cursor, Read as _, Write as _};

use import::{
    CsvOptions, DecimalSign, HiddenRows, MergedCells, PaymentList, PaymentOptions, TableFile,
    WorkbookOptions, WorkbookWriter,
};
use proptest::prelude::{ProptestConfig, any, prop, proptest};
use rust_xlsxwriter::{Format, Formula, Workbook, Worksheet};
use txfamilies::container::{ColumnType, Value, timestamp};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use crate::{assert_says, read};

/// A sheet with a title, a header in line 3, and the ids 1 to `rows` below it.
pub(crate) fn sheet(rows: u32) -> Worksheet {
    let mut sheet = Worksheet::new();
    sheet.merge_range(0, 0, 0, 3, "Report", &Format::new()).unwrap();
    sheet.write_row(2, 0, ["ID", "The Value"]).unwrap().write_column(3, 0, 1..=rows).unwrap();
    sheet
}

pub(crate) fn saved(sheets: impl IntoIterator<Item = Worksheet>) -> Vec<u8> {
    let mut workbook = Workbook::new();
    sheets.into_iter().for_each(|sheet| workbook.push_worksheet(sheet));
    workbook.save_to_buffer().unwrap()
}

pub(crate) fn with_number(number: f64, format: &str) -> Vec<u8> {
    let mut sheet = sheet(1);
    sheet.write_number_with_format(3, 1, number, &Format::new().set_num_format(format)).unwrap();
    saved([sheet])
}

/// Replaces text in the XML of a workbook.
pub(crate) fn edited(workbook: &[u8], from: &str, to: &str) -> Vec<u8> {
    let mut old = ZipArchive::new(Cursor::new(workbook)).unwrap();
    let mut new = ZipWriter::new(Cursor::new(Vec::new()));
    for index in 0..old.len() {
        let name = old.name_for_index(index).unwrap().unwrap().into_owned();
        let mut xml = String::new();
        old.by_index(index).unwrap().read_to_string(&mut xml).unwrap();
        new.start_file(name, SimpleFileOptions::default()).unwrap();
        new.write_all(xml.replace(from, to).as_bytes()).unwrap();
    }
    new.finish().unwrap().into_inner()
}

fn with_part(workbook: Vec<u8>, path: &str, content: &str) -> Vec<u8> {
    let mut zip = ZipWriter::new_append(Cursor::new(workbook)).unwrap();
    zip.start_file(path, SimpleFileOptions::default()).unwrap();
    zip.write_all(content.as_bytes()).unwrap();
    zip.finish().unwrap().into_inner()
}

/// A list with one payment of 10, whose amount is in B2.
pub(crate) fn payment_sheet() -> Worksheet {
    let mut sheet = Worksheet::new();
    sheet.write_row(0, 0, ["to", "amount", "id"]).unwrap();
    sheet.write_row(1, 0, ["a", "10", "R-1"]).unwrap();
    sheet
}

/// The faults of a list of payments if there are any, or else its amounts.
pub(crate) fn paid(file: &[u8]) -> Result<String, String> {
    let options =
        PaymentOptions { coin: "DEC".into(), decimals: 7, most_lines: 100, ..PaymentOptions::default() };
    let list = PaymentList::read(Cursor::new(file), &options).map_err(|error| error.to_string())?;
    if !list.faults.is_empty() {
        return Err(list.faults.into_iter().map(|fault| fault.message).collect::<Vec<_>>().join("\n"));
    }
    Ok(list.rows.into_iter().map(|row| row.amount.unwrap().to_string()).collect::<Vec<_>>().join("|"))
}

/// The flags that the refusal of a workbook offers.
fn choices(file: &[u8]) -> Vec<String> {
    let error = TableFile::open(Cursor::new(file), &CsvOptions::default()).err().unwrap();
    error.choices().iter().map(|words| words.join(" ")).collect()
}

pub(crate) fn read_as(kind: &str, file: &[u8]) -> String {
    read(kind.parse().unwrap(), file, &CsvOptions::default())
}

fn strings(file: &[u8], workbook: WorkbookOptions) -> String {
    read(ColumnType::String, file, &CsvOptions { workbook, ..CsvOptions::default() })
}

#[test]
fn the_format_says_what_a_number_means() {
    for (number, format, kind, value) in [
        (1.234, "General", "DOUBLE", "1.234"),
        (1.0 / 3.0, "0.00", "DOUBLE", "0.3333333333333333"),
        (6.02e23, "General", "DOUBLE", "6.02e23"),
        (0.1 + 0.2, "General", "DECIMAL(12,2)", "0.30"),
        (100.1 - 100.0, "#,##0.00 \"€\"", "DECIMAL(12,2)", "0.10"),
        (0.3 - 0.1 - 0.2, "0.00", "DECIMAL(12,2)", "0.00"),
        (0.19, "0%", "DECIMAL(12,2)", "0.19"),
        (12.0, "0.000", "INTEGER", "12"),
        (999_999_999_999_999.0, "General", "LONG", "999999999999999"),
        (7.0, "000", "STRING", "007"),
        (123_456.0, "\"A-\"00\\-00", "STRING", "A-1234-56"),
        (1.1, "0.00", "STRING", "1.10"),
        (45_352.0, "dd.mm.yy", "TIMESTAMP", "2024-03-01T00:00:00.000Z"),
        (45_352.586_805_555_6, "m/d/yy h:mm", "TIMESTAMP", "2024-03-01T14:05:00.000Z"),
        (59.0, "yyyy-mm-dd", "STRING", "1900-02-28"),
        (0.5, "h:mm", "STRING", "12:00:00"),
        (1.5625, "[h]:mm", "STRING", "37:30:00"),
    ] {
        assert_eq!(read_as(kind, &with_number(number, format)), format!("1|{value}"), "{number} as {format}");
    }
    let mac = edited(&with_number(43_890.0, "yyyy-mm-dd"), "<workbookPr ", "<workbookPr date1904=\"1\" ");
    assert_eq!(read_as("STRING", &mac), "1|2024-03-01");
}

#[test]
fn a_number_is_never_rounded_or_taken_for_something_else() {
    for (number, format, kind, words) in [
        (1.005, "0.00", "DECIMAL(12,2)", "1.005"),
        (
            4_111_111_111_111_110.0,
            "0",
            "STRING",
            "a spreadsheet keeps only 15 digits; enter the value as text",
        ),
        (4_111_111_111_111_110.0, "0", "LONG", "a spreadsheet keeps only 15"),
        (7.0, "000", "LONG", "would lose its leading zeros"),
        (45_352.0, "General", "TIMESTAMP", "45352"),
        (45_352.0, "d-mmm", "DOUBLE", "2024-03-01"),
        (0.5, "h:mm", "TIMESTAMP", "12:00:00"),
        (60.0, "yyyy-mm-dd", "TIMESTAMP", "is formatted as a date, but is not a valid date"),
        (-1.0, "yyyy-mm-dd", "TIMESTAMP", "is formatted as a date, but is not a valid date"),
    ] {
        let error = read_as(kind, &with_number(number, format));
        assert_says(&error, "line 4");
        assert_says(&error, words);
    }
}

#[test]
fn only_text_has_a_notation() {
    let mut mixed = sheet(2);
    mixed.write(3, 1, 1.234).unwrap().write(4, 1, "1.234").unwrap();
    let file = saved([mixed]);
    assert_says(&read_as("DOUBLE", &file), "--decimal comma");
    let options = CsvOptions { decimal: Some(DecimalSign::Comma), ..CsvOptions::default() };
    assert_eq!(read(ColumnType::Double, file, &options), "1|1.234\n2|1234.0");
}

#[test]
fn a_formula_needs_its_result() {
    let mut sheet = sheet(4);
    for (row, result) in (3..).zip(["2", "#N/A", "0", "9"]) {
        sheet.write_formula(row, 1, Formula::new("=1+1").set_result(result)).unwrap();
    }
    let file = edited(&saved([sheet]), "<v>9</v>", "<v/>");
    let rows = read_as("LONG", &file);
    assert_says(&rows, "1|2\nline 5, the_value: the cell has the error #N/A");
    assert_says(&rows, "line 6, the_value: the formula has not been calculated");
    assert_says(&rows, "line 7, the_value: the formula has not been calculated");
    let options = CsvOptions { nulls: vec!["#N/A".into()], ..CsvOptions::default() };
    let calculated = edited(&file, "fullCalcOnLoad=\"1\"", "");
    assert_says(&read(ColumnType::Long, calculated, &options), "1|2\n2\n3|0\nline 7");
}

#[test]
fn the_user_chooses_among_sheets() {
    let named = |name: &str| WorkbookOptions { sheet: Some(name.to_owned()), ..WorkbookOptions::default() };
    let file = saved([Worksheet::new(), sheet(1), sheet(2)]);
    assert_eq!(read_as("LONG", &file), r#"several sheets have data: "Sheet2", "Sheet3"; add --sheet NAME"#);
    assert_eq!(choices(&file), ["--sheet Sheet2", "--sheet Sheet3"]);
    assert_eq!(choices(&saved((0..11).map(|_| sheet(1)))).len(), 10);
    assert_eq!(strings(&file, named("sheet3")), "1\n2");
    assert_says(&strings(&file, named("May")), r#"there is no sheet "May", only "Sheet1""#);
    let mut hidden = sheet(2);
    hidden.set_hidden(true);
    assert_eq!(read_as("LONG", &saved([Worksheet::new(), hidden, sheet(1)])), "1");

    let mut hidden = sheet(2);
    hidden.set_name("-old-").unwrap().set_hidden(true);
    let file = saved([Worksheet::new(), hidden]);
    assert_eq!(read_as("LONG", &file), r#"only hidden sheets have data: "-old-"; add --sheet NAME"#);
    assert_eq!(choices(&file), ["--sheet -old-"]);
}

#[test]
fn sheets_for_macros_and_dialogs_are_passed_over() {
    let file = saved([sheet(2)]);
    let listing = |attributes: &str| {
        edited(&file, "<sheets>", &format!(r#"<sheets><sheet name="Macro1" sheetId="9" {attributes}/>"#))
    };
    for module in [r#"state="veryHidden" r:id="""#, r#"state="veryHidden""#] {
        assert_eq!(read_as("LONG", &listing(module)), "1\n2", "{module}");
    }
    // These may have had data.
    for lost in [r#"r:id="""#, r#"state="veryHidden" r:id="rId99""#] {
        assert_says(&read_as("LONG", &listing(lost)), "a sheet has no part of its own");
    }
    let microsoft = "http://schemas.microsoft.com/office/2006/relationships";
    let standard = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    for (schema, kind, root) in [
        (microsoft, "xlMacrosheet", "macrosheet"),
        (microsoft, "xlIntlMacrosheet", "macrosheet"),
        (standard, "dialogsheet", "dialogsheet"),
    ] {
        let link =
            format!(r#"<Relationship Id="rId99" Type="{schema}/{kind}" Target="{root}s/sheet1.xml"/>"#);
        let linked =
            edited(&listing(r#"r:id="rId99""#), "</Relationships>", &format!("{link}</Relationships>"));
        let content = format!("<{root}><sheetData><row><c><f>RETURN()</f></c></row></sheetData></{root}>");
        let whole = with_part(linked, &format!("xl/{root}s/sheet1.xml"), &content);
        assert_eq!(read_as("LONG", &whole), "1\n2", "{kind}");
    }
}

#[test]
fn a_hidden_column_is_read_only_on_request() {
    let mut filled = sheet(1);
    filled.write(3, 1, 5).unwrap();
    let file = saved([filled]);
    let with_columns =
        |columns: &str| edited(&file, "<sheetData>", &format!("<cols>{columns}</cols><sheetData>"));
    let mapped = vec![("The Value".to_owned(), "the_value".parse().unwrap())];
    let mapping = CsvOptions { mapped, ..CsvOptions::default() };
    for columns in [
        r#"<col min="2" max="2" width="9" hidden="1"/>"#,
        r#"<col min="2" max="2" width="0"/>"#,
        r#"<col min="2" max="16384" hidden="true"/><col min="2" max="2" hidden="1"/>"#,
    ] {
        let file = with_columns(columns);
        let refusal = read_as("LONG", &file);
        assert_says(&refusal, "The Value");
        assert_says(&refusal, "--ignore");
        assert_eq!(read(ColumnType::Long, file, &mapping), "1|5", "{columns}");
    }
    let unused = r#"<col min="1" max="2" width="0.5" hidden="0"/><col min="3" max="16384" hidden="1"/>"#;
    assert_eq!(read_as("LONG", &with_columns(unused)), "1|5");
}

#[test]
fn a_list_of_payments_is_refused_at_the_first_row_beyond_the_limit() {
    let file = saved([payment_sheet()]);
    let with_rows = |rows: String| edited(&file, "</sheetData>", &format!("{rows}</sheetData>"));
    // Reading never reaches the broken XML at the end.
    let long = with_rows("<row><c><v>1</v></c></row>".repeat(100_099) + "</broken>");
    assert_says(&paid(&long).unwrap_err().replace(',', ""), "100100");
    let padded = with_rows(r#"<row><c t="str"><v></v></c></row>"#.repeat(100_099));
    assert_eq!(paid(&padded).unwrap(), "10");
}

#[test]
fn the_sizes_that_an_archive_states_are_checked_first_and_are_binding() {
    // Without this part, the ratio to the size of the file would be the lower limit.
    let mut zip = ZipWriter::new_append(Cursor::new(saved([payment_sheet()]))).unwrap();
    let stored = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
    zip.start_file("xl/media/image1.png", stored).unwrap();
    zip.write_all(&vec![0; 3 << 20]).unwrap();
    let file = zip.finish().unwrap().into_inner();
    assert_eq!(paid(&file).unwrap(), "10");
    for (part, size, words) in [
        ("xl/worksheets/sheet1.xml", 257_u32 << 20, "unpacks to more than 256 MiB"),
        ("xl/sharedStrings.xml", 65 << 20, "unpacks to more than 64 MiB"),
        ("xl/media/image1.png", 1, "damaged"),
    ] {
        let entry =
            ZipArchive::new(Cursor::new(&file)).unwrap().by_name(part).unwrap().central_header_start();
        let mut forged = file.clone();
        forged[entry as usize + 24..][..4].copy_from_slice(&size.to_le_bytes());
        assert_says(&paid(&forged).unwrap_err(), words);
    }
}

#[test]
fn the_user_decides_about_hidden_rows_and_merged_cells() {
    let mut filtered = sheet(2);
    filtered.set_row_hidden(1).unwrap().set_row_hidden(3).unwrap();
    let file = saved([filtered]);
    assert_says(&read_as("LONG", &file), "line 4 is hidden or filtered out; add --hidden-rows");
    assert_eq!(choices(&file), ["--hidden-rows skip", "--hidden-rows include"]);
    let flat = edited(&saved([sheet(2)]), r#"<row r="5""#, r#"<row r="5" ht="0" customHeight="1""#);
    assert_says(&read_as("LONG", &flat), "line 5 is hidden or filtered out");
    for (choice, rows) in [(HiddenRows::Include, "1\n2"), (HiddenRows::Skip, "2")] {
        assert_eq!(strings(&file, WorkbookOptions { hidden_rows: Some(choice), ..Default::default() }), rows);
    }
    let mut grouped = sheet(3);
    grouped.merge_range(3, 1, 4, 2, "north", &Format::new()).unwrap();
    let file = saved([grouped]);
    assert_says(
        &read_as("STRING", &file),
        "line 5, the_value: the cell is merged with B4; add --merged-cells",
    );
    for (choice, rows) in
        [(MergedCells::EveryRow, "1|north\n2|north\n3"), (MergedCells::FirstRow, "1|north\n2\n3")]
    {
        assert_eq!(
            strings(&file, WorkbookOptions { merged_cells: Some(choice), ..Default::default() }),
            rows
        );
    }
}

#[test]
fn the_work_follows_the_size_of_the_file() {
    let mut far = sheet(1);
    far.write_blank(1_048_575, 16_383, &Format::new().set_bold()).unwrap().write(1_048_575, 0, 2).unwrap();
    let file = saved([far]);
    assert_eq!(read_as("LONG", &file), "1\n2");
    let stray = edited(&file, "r=\"A1048576\"", "r=\"XFD1048576\"");
    assert_says(&read_as("LONG", &stray), "the cell XFD1048576 is beyond column 1024");
    let bomb = edited(&file, "<sheetData>", &format!("<sheetData>{}", " ".repeat(40 << 20)));
    assert_says(&read_as("LONG", &bomb), "the workbook unpacks to more than");
    let long = edited(&file, "<sheetData>", &format!("<sheetData>{}", " ".repeat(17 << 20)));
    assert_says(&read_as("LONG", &long), "a text that is too long");
    assert_says(&read_as("LONG", &with_number(1.0, &"[".repeat(256))), "its styles are too large");
    assert_says(&read_as("LONG", &file[..file.len() / 2]), "damaged or cut off");
}

#[test]
fn the_two_time_stamps_of_a_part_may_differ() {
    let mut file = with_number(5.0, "0");
    let header =
        ZipArchive::new(Cursor::new(&file)).unwrap().by_name("xl/workbook.xml").unwrap().header_start();
    let [seconds, checksum] = [10, 14].map(|offset| header as usize + offset);
    file[seconds] += 1;
    assert_eq!(read_as("LONG", &file), "1|5");
    file[checksum] ^= 1;
    assert_says(&read_as("LONG", &file), "damaged");
}

#[test]
fn the_refusal_of_hidden_decimals_names_a_way_out() {
    let error = read_as("DECIMAL(12,2)", &with_number(3.8019, "0.00"));
    assert_says(
        &error,
        "too many decimals for a DECIMAL(12,2); round it in the sheet with ROUND(..., 2), or",
    );
    assert!(read_as("DECIMAL(4,2)", &with_number(380.1, "0.000")).ends_with("too large for a DECIMAL(4,2)"));
}

#[test]
fn other_archives_are_named() {
    for (part, words) in [("content.xml", "(.ods); save it as .xlsx"), ("a.csv", "a zip archive; unpack it")]
    {
        let mut zip = ZipWriter::new(Cursor::new(Vec::new()));
        zip.start_file(part, SimpleFileOptions::default()).unwrap();
        assert_says(&read_as("LONG", zip.finish().unwrap().get_ref()), words);
    }
}

fn writer(kind: ColumnType) -> WorkbookWriter {
    WorkbookWriter::new("t", vec![("id".into(), ColumnType::Long), ("the_value".into(), kind)]).unwrap()
}

#[track_caller]
fn assert_imports_back(kind: ColumnType, values: impl IntoIterator<Item = Value>) {
    let (mut writer, mut file, mut rows) = (writer(kind), Vec::new(), Vec::new());
    for text in values.into_iter().map(|value| kind.to_text(&value).unwrap()) {
        rows.push(format!("1|{text}"));
        writer.add(&[Some("1".into()), Some(text)]).unwrap();
    }
    writer.finish(&mut file).unwrap();
    assert_eq!(read(kind, file, &CsvOptions::default()), rows.join("\n"));
}

#[test]
fn a_text_that_no_cell_can_hold_is_refused() {
    let error = writer(ColumnType::String).add(&[Some("1".into()), Some("a".repeat(32_768))]).unwrap_err();
    assert_says(&error, "row 1, the_value: a cell holds only 32,767 characters");
    let error = writer(ColumnType::String).add(&[Some("1".into()), Some("_x005F\r".into())]).unwrap_err();
    assert_says(&error, "export CSV instead");
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(4))]

    #[test]
    fn every_value_imports_back(
        texts in prop::collection::vec("(_x000D_|_x005F_|[ä0=<&' \t\r\n\u{1}\u{ffff}😀]){0,4}", 100),
        numbers in prop::collection::vec((any::<i64>(), 0..64), 100),
        times in prop::collection::vec(timestamp::RANGE, 100),
    ) {
        assert_imports_back(ColumnType::String, texts.into_iter().map(Value::Text));
        assert_imports_back(ColumnType::Timestamp, times.into_iter().map(Value::Integer));
        let bits = numbers.iter().map(|(bits, _)| f64::from_bits(bits.cast_unsigned()));
        let doubles = bits.chain([0.0, 0.1 + 0.2, 5e-324, 1.234, 1e15, 1.234_567_890_123_456_8e17]);
        assert_imports_back(ColumnType::Double, doubles.filter(|it| it.is_finite()).map(Value::Double));
        let numbers = numbers.iter().map(|(number, shift)| number >> shift);
        assert_imports_back(ColumnType::Long, numbers.clone().map(Value::Integer));
        assert_imports_back(ColumnType::Float, numbers.clone().map(|it| Value::Float(it as f32 / 100.0)));
        for name in ["DECIMAL(18,0)", "DECIMAL(18,3)", "DECIMAL(18,17)"] {
            let kind @ ColumnType::Decimal(decimal) = name.parse().unwrap() else { unreachable!() };
            assert_imports_back(kind, numbers.clone().map(|it| Value::Text(decimal.text((it / 10).into()))));
        }
    }
}

#[test]
fn dates_that_a_spreadsheet_may_have_swapped_stop_the_import() {
    let mut sheet = sheet(2);
    sheet.write_number_with_format(3, 1, 45_293.0, &Format::new().set_num_format("m/d/yyyy")).unwrap();
    sheet.write(4, 1, "13/02/2024").unwrap();
    assert_says(&read_as("TIMESTAMP", &saved([sheet])), "may have swapped day and month of \"2024-01-02\"");
}
