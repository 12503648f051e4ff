//! Backups that stop, and users that expire.

use tests::admin::Administered;
use tests::node::Home;
use tests::tools;
use tests::user::{assert_says, assert_says_all};
use tests::wait::{now_ms, until};

const LAST_BACKUP: &str = "dgt_backup_timestamp_seconds";

#[test]
fn the_time_of_the_last_backup_outlasts_its_set_and_a_restart() {
    let site = Administered::start();
    let (user, admin) = (site.node.operator(), &site.admin);
    let last = || site.node.client().metric(LAST_BACKUP) as u64;
    assert_eq!(last(), 0);
    assert_says(&user.run("dgt doctor").stdout, "none so far");

    user.ok("touch -d '37 hours ago' $DGT_HOME/etc/network.toml");
    assert_says(&user.run("dgt doctor").stdout, "warning  backup   none so far");
    user.ok("dgt backup create $DGT_HOME/backup/for-others --no-private");

    // The node makes this set, but it never arrives.
    user.fails("dgt backup create - > /dev/full");
    assert_eq!(last(), 0);

    let began = now_ms() / 1_000;
    user.ok(&format!("dgt backup create monday --url {admin} --fetch sets"));
    let monday = last();
    assert!(monday >= began, "{monday}");
    site.node.stop();
    let node = site.home.start();
    assert_eq!(node.client().metric(LAST_BACKUP) as u64, monday);
    assert_says(&user.run("dgt doctor").stdout, "ok       backup   the last backup was made at");

    node.stop();
    std::fs::write(site.home.path().join("keys/last-backup"), (now_ms() - 37 * 3_600_000).to_string())
        .unwrap();
    assert_says(&user.run("dgt doctor").stdout, "warning  backup   the last backup was made at");
    std::fs::write(site.home.path().join("keys/last-backup"), (now_ms() + 3_600_000).to_string()).unwrap();
    assert_says(&user.run("dgt doctor").stdout, "which is in the future");
    user.ok("dgt backup create cold");
    assert_says(&user.run("dgt doctor").stdout, "ok       backup");
}

#[test]
#[ignore = "needs root"]
fn in_another_users_folder_root_notes_a_backup_only_as_its_node() {
    tools::require_root();
    let home = Home::new();
    home.start().stop();
    let (user, noted) = (home.user().with("DGT_HOME", home.path()), home.path().join("keys/last-backup"));
    user.ok("chown -R 12345:12345 $DGT_HOME && dgt backup create cold");
    assert!(!noted.exists());
    home.start().operator().ok("dgt backup create $DGT_HOME/backup/running");
    assert!(noted.exists());
}

#[test]
fn users_that_expire_soon_are_counted_and_named() {
    let node = Home::new().start();
    let (user, key) = (node.operator(), "--key $DGT_HOME/keys/admin.priv");
    for (name, terms) in
        [("ann", "--expires 1d"), ("ben", "--expires 13d"), ("cy", "--expires 15d"), ("di", "")]
    {
        user.ok(&format!("dgt keygen {name} --key-dir . && dgt member enrol {name}.priv {terms} {key}"));
    }
    let metric =
        format!("dgt_users_expiring{{member=\"{}\"}}", user.ok("cat $DGT_HOME/keys/admin.pub").trim());
    let await_count = |count: u64| {
        until("the count", || node.client().metrics(), |text| text.contains(&format!("{metric} {count}\n")));
    };
    await_count(2);
    assert_says_all(
        &user.run("dgt doctor").stdout,
        &["warning  users", "expire within 14 days. Users affected: 2. The first one expires at"],
    );

    user.ok(&format!("dgt member change ann --expires 1y {key} && dgt member remove ben {key}"));
    await_count(0);
    assert_says(&user.run("dgt doctor").stdout, "ok       users");
}
