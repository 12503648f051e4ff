//! `dgt contract`: builds, deploys and calls contracts.

mod call;
mod deploy;
mod events;
mod module;
mod outcome;
mod payload;
mod project;
mod schema;
mod show;
mod store;
mod terms;

use std::io::Write;

use anyhow::Result;
use clap::{Args, Subcommand};

use crate::ask::{confirm_or_refuse, has_person};
use crate::connection::client::{Connection, UrlFlag};
use crate::families::{Review, contract_named};
use crate::local::local_node::HomeFlag;
use crate::outcome::Report;
use crate::output::{DocumentStyle, ListStyle};
use crate::proposals::Definition;
use crate::proposals::Voting;
use crate::writing::call_approval::Approver;

#[derive(Debug, Subcommand)]
pub(super) enum Contracts {
    #[command(flatten)]
    Project(project::Command),
    /// Store a contract's module, propose the contract, and vote to accept it. If the same contract is already
    /// proposed, vote for that proposal. An upgrade keeps the contract's state, and every part of its definition that
    /// you do not change with an option.
    Deploy(deploy::Deploy),
    /// Simulate a call of a contract, send the call if the simulation succeeds, and print its output and events.
    Call(call::Call),
    /// Print a contract's events as their blocks are committed, or append them to a file, each exactly once.
    Events(events::FollowEvents),
    /// List the contracts.
    List {
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: ListStyle,
    },
    /// Show a contract's definition, its key, the hash of its module, and its commands.
    Show {
        /// The contract's name.
        name: String,
        #[command(flatten)]
        connection: Connection,
        #[command(flatten)]
        style: DocumentStyle,
    },
    /// Propose to reject all calls of a contract, and vote to accept. The contract's state is kept.
    Pause(Switch),
    /// Propose to let a paused contract run again, and vote to accept.
    Resume(Switch),
    /// Propose to remove a contract's definition, and vote to accept. The contract's state, coins and module are
    /// kept.
    Remove(Switch),
}

#[derive(Debug, Args)]
pub(super) struct Switch {
    /// The contract's name.
    name: String,
    #[command(flatten)]
    url: UrlFlag,
    #[command(flatten)]
    how: Voting,
}

impl Contracts {
    pub(super) fn run(self, out: &mut dyn Write, approver: Approver) -> Result<Report> {
        match self {
            Self::Project(command) => project::run(command, out).map(Report::from),
            Self::Deploy(deploy) => deploy.run(out),
            Self::Call(call) => call.run(out, approver),
            Self::Events(events) => events.run(out).map(Report::from),
            Self::List { connection, style } => show::list(out, &connection, style.format).map(Report::from),
            Self::Show { name, connection, style } => {
                show::show(out, &connection, &name, style.format).map(Report::from)
            }
            Self::Pause(switch) => switch.set_paused(out, true),
            Self::Resume(switch) => switch.set_paused(out, false),
            Self::Remove(switch) => switch.remove(out),
        }
    }
}

impl Switch {
    fn set_paused(&self, out: &mut dyn Write, paused: bool) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        Definition::require_newest(connection, paused)?;
        let old = contract_named(connection, &self.name)?;
        if old.paused == paused {
            eprintln!("note: {} is {}", self.name, if paused { "already paused" } else { "not paused" });
        }
        let mut new = old.clone();
        new.paused = paused;
        Definition::contract(&self.name, Some(&old), Some(&new)).propose(out, connection, &self.how)
    }

    fn remove(&self, out: &mut dyn Write) -> Result<Report> {
        let connection = &self.url.or(HomeFlag::default());
        Definition::require_newest(connection, false)?;
        let old = contract_named(connection, &self.name)?;
        Review::of_removal(&self.name, &old).print(out)?;
        if has_person() {
            confirm_or_refuse("Vote to remove it?", "the removal was not confirmed")?;
        }
        Definition::contract(&self.name, Some(&old), None).propose(out, connection, &self.how)
    }
}
