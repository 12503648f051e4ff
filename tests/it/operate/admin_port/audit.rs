//! Tests of the audit log.

use std::time::Instant;

use ledger_types::signature::Curve;
use serde_json::{Value, json};
use tests::admin::{Administered, exchange, set_in};
use tests::load::{key, set, signed_by};
use tests::login::Closed;
use tests::node::{Home, Start, names};
use tests::user::assert_says;
use txfamilies::sign_batch;

#[test]
fn refused_attempts_are_logged_whatever_the_filter_and_tokens_never() {
    let site = Administered::start();
    let [view, backup, admin] =
        [site.add("monitor", "view"), site.add("cron", "backup"), site.add("root", "admin")];
    site.dgt(&admin, "log off").ok();
    assert_says(&site.dgt(&view, "backup create set").failed(1), "requires the role backup");
    assert_says(&site.dgt(&backup, "log debug").failed(1), "requires the role admin");
    assert_eq!(site.dgt(&view, "log").ok(), "off\n");
    assert!(!set_in(&site.home, "set").exists());
    site.dgt(&admin, "operator add new --role view").ok();
    site.send(&format!("GET /log?token={admin}"), &[("Authorization", "Bearer dgt_mistyped")], "");

    site.audited(&json!({"category": "ADMIN", "operator": "monitor", "method": "POST", "path": "/backups", "status": 403}));
    site.audited(
        &json!({"category": "ADMIN", "operator": "cron", "method": "PUT", "path": "/log", "status": 403}),
    );
    site.audited(&json!({"operator": "root", "detail": "off", "status": 200}));
    site.audited(&json!({"operator": "root", "detail": "new, role view"}));
    let line = site.audited(&json!({"category": "CONNECT", "node": "c1-1", "operator": null, "status": 401}));
    assert!(line["address"].as_str().unwrap().starts_with("127.0.0.1:") && line["ms"].is_u64(), "{line}");
    assert!(line["time"].as_str().unwrap().ends_with('Z'), "{line}");
    assert!(!site.audit_text().contains("dgt_"), "{}", site.audit_text());
}

#[test]
fn the_filter_selects_the_categories_of_the_rest_interface() {
    let site = Administered::start();
    let client = site.node.client();
    let alice = key(Curve::Ed25519, "alice");
    client.commit(&signed_by("bob", &[set("unlogged", 1)]));
    site.dgt("", "log info,audit::write=debug").ok();
    client.commit(&sign_batch(&alice, &[set("logged", 1)]));
    site.dgt("", "log info,audit=debug").ok();
    for path in ["/healthz", "/subscriptions", "/blocks?limit=1"] {
        client.try_get(path).unwrap();
    }
    site.audited(&json!({"category": "WRITE", "keys": [alice.public_key().to_string()], "status": 202}));
    site.audited(&json!({"category": "CONNECT", "path": "/subscriptions"}));
    site.audited(&json!({"category": "QUERY", "path": "/blocks"}));
    assert_eq!(site.audit_text().lines().count(), 5, "{}", site.audit_text());
}

#[test]
fn a_query_is_logged_with_its_text_but_not_its_parameters() {
    let site = Administered::start_in(Home::new(), &["log.level=audit::query=debug"]);
    let sql = "SELECT ?\nAS \"name\"";
    let query = json!({"sql": sql, "parameters": ["private"]}).to_string();
    let status =
        exchange(site.node.client().url(), "POST /query", &[("Content-Type", "application/json")], &query)
            .status();
    site.audited(&json!({"category": "QUERY", "sql": sql, "status": status.as_u16()}));
    assert!(!site.audit_text().contains("private"), "{}", site.audit_text());
}

#[test]
fn requests_that_lack_a_token_are_only_counted_once_there_are_many() {
    let node = Closed::start(&["log.level=info,audit=debug"]);
    let (site, began) = (&node.site, Instant::now());
    (0..100).for_each(|_| assert_eq!(site.send_as_owner("GET /backups", "").status, 200));
    let (operator, client) = (site.add("root", "admin"), node.add("teller", "read"));
    for _ in 0..150 {
        assert_eq!(site.send("GET /operators", &[], "").status, 401);
        assert_eq!(site.send("GET /nothing", &[], "").status, 404);
        assert_eq!(node.exchange("GET /blocks", &[]).status(), 401);
    }
    let most = 2 * 60 * (1 + began.elapsed().as_secs() / 60);
    site.dgt(&operator, "log").ok();
    assert_eq!(node.send("GET /state", &client).status, 200);
    site.audited(&json!({"operator": "root", "path": "/log"}));
    site.audited(&json!({"client": "teller"}));

    let lines =
        Vec::from_iter(site.audit_text().lines().map(|it| serde_json::from_str::<Value>(it).unwrap()));
    let count = |path: &&str| lines.iter().filter(|line| line["path"] == *path).count() as u64;
    let recorded: u64 = ["/operators", "/nothing", "/blocks"].iter().map(count).sum();
    let omitted: u64 = lines.iter().filter_map(|line| line["omitted"].as_u64()).sum();
    assert!(recorded <= most, "{recorded}");
    assert_eq!((count(&"/backups"), recorded + omitted), (100, 450));
}

#[test]
fn thirty_daily_files_are_kept_unless_a_setting_says_otherwise() {
    let home = Home::new();
    let folder = home.path().join("audit");
    std::fs::create_dir_all(&folder).unwrap();
    for name in (1980..2020).rev().map(|year| format!("audit.{year}-01-01.jsonl")).chain(["notes".to_owned()])
    {
        std::fs::write(folder.join(name), "").unwrap();
    }
    assert_says(&Start::new(&home).arg("--set=log.audit=audit/notes").refusal(), "log.audit: cannot write");
    for kept in ["0", "100"] {
        Start::new(&home).set(&["log.audit=audit", &format!("log.audit_files={kept}")]).serve().stop();
        assert_eq!(names(&folder).len(), 42);
    }
    let _site = Administered::start_in(home, &[]);
    let left = names(&folder);
    assert_eq!((left.len(), left[30].as_str()), (31, "notes"), "{left:?}");
    assert_eq!(left[0], "audit.1991-01-01.jsonl", "the dates decide, and not the order of creation");
}

#[test]
fn a_file_that_is_rotated_is_begun_again() {
    let site = Administered::start();
    let user = site.home.user().with("AUDIT", site.home.path().join("audit"));
    for (habit, filter) in
        [("mv $AUDIT/* .", "warn"), ("sed -i 1d $AUDIT/*", "info"), ("rm -r $AUDIT", "off")]
    {
        user.ok(habit);
        site.dgt("", &format!("log {filter}")).ok();
        user.wait_for("cat $AUDIT/*", &format!(r#""detail":"{filter}""#));
    }
}

#[test]
fn without_a_folder_the_lines_go_to_standard_error() {
    let site = Administered::start_in(Home::new(), &["log.audit="]);
    site.dgt("", "log off").ok();
    site.dgt("", "log").ok();
    let log = site.node.stop();
    assert_says(&log, r#""detail":"off""#);
    assert_eq!(log.matches(r#""target":"audit""#).count(), 2, "{log}");
}
