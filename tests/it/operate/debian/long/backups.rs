//! The nightly backup's units, and the section "Debian" of docs/operate/backup.md.

use tests::doctor;
use tests::page::Page;
use tests::user::assert_says;
use tests::wait::until;

use super::machine::{Machine, NODE, NODE_HOME};

const BACKUP: &str = "dgt-backup@c1-1.service";

fn block(name: &str) -> String {
    Page::read("docs/operate/backup.md").block(name)
}

fn backups(machine: &Machine) -> Vec<String> {
    machine.root.ok(&format!("ls {NODE_HOME}/backup")).lines().map(str::to_owned).collect()
}

/// Waits until the service has succeeded, and the folder contains this many backups.
#[track_caller]
fn wait_backups(machine: &Machine, count: usize) {
    until("the backup has begun", || backups(machine), |names| names.len() == count);
    machine.wait_state(BACKUP, "inactive");
    assert_eq!(machine.property(BACKUP, "Result"), "success");
    assert_eq!(backups(machine).len(), count);
}

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn a_backup_that_restarts_with_a_failing_node_waits_and_leaves_the_folder_unlocked() {
    let machine = Machine::with_node(&Machine::root_folder());
    let root = &machine.root;
    // The backup's process is held back, as if the ledger were large. Only its first run is affected.
    machine
        .edit(BACKUP, "[Service]\nExecStartPre=sh -c '[ -e paused ] || { touch paused; sleep infinity; }'\n");
    root.ok(&format!("systemctl start --no-block {BACKUP}"));
    root.wait_for(&format!("test -e {NODE_HOME}/paused"), "");

    root.ok("mkdir /etc/dgt
             echo DGT_API_TLS_CERTIFICATE=/etc/dgt/missing.pem > /etc/dgt/c1-1.env
             systemctl restart dgt@c1-1");
    machine.wait_state(NODE, "failed");
    let log = || root.ok(&format!("journalctl --unit {BACKUP} --output cat"));
    until("the backup's second run", log, |log| log.contains("waiting up to") || log.contains(": created"));
    assert_eq!(backups(&machine), [""; 0], "the backup has read the stopped node's folder");
    root.ok(&format!("test ! -e {NODE_HOME}/data/node.lock"));

    root.ok("rm /etc/dgt/c1-1.env; systemctl start dgt@c1-1");
    machine.wait_ready();
    wait_backups(&machine, 1);

    root.ok("systemctl stop dgt@c1-1");
    root.refused(&format!("systemctl start {BACKUP}"), "dependency");
    assert_eq!(machine.property(NODE, "ActiveState"), "inactive");
}

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn the_timer_makes_up_for_a_missed_night_while_the_node_starts() {
    const TIMER: &str = "dgt-backup@c1-1.timer";
    let machine = Machine::with_node(&Machine::root_folder());
    machine.dgt("operator add nightly --role backup > token");
    machine.edit(TIMER, "[Timer]\nRandomizedDelaySec=0\n");
    machine.root.ok(&format!(
        "mkdir /etc/dgt; echo DGT_TOKEN=$(cat token) > /etc/dgt/c1-1.backup.env
         systemctl enable {TIMER}
         mkdir -p /var/lib/systemd/timers; touch --date '2 days ago' /var/lib/systemd/timers/stamp-{TIMER}"
    ));
    machine.reboot();
    machine.wait_ready();
    wait_backups(&machine, 1);
}

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn the_timers_backup_restores_the_node_on_a_new_machine_and_replaces_damaged_files() {
    let home = Machine::root_folder();
    let old = Machine::with_node(&home);
    old.root.ok(&block("debian-save"));
    old.root.ok(&format!("install -d -o dgt storage; mount --bind storage {NODE_HOME}/backup"));
    old.root.ok(&block("debian-timer"));
    old.root.ok("dgt bgt set alice 100");
    // The backups are named by the second.
    let first = backups(&old).remove(0);
    until("the next second", || old.root.ok("date -u +%Y%m%dT%H%M%S"), |now| now.trim() != first);
    old.root.ok(&format!("systemctl start {BACKUP}"));
    old.wait_logged(BACKUP, "later blocks are in runs");
    let newest = backups(&old).pop().unwrap();
    let verify = block("debian-verify").replace("SET", &format!("{NODE_HOME}/backup/{newest}"));
    assert_says(&old.root.ok(&verify), "complete and unchanged");
    drop(old);

    let new = Machine::install(&home);
    let root = &new.root;
    let follow = |name: &str| block(name).replace("SET", &format!("/mnt/{newest}"));
    let is_back = |wallet: &str| {
        let advised =
            doctor::follow(|line| root.ok(line), block("debian-only-node").trim(), &["grown=no", "ran=no"]);
        assert_says(&advised[0], "dgt rollback");
        new.wait_ready();
        home.forget_networks();
        assert_says(&root.ok(&format!("dgt bgt set {wallet} 1; dgt bgt show alice")), "alice 100");
    };
    root.ok("mount --bind -o ro storage /mnt");
    root.ok(&follow("debian-restore"));
    is_back("restored");

    root.ok(&format!("systemctl stop dgt@c1-1; truncate --size 10000 {NODE_HOME}/data/merkle-01.lmdb"));
    root.ok("systemctl start dgt@c1-1");
    new.wait_state(NODE, "failed");
    let replace = follow("debian-replace");
    let (restore, _start) = replace.trim_end().rsplit_once('\n').unwrap();
    root.ok(restore);
    is_back("replaced");
}
