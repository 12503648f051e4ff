//! The questions, the commands for each platform, and the refusals, on folders that need no network.

use serde_json::Value;
use tests::load::batch;
use tests::node::Home;
use tests::user::{assert_says, assert_says_all};

/// The default ports may be another test's.
const ANY_PORTS: &str = "--api 127.0.0.1:0 --admin 127.0.0.1:0";

fn next(home: &Home, flags: &str) -> Value {
    let ran = home.on_folder(&format!("doctor -F json {flags}"));
    serde_json::from_str::<Value>(&ran.stdout).unwrap_or_else(|_| panic!("{ran:?}"))["next"].clone()
}

/// A stopped network of one, with a block.
fn used_home() -> Home {
    let home = Home::new();
    let node = home.start();
    node.client().commit(&batch("first"));
    assert_eq!(next(&home, ""), Value::Null, "a node that votes needs no step");
    node.stop();
    home
}

#[test]
fn a_script_gets_the_question_and_its_flag_before_the_totals() {
    let home = Home::new();
    let ran = home.on_folder("doctor");
    assert_says_all(
        &ran.stdout,
        &["\nquestion The node's keys are missing.", "with --answer bundle=FILE|none|new\n"],
    );
    assert!(ran.stdout.ends_with("\nerrors: 1, warnings: 0\n") && ran.code == Some(1), "{ran:?}");
    assert_eq!(next(&home, "")["question"]["choices"], serde_json::json!(["FILE", "none", "new"]));
    for (answer, cause) in
        [("ran=maybe", "must be yes or no"), ("bundle=--force", "FILE or none"), ("x=y", "NAME is one of")]
    {
        assert_says(&home.on_folder(&format!("doctor --answer {answer}")).failed(2), cause);
    }
}

#[test]
#[ignore = "needs script"]
fn a_person_is_asked_until_the_answer_is_valid() {
    let typed = Home::new().user().at_terminal("dgt doctor --home lost", "--\nmy node.keys\n").stdout;
    assert_says_all(&typed, &["newest key bundle?", "must be FILE or none or new", "/lost < 'my node.keys'"]);
}

#[test]
#[ignore = "slow"]
fn each_platform_gets_the_commands_of_its_manual() {
    let home = used_home();
    let folder = home.path().display().to_string();
    let commands = |flags: &str| {
        let command = |platform| next(&home, &format!("--platform {platform} {flags}"))["command"].clone();
        ["folder", "systemd", "compose", "kubernetes"].map(command)
    };
    let start =
        format!("dgt start --set api.address=127.0.0.1:0 --set admin.address=127.0.0.1:0 --home {folder}");
    assert_eq!(
        commands(ANY_PORTS),
        [&start, "systemctl enable --now dgt@dgt1", "docker compose up -d c1-1", "start"]
    );
    std::fs::remove_dir_all(home.data()).unwrap();
    let restore = [
        format!("dgt backup restore 'a,b c' --home {folder}"),
        format!("runuser -u dgt -- dgt backup restore 'a,b c' --home {folder}"),
        "docker compose stop c1-1 && tar -C 'a,b c' -c . | docker compose run --rm -T c1-1 backup restore -"
            .to_owned(),
        r"job 'backup,restore,/backups/a\,b c'".to_owned(),
    ];
    assert_eq!(commands("--answer 'backup=a,b c'"), restore);
}

#[test]
#[ignore = "slow"]
fn a_wrong_answer_does_not_lead_to_trust_where_the_files_show_later_votes() {
    let home = used_home();
    home.on_folder("backup create cold").ok();
    let node = home.start();
    home.user()
        .with("DGT_HOME", home.path())
        .ok("dgt backup create $DGT_HOME/backup/live; dgt keys export node.keys");
    node.client().commit(&batch("later"));
    node.stop();
    // The old machine's `keys` shows a later start, and a running node's backup is marked.
    let elsewhere = home.beside("elsewhere");
    elsewhere.on_folder("keys import node.keys").ok();
    elsewhere.on_folder("backup restore c1/dgt1/backup/live").ok();
    home.on_folder("backup restore cold --replace").ok();
    for restored in [home, elsewhere] {
        assert_eq!(next(&restored, "--answer grown=no --answer ran-since-backup=no")["step"], "roll_back");
    }
}

#[test]
#[ignore = "slow"]
fn the_older_vote_store_of_an_incremental_backup_is_not_trusted() {
    let home = used_home();
    home.user().ok("mkdir sets");
    home.on_folder("backup create sets/full").ok();
    let node = home.start();
    node.client().commit(&batch("later"));
    node.stop();
    home.on_folder("backup create sets/last --incremental").ok();
    home.on_folder("keys export node.keys").ok();
    let moved = home.beside("moved");
    moved.on_folder("keys import node.keys").ok();
    moved.on_folder("backup restore sets/last").ok();
    // The node has indeed not run since the last backup.
    let answers = "--answer grown=no --answer ran-since-backup=no";
    assert_eq!(next(&moved, &format!("{answers} --answer incremental=no"))["step"], "roll_back");
}

#[test]
fn a_question_on_kubernetes_shows_the_form_of_a_job() {
    let ran = Home::new().on_folder("doctor --platform kubernetes");
    assert_says(&ran.stdout, "job doctor,--answer,NAME=VALUE");
}

#[test]
#[ignore = "slow"]
fn the_network_file_of_another_network_is_not_advised() {
    let (home, other) = (used_home(), used_home());
    let file = other.path().join("etc/network.toml");
    assert_says(&home.on_folder(&format!("doctor --answer network={file:?}")).failed(1), "does not continue");
}

#[test]
#[ignore = "slow"]
fn setting_aside_deletes_nothing_and_needs_a_stopped_node() {
    let home = used_home();
    let node = home.start();
    for part in ["ledger", "keys"] {
        assert_says(&home.on_folder(&format!("doctor --set-aside {part}")).failed(1), "is held by process");
    }
    node.stop();
    let user = home.user().with("DGT_HOME", home.path());
    let digests = user.ok("dgt digest | cut -d' ' -f1; echo secret > $DGT_HOME/data/private-01.lmdb");
    user.ok("rm $DGT_HOME/keys/vote-generation; dgt doctor --set-aside ledger");
    assert_says(&user.ok("dgt doctor --set-aside ledger"), "nothing to set aside");
    assert_eq!(user.ok("dgt digest $DGT_HOME/data/set-aside-* | cut -d' ' -f1"), digests);
    assert_says(&user.ok("dgt next-start"), "applies --restored");
    user.ok("dgt doctor --set-aside keys; cd $DGT_HOME; ls data/private-01.lmdb keys/admin.priv keys/set-aside-*/vote.priv");
}
