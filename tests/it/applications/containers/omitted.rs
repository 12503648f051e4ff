//! Writing only some columns of existing rows.

use tests::user::{User, assert_says, assert_says_all};

use crate::applications::containers::common::with_container;

const COLUMNS: &str = "'id LONG PRIMARY KEY, name STRING, price DOUBLE, remark STRING'";
const ROWS: &str = "id,name,price,remark\n1,Bolt,1.0,\n2,,2.0,\n";
/// Ways to set the price of row 1 without supplying its name.
const WRITES: [&str; 4] = [
    "import t prices.csv",
    "import t all.csv --ignore name",
    "import t bare.csv --columns id,price",
    "put t id=1 price=5",
];

fn save_files(user: &User) {
    user.save("rows.csv", ROWS);
    user.save("prices.csv", "id,price\n1,5\n");
    user.save("all.csv", "id,name,price\n1,Nut,5\n");
    user.save("bare.csv", "1,5\n");
}

#[test]
fn a_script_cannot_erase_a_value_by_omitting_its_column() {
    let (user, node) = with_container(COLUMNS);
    save_files(&user);
    user.ok("dgt container import t rows.csv");
    let head = node.client().head();
    for write in
        WRITES.into_iter().chain(["put t id=1 price=5 --wait 0", "put t id=1 price=5 --idempotency-key k"])
    {
        let refusal = user.run(&format!("dgt container {write}")).failed(2);
        let cause = if write.starts_with("put") {
            "erase the values of name in 1 existing row of t"
        } else {
            "1 line conflicts with a stored row of t"
        };
        assert_says_all(&refusal, &[cause, "--merge", "--replace"]);
    }
    assert_eq!(node.client().head(), head);

    // A retry finds its first result, although it would erase a value by now.
    let keyed = "dgt container put t id=2 price=3 --idempotency-key k";
    user.ok(&format!("{keyed} && dgt container put t id=2 name=Nut --merge"));
    assert_eq!(user.json(keyed)["outcome"], "already_done");
    user.ok(r"dgt container import t <(printf 'id,name,price\n1,,5') --merge");
    assert_eq!(user.ok("dgt container export t"), "id,name,price,remark\n1,,5.0,\n2,Nut,3.0,\n");
    user.ok("dgt container put t id=2 --replace --idempotency-key replace");
    assert_says(&user.ok("dgt container export t"), "\n2,,,\n");
}

#[test]
fn there_is_no_warning_unless_a_value_is_lost() {
    let (user, _node) = with_container(COLUMNS);
    save_files(&user);
    user.ok("dgt container import t rows.csv");
    user.save("others.csv", "id,price\n2,2\n3,7\n");
    let quiet = |script: &str| {
        let ran = user.run(script);
        assert!(!ran.stderr.contains("warning"), "{ran:?}");
        ran.ok();
    };
    quiet("dgt container import t others.csv && dgt container put t id=2 price=8");
    // The rows of a dropped container stay in the state, but are neither lost nor kept.
    user.ok("dgt container drop t");
    user.ok(&format!("dgt container create t {COLUMNS}"));
    quiet("dgt container import t prices.csv --merge && dgt container put t id=3 --merge");
    assert_eq!(user.ok("dgt container export t"), "id,name,price,remark\n1,,5.0,\n3,,,\n");
}

#[test]
fn each_json_object_omits_the_keys_that_it_lacks() {
    let (user, _node) = with_container(COLUMNS);
    save_files(&user);
    user.save("changes.jsonl", r#"{"id": 1, "price": null} {"id": 2, "name": "Nut"}"#.replace("} ", "}\n"));
    user.ok("dgt container import t rows.csv");
    let refusal = user.run("dgt container import t changes.jsonl --dry-run").failed(2);
    assert_says_all(&refusal, &["2 lines conflict", "NULL in the column price", "--replace"]);
    user.ok("dgt container import t changes.jsonl --merge");
    assert_eq!(user.ok("dgt container export t"), "id,name,price,remark\n1,Bolt,,\n2,Nut,2.0,\n");
}

#[test]
fn merging_needs_a_required_column_only_for_new_rows() {
    let (user, node) =
        with_container("'id LONG PRIMARY KEY, n LONG NOT NULL, remark STRING, name STRING NOT NULL'");
    user.ok("dgt container put t id=1 n=1 remark=old name=Bolt");
    let head = node.client().head();
    user.refused(
        r"dgt container import t <(printf 'id,n\n1,2\n2,2') --merge",
        "line 3 is a new row, but has no value for the column name",
    );
    user.refused(r"dgt container import t <(printf 'id,n\n1,') --merge", "line 2, n: NULL is not allowed");
    user.refused("dgt container put t id=2 n=2 --merge", "name: NULL is not allowed");
    assert_eq!(node.client().head(), head);
    user.ok(r"dgt container import t <(printf 'id,remark\n1,') --merge");
    user.ok("dgt container put t id=1 n=3 --merge");
    assert_eq!(user.ok("dgt container export t"), "id,n,remark,name\n1,3,,Bolt\n");
}

#[test]
#[ignore = "needs script"]
fn at_a_terminal_a_put_prompts_before_it_erases_a_value_and_an_import_refuses() {
    let (user, node) = with_container(COLUMNS);
    save_files(&user);
    user.ok("dgt container import t rows.csv");
    let answer = |answer: &str, write: &str| {
        user.at_terminal(&format!("dgt container {write}"), &format!("{answer}\n"))
    };
    let head = node.client().head();
    let [import, .., put] = WRITES;
    let ran = answer("n", put);
    assert_says(&ran.stdout, "Erase them? [y/N]");
    ran.failed(1);
    answer("y", import).failed(2);
    assert_eq!(node.client().head(), head);
    answer("y", put).ok();
    assert_says(&user.ok("dgt container export t"), "\n1,,5.0,\n");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn omitted_values_are_kept_or_erased_as_the_flag_says() {
        let (user, _node) = with_container(COLUMNS);
        save_files(&user);
        for write in WRITES {
            for (flag, row) in [("--replace", "1,,5.0,"), ("--merge", "1,Bolt,5.0,")] {
                user.ok("dgt container import t rows.csv --replace");
                let ran = user.run(&format!("dgt container {write} {flag}"));
                assert!(!ran.stderr.contains("warning"), "{write} {flag}: {ran:?}");
                ran.ok();
                assert_eq!(
                    user.ok("dgt container export t"),
                    ROWS.replace("1,Bolt,1.0,", row),
                    "{write} {flag}"
                );
            }
        }
        assert_eq!(user.ok("dgt container import t prices.csv --merge"), "t: 0 rows written, 1 unchanged\n");
    }
}
