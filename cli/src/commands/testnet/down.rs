//! `dgt testnet down`.

use std::io::Write;
use std::time::{Duration, Instant};

use anyhow::{Result, bail};
use clap::Args;
use rustix::process::Signal;

use super::site::{Member, Selection};
use crate::ask::{NoDoubt, warn};
use crate::local::process::{self, Pid};
use crate::output::{Cell, Column, List, ListStyle};

const COLUMNS: &[Column] =
    &[Column { key: "node", heading: "NODE" }, Column { key: "state", heading: "STATE" }];

/// How long to wait for a killed process to exit.
const KILLED: Duration = Duration::from_secs(10);

#[derive(Debug, Args)]
pub(crate) struct Down {
    #[command(flatten)]
    selection: Selection,
    /// Seconds to wait for the nodes to stop before killing them.
    #[arg(long, default_value_t = 30, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(0..=3600))]
    timeout: u64,
    #[command(flatten)]
    style: ListStyle,
}

impl Down {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let members = self.selection.members()?;
        let running: Vec<(&Member, Pid)> =
            members.iter().filter_map(|member| Some((member, member.process()?))).collect();
        for (_, pid) in &running {
            process::send(*pid, Signal::TERM)?;
        }
        wait(&running, Duration::from_secs(self.timeout))?;
        let slow = still(&running);
        for (member, pid) in &slow {
            warn(
                NoDoubt::Recovering,
                format_args!(
                    "{} did not stop within {} s; killing process {}",
                    member.validator,
                    self.timeout,
                    pid.as_raw_nonzero()
                ),
            );
            process::send(*pid, Signal::KILL)?;
        }
        wait(&slow, KILLED)?;
        if let Some((member, pid)) = still(&slow).first() {
            bail!("{}: process {} did not exit after SIGKILL", member.validator, pid.as_raw_nonzero());
        }
        let is_among = |nodes: &[(&Member, Pid)], member: &Member| {
            nodes.iter().any(|(other, _)| other.validator == member.validator)
        };
        let row = |member: &Member| {
            let state = match (is_among(&running, member), is_among(&slow, member)) {
                (_, true) => "killed",
                (true, _) => "stopped",
                _ => "was down",
            };
            vec![Cell::Text(member.validator.to_string()), Cell::Text(state.to_owned())]
        };
        List::new(out, self.style.format, COLUMNS).print_all(&members.iter().map(row).collect::<Vec<_>>())
    }
}

/// Returns the nodes that are still running with the same PID.
fn still<'a>(nodes: &[(&'a Member, Pid)]) -> Vec<(&'a Member, Pid)> {
    nodes.iter().copied().filter(|(member, pid)| member.process() == Some(*pid)).collect()
}

fn wait(nodes: &[(&Member, Pid)], longest: Duration) -> Result<()> {
    process::wait_until(Instant::now() + longest, || Ok(still(nodes).is_empty())).map(drop)
}
