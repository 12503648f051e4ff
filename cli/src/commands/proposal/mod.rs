//! `dgt proposal`: proposes new values for the network's settings and votes on them, like `sawset proposal`.

mod list;

use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand, ValueEnum};

use crate::connection::client::UrlFlag;
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::ListStyle;
use crate::proposals::{VoteChecks, Voting, repeated_proposal, repeated_vote};
use crate::reading::open_proposals;

#[derive(Debug, Args)]
pub(super) struct Proposal {
    #[command(flatten)]
    url: UrlFlag,
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Propose new values for settings and vote to accept them. Either all proposals are created or none is.
    Create {
        /// The new settings. `dgt settings list` shows the keys.
        #[arg(required = true, value_name = "KEY=VALUE", value_parser = key_and_value)]
        settings: Vec<(String, String)>,
        #[command(flatten)]
        how: Voting,
        #[command(flatten)]
        checks: VoteChecks,
    },
    /// List the open proposals, with the keys that made them and voted on them.
    List {
        /// List only proposals for settings with this prefix.
        #[arg(long, default_value = "", value_name = "PREFIX")]
        filter: String,
        #[command(flatten)]
        home: HomeFlag,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show an open proposal, with the notes and warnings that voting for it would print. For a contract, also show
    /// what changes, and the hash of the module.
    Show {
        /// The proposal's id, or a prefix of it.
        proposal_id: String,
        #[command(flatten)]
        home: HomeFlag,
    },
    /// Vote on a proposal. From dgt.protocol 3 on, this also changes an earlier vote.
    Vote {
        /// The proposal's id, or a prefix of it.
        proposal_id: String,
        /// Your vote.
        vote: Answer,
        #[command(flatten)]
        how: Voting,
        #[command(flatten)]
        checks: VoteChecks,
    },
    /// Withdraw a proposal that you made. Needs dgt.protocol 3.
    Withdraw {
        /// The proposal's id, or a prefix of it.
        proposal_id: String,
        #[command(flatten)]
        how: Voting,
    },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Answer {
    Accept,
    Reject,
}

fn key_and_value(text: &str) -> Result<(String, String), String> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err("expected KEY=VALUE".to_owned()),
    }
}

impl Proposal {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        self.execute(out).map(Report::step_only)
    }

    fn execute(self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        match self.command {
            Command::Create { settings, how, checks } => {
                if let Some(report) = repeated_proposal(out, connection, &settings, &how)? {
                    return Ok(report);
                }
                checks.check_new(out, connection, &settings)?;
                how.create(out, connection, &settings)
            }
            Command::List { filter, home, style } => {
                list::run(out, &self.url.or(home), &filter, style).map(Report::from)
            }
            Command::Show { proposal_id, home } => {
                list::show(out, &self.url.or(home), &proposal_id).map(Report::from)
            }
            Command::Vote { proposal_id, vote, how, checks } => {
                let proposal = open_proposals::find(connection, &proposal_id)?;
                if vote == Answer::Accept {
                    if let Some(report) = repeated_vote(out, connection, &proposal, &how)? {
                        return Ok(report);
                    }
                    checks.check_open(out, connection, &proposal)?;
                }
                how.vote(out, connection, &proposal, vote == Answer::Accept)
            }
            Command::Withdraw { proposal_id, how } => {
                how.withdraw(out, connection, &open_proposals::find(connection, &proposal_id)?)
            }
        }
    }
}
