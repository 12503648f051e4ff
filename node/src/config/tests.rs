//! Tests of parsing, merging and validating settings.

use std::path::PathBuf;

use api::ApiLimits;
use proptest::prelude::*;
use tempfile::TempDir;

use super::keys::{KEYS, SettingKey};
use super::layers::{Flag, ResolvedSettings, resolve, unknown_variables};
use super::settings::Settings;
use super::template::template;

struct File {
    _folder: TempDir,
    path: PathBuf,
}

fn file(text: impl AsRef<[u8]>) -> File {
    let folder = TempDir::new().unwrap();
    let path = folder.path().join("dgt.toml");
    std::fs::write(&path, text).unwrap();
    File { _folder: folder, path }
}

fn resolve_file(text: impl AsRef<[u8]>) -> Result<ResolvedSettings, String> {
    resolve(Some(&file(text).path), [], []).map_err(|error| error.to_string())
}

fn flag(key: &str, value: &str) -> Flag {
    Flag { flag: "--set", key: key.to_owned(), value: value.to_owned() }
}

/// Three valid values for a setting, all different from its default.
fn others(key: &SettingKey) -> [String; 3] {
    let texts = match key.name {
        "api.address" | "admin.address" => ["127.0.0.1:1", "0.0.0.0:2", "[::1]:3"],
        "network.address" | "component.address" => ["127.0.0.1:1", "0.0.0.0:2", "[::1]:3"],
        "api.published" => ["127.0.0.1", "0.0.0.0", "::1"],
        "api.hosts" => ["a", "a,b.example", "c1-1"],
        "network.peers" => {
            ["c1-2=a:1", "c1-2=10.0.0.2:8102,b1=node-3.example:8201", "Bank A=[fd00::2]:65535"]
        }
        "network.advertise" => ["node-1.example:8101", "10.0.0.1:1", "[::1]:3"],
        "network.checkpoint" => return [1, 2, 3].map(|height| format!("{height}:{}", "ab".repeat(64))),
        "private.member" => {
            let key = |byte| {
                ledger_types::PrivateKey::from_bytes(ledger_types::signature::Curve::Ed25519, [byte; 32])
            };
            return [1, 2, 3].map(|byte| key(byte).unwrap().public_key().to_string());
        }
        "api.jwt.issuers" => {
            return ["a", "b", "c"].map(|name| {
                let grants = r#"grants = [{ role = "read", value = "v" }]"#;
                format!(r#"{{ {name} = {{ audience = "a", {grants}, issuer = "i", keys = "k", roles_claim = "r" }} }}"#)
            });
        }
        "private.accept" => ["beta", "beta=10GB, *=1GB", "*=0"],
        "api.cors" => ["any", "https://a.example", "https://a.example,http://b.example:1"],
        "api.dashboard" | "query.enabled" | "snapshots.serve" | "api.jwt.refuse_bound" => {
            ["false", "false", "false"]
        }
        "containers.sweep" | "api.login" | "component.exposed" | "store.network_file_system" => {
            ["true", "true", "true"]
        }
        "query.concurrent" | "query.answer_mib" => ["3", "4", "5"],
        "log.format" => ["json", "json", "json"],
        "network.transport" => ["quic", "quic", "quic"],
        "log.level" => ["warn", "off", "info,api=trace"],
        // Limits that must not exceed another limit get low values; the rest get high ones.
        "api.limits.body_bytes" | "api.limits.page_default" => ["1", "2", "3"],
        "api.limits.bodies_bytes" => ["200000001", "200000002", "200000003"],
        "store.map_gib" | "network.block_interval_ms" | "network.linger_ms" => ["1", "2", "3"],
        _ => ["2001", "2002", "2003"],
    };
    texts.map(str::to_owned)
}

/// A TOML line that sets `key` to `text`.
fn line(key: &SettingKey, text: &str) -> String {
    let is_string = key.field(&mut Settings::default()).is_string();
    let value = if is_string { format!("{text:?}") } else { text.to_owned() };
    format!("{} = {value}\n", key.name)
}

/// The other settings without which `key` is refused.
fn companions(key: &SettingKey) -> Vec<Flag> {
    let group = ["api.jwt.issuer", "api.jwt.audience", "api.jwt.keys", "api.login"];
    let others = group.into_iter().filter(|name| key.name.starts_with("api.jwt.") && *name != key.name);
    others.map(|name| flag(name, "true")).collect()
}

#[test]
fn the_layer_with_the_highest_precedence_wins() {
    for key in KEYS {
        let [in_file, in_environment, on_line] = others(key);
        let file = file(format!("\n{}", line(key, &in_file)));
        let environment = || [(key.variable(), in_environment.clone())];
        let seen = |resolved: ResolvedSettings| (resolved.value(key), resolved.source(key).to_string());
        let default = resolve(None, [], []).unwrap();
        assert_ne!(default.value(key), in_file, "{}", key.name);
        assert_eq!(default.source(key).to_string(), "default");
        let place = format!("file {}:2", file.path.display());
        assert_eq!(seen(resolve(Some(&file.path), [], companions(key)).unwrap()), (in_file.clone(), place));
        let place = format!("environment {}", key.variable());
        assert_eq!(
            seen(resolve(Some(&file.path), environment(), companions(key)).unwrap()),
            (in_environment.clone(), place)
        );
        let flags = companions(key).into_iter().chain([flag(key.name, &on_line)]);
        let resolved = resolve(Some(&file.path), environment(), flags).unwrap();
        assert_eq!(seen(resolved), (on_line, "flag --set".to_owned()));
    }
}

#[test]
fn every_limit_of_the_api_is_a_setting() {
    let printed = format!("{:#?}", ApiLimits::default());
    let fields = printed.lines().filter_map(|line| line.strip_prefix("    ")?.split_once(": "));
    let fields: Vec<&str> = fields.map(|(field, _)| field).filter(|field| !field.starts_with(' ')).collect();
    assert!(fields.contains(&"wait_max"), "{printed}");
    // Skip `sql_bytes`: its setting is named `query.request_bytes` and is grouped with the other SQL limits.
    for field in fields.into_iter().filter(|field| *field != "sql_bytes") {
        let names = [format!("api.{field}"), format!("api.limits.{field}"), format!("api.limits.{field}_ms")];
        assert!(KEYS.iter().any(|key| names.contains(&key.name.to_owned())), "{field} is not a setting");
    }
}

#[test]
fn the_template_shows_the_defaults() {
    let defaults = resolve(None, [], []).unwrap();
    let commented = resolve_file(template()).unwrap();
    let set: String = template()
        .lines()
        .map(|line| {
            line.strip_prefix("# ").filter(|line| line.contains(" = ")).unwrap_or(line).to_owned() + "\n"
        })
        .collect();
    let uncommented = resolve_file(set).unwrap();
    for key in KEYS {
        assert_eq!(commented.source(key).to_string(), "default");
        assert!(uncommented.source(key).to_string().starts_with("file "), "{}", key.name);
        assert_eq!(
            (commented.value(key), uncommented.value(key)),
            (defaults.value(key), defaults.value(key))
        );
    }
}

/// Run with `DGT_BLESS=1` to update the table in `docs/reference/settings.md`. Review the diff before committing.
#[test]
fn the_settings_page_matches_the_keys() {
    const HEAD: &str = "| setting | default | range | meaning |\n|---|---|---|---|\n";
    let mut defaults = Settings::default();
    let mut row = |key: &SettingKey| {
        let field = key.field(&mut defaults);
        let range = match field.is_number() {
            true => format!("{} to {}", key.range.start(), key.range.end()),
            false => String::new(),
        };
        format!("| `{}` | {} | {range} | {} |", key.name, field.text(), key.about)
    };
    let table = KEYS.iter().map(&mut row).collect::<Vec<_>>().join("\n");

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/settings.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (before, rest) = page.split_once(HEAD).expect("docs/reference/settings.md has no table of settings");
    let (found, after) =
        rest.split_once("\n\n").expect("the table of settings should end with an empty line");
    if std::env::var_os("DGT_BLESS").is_some() {
        std::fs::write(path, format!("{before}{HEAD}{table}\n\n{after}")).unwrap();
        return;
    }
    assert!(
        found == table,
        "the settings have changed: run with DGT_BLESS=1 to update docs/reference/settings.md"
    );
}

#[test]
fn unknown_names_and_wrong_types_are_refused() {
    for (text, words) in [
        ("\n[api]\nadress = \"127.0.0.1:1\"", &[":3: ", "\"api.adress\"", "did you mean api.address?"][..]),
        ("[api.limits]\nbody_byte = 1", &["api.limits.body_byte\"", "did you mean api.limits.body_bytes?"]),
        ("[Network]\naddress = \"127.0.0.1:1\"", &["\"Network.address\"", "did you mean network.address?"]),
        ("[limits]\nbody_bytes = 1", &["\"limits.body_bytes\"", "did you mean api.limits.body_bytes?"]),
        ("nothing_like_it = 1", &[":1: ", "\"nothing_like_it\""]),
        ("[api.address]\nport = 1", &["api.address", "expected a string, found table"]),
        ("api.address = 8108", &["api.address", "expected a string, found integer"]),
        ("api.limits.ids = \"1000\"", &["api.limits.ids", "expected an integer, found string"]),
        ("api.limits.ids = 1.5", &["expected an integer, found float"]),
        ("api = 1", &["unknown setting \"api\""]),
        ("api.limits.ids = ", &["dgt.toml:1", "invalid TOML"]),
        ("api.limits.ids = 1\napi.limits.ids = 2", &["duplicate key"]),
    ] {
        let refusal = resolve_file(text).map(drop).unwrap_err();
        assert!(words.iter().all(|words| refusal.contains(words)), "{text}: {refusal}");
    }
    assert!(!resolve_file("nothing_like_it = 1").map(drop).unwrap_err().contains("did you mean"));
    let refusal = resolve(None, [], [flag("log.levle", "info")]).map(drop).unwrap_err().to_string();
    assert_eq!(refusal, "flag --set: unknown setting \"log.levle\"; did you mean log.level?");
}

#[test]
fn invalid_values_are_refused_in_every_layer() {
    for (name, bad) in [
        ("api.limits.ids", &["0", "-1", "100001", "0x7fffffffffffffffffffffff", ""][..]),
        ("store.map_gib", &["-1", "4097", "99999999999999999999999999"]),
        ("api.address", &["localhost:1", "127.0.0.1", "127.0.0.1:70000", ""]),
        ("network.address", &["localhost:1", "127.0.0.1", "8101", " "]),
        (
            "network.advertise",
            &["8101", "host", "host:", ":1", "host:0", "host:65536", "host:+1", "a b:1", "::1:1"],
        ),
        (
            "network.peers",
            &[
                ",",
                "c1-2",
                "c1-2=a",
                "c1-2=a:1,",
                "=a:1",
                " =a:1",
                "c1-2=a:1,c1-2=b:1",
                "c1-2=a..b:1",
                "c1-2=[::1:1",
                "c1-2=tcp://a:1",
            ],
        ),
        ("component.address", &["4004", "tcp://eth0:4004", "ipc://127.0.0.1:4004", "localhost"]),
        ("log.format", &["JSON", "xml", ""]),
        ("network.transport", &["TCP", "udp", ""]),
        ("log.level", &["inof", "info,", "a=b=c", "api=loud", ""]),
        ("api.cors", &["", "on", "a.example", "https://", "https://a/b", "https://a,"]),
    ] {
        let key = SettingKey::find(name).unwrap();
        for value in bad {
            let variable = [(key.variable(), (*value).to_owned())];
            let refusal = resolve(None, variable, []).map(drop).unwrap_err().to_string();
            assert!(refusal.starts_with(&format!("environment {}: {name} = ", key.variable())), "{refusal}");
            assert!(resolve(None, [], [flag(name, value)]).is_err(), "{name} = {value:?}");
            assert!(resolve_file(line(key, value)).is_err(), "{name} = {value:?}");
        }
    }
    assert_eq!(resolve_file("api.limits.ids = 0x10").unwrap().settings.limits.ids, 16);
    assert_eq!(resolve_file("api.limits.ids = 1_000").unwrap().settings.limits.ids, 1000);
}

#[test]
fn contradictory_settings_are_refused() {
    let refusal = resolve_file("api.limits.bodies_bytes = 5").map(drop).unwrap_err();
    assert_eq!(refusal, "api.limits.body_bytes (10485760) must not be above api.limits.bodies_bytes (5)");
    let both = [flag("api.limits.page_default", "7"), flag("api.limits.page_max", "6")];
    assert!(resolve(None, [], both).is_err());
}

#[test]
fn the_admin_port_follows_the_api_port() {
    let admin = |flags: Vec<Flag>| resolve(None, [], flags).unwrap().settings.admin.to_string();
    assert_eq!(admin(vec![]), "127.0.0.1:8115");
    assert_eq!(admin(vec![flag("api.address", "0.0.0.0:8209")]), "127.0.0.1:8216");
    assert_eq!(admin(vec![flag("api.address", "127.0.0.1:0")]), "127.0.0.1:0");
    assert_eq!(admin(vec![flag("api.address", "127.0.0.1:65530")]), "127.0.0.1:0");
    let named = vec![flag("admin.address", "10.0.0.1:9"), flag("api.address", "127.0.0.1:1")];
    assert_eq!(admin(named), "10.0.0.1:9");
}

#[test]
fn invalid_peers_are_named() {
    let refusal =
        |peers: &str| resolve(None, [], [flag("network.peers", peers)]).map(drop).unwrap_err().to_string();
    for (peers, words) in [
        ("c1-2=a:1,c1-3=b:1,c1-2=c:1", "c1-2 appears twice"),
        ("c1-2=a:1,node3", "\"node3\" is not NAME=HOST:PORT"),
        ("c1-2=a:1,c1-3=b:99999", "c1-3: \"b:99999\" is not HOST:PORT"),
    ] {
        assert!(refusal(peers).contains(words), "{}", refusal(peers));
    }
    let spaced = resolve(None, [], [flag("network.peers", "c1-2=a:1, c2-1=b.example:2")]).unwrap().settings;
    let peers: Vec<String> =
        spaced.peers.iter().map(|(peer, endpoint)| format!("{peer} {endpoint}")).collect();
    assert_eq!(peers, ["c1-2 a:1", "c2-1 b.example:2"]);
    assert!(resolve(None, [], [flag("network.peers", "")]).unwrap().settings.peers.is_empty());
}

#[test]
fn misspelt_variables_are_named() {
    let names =
        ["DGT_API_ADRESS", "DGT_API_ADDRESS", "DGT_HOME", "DGT_IMAGE", "PATH", "DGT_A", "DGT_API_PORT"];
    let of_services = [
        "DGT_SERVICE_HOST",
        "DGT_PORT",
        "DGT_A1_SERVICE_HOST",
        "DGT_A1_SERVICE_PORT_API",
        "DGT_A1_PORT_8108_TCP_ADDR",
    ];
    let variables = names.into_iter().chain(of_services).map(|name| (name.to_owned(), String::new()));
    assert_eq!(unknown_variables(variables), ["DGT_A", "DGT_API_ADRESS", "DGT_API_PORT"]);
}

#[test]
fn unreadable_files_are_named() {
    let missing = resolve(Some(std::path::Path::new("/nowhere/dgt.toml")), [], []).map(drop).unwrap_err();
    assert!(missing.to_string().contains("/nowhere/dgt.toml"));
    let large = format!("#{}", "x".repeat(1 << 20));
    assert!(resolve_file(large).map(drop).unwrap_err().contains("dgt.toml"));
    assert!(resolve_file(b"# M\xfcller").is_err());
}

proptest! {
    #[test]
    fn arbitrary_files_never_panic(
        bytes in prop::collection::vec(any::<u8>(), 0..200),
        text in "(\\[?(api|limits|log|level|admin|network|peers)[.\\]=\n ]{1,3}(\"[a-z]*\"|[0-9]{0,30})?\n?){0,6}",
    ) {
        let _ = resolve_file(bytes);
        let _ = resolve_file(text);
    }
}
