//! How `dgt` works with shells and process supervisors: exit codes, pipes, completions and man pages.

use std::io::{BufRead as _, BufReader};
use std::net::TcpListener;
use std::process::{Command, Stdio};

use tests::binary::{Ran, run};
use tests::node::Home;
use tests::testnet::Testnet;

use crate::cli_commands::site::Site;

#[test]
fn healthcheck_succeeds_while_the_node_serves() {
    let site = Site::new();
    assert_eq!(site.ok(&["healthcheck"]), "ready\n");
    let url = site.client().url().to_owned();
    let Site { home, node } = site;
    node.stop();
    let ran = home.dgt(["healthcheck", "--url", &url, "--timeout", "1"]);
    assert_eq!((ran.code, ran.stdout.as_str()), (Some(1), ""));
    assert!(ran.stderr.contains("is the node running?"), "{ran:?}");
    home.dgt(["healthcheck", "--timeout", "0"]).failed(2);
}

#[test]
fn healthcheck_is_not_fooled_by_another_node_on_the_same_port() {
    let mut network = Testnet::create(1, 1);
    network.start_node(0);
    let running = network.home(0);
    assert_eq!(running.dgt(["healthcheck", "--home", running.path().to_str().unwrap()]).ok(), "ready\n");
    let stopped = Home::new();
    stopped.dgt(["init", "--home", stopped.path().to_str().unwrap()]).ok();
    std::fs::copy(running.path().join("etc/dgt.toml"), stopped.path().join("etc/dgt.toml")).unwrap();
    let refusal = stopped.dgt(["healthcheck", "--home", stopped.path().to_str().unwrap()]).failed(1);
    assert!(refusal.contains("no node is running in"), "{refusal}");
    // Without a node folder, `healthcheck` takes the node's address from the settings alone.
    let elsewhere = Home::new();
    let settings = running.path().join("etc/dgt.toml");
    let healthy = run(elsewhere.command().arg("healthcheck").env("DGT_CONFIG", settings)).ok();
    assert_eq!(healthy, "ready\n");
}

#[test]
fn the_url_can_omit_the_scheme_and_end_with_a_slash() {
    let site = Site::new();
    let address = site.client().url().strip_prefix("http://").unwrap().to_owned() + "/";
    let mut command = site.home.command();
    run(command.args(["block", "list", "--url", &address])).ok();
    run(site.home.command().args(["block", "--url", &address, "list"])).ok();
}

/// Runs a command with the proxy environment variables pointing to a closed port.
fn behind_proxy(site: &Site, arguments: &[&str]) -> Ran {
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let mut command = site.home.command();
    for name in ["ALL_PROXY", "HTTPS_PROXY", "HTTP_PROXY"] {
        command.env(name, format!("http://{closed}")).env(name.to_lowercase(), format!("http://{closed}"));
    }
    // The `NO_PROXY` value is the example from Docker's documentation.
    command.env("NO_PROXY", "*.test.example.com,.example.org,127.0.0.0/8").env_remove("no_proxy");
    run(command.args(arguments).env("DGT_API_URL", site.client().url()))
}

#[test]
fn local_nodes_are_reached_without_the_proxy() {
    let site = Site::new();
    assert_eq!(behind_proxy(&site, &["healthcheck"]).ok(), "ready\n");
    behind_proxy(&site, &["bgt", "set", "alice", "100"]).ok();
    assert_eq!(behind_proxy(&site, &["bgt", "show", "alice"]).ok(), "alice 100\n");
    let url = site.client().url().replace("127.0.0.1", "localhost");
    assert_eq!(behind_proxy(&site, &["bgt", "show", "alice", "--url", &url]).ok(), "alice 100\n");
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
    let refusal =
        network.home(0).dgt(["bgt", "set", "alice", "1", "--url", network.client(0).url()]).failed(1);
    let reason = network.client(0).try_get("/readyz").unwrap().json();
    let reason =
        reason["error"]["message"].as_str().unwrap().strip_prefix("The node is not accepting batches: ");
    assert!(refusal.ends_with(&format!("error: {}\n", reason.unwrap())), "{refusal}: {reason:?}");
}

#[test]
fn a_wallet_without_a_name_is_refused() {
    let site = Site::new();
    for command in [
        &["set", "", "5"][..],
        &["inc", "", "5"],
        &["dec", "", "5"],
        &["trans", "a", "", "5"],
        &["trans", "", "a", "5"],
    ] {
        let refusal = site.dgt(&[&["bgt"], command].concat()).failed(2);
        assert!(refusal.contains("a wallet needs a name"), "{refusal}");
    }
    assert_eq!(site.client().head().height, 0);
}

#[test]
fn invalid_arguments_give_exit_code_2() {
    let home = Home::new();
    for wrong in [
        &["block"][..],
        &["block", "show"],
        &["block", "list", "-F", "xml"],
        &["block", "show", "1", "-F", "csv"],
        &["block", "list", "-l", "many"],
        &["batch", "status"],
        &["completions", "cmd"],
        &["start", "--map-gib", "0"],
        &["start", "--log-format", "xml"],
        &["config"],
    ] {
        let ran = home.dgt(wrong);
        assert_eq!((ran.code, ran.stdout.as_str()), (Some(2), ""), "{wrong:?}: {ran:?}");
    }
}

#[test]
fn a_closed_pipe_ends_a_command_without_an_error() {
    let site = Site::new();
    let key = tests::load::key(ledger_types::signature::Curve::Ed25519, "pipe");
    // Listing these transactions prints far more than a pipe can buffer.
    let transactions: Vec<_> = (0..900).map(|n| tests::load::set(&format!("pipe-{n}"), n)).collect();
    site.client().commit(&txfamilies::sign_batch(&key, &transactions));
    for format in ["default", "csv", "json", "yaml"] {
        let mut command = site.home.command();
        command.args(["transaction", "list", "-F", format, "--url", site.client().url()]);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut first = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut first).unwrap();
        assert!(!first.is_empty());
        let ended = child.wait_with_output().unwrap();
        let words = String::from_utf8_lossy(&ended.stderr);
        assert!(ended.status.success() && words.is_empty(), "{format}: {:?} {words}", ended.status);
    }
    // Any write error other than a closed pipe makes the command fail, even if the output is short.
    if let Ok(full) = std::fs::File::options().write(true).open("/dev/full") {
        let mut command = site.home.command();
        command.args(["version"]).stdout(Stdio::from(full));
        assert!(run(&mut command).failed(1).contains("error: "));
    }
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
    let script = home.scratch("dgt.bash");
    std::fs::write(&script, home.dgt(["completions", "bash"]).ok()).unwrap();
    let test =
        "source \"$0\"; COMP_WORDS=(dgt block li); COMP_CWORD=2; _dgt dgt li block; echo \"${COMPREPLY[@]}\"";
    assert_eq!(run(Command::new("bash").args(["-c", test]).arg(&script)).ok(), "list\n");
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
    let start = std::fs::read_to_string(folder.join("dgt-start.1")).unwrap();
    assert!(start.contains("log\\-level") && start.contains("settings"), "{start}");
    let file = home.scratch("file");
    std::fs::write(&file, "").unwrap();
    assert!(home.dgt(["man", file.to_str().unwrap()]).failed(1).contains("file"));
}

#[test]
fn every_command_has_help_that_fits_a_terminal() {
    let home = Home::new();
    let help = home.dgt(["--help"]).ok();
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
