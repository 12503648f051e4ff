//! What the writing commands print, and that their exit codes follow from their outcomes.

use std::process::Stdio;

use serde_json::{Value, json};
use tests::user::{User, assert_says};

use crate::applications::containers::common::{lone, with_container};
use crate::applications::containers::races::overtaken_by;

/// The exit code, the outcome, and the whole object of `-F json`.
fn outcome(user: &User, command: &str) -> (i32, String, Value) {
    let ran = user.run(&format!("dgt container {command} -F json"));
    let object: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
    (ran.code.unwrap(), object["outcome"].as_str().unwrap().to_owned(), object)
}

#[test]
fn a_write_prints_one_line_and_a_repeated_definition_is_unchanged() {
    let (user, node) = lone();
    user.ok("dgt keygen && dgt keygen other --key-dir .");
    let prints = |command: &str, line: &str| {
        let ran = user.run(&format!("dgt container {command}"));
        assert_eq!((ran.code, ran.stdout, ran.stderr), (Some(0), format!("{line}\n"), String::new()));
    };
    let is_unchanged = |command: &str| {
        let head = node.client().head();
        let (code, word, _) = outcome(&user, command);
        assert_eq!((code, word.as_str()), (0, "unchanged"), "{command}");
        assert_eq!(node.client().head(), head);
    };
    let create = "create t 'id LONG PRIMARY KEY, name STRING' --index name --writer '*'";
    prints(create, "created the container t");
    is_unchanged(create);
    for other in [create.replace(" --index name", ""), format!("{create} --key other.priv")] {
        let refusal = user.fails(&format!("dgt container {other}"));
        assert!(refusal.starts_with("error: rejected: "), "{refusal}");
    }

    prints("put t id=1 name=Bolt", "wrote 1 row to t");
    prints("put t id=2 name=Nut --idempotency-key nut", "wrote 1 row to t");
    prints("delete t 1", "deleted 1 row from t");
    let alter = "alter t --add 'price LONG' --rename name=title";
    prints(alter, "altered the container t");
    is_unchanged(alter);
    prints("drop t", "dropped the container t");
    is_unchanged("drop t");
    user.refused("dgt container drop mistyped", "there is no container mistyped");
}

#[test]
fn an_import_finishes_its_work_although_nobody_reads_its_output() {
    let (user, _node) = lone();
    user.save("fees.csv", "id,amount\n1,100.00\n2,250.00\n");
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut import = user.command("dgt container import fees fees.csv --create");
    let ended = import.stdin(Stdio::null()).stdout(writer).stderr(Stdio::null()).status().unwrap();
    assert_eq!(ended.code(), Some(0));
    assert_eq!(user.ok("dgt container export fees"), "id,amount\n1,100.00\n2,250.00\n");
}

#[test]
fn an_import_that_stops_after_some_rows_is_incomplete_and_counts_them() {
    let (user, node) = with_container("'id LONG PRIMARY KEY' --insert-only");
    user.save("bad.csv", "id\n1\nx\n1\n");
    let (code, word, object) = outcome(&user, "import t bad.csv");
    assert_eq!((code, word.as_str(), &object["rows_written"]), (1, "refused", &json!(0)));
    let (code, word, object) = outcome(&user, "import t bad.csv --rejects rejects.csv");
    assert_eq!((code, word.as_str(), &object["rows_written"]), (5, "incomplete", &json!(1)));
    assert_eq!(object["rows_skipped"], json!({"bad": 1, "expired": 0, "repeated": 1, "unchanged": 0}));

    // The first post creates the container, and the import waits for the second before it sends the third.
    let lines: String = (1..=1_001).map(|id| format!("{id},part\n")).collect();
    user.save("parts.csv", format!("id,name\n{lines}"));
    let url = overtaken_by(&node, "dgt container put parts id=1001 name=other", 2);
    let (code, word, object) = outcome(&user, &format!("import parts parts.csv --create --url {url}"));
    assert_eq!((code, word.as_str(), &object["rows_written"]), (5, "incomplete", &json!(1_000)));
    assert_eq!(object["rows_skipped"]["unchanged"], 0);
    assert_says(object["message"].as_str().unwrap(), "run the import again");
    assert_eq!(
        user.ok("dgt container import parts parts.csv --merge"),
        "parts: 1 row written, 1000 unchanged\n"
    );
}
