//! Runs the `dgt` binary as `mdb_dump`, `mdb_load`, `mdb_stat` and `mdb_copy`, and compares it with the stock LMDB
//! tools.

use std::path::{Path, PathBuf};

use tests::lmdb::{self, FILES, MERKLE, RECEIPTS};
use tests::node::Home;
use tests::stopped;
use tests::user::{User, assert_says_all};

/// A user who has a symlink to `dgt` for each tool, such as `./mdb_dump`.
fn with_links(home: &Home) -> User {
    home.user().ok("for tool in dump load stat copy; do ln -s \"$(command -v dgt)\" mdb_$tool; done");
    home.user()
}

fn lock_of(file: &Path) -> PathBuf {
    file.with_file_name(format!("{}-lock", file.file_name().unwrap().to_str().unwrap()))
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_binary_prints_the_same_as_the_stock_tools() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    let user = with_links(&home);
    for name in FILES {
        let file = home.file(name);
        let user = user.clone().with("FILE", &file);
        for (tool, options) in
            [("dump", "-n"), ("dump", "-np"), ("stat", "-n"), ("stat", "-nr"), ("stat", "-nrr")]
        {
            let words = format!("{tool} {options} $FILE");
            // With `-r` the stock tool exits with 1 even on success, so its exit code is ignored.
            let stock = user.run(&format!("mdb_{words}")).stdout;
            std::fs::remove_file(lock_of(&file)).unwrap();
            // With `-p`, Debian 12's `mdb_dump` does not escape backslashes, but dgt and later LMDB versions do.
            let comparable = |text: String| if options == "-np" { text.replace(r"\\", r"\") } else { text };
            let ours = comparable(user.ok(&format!("./mdb_{words}")));
            assert!(ours == stock, "{tool} {options:?} {name}");
            let ours = user.ok(&format!("dgt mdb {words}"));
            assert!(comparable(ours) == stock, "dgt mdb {tool} {options:?} {name}");
        }
        let environment = |text: String| {
            // Skip the reader count: only one of the two implementations counts its own reader slot.
            text.lines().filter(|line| !line.contains("readers used")).map(str::to_owned).collect::<Vec<_>>()
        };
        let stock = user.ok("mdb_stat -ne $FILE");
        std::fs::remove_file(lock_of(&file)).unwrap();
        assert_eq!(environment(user.ok("./mdb_stat -ne $FILE")), environment(stock));
        assert!(!lock_of(&file).exists(), "a lock file was left behind");
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn copies_equal_those_of_the_stock_tool() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    let user = with_links(&home);
    for name in FILES {
        let file = home.file(name);
        let user = user.clone().with("FILE", &file);
        // The stock tool does not accept combined options.
        for (options, separate) in [("-n", "-n"), ("-nc", "-n -c")] {
            user.ok(&format!("mdb_copy {separate} $FILE theirs; rm $FILE-lock"));
            let copy = format!("./mdb_copy {options} $FILE");
            user.ok(&format!("{copy} ours; cmp ours theirs"));
            assert_says_all(&user.fails(&format!("{copy} ours")), &["ours", "exists"]);
            user.ok(&format!("{copy} | cmp - ours; rm ours theirs"));
        }
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn mdb_load_merges_like_the_stock_tool_but_atomically() {
    tests::tools::require("mdb_dump");
    let (home, _) = stopped::node();
    let user = with_links(&home);
    let part = |lines: &str| {
        format!("VERSION=3\nformat=bytevalue\ntype=btree\nmapsize=1048576\nHEADER=END\n{lines}DATA=END\n")
    };
    let first = part(" 01\n 01\n 03\n 03\n");
    let second = part(" 01\n aa\n 02\n aa\n");
    for options in ["", "-N"] {
        let files = [home.scratch("theirs"), home.scratch("ours")];
        for dump in [&first, &second] {
            user.save("text", dump);
            user.ok(&format!("mdb_load -n -f text {options} theirs; ./mdb_load -n -f text {options} ours"));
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
    user.save("text", &whole);
    user.ok("./mdb_load -n merged < text");
    assert!(lmdb::dump(&file) == whole);
    let _ = std::fs::remove_file(lock_of(&file));
    let more = whole.replace("HEADER=END\n", "HEADER=END\n 00\n ff\n 0000\n ee\n");
    for damaged in
        [more.replace('\n', "\r\n"), more.replace("DATA=END\n", ""), more[..more.len() / 2].to_owned()]
    {
        user.save("text", damaged);
        user.refused("./mdb_load -n -f text merged", "line ");
        assert!(lmdb::dump(&file) == whole, "a damaged dump was partly loaded");
        let _ = std::fs::remove_file(lock_of(&file));
    }
}

#[test]
fn unsupported_options_and_files_of_a_running_node_are_refused() {
    let (home, head) = stopped::node();
    let user = with_links(&home).with("FILE", home.file(RECEIPTS));
    for (words, expected) in [
        ("mdb_dump -a -n", "-a is not supported"),
        ("mdb_dump -n -s name", "-s is not supported"),
        ("mdb_dump", "-n must be given"),
        ("mdb_stat -n -f", "-f is not supported"),
        ("mdb_load -n -T", "-T is not supported"),
        ("mdb_load -n -x", "usage: mdb_load"),
        ("mdb_copy -nv", "-v is not supported"),
    ] {
        user.refused(&format!("./{words} $FILE"), expected);
    }
    assert!(user.ok("./mdb_dump -V").starts_with("LMDB 0.9"));
    let node = home.start();
    assert_eq!(node.client().head(), head);
    for tool in ["mdb_dump", "mdb_stat", "mdb_copy", "mdb_load"] {
        user.refused(&format!("./{tool} -n $FILE"), &format!("held by process {}", node.pid()));
    }
    node.stop();
}
