//! What the commands share with which a member changes its users.

use std::collections::BTreeSet;
use std::io::Write;
use std::time::Duration;

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use dgt_client::Client;
use ledger_types::user::{Members, ROLES, UserRecord, check_label, check_role};
use ledger_types::{Protocol, PublicKey};
use txfamilies::container::timestamp;
use txfamilies::user::{self, Payload, Terms, Verb};

use crate::admin_key::AdminKey;
use crate::ask::{confirm, tell};
use crate::client::{Connection, UrlFlag};
use crate::families::{require_protocol, unpermitted};
use crate::local_node::HomeFlag;
use crate::member_ids::id_of;
use crate::names::Names;
use crate::{governance, submit, users};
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
    /// A role, such as teller. Give all that the user is to have.
    #[arg(long = "role", value_name = "ROLE", value_delimiter = ',', value_parser = role)]
    pub(super) roles: Vec<String>,
    /// When the user's rights end: after a time such as 90d or 6mo, at a time in UTC, or `never`. A date means the
    /// beginning of that day, so the last day is the one before.
    #[arg(long, value_name = "WHEN", value_parser = expiry)]
    pub(super) expires: Option<Expiry>,
    /// Another label, for a single user.
    #[arg(long, value_parser = label)]
    pub(super) label: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Expiry {
    Never,
    After(u64),
    At(u64),
}

impl TermFlags {
    /// `terms`, with what the flags give instead.
    pub(super) fn over(&self, terms: Terms, now_ms: u64) -> Terms {
        Terms {
            label: self.label.clone().unwrap_or(terms.label),
            roles: if self.roles.is_empty() { terms.roles } else { self.roles.iter().cloned().collect() },
            expires_ms: self.expires.map_or(terms.expires_ms, |expiry| match expiry {
                Expiry::Never => None,
                Expiry::After(ms) => Some(now_ms.saturating_add(ms)),
                Expiry::At(ms) => Some(ms),
            }),
        }
    }

    pub(super) fn check(&self, users: usize) -> Result<()> {
        ensure!(self.label.is_none() || users == 1, "--label is for a single user, but there are {users}");
        ensure!(self.roles.len() <= ROLES, "a user has at most {ROLES} roles");
        Ok(())
    }
}

pub(super) fn label(text: &str) -> Result<String, String> {
    // `dgt member remove` would take it for another user's key or file.
    if text.to_ascii_lowercase().parse::<PublicKey>().is_ok()
        || text.ends_with(".pub")
        || text.starts_with('-')
    {
        return Err("a label must not look like a key, a key's file or an option".to_owned());
    }
    check_label(text).map(|()| text.to_owned())
}

fn role(text: &str) -> Result<String, String> {
    check_role(text.trim()).map(|()| text.trim().to_owned())
}

fn expiry(text: &str) -> Result<Expiry, &'static str> {
    let at = || timestamp::parse(text)?.try_into().ok().map(Expiry::At);
    let months = text.strip_suffix("mo").map(|count| format!("{count}months"));
    let span = humantime::parse_duration(months.as_deref().unwrap_or(text)).ok();
    let after = || span?.as_millis().try_into().ok().map(Expiry::After);
    if let Some(count) = text.strip_suffix('m').filter(|count| count.parse::<u64>().is_ok()) {
        tell(format_args!("warning: {text} is {count} minutes; for months, write {count}mo"));
    }
    if at().is_some() && !text.contains(':') {
        tell(format_args!(
            "note: the rights end when {text} begins in UTC, so the last day is the one before"
        ));
    }
    let never = (text == "never").then_some(Expiry::Never);
    never
        .or_else(at)
        .or_else(after)
        .ok_or("expected a time such as 90d, a date such as 2031-12-31, or `never`")
}

/// A member at one node, and the changes that it is about to make.
pub(super) struct Admin {
    pub(super) node: Connection,
    pub(super) member: PublicKey,
    /// The member's name, or else its key.
    pub(super) name: String,
    pub(super) members: Members,
    pub(super) now_ms: u64,
    protocol: Protocol,
    key: SigningKey,
    wait: Duration,
    planned: Vec<(Payload, UserRecord)>,
}

impl Admin {
    pub(super) fn connect(flags: &AdminFlags, only_removes: bool) -> Result<Self> {
        let node = flags.url.or(HomeFlag::default());
        require_protocol(&node, Protocol::V4, "users need")?;
        // A node that is behind could call a user removed who is not.
        node.ask(Client::ready)?;
        let protocol = node.protocol()?;
        let is_exempt = only_removes && protocol >= Protocol::V5;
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
        let (now_ms, wait) = (node.signing_ms()?, Duration::from_secs(flags.wait));
        Ok(Self { node, member, name, members, now_ms, protocol, key, wait, planned: Vec::new() })
    }

    /// Checks a change by the ledger's own rules, so that a mistake in a long list stops it before anything is sent.
    pub(super) fn plan(&mut self, payload: Payload, old: Option<&UserRecord>) -> Result<()> {
        Payload::decode(&payload.encode()).map_err(Error::msg)?;
        let record = payload.record(old, (self.member, &self.members), self.now_ms).map_err(Error::msg)?;
        self.planned.push((payload, record));
        Ok(())
    }

    /// Fails if a planned label is that of another user.
    pub(super) fn check_labels(&self) -> Result<()> {
        let changed = BTreeSet::from_iter(self.planned.iter().map(|(payload, _)| payload.key));
        let mut taken = BTreeSet::new();
        users::scan(&self.node, users::COUNTED, |it| {
            if it.member == self.member && !it.removed && !changed.contains(&it.key) {
                taken.insert(it.label.to_ascii_lowercase());
            }
        })?;
        for (_, UserRecord { label, .. }) in &self.planned {
            ensure!(
                taken.insert(label.to_ascii_lowercase()),
                "two keys would be {}/{label}: remove the old one first, or choose another label with --label",
                self.name
            );
        }
        Ok(())
    }

    /// Shows the planned terms, and asks a person at a terminal.
    pub(super) fn confirm(&self, question: &str) -> Result<()> {
        self.planned
            .iter()
            .for_each(|(_, record)| tell(format_args!("note: {}/{}", self.name, Terms::from(record))));
        if self.planned.is_empty() { Ok(()) } else { confirm(question) }
    }

    /// Commits the planned changes, and prints a line for each.
    pub(super) fn commit(&self, out: &mut dyn Write) -> Result<()> {
        // That nobody reads the lines is no reason to leave half of the users as they were.
        let mut printed = Ok(());
        for (changes, done) in self.planned.chunks(CHANGES_PER_BATCH).zip((0..).step_by(CHANGES_PER_BATCH)) {
            let transactions = changes.iter().map(|(payload, _)| payload.transaction_under(self.protocol));
            governance::sign(&self.node, &self.key, transactions)
                .and_then(|batch| submit::commit(&self.node, batch, self.wait))
                .with_context(|| {
                    format!(
                        "{done} of {} changes are committed; repeat the command for the rest",
                        self.planned.len()
                    )
                })?;
            for (Payload { key, verb, .. }, record) in changes {
                let line = match verb {
                    Verb::Enrol(terms, _) => format!("enrolled {}/{terms}", self.name),
                    Verb::Change(terms) => format!("changed {}/{terms}", self.name),
                    Verb::Remove => format!("removed {}/{}", self.name, record.label),
                };
                printed = printed.and_then(|()| writeln!(out, "{line}: {key}")).and_then(|()| out.flush());
            }
        }
        Ok(printed?)
    }
}
