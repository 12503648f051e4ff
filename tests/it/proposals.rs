//! `dgt proposal`, and proposals made with other clients.

use std::ffi::OsStr;
use std::path::Path;
use std::process::Command;

use tests::binary::{Ran, run};
use tests::node::{Home, Node, Start};
use tests::testnet::Testnet;
use tests::{tools, workspace};

/// Runs `dgt proposal` against a node, by default with the node's own admin key.
fn proposal(home: &Home, node: &Node, words: &[&str]) -> Ran {
    let mut command = home.command();
    command.arg("proposal").args(words).args(["--url", node.client().url()]);
    run(command.env("DGT_HOME", home.path()))
}

fn setting(home: &Home, node: &Node, key: &str) -> Option<String> {
    let listed = home.dgt(["settings", "list", "--url", node.client().url()]).ok();
    listed.lines().find_map(|line| line.strip_prefix(&format!("{key}: ")).map(str::to_owned))
}

/// Creates a key pair and returns the public key.
fn keygen(home: &Home, name: &str, scheme: &str) -> String {
    let folder = home.scratch("keys");
    let words = ["keygen", name, "--key-type", scheme, "--key-dir"].map(OsStr::new);
    let printed = home.dgt(words.into_iter().chain([folder.as_os_str()])).ok();
    printed.lines().last().unwrap().to_owned()
}

/// The private key file that [`keygen`] wrote.
fn key_file(home: &Home, name: &str) -> String {
    home.scratch("keys").join(format!("{name}.priv")).to_str().unwrap().to_owned()
}

/// Starts a node in a new network whose settings can be changed by `keys`.
fn governed(home: &Home, keys: &[&str], threshold: &str) -> Node {
    let folder = home.path();
    let file = home.scratch("network.toml");
    let mut new = home.command();
    new.args(["genesis", "new", "--approval-threshold", threshold, "--home"]).arg(&folder);
    new.arg("--out").arg(&file);
    for key in keys {
        new.args(["--authorized-key", key]);
    }
    run(&mut new).ok();
    Start::new(home).arg("--network").arg(&file).serve()
}

#[test]
fn a_mistyped_key_is_applied_with_a_warning() {
    let home = Home::new();
    let node = home.start();
    let warnings = |setting| {
        let ran = proposal(&home, &node, &["create", setting]);
        assert!(ran.code == Some(0) && ran.stdout.starts_with("applied "), "{ran:?}");
        ran.stderr
    };
    assert_eq!(
        warnings("dgt.consensus.delta_max=5000"),
        "warning: this version of dgt ignores the setting \"dgt.consensus.delta_max\"; \
         did you mean dgt.consensus.delta_max_ms?\n"
    );
    assert_eq!(
        warnings("dgt.colour=red"),
        "warning: this version of dgt ignores the setting \"dgt.colour\"\n"
    );
    for slip in ["protocol=3", "dgt_protocol=3", "dtg.protocol=3"] {
        assert!(warnings(slip).ends_with("; did you mean dgt.protocol?\n"), "{slip}");
    }
    assert_eq!(warnings("dgt.consensus.delta_max_ms=5000"), "");
    assert_eq!(warnings("example.colour=red"), "");
}

#[test]
fn the_key_of_a_new_node_changes_settings() {
    let home = Home::new();
    let node = home.start();
    assert_eq!(
        setting(&home, &node, "dgt.protocol").as_deref(),
        Some("3"),
        "a new network must use protocol 2"
    );
    let values = ["dgt.state.keep_versions=1000", "example.motto=a = b"];
    let done = proposal(&home, &node, &["create", values[0], values[1]]).ok();
    assert_eq!(done, "applied dgt.state.keep_versions = 1000\napplied example.motto = a = b\n");
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("a = b"));

    // If one setting is invalid, the command changes none of them and prints the family's reason for the rejection.
    let refused =
        proposal(&home, &node, &["create", "example.motto=c", "dgt.state.keep_versions=1"]).failed(1);
    assert_eq!(
        refused,
        "error: rejected: dgt.state.keep_versions must be an integer from 16 to 4294967295\n"
    );
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("a = b"));

    let stranger = keygen(&home, "stranger", "secp256k1");
    let by_stranger = ["create", "example.motto=c", "--key", &key_file(&home, "stranger")];
    let refused = proposal(&home, &node, &by_stranger).failed(1);
    assert!(
        refused.contains(&format!("the key {stranger} is not authorized to change settings")),
        "{refused}"
    );
    let refused = proposal(&home, &node, &["create", "a=1", "--key", "none.priv"]).failed(1);
    assert!(refused.contains("none.priv does not exist"), "{refused}");
    assert!(proposal(&home, &node, &["create", "motto"]).failed(2).contains("expected KEY=VALUE"));
    assert!(proposal(&home, &node, &["vote", "ab", "accept"]).failed(1).contains("no open proposal \"ab\""));
    assert!(proposal(&home, &node, &["create", "example.motto=d", "--wait", "0"]).ok().starts_with("sent"));
    node.stop();
}

#[test]
fn with_a_threshold_of_two_the_second_vote_decides() {
    let home = Home::new();
    let keys = [
        keygen(&home, "one", "secp256k1"),
        keygen(&home, "two", "ed25519"),
        keygen(&home, "three", "ed25519"),
    ];
    let node = governed(&home, &keys.each_ref().map(String::as_str), "2");
    let by = |name: &str, words: &[&str]| {
        proposal(&home, &node, &[words, &["--key", &key_file(&home, name)]].concat())
    };
    let create = |value: &str| {
        let said = by("one", &["create", &format!("example.motto={value}")]).ok();
        let [proposed, votes, vote] = said.lines().collect::<Vec<_>>()[..] else { panic!("{said}") };
        assert_eq!(proposed, format!("proposed example.motto = {value}"));
        assert_eq!(votes, "1 of 2 required votes; to accept it with another key, run");
        vote.split_whitespace().nth(3).unwrap().to_owned()
    };

    let id = create("a");
    assert_eq!(setting(&home, &node, "example.motto"), None);
    let listed = proposal(&home, &node, &["list", "--format", "csv"]).ok();
    let row = format!("PROPOSAL_ID,KEY,VALUE,ACCEPT,REJECT,NEEDED\n{id},example.motto,a,1,0,2\n");
    assert_eq!(listed.replace('\r', ""), row);
    assert!(!proposal(&home, &node, &["list", "--filter", "dgt."]).ok().contains("example"));
    let again = by("one", &["vote", &id, "accept"]).failed(1);
    assert_eq!(again, format!("error: rejected: \"{}\" already has voted\n", keys[0]));
    // The public key file is not needed, whichever signature scheme the key uses.
    std::fs::remove_file(home.scratch("keys").join("two.pub")).unwrap();
    assert_eq!(by("two", &["vote", &id[..10], "accept"]).ok(), "applied example.motto = a\n");
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("a"));
    assert!(by("three", &["vote", &id, "accept"]).failed(1).contains("no open proposal"));

    let id = create("b");
    assert!(by("two", &["vote", &id, "reject"]).ok().contains("1 of 2 required votes"));
    assert_eq!(by("three", &["vote", &id, "reject"]).ok(), "rejected example.motto = b\n");
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("a"));
    node.stop();
}

#[test]
fn a_network_with_protocol_1_is_told_to_vote_for_2_before_3() {
    let home = Home::new();
    let mut network = Testnet::create(1, 1);
    let file = network.home(0).path().join("etc/network.toml");
    std::fs::write(&file, std::fs::read_to_string(&file).unwrap().replace("protocol = 3\n", "")).unwrap();
    network.start_all();
    network.wait_ready();
    let key = network.path().join("keys/admin.priv");
    let dgt = |words: &str| {
        home.dgt(words.split(' ').chain(["--url", network.client(0).url(), "--key", key.to_str().unwrap()]))
    };
    for skipping in ["dgt.protocol=3", "dgt.protocol=2 dgt.protocol=3"] {
        let refusal = dgt(&format!("proposal create {skipping}")).failed(1);
        assert!(refusal.contains("Vote for 2 first: dgt proposal create dgt.protocol=2"), "{refusal}");
    }
    // The number that protocol 1 stores does not fool other commands.
    dgt("proposal create dgt.protocol=3 --force").ok();
    let refusal = dgt("identity role create transactor all").failed(1);
    assert!(refusal.contains("policies and roles need dgt.protocol 2"), "{refusal}");

    dgt("proposal create dgt.protocol=2").ok();
    dgt("proposal create dgt.protocol=3").ok();
    let refusal = dgt("proposal create dgt.protocol=3").failed(1);
    assert!(refusal.contains("dgt.protocol is 3 and can only be raised to 4"), "{refusal}");
}

#[test]
fn a_node_stops_before_the_first_block_of_an_unsupported_protocol() {
    let home = Home::new();
    let node = home.start();
    let refused = proposal(&home, &node, &["create", "dgt.protocol=4"]).failed(1);
    assert!(refused.contains("supports dgt.protocol up to 3"), "{refused}");
    let refused = proposal(&home, &node, &["create", "dgt.protocol=5", "--force"]).failed(1);
    assert_eq!(refused, "error: rejected: dgt.protocol is 3 and can only be raised to 4\n");
    // The node may stop before it reports the outcome of the vote.
    proposal(&home, &node, &["create", "dgt.protocol=4", "--force"]);
    let words = "the network's setting dgt.protocol is 4, but this dgt supports only up to 3: install a newer version";
    let ended = node.await_end();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(ended.stderr.contains(words), "{ended:?}");
    assert!(home.refusal().contains(words));
    // The blocks that the node committed before it stopped are valid.
    home.dgt([OsStr::new("verify"), home.data().as_os_str()]).ok();
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sawtooth_sdk_can_propose_with_the_admin_key() {
    let client = |node: &Node, key: &Path, setting: &str| {
        let script = workspace::root().join("tests/it/python/settings_client.py");
        let mut client = Command::new(tools::python_with_sdk());
        client.arg("-B").arg(script).arg(node.client().url()).arg(key).arg(setting).env("no_proxy", "*");
        run(&mut client).ok()
    };
    let home = Home::new();
    let node = home.start();
    let key = home.path().join("keys/admin.priv");
    assert_eq!(client(&node, &key, "example.motto=hello"), "COMMITTED\n");
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("hello"));
    keygen(&home, "stranger", "secp256k1");
    let refused = client(&node, Path::new(&key_file(&home, "stranger")), "example.motto=bye");
    assert!(refused.starts_with("INVALID") && refused.contains("is not authorized"), "{refused}");
    node.stop();
}

#[test]
fn every_admin_key_that_dgt_creates_works_with_sawtooth_clients() {
    let home = Home::new();
    let made = |words: &[&str], folder: &str| {
        home.dgt(words).ok();
        let key = std::fs::read_to_string(home.scratch(folder).join("keys/admin.pub")).unwrap();
        assert_eq!(key.trim().len(), 66, "{words:?}: {key} is not a secp256k1 key");
        key.trim().to_owned()
    };
    made(&["init", "--home", "a"], "a");
    let key = made(&["genesis", "new", "--home", "b", "--out", "b.toml"], "b");
    assert!(std::fs::read_to_string(home.scratch("b.toml")).unwrap().contains(&key));
    let key = made(&["testnet", "create", "--out", "c"], "c");
    assert!(std::fs::read_to_string(home.scratch("c/network.toml")).unwrap().contains(&key));
}

#[test]
fn two_keys_with_a_threshold_of_two_must_both_vote() {
    let home = Home::new();
    let keys = ["one", "two"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed(&home, &keys.each_ref().map(String::as_str), "2");
    let said = proposal(&home, &node, &["create", "example.motto=a", "--key", &key_file(&home, "one")]).ok();
    assert_eq!(setting(&home, &node, "example.motto"), None);
    let id = said.lines().last().unwrap().split_whitespace().nth(3).unwrap();
    proposal(&home, &node, &["vote", id, "accept", "--key", &key_file(&home, "two")]).ok();
    assert_eq!(setting(&home, &node, "example.motto").as_deref(), Some("a"));
}
