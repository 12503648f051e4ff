//! How `dgt` works with shells and process supervisors: exit codes, pipes, completions and man pages.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::Stdio;

use tests::binary::{Ran, run};
use tests::front;
use tests::load::signed;
use tests::node::{Home, Node};
use tests::testnet::Testnet;
use tests::user::{assert_says, assert_says_all};

#[test]
fn healthcheck_succeeds_while_the_node_serves() {
    let node = Home::new().start();
    let user = node.user();
    assert_eq!(user.ok("dgt healthcheck"), "ready\n");
    node.stop();
    let ran = user.run("dgt healthcheck --timeout 1");
    assert_eq!((ran.code, ran.stdout.as_str()), (Some(1), ""));
    assert!(ran.stderr.contains("is the node running?"), "{ran:?}");
    user.run("dgt healthcheck --timeout 0").failed(2);
}

#[test]
fn healthcheck_is_not_fooled_by_another_node_on_the_same_port() {
    let mut network = Testnet::create(1, 1);
    network.start_node(0);
    let running = network.home(0);
    assert_eq!(running.on_folder("healthcheck").ok(), "ready\n");
    let stopped = Home::new();
    stopped.on_folder("init").ok();
    std::fs::copy(running.path().join("etc/dgt.toml"), stopped.path().join("etc/dgt.toml")).unwrap();
    assert_says(&stopped.on_folder("healthcheck").failed(1), "no node is running in");
    // Without a node folder, `healthcheck` takes the node's address from the settings alone.
    let elsewhere = Home::new().user().with("DGT_CONFIG", running.path().join("etc/dgt.toml"));
    assert_eq!(elsewhere.ok("dgt healthcheck"), "ready\n");
}

#[test]
fn the_url_can_omit_the_scheme_and_end_with_a_slash() {
    let node = Home::new().start();
    let address = node.client().url().strip_prefix("http://").unwrap().to_owned() + "/";
    node.home().user().ok(&format!("dgt block list --url {address}; dgt block --url {address} list"));
}

#[test]
fn the_text_of_an_error_cannot_control_the_terminal() {
    let refusal = r#"{"error": {"code": 10, "title": "Title", "message": "a\u001b[2Jb"}}"#;
    for body in [refusal, "a\x1b[2Jb"] {
        let url = front::serve(move |_| front::response_with("400 Bad Request", body));
        Home::new().user().refused(&format!("dgt block list --url {url}"), r"a\u{1b}[2Jb");
    }
}

/// Runs a command with the proxy environment variables pointing to a closed port.
fn behind_proxy(node: &Node, line: &str) -> Ran {
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mut command = node.user().command(line);
    for name in ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"] {
        command.env(name, format!("http://{closed}")).env(name.to_lowercase(), format!("http://{closed}"));
    }
    // The `NO_PROXY` value is the example from Docker's documentation.
    command.env("NO_PROXY", "*.test.example.com,.example.org,127.0.0.0/8").env_remove("no_proxy");
    run(&mut command)
}

#[test]
fn local_nodes_are_reached_without_the_proxy() {
    let node = Home::new().start();
    assert_eq!(behind_proxy(&node, "dgt healthcheck").ok(), "ready\n");
    behind_proxy(&node, "dgt bgt set alice 100").ok();
    assert_eq!(behind_proxy(&node, "dgt bgt show alice").ok(), "alice 100\n");
    let url = node.client().url().replace("127.0.0.1", "localhost");
    assert_eq!(behind_proxy(&node, &format!("dgt bgt show alice --url {url}")).ok(), "alice 100\n");
}

#[test]
fn a_wrong_url_is_not_reported_as_a_missing_wallet() {
    let mut network = Testnet::create(1, 1);
    network.start_node(0);
    let home = network.home(0);
    let url = network.client(0).url().to_owned();
    let show = |url: &str| home.dgt(["bgt", "show", "alice", "--url", url]).failed(1);
    assert_eq!(show(&url), "error: there is no wallet \"alice\"\n");
    let admin = std::fs::read_to_string(home.path().join("etc/dgt.toml")).unwrap();
    let admin = admin.split("[admin]\naddress = \"").nth(1).and_then(|rest| rest.split('"').next()).unwrap();
    for (url, words) in [
        (format!("http://{admin}"), "is a node's admin port"),
        (format!("{url}/blocks"), "--url must end with the port"),
    ] {
        let refusal = show(&url);
        assert!(refusal.contains(words) && !refusal.contains("wallet"), "{refusal}");
    }
}

#[test]
fn a_refused_write_is_reported_with_its_reason() {
    let mut network = Testnet::create(1, 4);
    network.start_node(0);
    let refusal = network.user().run("dgt bgt set alice 1 --wait 1").failed(3);
    let reason = network.client(0).try_get("/readyz").unwrap().json();
    let reason = reason["error"]["message"].as_str().unwrap().strip_prefix("The node is not ready: ");
    assert!(refusal.ends_with(&format!("error: {}\n", reason.unwrap())), "{refusal}: {reason:?}");
}

#[test]
fn a_wallet_without_a_name_is_refused() {
    let node = Home::new().start();
    for command in ["set '' 5", "inc '' 5", "dec '' 5", "trans a '' 5", "trans '' a 5"] {
        assert_says(&node.user().run(&format!("dgt bgt {command}")).failed(2), "a wallet needs a name");
    }
    assert_eq!(node.client().head().height, 0);
}

#[test]
fn invalid_arguments_give_exit_code_2() {
    let home = Home::new();
    for wrong in [
        "dgt block",
        "dgt block show",
        "dgt block list -F xml",
        "dgt block show 1 -F csv",
        "dgt block list -l many",
        "dgt batch status",
        "dgt completions cmd",
        "dgt start --map-gib 0",
        "dgt start --log-format xml",
        "dgt config",
    ] {
        let ran = home.user().run(wrong);
        assert_eq!((ran.code, ran.stdout.as_str()), (Some(2), ""), "{wrong:?}: {ran:?}");
    }
}

#[test]
fn a_closed_pipe_ends_a_command_without_an_error() {
    let node = Home::new().start();
    // Listing these transactions prints far more than a pipe can buffer.
    let transactions: Vec<_> = (0..900).map(|n| tests::load::set(&format!("pipe-{n}"), n)).collect();
    node.client().commit(&signed(&transactions));
    for format in ["default", "csv", "json", "yaml"] {
        let mut command = node.user().command(&format!("dgt transaction list -F {format}"));
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut first = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut first).unwrap();
        assert!(!first.is_empty());
        let ended = child.wait_with_output().unwrap();
        let words = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.success() && words.is_empty(), "{format}: {:?} {words}", ended.status);
    }
    // Any write error other than a closed pipe makes the command fail, even if the output is short.
    node.user().refused("dgt version > /dev/full", "error: ");
}

#[test]
fn completions_are_generated_for_each_shell() {
    let home = Home::new();
    for shell in ["bash", "zsh", "fish", "elvish", "powershell"] {
        let script = home.dgt(["completions", shell]).ok();
        for word in ["healthcheck", "verify-proof", "transaction"] {
            assert!(script.contains(word), "{word} is missing from the script for {shell}");
        }
    }
    let test = "set +eu; source <(dgt completions bash); COMP_WORDS=(dgt block li); COMP_CWORD=2
                _dgt dgt li block; echo ${COMPREPLY[@]}";
    assert_eq!(home.user().ok(test), "list\n");
}

#[test]
fn the_manual_has_a_page_for_each_command() {
    let home = Home::new();
    let folder = home.scratch("man");
    home.dgt(["man", folder.to_str().unwrap()]).ok();
    for page in ["dgt", "dgt-start", "dgt-block-list", "dgt-config-show", "dgt-verify-proof"] {
        let text = std::fs::read_to_string(folder.join(format!("{page}.1"))).unwrap();
        assert!(text.starts_with(".ie") || text.contains(".TH"), "{page}: {text}");
    }
    let text = std::fs::read_to_string(folder.join("dgt-start.1")).unwrap();
    assert_says_all(&text, &["log\\-level", "settings"]);
    home.user().refused("touch file; dgt man file", "file");
}

#[test]
fn every_command_has_help_that_fits_a_terminal() {
    let home = Home::new();
    let help = home.user().ok("dgt --help");
    let commands: Vec<&str> =
        help.lines().filter_map(|line| line.strip_prefix("  ")?.split_whitespace().next()).collect();
    for command in
        ["init", "start", "config", "batch", "block", "transaction", "state", "receipt", "peer", "settings"]
    {
        assert!(commands.contains(&command), "{command} is not in {help}");
    }
    for command in
        ["topology", "status", "verify-certificate", "verify-proof", "healthcheck", "completions", "man"]
    {
        assert!(home.dgt([command, "--help"]).ok().contains("Usage: dgt"), "{command}");
    }
    assert!(help.lines().all(|line| line.len() <= 100), "{help}");
}
