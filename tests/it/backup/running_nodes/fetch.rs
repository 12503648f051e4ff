//! `dgt backup create --fetch`.

use std::fs;
use std::os::unix::fs::MetadataExt as _;

use tests::admin::{Administered, set_in};
use tests::faults::mount::Mount;
use tests::node::{Home, names};
use tests::user::assert_says;
use tests::{pairs, stopped};

#[test]
fn a_fetched_set_leaves_the_node_and_restores_into_an_empty_folder() {
    let site = Administered::start();
    stopped::fill(&site.node, "");
    let token = site.add("cron", "backup");
    site.dgt(&token, "backup create own").ok();
    let sets = site.home.scratch("sets");
    fs::create_dir_all(sets.join("fetch.tmp/left-by-a-killed-command")).unwrap();
    site.dgt(&token, "backup create first --fetch sets --compress").ok();
    site.dgt(&token, "backup create second --fetch sets").ok();
    stopped::fill(&site.node, "more");
    let printed = site.dgt(&token, "backup create third --fetch sets --since own --keep 2").ok();
    assert_says(&printed, "first: deleted");
    assert_says(&site.dgt(&token, "backup create third --fetch sets").failed(1), "already exists");
    assert_says(&site.dgt(&token, "backup create own --fetch sets").failed(1), "already exists");
    assert_says(&site.dgt(&token, "backup create x --fetch sets/third/manifest.json").failed(1), "--fetch");
    let other_command = fs::File::open(&sets).unwrap();
    other_command.lock().unwrap();
    assert_says(&site.dgt(&token, "backup create x --fetch sets").failed(1), "another backup");
    assert_eq!(names(&sets), ["second", "third"]);
    assert_eq!(names(&set_in(&site.home, "")), ["own"]);
    site.home.on_folder("backup create x --fetch sets").failed(2);

    let network = site.home.path().join("etc/network.toml");
    let restore =
        format!("backup restore {} --trial --network {}", sets.join("third").display(), network.display());
    assert_says(&Home::new().on_folder(&restore).ok(), &site.node.client().head().id.to_string());
}

#[test]
fn only_the_files_of_a_set_are_served() {
    let site = Administered::start();
    site.dgt("", "backup create set").ok();
    fs::write(set_in(&site.home, "set/notes"), "not part of the set").unwrap();
    let get = |path: &str| site.send_as_owner(&format!("GET /backups/{path}"), "");
    let manifest = fs::read_to_string(set_in(&site.home, "set/manifest.json")).unwrap();
    assert_eq!(get("set/manifest.json?offset=5").text, manifest[5..]);
    assert_eq!(get(&format!("set/manifest.json?offset={}", u64::MAX)).text, "");
    let refused = ["set/notes", "none/manifest.json", "set/..%2Fset%2Fnotes", "set/manifest.json?offset=-1"];
    assert_eq!(refused.map(|path| get(path).status), [409, 409, 400, 400]);
}

#[test]
fn the_nodes_own_token_fetches_a_backup_in_spite_of_a_login() {
    let site = Administered::start_in(Home::new(), &["api.login=true"]);
    site.dgt("", "backup create set --fetch sets").ok();
    assert_eq!(names(&site.home.scratch("sets")), ["set"]);
}

#[test]
#[ignore = "needs root"]
fn a_full_disk_keeps_the_earlier_sets_and_leaves_nothing_on_either_side() {
    let site = Administered::start();
    stopped::fill(&site.node, "");
    let disk = Mount::small_disk(&site.home.scratch("sets"));
    site.dgt("", "backup create first --fetch sets").ok();
    disk.fill_but(2);
    assert_says(&site.dgt("", "backup create second --fetch sets --keep 1").failed(1), "No space left");
    assert_eq!(names(&site.home.scratch("sets")), ["filler", "first"]);
    assert!(names(&set_in(&site.home, "")).is_empty());
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn fetched_sets_share_closed_files_unless_those_are_damaged() {
        let site = Administered::start_in(Home::new(), &["store.file_mib=4"]);
        while pairs::count(&site.home) < 2 {
            site.node.client().commit(&pairs::filling(&site.node.client().head().height.to_string()));
        }
        let closed = |set: &str| site.home.scratch("sets").join(set).join("block-01.lmdb.dump");
        site.dgt("", "backup create first --fetch sets").ok();
        site.dgt("", "backup create second --fetch sets").ok();
        let shared = closed("second").metadata().unwrap();
        assert!(shared.nlink() == 2 && shared.len() > 4 << 20, "it must take several requests: {shared:?}");

        fs::write(closed("first"), "damaged").unwrap();
        assert_says(&site.dgt("", "backup create third --fetch sets").stderr, "may be damaged");
        site.home.user().ok("dgt backup verify sets/third");
    }
}
