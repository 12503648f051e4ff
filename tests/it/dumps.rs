//! Checks that `dgt dump` and `dgt load` are compatible with the stock LMDB tools, and that a damaged dump is never
//! partially loaded.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use ledger::backup::{DumpError, DumpReader, Encoding, Replace, dump, load};
use tests::binary::{Ran, run};
use tests::lmdb::{self, BLOCK, FILES, IDS, MERKLE};
use tests::node::Home;
use tests::random::Random;
use tests::stopped;

fn dgt(home: &Home, words: &[&dyn AsRef<OsStr>]) -> Ran {
    home.dgt(words.iter().map(AsRef::as_ref))
}

#[test]
#[ignore = "needs the LMDB tools"]
fn dumps_equal_those_of_the_stock_tools_and_load_in_both() {
    let (home, head) = stopped::node();
    let digests = home.digests();
    for name in FILES {
        let file = home.file(name);
        let stock = lmdb::dump(&file);
        let ours = dgt(&home, &[&"dump", &file]).ok();
        assert!(ours == stock, "the dump of {name} differs from mdb_dump's");
        let plain = home.scratch("plain.dump");
        let packed = home.scratch("packed.dump");
        dgt(&home, &[&"dump", &file, &"-o", &plain]).ok();
        dgt(&home, &[&"dump", &file, &"--compress", &"-o", &packed]).ok();
        assert!(std::fs::read_to_string(&plain).unwrap() == stock, "{name} with -o");
        let unpacked =
            run(Command::new("gunzip").arg("-c").stdin(std::fs::File::open(&packed).unwrap())).ok();
        assert!(unpacked == stock, "{name} with --compress");
        // Load the output of `dgt dump` with `mdb_load`. Then load the plain and compressed dumps with `dgt load`.
        lmdb::load(&ours, &file);
        assert!(lmdb::dump(&file) == stock, "{name} differs after `mdb_load`");
        for dumped in [&plain, &packed] {
            dgt(&home, &[&"load", &"-f", dumped, &"--replace", &file]).ok();
            assert!(lmdb::dump(&file) == stock, "{name} differs after `dgt load`");
        }
    }
    assert_eq!(home.digests(), digests);
    let node = home.start();
    assert_eq!(node.client().head(), head);
    node.stop();
}

#[test]
fn a_node_continues_on_files_that_were_dumped_and_loaded_again() {
    let (home, head) = stopped::node();
    let digests = home.digests();
    for name in FILES {
        let text = home.scratch(name);
        dgt(&home, &[&"dump", &home.file(name), &"-o", &text]).ok();
        lmdb::remove(&home.file(name));
        dgt(&home, &[&"load", &"-f", &text, &home.file(name)]).ok();
    }
    assert_eq!(home.digests(), digests);
    let node = home.start();
    assert_eq!(node.client().head(), head);
    stopped::fill(&node, "loaded");
    node.stop();
}

#[test]
fn dgt_load_reads_standard_input_and_creates_the_file() {
    let (home, _) = stopped::node();
    let file = home.file(MERKLE);
    let copy = home.scratch("copy.lmdb");
    let text = home.scratch("text");
    dgt(&home, &[&"dump", &file, &"-o", &text]).ok();
    let mut command = home.command();
    command.arg("load").arg(&copy).stdin(Stdio::from(std::fs::File::open(&text).unwrap()));
    assert!(run(&mut command).ok().contains("records"));
    assert!(dgt(&home, &[&"dump", &copy]).ok() == std::fs::read_to_string(&text).unwrap());
}

/// A folder into which the test loads dumps by calling the library directly.
struct Place {
    folder: tempfile::TempDir,
    /// Before each load, the folder contains a file with these records, given as a dump. `None` if the folder starts
    /// empty.
    before: Option<String>,
}

impl Place {
    /// Loads a dump. If loading succeeds, asserts that the file matches the dump. If it fails, asserts that the file is
    /// unchanged. In both cases, no other file may be left in the folder.
    fn load(&self, text: &[u8]) -> Result<u64, DumpError> {
        let file = self.folder.path().join("file.lmdb");
        // Create the file that the load will replace. To save time, reuse the file if a failed load left it in place.
        if let Some(before) = self.before.as_ref().filter(|_| !file.exists()) {
            load(DumpReader::new("before", before.as_bytes()).unwrap(), &file, Replace::No, &mut |_| {})
                .unwrap();
        }
        let loaded = DumpReader::new("the dump", text)
            .and_then(|reader| load(reader, &file, Replace::Yes, &mut |_| {}))
            .map(|loaded| loaded.records);
        let expected = match &loaded {
            Ok(_) => Some(String::from_utf8(text.to_vec()).unwrap().to_lowercase()),
            Err(_) => self.before.clone().map(|before| before.to_lowercase()),
        };
        assert_eq!(dumped(&file).map(|text| text.to_lowercase()), expected, "after {loaded:?}");
        let beside: Vec<_> = std::fs::read_dir(self.folder.path()).unwrap().collect();
        assert_eq!(beside.len(), usize::from(expected.is_some()), "{beside:?}");
        if loaded.is_ok() {
            std::fs::remove_file(&file).unwrap();
        }
        loaded
    }
}

fn dumped(file: &Path) -> Option<String> {
    let mut text = Vec::new();
    file.exists().then(|| dump(file, Encoding::Hex, &mut text, &mut |_, _| {}).unwrap())?;
    Some(String::from_utf8(text).unwrap())
}

/// Returns a real dump of a few hundred lines, and two folders to load it into. The first folder is empty; in the
/// second, the load replaces an existing file.
fn small_dump() -> (String, [Place; 2]) {
    let (home, _) = stopped::node();
    let all = dumped(&home.file(MERKLE)).unwrap();
    let (head, records) = all.split_once("HEADER=END\n").unwrap();
    let head = head.replace("mapsize=68719476736", "mapsize=1048576");
    // Keep only the first 120 records, so that the tests run fast.
    let records: Vec<&str> = records.lines().filter(|line| line.starts_with(' ')).take(240).collect();
    let text = format!("{head}HEADER=END\n{}\nDATA=END\n", records.join("\n"));
    let before = format!("{head}HEADER=END\n 00\n 01\nDATA=END\n");
    let place = |before| Place { folder: tempfile::tempdir().unwrap(), before };
    (text, [place(None), place(Some(before))])
}

#[test]
fn a_truncated_dump_is_refused_and_changes_nothing() {
    let (text, places) = small_dump();
    let mut random = Random::from_env();
    let lines = text.match_indices('\n').map(|(at, _)| at + 1);
    let bytes = (0..1_000).map(|_| random.index(text.len()));
    let mut refused = 0;
    for cut in lines.filter(|at| *at < text.len()).chain(bytes) {
        let place = &places[refused % 2];
        let error = place.load(&text.as_bytes()[..cut]).expect_err("a truncated dump was loaded");
        assert!(error.to_string().contains("line "), "{error}");
        refused += 1;
    }
    assert!(refused > 1_200, "only {refused} truncated dumps");
    assert_eq!(places[0].load(text.as_bytes()).unwrap(), 120);
    assert_eq!(places[1].load(text.as_bytes()).unwrap(), 120);
}

/// Splits `text` into lines and applies `change` to them.
fn with_lines(text: &str, change: impl FnOnce(&mut Vec<&str>)) -> String {
    let mut lines = text.lines().collect();
    change(&mut lines);
    lines.join("\n") + "\n"
}

#[test]
fn a_changed_dump_is_refused_with_its_line_number_or_loaded_exactly() {
    let (text, places) = small_dump();
    let head = text.lines().position(|line| line == "HEADER=END").unwrap() + 1;
    let last = text.lines().count() - 1;
    let upper = text[text.find("END\n").unwrap()..].to_uppercase();
    let upper = format!("{}{upper}", &text[..text.find("END\n").unwrap()]);
    let cases = BTreeMap::from([
        ("CRLF", (text.replace('\n', "\r\n"), "line 1: ends with CR LF")),
        (
            "records swapped",
            (
                with_lines(&text, |lines| {
                    lines.swap(head + 2, head + 4);
                    lines.swap(head + 3, head + 5);
                }),
                "the key is not greater",
            ),
        ),
        (
            "a duplicate record",
            (
                with_lines(&text, |lines| {
                    lines.insert(head, lines[head + 1]);
                    lines.insert(head, lines[head + 1]);
                }),
                "the key is not greater",
            ),
        ),
        ("a missing line", (with_lines(&text, |lines| _ = lines.remove(last - 1)), "a record's line must")),
        (
            "a missing digit",
            (
                with_lines(&text, |lines| lines[head + 2] = &lines[head + 2][..lines[head + 2].len() - 1]),
                "an odd number of hexadecimal digits",
            ),
        ),
        (
            "a missing space",
            (with_lines(&text, |lines| lines[head] = &lines[head][1..]), "must start with a space"),
        ),
        ("another version", (text.replace("VERSION=3", "VERSION=2"), "line 1: not a dump")),
        ("a dump in printable form", (text.replace("bytevalue", "print"), "line 2: a dump made with -p")),
        ("a named database", (text.replace("type=btree", "database=x\ntype=btree"), "a named database")),
        ("duplicates", (text.replace("HEADER", "dupsort=1\nHEADER"), "dupsort=1: dgt files")),
        ("two dumps", (format!("{text}{text}"), "something follows DATA=END")),
        ("an empty file", (String::new(), "line 1: the dump ends here")),
    ]);
    for place in &places {
        for (name, (changed, words)) in &cases {
            assert_ne!(*changed, text, "{name}");
            let error = place.load(changed.as_bytes()).expect_err(name).to_string();
            assert!(
                error.contains(words) && error.contains("line "),
                "{name}: {words:?} is missing from {error}"
            );
        }
        assert_eq!(place.load(upper.as_bytes()).unwrap(), 120, "upper case");
    }
}

#[test]
fn dgt_load_reports_errors_and_changes_nothing() {
    let (home, head) = stopped::node();
    let file = home.file(BLOCK);
    let text = home.scratch("text");
    dgt(&home, &[&"dump", &file, &"-o", &text]).ok();
    let whole = std::fs::read_to_string(&text).unwrap();
    let refusal = dgt(&home, &[&"load", &"-f", &text, &file]).failed(1);
    assert!(refusal.contains(BLOCK) && refusal.contains("--replace"), "{refusal}");
    let lines = whole.lines().count();
    for (number, cut) in [(1, 0), (lines / 2, lines / 2 - 1), (lines, lines - 1)] {
        let part: String = whole.lines().take(cut).map(|line| format!("{line}\n")).collect();
        std::fs::write(&text, part).unwrap();
        let refusal = dgt(&home, &[&"load", &"-f", &text, &"--replace", &file]).failed(1);
        assert!(refusal.contains(&format!("line {number}: the dump ends here")), "{refusal}");
        assert!(dgt(&home, &[&"dump", &file]).ok() == whole);
    }
    let packed = home.scratch("packed");
    dgt(&home, &[&"dump", &file, &"--compress", &"-o", &packed]).ok();
    let mut bytes = std::fs::read(&packed).unwrap();
    bytes.truncate(bytes.len() - 1);
    std::fs::write(&packed, bytes).unwrap();
    dgt(&home, &[&"load", &"-f", &packed, &"--replace", &file]).failed(1);
    let garbage = home.scratch("garbage");
    std::fs::write(&garbage, [0x5a; 8192]).unwrap();
    for file in [&garbage, &home.scratch("absent")] {
        dgt(&home, &[&"dump", file]).failed(1);
    }
    let mut names: Vec<PathBuf> =
        std::fs::read_dir(home.data()).unwrap().map(|entry| entry.unwrap().path()).collect();
    names.sort();
    let mut expected = Vec::from_iter(FILES.into_iter().chain([IDS]).map(|name| home.file(name)));
    expected.sort();
    assert_eq!(names, expected);
    let node = home.start();
    assert_eq!(node.client().head(), head);
    for words in [&[&"dump" as &dyn AsRef<OsStr>, &file][..], &[&"load", &"-f", &text, &"--replace", &file]] {
        let refusal = dgt(&home, words).failed(1);
        assert!(refusal.contains(&format!("held by process {}", node.pid())), "{refusal}");
    }
    node.stop();
}
