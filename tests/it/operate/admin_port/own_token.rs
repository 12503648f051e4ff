//! The token with which commands that can read a node's folder use its admin port.

use std::os::unix::fs::MetadataExt as _;

use serde_json::json;
use tests::admin::{Administered, OWN_TOKEN_FILE, own_authorization};
use tests::node::{Home, folder};
use tests::user::{assert_says, assert_says_all};

#[test]
fn commands_find_the_token_however_they_name_the_node() {
    let site = Administered::start_in(Home::within(&folder(), "dgt_clust/c1/dgt1"), &[]);
    let by_name = site.admin.replace("127.0.0.1", "localhost");
    let script = format!(
        "dgt log
         home=$PWD/dgt_clust/c1/dgt1; mkdir -p elsewhere; cd elsewhere
         dgt log --home $home; DGT_HOME=$home dgt log
         dgt log --url {}; dgt log --url {by_name}",
        site.admin
    );
    assert_eq!(site.home.user().ok(&script), "info\n".repeat(5));
    site.audited(&json!({"operator": "(own)", "path": "/log", "status": 200}));

    let viewer = site.add("viewer", "view");
    assert_eq!(site.home.user().ok(&script), "info\n".repeat(5));
    assert_says(&site.dgt(&viewer, "log debug").failed(1), "viewer has the role view");
    assert!(!site.dgt("", "operator list").ok().contains("own"));
}

#[test]
fn a_command_that_cannot_read_the_token_names_both_ways_to_get_one() {
    let site = Administered::start();
    let file = site.home.path().join(OWN_TOKEN_FILE);
    assert_eq!(file.metadata().unwrap().mode() & 0o777, 0o600);
    std::fs::remove_file(file).unwrap();
    assert_says_all(&site.dgt("", "backup list").failed(1), &["--home", "dgt operator add"]);
}

#[test]
fn the_token_is_valid_only_for_one_start_of_one_node() {
    let (site, other) = (Administered::start(), Administered::start());
    let first = own_authorization(&site.home);
    assert_eq!(other.send("GET /log", &[("Authorization", &first)], "").status, 401);
    site.node.kill();

    let site = Administered::start_in(site.home, &[]);
    assert_eq!(site.send("GET /log", &[("Authorization", &first)], "").status, 401);
    assert_eq!(site.send_as_owner("GET /log", "").status, 200);
    site.node.stop();
    assert!(!site.home.path().join(OWN_TOKEN_FILE).exists());
}

#[test]
fn a_node_that_cannot_save_the_token_starts_and_stays_closed() {
    let home = Home::new();
    // The token is written under this name first.
    std::fs::create_dir_all(home.path().join(format!("{OWN_TOKEN_FILE}.tmp"))).unwrap();
    let site = Administered::start_in(home, &[]);
    assert_eq!(site.send("GET /log", &[], "").status, 401);
    assert_eq!(site.dgt(&site.add("root", "admin"), "log").ok(), "info\n");
    assert_says(&site.node.stop(), "cannot save the node's own token for the admin port");
}
