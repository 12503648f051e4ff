//! Writing, loading and merging dumps.

use std::path::{Path, PathBuf};

use tempfile::TempDir;

use super::{DumpError, DumpReader, Encoding, Existing, LoadReport, Replace, dump, load, merge};
use crate::store::{File, FileOptions};

const HEAD: &str = "VERSION=3\nformat=bytevalue\ntype=btree\nmapsize=1048576\nmaxreaders=126\ndb_pagesize=4096\nHEADER=END\n";

fn text(records: &str) -> String {
    let head = HEAD.replace("4096", &crate::testing::page_bytes().to_string());
    format!("{head}{records}DATA=END\n")
}

struct Place {
    folder: TempDir,
}

impl Place {
    fn new() -> Self {
        Self { folder: TempDir::new().unwrap() }
    }

    fn file(&self) -> PathBuf {
        self.folder.path().join("file.lmdb")
    }

    fn load(&self, text: &str, replace: Replace) -> Result<LoadReport, DumpError> {
        load(DumpReader::new("the dump", text.as_bytes())?, &self.file(), replace, &mut |_| {})
    }

    fn merge(&self, text: &str, existing: Existing) -> Result<u64, DumpError> {
        merge(DumpReader::new("the dump", text.as_bytes())?, &self.file(), existing, &mut |_| {})
    }

    fn dumped(&self) -> String {
        dumped(&self.file(), Encoding::Hex)
    }

    /// The names of the files in the folder.
    fn names(&self) -> Vec<String> {
        let entries = std::fs::read_dir(self.folder.path()).unwrap();
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
    }
}

fn dumped(path: &Path, encoding: Encoding) -> String {
    let mut text = Vec::new();
    dump(path, encoding, &mut text, &mut |_, _| {}).unwrap();
    String::from_utf8(text).unwrap()
}

#[test]
fn a_loaded_file_gives_the_same_dump() {
    for records in ["", " 00\n \n", " 00\n 6b\n 0001\n ff\n ff\n 5c41\n"] {
        let place = Place::new();
        let text = text(records);
        let loaded = place.load(&text, Replace::No).unwrap();
        assert_eq!(loaded.records as usize, records.lines().count() / 2);
        assert_eq!(place.dumped(), text);
        assert_eq!(place.names(), ["file.lmdb"]);
    }
    let place = Place::new();
    place.load(&text(" 005C\n 6B0a\n"), Replace::No).unwrap();
    assert!(dumped(&place.file(), Encoding::Print).contains("HEADER=END\n \\00\\\\\n k\\0a\nDATA=END\n"));
}

#[test]
fn an_invalid_dump_is_refused_with_its_line_and_changes_nothing() {
    let long_key = format!(" {}\n \n", "00".repeat(512));
    let cases: &[(String, &str)] = &[
        (String::new(), "line 1: the dump ends here; VERSION=3"),
        ("VERSION=2\n".into(), "line 1: not a dump"),
        (text("").replace("bytevalue", "print"), "line 2: a dump made with -p"),
        (text("").replace("format=bytevalue\n", ""), "line 6: the header has no format= line"),
        (text("").replace("type=btree", "type=hash"), "line 3: type=hash"),
        (text("").replace("type=btree", "duplicates=1"), "line 3: duplicates=1: dgt files"),
        (text("").replace("type=btree", "type=btree\ntype=btree"), "line 4: type= appears twice"),
        (text("").replace("1048576", "1M"), "line 4: mapsize=1M is not a number"),
        (text("").replace("HEADER=END", "HEADER"), "line 7: the header of a dump must have lines"),
        (format!("{HEAD} 00\n 00\n"), "line 10: the dump ends here"),
        (format!("{HEAD} 00\n 00\nDATA=END"), "line 10: the dump ends within this line"),
        (format!("{HEAD} 00\nDATA=END\n"), "line 9: a record's line must start with a space"),
        (text(" 00\n 0\n"), "line 9: an odd number"),
        (text(" 0g\n 00\n"), "line 8: not hexadecimal"),
        (text("00\n 00\n"), "line 8: a record's line must start with a space"),
        (text(" \n 00\n"), "line 8: the key is empty"),
        (text(" 00\n 00\n 00\n 01\n"), "line 10: the key is not greater"),
        (text(" 01\n 00\n 00\n 01\n"), "line 10: the key is not greater"),
        (text(&long_key), "line 8: longer than 1023"),
        (text("") + "\n", "line 9: something follows DATA=END"),
        (text(" 00\n 00\n").replace('\n', "\r\n"), "line 1: ends with CR LF"),
        (text(" 00\r\n 00\n"), "line 8: ends with CR LF"),
    ];
    for (damaged, words) in cases {
        for kept in [None, Some(text(" aa\n bb\n"))] {
            let place = Place::new();
            if let Some(kept) = &kept {
                place.load(kept, Replace::No).unwrap();
            }
            let before = place.names();
            let said = place.load(damaged, Replace::Yes).unwrap_err().to_string();
            assert!(said.starts_with("the dump: ") && said.contains(words), "{words:?} is not in {said:?}");
            place.merge(damaged, Existing::Overwrite).unwrap_err();
            assert_eq!(place.names(), before);
            if let Some(kept) = &kept {
                assert_eq!(place.dumped(), *kept);
            }
        }
    }
}

#[test]
fn a_map_size_that_is_too_small_grows_and_an_odd_one_is_rounded_up() {
    let value = "ab".repeat(3_000_000);
    let records: String = (0..4).map(|number| format!(" 0{number}\n {value}\n")).collect();
    let place = Place::new();
    let loaded = place.load(&text(&records), Replace::No).unwrap();
    assert_eq!(loaded.map_bytes, 128 << 20);
    assert_eq!(place.dumped(), text(&records).replace("1048576", "134217728"));
    let odd = place.load(&text("").replace("1048576", "1048577"), Replace::Yes).unwrap();
    assert_eq!(odd.map_bytes, (1 << 20) + page_size::get() as u64);
}

#[test]
fn an_existing_file_is_replaced_only_on_request() {
    let place = Place::new();
    let first = text(" 00\n 01\n");
    let second = text(" 00\n 02\n");
    std::fs::write(place.file(), []).unwrap();
    place.load(&first, Replace::No).unwrap();
    assert!(matches!(place.load(&second, Replace::No), Err(DumpError::Exists { .. })));
    assert_eq!(place.dumped(), first);
    std::fs::write(place.folder.path().join("file.lmdb.tmp"), "of a killed process").unwrap();
    place.load(&second, Replace::Yes).unwrap();
    assert_eq!(place.dumped(), second);
    assert_eq!(place.names(), ["file.lmdb"]);
}

#[test]
fn a_merge_keeps_records_that_are_not_in_the_dump() {
    let place = Place::new();
    place.merge(&text(" 01\n 01\n 03\n 03\n"), Existing::Overwrite).unwrap();
    place.merge(&text(" 01\n aa\n 02\n aa\n"), Existing::Keep).unwrap();
    assert_eq!(place.dumped(), text(" 01\n 01\n 02\n aa\n 03\n 03\n"));
    place.merge(&text(" 01\n bb\n"), Existing::Overwrite).unwrap();
    assert_eq!(place.dumped(), text(" 01\n bb\n 02\n aa\n 03\n 03\n"));
    let full = text(&format!(" 05\n {}\n", "00".repeat(2 << 20)));
    assert!(matches!(place.merge(&full, Existing::Overwrite), Err(DumpError::Store(_))));
    let view = File::open(&place.file(), FileOptions::EXISTING).unwrap();
    assert_eq!(view.read().unwrap().len().unwrap(), 3);
}

#[test]
fn the_encoding_of_a_dump_that_was_saved_on_windows_is_named() {
    for text in ["\u{feff}VERSION=3\n", "\u{feff}VERSION=3\r\n"] {
        for to_bytes in [u16::to_le_bytes, u16::to_be_bytes] {
            let bytes: Vec<u8> = text.encode_utf16().flat_map(to_bytes).collect();
            let error = DumpReader::new("the dump", &bytes[..]).err().unwrap().to_string();
            assert!(error.contains("UTF-16"), "{error}");
        }
    }
}
