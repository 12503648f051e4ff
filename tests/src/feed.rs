//! Starts and controls a `dgt feed` process.

use std::process::{Child, Command};

use rustix::process::{Pid, Signal, kill_process};
use tempfile::NamedTempFile;

use crate::node::Home;
use crate::testnet::wait;

/// Builds a `dgt feed` command that mirrors the ledger into `database`. The node folder `home` identifies the network.
pub fn feed_command(home: &Home, sources: &str, database: &str) -> Command {
    let mut command = home.command();
    command.args(["feed", database, "--from", sources, "--home"]).arg(home.path());
    command
}

/// A `dgt feed` process. Dropping it kills the process with SIGKILL.
pub struct Feed {
    process: Child,
    log: NamedTempFile,
}

impl Feed {
    /// Starts a feed and waits until it has connected to its database.
    pub fn start(command: &mut Command) -> Self {
        let log = NamedTempFile::new().expect("creating a temporary file");
        let output = || log.as_file().try_clone().expect("duplicating the log file's descriptor");
        let process = command.stdout(output()).stderr(output()).spawn().expect("starting dgt feed");
        let mut feed = Self { process, log };
        feed.await_output("database   ");
        feed
    }

    pub fn pid(&self) -> i32 {
        self.process.id().cast_signed()
    }

    /// Standard output and standard error so far.
    pub fn output(&self) -> String {
        std::fs::read_to_string(&self.log).expect("cannot read the feed's output")
    }

    pub fn await_output(&mut self, words: &str) {
        wait(&format!("the feed prints {words}"), || {
            self.assert_running();
            let output = self.output();
            output.contains(words).then_some(()).ok_or(output)
        });
    }

    pub fn assert_running(&mut self) {
        assert_eq!(self.process.try_wait().expect("the feed's status"), None);
    }

    /// Stops the feed with SIGTERM, asserts exit code 0 and returns its output.
    pub fn stop(mut self) -> String {
        kill_process(Pid::from_child(&self.process), Signal::TERM).expect("signalling the feed");
        assert_eq!(self.process.wait().expect("waiting for the feed").code(), Some(0));
        self.output()
    }
}

impl Drop for Feed {
    #[allow(clippy::print_stderr, reason = "the output helps to diagnose a failed test")]
    fn drop(&mut self) {
        // The process may have ended already.
        let _ = self.process.kill().and_then(|()| self.process.wait());
        if std::thread::panicking() {
            eprintln!("dgt feed printed:\n{}", self.output());
        }
    }
}
