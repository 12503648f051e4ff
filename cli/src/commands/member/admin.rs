//! What the commands share with which a member changes its users.

use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use clap::Args;
use dgt_client::{Client, Enrolment, Expiry, UserError, UserPlan, check_user_label};
use ledger_types::user::{ROLES, UserRecord, check_role};
use ledger_types::{Protocol, PublicKey, Rule};
use txfamilies::user::{self, Payload, Terms, Verb};

use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::{Connection, UrlFlag};
use crate::connection::settings::require_rule;
use crate::families::unpermitted;
use crate::local::local_node::HomeFlag;
use crate::parties::admin_key::AdminKey;
use crate::parties::expiry::expiry;
use crate::parties::member_ids::id_of;
use crate::parties::names::Names;
use crate::parties::sole_control::{self, SoleApproval, SoleControl};
use crate::parties::users;
use crate::writing::commit::commit;
use crate::writing::governance;
use crate::writing::signing::require_write_protocol;
use dgt::home::signing_key::SigningKey;

/// So many changes fit into the smallest block that a network can have.
const CHANGES_PER_BATCH: usize = 25;

#[derive(Debug, Args)]
pub(super) struct AdminFlags {
    #[command(flatten)]
    by: AdminKey,
    /// Wait up to this many seconds for each batch to be committed.
    #[arg(long, default_value_t = 30, value_name = "SECONDS", value_parser = clap::value_parser!(u64).range(1..))]
    wait: u64,
    #[command(flatten)]
    url: UrlFlag,
}

#[derive(Debug, Args)]
pub(super) struct TermFlags {
    /// A role, such as teller. Give every role that the user should have.
    #[arg(long = "role", value_name = "ROLE", value_delimiter = ',', value_parser = role)]
    pub(super) roles: Vec<String>,
    /// When the user's rights end: after a duration such as 90d or 6mo, at a time in UTC, or `never`. A date means
    /// the beginning of that day, so the user's last day is the day before.
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    pub(super) expires: Option<Expiry>,
    /// A different label for the user. Only for a single user.
    #[arg(long, value_parser = label)]
    pub(super) label: Option<String>,
    #[command(flatten)]
    pub(super) sole_approval: SoleApproval,
}

impl TermFlags {
    pub(super) fn enrolment(&self, force: bool) -> Enrolment {
        let roles = self.roles.iter().cloned().collect();
        Enrolment { roles, expires: self.expires, label: self.label.clone(), force }
    }

    pub(super) fn check(&self, users: usize) -> Result<()> {
        ensure!(self.label.is_none() || users == 1, "--label is for a single user, but there are {users}");
        ensure!(self.roles.len() <= ROLES, "a user has at most {ROLES} roles");
        Ok(())
    }
}

pub(super) fn label(text: &str) -> Result<String, String> {
    check_user_label(text).map(|()| text.to_owned())
}

fn role(text: &str) -> Result<String, String> {
    check_role(text.trim()).map(|()| text.trim().to_owned())
}

/// A member at one node, and the changes that it is about to make.
pub(super) struct Admin {
    pub(super) node: Connection,
    /// The member's name, or else its key.
    pub(super) name: String,
    pub(super) plan: UserPlan,
    protocol: Protocol,
    key: SigningKey,
    wait: Duration,
}

impl Admin {
    pub(super) fn connect(flags: &AdminFlags, only_removes: bool) -> Result<Self> {
        let node = flags.url.or(HomeFlag::default());
        if only_removes {
            require_rule(&node, Rule::Users, "users need")?;
        } else {
            require_write_protocol(&node)?;
        }
        // A node that is behind could call a user removed who is not.
        node.ask(Client::ready)?;
        let protocol = node.protocol()?;
        let is_exempt = only_removes && protocol.has(Rule::UnblockedRemovals);
        if let Some(obstacle) =
            unpermitted(&node, user::FAMILY, &[user::VERSION.to_owned()])?.filter(|_| !is_exempt)
        {
            bail!(obstacle);
        }
        let members = users::members(&node)?;
        let key = flags.by.among(
            &node,
            &Vec::from_iter(members.0.iter().map(PublicKey::to_string)),
            "have users",
        )?;
        let member = id_of(&node, &key)?;
        let text = member.to_string();
        let name = Names::of(&node, [&text]).get(&text).unwrap_or_else(|| format!("{text:.16}"));
        let now_ms = if only_removes { node.stopping_ms()? } else { node.signing_ms()? };
        let wait = Duration::from_secs(flags.wait);
        let plan = UserPlan { member, members, now_ms, changes: Vec::new() };
        Ok(Self { node, name, plan, protocol, key, wait })
    }

    /// Fails if a planned label is that of another user.
    pub(super) fn check_labels(&self) -> Result<()> {
        let mut present = Vec::new();
        users::scan(&self.node, |record| {
            if self.plan.takes_label(&record) {
                present.push(record);
            }
        })?;
        self.plan.check_labels(&present).map_err(|error| self.in_words(error))
    }

    /// Refuses a planned change that lets one key be both maker and checker. A change that only shortens a term or takes
    /// roles away is never held up.
    pub(super) fn check_four_eyes(&self, sole_approval: SoleApproval) -> Result<()> {
        if sole_approval.is_allowed {
            return Ok(());
        }
        let mut gaining = Vec::new();
        for (payload, record) in &self.plan.changes {
            let is_change = matches!(payload.verb, Verb::Change(_));
            let old = if is_change { users::record(&self.node, &record.key)? } else { None };
            let is_active = |old: &UserRecord| self.plan.members.lapse(old, self.plan.now_ms).is_none();
            let had_roles = old.is_some_and(|old| is_active(&old) && old.roles.is_superset(&record.roles));
            if !had_roles {
                gaining.push(record);
            }
        }
        if gaining.iter().any(|record| !record.removed && !record.roles.is_empty()) {
            self.node.require_current()?;
        }
        let control = SoleControl::find(&self.node, gaining.iter().copied())?;
        let mut dangers: Vec<_> = control.gap.iter().cloned().collect();
        for record in gaining {
            if let Some(power) = control.in_words(&self.node, &record.key) {
                dangers.push(format!("with these roles, {}/{} {power}", self.name, record.label));
            }
        }
        sole_control::refuse(&dangers)
    }

    /// The library's reason, with the names of members and the flags that help.
    pub(super) fn in_words(&self, error: UserError) -> Error {
        let name = &self.name;
        let whose = |key: PublicKey| Names::of(&self.node, [key.to_string()]).beside(&key.to_string());
        match error {
            UserError::Expired(_) | UserError::OtherTerms(_) => anyhow!("{name}/{error}"),
            UserError::Removed => anyhow!(
                "you have removed this key, so its owner should make a new one. If the key was never \
                 compromised, add --force to enrol it again"
            ),
            UserError::Taken(member) => {
                anyhow!("this key belongs to {}, which is still a voting member", whose(member))
            }
            UserError::OfFormerMember(member) => anyhow!(
                "this key is already enrolled by the admin key {member}. If that was your previous admin key, add \
                 `--from {member}` to keep the user's roles and expiry. Otherwise, add --force to enrol the key \
                 anyway"
            ),
            UserError::ForOtherMember(member) => {
                anyhow!("the request is for {}, not for {name}", whose(member))
            }
            UserError::LabelTaken(label) => anyhow!(
                "another key already has the name {name}/{label}. Remove the old key first, or choose another label \
                 with --label"
            ),
            other => other.into(),
        }
    }

    /// Shows the planned terms, and prompts a person at a terminal.
    pub(super) fn review_terms(&self) -> Result<()> {
        self.plan
            .changes
            .iter()
            .for_each(|(_, record)| tell(format_args!("note: {}/{}", self.name, Terms::from(record))));
        if has_person() && !self.plan.changes.is_empty() {
            confirm_or_refuse("Enrol them like this?", "")?;
        }
        Ok(())
    }

    /// Commits the planned changes, and prints a line for each.
    pub(super) fn commit(&self, out: &mut dyn Write) -> Result<()> {
        for (changes, done) in
            self.plan.changes.chunks(CHANGES_PER_BATCH).zip((0..).step_by(CHANGES_PER_BATCH))
        {
            let transactions = changes.iter().map(|(payload, _)| payload.transaction_under(self.protocol));
            governance::sign(&self.node, &self.key, transactions)
                .and_then(|batch| commit(out, &self.node, &batch, &[], self.wait))
                .with_context(|| {
                    format!(
                        "{done} of {} changes are committed; run the command again for the rest",
                        self.plan.changes.len()
                    )
                })?;
            for (Payload { key, verb, .. }, record) in changes {
                let line = match verb {
                    Verb::Enrol(terms, _) => format!("enrolled {}/{terms}", self.name),
                    Verb::Change(terms) => format!("changed {}/{terms}", self.name),
                    Verb::Remove => format!("removed {}/{}", self.name, record.label),
                };
                writeln!(out, "{line}: {key}")?;
            }
        }
        Ok(())
    }
}
