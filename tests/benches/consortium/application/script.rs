//! The callers in Python and JavaScript. A script gets its task as JSON, and answers each line of its input with the
//! latencies of the calls that have ended since the previous line.

use std::io::{BufRead as _, BufReader, Write as _};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};

use ledger_types::{NetworkId, PrivateKey};
use serde_json::json;
use tests::{tools, workspace};

use super::{Application, Options, Running, name_of};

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
    pub(super) fn start(
        mut command: Command,
        of: &Application,
        urls: &[&str],
        id: NetworkId,
        payer: &PrivateKey,
    ) -> Self {
        let secret: String = payer.secret_bytes().iter().map(|byte| format!("{byte:02x}")).collect();
        let task = json!({
            "urls": urls,
            "network_id": id.to_string(),
            "callers": of.callers,
            "arrivals": of.arrivals,
            "pause_ms": of.pause_ms,
            "work": name_of(&of.work),
            "simulates": of.options == Options::Defaults,
            "secret": secret,
            "public": payer.public_key().to_string(),
        });
        command.arg(task.to_string()).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut process = command.spawn().unwrap_or_else(|error| panic!("{command:?}: {error}"));
        let answers = BufReader::new(process.stdout.take().expect("invariant: the output is piped"));
        let mut script = Self { process, answers };
        // The script reads its input only after the callers have created their rows.
        script.take_latencies();
        script
    }
}

impl Running for Script {
    fn take_latencies(&mut self) -> Vec<f64> {
        let (mut input, mut line) = (self.process.stdin.as_ref(), String::new());
        let asked = input.as_mut().expect("invariant: the input is piped").write_all(b"\n");
        asked.and_then(|()| self.answers.read_line(&mut line)).expect("asking the script");
        serde_json::from_str(&line).expect("a call has failed")
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        // The script ends with its input, which this closes.
        let _ = self.process.wait();
    }
}
