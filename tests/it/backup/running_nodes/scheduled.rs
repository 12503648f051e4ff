//! A scheduled backup must never keep a node from starting, and whatever does is named.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use tests::node::{Home, names};
use tests::page::Page;
use tests::stopped;
use tests::user::assert_says;
use tests::wait::until;

#[test]
#[ignore = "needs rsync"]
fn the_nightly_copy_deletes_only_after_a_complete_backup_into_a_full_folder() {
    tests::tools::require("rsync");
    let home = Home::new();
    let user = home.user();
    user.ok("mkdir -p site backups a1-backups/old");
    let script = Page::read("docs/operate/backup.md").block("compose-nightly");
    user.save("site/nightly.sh", script.replace("HOST:", "../"));
    let night = |back_up: &str| {
        user.save("site/back-up.sh", back_up);
        let code = user.run("cd site; sh nightly.sh").code;
        (code, names(&user.file("a1-backups")).join(" "))
    };
    assert_eq!(night("mkdir ../backups/1"), (Some(0), "1 old".to_owned()));
    assert_eq!(night("cd ../backups; mkdir 2 3 4 5 6 7; exit 1"), (Some(1), "1 2 3 4 5 6 7 old".to_owned()));
    assert_eq!(night("cd ../backups; mv 1 8"), (Some(0), "2 3 4 5 6 7 8".to_owned()));
}

#[test]
fn a_scheduled_backup_refuses_a_stopped_node() {
    let (home, _) = stopped::node();
    let user = home.user().with("DGT_HOME", home.path());
    let recipe = Page::read("docs/reference/backups.md").block("back-up");
    for command in [
        &recipe,
        "dgt backup create - --running > set.tar",
        "dgt backup create elsewhere --running --wait 1",
        "dgt backup create elsewhere $DGT_HOME/data --running",
    ] {
        user.refused(command, "no node is running in");
    }
    assert_eq!(names(&home.path().join("backup")), [""; 0]);

    let node = home.start();
    user.refused("dgt backup create elsewhere --running", "a running node can write a backup only to");
    user.ok(&format!("{recipe}dgt backup create - --running > set.tar"));
    // The backups are named by the second, and both may begin in the same one.
    user.ok("rm -r $DGT_HOME/backup/*; ln -s nowhere $DGT_HOME/etc/lost.pem");
    user.refused(&recipe, "the set lacks etc/lost.pem");
    user.ok("dgt backup verify sets/incomplete.tar; ls sets/???.tar");
    node.stop();
}

#[test]
fn the_timers_command_waits_for_the_node_instead_of_locking_its_folder() {
    let unit = Page::read("docs/systemd/dgt-backup@.service").text;
    let value = |key: &str| unit.lines().find_map(|line| line.strip_prefix(key)).unwrap();
    let command = value("ExecStart=").replace("/usr/local/bin/", "").replace("$$", "$").replace("%%", "%");
    let (home, _) = stopped::node();
    let script = format!("cd {:?}; export {}; exec {command}", home.path(), value("Environment="));
    let mut backup =
        home.user().command(&script).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let mut messages = BufReader::new(backup.stderr.take().unwrap());
    let mut first = String::new();
    messages.read_line(&mut first).unwrap();
    assert_says(&first, "waiting up to");

    let node = home.start();
    let ended = backup.wait_with_output().unwrap();
    assert!(ended.status.success(), "{:?}", std::io::read_to_string(messages));
    assert_says(&String::from_utf8_lossy(&ended.stdout), ": created");
    node.stop();
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_refused_start_names_the_command_that_holds_the_lock() {
    let home = Home::new();
    let node = home.start();
    let user = node.operator();
    user.refused("dgt digest", " start): is the node running?");
    node.stop();

    // The restore takes the lock, and then waits for its input.
    let mut restore = user.command("dgt backup restore - --replace").stdin(Stdio::piped()).spawn().unwrap();
    // Scripts pass the file's content to `kill`, so the file must contain nothing but the process id.
    let content = || std::fs::read_to_string(home.file("node.lock")).unwrap_or_default();
    until("the restore has the lock", content, |content| *content == format!("{}\n", restore.id()));
    let holder = format!("held by process {} (dgt backup restore): wait until that command", restore.id());
    assert_says(&home.refusal(), &holder);
    let refusal = user.fails("dgt backup create elsewhere");
    assert!(refusal.contains(&holder) && !refusal.contains("running node"), "{refusal}");

    // A released version writes only its process id into the file that a killed command has left.
    restore.kill().unwrap();
    restore.wait().unwrap();
    std::fs::write(home.file("node.lock"), "7\n").unwrap();
    let lock = std::fs::File::open(home.file("node.lock")).unwrap();
    lock.lock().unwrap();
    assert_says(&home.refusal(), "held by process 7: is the node running?");
}
