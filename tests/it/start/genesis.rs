//! Tests `dgt genesis`. The same network file must produce the same block 0 on every machine.

use tests::node::{Home, Start};
use tests::user::{assert_says, assert_says_all};

/// The value after a label in the output of `dgt genesis show`.
fn shown(text: &str, label: &str) -> String {
    let line = text.lines().find_map(|line| line.strip_prefix(label));
    line.unwrap_or_else(|| panic!("no {label} in {text}")).trim().to_owned()
}

#[test]
fn a_node_starts_with_the_block_0_that_genesis_show_prints() {
    let home = Home::new();
    let file = home.scratch("network.toml");
    let new = || home.on_folder("genesis new --out network.toml");
    let show = || home.user().ok("dgt genesis show network.toml");
    let (made, first) = (new().ok(), show());
    assert_eq!(shown(&made, "network"), shown(&first, "network"));
    assert_eq!(show(), first, "the same file must give the same block 0");
    assert_eq!((shown(&first, "validators"), shown(&first, "quorum")), ("1".to_owned(), "1".to_owned()));
    assert!(new().failed(1).contains("exists"), "an existing network file must not be overwritten");

    let node = Start::new(&home).arg("--network").arg(&file).serve();
    let block = node.client().get("/blocks?limit=1");
    assert_eq!(block["data"][0]["header_signature"], shown(&first, "block 0"));
    assert_eq!(block["data"][0]["header"]["state_root_hash"], shown(&first, "state root"));
    assert_eq!(block["data"][0]["header"]["previous_block_id"], "0000000000000000");
    node.stop();

    // Adding a comment to the file does not change the network id, but changing the timestamp does.
    let text = std::fs::read_to_string(&file).unwrap();
    std::fs::write(&file, format!("# the same network\n{text}")).unwrap();
    let node = Start::new(&home).arg("--network").arg(&file).serve();
    node.user().ok("dgt bgt set alice 1");
    node.stop();
    let time = text.lines().find(|line| line.starts_with("time_ms")).unwrap();
    std::fs::write(&file, text.replace(time, "time_ms = 1")).unwrap();
    assert_says(&Start::new(&home).arg("--network").arg(&file).refusal(), "file belongs to network");
}

#[test]
fn errors_in_a_network_file_are_named() {
    let home = Home::new();
    let file = home.scratch("network.toml");
    for (text, words) in
        [("name = \"n\"\ncolour = \"red\"\n", "colour"), ("name = 5\n", "name"), ("not toml", "network file")]
    {
        std::fs::write(&file, text).unwrap();
        home.user().refused("dgt genesis show network.toml", words);
    }
    assert_says(&Start::new(&home).arg("--network").arg(&file).refusal(), "network file");
}

/// Creates a node folder for each name. Returns the paths of the public key files that the members would exchange.
fn create_members(home: &Home, names: &[&str]) -> Vec<String> {
    let init = |name: &&str| {
        let folder = home.scratch(name);
        let printed = home.user().ok(&format!("dgt init --home {}", folder.display()));
        let file = folder.join(format!("{name}.pub")).to_str().unwrap().to_owned();
        assert_says_all(&printed, &[&file, "--network"]);
        file
    };
    names.iter().map(init).collect()
}

#[test]
fn members_create_a_network_from_their_public_key_files() {
    let home = Home::new();
    let members = create_members(&home, &["a1", "a2", "b1", "b2"]);
    let make =
        |more: &str| home.user().run(&format!("dgt genesis new --member {} {more}", members.join(" ")));
    let one = make("--out one.toml --name banks");
    assert!(!one.stderr.contains("warning"), "{one:?}");
    let shown_one = home.user().ok("dgt genesis show one.toml");
    assert_eq!(shown(&shown_one, "may be down"), "c1: 1 of 4");
    assert_eq!(shown(&shown_one, "name"), "banks");
    assert_eq!(shown(&shown_one, "writers"), "only the members and their users");
    assert_eq!(shown(&shown_one, "protocol"), "8");
    assert!(shown(&shown_one, "time").starts_with("20"), "{shown_one}");
    let text = std::fs::read_to_string(home.scratch("one.toml")).unwrap();
    assert_says_all(&text, &["approval_threshold = 3", "protocol = 8"]);
    assert_eq!(text.matches("delegate = true").count(), 2, "{text}");
    for file in &members {
        let handed_out = std::fs::read_to_string(file).unwrap();
        let keys = handed_out.lines().filter_map(|line| line.split_once("_key = ")).map(|(_, key)| key);
        assert_eq!(
            keys.inspect(|key| assert!(text.contains(key), "{key} is missing from {text}")).count(),
            3
        );
    }

    // Two clusters of two nodes cannot tolerate any node failure. The command prints that.
    let two = make("--out two.toml --clusters 2");
    assert_says(&two.stdout, "tolerates no failure");
    assert_eq!(shown(&two.ok(), "may be down"), "c1: 0 of 2, c2: 0 of 2");
    let by_nodes = make("--out nodes.toml --clusters 2 --quorum nodes").ok();
    assert_eq!(shown(&by_nodes, "may be down"), "c1: 1 of 2, c2: 1 of 2");
    assert_says(&by_nodes, "can fork the chain alone");
    assert_says(&make("--out three.toml --clusters 3").failed(1), "--clusters 3");
    home.user().refused("dgt genesis new --member a1/keys/vote.pub --out x.toml", "dgt init");
}

#[test]
fn a_member_sees_who_controls_the_network_of_a_file() {
    let home = Home::new();
    let user = home.user();
    let members = create_members(&home, &["a", "b", "c"]);
    let [a, b] = ["a/keys/admin.pub", "b/keys/admin.pub"].map(|file| user.read(file));
    let check = |file: &str, more: &str| {
        user.ok(&format!("dgt genesis new --out {file} --member {} {more}", members.join(" ")));
        (
            user.run(&format!("dgt genesis show {file}")),
            user.run(&format!("dgt doctor --home b --network {file}")).stdout,
        )
    };
    let alone = "one admin key alone can change every setting";

    let (fair, report) = check("fair.toml", "");
    assert_eq!(shown(&fair.stdout, "threshold"), "2 of 3 admin keys must accept a change");
    for line in ["validator   b at c1-2", &user.read("b/keys/vote.pub"), &format!("admin key   {b}")] {
        assert!(fair.stdout.contains(line), "{line}: {fair:?}");
    }
    assert!(!fair.stdout.contains(alone) && !report.contains("admin key"), "{fair:?} {report}");

    let (seized, report) = check("seized.toml", &format!("--authorized-key {a} --approval-threshold 1"));
    assert_eq!(shown(&seized.stdout, "admin key"), a);
    assert!(seized.stdout.contains(alone), "{seized:?}");
    assert_says_all(&report, &[alone, &format!("{b}, has no vote")]);

    let (all, _) = check("all.toml", "--approval-threshold 3");
    assert!(all.stdout.contains("if one admin key is lost"), "{all:?}");

    let other =
        format!("[settings.other]\n\"dgt.container.admins\" = \"{a}\"\n\"dgt.dec.fawcet\" = \"1\\n\"");
    let text =
        std::fs::read_to_string(home.scratch("fair.toml")).unwrap().replace("[settings.other]", &other);
    std::fs::write(home.scratch("other.toml"), text).unwrap();
    let other = user.ok("dgt genesis show other.toml");
    let admins = format!("setting     dgt.container.admins = {a}");
    assert_says_all(&other, &[&admins, "fawcet = 1\\n\n", "did you mean dgt.dec.faucet?"]);
}

#[test]
fn a_family_in_a_network_file_needs_quotes_and_protocol_3() {
    let home = Home::new();
    home.user().ok("dgt genesis new --home node --out network.toml");
    let text = std::fs::read_to_string(home.scratch("network.toml")).unwrap();
    let show = |protocol: u64, key: &str| {
        let value = r#"{"versions":["1"],"writes":["a4d219"]}"#;
        let settings = format!("protocol = {protocol}\nother = {{ {key} = '{value}' }}");
        std::fs::write(home.scratch("jar.toml"), text.replace("protocol = 8", &settings)).unwrap();
        home.user().run("dgt genesis show jar.toml")
    };
    for (protocol, is_lost) in [(2, true), (3, false)] {
        let shown = show(protocol, "\"dgt.processor.jar\"");
        assert_eq!(shown.stdout.contains("never takes effect"), is_lost, "{shown:?}");
        assert_says(&shown.ok(), "dgt.processor.jar = ");
    }
    assert_says(&show(3, "dgt.processor.jar").failed(1), "in quotes");
}

#[test]
fn a_time_in_seconds_is_refused() {
    let home = Home::new();
    home.user().ok("dgt genesis new --home node --out network.toml");
    let file = home.scratch("network.toml");
    let text = std::fs::read_to_string(&file).unwrap();
    let time = text.lines().find(|line| line.starts_with("time_ms")).unwrap();
    std::fs::write(&file, text.replace(time, "time_ms = 1767225600")).unwrap();
    assert_says_all(&home.user().fails("dgt genesis show network.toml"), &["1767225600000", "2026-01-01"]);
}

#[test]
fn a_network_file_in_a_windows_encoding_is_read() {
    let home = Home::new();
    let user = home.user();
    user.ok("dgt genesis new --home node --out network.toml");
    let text = std::fs::read_to_string(home.scratch("network.toml")).unwrap();
    let id = shown(&user.ok("dgt genesis show network.toml"), "network");
    let wide: Vec<u8> =
        std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(u16::to_le_bytes).collect();
    std::fs::write(home.scratch("wide.toml"), wide).unwrap();
    assert_eq!(shown(&user.ok("dgt genesis show wide.toml"), "network"), id);
    std::fs::write(home.scratch("old.toml"), [b"# Gr\xfc\xdfe\n", text.as_bytes()].concat()).unwrap();
    assert_says_all(&user.fails("dgt genesis show old.toml"), &["line 1", "save the file as UTF-8"]);
}
