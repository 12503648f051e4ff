//! `dgt processor`, without a processor.

use ledger_types::contract::default_prefix;
use tests::governance::{governed_under, key_file, keygen};
use tests::node::{Home, Node};
use tests::notes::definition;
use tests::user::assert_says;

/// Starts a node in the folder in which commands look for its admin key.
fn lone() -> Node {
    Home::new().beside("dgt_clust/c1/dgt1").start()
}

#[test]
fn a_family_is_enabled_extended_paused_and_resumed_with_the_default_key() {
    let node = lone();
    let two = r#""versions":["1.0","1.1"],"writes":["a4d219"]"#;
    let wider = r#""versions":["1.0","1.1"],"writes":["a4d219","bbbbbb"]"#;
    for (words, verb, fields) in [
        ("enable jar --versions 1.0 --writes a4d219", "applied", r#""versions":["1.0"],"writes":["a4d219"]"#),
        ("enable jar --versions 1.1", "applied", two),
        ("enable jar --versions 1.1,1.0 --writes a4d21900", "unchanged", two),
        ("resume jar", "unchanged", two),
        ("pause jar", "applied", &format!(r#"{two},"paused":true"#)),
        ("enable jar --writes bbbbbb", "applied", &format!(r#"{wider},"paused":true"#)),
        ("resume jar", "applied", wider),
    ] {
        let printed = node.user().ok(&format!("dgt processor {words}"));
        assert_eq!(printed, format!("{verb} dgt.processor.jar = {{{fields}}}\n"), "{words}");
    }
}

#[test]
fn a_vote_for_a_definition_that_overlaps_a_family_or_moves_a_contracts_state_needs_force() {
    let node = lone();
    let user = node.user();
    let notes = definition("notes", b"never stored");
    user.ok(&format!("dgt proposal create dgt.contract.notes='{}'", notes.to_json()));
    let mut moved = notes;
    moved.writes = vec![default_prefix("other")];
    for (setting, objection) in [
        (
            r#"dgt.processor.jar={"versions":["1"],"writes":["1cf126"]}"#.to_owned(),
            "interferes with another family",
        ),
        (format!("dgt.contract.notes={}", moved.to_json()), "endangers stored rows"),
    ] {
        let propose = format!("dgt proposal create '{setting}'");
        assert_says(&user.run(&propose).failed(2), objection);
        assert_says(&user.ok(&format!("{propose} --force")), "applied");
    }
}

#[test]
fn each_refusal_names_its_cause_and_sends_nothing() {
    let node = lone();
    let user = node.user();
    user.ok("dgt processor enable cookiejar --versions 1 --writes a4d21900");
    let head = node.client().head().id;
    let many = Vec::from_iter((0..17).map(|version| version.to_string())).join(",");
    for (words, cause) in [
        ("enable box", "no processor has registered box with this node. The node's component port is closed"),
        ("enable box --versions 1", "or pass --versions and --writes"),
        ("enable intkey", "is built in"),
        ("enable sawtooth_settings --versions 1 --writes aaaaaa", "is built in"),
        ("enable sawtooth_next --versions 1 --writes aaaaaa", "the name is reserved"),
        ("enable Box\u{1b} --versions 1 --writes aaaaaa", "\"Box\\u{1b}\": a family's name must have"),
        ("enable box --versions 1 --writes 000000", "must avoid 00"),
        ("enable box --versions 1 --writes 000000 --share", "must avoid 00"),
        ("enable box --versions 1 --writes a4", "6 to 16 lower-case hex characters"),
        ("enable box --versions 1 --writes a4d219", "\"cookiejar\" writes under a4d21900"),
        ("enable box --versions 1 --writes a4d2190011", "pass --share"),
        ("enable box --versions 1 --writes 1cf126", "\"intkey\" writes under 1cf126"),
        (&format!("enable box --versions {many} --writes aaaaaa"), "versions must list 1 to 16"),
        ("enable box --versions 1 --writes aaaaaa --key none.priv", "none.priv does not exist"),
        ("pause cookie_jar", "is not enabled; did you mean \"cookiejar\"?"),
        ("resume box", "the family \"box\" is not enabled\n"),
    ] {
        user.refused(&format!("dgt processor {words}"), cause);
    }
    assert_eq!(node.client().head().id, head);
    assert!(user.ok("dgt processor enable box --versions 1 --writes a4d219 --share").starts_with("applied"));
    assert!(user.ok("dgt processor enable box --versions 1 --writes a4d219").starts_with("unchanged"));
}

#[test]
fn an_empty_list_says_that_the_port_is_closed() {
    let node = lone();
    let listed = node.user().run("dgt processor list");
    assert!(listed.stderr.contains("component.address is not set"), "{listed:?}");
    assert_eq!(listed.ok(), "FAMILY  STATE  ENABLED  WRITES  REGISTERED  WAITING  DROPPED  LAST_FAILURE\n");
    assert_eq!(node.user().ok("dgt processor list -F json"), "[]\n");
}

#[test]
fn an_earlier_protocol_is_refused_with_the_way_to_3() {
    let home = Home::new();
    let node = governed_under("2", &home, &[&keygen(&home, "a", "secp256k1")], "1");
    node.user().refused(
        "dgt processor enable jar --versions 1 --writes a4d219",
        "runs 2. Upgrade all nodes, then vote with `dgt proposal create dgt.protocol=3 ",
    );
}

#[test]
fn the_same_command_of_a_second_member_accepts_the_open_proposal() {
    let home = Home::new();
    let keys = ["a", "b"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed_under("3", &home, &[&keys[0], &keys[1]], "2");
    for (member, code, said) in
        [("a", 4, "proposed "), ("a", 4, "this key has already accepted "), ("b", 0, "applied ")]
    {
        let words = format!("enable jar --versions 1 --writes a4d219 --key {}", key_file(&home, member));
        let ran = node.user().run(&format!("dgt processor {words}"));
        assert!(ran.code == Some(code) && ran.stdout.starts_with(said), "{ran:?}");
    }
}
