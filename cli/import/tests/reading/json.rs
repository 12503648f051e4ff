//! JSON Lines, and lists of objects.

use import::{CsvOptions, DecimalSign};
use txfamilies::container::ColumnType;

use crate::command::Target;
use crate::encodings::utf_16;
use crate::{assert_says, read};

fn strings(file: impl AsRef<[u8]>) -> String {
    read(ColumnType::String, file, &CsvOptions::default())
}

#[test]
fn all_layouts_give_the_same_rows() {
    for text in [
        "{\"id\":1}\n{\"the_value\":\"K\\u00f6ln \\\"}],\",\"id\":2}\n{\"id\":3,\"the_value\":\"\"}",
        "\u{feff}\r\n{\"id\":1,\"the_value\":null}\r\n\r\n{\"id\":2,\"the_value\":\"Köln \\\"}],\"}\r{\"id\":3,\"the_value\":\"\"}\r\n",
        r#"[{"id":1},{"id":2,"the_value":"Köln \"}],"},{"id":"3","the_value":""}]"#,
        "{\n  \"id\": 1\n}\n{\n  \"id\": 2,\n  \"the_value\": \"Köln \\\"}],\"\n}\n{\"id\":3,\n\"the_value\":\"\"}\n",
    ] {
        assert_eq!(strings(text), "1\n2|Köln \"}],\n3|", "{text}");
        for bytes in utf_16(&format!("\u{feff}{}", text.trim_start_matches('\u{feff}'))) {
            assert_eq!(strings(bytes), strings(text));
        }
    }
    assert_eq!(strings("[Report]\nid,the_value\n1,a"), "1|a");
}

#[test]
fn numbers_keep_their_digits_in_any_notation() {
    let file = r#"{"id":9007199254740993,"the_value":1.200}"#;
    assert_eq!(strings(file), "9007199254740993|1.200");
    let options = CsvOptions { decimal: Some(DecimalSign::Comma), ..CsvOptions::default() };
    assert_eq!(read(ColumnType::Double, file, &options), "9007199254740993|1.2");
    let file = r#"{"id":1,"the_value":9999999999999999.99}"#;
    assert_eq!(read("DECIMAL(18,2)".parse().unwrap(), file, &options), "1|9999999999999999.99");
}

#[test]
fn a_list_or_an_object_is_stored_as_json_text() {
    let compact = r#"{"z":[1.10,9007199254740993],"a":{"text":"b \" ]"}}"#;
    let spaced = "{\n  \"z\": [1.10, 9007199254740993],\n  \"a\": {\"text\": \"b \\\" ]\"}\n  }";
    for value in [compact, spaced] {
        let file = format!("[{{\"id\":1,\"the_value\":{value}}},\n{{\"id\":2,\"the_value\":[]}}]");
        let rows = format!("1|{compact}\n2|[]");
        assert_eq!(strings(&file), rows);
        assert_eq!(
            Target::Create.read(&file, &[]).unwrap(),
            format!("id LONG key; the_value STRING\n{rows}")
        );
    }
    assert_says(
        &read(ColumnType::Long, r#"{"id":1,"the_value":[5]}"#, &CsvOptions::default()),
        "not a valid LONG",
    );
}

#[test]
fn an_object_that_wraps_the_rows_is_not_taken_for_one() {
    let list = r#"[{"id":1,"name":"Bolt"},{"id":2,"name":"Nut"}]"#;
    let wrapper = format!(r#"{{"id":7,"the_value":{list}}}"#);
    assert_says(&strings(&wrapper), "extract them with `jq .KEY`");
    assert_eq!(strings(format!("[{wrapper}]")), format!("7|{list}"));
}

#[test]
fn a_bad_line_spoils_only_its_row() {
    for (line, words) in [
        (r#"{"id":2,"the_value":"cut"#, "line 2: not valid JSON"),
        (r#"{"id":2,"the_value":NaN}"#, "line 2: not valid JSON"),
        (r#"{"id":2} {"id":4}"#, "line 2: not valid JSON: trailing characters"),
        (r#"{"id":2,"id":4}"#, r#"line 2: the key "id" occurs twice"#),
        ("[2]", "line 2: expected an object"),
    ] {
        let rows = strings(format!("{{\"id\":1}}\n{line}\n{{\"id\":3}}\n"));
        assert_says(&rows, words);
        assert!(rows.starts_with("1\n") && rows.ends_with("\n3"), "{rows}");
    }
}

#[test]
fn errors_name_their_cause() {
    let keys: String = (0..2_000).map(|key| format!("{{\"k{key}\":1}}\n")).collect();
    for (file, words) in [
        ("{\"id\":1}\n{\"id\":2,\"the_valeu\":3}", "\"the_valeu\""),
        ("[{\"id\":1},", "is the file cut off?"),
        ("[{\"id\":1}]\n[{\"id\":2}]", "line 2: text follows the JSON list"),
        ("[[1,\"a\"]]", "line 1: expected an object"),
        ("// orders\n{\"id\":1}", "line 1: expected an object"),
        ("[]", "the file has no rows"),
        (&keys, "more than 1024 different keys"),
        (&"[".repeat(2 << 20), "longer than 1 MiB"),
    ] {
        assert_says(&strings(file), words);
    }
}
