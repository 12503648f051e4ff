//! `--home` as another way to name a node.

use tests::binary::run;
use tests::node::Home;
use tests::testnet::{Testnet, free_ports};

#[test]
fn a_folder_names_a_node_as_its_url_does() {
    let [network, other] = [(); 2].map(|()| Testnet::start(1, 1));
    let (folder, url) = (network.home(0).path(), network.client(0).url());
    let user = Home::new();
    // The environment names the other network, so that a command that overlooks `--home` shows something else.
    let command = |line: &str| {
        let mut command = user.command();
        command
            .args(line.split(' '))
            .env("DGT_API_URL", other.client(0).url())
            .env("DGT_ADMIN_URL", other.client(0).url());
        command
    };
    let by_home = |line: &str| run(command(line).arg("--home").arg(&folder));
    by_home("bgt set alice 7").ok();
    run(command("container create meters --home").arg(&folder).arg("id LONG, PRIMARY KEY (id)")).ok();
    for line in
        ["bgt list", "block list", "container list", "settings list", "topology show", "transaction list"]
    {
        let by_url = run(command(line).args(["--url", url])).ok();
        assert_eq!(by_home(line).ok(), by_url, "{line}");
        assert_ne!(run(&mut command(line)).ok(), by_url, "{line}");
    }
    for line in ["identity policy list", "identity role list", "log", "peer list", "proposal list", "status"]
    {
        by_home(line).ok();
    }
    run(command("query --home").arg(&folder).arg("SELECT 1")).ok();
    run(command("block --home").arg(&folder).arg("list")).ok();

    let typed = run(command("bgt list --url").arg(other.client(0).url()).arg("--home").arg(&folder)).ok();
    assert!(!typed.contains("alice"), "a typed URL should win: {typed}");
    let by_variable = run(command("bgt list").env("DGT_HOME", &folder)).ok();
    assert!(!by_variable.contains("alice"), "DGT_HOME should name no node: {by_variable}");
    // Root may read every folder, but nobody can follow a link to itself.
    let unreadable = tempfile::tempdir().unwrap();
    std::os::unix::fs::symlink("etc", unreadable.path().join("etc")).unwrap();
    let refusal = run(command("status --home").arg(unreadable.path())).failed(1);
    assert!(refusal.contains("cannot read"), "{refusal}");
}

#[test]
fn where_the_folder_has_the_key_it_does_not_name_the_node() {
    let [network, other] = [(); 2].map(|()| Testnet::start(1, 1));
    let mut command = network.home(0).command();
    command.args(["proposal", "create", "a.b=c", "--home"]).arg(network.home(0).path());
    command.arg("--key").arg(other.path().join("keys/admin.priv"));
    run(command.env("DGT_API_URL", other.client(0).url())).ok();
    assert_eq!([&network, &other].map(|it| it.client(0).head().height > 0), [false, true]);
}

#[test]
fn a_node_that_cannot_be_found_is_reported_before_any_batch() {
    let home = Home::new();
    let refusal = |arguments: &str, words: &str| {
        let refusal = home.dgt(format!("bgt set alice 7 {arguments}").split(' ')).failed(1);
        assert!(!refusal.contains("posting") && refusal.contains(words), "{arguments}: {refusal}");
    };
    // Its flags give the node other addresses than its settings do.
    let node = home.start();
    let closed = format!("127.0.0.1:{}", free_ports(1));
    std::fs::write(home.path().join("etc/dgt.toml"), format!("api.address = \"{closed}\"")).unwrap();
    refusal("--home c1/dgt1", "the node was started with another");
    refusal("--home c1/dgt1", &node.client().url().replace("http://", ""));
    refusal("--home nowhere", "there is no such folder");
    refusal("--home c1", "it is not a node's folder");
    for path in ["c1/dgt1", "./nowhere", "/nowhere"] {
        refusal(&format!("--url {path}"), "goes after --home");
    }
    refusal(&format!("--url {closed}"), "is the node running?");
    node.stop();
    refusal("--home c1/dgt1", "no node is running in");
}
