//! What a hurried administrator must be told, or spared, around rollbacks, relaunches, replicas and backups.

use std::io::Read as _;
use std::process::Stdio;

use serde_json::Value;
use tests::admin::{Administered, set_in};
use tests::load::batch;
use tests::node::{Home, names};
use tests::relaunched::{Consortium, relaunch};
use tests::replicas::follow;
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};

#[test]
#[ignore = "slow"]
fn a_rollback_needs_consent_to_the_safeguards_that_it_undoes() {
    let mut network = Testnet::start(1, 1);
    let admin = |words: &str| network.user().ok(&format!("dgt {words} --key net/keys/admin.priv"));
    admin("dec emission --name Credit --total 100");
    admin("proposal create sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub)");
    admin("container create notes 'id LONG PRIMARY KEY'");
    let agreed = network.wait_same_head();
    admin("container alter notes --writer member:*");
    admin("dec appoint --issuers 1 net/keys/admin.pub");
    admin("member budget suspend --shared");
    admin("identity policy create everybody 'PERMIT_KEY *'");
    admin("dec reject invoice-7");
    admin("dec account set --limit 5");
    let newest = network.wait_same_head();
    network.stop_all();

    let warnings = |rollback: String| network.home(0).on_folder(&format!("{rollback} --dry-run")).stderr;
    assert_says_all(
        &warnings(agreed.rollback()),
        &["settings dgt.budget.shared.", "roles everybody,", "accounts (1)", "idempotency keys (1)"],
    );
    assert_says_all(&warnings(agreed.rollback()), &["containers notes,", "issuers or signers (1)"]);
    assert_eq!(warnings(newest.plain_rollback()), "");

    let home = network.home(0);
    let before = home.digests();
    let refusal = home.on_folder(&agreed.plain_rollback()).failed(2);
    assert_says_all(&refusal, &["accounts (1)", "nothing was changed", "--undo-safeguards"]);
    assert_eq!(home.digests(), before);
    assert_says(&home.on_folder(&agreed.rollback()).ok(), "rolled back to height");
}

#[test]
#[ignore = "slow"]
fn a_backup_without_private_values_spares_the_last_one_with_them() {
    let mut network = Testnet::start(1, 1);
    network.stop_all();
    let user = network.home(0).user().with("DGT_HOME", network.home(0).path());
    user.ok(r#"file=$DGT_HOME/etc/dgt.toml; grep -vFx '[private]' $file > settings
         printf '[private]\nmember = "%s"\n' $(cat net/keys/admin.pub) | cat settings - > $file"#);
    network.start_all();
    user.ok("for name in first second; do dgt backup create $DGT_HOME/backup/$name; done");
    let report = user.ok("dgt backup create $DGT_HOME/backup/audit --no-private --keep 1 2>&1");
    assert_says(&report, "--keep has spared");
    assert_eq!(names(&network.home(0).path().join("backup")), ["audit", "second"]);

    user.ok("dgt backup list $DGT_HOME/backup; rm $DGT_HOME/backup/second/private-01.lmdb.dump");
    user.refused("dgt backup list $DGT_HOME/backup", "the backup is incomplete");
}

#[test]
#[ignore = "slow"]
fn doctor_knows_a_replica_that_was_started_with_a_flag() {
    let mut network = Testnet::start(1, 1);
    network.commit(0, &batch("first"));
    let (home, url) = (network.home(0).beside("replica"), network.client(0).url().to_owned());
    let replica = follow(&home, network.home(0), &url).serve();
    replica.user().wait_for("dgt healthcheck", "ready");
    home.on_folder("doctor").ok();
    replica.stop();
    let next = |flags: &str| {
        let report = home.on_folder(&format!("doctor -F json {flags}")).stdout;
        serde_json::from_str::<Value>(&report).unwrap()["next"].clone()
    };
    assert_says(&next("")["command"].to_string(), &format!("network.follow={url}"));

    let agreed = network.wait_same_head();
    network.stop_all();
    network.home(0).on_folder(&agreed.rollback()).ok();
    network.start_all();
    assert_eq!(next(&format!("--other {}", network.client(0).url()))["question"]["name"], "network");
}

#[test]
#[ignore = "slow"]
fn an_archive_fails_if_its_source_is_cut_off() {
    let mut network = Testnet::start(1, 2);
    network.commit(0, &batch("first"));
    let archive = |network: &Testnet| {
        network.home(0).on_folder(&format!("archive runs --from {}", network.client(0).url()))
    };
    archive(&network).ok();
    network.stop_all();
    network.start_node(0);
    assert_says(&archive(&network).failed(5), "that the archive lacks");
}

#[test]
#[ignore = "slow"]
fn an_unreadable_backup_is_listed_and_can_be_deleted() {
    let site = Administered::start();
    let (user, url) = (site.home.user(), &site.admin);
    user.ok(&format!("for name in sound torn; do dgt backup create $name --url {url}; done"));
    std::fs::write(site.home.path().join("backup/notes.txt"), "no backup").unwrap();
    user.ok(&format!("dgt backup list --url {url}"));
    std::fs::write(set_in(&site.home, "torn").join("manifest.json"), "{").unwrap();
    user.refused(&format!("dgt backup list --url {url}"), "torn/manifest.json");
    assert_says(&user.run(&format!("dgt backup list --url {url}")).stdout, "sound");
    user.ok(&format!("dgt backup list --url {url} --strict=false"));

    // With other files, the folder may be another program's.
    let foreign = set_in(&site.home, "torn").join("index.html");
    std::fs::write(&foreign, "").unwrap();
    user.refused(&format!("dgt backup delete torn --url {url}"), "torn/manifest.json");
    std::fs::remove_file(foreign).unwrap();
    user.ok(&format!("dgt backup delete torn --url {url}; dgt backup list --url {url}"));
    let sound = set_in(&site.home, "sound");
    user.ok(&format!("set='{}'; : > $set/manifest.json; dgt backup delete $set", sound.display()));
    assert_eq!(names(&site.home.path().join("backup")), ["notes.txt"]);
}

#[test]
#[ignore = "slow"]
fn a_dump_notices_that_its_node_has_started() {
    let home = Home::new();
    let node = home.start();
    // The dump must be larger than a pipe's buffer, so that it waits for its reader.
    node.user().ok("dgt container create notes 'id LONG PRIMARY KEY, text STRING'
         for id in 1 2 3 4 5 6 7 8; do dgt container put notes id=$id text=$(printf %030000d 0); done");
    node.stop();
    let mut dump = home.command();
    dump.arg("dump").arg(home.data().join("block-01.lmdb"));
    let mut dump = dump.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    dump.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
    let node = home.start();
    node.client().commit(&batch("meanwhile"));
    let ended = dump.wait_with_output().unwrap();
    assert_says(&String::from_utf8_lossy(&ended.stderr), "changed while it was read");
    assert!(!ended.status.success());
}

#[test]
#[ignore = "slow"]
fn a_restore_across_two_rollbacks_advises_once() {
    let home = Home::new();
    home.start().stop();
    home.on_folder("backup create early").ok();
    for name in ["first", "second"] {
        let node = home.start();
        node.client().commit(&batch(name));
        let head = node.client().head();
        node.stop();
        home.on_folder(&head.rollback()).ok();
    }
    let report = home.on_folder("backup restore early --replace").ok();
    assert_eq!(report.matches("older than the rollback").count(), 2, "{report}");
    assert_eq!(report.matches("abandon the blocks").count(), 1, "{report}");
}

#[test]
#[ignore = "slow"]
fn a_switch_of_states_keeps_what_was_set_aside() {
    let mut network = Testnet::start(1, 1);
    network.stop_all();
    let user = network.home(0).user();
    user.ok("dgt testnet save net first");
    network.home(0).on_folder("doctor --set-aside ledger").ok();
    user.ok("dgt testnet restore net first; dgt digest net/dgt_clust/c1/dgt1/data/set-aside-*");
}

/// Stops the nodes even if the test fails.
struct Down(User);

impl Drop for Down {
    fn drop(&mut self) {
        self.0.kill_testnet();
    }
}

#[test]
#[ignore = "slow"]
fn a_relaunched_test_network_starts_without_the_removed_node() {
    let mut network = Testnet::start(1, 2);
    let agreed = network.wait_same_head();
    network.stop_all();
    network.home(0).on_folder(&agreed.rollback()).ok();
    relaunch(network.home(0), "--validators c1-1 --members net/keys/admin.pub --threshold 1");
    let user = Down(network.home(0).user());
    // The second time, the committee comes from the running node.
    for state in ["started", "was up"] {
        let report = user.0.ok("dgt testnet up net --timeout 30 2>&1");
        assert_says_all(&report, &["c1-2 is left out", state]);
    }
}

#[test]
#[ignore = "slow"]
fn a_departed_member_is_billed_by_name_and_has_no_budget() {
    let mut consortium = Consortium::start();
    consortium.gamma.as_admin("dgt container create notes 'id LONG PRIMARY KEY'");
    consortium.relaunch();
    let user = consortium.alpha.user();
    // The month may have ended since.
    let from = "--from $(date -u -d yesterday +%F 2> /dev/null || date -u -v-1d +%F)";
    assert_says(&user.ok(&format!("dgt member usage gamma {from} -F csv")), ",gamma,");
    let budgets = user.json("dgt member budget");
    let names = Vec::from_iter(budgets.as_array().unwrap().iter().map(|row| row["name"].as_str()));
    assert_eq!(names, [Some("alpha"), Some("beta"), None]);
}
