//! A Debian machine whose first process is systemd.
//!
//! The machine is a Docker container without a network. It has its own root file system, and can change only its own
//! control group, so its systemd neither sees nor controls the services of the host.

use std::ffi::OsString;
use std::os::unix::fs::MetadataExt as _;
use std::process::Command;

use tests::binary::run;
use tests::docker::{Project, docker, require_docker, try_docker};
use tests::node::{self, Home};
use tests::page::Page;
use tests::user::User;
use tests::wait::until;
use tests::{tools, workspace};

use crate::operate::debian::package::packages;

pub(super) const NODE: &str = "dgt@c1-1";
pub(super) const NODE_HOME: &str = "/var/lib/dgt/c1-1";

/// Docker mounts the container's control group read-only, at a place that depends on the version of control groups.
/// Outside a container, systemd itself shares the mounts with the services.
const BOOT: &str =
    "mount -o remount,bind,rw /sys/fs/cgroup/systemd || mount -o remount,bind,rw /sys/fs/cgroup
    mount --make-rshared /
    exec /lib/systemd/systemd --unit=multi-user.target";

pub(super) struct Machine {
    /// Its shell starts in `/root`, which is the test's folder and so outlasts the machine.
    pub(super) root: User,
    /// Removes the container, which has this project's name and label.
    project: Project,
}

impl Machine {
    /// Builds the packages into a folder that can serve as `/root` of several machines.
    pub(super) fn root_folder() -> Home {
        let home = Home::new();
        let user = home.user().with("PACKAGES", packages(&home));
        user.ok(r#"[ "$PACKAGES" -ef . ] || cp "$PACKAGES"/*.deb ."#);
        home
    }

    /// Boots a new machine, and installs the package `dgt`.
    pub(super) fn install(home: &Home) -> Self {
        tools::require_root();
        require_docker();
        let project = Project::new(&node::folder(), "unused");
        let name = project.name();
        let mut create = Command::new("docker");
        create.args(["run", "--detach", "--name", name, "--network=none", "--cgroupns=private"]);
        // The units' sandboxes consist of mounts, which Docker forbids by default.
        create.args(["--cap-add=SYS_ADMIN", "--security-opt=apparmor=unconfined"]);
        create.args(["--tmpfs=/run", "--env=container=docker", "--stop-signal=SIGRTMIN+3"]);
        create.arg(format!("--label=com.docker.compose.project={name}"));
        create.arg(format!("--volume={}:/root", home.scratch("").display()));
        run(create.args([&image(), "sh", "-ec", BOOT])).ok();

        let enter = ["docker", "exec", "--workdir=/root", name].map(OsString::from);
        let machine = Self { root: home.user().under(enter.into()), project };
        machine.wait_booted();
        let [_build, install, ..] = node_commands();
        machine.root.ok(&install);
        machine
    }

    /// Like [`Machine::install`], and then starts the node `c1-1` as the manual does.
    pub(super) fn with_node(home: &Home) -> Self {
        let machine = Self::install(home);
        let [_build, _install, set_up @ .., _follow_log] = node_commands();
        machine.root.ok(&set_up.join("\n"));
        machine.wait_ready();
        machine
    }

    pub(super) fn reboot(&self) {
        docker(&["restart", "--time=120", self.project.name()]);
        self.wait_booted();
    }

    fn wait_booted(&self) {
        self.wait_state("multi-user.target", "active");
    }

    pub(super) fn wait_ready(&self) {
        self.root.wait_for(&format!("dgt healthcheck --home {NODE_HOME}"), "");
    }

    /// Runs `dgt` as the node's user, on the node's folder.
    #[track_caller]
    pub(super) fn dgt(&self, words: &str) -> String {
        self.root.ok(&format!("runuser -u dgt -- env DGT_HOME={NODE_HOME} dgt {words}"))
    }

    pub(super) fn property(&self, unit: &str, name: &str) -> String {
        self.root.run(&format!("systemctl show --property {name} --value {unit}")).stdout.trim().to_owned()
    }

    #[track_caller]
    pub(super) fn wait_state(&self, unit: &str, state: &str) {
        until(&format!("{unit} is {state}"), || self.property(unit, "ActiveState"), |found| found == state);
    }

    /// Waits until the unit's output contains these words.
    pub(super) fn wait_logged(&self, unit: &str, words: &str) {
        self.root.wait_for(&format!("journalctl --unit {unit} --output cat"), words);
    }

    /// Does what `systemctl edit` does.
    pub(super) fn edit(&self, unit: &str, text: &str) {
        self.root.save("override.conf", text);
        self.root.ok(&format!(
            "install -D -m 644 -t /etc/systemd/system/{unit}.d override.conf; systemctl daemon-reload"
        ));
    }

    /// Kills the unit's process, and waits until systemd has started another one.
    pub(super) fn crash(&self, unit: &str) {
        let killed = self.property(unit, "MainPID");
        self.root.ok(&format!("systemctl kill --signal KILL {unit}"));
        let is_new = |process: &String| !["", "0", &killed].contains(&process.as_str());
        until(&format!("{unit} is restarted"), || self.property(unit, "MainPID"), is_new);
    }
}

impl Drop for Machine {
    #[allow(clippy::print_stderr, reason = "the journal explains a failed test")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("{}", self.root.run("journalctl --lines 60").stdout);
        }
    }
}

fn node_commands() -> [String; 6] {
    Page::read("docs/operate/node.md").commands("debian")
}

/// Imports the file system that `.ci/setup` has made, unless Docker already has it.
fn image() -> String {
    let archive = tools::installed("debian-12.tar");
    let tag = format!("dgt-test-debian-12:{}", archive.metadata().unwrap().mtime());
    let _lock = workspace::lock("debian-12");
    if try_docker(&["image", "inspect", &tag]).code != Some(0) {
        docker(&["import", &archive.display().to_string(), &tag]);
    }
    tag
}
