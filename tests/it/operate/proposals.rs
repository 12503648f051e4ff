//! `dgt proposal`, and proposals made with other clients.

use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};
use tests::binary::{Ran, run};
use tests::governance::{governed_under, key_file, keygen};
use tests::load::batch;
use tests::node::{Home, Node};
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all, suggested};
use tests::{tools, workspace};

/// Settings that protocol 3 rejects and earlier ones store, with the reason.
const NEW_CHECKS: [(&str, &str); 3] = [
    ("sawtooth.identity.allowed_keys=keys/admin.pub", "must list up to 100 public keys"),
    ("dgt.protocol.before=2", "is read-only"),
    ("dgt.topology.addresses={}", "is read-only"),
];

/// Runs `dgt proposal` against a node, by default with the node's own admin key.
fn proposal(node: &Node, words: &str) -> Ran {
    node.operator().run(&format!("dgt proposal {words}"))
}

/// Like [`proposal`], with the key of this name.
fn by(node: &Node, name: &str, words: &str) -> Ran {
    proposal(node, &format!("{words} --key keys/{name}.priv"))
}

fn setting(node: &Node, key: &str) -> Option<String> {
    let listed = node.user().ok("dgt settings list");
    listed.lines().find_map(|line| line.strip_prefix(&format!("{key}: ")).map(str::to_owned))
}

/// Starts a node in a new network whose settings can be changed by `keys`.
fn governed(home: &Home, keys: &[&str], threshold: &str) -> Node {
    governed_under(&ledger_types::Protocol::NEWEST.to_string(), home, keys, threshold)
}

#[test]
fn a_mistyped_key_is_applied_only_with_force() {
    let node = Home::new().start();
    assert_says(&proposal(&node, "create dgt.colour=red").failed(2), "add --force");
    assert_eq!(setting(&node, "dgt.colour"), None);
    let warnings = |setting| {
        let ran = proposal(&node, &format!("create '{setting}' --force"));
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
    for (slip, meant) in [
        ("sawtooth.settings.vote.approval_treshold=2", "sawtooth.settings.vote.approval_threshold"),
        ("approval_threshold=2", "sawtooth.settings.vote.approval_threshold"),
        ("sawtooth.identity.allowed_key=ab", "sawtooth.identity.allowed_keys"),
    ] {
        assert!(warnings(slip).ends_with(&format!("; did you mean {meant}?\n")), "{slip}");
    }
    for key in ["sawtooth.validator.block_validation_rules", "sawtooth.validator.batch_injectors"] {
        let ran = proposal(&node, &format!("create {key}=other"));
        assert!(ran.stderr.starts_with(&format!("warning: {key} has no effect")), "{ran:?}");
    }
    assert_eq!(warnings("sawtooth.validator.batch_injectors="), "");
    assert_eq!(warnings("sawtooth.validator.batch_injectors=block_info"), "");
    for (setting, reason) in NEW_CHECKS {
        assert!(proposal(&node, &format!("create {setting}")).failed(1).contains(reason), "{setting}");
    }
    assert_eq!(warnings("sawtooth.publisher.max_batches_per_block=100"), "");
    assert_eq!(warnings("dgt.consensus.delta_max_ms=5000"), "");
    assert_eq!(warnings("dgt.consensus.processor_ms=1000"), "");
    assert_eq!(warnings(r#"dgt.processor.jar={"versions":["1.0"],"writes":["a4d219"]}"#), "");
    assert_eq!(warnings("example.colour=red"), "");
}

#[test]
fn the_key_of_a_new_node_changes_settings() {
    let home = Home::new();
    let node = home.start();
    assert_eq!(
        setting(&node, "dgt.protocol").as_deref(),
        Some("8"),
        "a new network must use the newest protocol"
    );
    let done = proposal(&node, "create dgt.state.keep_versions=1000 'example.motto=a = b'").ok();
    assert_eq!(done, "applied dgt.state.keep_versions = 1000\napplied example.motto = a = b\n");
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("a = b"));

    // If one setting is invalid, the command changes none of them and prints the family's reason for the rejection.
    let refused = proposal(&node, "create example.motto=c dgt.state.keep_versions=1").failed(1);
    assert_eq!(
        refused,
        "error: rejected: dgt.state.keep_versions must be an integer from 16 to 4294967295\n"
    );
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("a = b"));

    let stranger = keygen(&home, "stranger", "secp256k1");
    let refusal = by(&node, "stranger", "create example.motto=c").failed(1);
    assert_says(&refusal, &format!("the key {stranger} is not authorized to change settings"));
    assert_says(&proposal(&node, "create a=1 --key none.priv").failed(1), "none.priv does not exist");
    assert_says(&proposal(&node, "create motto").failed(2), "expected KEY=VALUE");
    assert_says(&proposal(&node, "vote ab accept").failed(1), "no open proposal \"ab\"");
    assert!(proposal(&node, "create example.motto=d --wait 0").ok().starts_with("PENDING "));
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
    let create = |value: &str| {
        let said = by(&node, "one", &format!("create example.motto={value}")).ok();
        let [proposed, votes, vote] = said.lines().collect::<Vec<_>>()[..] else { panic!("{said}") };
        assert_eq!(proposed, format!("proposed example.motto = {value}"));
        assert_eq!(votes, "1 of 2 required votes; to accept it with another key, run");
        vote.split_whitespace().nth(3).unwrap().to_owned()
    };

    let id = create("a");
    assert_eq!(setting(&node, "example.motto"), None);
    let listed = proposal(&node, "list --format csv").ok();
    let headings = "PROPOSAL_ID,KEY,VALUE,ACCEPT,REJECT,NEEDED,PROPOSER,ACCEPTED_BY,REJECTED_BY";
    let row = format!("{headings}\n{id},example.motto,a,1,0,2,{0},{0},\n", keys[0]);
    assert_eq!(listed.replace('\r', ""), row);
    assert!(!proposal(&node, "list --filter dgt.").ok().contains("example"));
    let again = by(&node, "one", &format!("vote {id} accept")).ok();
    assert!(again.starts_with("this key has already accepted example.motto = a\n"), "{again}");
    // The public key file is not needed, whichever signature scheme the key uses.
    std::fs::remove_file(home.scratch("keys").join("two.pub")).unwrap();
    assert_eq!(by(&node, "two", &format!("vote {} accept", &id[..10])).ok(), "applied example.motto = a\n");
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("a"));
    assert_says(&by(&node, "three", &format!("vote {id} accept")).failed(1), "no open proposal");

    let id = create("b");
    let said = by(&node, "two", &format!("vote {id} reject")).ok();
    assert!(
        said.starts_with("voted to reject example.motto = b\n1 of 2 required votes, 1 against"),
        "{said}"
    );
    let listed: Value = serde_json::from_str(&proposal(&node, "list -F json").ok()).unwrap();
    assert_eq!(
        [&listed[0]["accepted_by"], &listed[0]["rejected_by"]],
        [&json!([keys[0]]), &json!([keys[1]])]
    );
    assert_eq!(by(&node, "three", &format!("vote {id} reject")).ok(), "rejected example.motto = b\n");
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("a"));
    node.stop();
}

#[test]
fn two_of_three_keys_can_always_decide() {
    let home = Home::new();
    let [a, b, lost, new] = ["a", "b", "lost", "new"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed(&home, &[&a, &b, &lost], "2");
    let create = |name: &str, settings: &str| -> Vec<String> {
        let said = by(&node, name, &format!("create {settings}")).ok();
        let commands = said.lines().filter_map(|line| line.strip_prefix("  dgt proposal vote "));
        commands.map(|rest| rest[..64].to_owned()).collect()
    };
    let keys = |keys: &[&str]| format!("sawtooth.settings.vote.authorized_keys={}", keys.join(","));

    let with_lost = create("a", &keys(&[&a, &b, &lost, &new])).remove(0);
    let others = create("a", &"example.motto=a ".repeat(31));
    let without_lost = create("b", &keys(&[&a, &b])).remove(0);
    assert_says(&by(&node, "a", "create example.colour=red").failed(1), "of one key may be at most 32");

    let refusal = by(&node, "b", &format!("withdraw {}", others[0])).failed(1);
    assert_says(&refusal, "not authorized to withdraw this proposal");
    assert_eq!(by(&node, "a", &format!("withdraw {}", others[0])).ok(), "withdrew example.motto = a\n");
    assert_eq!(by(&node, "a", &format!("vote {} reject", others[1])).ok(), "withdrew example.motto = a\n");
    by(&node, "b", &format!("vote {} reject", others[2])).ok();
    let changed = by(&node, "b", &format!("vote {} accept", others[2])).ok();
    assert!(changed.starts_with("applied example.motto = a\n"), "{changed}");
    assert_eq!(changed.matches("closed the outdated proposal").count(), 28);

    let removed = by(&node, "a", &format!("vote {without_lost} accept"));
    assert_eq!(removed.stderr, format!("note: the proposal removes the admin key {lost}\n"));
    assert!(removed.ok().ends_with(&format!("closed the outdated proposal {with_lost}\n")));
    assert_says(&by(&node, "b", &format!("vote {with_lost} accept")).failed(1), "no open proposal");
    node.stop();
}

#[test]
fn a_network_with_protocol_2_is_told_what_needs_protocol_3() {
    let home = Home::new();
    let keys = ["a", "b", "c"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed_under("2", &home, &keys.each_ref().map(String::as_str), "2");
    let id_in = |said: String| said.split_whitespace().rev().nth(1).unwrap().to_owned();
    for (setting, reason) in NEW_CHECKS {
        let ran = by(&node, "a", &format!("create {setting} --force"));
        assert!(ran.stderr.contains(reason) && ran.stderr.contains("protocol 2 does not check"), "{ran:?}");
        ran.ok();
    }
    let many = by(&node, "a", &format!("create {}", "example.motto=a ".repeat(21)));
    let id = id_in(many.ok());
    // 24 of at most 32 proposals are open.
    let filling = by(&node, "a", &format!("create {}", "example.motto=b ".repeat(8)));
    assert_says(&filling.failed(1), "the last one is kept for raising dgt.protocol");
    by(&node, "b", &format!("vote {id} reject")).ok();
    for (name, words) in [("a", format!("withdraw {id}")), ("b", format!("vote {id} accept"))] {
        assert_says(&by(&node, name, &words).failed(1), "needs dgt.protocol 3, but the network runs 2");
    }
    let raising = id_in(by(&node, "a", "create dgt.protocol=3").ok());
    by(&node, "b", &format!("vote {raising} accept")).ok();
    assert_eq!(by(&node, "a", &format!("withdraw {id}")).ok(), "withdrew example.motto = a\n");
    node.stop();
}

#[test]
fn a_network_with_protocol_1_is_told_to_vote_for_2_before_3() {
    let mut network = Testnet::create(1, 1);
    let file = network.home(0).path().join("etc/network.toml");
    tests::network_file::begin_with(&file, 1);
    network.start_all();
    network.wait_ready();
    let dgt = |words: &str| network.user().run(&format!("dgt {words} --key net/keys/admin.priv"));
    for skipping in ["dgt.protocol=3", "dgt.protocol=2 dgt.protocol=3"] {
        let refusal = dgt(&format!("proposal create {skipping}")).failed(1);
        assert_says(&refusal, "Vote for protocol 2 first: dgt proposal create dgt.protocol=2");
    }
    // The number that protocol 1 stores does not fool other commands.
    dgt("proposal create dgt.protocol=3 --force").ok();
    let refusal = dgt("identity role create transactor all").failed(1);
    assert_says(&refusal, "policies and roles need dgt.protocol 2");

    dgt("proposal create dgt.protocol=2").ok();
    dgt("proposal create dgt.protocol=3").ok();
    assert_eq!(dgt("proposal create dgt.protocol=3").ok(), "unchanged dgt.protocol = 3\n");
    let refusal = dgt("proposal create dgt.protocol=2").failed(1);
    assert_says(&refusal, "dgt.protocol is 3 and can only be raised to 4");
}

#[test]
fn after_a_rollback_a_network_with_protocol_1_votes_its_way_up_and_then_takes_writes() {
    let mut network = Testnet::create(1, 1);
    tests::network_file::begin_with(&network.home(0).path().join("etc/network.toml"), 1);
    network.start_all();
    network.commit(0, &batch("kept"));
    let kept = network.client(0).head();
    network.commit(0, &batch("undone"));
    network.stop(0);
    network.home(0).on_folder(&kept.rollback()).ok();
    network.start_node(0);
    network.wait_ready();

    let user = network.user();
    let write = "dgt member set alpha --no-nodes --key net/keys/admin.priv";
    for next in 2..=7 {
        let vote = format!("dgt proposal create dgt.protocol={next}");
        assert_says_all(&user.fails(write), &["nothing was sent", &vote]);
        let printed = user.ok(&format!("{vote} --key net/keys/admin.priv"));
        assert_eq!(printed, format!("applied dgt.protocol = {next}\n"));
    }
    user.ok(write);
}

#[test]
fn a_node_stops_before_the_first_block_of_an_unsupported_protocol() {
    let home = Home::new();
    let node = home.start();
    assert_says(&proposal(&node, "create dgt.protocol=9").failed(1), "supports dgt.protocol up to 8");
    let refused = proposal(&node, "create dgt.protocol=10 --force").failed(1);
    assert_eq!(refused, "error: rejected: dgt.protocol is 8 and can only be raised to 9\n");
    // The node may stop before it reports the outcome of the vote.
    let voted = proposal(&node, "create dgt.protocol=9 --force");
    let is_explained = voted
        .stderr
        .contains("put dgt.protocol=9 into effect. A node that does not support this setting stops");
    assert!(is_explained || voted.stdout == "applied dgt.protocol = 9\n", "{voted:?}");
    let words = "the network's setting dgt.protocol is 9, but this dgt supports only up to 8: install a newer version";
    let ended = node.await_end();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    assert!(ended.stderr.contains(words), "{ended:?}");
    assert_says(&home.refusal(), words);
    // The blocks that the node committed before it stopped are valid, or that would be reported first.
    assert_says(&home.on_folder("verify").failed(1), words);
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn the_sawtooth_sdk_can_propose_with_the_admin_key() {
    let client = |node: &Node, key: &Path, setting: &str| {
        let script = workspace::root().join("tests/it/sawtooth/python/settings_client.py");
        let mut client = Command::new(tools::python_with_sdk());
        client.arg("-B").arg(script).arg(node.client().url()).arg(key).arg(setting).env("no_proxy", "*");
        run(&mut client).ok()
    };
    let home = Home::new();
    let node = home.start();
    let key = home.path().join("keys/admin.priv");
    assert_eq!(client(&node, &key, "example.motto=hello"), "COMMITTED\n");
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("hello"));
    keygen(&home, "stranger", "secp256k1");
    let refused = client(&node, Path::new(&key_file(&home, "stranger")), "example.motto=bye");
    assert!(refused.starts_with("INVALID") && refused.contains("is not authorized"), "{refused}");
    node.stop();
}

#[test]
fn every_admin_key_that_dgt_creates_works_with_sawtooth_clients() {
    let home = Home::new();
    let made = |words: &str, folder: &str| {
        home.user().ok(words);
        let key = home.user().read(&format!("{folder}/keys/admin.pub"));
        assert_eq!(key.len(), 66, "{words}: {key} is not a secp256k1 key");
        key
    };
    made("dgt init --home a", "a");
    let key = made("dgt genesis new --home b --out b.toml", "b");
    assert!(std::fs::read_to_string(home.scratch("b.toml")).unwrap().contains(&key));
    let key = made("dgt testnet create --out c", "c");
    assert!(std::fs::read_to_string(home.scratch("c/network.toml")).unwrap().contains(&key));
}

#[test]
fn two_keys_with_a_threshold_of_two_must_both_vote() {
    let home = Home::new();
    let keys = ["one", "two"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed(&home, &keys.each_ref().map(String::as_str), "2");
    let said = by(&node, "one", "create example.motto=a").ok();
    assert_eq!(setting(&node, "example.motto"), None);
    let id = said.lines().last().unwrap().split_whitespace().nth(3).unwrap();
    by(&node, "two", &format!("vote {id} accept")).ok();
    assert_eq!(setting(&node, "example.motto").as_deref(), Some("a"));
}

#[test]
#[ignore = "needs script"]
fn an_equal_proposal_is_pointed_out() {
    let home = Home::new();
    let keys = ["one", "two"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed(&home, &keys.each_ref().map(String::as_str), "2");
    let first = by(&node, "one", "create example.motto=a");
    assert_eq!(first.stderr, "");
    let advice =
        format!("To accept the first proposal, run `{}", suggested(&first.stdout, "dgt proposal vote"));
    let open = || node.user().json("dgt proposal list").as_array().unwrap().len();

    let asked = node.user().at_terminal("dgt proposal create example.motto=a --key keys/two.priv", "n\n");
    assert_says_all(&asked.stdout, &[&advice, "Propose it again?", "cancelled"]);
    assert_eq!(open(), 1);

    let script = by(&node, "two", "create example.motto=a example.motto=b example.motto=b");
    assert_says_all(
        &script.stderr,
        &["motto = a is already proposed", &advice, "motto = b is given more than once"],
    );
    assert_eq!((script.stderr.matches("warning: ").count(), open()), (2, 4), "{script:?}");
}

#[test]
fn show_has_the_notes_of_a_vote() {
    let home = Home::new();
    let [one, two, vote_key, net_key] =
        ["one", "two", "vote", "net"].map(|name| keygen(&home, name, "ed25519"));
    let node = governed(&home, &[&one, &two], "2");
    let step = json!({"do": "replace", "name": "c1-1", "vote_key": vote_key, "net_key": net_key, "address": "a.example:8101"});
    for (setting, words) in [
        (
            format!("sawtooth.settings.vote.authorized_keys={one},{net_key}"),
            format!("removes the admin key {two}"),
        ),
        ("dgt.colour=red".to_owned(), "ignores the setting".to_owned()),
        ("network.linger_ms=0".to_owned(), "is a setting of each node".to_owned()),
        (
            format!("dgt.topology={}", json!({"changes": [step], "force": true})),
            format!("vote key {vote_key}"),
        ),
    ] {
        let created = by(&node, "one", &format!("create '{setting}' --force"));
        assert_eq!(created.code, Some(0), "{created:?}");
        let id = suggested(&created.stdout, "dgt proposal vote").split(' ').nth(3).unwrap();
        let shown = proposal(&node, &format!("show {id}"));
        assert_says(&format!("{}{}", shown.stdout, shown.stderr), &words);
        assert_eq!(shown.stderr, created.stderr);
        assert_says(&shown.ok(), created.stdout.split("proposed ").next().unwrap());
    }
}

#[test]
fn those_who_vote_on_kept_states_learn_what_time_they_cover() {
    let home = Home::new();
    let keys = ["a", "b"].map(|name| keygen(&home, name, "ed25519"));
    let node = governed(&home, &[&keys[0], &keys[1]], "2");
    let note = [
        "1000 states cover 17 minutes at one block a second (too few recent blocks",
        "--allow-newer",
        "During a full backup",
    ];
    let created = by(&node, "a", "create dgt.state.keep_versions=1000");
    assert_says_all(&created.stderr, &note);
    let listed = proposal(&node, "list");
    assert_says_all(&listed.stderr, &note);
    let id = listed.stdout.lines().nth(1).unwrap().split(' ').next().unwrap();
    assert_says_all(&proposal(&node, &format!("show {id}")).ok(), &note);
    assert_says_all(&by(&node, "b", &format!("vote {id} accept")).stderr, &note);
    assert_eq!(setting(&node, "dgt.state.keep_versions").as_deref(), Some("1000"));
}
