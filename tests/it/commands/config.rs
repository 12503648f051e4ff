//! `dgt init`, `dgt config`, and nodes started with various settings.

use serde_json::Value;
use tests::admin::{exchange, own_authorization};
use tests::node::{Home, Start};
use tests::user::{assert_says, assert_says_all};

fn write_settings(home: &Home, text: &str) {
    std::fs::create_dir_all(home.path().join("etc")).unwrap();
    std::fs::write(home.path().join("etc/dgt.toml"), text).unwrap();
}

/// A setting's value and its source, as `dgt config show` prints them.
fn shown(home: &Home, variables: &str, flags: &str, key: &str) -> (String, String) {
    let settings = home.user().json(&format!("{variables} dgt config show --home ~/c1/dgt1 {flags}"));
    let setting = settings.as_array().unwrap().iter().find(|setting| setting["key"] == key).unwrap();
    (setting["value"].as_str().unwrap().to_owned(), setting["source"].as_str().unwrap().to_owned())
}

#[test]
fn init_creates_settings_and_keys_without_starting_a_node() {
    let home = Home::new();
    let printed = home.on_folder("init").ok();
    let settings = home.path().join("etc/dgt.toml");
    assert_says(&printed, settings.to_str().unwrap());
    for name in ["vote", "net", "admin"] {
        let key = std::fs::read_to_string(home.path().join(format!("keys/{name}.pub"))).unwrap();
        assert!(printed.contains(key.trim()), "{name}: {printed}");
    }
    assert!(!home.path().join("etc/network.toml").exists() && !home.file("block.mdb").exists());
    assert_says(&home.on_folder("init").failed(1), "--force");
    std::fs::write(&settings, "").unwrap();
    let again = home.on_folder("init --force").ok();
    assert_eq!(again.matches(" (kept)").count(), 3, "{again}");
    assert!(std::fs::read_to_string(&settings).unwrap().contains("[api.limits]"));
    home.on_folder("config validate").ok();
    let node = home.start();
    let vote = std::fs::read_to_string(home.path().join("keys/vote.pub")).unwrap();
    assert_eq!(node.client().get("/blocks")["data"][0]["header"]["signer_public_key"], vote.trim());
    node.stop();
}

#[test]
fn config_show_names_the_source_of_each_value() {
    let home = Home::new();
    let key = "api.limits.page_max";
    assert_eq!(shown(&home, "", "", key), ("1000".into(), "default".into()));
    write_settings(&home, "# a comment\n[api.limits]\npage_max = 500\n");
    let place = format!("file {}:3", home.path().join("etc/dgt.toml").display());
    assert_eq!(shown(&home, "", "", key), ("500".into(), place));
    let variables = "DGT_API_LIMITS_PAGE_MAX=400";
    assert_eq!(
        shown(&home, variables, "", key),
        ("400".into(), "environment DGT_API_LIMITS_PAGE_MAX".into())
    );
    let flags = "--set api.limits.page_max=300";
    assert_eq!(shown(&home, variables, flags, key), ("300".into(), "flag --set".into()));
    let flags = "--set api.address=127.0.0.1:1 --api 127.0.0.1:2";
    assert_eq!(shown(&home, "", flags, "api.address"), ("127.0.0.1:2".into(), "flag --api".into()));
    assert_eq!(shown(&home, "", flags, "admin.address"), ("127.0.0.1:9".into(), "default".into()));
    let other = home.scratch("other.toml");
    std::fs::write(&other, "store.map_gib = 3\n").unwrap();
    let place = format!("file {}:1", other.display());
    assert_eq!(shown(&home, "", "--config ~/other.toml", "store.map_gib"), ("3".into(), place.clone()));
    assert_eq!(shown(&home, "DGT_CONFIG=~/other.toml", "", "store.map_gib"), ("3".into(), place));
}

#[test]
fn invalid_settings_are_refused_before_any_file_is_created() {
    let home = Home::new();
    write_settings(&home, "[api]\nadress = \"127.0.0.1:1\"\n");
    for command in ["config validate", "config show", "start"] {
        assert_says_all(&home.on_folder(command).failed(1), &["dgt.toml:2", "api.adress"]);
    }
    write_settings(&home, "");
    let misplaced = home.path().join("dgt.toml");
    std::fs::write(&misplaced, "[api]\nlogin = true\n").unwrap();
    let advice = "move its settings to etc/dgt.toml";
    for command in ["config validate", "start"] {
        assert_says(&home.on_folder(command).failed(1), advice);
    }
    assert_says(&home.on_folder("doctor").stdout, advice);
    home.on_folder(&format!("config validate --config {}", misplaced.display())).ok();
    std::fs::remove_file(misplaced).unwrap();
    assert_says(&home.on_folder("start --set api.limits.ids=0").failed(1), "flag --set: api.limits.ids");
    home.user().refused("DGT_LOG_LEVEL=inof dgt start --home c1/dgt1", "environment DGT_LOG_LEVEL");
    assert_says(&home.on_folder("start --config /no/such.toml").failed(1), "/no/such.toml");
    assert_says(&home.on_folder("start --set nonsense").failed(1), "KEY=VALUE");
    assert!(!home.path().join("keys").exists() && !home.data().exists());
    home.user().refused(
        "DGT_API_ADRESS=x dgt config validate --home c1/dgt1",
        "DGT_API_ADRESS is not a known setting",
    );
}

#[test]
fn a_node_applies_its_settings_file() {
    let home = Home::new();
    write_settings(
        &home,
        "[api.limits]\nids = 2\n\n[log]\nformat = \"json\"\nlevel = \"warn,node=info,dgt=info\"\n",
    );
    let node = home.start();
    let id = "0".repeat(128);
    let answer = |count| {
        node.client().try_get(&format!("/batches?id={}", vec![id.as_str(); count].join(","))).unwrap()
    };
    assert_eq!((answer(2).status, answer(3).status), (200, 400));
    let log = node.stop();
    let lines: Vec<Value> = log.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    let stopping =
        lines.iter().find(|line| line["message"].as_str().is_some_and(|it| it.contains("SIGTERM")));
    assert_eq!(stopping.unwrap()["level"], "INFO", "{log}");
}

#[test]
fn the_log_level_flag_is_applied() {
    let home = Home::new();
    let quiet = Start::new(&home).arg("--log-level").arg("off").serve();
    assert_eq!(quiet.stop(), "");
    let loud = Start::new(&home).arg("--log-level").arg("debug").serve();
    assert_says_all(&loud.stop(), &["SIGTERM", "DEBUG"]);
}

#[test]
fn the_log_level_can_be_changed_at_runtime() {
    let home = Home::new();
    // Let the OS pick a free port. Another process is unlikely to take it before the node binds it.
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
    let node = Start::new(&home).arg("--log-level").arg("error").arg("--admin").arg(&free).serve();
    let (url, login) = (format!("http://{free}"), own_authorization(&home));
    let put = |level| exchange(&url, "PUT /log", &[("Authorization", &login)], level).status().as_u16();
    assert_eq!((put("inof"), put("info"), put("")), (400, 200, 400));
    let log = node.stop();
    assert_says_all(&log, &["log level changed", "SIGTERM"]);
    assert!(!log.contains("admin port"), "nothing should be logged at INFO before the level changes: {log}");
}
