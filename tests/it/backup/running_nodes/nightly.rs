//! `dgt backup create --incremental` and `--trust-linked`: a night reads and writes only what is new.

use std::fs::{self, File, FileTimes};
use std::io::Write as _;
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, SystemTime};

use rustix::process::Signal;
use tests::admin::{Administered, set_in};
use tests::faults::mount::Mount;
use tests::load::batch;
use tests::node::{Home, Start, names};
use tests::testnet::free_ports;
use tests::user::assert_says;
use tests::wait::wait;
use tests::{pairs, stopped};

use super::common::{elsewhere, restore};

const NIGHTLY: &str = "--incremental --trust-linked";
const INCREMENTAL: &str = "later blocks are in runs";

/// The dumps and runs of a set, overwritten as by a failing disk: their times show nothing.
struct Rotten(Vec<(PathBuf, Vec<u8>)>);

impl Rotten {
    fn in_set(set: &Path) -> Self {
        let shared = names(set).into_iter().filter(|name| name.contains(".dump") || name.ends_with(".run"));
        let files = Vec::from_iter(shared.map(|name| (set.join(&name), fs::read(set.join(name)).unwrap())));
        files.iter().for_each(|(path, content)| overwrite(path, &vec![0; content.len()]));
        Self(files)
    }

    /// Also repairs the sets that have linked the files. Fails if the file system has recorded a read.
    fn repair_unread(self) {
        for (path, content) in self.0 {
            assert_eq!(path.metadata().unwrap().atime(), 0, "{} was read", path.display());
            overwrite(&path, &content);
        }
    }
}

fn overwrite(path: &Path, content: &[u8]) {
    let mut file = File::options().write(true).open(path).unwrap();
    let modified = file.metadata().unwrap().modified().unwrap();
    file.write_all(content).unwrap();
    file.set_times(FileTimes::new().set_modified(modified).set_accessed(SystemTime::UNIX_EPOCH)).unwrap();
}

fn set_modified(path: &Path, time: SystemTime) {
    File::options().write(true).open(path).unwrap().set_modified(time).unwrap();
}

fn manifest_of(set: &Path) -> serde_json::Value {
    serde_json::from_slice(&fs::read(set.join("manifest.json")).unwrap()).unwrap()
}

fn fetch(site: &Administered, name: &str) -> String {
    site.dgt("", &format!("backup create {name} --fetch sets {NIGHTLY}")).ok()
}

fn with_a_closed_pair() -> Administered {
    let site = Administered::start_in(Home::new(), &["store.file_mib=1"]);
    site.node.client().commit(&pairs::filling("large"));
    site.node.client().commit(&batch("in the next pair"));
    assert_eq!(pairs::count(&site.home), 2);
    site
}

/// The digests of blocks, state and receipts.
fn digests(home: &Home) -> Vec<String> {
    let printed = home.on_folder("digest").ok();
    let shared = printed.lines().filter(|line| !line.contains("consensus") && !line.contains("private"));
    shared.map(|line| line.split(' ').next().unwrap().to_owned()).collect()
}

fn assert_restores_to(set: &Path, home: &Home) {
    let other = elsewhere(home);
    restore(set, &other).ok();
    assert_eq!(digests(&other), digests(home), "{}", set.display());
}

/// Invariant N5.
#[test]
fn a_night_reads_no_old_dump_and_restores_to_the_same_digests() {
    let site = Administered::start();
    let folders = [site.home.scratch("sets"), set_in(&site.home, ""), site.home.scratch("cold")];
    let night = |name: &str| {
        stopped::fill(&site.node, name);
        [fetch(&site, name), site.dgt("", &format!("backup create {name} {NIGHTLY}")).ok()]
    };
    night("monday").iter().for_each(|printed| assert_says(printed, "there is no earlier backup"));
    night("tuesday");
    site.home.user().ok("mkdir cold; cp -a sets/tuesday cold");
    let rotten = folders.each_ref().map(|folder| Rotten::in_set(&folder.join("tuesday")));
    night("last").iter().for_each(|printed| assert_says(printed, INCREMENTAL));
    site.node.stop();
    let home = site.home;
    assert_says(&home.on_folder(&format!("backup create cold/last {NIGHTLY}")).ok(), INCREMENTAL);
    rotten.into_iter().for_each(Rotten::repair_unread);

    for folder in folders {
        fs::remove_dir_all(folder.join("tuesday")).unwrap();
        assert_restores_to(&folder.join("last"), &home);
    }
}

#[test]
fn closed_files_are_linked_unread_but_a_new_series_shares_nothing() {
    let site = with_a_closed_pair();
    for (folder, flags) in [(site.home.scratch("sets"), "--fetch sets"), (set_in(&site.home, ""), "")] {
        let create = |words: &str| site.dgt("", &format!("backup create {words} {flags}")).ok();
        let links = |set: &str| folder.join(set).join("block-01.lmdb.dump").metadata().unwrap().nlink();
        create("first");
        let rotten = Rotten::in_set(&folder.join("first"));
        create("second --trust-linked");
        let month_ago = SystemTime::now() - Duration::from_hours(31 * 24);
        set_modified(&folder.join("second/merkle-01.lmdb.dump"), month_ago);
        create(&format!("third {NIGHTLY} --full-every 32d"));
        assert_says(&create(&format!("fourth {NIGHTLY}")), "older than --full-every");
        assert_eq!([links("third"), links("fourth")], [3, 1]);
        rotten.repair_unread();
    }
}

#[test]
fn a_set_that_cannot_be_continued_is_followed_by_a_full_one() {
    let site = Administered::start();
    let path = |name: &str| site.home.scratch("sets").join(name);
    let is_full_because = |printed: String, reason: &str| {
        assert_says(&printed, reason);
        assert_says(&printed, " 0 linked");
    };
    stopped::node().0.on_folder(&format!("backup create {}", path("foreign").display())).ok();
    is_full_because(fetch(&site, "a"), "belongs to another network");
    fs::remove_file(path("a/block-01.lmdb.dump")).unwrap();
    is_full_because(fetch(&site, "b"), "the backup is incomplete");
    fs::write(path("b/block-01.lmdb.dump"), "cut short").unwrap();
    set_modified(&path("b/block-01.lmdb.dump"), SystemTime::now() + Duration::from_secs(1));
    is_full_because(fetch(&site, "c"), "b/block-01.lmdb.dump");
    Rotten::in_set(&path("c"));
    let checked = site.dgt("", "backup create d --fetch sets --incremental").ok();
    is_full_because(checked, "c/block-01.lmdb.dump");

    stopped::fill(&site.node, "");
    assert_says(&fetch(&site, "ahead"), INCREMENTAL);
    site.node.stop();
    restore(&path("d"), &site.home).ok();
    let admin = format!("127.0.0.1:{}", free_ports(1));
    let start = |home: &Home| Start::new(home).arg("--admin").arg(&admin).arg("--trust-vote-store").serve();
    let site =
        Administered { node: start(&site.home), home: site.home.clone(), admin: format!("http://{admin}") };
    is_full_because(fetch(&site, "e"), "not on this node's chain");

    site.node.client().commit(&batch("kept"));
    let agreed = site.node.client().head();
    site.node.stop();
    site.home.on_folder(&agreed.rollback()).ok();
    let site = Administered { node: start(&site.home), ..site };
    is_full_because(fetch(&site, "f"), "from before a rollback");
    site.home.user().ok("dgt backup verify sets/f");
    assert!(names(&set_in(&site.home, "")).is_empty());
}

#[test]
fn another_nodes_set_and_an_unreadable_one_are_followed_by_a_full_one() {
    let site = Administered::start();
    let other = stopped::node().0;
    other.on_folder("backup create set").ok();
    for (folder, flags) in [(site.home.scratch("sets"), "--fetch sets"), (set_in(&site.home, ""), "")] {
        let night = |words: &str| site.dgt("", &format!("backup create {words} {flags} {NIGHTLY}")).ok();
        night("a");
        // Only this file tells the nodes of a network apart.
        fs::copy(other.scratch("set/configuration.sealed"), folder.join("a/configuration.sealed")).unwrap();
        assert_says(&night("b"), "not made with this node's keys");
        fs::write(folder.join("b/manifest.json"), "").unwrap();
        assert_says(&night("c"), "b/manifest.json");
        assert!(!night("d").contains(" 0 linked"));
        assert_says(&night("e --full-every 0s"), " 0 linked");
        fs::remove_file(folder.join("e/manifest.json")).unwrap();
        fs::create_dir(folder.join("e/manifest.json")).unwrap();
        assert_says(&night("f"), "e/manifest.json: reading failed");
    }
}

#[test]
fn restoring_only_the_dumps_of_an_incremental_set_names_the_missing_blocks() {
    let site = Administered::start();
    fetch(&site, "monday");
    site.node.client().commit(&batch("only in a run"));
    fetch(&site, "tuesday");
    let set = site.home.scratch("sets/tuesday");
    let (other, restore) = (elsewhere(&site.home), format!("backup restore --dumps {}", set.display()));
    assert_says(&other.on_folder(&restore).failed(1), "the blocks 1 to 1, which --dumps leaves out");
    other.on_folder(&format!("{restore} --strict=false")).ok();
}

#[test]
#[ignore = "needs root"]
fn a_set_that_cannot_be_linked_is_followed_by_a_full_one() {
    let site = Administered::start();
    site.dgt("", "backup create first --fetch far").ok();
    let _other_file_system = Mount::small_disk(&site.home.scratch("sets/first"));
    site.home.user().ok("cp -a far/first/. sets/first");
    assert_says(&fetch(&site, "second"), "supports hard links");
    site.home.user().ok("dgt backup verify sets/second");
}

#[test]
fn what_an_interrupted_fetch_leaves_on_the_node_is_no_set_and_is_removed() {
    let site = Administered::start();
    fetch(&site, "first");
    let manifest = manifest_of(&site.home.scratch("sets/first"));
    let [block, network] = ["block_id", "network_id"].map(|field| manifest[field].as_str().unwrap());
    let after = format!("after={block}&network={network}");
    let post = |query: &str, body: &str| site.send_as_owner(&format!("POST /backups?{query}"), body).status;
    stopped::fill(&site.node, "");
    for name in ["again", "abandoned", "in-use"] {
        assert_eq!(post(&after, &format!(r#"{{"name": "{name}"}}"#)), 200);
    }
    let left = set_in(&site.home, "abandoned");
    assert_eq!(names(&left), ["000000000001.run", "configuration.sealed", "manifest.json"]);
    assert_says(&restore(&left, &elsewhere(&site.home)).failed(1), "incomplete backup");
    assert_says(&site.dgt("", "backup create x --since abandoned").failed(1), "incomplete backup");

    let mut dated = manifest_of(&left);
    dated["time"] = "2020-01-01T00:00:00Z".into();
    fs::write(left.join("manifest.json"), dated.to_string()).unwrap();
    assert_says(&fetch(&site, "again"), INCREMENTAL);
    assert_says(&site.dgt("", &format!("backup create own --keep 1 {NIGHTLY}")).ok(), "no earlier backup");
    assert_eq!(names(&set_in(&site.home, "")), ["in-use", "own"]);

    let refused = [
        post(&after, r#"{"name": "x", "keep": 1}"#),
        post(&after, r#"{"name": "x", "since": "own"}"#),
        post(&format!("after={block}"), r#"{"name": "x"}"#),
        post("full_every=soon", r#"{"name": "x"}"#),
    ];
    assert_eq!(refused, [400; 4]);
    site.dgt("", "backup create x --full-every 1d").failed(2);

    site.node.stop();
    let (home, in_use) = (site.home.clone(), set_in(&site.home, "in-use"));
    home.user().ok(&format!("cp -a {} saved", in_use.display()));
    home.on_folder("backup create cold").ok();
    assert_eq!(names(&set_in(&home, "")), ["own"]);
    home.user().ok(&format!("cp -a saved {}", in_use.display()));
    let started = Administered::start_in(site.home, &[]);
    // A node greets before its admin port is served.
    started.dgt("", "backup list").ok();
    assert_eq!(names(&set_in(&home, "")), ["own"]);
}

#[test]
fn a_fetch_that_has_lost_a_linked_dump_publishes_and_deletes_nothing() {
    let site = Administered::start();
    fetch(&site, "good");
    let sets = site.home.scratch("sets");
    let manifest = manifest_of(&sets.join("good"));
    let dumps = manifest["files"].as_array().unwrap().iter().map(|file| file["dump"].as_str().unwrap());
    let dumps = Vec::from_iter(dumps);

    site.node.signal(Signal::STOP);
    let mut command = site.command("", &format!("backup create bad --fetch sets --keep 1 {NIGHTLY}"));
    let command = command.stdout(Stdio::null()).stderr(Stdio::piped()).spawn().unwrap();
    let draft = wait("the dumps are linked", || {
        let drafts = fs::read_dir(sets.join("fetch.tmp")).map_err(|error| error.to_string())?;
        let is_linked = |draft: &PathBuf| dumps.iter().all(|dump| draft.join(dump).exists());
        drafts.flatten().map(|draft| draft.path()).find(is_linked).ok_or_else(|| "not all".to_owned())
    });
    fs::remove_file(draft.join(dumps[0])).unwrap();
    site.node.signal(Signal::CONT);

    let ended = command.wait_with_output().unwrap();
    assert_eq!(ended.status.code(), Some(1));
    assert_says(&String::from_utf8(ended.stderr).unwrap(), "has vanished");
    assert_eq!(names(&sets), ["good"]);
}

#[test]
fn each_fetched_set_has_the_private_values_of_its_own_night() {
    let home = Home::new();
    home.user().ok("dgt keygen m --key-dir .");
    let member = format!("private.member={}", home.user().read("m.pub").trim());
    let site = Administered::start_in(home, &[&member]);
    let (user, token) = (site.node.operator(), site.add("cron", "backup"));
    let night = |words: &str| site.dgt(&token, &format!("backup create {words} --fetch sets {NIGHTLY}")).ok();
    user.ok("dgt member set m --key m.priv --node c1-1
             dgt container create deals 'id LONG PRIMARY KEY, note STRING PRIVATE' --key m.priv");
    night("monday");
    user.ok("dgt container put deals id=1 note=on-tuesday --key m.priv");
    assert_says(&night("tuesday"), INCREMENTAL);
    assert!(!night("public --no-private").contains("private-01"));
    assert_eq!(user.ok("stat -c '%a %h' sets/*/private*"), "600 1\n600 1\n");

    let other = elsewhere(&site.home);
    other
        .on_folder(&format!(
            "backup restore --private set --strict=false {}",
            site.home.scratch("sets/tuesday").display()
        ))
        .ok();
    other.user().ok("grep -q on-tuesday c1/dgt1/data/private-01.lmdb");
}

/// A node that has erased a value after an interrupted fetch left it in the continuation `left`. The node also has the
/// set `whole`, and the continuation `public` without private values.
fn with_an_erased_value_left(left_at: SystemTime) -> Administered {
    let home = Home::new();
    home.user().ok("dgt keygen m --key-dir .");
    let member = format!("private.member={}", home.user().read("m.pub").trim());
    let site = Administered::start_in(home, &[&member, "private.purge_hours=0"]);
    site.node.operator().ok("dgt member set m --key m.priv --node c1-1
         dgt container create deals 'id LONG PRIMARY KEY, note STRING PRIVATE' --key m.priv
         dgt container put deals id=1 note=to-be-erased --key m.priv");
    site.dgt("", "backup create whole").ok();
    let manifest = manifest_of(&set_in(&site.home, "whole"));
    let [block, network] = ["block_id", "network_id"].map(|field| manifest[field].as_str().unwrap());
    let route = format!("POST /backups?after={block}&network={network}");
    for body in [r#"{"name": "left"}"#, r#"{"name": "public", "no_private": true}"#] {
        assert_eq!(site.send_as_owner(&route, body).status, 200);
    }
    assert!(set_in(&site.home, "left/private-01.lmdb.dump").exists());
    File::open(set_in(&site.home, "left")).unwrap().set_modified(left_at).unwrap();
    site.node.operator().ok("dgt container put deals id=1 note=its-successor --key m.priv");
    site
}

#[test]
fn an_automatic_purge_deletes_an_abandoned_continuation() {
    let site = with_an_erased_value_left(SystemTime::now() - Duration::from_hours(2));
    wait("the continuation is deleted", || {
        let found = names(&set_in(&site.home, ""));
        (found == ["public", "whole"]).then_some(()).ok_or_else(|| found.join(" "))
    });
}

#[test]
fn only_a_requested_purge_deletes_a_continuation_that_may_be_in_use() {
    let mut site = with_an_erased_value_left(SystemTime::now());
    site.node.await_warning("a backup is being fetched");
    assert!(set_in(&site.home, "left/private-01.lmdb.dump").exists());

    site.dgt("", "private purge").ok();
    assert_eq!(names(&set_in(&site.home, "")), ["public", "whole"]);
    assert!(set_in(&site.home, "whole/private-01.lmdb.dump").exists());
}

#[test]
fn the_largest_open_file_is_dumped_last() {
    let site = Administered::start();
    site.node.client().commit(&pairs::filling("first"));
    site.node.client().commit(&pairs::filling("second"));
    site.dgt("", "backup create set").ok();
    let set = set_in(&site.home, "set");
    let dumps = names(&set).into_iter().filter(|name| name.ends_with(".dump"));
    let dumps = Vec::from_iter(dumps.map(|name| set.join(name).metadata().unwrap()));
    let largest = dumps.iter().max_by_key(|dump| dump.len()).unwrap();
    assert!(dumps.iter().all(|dump| dump.modified().unwrap() <= largest.modified().unwrap()));
}

mod long {
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_makes_and_restores_incremental_sets() {
        let (home, admin) = (Home::new(), format!("127.0.0.1:{}", free_ports(1)));
        let node = Start::under(&home, &PREVIOUS.instead()).arg("--admin").arg(&admin).serve();
        let site = Administered { node, home, admin: format!("http://{admin}") };
        fetch(&site, "monday");
        stopped::fill(&site.node, "a");
        assert_says(&fetch(&site, "tuesday"), INCREMENTAL);
        site.node.stop();

        let site = Administered::start_in(site.home, &[]);
        for name in ["wednesday", "thursday"] {
            stopped::fill(&site.node, name);
            assert_says(&fetch(&site, name), INCREMENTAL);
        }
        let released = site.home.user().using(&PREVIOUS.dgt()).with("DGT_TOKEN", site.add("cron", "backup"));
        released.ok(&format!("dgt backup create by-the-release --fetch far --url {}", site.admin));
        site.node.stop();
        let other = elsewhere(&site.home);
        released.ok(&format!("dgt backup restore sets/thursday --home {}", other.path().display()));
        assert_eq!(digests(&other), digests(&site.home));
    }
}
