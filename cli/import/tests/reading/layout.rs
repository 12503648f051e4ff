//! Encodings, separators, quotes and headers.

use import::CsvOptions;
use proptest::prelude::{prop, proptest};
use txfamilies::container::ColumnType;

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
        assert_eq!(strings(encoding_rs::WINDOWS_1252.encode(text).0), "1|Köln €\n2", "{text:?}");
        for text in [text.to_owned(), format!("\u{feff}{text}")] {
            let [little, big] =
                [u16::to_le_bytes, u16::to_be_bytes].map(|unit| text.encode_utf16().flat_map(unit).collect());
            for bytes in [text.clone().into_bytes(), little, big] {
                assert_eq!(strings(bytes), "1|Köln €\n2", "{text:?}");
            }
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_whole_file_decides_the_encoding() {
    for gap in 65_516..65_523 {
        let start = format!("id,the_value{}1,", "\n".repeat(gap));
        for euro in ["€".as_bytes(), b"\x80"] {
            assert_eq!(strings([start.as_bytes(), euro].concat()), "1|€");
        }
    }
}

#[test]
fn errors_name_their_cause() {
    for (file, words) in [
        (&b""[..], "the file is empty"),
        (b"PK\x03\x04", "the workbook is damaged"),
        (b"1,a\n", "--columns"),
        (b"id,\x1b[2J\n", r#"the heading "\u{1b}[2J" is not one of the columns id, the_value; add --map"#),
        (b"id,the_value\nid,the_value\n", "line 2: the header is repeated"),
        (b"id,the_value\n1,a\nid,the_value,id\n", "1|a\nline 3"),
        (b"id,ID\n", "the column id twice"),
        (b"the_value\na\n", "add --set id=VALUE"),
        (b"id,the_value\n1,\xc3\xa4\n2,\xe4\n", "--encoding"),
        (b"\xef\xbb\xbfid,the_value\n2,\xe4\n", "line 2: the text is not valid UTF-8"),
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
        assert_eq!(strings(writer.into_inner().unwrap()), format!("1|{}", texts.join("\n1|")));
    }
}
