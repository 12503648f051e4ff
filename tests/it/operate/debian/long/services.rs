//! The units of a node, a gateway and an HSM's agent.

use tests::page::Page;
use tests::user::{assert_says, assert_says_all};

use super::machine::{Machine, NODE, NODE_HOME};

const MODULE: &str = "/usr/lib/softhsm/libsofthsm2.so";

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn a_node_outlasts_a_crash_and_a_reboot_and_writes_only_where_it_may() {
    let machine = Machine::with_node(&Machine::root_folder());
    let root = &machine.root;
    root.ok("dgt bgt set alice 100");
    machine.crash(NODE);
    machine.wait_ready();
    // Queries run in a second process, which has a sandbox of its own inside the unit's.
    root.ok("dgt container create notes 'id LONG PRIMARY KEY'; dgt container put notes id=41");
    root.wait_for("dgt query 'SELECT id + 1 FROM notes'", "42");

    root.ok("install -d -o dgt /mnt/backups/c1-1 /etc/dgt
             echo DGT_LOG_AUDIT=/mnt/backups/c1-1/audit > /etc/dgt/c1-1.env
             systemctl restart dgt@c1-1");
    machine.wait_state(NODE, "failed");
    machine.wait_logged(NODE, "Read-only file system");
    machine.edit("dgt@c1-1.service", &Page::read("docs/operate/node.md").block("other-disk"));
    machine.reboot();
    machine.wait_ready();
    assert_says(&root.ok("test -d /mnt/backups/c1-1/audit; dgt bgt show alice"), "alice 100");

    root.ok("systemctl enable --now dgt-backup@c1-1.timer; apt-get remove --yes dgt");
    for unit in [NODE, "dgt-backup@c1-1.timer"] {
        assert_eq!(machine.property(unit, "ActiveState"), "inactive", "{unit}");
    }
    // Only a graceful stop removes the lock.
    root.ok(&format!("cd {NODE_HOME}/data; test -f merkle-01.lmdb; test ! -e node.lock"));
}

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn a_gateway_serves_after_a_crash_and_a_reboot_and_cannot_see_the_nodes_folder() {
    const GATEWAY: &str = "dgt-gateway@shop";
    let machine = Machine::with_node(&Machine::root_folder());
    let root = &machine.root;
    let [init, enable] = Page::read("docs/operate/node.md").commands("gateway");
    root.ok(&format!("{init} > token\n{enable}"));
    let key = root.ok("cat /etc/dgt-gateway/shop/app.pub");
    let serves = || {
        let curl = r#"curl -fsS -H "Authorization: Bearer $(cat token)" http://127.0.0.1:8090"#;
        root.wait_for(&format!("{curl}/readyz; {curl}/me"), key.trim());
    };
    serves();
    machine.crash(GATEWAY);
    serves();
    machine.reboot();
    serves();

    // These commands run in the unit's sandbox, and the files' permissions alone would allow all of them.
    let checks = [
        format!("test ! -e {NODE_HOME}"),
        "sh -c '! touch /etc/dgt-gateway/shop/new'".to_owned(),
        "touch /var/log/dgt-gateway/shop/audit.log".to_owned(),
    ];
    let settings = format!("[Service]\nExecStartPre={}\n", checks.join("\nExecStartPre="));
    machine.edit("dgt-gateway@shop.service", &settings);
    root.ok("chmod 755 /var/lib/dgt; systemctl restart dgt-gateway@shop; test -f /var/log/dgt-gateway/shop/audit.log");
    root.ok("apt-get remove --yes dgt");
    assert_eq!(machine.property(GATEWAY, "ActiveState"), "inactive");
}

#[test]
#[ignore = "needs Docker, root and Debian 12"]
fn a_node_votes_through_the_hsms_unit_which_never_repeats_a_wrong_pin() {
    const AGENT: &str = "dgt-hsm@vote-1";
    let machine = Machine::with_node(&Machine::root_folder());
    let root = &machine.root;
    let [_build, install, pin, settings, enable] = Page::read("docs/operate/hsm.md").commands("service");
    root.ok(&format!(
        "echo y | {install}
         echo test-pin > pin
         {pin}
         {}
         install -d -o dgt-hsm /var/lib/test-hsm
         echo 'directories.tokendir = /var/lib/test-hsm' > /etc/dgt-hsm/softhsm2.conf
         export SOFTHSM2_CONF=/etc/dgt-hsm/softhsm2.conf
         echo SOFTHSM2_CONF=$SOFTHSM2_CONF >> /etc/dgt-hsm/hsm.env
         runuser -u dgt-hsm -- softhsm2-util --init-token --free --label dgt --pin test-pin --so-pin test-so-pin
         runuser -u dgt-hsm -- pkcs11-tool --module {MODULE} --token-label dgt --login --pin test-pin \
           --keypairgen --key-type EC:edwards25519 --label vote-1
         {enable}",
        settings.replace("/path/to/library.so", MODULE)
    ));
    root.wait_for("test -S /run/dgt-hsm/vote-1/socket", "");
    machine.dgt("keygen vote-1 --key-dir /var/lib/dgt --agent /run/dgt-hsm/vote-1/socket");
    machine.dgt("rotate --to /var/lib/dgt/vote-1.priv");
    let vote_key = root.ok(&format!("cat {NODE_HOME}/keys/vote.priv"));
    assert_says_all(&vote_key, &["agent ", "/run/dgt-hsm/vote-1/socket"]);
    root.fails("runuser -u dgt -- cat /etc/dgt-hsm/pin");

    let commits = |wallet: &str| {
        machine.wait_ready();
        root.wait_for(&format!("dgt bgt show {wallet} || dgt bgt set {wallet} 1"), &format!("{wallet} 1"));
    };
    commits("rotated");
    machine.crash(AGENT);
    commits("crashed");
    machine.reboot();
    commits("rebooted");

    root.ok("echo wrong-pin > /etc/dgt-hsm/pin; systemctl restart dgt-hsm@vote-1");
    machine.wait_state(AGENT, "failed");
    assert_eq!(["ExecMainStatus", "NRestarts"].map(|name| machine.property(AGENT, name)), ["78", "0"]);
    root.ok("echo test-pin > /etc/dgt-hsm/pin; systemctl start dgt-hsm@vote-1");
    commits("corrected");
}
