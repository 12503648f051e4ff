//! `dgt container drop`.

use std::collections::BTreeSet;
use std::io::Write;

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use dgt_client::api::Container;
use ledger_types::{TransactionId, nonce, setting};
use txfamilies::BatchSigner as _;
use txfamilies::container::{Definition, DefinitionSlot, Identifier, Payload, Verb};
use txfamilies::settings::authorized_keys;

use super::erasure::Erasure;
use super::writer::{ContainerWriter, print_effect};
use super::{listing, remote};
use crate::ask::{confirm_or_refuse, has_person, tell};
use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::outcome::{Outcome, Report};
use crate::output::printable;
use crate::parties::names;
use crate::writing::commit::Sent;
use crate::writing::signing::Signing;

/// Even the widest containers then stay below a batch's limit on steps.
const DROPS_PER_BATCH: usize = 100;
/// How many names a message shows.
const SHOWN_NAMES: usize = 10;

#[derive(Debug, Args)]
pub(crate) struct DropContainers {
    /// The containers' names.
    #[arg(value_name = "NAME", required_unless_present = "member", conflicts_with = "member")]
    names: Vec<Identifier>,
    /// Drop all containers that this member's admin key, users and roles own. Give its name, public key or .pub file.
    #[arg(long, value_name = "MEMBER")]
    member: Option<String>,
    /// With --member: drop only the containers whose names begin with this text. Case is ignored, as in all
    /// container names.
    #[arg(long, value_name = "TEXT", requires = "member", conflicts_with = "names")]
    prefix: Option<String>,
    /// Skip the prompt before several containers are dropped, or private values are erased.
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    signing: Signing,
}

/// What decides whether a container can be dropped.
struct Target {
    name: Identifier,
    id: TransactionId,
    owner: String,
    is_insert_only: bool,
    is_private: bool,
}

impl Target {
    fn defined(Definition { name, id, owner, options, .. }: Definition) -> Self {
        let (is_insert_only, is_private) = (options.insert_only, options.private.is_some());
        Self { name, id, owner: owner.to_string(), is_insert_only, is_private }
    }

    fn listed(Container { name, id, owner, insert_only, private, .. }: Container) -> Result<Self> {
        let name = name.parse().map_err(Error::msg)?;
        Ok(Self { name, id, owner, is_insert_only: insert_only, is_private: private.is_some() })
    }
}

impl DropContainers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<Report> {
        let writer = ContainerWriter::connect(&self.signing, &[])?;
        let names = Vec::from_iter(BTreeSet::from_iter(&self.names));
        let targets = match (&self.member, &names[..]) {
            (Some(member), _) => self.owned_by(&writer, member)?,
            (None, [name]) => return self.drop_one(out, &writer, name),
            (None, _) => {
                let mut targets = Vec::new();
                for name in &names {
                    targets.extend(unless_dropped(&writer, name)?.map(Target::defined));
                }
                targets
            }
        };
        if targets.is_empty() {
            writeln!(out, "these containers are already dropped")?;
            return Ok(Report::of(Outcome::Unchanged));
        }
        check_permitted(&writer, &targets)?;
        if !self.force && has_person() {
            prompt(&targets)?;
        }
        let network = writer.nodes.retry(Connection::network_id)?;
        let mut sent = Sent::Committed;
        for (number, some) in targets.chunks(DROPS_PER_BATCH).enumerate() {
            // With the id, a container that was created again after the prompt is safe.
            let payload =
                |target: &Target| Payload { of: Some(target.id), ..writer.payload(&target.name, Verb::Drop) };
            let nonce = nonce::naming(network, dgt_client::new_nonce()?);
            let drops =
                Vec::from_iter(some.iter().map(|target| payload(target).transaction().with_nonce(&nonce)));
            let result = writer.commit(out, &writer.signer.sign_round(&drops, 1)?, &[]);
            if result.is_err() && number > 0 {
                let (done, all) = (number * DROPS_PER_BATCH, targets.len());
                tell(format_args!("note: this error does not affect the first {done} of the {all} drops"));
            }
            sent = result?;
        }
        tell("note: the rows occupy space until `dgt container sweep` removes them");
        let dropped: Vec<&Target> = targets.iter().collect();
        print_effect(out, sent, format_args!("dropped {}", some_names(&dropped)))
    }

    fn drop_one(&self, out: &mut dyn Write, writer: &ContainerWriter, name: &Identifier) -> Result<Report> {
        let Some(definition) = unless_dropped(writer, name)? else {
            writeln!(out, "the container {name} is already dropped")?;
            return Ok(Report::of(Outcome::Unchanged));
        };
        if definition.options.private.is_some() && !self.force {
            Erasure::Drop(writer, &definition).prompt()?;
        }
        let sent = writer.send(out, &writer.payload_for(&definition, Verb::Drop))?;
        print_effect(out, sent, format_args!("dropped the container {name}"))
    }

    fn owned_by(&self, writer: &ContainerWriter, member: &str) -> Result<Vec<Target>> {
        // An unset variable in a script must not select everything.
        ensure!(
            self.prefix.as_deref() != Some(""),
            "--prefix is empty; omit it to drop all of the member's containers"
        );
        let id = writer.nodes.retry(|node| names::member(node, member))?.to_string();
        let prefix = self.prefix.as_deref().unwrap_or_default().to_ascii_lowercase();
        let mut containers = writer.nodes.retry(listing::all_with_usage)?;
        containers.retain(|Container { name, owner, usage, .. }| {
            let is_owned =
                *owner == id || usage.as_ref().is_some_and(|usage| usage.member.as_ref() == Some(&id));
            is_owned && name.to_ascii_lowercase().starts_with(&prefix)
        });
        ensure!(
            !containers.is_empty(),
            "{} owns no container{}; see `dgt container list --sizes`",
            printable(member),
            if prefix.is_empty() { "" } else { " whose name begins with that prefix" }
        );
        containers.into_iter().map(Target::listed).collect()
    }
}

/// `None` if the container is dropped already. A name that no container has had is an error, because it may be mistyped.
fn unless_dropped(writer: &ContainerWriter, name: &Identifier) -> Result<Option<Definition>> {
    match writer.nodes.retry(|node| remote::slot(node, name))? {
        Some(DefinitionSlot::Dropped { name: dropped, .. }) if dropped == *name => Ok(None),
        Some(DefinitionSlot::Live(definition)) if definition.name == *name => Ok(Some(*definition)),
        _ => bail!(remote::unknown(name)),
    }
}

/// One refused drop would reject its whole batch, after earlier batches have taken effect.
fn check_permitted(writer: &ContainerWriter, targets: &[Target]) -> Result<()> {
    let signer = writer.public_key().to_string();
    let admins = writer.nodes.retry(|node| read_setting(node, setting::CONTAINER_ADMINS));
    let admins = admins.context("nothing was dropped")?.unwrap_or_default();
    if authorized_keys(&admins).any(|admin| admin.parse() == Ok(writer.public_key())) {
        return Ok(());
    }
    let Some(refused) = targets.iter().find(|target| target.owner != signer || target.is_insert_only) else {
        return Ok(());
    };
    let cause = if refused.is_insert_only { "is insert-only" } else { "belongs to another key" };
    bail!(
        "nothing was dropped: {} {cause}, and the signing key is not in {}. The members can vote for the key; see \
         docs/reference/container-rules.md, Dropping many containers",
        refused.name,
        setting::CONTAINER_ADMINS
    )
}

fn prompt(targets: &[Target]) -> Result<()> {
    let private = Vec::from_iter(targets.iter().filter(|target| target.is_private));
    let erased = if private.is_empty() {
        String::new()
    } else {
        format!(". All holders will permanently erase the private values of {}", some_names(&private))
    };
    let all = some_names(&Vec::from_iter(targets));
    let loss = format!("this drops {all}, with all rows{erased}; --force skips this prompt");
    confirm_or_refuse(&format!("{loss}.\nDrop them?"), &loss)
}

fn some_names(targets: &[&Target]) -> String {
    let names =
        Vec::from_iter(targets.iter().take(SHOWN_NAMES).map(|target| target.name.as_str())).join(", ");
    match targets.len() {
        1 => format!("1 container ({names})"),
        count if count > SHOWN_NAMES => format!("{count} containers ({names}, ...)"),
        count => format!("{count} containers ({names})"),
    }
}
