//! A login whose setting is lost: from the service, from the folder, or in a restore.

use tests::admin::Administered;
use tests::front::serve;
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::user::{User, assert_says, assert_says_all};

const LOST: &str = "previously required a login, but api.login is not set";
const RESTORE: &str = "dgt keys import node.keys; dgt backup restore set --network network.toml";

fn user_in(home: &Home) -> User {
    home.user().with("DGT_HOME", home.path())
}

/// A stopped node whose login and other `settings` were only flags, with all that is needed to restore it.
fn backed_up(settings: &[&str]) -> Home {
    backed_up_in(Home::new(), settings)
}

fn backed_up_in(home: Home, settings: &[&str]) -> Home {
    let Administered { node, home, .. } = Closed::start_in(home, settings).site;
    node.stop();
    user_in(&home).ok("dgt keys export node.keys; cp $DGT_HOME/etc/network.toml .; dgt backup create set");
    home
}

#[test]
fn only_an_explicit_false_turns_the_login_off() {
    let home = backed_up(&[]);
    let user = user_in(&home);
    assert_says_all(&home.refusal(), &[LOST, "api.login = false"]);
    assert_says(&user.run("dgt doctor").stdout, LOST);
    user.refused("dgt config validate", LOST);
    user.ok("dgt config validate --set api.login=true");
    // Either file is enough, and a damaged one does not open the node.
    user.ok("mv $DGT_HOME/keys/last-settings.toml record");
    assert_says(&home.refusal(), LOST);
    user.ok("mv record $DGT_HOME/keys/last-settings.toml; rm $DGT_HOME/etc/last-settings.toml");
    assert_says(&home.refusal(), LOST);
    user.ok("echo '\"api.log' > $DGT_HOME/keys/last-settings.toml");
    assert_says(&home.refusal(), "cannot check whether this node required a login");

    Start::new(&home).set(&["api.login=false"]).serve().stop();
    home.start().client().get("/blocks");
}

#[test]
fn a_start_refuses_a_misspelt_variable() {
    let home = Home::new();
    let refusal = Start::under(&home, &["env".into(), "DGT_API_LOGN=true".into()]).refusal();
    assert_says_all(&refusal, &["DGT_API_LOGN is not a known setting", "did you mean DGT_API_LOGIN?"]);
    assert!(!home.data().exists());
    let others = ["env", "DGT_IMAGE=dgt", "DGT_SERVICE_HOST=10.0.0.1", "DGT_PORT=tcp://10.0.0.1:8108"];
    Start::under(&home, &others.map(Into::into)).serve().stop();
}

#[test]
fn a_settings_file_that_is_not_mounted_does_not_mean_the_defaults() {
    let home = Home::new();
    user_in(&home).ok("mkdir -p $DGT_HOME/etc; ln -s $HOME/mount/dgt.toml $DGT_HOME/etc");
    assert_says(&home.refusal(), "dgt.toml");
}

#[test]
fn a_restore_keeps_the_login_and_names_the_settings_that_differ() {
    let keys = format!("api.jwt.keys={}", serve(|_| Vec::new()).replace("//", "//ann:test-password@"));
    let home = backed_up(&[
        "query.rows=77",
        "api.limits.ids=55",
        "api.jwt.issuer=https://id.example",
        "api.jwt.audience=dgt",
        &keys,
    ]);
    let new = home.beside("new");
    let printed = user_in(&new).with("DGT_API_LIMITS_IDS", "55").ok(RESTORE);
    assert_says_all(
        &printed,
        &[
            r#"api.login was "true", and is "false""#,
            r#"query.rows was "77", and is "10000""#,
            "api.jwt.keys was",
        ],
    );
    assert!(!printed.contains("api.limits.ids") && !printed.contains("test-password"), "{printed}");
    assert_says(&new.refusal(), LOST);
    // A backup of the restored node, which has not run yet, still records the login.
    user_in(&new).ok("rm -r set; dgt backup create set");
    let next = home.beside("next");
    user_in(&next).ok(RESTORE);
    assert_says(&next.refusal(), LOST);
    new.on_folder("next-start --trust-vote-store").ok();
    assert_eq!(Closed::start_in(new, &[]).exchange("GET /blocks", &[]).status(), 401);
}

#[test]
fn a_failed_restore_does_not_drop_the_login_of_its_backup() {
    let home = backed_up(&[]);
    let new = home.beside("new");
    user_in(&new).ok("dgt keys import node.keys; echo damaged > set/block-01.lmdb.dump");
    user_in(&new).fails("dgt backup restore set --network network.toml");
    let start = Start::new(&new).arg("--restored").arg("--network").arg(home.path().join("etc/network.toml"));
    assert_says(&start.refusal(), "the backed-up node required a login");
}

#[test]
fn a_first_start_with_imported_keys_on_loopback_needs_no_choice_of_a_login() {
    let home = backed_up(&[]);
    let network = home.path().join("etc/network.toml");
    let unrestored = home.beside("unrestored");
    user_in(&unrestored).ok("dgt keys import node.keys");
    Start::new(&unrestored).arg("--network").arg(&network).serve().stop();
}

#[test]
fn a_restore_records_the_login_in_keys_if_it_cannot_write_to_etc() {
    let new = backed_up(&[]).beside("new");
    // Unlike permissions, a folder in the place of the temporary file also stops root.
    user_in(&new).ok(&format!("mkdir -p $DGT_HOME/etc/last-settings.toml.tmp; {RESTORE}"));
    assert!(!new.path().join("etc/last-settings.toml").exists());
    assert_says(&new.refusal(), LOST);
}

mod long {
    use tests::released::PREVIOUS;

    use super::*;

    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_runs_the_folder_and_restores_its_backup() {
        // The release founds the network, so that it supports the protocol.
        let home = Home::new();
        Start::under(&home, &PREVIOUS.instead()).serve().stop();
        let home = backed_up_in(home, &[]);
        Start::under(&home, &PREVIOUS.instead()).set(&["api.login=true"]).serve().stop();
        let new = home.beside("new");
        user_in(&new).using(&PREVIOUS.dgt()).ok(RESTORE);
        assert_says(&new.refusal(), LOST);
    }
}
