//! Helpers that run `dgt` commands as a user would in a shell.

use std::process::Command;
use std::time::UNIX_EPOCH;

use tests::binary::{self, Ran, run};
use tests::client::Client;
use tests::node::{Home, Node};
use tests::testnet::Testnet;
use tests::workspace;

/// A network whose query timeouts are long enough for a busy machine.
pub(crate) fn four_nodes() -> Testnet {
    let mut network = Testnet::create(1, 4);
    let patient = ["env", "DGT_QUERY_WAIT_MS=60000", "DGT_QUERY_TIMEOUT_MS=120000"];
    (0..4).for_each(|node| network.run_under(node, patient.map(Into::into).into()));
    network.start_all();
    network.wait_ready();
    network
}

/// A network of one node with the container `t`.
pub(crate) fn with_container(arguments: &str) -> (User, Node) {
    let home = Home::new();
    let node = home.start();
    let user = User::new(&home, node.client());
    user.container(&format!("create t {arguments}"));
    (user, node)
}

pub(crate) struct User {
    home: Home,
    url: String,
}

impl User {
    pub(crate) fn new(home: &Home, node: &Client) -> Self {
        Self { home: home.beside("user"), url: node.url().to_owned() }
    }

    /// A user whose commands are sent to `node`. All users of a network share one folder and one key.
    pub(crate) fn of(network: &Testnet, node: usize) -> Self {
        Self::new(network.home(node), network.client(node))
    }

    pub(crate) fn command(&self, script: &str) -> Command {
        let path =
            format!("{}:{}", binary::dgt().parent().unwrap().display(), std::env::var("PATH").unwrap());
        let mut shell = self.home.at_home("bash");
        shell.args(["-euo", "pipefail", "-c", script]).env("PATH", path).env("DGT_API_URL", &self.url);
        shell
    }

    pub(crate) fn run(&self, script: &str) -> Ran {
        run(&mut self.command(script))
    }

    /// Runs `dgt container ...`, which must succeed.
    pub(crate) fn container(&self, arguments: &str) -> String {
        self.run(&format!("dgt container {arguments}")).ok()
    }

    /// Runs `dgt container ...`, which must fail with an error that contains `words`.
    #[track_caller]
    pub(crate) fn refused(&self, arguments: &str, words: &str) {
        assert_says(&self.run(&format!("dgt container {arguments}")).failed(1), words);
    }

    /// Runs an SQL query and returns the first row of the result. Retries while the node's SQL file is being rebuilt.
    pub(crate) fn query(&self, sql: &str) -> String {
        tests::testnet::wait(sql, || {
            let ran = self.run(&format!("dgt query -F csv '{sql}'"));
            ran.stdout.lines().nth(1).map(str::to_owned).ok_or(ran.stderr)
        })
    }

    pub(crate) fn save(&self, name: &str, content: impl AsRef<[u8]>) {
        std::fs::write(self.home.scratch(name), content).unwrap();
    }

    pub(crate) fn save_griddb_export(&self) {
        for file in
            std::fs::read_dir(workspace::root().join("tests/vectors/griddb")).unwrap().map(Result::unwrap)
        {
            self.save(file.file_name().to_str().unwrap(), std::fs::read(file.path()).unwrap());
        }
    }
}

#[track_caller]
pub(crate) fn assert_says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is missing from {text}");
}

pub(crate) fn now_ms() -> i64 {
    UNIX_EPOCH.elapsed().unwrap().as_millis().try_into().unwrap()
}
