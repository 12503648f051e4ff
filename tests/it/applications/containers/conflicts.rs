//! An import adds rows, and changes stored ones only with `--merge` or `--replace`.

use tests::user::{assert_says, assert_says_all};

use crate::applications::containers::common::{lone, run_printed};

#[test]
fn a_second_logger_does_not_replace_the_first() {
    let (user, node) = lone();
    // The second logger also has readings at times that the first lacks.
    for (name, degrees, hours) in [("A", 31, 0..20), ("B", 18, 5..24)] {
        let line = |hour| format!("2026-10-01 {hour:02}:00:00,TL-{name},{degrees}.5\n");
        let lines: String = hours.rev().map(line).collect();
        user.save(&format!("logger {name}.csv"), format!("Time,Logger,Temperature\n{lines}"));
    }
    user.ok("dgt container import temps 'logger A.csv' --create --primary-key time");
    let (first, head) = (user.ok("dgt container export temps"), node.client().head());

    let import = "dgt container import temps 'logger B.csv'";
    let refusal = user.run(import).failed(2);
    assert_says_all(
        &refusal,
        &[
            "15 lines conflict with stored rows of temps",
            "key is (time)",
            "Line 6 has the key (2026-10-01T19:00:00.000Z)",
            r#""TL-B" in the column logger, where the stored row has "TL-A""#,
            "another --primary-key",
        ],
    );
    assert!(!refusal.contains("--replace"), "it would do the same as --merge: {refusal}");
    for flag in ["--dry-run", "--rejects rejects.csv", "--strict=false"] {
        assert_says(&user.run(&format!("{import} {flag}")).failed(2), "15 lines conflict");
    }
    assert_eq!(user.ok("dgt container import temps 'logger A.csv'"), "temps: 0 rows written, 20 unchanged\n");
    assert_eq!(node.client().head(), head);
    assert_eq!(user.ok("dgt container export temps"), first);

    assert_eq!(run_printed(&user, &refusal, "--merge").ok(), "temps: 19 rows written\n");
    let merged = user.ok("dgt container export temps");
    assert_eq!([merged.matches("TL-A").count(), merged.matches("TL-B").count()], [5, 19]);
    assert_eq!(user.ok(import), "temps: 0 rows written, 19 unchanged\n");
}

#[test]
fn only_the_supplied_columns_are_compared() {
    let (user, _node) = lone();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, name STRING, price LONG'");
    user.ok("dgt container put t id=1 name=Bolt price=5");
    user.save("same.csv", "id,price\n1,5\n2,7\n");
    assert_eq!(user.ok("dgt container import t same.csv"), "t: 1 row written, 1 unchanged\n");

    user.save("long.csv", format!("id,name\n1,\u{202e}{}\n", "x".repeat(500)));
    let refusal = user.run("dgt container import t long.csv").failed(2);
    assert_says_all(&refusal, &["1 line conflicts", r#""\u{202e}xxx"#, r#"x"... in the column name"#]);
    assert!(!refusal.contains(&"x".repeat(65)), "{refusal}");

    user.save("other.csv", "id,price\n1,6\n");
    let refusal = user.run("dgt container import t other.csv").failed(2);
    for (flag, row) in [("--merge", "1,Bolt,6"), ("--replace", "1,,6")] {
        run_printed(&user, &refusal, flag).ok();
        assert_eq!(user.ok("dgt container export t"), format!("id,name,price\n{row}\n2,,7\n"));
    }
}
