//! Commands that have a node's folder reach that node, whatever its addresses, certificates and login.

use std::ffi::OsString;

use tests::node::{Home, Node, Start};
use tests::tools;
use tests::user::{User, assert_says, assert_says_all, suggested};

/// Makes `NAME.pem` and `NAME.key`. Nobody has issued the certificate, and it names another machine.
fn certificate(home: &Home, name: &str) {
    tools::require("openssl");
    home.user().ok(&format!(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=dgt.example -days 90 \
         -addext subjectAltName=DNS:dgt.example -keyout {name}.key -out {name}.pem"
    ));
}

/// A node with a login and TLS on both ports, of which its settings file says nothing.
fn closed_node() -> (Node, User) {
    let home = Home::new();
    let mut start = Start::new(&home).set(&["api.login=true"]);
    for port in ["api", "admin"] {
        certificate(&home, port);
        start = start
            .set(&[&format!("{port}.tls_certificate={port}.pem"), &format!("{port}.tls_key={port}.key")]);
    }
    home.user().ok("dgt keygen member --key-dir .");
    let node = start.set(&[&format!("private.member={}", home.user().read("member.pub"))]).serve();
    (node, home.user().with("DGT_HOME", home.path()))
}

/// The admin port's URL, which a purge names.
fn admin_url(user: &User) -> String {
    let printed = user.ok("dgt private purge");
    printed.split(' ').find(|word| word.contains("://")).unwrap().to_owned()
}

#[test]
#[ignore = "needs openssl"]
fn the_folder_is_enough_on_both_ports() {
    let (node, user) = closed_node();
    let (api, admin) = (node.client().url(), admin_url(&user));
    // Compose files and scripts from before TLS have such URLs.
    let [plain_api, plain_admin] = [api, &admin].map(|url| url.replace("https", "http"));
    user.ok(&format!(
        "dgt bgt set bob 7; dgt status; dgt peer list; dgt healthcheck; dgt log info
         dgt proposal create a.b=c
         dgt export state | grep bob
         DGT_API_URL={plain_api} dgt bgt show bob
         dgt status --url {}
         dgt backup create set --url {plain_admin}
         dgt archive blocks --from {api}
         dgt rotate",
        api.replace("127.0.0.1", "localhost")
    ));
    // Only the node's status tells this.
    assert_says(&user.ok("dgt doctor"), "the private store: the key in private.member is not");
    let stranger = node.home().user();
    for line in node.greeting().iter().skip_while(|line| !line.starts_with("Try")).skip(1) {
        stranger.ok(line);
    }
}

#[test]
#[ignore = "needs openssl"]
fn a_folder_vouches_only_for_the_certificate_that_its_node_serves_and_only_at_its_address() {
    let (mut node, user) = closed_node();
    let twin = node.home().beside("twin");
    let twin = Start::new(&twin).set(&["api.tls_certificate=api.pem", "api.tls_key=api.key"]).serve();
    user.refused(&format!("dgt status --url {}", twin.client().url()), "invalid peer certificate");

    certificate(node.home(), "new");
    user.ok("cp new.pem api.pem");
    node.await_warning("keeping the earlier TLS certificate");
    user.ok("dgt status; cp new.key api.key");
    node.await_warning("serving a new TLS certificate");
    user.ok("dgt status");

    // To a command, this is as if another program had the port.
    user.ok(r#"sed -i -E 's/"[0-9a-f]{64}"/"'$(printf %064d 0)'"/g' $DGT_HOME/keys/ports"#);
    user.refused("dgt status", "not that of the folder's node");
    user.refused("dgt log", "not that of the folder's node");
}

#[test]
fn an_export_takes_a_stopped_node_s_files_and_otherwise_asks_the_node_in_the_variable() {
    let (stopped, _) = tests::stopped::node();
    let node = Home::new().start();
    let user = node.user();
    let blocks = |user: &User| user.ok("dgt export blocks").lines().count();
    assert_eq!(blocks(&user), 1);
    assert!(blocks(&user.with("DGT_HOME", stopped.path())) > 1);
    node.home().user().refused("dgt export blocks", "name a node with --home or --url");
}

fn words(words: &[&str]) -> Vec<OsString> {
    words.iter().map(OsString::from).collect()
}

/// The default ports are free only in a network of the test's own.
fn alone() -> Vec<OsString> {
    tools::require("ip");
    words(&["unshare", "--net", "sh", "-c", "ip link set lo up && exec \"$@\"", "sh"])
}

#[test]
#[ignore = "needs root and ip"]
fn no_command_goes_to_the_default_address_in_place_of_a_stopped_node() {
    let home = Home::new();
    let first = Start::as_settled(&home, &alone()).serve();
    let inside = words(&["nsenter", &format!("--net=/proc/{}/ns/net", first.pid())]);
    let other = home.beside("dgt_clust/c1/dgt1");
    let second = Start::under(&other, &inside).serve();
    let in_default_folder = home.user().under(inside);
    let named = in_default_folder.clone().with("DGT_HOME", other.path());

    named.ok("dgt log debug; dgt bgt set alice 1");
    assert_eq!(in_default_folder.ok("dgt log; dgt bgt show alice"), "debug\nalice 1\n");
    assert_eq!(named.ok("dgt log --url 127.0.0.1:8115"), "info\n");
    second.kill();
    for user in [&named, &in_default_folder] {
        for command in ["dgt log warn", "dgt status"] {
            assert_says_all(&user.fails(command), &["no node is running in", "--url"]);
        }
        let write = user.run("dgt bgt set bob 1 -F json");
        assert_says(&write.stdout, "\"unreachable\"");
        write.failed(3);
    }
    // The default address counts without a node's folder, and if the pinned id shows that the folder is not meant.
    assert_eq!(in_default_folder.ok("cd c1; dgt log"), "info\n");
    in_default_folder.ok("dgt bgt set bob 1 --network-id $(dgt genesis id c1/dgt1/etc/network.toml)");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs openssl"]
    fn every_command_with_a_url_finds_its_node() {
        let (_node, user) = closed_node();
        let script = user.ok("dgt completions powershell");
        let cases = script.lines().filter_map(|line| line.trim().strip_prefix("'dgt;")?.strip_suffix("' {"));
        let mut others = Vec::new();
        for command in cases.filter(|case| !case.contains("help")).map(|case| case.replace(';', " ")) {
            let help = user.ok(&format!("dgt help {command}"));
            if !help.lines().any(|line| line.trim().starts_with("--url <")) {
                continue;
            }
            let words = Vec::from_iter(help.split_whitespace()).join(" ");
            if !words.contains("that of the node that runs in $DGT_HOME") {
                others.push(command);
            } else if !suggested(&help, "Usage:").contains('<') {
                let complaint = user.run(&format!("dgt {command}")).stderr;
                assert!(
                    !["no answer", "token", "8108"].iter().any(|it| complaint.contains(it)),
                    "{command}: {complaint}"
                );
            }
        }
        // These do not have the shared flag, because they can also work without asking a node, or use either port.
        others.sort();
        let expected = "backup create, backup delete, backup list, export, gateway init, gateway start, healthcheck, \
                    operator add, operator list, operator remove, rotate";
        assert_eq!(others.join(", "), expected);
        let admin = admin_url(&user);
        user.ok(&format!(
        "dgt backup create set --url {admin}; dgt backup list --url {admin}; dgt backup delete set --url {admin}
         export DGT_TOKEN=$(dgt operator add root --role admin)
         dgt operator add cron --role view --url {admin}; dgt operator list --url {admin}
         dgt operator remove cron --url {admin}; dgt healthcheck --url {admin}"
    ));
    }
}
