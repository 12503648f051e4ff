//! The callers in Python and JavaScript. A script gets its task as JSON, and answers each line of its input with the
//! number of its calls.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use ledger_types::PrivateKey;
use serde_json::json;
use tests::{tools, workspace};

use super::{Application, Running, name_of};

const SCRIPTS: &str = "tests/benches/consortium/application";

pub(super) struct Script {
    process: Child,
    answers: BufReader<ChildStdout>,
}

pub(super) fn python(checkout: &Path) -> Command {
    let mut command = Command::new(tools::installed("python-client/bin/python"));
    command.arg(workspace::root().join(SCRIPTS).join("callers.py"));
    command.env("PYTHONPATH", checkout.join("api/python/src"));
    command
}

pub(super) fn node(checkout: &Path) -> Command {
    let mut command = Command::new("node");
    command.arg(workspace::root().join(SCRIPTS).join("callers.mjs"));
    command.env("LIBRARY", checkout.join("api/javascript/src/index.js"));
    command
}

impl Script {
    pub(super) fn start(mut command: Command, of: &Application, urls: &[&str], payer: &PrivateKey) -> Self {
        let secret: String = payer.secret_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        let task = json!({
            "urls": urls,
            "callers": of.callers,
            "work": name_of(&of.work),
            "simulates": of.simulate_each,
            "secret": secret,
            "public": payer.public_key().to_string(),
        });
        command.arg(task.to_string()).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let answers = BufReader::new(process.stdout.take().expect("invariant: the output is piped"));
        Self { process, answers }
    }
}

impl Running for Script {
    fn calls(&mut self) -> u64 {
        let (mut input, mut line) = (self.process.stdin.as_ref(), String::new());
        let asked = input.as_mut().expect("invariant: the input is piped").write_all(b"\n");
        asked.and_then(|()| self.answers.read_line(&mut line)).expect("asking the script");
        line.trim().parse().expect("a call has failed")
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        // The script ends with its input, which this closes.
        let _ = self.process.wait();
    }
}
