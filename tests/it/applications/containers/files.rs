//! Import, export and the other container commands, on a single-node network.

use tests::user::assert_says;

use crate::applications::containers::common::{save_griddb_export, with_container};

#[test]
fn german_and_american_excel_give_the_same_rows_or_a_question() {
    let (user, node) = with_container("'ts TIMESTAMP PRIMARY KEY, town STRING, amount DOUBLE, paid BOOL'");
    user.save("de.csv", b"TS;Town;Amount;Paid\r\n01.02.2024 00:05;K\xf6ln;1.234;WAHR\r\n31.12.2024 14:05;\"\x80; a, b\";-0,5;FALSCH\r\n;;;\r\n");
    user.save("us.csv", "\u{feff}Town,TS,Amount,Paid\r\nKöln,2/1/2024 12:05 AM,\"1,234\",TRUE\r\n\"€; a, b\",12/31/2024 2:05 PM,-0.5,FALSE\r\n");
    assert_eq!(user.ok("dgt container import t de.csv --encoding windows-1252"), "t: 2 rows written\n");
    assert_eq!(
        user.ok("dgt container export t"),
        "ts,town,amount,paid\n2024-02-01T00:05:00.000Z,Köln,1234.0,true\n2024-12-31T14:05:00.000Z,\"€; a, b\",-0.5,false\n"
    );
    let head = node.client().head();
    assert_eq!(user.ok("dgt container import t - < us.csv"), "t: 0 rows written, 2 unchanged\n");
    for (file, encoding, dates, decimal) in [
        ("de", "--encoding windows-1252", "--dates dmy", "--decimal comma"),
        ("us", "", "--dates mdy", "--decimal point"),
    ] {
        let first_row = format!("dgt container import t <(head -n 2 {file}.csv) {encoding}");
        user.refused(&first_row, dates);
        user.refused(&format!("{first_row} {dates}"), decimal);
        assert_says(&user.ok(&format!("{first_row} {dates} {decimal}")), "1 unchanged");
    }
    assert_eq!(node.client().head(), head);
}

#[test]
fn a_griddb_export_is_imported_as_it_is() {
    let (user, _node) = with_container("'id LONG PRIMARY KEY'");
    save_griddb_export(&user);
    user.refused("dgt container import t public.t001_properties.json", "exists with different columns");
    user.ok("rm *.blob");
    user.refused("dgt container import public.t001_properties.json", "public.t001.csv: line 5, raw: reading");
    user.refused("dgt container show t001", "Not Found");
    save_griddb_export(&user);
    assert_eq!(
        user.ok("dgt container import public.t001_properties.json"),
        "t001: created\nt001: 2 rows written\n"
    );
    let expected = r#"ts,Level,open,remark,samples,raw
2024-05-01T00:00:00.250Z,1.234,true,"a 2"" pipe, C:\logs","[1,2,3]",616263
2024-05-01T00:01:00.000Z,10000000.0,,"",[],
"#;
    assert_eq!(user.ok("dgt container export t001"), expected);
    assert_says(&user.ok("dgt container show t001"), "Level DOUBLE, indexed");
    assert_eq!(
        user.ok("dgt container import ~/public.t001_properties.json"),
        "t001: 0 rows written, 2 unchanged\n"
    );

    user.ok("sed '/rowKeySet/d; s/TIME_SERIES/COLLECTION/' *.json > keyless && mv keyless keyless.json");
    user.ok("dgt container import keyless keyless.json");
    user.save("public.t001_0_5.blob", "other");
    user.refused(
        "dgt container import keyless keyless.json",
        "already holds rows from a different keyless export",
    );
}

#[test]
fn nothing_is_sent_before_the_last_line_is_checked() {
    let (user, node) = with_container("'id LONG PRIMARY KEY, n BYTE' --insert-only");
    let good: String = (1..=1_500).map(|id| format!("{id},1\n")).collect();
    user.save("t.csv", format!("id,n\n{good}1,1\n2,2\n0,abc\n"));
    let head = node.client().head();
    user.refused(
        "dgt container import t t.csv",
        "t.csv: line 1503: line 3 has the same key but different values\nt.csv: line 1504, n: \"abc\"",
    );
    user.refused("dgt container import t t.csv --rejects t.csv", "exists with other content");
    assert_eq!(node.client().head(), head);
    for counts in ["1500 rows written", "0 rows written, 1500 unchanged"] {
        let ran = user.run("dgt container import t t.csv --rejects bad.csv");
        assert_eq!(ran.stdout, format!("t: {counts}, 1 repeated in the file, 2 bad\n"));
        ran.failed(5);
    }
    assert_eq!(user.ok("cat bad.csv"), "id,n\n2,2\n0,abc\n");

    user.refused(r"dgt container import t <(printf 'id,n\n-1,1\n900,2')", "line 3 would change a row");
    assert_eq!(
        user.ok(r"dgt container import t <(printf 'id,n\n-1,1\n900,1\n5,1')"),
        "t: 1 row written, 2 unchanged\n"
    );
    assert_eq!(user.ok("dgt container rows t -1 -F csv"), "id,n\n-1,1\n");
}

#[test]
#[ignore = "needs script"]
fn a_terminal_shows_a_progress_bar() {
    let (user, _node) = with_container("'id LONG PRIMARY KEY'");
    let shown = user.at_terminal("seq 3 | dgt container import t - --columns id", "").ok();
    assert_says(&shown, "import [....");
}

#[test]
fn the_owner_alters_and_hands_over_a_container() {
    let (user, _node) = with_container("'ts TIMESTAMP PRIMARY KEY, a LONG, b LONG' --index a,b --keep 90d");
    user.ok("dgt keygen clerk --key-dir .");
    assert_says(&user.ok("dgt container list -F csv"), "t,TIME_SERIES,3,90d,");
    user.refused("dgt container alter t", "nothing to change");
    user.refused("dgt container alter t --writer clerk.priv", "is a private key");
    user.refused(&format!("dgt container alter t --owner {}", "0".repeat(64)), "is not a valid public key");
    user.refused("dgt container alter t --drop-writer clerk.pub", "is not among the writers");
    user.refused("dgt container import t - --key clerk.priv", "is not a writer of t");
    user.refused("dgt container put t ts=now c=1", "there is no column c");
    user.refused("dgt container delete t 2024-01-01", "has no row");
    user.ok("dgt container alter t --rename a=z --drop-index b --add 'c BOOL' --index c --keep forever --writer '*'");
    assert_says(
        &user.ok("dgt container show t"),
        "z LONG, indexed\ncolumn  b LONG\ncolumn  c BOOL, indexed\nkey     ts\nkeep    forever",
    );
    user.ok("dgt container put t ts=now --key clerk.priv");
    user.ok("dgt container alter t --drop-writer '*' --owner clerk.pub");
    user.refused("dgt container put t ts=now", "is not a writer");
    user.refused("dgt container drop t", "is not the owner");
    user.ok("dgt container drop t --key clerk.priv");
    assert_eq!(user.ok("dgt container sweep"), "1 row swept\n");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_export_keeps_every_value() {
        let (user, _node) =
            with_container("'s STRING PRIMARY KEY, raw BLOB, l LONG, f FLOAT, d DOUBLE, ts TIMESTAMP'");
        for values in [
            "s= raw=",
            "s=' ' l=-9223372036854775808 f=0.1 d=5e-324 ts=0001-01-01",
            "s=' \"a\",;\r\nü ' f=3.4028235e38 d=1.7976931348623157e308 ts=9999-12-31T23:59:59.999Z",
            "s=NULL l=9007199254740993 f=1.234 d=0.21291890726713458",
        ] {
            user.ok(&format!("dgt container put t {values}"));
        }
        // Together, these rows exceed the maximum payload size.
        let wide: String = (0..20).map(|key| format!("{key},{}\n", "ab".repeat(60_000))).collect();
        user.save("wide.csv", wide);
        user.ok("dgt container import t wide.csv --columns s,raw");
        assert_eq!(
            user.ok("dgt container export t | dgt container import t -"),
            "t: 0 rows written, 24 unchanged\n"
        );
        assert_eq!(user.ok("dgt container rows t").lines().count(), 25);
    }
}
