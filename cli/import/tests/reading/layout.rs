//! Encodings, separators, quotes and headers.

use import::CsvOptions;
use proptest::prelude::{prop, proptest};
use txfamilies::container::ColumnType;

use crate::encodings::utf_16;
use crate::{assert_says, read};

fn strings(file: impl AsRef<[u8]>) -> String {
    read(ColumnType::String, file, &CsvOptions::default())
}

#[test]
fn all_layouts_and_encodings_give_the_same_rows() {
    for text in [
        "id,the_value\n1,Köln €\n2,",
        "ID;The Value\r\n1;Köln €\r\n;\r\n  \r\n2;\r\n",
        "the_value\tid\rKöln €\t1\r\t2\r",
        "sep=|\nid|the_value|\n1|Köln €|\n2||\n",
        "Report, by id;\n\n\"id\";\"the_value\"\n\"1\";\"Köln €\"\n2;\n",
        "id, the_value\n1, \"Köln €\" \n2, \n",
    ] {
        let marked = format!("\u{feff}{text}");
        let [little, big] = utf_16(&marked);
        for bytes in [text.as_bytes().to_vec(), marked.into_bytes(), little, big] {
            assert_eq!(strings(bytes), "1|Köln €\n2", "{text:?}");
        }
        let western = CsvOptions { encoding: "windows-1252".parse().ok(), ..CsvOptions::default() };
        let (bytes, ..) = encoding_rs::WINDOWS_1252.encode(text);
        assert_eq!(read(ColumnType::String, bytes, &western), "1|Köln €\n2", "{text:?}");
    }
}

#[test]
fn errors_name_their_cause() {
    for (file, words) in [
        (&b""[..], "the file is empty"),
        (b"PK\x03\x04", "the workbook is damaged"),
        (b"1,a\n", "--columns"),
        (b"id,\x1b[2J\n", "not read:\n  \"\\u{1b}[2J\"\nthe container has the columns id, the_value"),
        (b"id,the_value\nid,the_value\n", "line 2: the header is repeated"),
        (b"id,the_value\n1,a\nid,the_value,id\n", "1|a\nline 3"),
        (b"id,ID\n", "the column id twice"),
        (b"the_value\na\n", "add --set id=VALUE"),
        (b"id,the_value\n1,\xc3\xa4\n2,\xe4\n", "--encoding"),
        (b"\xef\xbb\xbfid,the_value\n2,\xe4\n", "line 2 is not"),
        (b"id,the_value\n1,\"a\n2,b\n", "line 2 has a quote that is never closed"),
        (b"id,the_value\n1,\"a\"b\n", "line 2: a cell continues after its closing quote"),
        (b"id,the_value\r\n1,\"a\r\nb\"\r\n\r\n2", "line 5: expected 2 cells, found 1"),
        (b"id,the_value\n1,a,b\n", "line 2: cell 3 has no heading"),
        (b"id,the_value\n1,000,\n", r#"line 2: expected 2 cells, found 3; put values such as "1,000" in"#),
        (b"id,the_value\n1,a\n2,b,\n", "line 3: expected 2 cells, found 3"),
        (b"id,the_value\n,a\n", "line 2, id: NULL is not allowed"),
    ] {
        assert_says(&strings(file), words);
    }
    assert_says(
        &strings(format!("id,the_value\n1,\"{}", "a".repeat(1 << 20))),
        "line 2 is longer than 1 MiB",
    );
}

#[test]
fn options_describe_other_files() {
    let options = CsvOptions {
        encoding: "windows-1250".parse().ok(),
        headings: ["Town", "other"].map(String::from).into(),
        mapped: vec![("town".into(), "the_value".parse().unwrap())],
        ignored: vec!["other".into()],
        constants: vec![("id".parse().unwrap(), "7".into())],
        nulls: vec!["N/A".into()],
        ..CsvOptions::default()
    };
    assert_eq!(
        read(ColumnType::String, b"Plze\xf2;x\nN/A;y\n\"\";z\n\"N/A\";", &options),
        "7|Plzeň\n7\n7|\n7|N/A"
    );
}

proptest! {
    #[test]
    fn strings_from_another_writer_are_read_exactly(
        texts in prop::collection::vec("[a ä,;|\t\"\\\\\r\n#]{1,8}", 1..6),
        separator in prop::sample::select(&b",;\t|"[..]),
    ) {
        let mut writer = csv::WriterBuilder::new().delimiter(separator).from_writer(Vec::new());
        writer.write_record(["the_value", "id"]).unwrap();
        texts.iter().for_each(|text| writer.write_record([text, "1"]).unwrap());
        // Some of these cells look like rows that stray quotes have joined.
        let options = CsvOptions { has_multiline_cells: true, ..CsvOptions::default() };
        let rows = read(ColumnType::String, writer.into_inner().unwrap(), &options);
        assert_eq!(rows, format!("1|{}", texts.join("\n1|")));
    }
}
