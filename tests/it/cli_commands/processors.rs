//! `dgt processor`, without a processor.

use tests::binary::{Ran, run};
use tests::node::{Home, Node, Start};

use crate::proposals::{governed_under, key_file, keygen};

/// Runs a command in the folder in which `dgt start` made the node with its default keys.
fn processor(home: &Home, node: &Node, words: &str) -> Ran {
    run(home.command().arg("processor").args(words.split(' ')).env("DGT_API_URL", node.client().url()))
}

fn lone() -> (Home, Node) {
    let home = Home::new().beside("dgt_clust/c1/dgt1");
    let node = Start::new(&home).serve();
    (home, node)
}

#[test]
fn a_family_is_enabled_extended_paused_and_resumed_with_the_default_key() {
    let (home, node) = lone();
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
        let printed = processor(&home, &node, words).ok();
        assert_eq!(printed, format!("{verb} dgt.processor.jar = {{{fields}}}\n"), "{words}");
    }
}

#[test]
fn each_refusal_names_its_cause_and_sends_nothing() {
    let (home, node) = lone();
    processor(&home, &node, "enable cookiejar --versions 1 --writes a4d21900").ok();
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
        let refusal = processor(&home, &node, words).failed(1);
        assert!(refusal.contains(cause), "{words}: {refusal}");
    }
    assert_eq!(node.client().head().id, head);
    assert!(
        processor(&home, &node, "enable box --versions 1 --writes a4d219 --share")
            .ok()
            .starts_with("applied")
    );
    assert!(processor(&home, &node, "enable box --versions 1 --writes a4d219").ok().starts_with("unchanged"));
}

#[test]
fn an_empty_list_says_that_the_port_is_closed() {
    let (home, node) = lone();
    let listed = processor(&home, &node, "list");
    assert!(listed.stderr.contains("component.address is not set"), "{listed:?}");
    assert_eq!(listed.ok(), "FAMILY  STATE  ENABLED  WRITES  REGISTERED  WAITING  DROPPED  LAST_FAILURE\n");
    assert_eq!(processor(&home, &node, "list -F json").ok(), "[]\n");
}

#[test]
fn an_earlier_protocol_is_refused_with_the_way_to_3() {
    let home = Home::new();
    let node = governed_under("2", &home, &[&keygen(&home, "a", "secp256k1")], "1");
    let refusal = processor(&home, &node, "enable jar --versions 1 --writes a4d219").failed(1);
    assert!(
        refusal.contains("runs 2. Upgrade all nodes, then vote with `dgt proposal create dgt.protocol=3 "),
        "{refusal}"
    );
}

#[test]
fn the_same_command_of_a_second_member_accepts_the_open_proposal() {
    let home = Home::new();
    let keys = ["a", "b"].map(|name| keygen(&home, name, "secp256k1"));
    let node = governed_under("3", &home, &[&keys[0], &keys[1]], "2");
    for (member, said) in [("a", "proposed "), ("a", "this key has already accepted "), ("b", "applied ")] {
        let words = format!("enable jar --versions 1 --writes a4d219 --key {}", key_file(&home, member));
        let printed = processor(&home, &node, &words).ok();
        assert!(printed.starts_with(said), "{printed}");
    }
}
