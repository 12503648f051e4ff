//! Checks who is allowed to use the admin port.

use serde_json::json;
use tests::admin::{Administered, set_in};
use tests::client::Answer;
use tests::node::names;
use tests::user::{assert_says, assert_says_all};

const ROLES: [&str; 3] = ["view", "backup", "admin"];
/// Each entry is a protected route, the least privileged role that may use it, and a valid request body.
const ROUTES: &[(&str, &str, &str)] = &[
    ("GET /log", "view", ""),
    ("HEAD /log", "view", ""),
    ("GET /backups", "view", ""),
    ("GET /backup_progress", "view", ""),
    ("GET /operators", "view", ""),
    ("POST /backups", "backup", r#"{"name": "new"}"#),
    ("GET /backups/new/manifest.json", "backup", ""),
    ("DELETE /backups/new", "backup", ""),
    ("POST /query/reindex", "admin", ""),
    ("PUT /log", "admin", "warn"),
    ("POST /operators", "admin", r#"{"name": "new", "role": "admin"}"#),
    ("DELETE /operators/new", "admin", ""),
];

fn error(answer: &Answer) -> (u16, u64) {
    (answer.status, answer.json()["error"]["code"].as_u64().unwrap())
}

#[test]
fn every_route_requires_its_role() {
    let site = Administered::start();
    for (rank, role) in ROLES.into_iter().enumerate() {
        let header = format!("bearer {}", site.add(role, role));
        for (route, lowest, body) in ROUTES {
            let answer = site.send(route, &[("Authorization", &header)], body);
            let expected = if ROLES[..=rank].contains(lowest) { 200 } else { 403 };
            assert_eq!(answer.status, expected, "{role}: {route}: {}", answer.text);
        }
    }
    let file = std::fs::read_to_string(site.home.path().join("etc/operators.toml")).unwrap();
    let hash = format!("Bearer {}", file.rsplit('"').nth(1).unwrap());
    for (route, _, body) in ROUTES {
        for headers in [&[][..], &[("Authorization", "Bearer")], &[("Authorization", &hash)]] {
            assert_eq!(site.send(route, headers, body).status, 401, "{route} {headers:?}");
        }
    }
    site.node.client().get("/blocks");
    assert_says(&site.send("GET /metrics", &[], "").text, r#"{route="/blocks",code="200"} 1"#);
    let statuses =
        ["GET /healthz", "GET /readyz", "GET /blocks"].map(|route| site.send(route, &[], "").status);
    assert_eq!(statuses, [200, 200, 404]);
    for path in ["/log", "/backups", "/operators"] {
        assert_eq!(site.node.client().try_get(path).unwrap().status, 404, "{path} on the REST port");
    }
}

#[test]
fn operators_change_at_once_and_a_broken_file_admits_only_the_nodes_own_token() {
    let site = Administered::start();
    let root = site.dgt("", "operator add root --role Admin").ok().trim().to_owned();
    let viewer = site.dgt(&root, "operator add viewer --role view").ok();
    assert_says(&site.dgt(&root, "operator add VIEWER --role admin").failed(1), "already exists");
    assert_eq!(
        site.dgt(&viewer, "operator list -F csv").ok().lines().collect::<Vec<_>>(),
        ["NAME,ROLE", "root,admin", "viewer,view"]
    );
    let file = site.home.path().join("etc/operators.toml");
    assert!(!std::fs::read_to_string(&file).unwrap().contains(&root[4..]));

    let utf16: Vec<u8> = format!("\u{feff}{root}\r\n").encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(site.home.scratch("token"), utf16).unwrap();
    site.dgt(&viewer, "operator remove viewer --token-file token").ok();
    assert_says(&site.dgt(&viewer, "log").failed(1), "the token was rejected");
    assert_says(&site.home.on_folder("operator remove viewer").failed(1), "there is no operator viewer");
    site.home.on_folder("operator remove root").ok();
    assert_eq!(error(&site.send("GET /log", &[], "")), (401, 128));
    std::fs::remove_file(&file).unwrap();
    assert_eq!(error(&site.send("GET /log", &[], "")), (401, 128));

    std::fs::write(&file, format!("[[operator]]\ntoken_sha256 = \"{root}\"\n")).unwrap();
    assert_eq!(
        error(&site.send("GET /log", &[("Authorization", &format!("Bearer {root}"))], "")),
        (500, 132)
    );
    assert_eq!(site.dgt("", "log").ok(), "info\n");
    for text in [site.node.stop(), site.home.refusal()] {
        assert_says(&text, "operators.toml, line 2");
        assert!(!text.contains(&root), "{text}");
    }
}

#[test]
fn operators_added_at_the_same_time_are_all_kept() {
    let home = &tests::node::Home::new();
    assert_says(&home.on_folder("operator add early --role view").failed(1), "not a node's folder");
    home.on_folder("init").ok();
    std::thread::scope(|scope| {
        for number in 0..8 {
            scope.spawn(move || home.on_folder(&format!("operator add o{number} --role view")).ok());
        }
    });
    assert_eq!(home.on_folder("operator list").ok().matches("view").count(), 8);
}

#[test]
fn a_port_without_operators_refuses_requests_without_a_token() {
    let site = Administered::start();
    site.dgt("", "backup create new").ok();
    for (route, _, body) in ROUTES {
        assert_eq!(site.send(route, &[], body).status, 401, "{route}");
    }
    assert_eq!(names(&set_in(&site.home, "")), ["new"]);
    assert_says_all(&site.send("GET /log", &[], "").text, &["--home", "dgt operator add"]);
    for route in ["GET /healthz", "GET /metrics"] {
        assert_eq!(site.send(route, &[], "").status, 200, "{route}");
    }
}

#[test]
fn invalid_requests_are_refused() {
    let site = Administered::start();
    for name in ["", "..", "../set", "a/b", &"a".repeat(65)] {
        assert_eq!(
            error(&site.send_as_owner("POST /backups", &json!({"name": name}).to_string())),
            (400, 130)
        );
    }
    for (route, body, expected) in [
        ("POST /backups", r#"{"name": "a", "keep": 0}"#, (400, 130)),
        ("POST /backups", r#"{"name": "a", "since": "../b"}"#, (400, 130)),
        ("POST /backups", r#"{"name": "a", "since": "b"}"#, (409, 131)),
        ("POST /backups", r#"{"name": "a.tmp"}"#, (409, 131)),
        ("DELETE /backups/..%2Fdata", "", (400, 130)),
        ("DELETE /backups/a", "", (409, 131)),
        ("PUT /log", " ", (400, 112)),
        ("PUT /log", &"x".repeat(4097), (413, 100)),
    ] {
        assert_eq!(error(&site.send_as_owner(route, body)), expected, "{route} {body}");
    }
    assert_eq!(site.send_as_owner("GET /log", "").json(), json!({"data": {"filter": "info"}}));
    assert_eq!(site.send_as_owner("PUT /log", "warn\n").json(), json!({"data": {"filter": "warn"}}));
    assert!(names(&set_in(&site.home, "")).is_empty());
}

#[test]
fn errors_name_the_wrong_port_and_never_the_password_of_a_url() {
    let site = Administered::start();
    site.add("root", "admin");
    let rest = site.node.client().url();
    for (command, url, words) in [
        ("status", site.admin.as_str(), "is a node's admin port"),
        ("status", &format!("{rest}/path"), "must end with the port"),
        ("status", &format!("{rest}/not a URL"), "invalid URL"),
        ("log", rest, "must be a node's admin port"),
        ("log", &site.admin, "requires an operator's token"),
    ] {
        let message = site.home.dgt([command, "--url", &url.replace("://", "://user:s3cret@")]).failed(1);
        assert!(message.contains(words) && !message.contains("s3cret"), "{message}");
    }
}
