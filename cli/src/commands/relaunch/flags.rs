//! The flags that say who stays, and the change that they stand for.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use ledger_types::{PublicKey, Topology};
use txfamilies::relaunch::Relaunch;

use super::members::Members;
use crate::families::suggestion;
use dgt::home::names;

#[derive(Debug, Args)]
pub(super) struct Survivors {
    /// The validators that stay, separated by commas. All others are removed.
    #[arg(long, value_name = "NAMES", required = true, value_delimiter = ',', value_parser = NonEmptyStringValueParser::new())]
    validators: Vec<String>,
    /// The members that stay, separated by commas: their names, public keys or .pub files. All others lose their vote
    /// on settings.
    #[arg(long, value_name = "MEMBERS", required = true, value_delimiter = ',', value_parser = NonEmptyStringValueParser::new())]
    members: Vec<String>,
    /// How many of those members must accept a proposal from now on.
    #[arg(long, value_name = "COUNT")]
    threshold: usize,
    /// The present address of a validator that stays, if it has moved. Can be repeated.
    #[arg(long, value_name = "NAME=HOST:PORT", value_parser = name_and_address)]
    address: Vec<(String, String)>,
}

impl Survivors {
    /// The change, for the committee and the members after the agreed block.
    pub(super) fn resolve(&self, committee: &Topology, members: &Members) -> Result<Relaunch> {
        let mut validators = BTreeSet::new();
        for typed in &self.validators {
            let name = validator_name(committee, typed).context("--validators")?;
            // A repetition probably stands in the place of another name.
            ensure!(validators.insert(name), "--validators lists {typed:?} twice");
        }
        let mut addresses = BTreeMap::new();
        for (typed, address) in &self.address {
            let name = validator_name(committee, typed).context("--address")?;
            ensure!(addresses.insert(name, address.clone()).is_none(), "--address names {typed:?} twice");
        }
        Ok(Relaunch { validators, members: self.member_ids(members)?, threshold: self.threshold, addresses })
    }

    /// Whether these are the flags of a completed relaunch. `members` are those after it.
    pub(super) fn describe(&self, done: &Relaunch, members: &Members) -> bool {
        BTreeSet::from_iter(self.validators.iter().cloned()) == done.validators
            && self.member_ids(members).is_ok_and(|ids| ids == done.members)
            && self.threshold == done.threshold
            && BTreeMap::from_iter(self.address.iter().cloned()) == done.addresses
    }

    fn member_ids(&self, members: &Members) -> Result<BTreeSet<PublicKey>> {
        let mut ids = BTreeSet::new();
        for typed in &self.members {
            let id = members.find(typed).context("--members")?;
            ensure!(ids.insert(id), "--members lists {} twice", members.label(&id));
        }
        Ok(ids)
    }
}

/// A validator may also be given by its place, such as `c1-2`. Its name wins, as in `dgt topology`.
fn validator_name(committee: &Topology, typed: &str) -> Result<String> {
    let named = committee.validators().find(|(_, validator)| validator.name == typed);
    let found = named.or_else(|| committee.validators().find(|(id, _)| id.to_string() == typed));
    found.map(|(_, validator)| validator.name.clone()).with_context(|| {
        format!(
            "no validator is called {typed:?}. The committee at the agreed block is {}{}",
            names::list(committee, committee.validators().map(|(id, _)| id)),
            suggestion(typed, committee.validators().map(|(_, validator)| &validator.name))
        )
    })
}

fn name_and_address(text: &str) -> Result<(String, String), &'static str> {
    let (name, address) =
        text.split_once('=').ok_or("expected NAME=HOST:PORT, such as b1=dgt.beta.example:8101")?;
    Ok((name.to_owned(), address.to_owned()))
}
