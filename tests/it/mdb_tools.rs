//! Runs the `dgt` binary as `mdb_dump`, `mdb_load`, `mdb_stat` and `mdb_copy`, and compares it with the stock LMDB
//! tools.

use std::ffi::OsStr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tests::binary::{self, Ran, run};
use tests::lmdb::{self, FILES, MERKLE, RECEIPTS};
use tests::node::Home;
use tests::stopped;

type Word<'a> = &'a dyn AsRef<OsStr>;

fn ran(program: impl AsRef<OsStr>, words: &[Word<'_>]) -> Ran {
    run(Command::new(program).args(words.iter().map(AsRef::as_ref)))
}

/// Returns a symlink named `tool` that points to the `dgt` binary.
fn under_name(home: &Home, tool: &str) -> PathBuf {
    let link = home.scratch(tool);
    if !link.exists() {
        std::os::unix::fs::symlink(binary::dgt(), &link).unwrap();
    }
    link
}

fn lock_of(file: &Path) -> PathBuf {
    file.with_file_name(format!("{}-lock", file.file_name().unwrap().to_str().unwrap()))
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_binary_prints_the_same_as_the_stock_tools() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    for name in FILES {
        let file = home.file(name);
        for (tool, options) in [
            ("mdb_dump", &["-n"][..]),
            ("mdb_dump", &["-np"]),
            ("mdb_stat", &["-n"]),
            ("mdb_stat", &["-nr"]),
            ("mdb_stat", &["-nrr"]),
        ] {
            let words: Vec<Word<'_>> =
                options.iter().map(|word| word as Word<'_>).chain([&file as Word<'_>]).collect();
            // With `-r` the stock tool exits with 1 even on success, so its exit code is ignored.
            let stock = ran(tool, &words).stdout;
            std::fs::remove_file(lock_of(&file)).unwrap();
            // With `-p`, Debian 12's `mdb_dump` does not escape backslashes, but dgt and later LMDB versions do.
            let comparable =
                |text: String| if *options == ["-np"] { text.replace(r"\\", r"\") } else { text };
            let ours = comparable(ran(under_name(&home, tool), &words).ok());
            assert!(ours == stock, "{tool} {options:?} {name}");
            let ours = ran(binary::dgt(), &[&[&"mdb" as Word<'_>, &&tool[4..]], &words[..]].concat()).ok();
            assert!(comparable(ours) == stock, "dgt mdb {tool} {options:?} {name}");
        }
        let environment = |text: String| {
            // Skip the reader count: only one of the two implementations counts its own reader slot.
            text.lines().filter(|line| !line.contains("readers used")).map(str::to_owned).collect::<Vec<_>>()
        };
        let stock = ran("mdb_stat", &[&"-ne", &file]).ok();
        std::fs::remove_file(lock_of(&file)).unwrap();
        assert_eq!(
            environment(ran(under_name(&home, "mdb_stat"), &[&"-ne", &file]).ok()),
            environment(stock)
        );
        assert!(!lock_of(&file).exists(), "a lock file was left behind");
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn copies_equal_those_of_the_stock_tool() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    for name in FILES {
        let file = home.file(name);
        for options in ["-n", "-nc"] {
            let theirs = home.scratch("theirs");
            let ours = home.scratch("ours");
            // The stock tool does not accept combined options.
            let words: &[Word<'_>] = if options == "-n" { &[&"-n"] } else { &[&"-n", &"-c"] };
            ran("mdb_copy", &[words, &[&file, &theirs]].concat()).ok();
            std::fs::remove_file(lock_of(&file)).unwrap();
            ran(under_name(&home, "mdb_copy"), &[&options, &file, &ours]).ok();
            let bytes = std::fs::read(&ours).unwrap();
            assert!(bytes == std::fs::read(&theirs).unwrap(), "mdb_copy {options} {name}");
            let refusal = ran(under_name(&home, "mdb_copy"), &[&options, &file, &ours]).failed(1);
            assert!(refusal.contains("ours") && refusal.contains("exists"), "{refusal}");
            let mut to_stdout = Command::new(under_name(&home, "mdb_copy"));
            let output = to_stdout.arg(options).arg(&file).output().unwrap();
            assert!(
                output.status.success() && output.stdout == bytes,
                "mdb_copy {options} {name}: wrong output"
            );
            for path in [&theirs, &ours] {
                std::fs::remove_file(path).unwrap();
            }
        }
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn mdb_load_merges_like_the_stock_tool_but_atomically() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    let tool = under_name(&home, "mdb_load");
    let text = home.scratch("text");
    let part = |lines: &str| {
        format!("VERSION=3\nformat=bytevalue\ntype=btree\nmapsize=1048576\nHEADER=END\n{lines}DATA=END\n")
    };
    let first = part(" 01\n 01\n 03\n 03\n");
    let second = part(" 01\n aa\n 02\n aa\n");
    for options in [&[][..], &["-N"]] {
        let files = [home.scratch("theirs"), home.scratch("ours")];
        for (program, file) in [Path::new("mdb_load"), &tool].into_iter().zip(&files) {
            for dump in [&first, &second] {
                std::fs::write(&text, dump).unwrap();
                let options = options.iter().map(|word| word as Word<'_>);
                let words: Vec<Word<'_>> = [&"-n" as Word<'_>, &"-f", &text]
                    .into_iter()
                    .chain(options)
                    .chain([file as Word<'_>])
                    .collect();
                ran(program, &words).ok();
            }
        }
        let records = |file: &Path| lmdb::dump(file).split_once("HEADER=END").unwrap().1.to_owned();
        assert_eq!(records(&files[1]), records(&files[0]), "{options:?}");
        for file in files {
            lmdb::remove(&file);
        }
    }
    // Load from standard input into a new file. Then check that dgt refuses damaged dumps, for which the stock tool
    // would exit with 0 despite the missing data.
    let whole = lmdb::dump(&home.file(MERKLE));
    let file = home.scratch("merged");
    std::fs::write(&text, &whole).unwrap();
    let mut load = Command::new(&tool);
    run(load.arg("-n").arg(&file).stdin(Stdio::from(std::fs::File::open(&text).unwrap()))).ok();
    assert!(lmdb::dump(&file) == whole);
    let _ = std::fs::remove_file(lock_of(&file));
    let more = whole.replace("HEADER=END\n", "HEADER=END\n 00\n ff\n 0000\n ee\n");
    for damaged in
        [more.replace('\n', "\r\n"), more.replace("DATA=END\n", ""), more[..more.len() / 2].to_owned()]
    {
        std::fs::write(&text, damaged).unwrap();
        let refusal = ran(&tool, &[&"-n", &"-f", &text, &file]).failed(1);
        assert!(refusal.contains("line "), "{refusal}");
        assert!(lmdb::dump(&file) == whole, "a damaged dump was partly loaded");
        let _ = std::fs::remove_file(lock_of(&file));
    }
}

#[test]
fn unsupported_options_and_files_of_a_running_node_are_refused() {
    let (home, head) = stopped::node();
    let file = home.file(RECEIPTS);
    for (tool, words, expected) in [
        ("mdb_dump", &["-a", "-n"][..], "-a is not supported"),
        ("mdb_dump", &["-n", "-s", "name"], "-s is not supported"),
        ("mdb_dump", &[], "-n must be given"),
        ("mdb_stat", &["-n", "-f"], "-f is not supported"),
        ("mdb_load", &["-n", "-T"], "-T is not supported"),
        ("mdb_load", &["-n", "-x"], "usage: mdb_load"),
        ("mdb_copy", &["-nv"], "-v is not supported"),
    ] {
        let words: Vec<Word<'_>> =
            words.iter().map(|word| word as Word<'_>).chain([&file as Word<'_>]).collect();
        let error = ran(under_name(&home, tool), &words).failed(1);
        assert!(error.contains(expected), "the error should contain {expected}: {error}");
    }
    assert!(ran(under_name(&home, "mdb_dump"), &[&"-V"]).ok().starts_with("LMDB 0.9"));
    let node = home.start();
    assert_eq!(node.client().head(), head);
    for tool in ["mdb_dump", "mdb_stat", "mdb_copy", "mdb_load"] {
        let refusal = ran(under_name(&home, tool), &[&"-n", &file]).failed(1);
        assert!(refusal.contains(&format!("held by process {}", node.pid())), "{tool}: {refusal}");
    }
    node.stop();
}
