//! Issuing, narrowing, expiring and auditing tokens.

use std::io::Read as _;
use std::net::TcpStream;
use std::path::PathBuf;

use serde_json::{Value, json};
use tests::admin::Administered;
use tests::login::Closed;
use tests::node::{Home, Start, names};
use tests::user::{assert_says, assert_says_all};
use tests::wait::{now_ms, until};
use txfamilies::container::timestamp;

use super::super::streams::{LIMIT, open};

fn list_of(home: &Home) -> PathBuf {
    home.path().join("etc/clients.toml")
}

/// Replaces the file in one step, so that the node never reads half of it.
fn edit(home: &Home, change: impl FnOnce(String) -> String) {
    let draft = home.scratch("clients.toml");
    std::fs::write(&draft, change(std::fs::read_to_string(list_of(home)).unwrap())).unwrap();
    std::fs::rename(draft, list_of(home)).unwrap();
}

fn follow_events(node: &Closed, token: &str) -> TcpStream {
    let (mut stream, mut status) = (open(node, "/events", token), [0; 12]);
    stream.read_exact(&mut status).unwrap();
    assert_eq!(&status, b"HTTP/1.1 200");
    stream
}

fn time_ms(text: &Value) -> u64 {
    timestamp::parse(text.as_str().unwrap()).unwrap().cast_unsigned()
}

#[test]
fn a_token_expires_and_its_stream_ends() {
    let node = Closed::start(&[]);
    let (user, before_ms) = (node.site.node.operator(), now_ms());
    let lasting = node.add("lasting", "read --expires 90d");
    let listed = time_ms(&user.json("dgt client list")[0]["expires"]) - 90 * 86_400_000;
    assert!((before_ms - 1_000..=now_ms()).contains(&listed));

    // The expiry is brought forward only once the stream is open, so that a slow machine cannot miss it.
    let mut stream = follow_events(&node, &lasting);
    let expiry = timestamp::format((now_ms() / 1_000 * 1_000 + 2_000).cast_signed()).replace(".000", "");
    let old = user.json("dgt client list")[0]["expires"].as_str().unwrap().to_owned();
    edit(&node.site.home, |text| text.replace(&old, &expiry));
    stream.read_to_end(&mut Vec::new()).unwrap();
    let late_ms = now_ms().checked_sub(time_ms(&json!(expiry))).expect("the stream ended early");
    assert!(u128::from(late_ms) < LIMIT.as_millis(), "{late_ms}");

    let refusal = node.send("GET /status", &lasting);
    assert_eq!(refusal.status, 401);
    assert_says(&refusal.text, &format!("the token expired at {expiry}"));
    node.add("soon", "read --expires 3d");
    node.add("later", "read --expires 2999-01-01");
    let expired = Vec::from_iter(
        user.json("dgt client list").as_array().unwrap().iter().map(|row| row["expired"].clone()),
    );
    assert_eq!(expired, [true, false, false]);
    let report = user.run("dgt doctor").stdout;
    assert_says_all(&report, &["the client lasting expired at", "the client soon expires at"]);
    assert!(!report.contains("the client later"), "{report}");
}

#[test]
fn a_stream_ends_when_its_token_gets_a_limit() {
    let node = Closed::start(&[]);
    let token = node.add("auditor", "read");
    let mut stream = follow_events(&node, &token);
    edit(&node.site.home, |text| text + "containers = [\"deals\"]\n");
    stream.read_to_end(&mut Vec::new()).unwrap();
    assert_eq!(["GET /events", "GET /containers"].map(|route| node.send(route, &token).status), [403, 200]);
}

#[test]
fn limits_and_expiries_are_listed_and_mistakes_are_refused() {
    let home = Home::new();
    home.on_folder("init").ok();
    let user = home.user().with("DGT_HOME", home.path());
    user.ok("dgt client add teller --role write --expires never");
    assert_eq!(user.ok("dgt client list -F csv"), "NAME,ROLE,PRIVATE\nteller,write,false\n");
    user.ok("dgt client add auditor --role read --container b --container a,B --expires 2999-01-01");
    assert_says(
        &user.ok("dgt client list -F csv").to_lowercase(),
        "auditor,read,false,\"a,b\",2999-01-01t00:00:00z,false",
    );
    assert_eq!(user.json("dgt client list")[0]["containers"], Value::Null);

    let valid = std::fs::read_to_string(list_of(&home)).unwrap();
    for (options, words) in [
        ("write --container a", "requires the role read"),
        ("read --container ''", "invalid name"),
        ("read --container 'a*'", "invalid name"),
        ("read --expires 2020-01-01", "has passed"),
        ("read --expires 9000years", "1970 to 9999"),
        ("read --expires soon", "such as 90d"),
    ] {
        let ran = user.run(&format!("dgt client add other --role {options}"));
        assert!(
            ran.code != Some(0) && ran.stdout.is_empty() && ran.stderr.contains(words),
            "{options}: {ran:?}"
        );
    }
    assert_eq!(std::fs::read_to_string(list_of(&home)).unwrap(), valid);

    for (line, words) in [
        ("containers = [\"a\"]", "client teller: a limit to containers requires the role read"),
        ("containers = []", "the list of containers is empty"),
        ("container = [\"a\"]", "unknown field `container`"),
        ("expires = \"next year\"", "the expiry must be a time"),
    ] {
        edit(&home, |_| valid.replace("role = \"write\"", &format!("role = \"write\"\n{line}")));
        assert_says(&Start::new(&home).set(&["api.login=true"]).refusal(), words);
    }
    // Operators have no expiry, so one must not be accepted and ignored.
    user.ok(
        "dgt operator add root --role admin; echo 'expires = \"2999-01-01\"' >> $DGT_HOME/etc/operators.toml",
    );
    user.refused("dgt operator list", "unknown field `expires`");
}

#[test]
fn the_audit_log_records_who_was_added_and_removed() {
    let home = Home::new();
    home.on_folder("init").ok();
    let token =
        home.on_folder("client add early --role read --private --container deals --expires 2999-01-01").ok();
    std::fs::write(home.path().join("keys/unaudited-0.json"), "damaged").unwrap();
    let started_ms = now_ms();
    let site = Administered::start_in(home, &["api.login=true"]);
    let detail = "early with the role read, also for private values, limited to the containers deals, until 2999-01-01T00:00:00Z";
    let line = site
        .audited(&json!({"category": "ADMIN", "method": "COMMAND", "path": "client add", "detail": detail}));
    assert!(time_ms(&line["time"]) <= started_ms && line["uid"].is_u64(), "{line}");

    site.home.on_folder("client add brief --role write").ok();
    site.home.on_folder("client remove brief").ok();
    site.home.on_folder("client remove nobody").failed(1);
    site.audited(&json!({"path": "client remove", "detail": "brief"}));
    let text = site.audit_text();
    assert!(text.matches("COMMAND").count() == 3 && !text.contains(&token.trim()[4..]), "{text}");
    let keys = site.home.path().join("keys");
    until(
        "only the damaged record is left",
        || names(&keys),
        |names| names.iter().filter(|name| name.starts_with("unaudited")).eq(["unaudited-0.json"]),
    );
    assert_eq!(site.node.stop().matches("unaudited-0.json is damaged").count(), 1);
}

#[test]
fn an_expiry_in_the_file_may_be_a_text_or_a_toml_date() {
    let home = Home::new();
    home.on_folder("init").ok();
    let user = home.user().with("DGT_HOME", home.path());
    user.ok("dgt client add teller --role read");
    let valid = std::fs::read_to_string(list_of(&home)).unwrap();
    for written in ["\"2999-01-01\"", "2999-01-01", "2999-01-01 00:00:00", "2999-01-01T01:00:00+01:00"] {
        edit(&home, |_| format!("{valid}expires = {written}\n"));
        assert_eq!(user.json("dgt client list")[0]["expires"], "2999-01-01T00:00:00Z", "{written}");
    }
    for written in ["18:00:00", "2999", "false"] {
        edit(&home, |_| format!("{valid}expires = {written}\n"));
        user.refused("dgt client list", "the expiry must be a time");
    }
}

#[test]
fn a_limit_does_not_follow_a_name_across_a_drop() {
    let node = Closed::start(&["query.wait_ms=60000"]);
    let user = node.site.node.operator();
    let create = |text: &str| {
        user.ok(&format!(
            "dgt container create notes 'id LONG PRIMARY KEY, text STRING' --key owner.priv
            dgt container put notes id=1 text={text} --key owner.priv"
        ));
        let token = node.add(text, "read --container notes");
        let page = node.send("GET /containers/notes/rows", &token).json();
        let [head, row] =
            [&page["head"], &page["data"][0]["address"]].map(|id| id.as_str().unwrap().to_owned());
        (token, head, row)
    };
    user.ok("dgt keygen owner --key-dir .");
    let (old, old_head, old_row) = create("earlier");
    user.ok("dgt container drop notes --force --key owner.priv");
    let (new, new_head, new_row) = create("later");
    // The first entry is as 0.6.0 wrote it.
    let file = std::fs::read_to_string(list_of(&node.site.home)).unwrap();
    assert_says_all(&file, &["containers = [\"notes\"]", "containers = [\"notes@2\"]"]);

    for (own, other, head, row) in [(&old, &new, &old_head, &old_row), (&new, &old, &new_head, &new_row)] {
        for target in [
            format!("/containers/notes?head={head}"),
            format!("/containers/notes/rows?head={head}"),
            format!("/containers/notes/rows?head={head}&key=1&proof=true"),
            format!("/containers/notes/history?head={head}&key=1"),
            format!("/state/{row}?head={head}"),
        ] {
            let statuses = [own, other].map(|token| node.send(&format!("GET {target}"), token).status);
            assert_eq!(statuses, [200, 403], "{target}");
        }
    }
    assert_eq!(node.send(&format!("GET /state/{old_row}"), &new).status, 403);
    assert_eq!(node.send("GET /containers", &old).json()["data"], json!([]));
    assert_says(&node.send("GET /containers/notes/changes?from=0", &old).text, "this one is notes@2");
    let changes = node.send("GET /containers/notes/changes?from=0", &new).text;
    assert!(changes.contains("later") && !changes.contains("earlier"), "{changes}");

    let query = "dgt query -F csv 'SELECT text FROM notes'";
    node.save(format!("{} {new}", node.url));
    assert_eq!(node.user().ok(query), "text\nlater\n");
    node.save(format!("{} {old}", node.url));
    node.user().refused(query, "no such table");
}
