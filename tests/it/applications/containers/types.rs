//! The types and names of columns.

use serde_json::json;
use tests::node::Home;
use tests::user::assert_says;

use crate::applications::containers::common::with_container;

#[test]
fn common_type_names_and_keywords_make_columns() {
    let (user, node) = with_container("'from INT, order BIGINT, PRIMARY KEY (from, order DESC)'");
    let columns = [
        ("smallint", "SHORT"),
        ("TEXT", "STRING"),
        ("VARCHAR(20)", "STRING"),
        ("character varying (5)", "STRING"),
        ("BOOLEAN", "BOOL"),
        ("DATE", "TIMESTAMP"),
        ("DATETIME NULL", "TIMESTAMP"),
        ("TIMESTAMP(3) WITH TIME ZONE", "TIMESTAMP"),
        ("REAL", "DOUBLE"),
        ("DOUBLE PRECISION", "DOUBLE"),
        ("NUMERIC(12, 2)", "DECIMAL(12,2)"),
        ("DECIMAL(5)", "DECIMAL(5,0)"),
    ];
    let added: String = (0..).zip(columns).map(|(at, (name, _))| format!("c{at} {name}, ")).collect();
    let ran = user.run(&format!("dgt container alter t --add '{added}default LONG'"));
    for note in [
        "c2 VARCHAR(20) becomes STRING: the length is not enforced",
        "c5 DATE becomes TIMESTAMP",
        "\"default\"",
    ] {
        assert_says(&ran.stderr, note);
    }
    assert!(!ran.stderr.contains("c1 "), "{ran:?}");
    let shown = user.ok("dgt container show t");
    for (at, (_, kind)) in (0..).zip(columns) {
        assert_says(&shown, &format!("column  c{at} {kind}\n"));
    }
    for (name, kind) in columns {
        let name = name.trim_end_matches(" NULL").replace(' ', "%20");
        assert_eq!(node.client().get(&format!("/column_type?sql_type={name}"))["data"], kind, "{name}");
    }
    let refusal = node.client().try_get("/column_type?sql_type=MONEY").unwrap();
    assert_says(&refusal.text, "such as DECIMAL(18,2)");
    assert_says(&shown, "from INTEGER NOT NULL\ncolumn  order LONG NOT NULL\n");
    assert_says(&shown, "default LONG\nkey     from, order\n");
}

#[test]
fn a_time_is_truncated_to_milliseconds_except_in_a_key() {
    let (user, node) = with_container("'ts TIMESTAMP PRIMARY KEY, seen TIMESTAMP'");
    let (exact, earlier, later) =
        ("2027-01-05T12:00:00.123Z", "2027-01-05T12:00:00.122999Z", "2027-01-05T12:00:00.123999Z");
    user.ok(&format!("dgt container put t ts={exact} seen={later}"));
    for command in [format!("put t ts={later}"), format!("delete t {later}")] {
        user.refused(&format!("dgt container {command}"), "is finer than a millisecond");
    }
    let rows = |query: String| node.client().try_get(&format!("/containers/t/rows?{query}")).unwrap();
    assert_says(&rows(format!("key={later}")).text, "is finer than a millisecond");
    assert_eq!(rows(format!("from={earlier}&to={later}")).json()["data"][0]["values"], json!([exact, exact]));
    for query in [format!("from={later}"), format!("to={earlier}"), format!("from={later}&to={later}")] {
        assert_eq!(rows(query).json()["data"], json!([]));
    }
}

#[test]
fn a_refused_column_gets_advice() {
    let (user, node) = with_container("'id LONG PRIMARY KEY'");
    let head = node.client().head();
    for (column, advice) in [
        ("a DECIMAL", "needs its number of digits, as in DECIMAL(18,2)"),
        ("a NUMERIC(38,4)", "at most 18 digits; use DECIMAL(18,4)"),
        ("a MONEY", "such as DECIMAL(18,2)"),
        ("a DOUBLE(10,2)", "use DECIMAL(10,2)"),
        ("a", "the type is missing"),
        ("a INT UNSIGNED", "unknown type \"INT UNSIGNED\""),
        ("a INT DEFAULT 1", "DEFAULT is not supported"),
        ("a INT, UNIQUE (a)", "UNIQUE is not supported"),
        ("unit price INT", "did you mean unit_price?"),
        ("Größe INT", "\"Größe\": it has the character ö"),
        ("Größe INT", "such as groesse"),
    ] {
        user.refused(&format!("dgt container create u 'id LONG PRIMARY KEY, {column}'"), advice);
        user.refused(&format!("dgt container alter t --add '{column}'"), advice);
    }
    user.refused("dgt container create u 'a DECIMAL(9) PRIMARY KEY'", "cannot be part of a key; use LONG");
    user.refused(
        "dgt container create u 'a INT PRIMARY KEY, b INT PRIMARY KEY'",
        "more than one PRIMARY KEY",
    );
    user.refused("dgt container import u - < /dev/null", "add --create");
    for arguments in ["alter t --rename id=Größe", "create Größe 'id LONG PRIMARY KEY'"] {
        assert_says(&user.run(&format!("dgt container {arguments}")).failed(2), "the character ö");
    }
    assert_eq!(node.client().head(), head);
}

#[test]
fn put_refuses_a_number_that_would_change() {
    let (user, node) = with_container("'id LONG PRIMARY KEY, d DOUBLE, f FLOAT'");
    let head = node.client().head();
    for value in ["d=9007199254740993", "f=16777217", "f=250000.01", "d=99999999999999.99"] {
        user.refused(&format!("dgt container put t id=1 {value}"), "DECIMAL");
    }
    assert_eq!(node.client().head(), head);
}

#[test]
fn a_decimal_is_exact_wherever_it_is_read() {
    const AMOUNT: &str = "-9999999999999999.90";
    let home = Home::new();
    let node = home.start();
    let user = node.user();
    user.ok("dgt container create t 'id LONG PRIMARY KEY, amount DECIMAL(18,2)'");
    user.refused("dgt container put t id=1 amount=0.005", "0.005");
    user.ok("dgt container put t id=1 amount=-9999999999999999.9");
    for command in ["rows t -F csv", "rows t 1 -F csv", "export t"] {
        assert_eq!(user.ok(&format!("dgt container {command}")), format!("id,amount\n1,{AMOUNT}\n"));
    }
    assert_eq!(
        user.ok("dgt container export t | dgt container import t -"),
        "t: 0 rows written, 1 unchanged\n"
    );
    let client = node.client();
    assert_eq!(client.get("/containers")["data"][0]["columns"][1]["type"], "DECIMAL(18,2)");
    assert_eq!(client.get("/containers/t/rows")["data"][0]["values"][1], AMOUNT);

    user.ok("dgt container rows t 1 --proof > row.json");
    user.save("network.toml", std::fs::read(home.path().join("etc/network.toml")).unwrap());
    assert_says(&user.ok("dgt verify-proof row.json --network network.toml"), AMOUNT);
    user.fails("sed 's/99[.]90/99.91/' row.json | dgt verify-proof --network network.toml");
}
