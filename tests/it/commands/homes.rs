//! `--home` as another way to name a node.

use tests::node::Home;
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;

#[test]
fn a_folder_names_a_node_as_its_url_does() {
    let [network, other] = [(); 2].map(|()| Testnet::start(1, 1));
    // The environment names the other network, so that a command that overlooks `--home` shows something else.
    let user = Home::new().user().asking(other.client(0)).with("DGT_ADMIN_URL", other.client(0).url());
    let user = user.with("NODE", network.home(0).path());
    let by_home = |line: &str| user.ok(&format!("dgt {line} --home $NODE"));
    by_home("bgt set alice 7");
    user.ok("dgt container create meters --home $NODE 'id LONG, PRIMARY KEY (id)'");
    for line in
        ["bgt list", "block list", "container list", "settings list", "topology show", "transaction list"]
    {
        let by_url = user.ok(&format!("dgt {line} --url {}", network.client(0).url()));
        assert_eq!(by_home(line), by_url, "{line}");
        assert_ne!(user.ok(&format!("dgt {line}")), by_url, "{line}");
    }
    for line in ["identity policy list", "identity role list", "log", "peer list", "proposal list", "status"]
    {
        by_home(line);
    }
    user.ok("dgt query --home $NODE 'SELECT 1'; dgt block --home $NODE list");

    let typed = user.ok("dgt bgt list --url $DGT_API_URL --home $NODE");
    assert!(!typed.contains("alice"), "a typed URL should win: {typed}");
    let by_variable = user.ok("DGT_HOME=$NODE dgt bgt list");
    assert!(!by_variable.contains("alice"), "DGT_API_URL should come before DGT_HOME: {by_variable}");
    // Root may read every folder, but nobody can follow a link to itself.
    user.refused("mkdir loop; ln -s etc loop/etc; dgt status --home loop", "cannot read");
}

#[test]
fn where_the_folder_has_the_key_it_names_the_network_but_not_the_node() {
    let [network, other] = [(); 2].map(|()| Testnet::start(1, 1));
    let user = other.user().with("NODE", network.home(0).path());
    let propose = "dgt proposal create a.b=c --home $NODE --key net/keys/admin.priv";
    let pinned_by = network.home(0).path().join("etc/network.toml");
    user.refused(propose, &format!("the pinned id comes from {}", pinned_by.display()));
    user.ok(&format!("{propose} --network-id {}", other.lineage(0).current()));
    assert_eq!([&network, &other].map(|it| it.client(0).head().height > 0), [false, true]);
}

#[test]
fn a_node_that_cannot_be_found_is_reported_before_any_batch() {
    let home = Home::new();
    let fails = |arguments: &str, code: i32, words: &str| {
        assert_says(&home.user().run(&format!("dgt bgt set alice 7 {arguments}")).failed(code), words);
    };
    let refusal = |arguments: &str, words: &str| fails(arguments, 1, words);
    // Its flags give the node other addresses than its settings do.
    let node = home.start();
    let closed = format!("127.0.0.1:{}", free_ports(1));
    home.on_folder("status").ok();
    // A node goes on if it cannot write this file.
    std::fs::remove_file(home.path().join("keys/ports")).unwrap();
    std::fs::write(home.path().join("etc/dgt.toml"), format!("api.address = \"{closed}\"")).unwrap();
    refusal("--home c1/dgt1", "the node was started with another");
    refusal("--home c1/dgt1", &node.client().url().replace("http://", ""));
    refusal("--home nowhere", "there is no such folder");
    refusal("--home c1", "it is not a node's folder");
    for path in ["c1/dgt1", "./nowhere", "/nowhere"] {
        refusal(&format!("--url {path}"), "to name a node's folder, use --home");
    }
    fails(&format!("--url {closed}"), 3, "is the node running?");
    node.stop();
    fails("--home c1/dgt1", 3, "no node is running in");
}
