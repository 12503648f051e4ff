//! `dgt member`.

mod admin;
mod budget;
mod change;
mod enrol;
mod init;
mod record;
mod replace_key;
mod report;
mod request;
mod service;
mod usage;
mod users;

use std::io::Write;

use anyhow::Result;
use clap::Subcommand;

use crate::outcome::Report;

#[derive(Debug, Subcommand)]
pub(super) enum Members {
    /// Create a member's admin key, a key bundle for each of its nodes, and NAME.pub for the other members.
    Init(init::MemberInit),
    /// Record a member's name and nodes on the ledger. Only these nodes receive the private values for which the
    /// member is a holder.
    Set(record::SetMember),
    /// List the members' records. Any key can record any name.
    List(record::ListMembers),
    /// Replace a member's admin key. The member keeps its users, coins, containers and vote.
    ReplaceKey(replace_key::ReplaceKey),
    /// Print a signed request to become a member's user. Send it to that member's administrator.
    Request(request::RequestEnrolment),
    /// Enrol people and programs as your member's users, from their requests or their keys. No vote is needed.
    #[command(alias = "enroll")]
    Enrol(enrol::EnrolUsers),
    /// Change the roles, the expiry or the label of your member's users.
    Change(change::ChangeUsers),
    /// Remove users of your member. They lose their rights from the next block on. The exit code is 5 if offers,
    /// holds or approvals remain open.
    Remove(change::RemoveUsers),
    /// List the users of one member, or of all.
    Users(users::ListUsers),
    /// Show what each member's batches have cost the network, or how each validator has served.
    Usage(usage::ShowUsage),
    /// List the members' budgets, or propose to change one, or to suspend a member.
    Budget(budget::Budgets),
}

impl Members {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        match self {
            Self::Init(init) => init.run(out).map(Report::from),
            Self::Set(set) => set.run(out).map(Report::from),
            Self::List(list) => list.run(out).map(Report::from),
            Self::ReplaceKey(replace) => replace.run(out),
            Self::Request(request) => request.run(out).map(Report::from),
            Self::Enrol(enrol) => enrol.run(out).map(Report::from),
            Self::Change(change) => change.run(out),
            Self::Remove(remove) => remove.run(out),
            Self::Users(users) => users.run(out).map(Report::from),
            Self::Usage(usage) => usage.run(out).map(Report::from),
            Self::Budget(budget) => budget.run(out),
        }
    }
}
