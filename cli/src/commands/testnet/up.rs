//! `dgt testnet up`.

use std::fs::{File, OpenOptions};
use std::io::{Read as _, Seek as _, SeekFrom, Write};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context as _, Result, bail};
use clap::Args;
use dgt_client::api::Health;
use dgt_client::{Client, Request};

use super::departed;
use super::site::{self, Member, Selection};
use crate::ask::tell;
use crate::local::node_flags::environment;
use crate::local::ports::is_taken;
use crate::local::process;
use crate::output::{Cell, Column, List, ListStyle, Row};
use crate::recovery::merged_load::refuse_merged_load;
use dgt::config::{KEYS, unknown_variables};
use dgt::home::unfinished_switch;

const COLUMNS: &[Column] = &[
    Column { key: "node", heading: "NODE" },
    Column { key: "pid", heading: "PID" },
    Column { key: "url", heading: "URL" },
    Column { key: "state", heading: "STATE" },
];

/// Timeout of a readiness check.
const PROBE: Duration = Duration::from_secs(2);
/// Limits on the log excerpt that is shown when a node does not come up.
const TAIL_BYTES: u64 = 8 << 10;
const TAIL_LINES: usize = 12;

#[derive(Debug, Args)]
pub(crate) struct Up {
    #[command(flatten)]
    selection: Selection,
    /// Seconds to wait for the nodes. With --only, the nodes just have to respond; they need not reach a quorum.
    #[arg(long, default_value_t = 60, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..=3600))]
    timeout: u64,
    #[command(flatten)]
    style: ListStyle,
}

/// A node that is starting or already running.
struct Starting {
    member: Member,
    /// The process, if this command started it.
    child: Option<Child>,
    /// Why the node is not ready yet; `None` once it is.
    missing: Option<String>,
}

impl Up {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let mut members = self.selection.members()?;
        // Such nodes would never be ready, or would even continue the old network.
        let departed = if self.selection.is_whole() { departed::find(&members) } else { Vec::new() };
        for node in &departed {
            tell(format_args!(
                "note: {node} is left out, because the network has continued without that node"
            ));
        }
        members.retain(|member| !departed.contains(&member.validator));
        for member in members.iter().filter(|member| member.process().is_none()) {
            unfinished_switch::check(&member.home)?;
            refuse_merged_load(&member.home)?;
            site::mark(&member.home)?;
        }
        check_ports(&members)?;
        let probed = if self.selection.is_whole() { "/readyz" } else { "/healthz" };
        let mut nodes = Vec::new();
        for member in members {
            let child = match member.process() {
                Some(_) => None,
                None => Some(start(&member)?),
            };
            nodes.push(Starting { member, child, missing: Some("not checked yet".to_owned()) });
        }
        let deadline = Instant::now() + Duration::from_secs(self.timeout);
        process::wait_until(deadline, || {
            // Poll every node in each round, so that the reasons in the final report are up to date.
            nodes.iter_mut().for_each(|node| node.look(probed));
            Ok(nodes.iter_mut().all(|node| node.missing.is_none() || node.has_ended()))
        })?;
        List::new(out, self.style.format, COLUMNS)
            .print_all(&nodes.iter().map(Starting::row).collect::<Vec<_>>())?;
        let reports: Vec<String> = nodes.iter().filter_map(Starting::report).collect();
        match reports.as_slice() {
            [] => Ok(()),
            reports => bail!("{} of {} nodes are not up\n{}", reports.len(), nodes.len(), reports.join("\n")),
        }
    }
}

/// Fails if a required port is in use. This is checked up front, so that either all nodes start or none does.
fn check_ports(members: &[Member]) -> Result<()> {
    let stopped = members.iter().filter(|member| member.process().is_none());
    let taken: Vec<String> = stopped
        .flat_map(|member| member.listens.iter().map(move |address| (member.validator, address)))
        .filter_map(|(node, address)| {
            Some(format!("{node} needs {address}, which is in use by {}", is_taken(*address)?))
        })
        .collect();
    match taken.is_empty() {
        true => Ok(()),
        false => bail!("no node was started, because some required ports are in use\n{}", taken.join("\n")),
    }
}

impl Starting {
    /// Checks the node again, unless it is already known to be ready.
    fn look(&mut self, probed: &str) {
        if self.missing.is_none() {
            return;
        }
        self.missing = match &mut self.child {
            Some(child) => match child.try_wait() {
                Ok(Some(status)) => Some(format!("the process ended: {status}")),
                _ => self.probe(probed),
            },
            None => self.probe(probed),
        };
    }

    fn probe(&self, path: &str) -> Option<String> {
        // Check first that the node holds its lock, because another program could be responding on the node's port.
        if self.member.process().is_none() {
            return Some("the node has not locked its keys yet".to_owned());
        }
        let error =
            self.member.admin().probe(PROBE, |node| node.call::<Health>(&Request::get(path))).err()?;
        // Do not wait for a node that has left the committee, since it may never be ready again.
        let status = self.member.connection().probe(PROBE, Client::status);
        (!status.is_ok_and(|status| status.node.leaving.is_some())).then(|| format!("{error:#}"))
    }

    fn has_ended(&mut self) -> bool {
        self.child.as_mut().is_some_and(|child| matches!(child.try_wait(), Ok(Some(_))))
    }

    fn row(&self) -> Row {
        let pid = self.member.process().map(|pid| pid.as_raw_nonzero().to_string());
        let state = match (&self.missing, &self.child) {
            (Some(_), _) => "not up",
            (None, Some(_)) => "started",
            (None, None) => "was up",
        };
        let texts = [
            self.member.validator.to_string(),
            pid.unwrap_or_default(),
            self.member.url.clone(),
            state.to_owned(),
        ];
        texts.map(Cell::Text).to_vec()
    }

    /// For a node that is not up, returns the reason and the last lines of its log.
    fn report(&self) -> Option<String> {
        let reason = self.missing.as_ref()?;
        let log = self.member.log_file();
        Some(format!("{}: {reason}\n  {}:\n{}", self.member.validator, log.display(), tail(&log)))
    }
}

/// The last lines of a file; empty if it cannot be read.
fn tail(path: &Path) -> String {
    let read = || -> std::io::Result<Vec<u8>> {
        let mut file = std::fs::File::open(path)?;
        let start = file.metadata()?.len().saturating_sub(TAIL_BYTES);
        file.seek(SeekFrom::Start(start))?;
        let mut bytes = Vec::new();
        file.take(TAIL_BYTES).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let text = String::from_utf8_lossy(&read().unwrap_or_default()).into_owned();
    let lines: Vec<&str> = text.lines().collect();
    let last = lines.len().saturating_sub(TAIL_LINES);
    lines.iter().skip(last).map(|line| format!("    {line}")).collect::<Vec<_>>().join("\n")
}

/// Starts a node that keeps running after this command exits and the terminal is closed.
fn start(member: &Member) -> Result<Child> {
    use std::os::unix::process::CommandExt as _;

    let path = member.log_file();
    let log = || -> Result<File> {
        let open = OpenOptions::new().create(true).append(true).mode(0o600).open(&path);
        open.with_context(|| format!("opening {}", path.display()))
    };
    let program = process::own_program().context("finding the path of dgt")?;
    let mut command = Command::new(&program);
    command.arg("start").arg("--home").arg(member.home.path());
    command.current_dir(member.home.path());
    // Pass on only the logging settings from the environment. Any other setting would override each node's own settings
    // file, and a misspelt one would stop a node to which it does not even apply.
    for key in KEYS.iter().filter(|key| !key.name.starts_with("log.")) {
        command.env_remove(key.variable());
    }
    for variable in unknown_variables(environment()) {
        command.env_remove(variable);
    }
    command.env_remove("DGT_CONFIG").env_remove("DGT_HOME");
    command.stdin(Stdio::null()).stdout(log()?).stderr(log()?).process_group(0);
    command.spawn().with_context(|| format!("starting {}", program.display()))
}
