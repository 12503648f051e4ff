//! `dgt testnet status`.

use std::io::Write;
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use dgt_client::Client;
use dgt_client::api::{Abstention, VotingState};

use super::site::{Member, Selection};
use crate::output::{Cell, Column, List, ListStyle, Row};

const COLUMNS: &[Column] = &[
    Column { key: "node", heading: "NODE" },
    Column { key: "pid", heading: "PID" },
    Column { key: "url", heading: "URL" },
    Column { key: "height", heading: "HEIGHT" },
    Column { key: "view", heading: "VIEW" },
    Column { key: "role", heading: "ROLE" },
    Column { key: "duty", heading: "DUTY" },
    Column { key: "heard", heading: "HEARD/QUORUM" },
    Column { key: "state", heading: "STATE" },
];

/// The timeout for each request.
const PATIENCE: Duration = Duration::from_secs(2);

#[derive(Debug, Args)]
pub(crate) struct Status {
    #[command(flatten)]
    selection: Selection,
    #[command(flatten)]
    style: ListStyle,
}

impl Status {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let members = self.selection.members()?;
        // Query all nodes in parallel, so that the timeouts of unresponsive nodes do not add up.
        let rows = std::thread::scope(|scope| {
            let asked: Vec<_> = members.iter().map(|member| scope.spawn(|| row(member))).collect();
            asked.into_iter().filter_map(|row| row.join().ok()).collect::<Vec<_>>()
        });
        List::new(out, self.style.format, COLUMNS).print_all(&rows)
    }
}

fn row(member: &Member) -> Row {
    let pid = member.process();
    let answer = pid.and_then(|_| member.connection().probe(PATIENCE, Client::status).ok());
    let state = match (&pid, &answer) {
        (None, _) => "down",
        (Some(_), None) => "no answer",
        (Some(_), Some(_)) => "up",
    };
    let reported = answer.map(|status| {
        let node = status.node;
        let heard = format!("{}/{}", node.heard, node.quorum);
        let why_not = node.why_not_voting.filter(|_| node.duty == VotingState::Votes);
        let duty = why_not.map_or(node.duty.name(), Abstention::name).to_owned();
        [node.height.to_string(), node.view.to_string(), node.role.to_string(), duty, heard]
    });
    let pid = pid.map(|pid| pid.as_raw_nonzero().to_string()).unwrap_or_default();
    let texts = [member.validator.to_string(), pid, member.url.clone()].into_iter();
    texts.chain(reported.unwrap_or_default()).chain([state.to_owned()]).map(Cell::Text).collect()
}
