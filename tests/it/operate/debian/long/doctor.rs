//! The only node of a network is recovered by running only what `dgt doctor` prints.

use tests::doctor::follow;
use tests::page::Page;
use tests::user::{assert_says, assert_says_all};

use super::machine::{Machine, NODE, NODE_HOME};

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn following_doctor_brings_back_a_lost_machine_and_a_damaged_ledger() {
    let block = |name| Page::read("docs/operate/backup.md").block(name);
    let home = Machine::root_folder();
    let old = Machine::with_node(&home);
    old.root.ok(&format!("install -d -o dgt storage; mount --bind storage {NODE_HOME}/backup"));
    old.root.ok(&format!("dgt bgt set alice 100\n{}{}", block("debian-save"), block("debian-timer")));
    drop(old);

    let new = Machine::install(&home);
    let root = &new.root;
    let backup = format!("backup={}", root.ok("mount --bind -o ro storage /mnt; ls -d /mnt/*").trim());
    let answers = ["bundle=c1-1.keys", "network=network.toml", &backup, "grown=no", "ran=no"];
    let recover = |wallet: &str| {
        let first = format!("runuser -u dgt -- dgt doctor --home {NODE_HOME}");
        let advised = follow(|line| root.ok(line), &first, &answers).join("\n");
        home.forget_networks();
        assert_says(&root.ok(&format!("dgt bgt set {wallet} 1; dgt bgt show alice")), "alice 100");
        assert_says_all(&advised, &["backup restore", "dgt rollback", "systemctl enable --now dgt@c1-1"]);
        advised
    };
    assert_says(&recover("restored"), "keys import");
    let doctor = format!("runuser -u dgt -- dgt doctor --home {NODE_HOME} --answer network=network.toml");
    root.refused(&doctor, "install -m 644 network.toml");

    root.ok(&format!("systemctl stop {NODE}; truncate --size 10000 {NODE_HOME}/data/block-01.lmdb"));
    root.ok(&format!("systemctl start {NODE}"));
    new.wait_state(NODE, "failed");
    assert_says(&recover("repaired"), "doctor --set-aside ledger");
}
