//! `dgt member change` and `remove`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use ledger_types::PublicKey;
use ledger_types::user::UserRecord;
use txfamilies::user::{Terms, Verb};

use super::admin::{Admin, AdminFlags, TermFlags};
use crate::ask::tell;
use crate::outcome::Report;
use crate::parties::{belongings, users};
use dgt::home::keys::{is_public_file, read_public};

#[derive(Debug, Args)]
pub(crate) struct ChangeUsers {
    /// A user's label, its public key, or its .pub file.
    #[arg(required = true, value_name = "USER")]
    users: Vec<String>,
    #[command(flatten)]
    terms: TermFlags,
    /// Take all roles away.
    #[arg(long, conflicts_with = "roles")]
    no_roles: bool,
    #[command(flatten)]
    admin: AdminFlags,
}

impl ChangeUsers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let TermFlags { roles, expires, label, sole_approval } = &self.terms;
        let is_given = self.no_roles || !roles.is_empty() || expires.is_some() || label.is_some();
        ensure!(is_given, "nothing to change; give --role, --no-roles, --expires or --label");
        self.terms.check(self.users.len())?;
        let mut admin = Admin::connect(&self.admin, false)?;
        let mut lost_roles = BTreeSet::new();
        for old in own_records(&admin, &self.users)? {
            let name = format!("{}/{}", admin.name, old.label);
            ensure!(!old.removed, "nothing was sent: {name} has been removed");
            let mut terms = self.terms.enrolment(false).over(Terms::from(&old), admin.plan.now_ms);
            terms.roles.retain(|_| !self.no_roles);
            lost_roles.extend(old.roles.difference(&terms.roles).cloned());
            if let Some(lost) =
                old.roles.difference(&terms.roles).map(String::clone).reduce(|all, it| all + ", " + &it)
            {
                tell(format_args!("note: {name} loses {lost}"));
            }
            admin
                .plan
                .change(&old, Verb::Change(terms))
                .with_context(|| format!("nothing was sent: {name}"))?;
        }
        if label.is_some() {
            admin.check_labels()?;
        }
        admin.check_four_eyes(*sole_approval).context("nothing was sent")?;
        admin.commit(out)?;
        Ok(belongings::review_departure(
            &admin.node,
            (admin.plan.member, &admin.name),
            BTreeMap::new(),
            &lost_roles,
        ))
    }
}

#[derive(Debug, Args)]
pub(crate) struct RemoveUsers {
    /// A user's label, its public key, or its .pub file.
    #[arg(required = true, value_name = "USER")]
    users: Vec<String>,
    #[command(flatten)]
    admin: AdminFlags,
}

impl RemoveUsers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let mut admin = Admin::connect(&self.admin, true)?;
        let records = own_records(&admin, &self.users)?;
        for old in &records {
            match old.removed {
                true => tell(format_args!("note: {}/{} is removed already", admin.name, old.label)),
                false => admin.plan.change(old, Verb::Remove)?,
            }
        }
        admin.commit(out)?;
        // Only afterwards, so that a user cannot delay its removal by owning much.
        let names = records.iter().map(|it| (it.key, format!("the key of {}/{}", admin.name, it.label)));
        let roles = records.iter().flat_map(|it| it.roles.clone()).collect();
        Ok(belongings::review_departure(
            &admin.node,
            (admin.plan.member, &admin.name),
            names.collect(),
            &roles,
        ))
    }
}

/// The records of the member's users that `texts` name. A key costs one read, so it works however many users there are.
fn own_records(admin: &Admin, texts: &[String]) -> Result<Vec<UserRecord>> {
    let (mut all, mut records) = (None, BTreeMap::new());
    for text in texts {
        let mut find = || match (key_in(text)?, text.split_once('/')) {
            (Some(key), _) => users::record(&admin.node, &key)?
                .filter(|record| record.member == admin.plan.member)
                .with_context(|| format!("{text} is no user of {}", admin.name)),
            (None, Some((name, _))) if name != admin.name => {
                bail!("{text:?} is not a user of {}, the member whose admin key you gave", admin.name)
            }
            (None, named) => {
                let all = match &mut all {
                    Some(all) => all,
                    none => none.insert(users::of_member(&admin.node, &admin.plan.member)?),
                };
                users::labelled(all, named.map_or(text, |(_, label)| label)).cloned()
            }
        };
        let record = find().context("nothing was sent")?;
        records.insert((record.label.clone(), record.key), record);
    }
    Ok(records.into_values().collect())
}

fn key_in(text: &str) -> Result<Option<PublicKey>> {
    match text.to_ascii_lowercase().parse() {
        Err(_) if is_public_file(text, Path::new("")) && Path::new(text).exists() => {
            read_public(Path::new(text)).map(Some)
        }
        key => Ok(key.ok()),
    }
}
