//! A byte order mark decides the encoding, else `--encoding`, and else the text must be UTF-8.

use encoding_rs::Encoding;
use import::TextEncoding;

use crate::assert_says;
use crate::command::Target;

const TABLE: Target<'static> = Target::Container("id LONG; city STRING");
const WESTERN: [&str; 1] = ["--encoding windows-1252"];

/// The text in little-endian and in big-endian order.
pub(crate) fn utf_16(text: &str) -> [Vec<u8>; 2] {
    [u16::to_le_bytes, u16::to_be_bytes].map(|unit| text.encode_utf16().flat_map(unit).collect())
}

#[test]
fn a_byte_order_mark_wins_over_the_flag() {
    for (target, text, expected) in [
        (TABLE, "\u{feff}id;city\r\n1;Köln 😀\r\n", "1|Köln 😀"),
        (TABLE, "\u{feff}{\"id\":1,\"city\":\"Köln 😀\"}", "1|Köln 😀"),
        (Target::Payments, "\u{feff}Empfänger\tBetrag\tBeleg\r\na\t5 €\tMärz\r\n", "a 5 März"),
    ] {
        let [little, big] = utf_16(text);
        for file in [text.as_bytes().to_vec(), little, big] {
            assert_eq!(target.read(&file, &[]).unwrap(), expected);
            assert_eq!(target.read(&file, &["--encoding", "windows-1252"]).unwrap(), expected);
        }
    }
}

#[test]
fn a_code_page_is_never_guessed_but_can_be_named() {
    for (encoding, text) in [
        ("windows-1252", "Müller & Söhne für 12,50 €"),
        ("windows-1252", "São João"),
        ("windows-1250", "Łódź"),
        ("windows-1251", "Москва"),
        ("windows-1254", "İstanbul"),
        ("macintosh", "Genève"),
        ("ibm866", "Москва"),
        ("shift_jis", "株式会社やまだ"),
        ("gbk", "北京市朝阳区"),
        ("euc-kr", "서울특별시"),
    ] {
        let content = format!("id;city\r\n1;{text}\r\n");
        let (file, _, has_gaps) = Encoding::for_label(encoding.as_bytes()).unwrap().encode(&content);
        assert!(!has_gaps, "{text} in {encoding}");
        assert_says(&TABLE.refusal(&file, &[]).reason, "line 2 is not UTF-8");
        assert_eq!(TABLE.read(&file, &["--encoding", encoding]).unwrap(), format!("1|{text}"));
    }
    assert_eq!("cp932".parse::<TextEncoding>(), "shift_jis".parse());
    assert_says("cp850".parse::<TextEncoding>().unwrap_err(), "iconv -f cp850");
}

#[test]
fn the_refusal_names_the_line_and_shows_its_text() {
    for (file, line, expected) in [
        (&b"id;city\n1;K\xf6ln\n2;Bonn\n"[..], 2, "1|Köln\n2|Bonn"),
        (b"id;city\r\n1;Bonn\r\n\r\n2;K\xf6ln", 4, "1|Bonn\n2|Köln"),
        (b"id;city\n1;\"Bonn\nK\xf6ln\"\n", 3, "1|Bonn\nKöln"),
        (b"K\xf6ln\nid;city\n1;Bonn\n", 1, "1|Bonn"),
        (b"{\"id\":1,\"city\":\"Bonn\"}\n{\"id\":2,\"city\":\"K\xf6ln\"}", 2, "1|Bonn\n2|Köln"),
        (b"[\n {\n  \"id\": 1,\n  \"city\": \"K\xf6ln\"\n }\n]", 4, "1|Köln"),
    ] {
        TABLE.assert_resolved(file, &format!("line {line} is not UTF-8"), &WESTERN, expected);
        assert_says(&TABLE.refusal(file, &[]).reason, "Köln");
    }
    let list = b"to;amount;id\na;5;R-1\nb;7;M\xe4rz";
    Target::Payments.assert_resolved(list, "line 3 is not UTF-8", &WESTERN, "a 5 R-1\nb 7 März");
}

#[test]
fn the_last_byte_of_a_long_file_is_checked_too() {
    let file = [b"id;city\n", &b"1;Bonn\n".repeat(2_000)[..], b"2;Gen\xe8"].concat();
    for target in [TABLE, Target::Create] {
        for flags in [&[][..], &["--rejects"]] {
            let refusal = target.refusal(&file, flags);
            assert_says(&refusal.reason, "line 2002 is not UTF-8");
            assert_eq!(refusal.choices, [["--encoding", "windows-1252"]]);
        }
    }
}

#[test]
fn utf_16_without_a_mark_needs_the_flag() {
    for text in ["id;city\r\n1;Bonn\r\n", "{\"id\":1,\"city\":\"Bonn\"}"] {
        for (file, name) in utf_16(text).iter().zip(["utf-16le", "utf-16be"]) {
            let refusal = TABLE.refusal(file, &[]);
            assert_says(&refusal.reason, "line 1 is not UTF-8");
            assert_eq!(refusal.choices, [["--encoding", "utf-16le"], ["--encoding", "utf-16be"]]);
            assert_eq!(TABLE.read(file, &["--encoding", name]).unwrap(), "1|Bonn");
        }
    }
}

#[test]
fn text_that_is_invalid_in_its_stated_encoding_is_refused_without_a_choice() {
    let [mut half_a_pair, _] = utf_16("\u{feff}id;city\n1;😀");
    half_a_pair.truncate(half_a_pair.len() - 2);
    for (file, flags) in [
        (&half_a_pair[..], &[][..]),
        (&b"id;city\n1;\x81\n"[..], &["--encoding", "shift_jis"][..]),
        // The mark wins, so the same command with --encoding would be refused again.
        (&b"\xef\xbb\xbfid;city\n1;K\xf6ln\n"[..], &[][..]),
    ] {
        let refusal = TABLE.refusal(file, flags);
        assert_says(&refusal.reason, "line 2 is not");
        assert!(refusal.choices.is_empty(), "{refusal:?}");
    }
}

#[test]
fn other_formats_are_named_with_the_next_step() {
    for (start, words) in [
        (&b"PAR1\x15\x04"[..], "a Parquet file; convert it"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1", "save it as .xlsx without a password"),
        (b"\x1f\x8b\x08", "gunzip"),
        (b"%PDF-1.7", "a PDF document"),
        (b"\n<HTML><table>", "HTML or XML"),
        (b"\xff\xfe\0\0i\0\0\0", "text in UTF-32; save it as UTF-8"),
        (b"\x89PNG\r\n\x1a\n\0\0\xff", "line 1 is not UTF-8"),
    ] {
        assert_says(&TABLE.refusal(start, &[]).reason, words);
    }
}
