//! The real agents: OpenSSH's, and `dgt-hsm` with SoftHSM.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tests::binary;
use tests::node::Home;
use tests::user::User;
use tests::wait::wait;
use tests::{tools, workspace};

pub(super) const MODULE: &str = "/usr/lib/softhsm/libsofthsm2.so";
pub(super) const TEST_PIN: &str = "test-pin";

/// The folder that has `dgt-hsm`. Cargo builds it for the tests of the whole workspace.
pub(super) fn programs() -> PathBuf {
    let folders = [binary::dgt().parent().unwrap().to_owned(), workspace::profile_dir()];
    let found = folders.into_iter().find(|folder| folder.join("dgt-hsm").exists());
    found.expect("this test needs dgt-hsm: run it with `.ci/test`, or after `cargo build -p dgt-hsm`")
}

pub(super) fn with_dgt_hsm(user: User) -> User {
    // That folder may have another `dgt` than the one under test.
    user.with_programs(programs()).using(binary::dgt())
}

/// An agent's process. Dropping it is `kill -9`.
pub(super) struct Agent(pub(super) Child);

impl Agent {
    /// Waits until the agent answers.
    pub(super) fn start(command: &mut Command, socket: &Path) -> Self {
        let mut agent = Self(command.stdout(Stdio::null()).spawn().unwrap());
        wait("the agent answers", || {
            assert_eq!(agent.0.try_wait().unwrap(), None, "{command:?}");
            let patience = Duration::from_secs(5);
            let stream = agent::open(socket, patience);
            let keys = stream.and_then(|it| agent::exchange(&it, agent::AgentRequest::List, patience));
            keys.map_err(|error| error.to_string())
        });
        agent
    }

    pub(super) fn of_openssh(socket: &Path) -> Self {
        tools::require("ssh-agent");
        Self::start(Command::new("ssh-agent").args(["-D", "-a"]).arg(socket), socket)
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Makes a test key with the comment `name`, and gives it to OpenSSH's agent.
pub(super) fn ssh_add(home: &Home, socket: &Path, scheme: &str, name: &str) {
    let user = home.user().with("SSH_AUTH_SOCK", socket);
    user.ok(&format!("ssh-keygen -q -t {scheme} -N '' -C {name} -f {name}; ssh-add {name}"));
}

/// A token of SoftHSM, in the test's folder. It has the label `dgt`, and its PIN is in the file `pin`.
pub(super) struct SoftHsm {
    pub(super) user: User,
}

impl SoftHsm {
    pub(super) fn with_keys(home: &Home, labels: &[&str]) -> Self {
        ["softhsm2-util", "pkcs11-tool"].into_iter().for_each(tools::require);
        let hsm = Self { user: with_dgt_hsm(home.user()).with("SOFTHSM2_CONF", "softhsm2.conf") };
        hsm.user.ok(&format!(
            "mkdir tokens
            echo 'directories.tokendir = tokens' > softhsm2.conf
            echo {TEST_PIN} > pin
            softhsm2-util --init-token --free --label dgt --pin {TEST_PIN} --so-pin test-so-pin"
        ));
        for label in labels {
            hsm.pkcs11_tool(&format!("--keypairgen --key-type EC:edwards25519 --label {label}"));
        }
        hsm
    }

    pub(super) fn pkcs11_tool(&self, line: &str) {
        let token = format!("--module {MODULE} --token-label dgt --login --pin {TEST_PIN}");
        self.user.ok(&format!("pkcs11-tool {token} {line}"));
    }

    /// Runs `dgt-hsm` for one key, with the socket `LABEL.sock`.
    pub(super) fn serve(&self, label: &str) -> Agent {
        let line = dgt_hsm(&format!("--token dgt --key {label} --socket {label}.sock"));
        Agent::start(
            self.user.command(&line).stderr(Stdio::null()),
            &self.user.file(&format!("{label}.sock")),
        )
    }

    /// Also writes `LABEL.priv` and `LABEL.pub`.
    pub(super) fn serve_with_files(&self, label: &str) -> Agent {
        let agent = self.serve(label);
        self.user.ok(&format!("dgt keygen {label} --key-dir . --agent {label}.sock"));
        agent
    }
}

pub(super) fn dgt_hsm(words: &str) -> String {
    format!("dgt-hsm --module {MODULE} --pin-file pin {words}")
}

pub(super) fn read(path: impl AsRef<Path>) -> String {
    std::fs::read_to_string(path).unwrap().trim().to_owned()
}
