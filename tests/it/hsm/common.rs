//! The real agents: OpenSSH's, and `dgt-hsm` with SoftHSM.

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use tests::binary::{self, run};
use tests::client::Client;
use tests::node::Home;
use tests::testnet::wait;
use tests::{tools, workspace};

pub(super) const MODULE: &str = "/usr/lib/softhsm/libsofthsm2.so";
pub(super) const TEST_PIN: &str = "test-pin";

/// The folder that has `dgt-hsm`. Cargo builds it for the tests of the whole workspace.
pub(super) fn programs() -> PathBuf {
    let folders = [binary::dgt().parent().unwrap().to_owned(), workspace::profile_dir()];
    let found = folders.into_iter().find(|folder| folder.join("dgt-hsm").exists());
    found.expect("this test needs dgt-hsm: run it with `.ci/test`, or after `cargo build -p dgt-hsm`")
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
    run(home.at_home("ssh-keygen").args(["-q", "-t", scheme, "-N", "", "-C", name, "-f", name])).ok();
    run(home.at_home("ssh-add").env("SSH_AUTH_SOCK", socket).arg(name)).ok();
}

/// A token of SoftHSM, in the test's folder. It has the label `dgt`, and its PIN is in the file `pin`.
pub(super) struct SoftHsm(Home);

impl SoftHsm {
    pub(super) fn with_keys(home: &Home, labels: &[&str]) -> Self {
        ["softhsm2-util", "pkcs11-tool"].into_iter().for_each(tools::require);
        let hsm = Self(home.beside("."));
        std::fs::create_dir(home.scratch("tokens")).unwrap();
        std::fs::write(home.scratch("softhsm2.conf"), "directories.tokendir = tokens\n").unwrap();
        std::fs::write(home.scratch("pin"), format!("{TEST_PIN}\n")).unwrap();
        let init = format!("--init-token --free --label dgt --pin {TEST_PIN} --so-pin test-so-pin");
        run(&mut hsm.tool("softhsm2-util", &init)).ok();
        for label in labels {
            hsm.pkcs11_tool(&format!("--keypairgen --key-type EC:edwards25519 --label {label}"));
        }
        hsm
    }

    pub(super) fn pkcs11_tool(&self, line: &str) {
        let line = format!("--module {MODULE} --token-label dgt --login --pin {TEST_PIN} {line}");
        run(&mut self.tool("pkcs11-tool", &line)).ok();
    }

    /// `dgt-hsm` for one key, with the socket `LABEL.sock`.
    pub(super) fn command(&self, label: &str) -> Command {
        self.dgt_hsm(&format!("--token dgt --key {label} --socket {label}.sock"))
    }

    pub(super) fn dgt_hsm(&self, line: &str) -> Command {
        self.tool(programs().join("dgt-hsm"), &format!("--module {MODULE} --pin-file pin {line}"))
    }

    pub(super) fn serve(&self, label: &str) -> Agent {
        Agent::start(self.command(label).stderr(Stdio::null()), &self.0.scratch(&format!("{label}.sock")))
    }

    /// Also writes `LABEL.priv` and `LABEL.pub`.
    pub(super) fn serve_with_files(&self, label: &str) -> Agent {
        let agent = self.serve(label);
        self.0.dgt(["keygen", label, "--key-dir", ".", "--agent", &format!("{label}.sock")]).ok();
        agent
    }

    fn tool(&self, program: impl AsRef<Path>, line: &str) -> Command {
        let mut command = self.0.at_home(program.as_ref());
        command.env("SOFTHSM2_CONF", "softhsm2.conf").args(line.split(' '));
        command
    }
}

/// Waits until `/readyz` refuses with these words.
pub(super) fn wait_refusal(node: &Client, words: &str) {
    wait(&format!("/readyz says {words:?}"), || {
        let answer = node.try_get("/readyz").unwrap();
        if answer.status == 503 && answer.text.contains(words) { Ok(()) } else { Err(answer.text) }
    });
}

/// The value of a metric without labels.
pub(super) fn metric(node: &Client, name: &str) -> f64 {
    let text = node.try_get("/metrics").unwrap().text;
    let value = text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    value.unwrap_or_else(|| panic!("no {name} in {text}")).parse().unwrap()
}

pub(super) fn read(path: impl AsRef<Path>) -> String {
    std::fs::read_to_string(path).unwrap().trim().to_owned()
}
