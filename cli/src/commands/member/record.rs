//! `dgt member set` and `list`: the members' records on the ledger.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context as _, Error, Result, bail, ensure};
use clap::Args;
use dgt_client::Client;
use ledger_types::nonce;
use ledger_types::topology::NetKey;
use txfamilies::BatchSigner as _;
use txfamilies::member::{self, MemberRecord};

use crate::ask::{NoDoubt, confirm_at_terminal, confirm_or_refuse, tell, warn};
use crate::connection::client::Connection;
use crate::connection::pages::{Window, read_values};
use crate::connection::signing_network::check_network;
use crate::output::{Cell, Column, List, ListStyle, printable};
use crate::parties::holders::record_of;
use crate::parties::member_ids::{admin_keys, id_of};
use crate::parties::users;
use crate::writing::commit::{Sent, commit};
use crate::writing::signing::require_write_protocol;
use dgt::home::company::Company;
use dgt::home::keys::{ADMIN, read_if_public, read_private};

const COLUMNS: &[Column] = &[
    Column { key: "name", heading: "NAME" },
    Column { key: "nodes", heading: "NODES" },
    Column { key: "key", heading: "KEY" },
    Column { key: "votes", heading: "VOTES" },
];

#[derive(Debug, Args)]
pub(crate) struct SetMember {
    /// The name under which others see the member.
    name: String,
    /// A node that may fetch the member's private values. Give a validator's name, a net key, or a .pub file that
    /// contains a net key or a member's nodes. Name all nodes, because the list replaces the earlier one.
    #[arg(long = "node", num_args = 1.., value_name = "NODE", required_unless_present = "no_nodes")]
    nodes: Vec<String>,
    /// List no node.
    #[arg(long, conflicts_with = "nodes")]
    no_nodes: bool,
    /// Continue even if another member's record has the same or a similar name, or lists one of the nodes. Also
    /// if --node leaves out a validator that the record lists, or adds a net key that no validator has.
    #[arg(long)]
    force: bool,
    /// The member's private key file, normally its admin key.
    #[arg(long, value_name = "FILE")]
    key: PathBuf,
    /// Wait up to this many seconds for the batch to be committed; 0 returns once the node has accepted it.
    #[arg(long, default_value_t = 30, value_name = "SECONDS")]
    wait: u64,
    #[command(flatten)]
    connection: Connection,
}

impl SetMember {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (node, key) = (&self.connection, read_private(&self.key, ADMIN)?);
        require_write_protocol(node)?;
        check_network(node, &key.public_key())?;
        let validators = validators(node)?;
        let mut nodes = BTreeSet::new();
        for text in &self.nodes {
            nodes.extend(net_keys(text, &validators)?);
        }
        let id = id_of(node, &key)?;
        let old = record_of(node, &id)?;
        let sequence = old.as_ref().map_or(1, |old| old.sequence + 1);
        let record = MemberRecord { key: id, name: self.name, sequence, nodes };
        MemberRecord::decode(&record.encode()).map_err(Error::msg)?;
        if !self.force {
            check_not_taken(node, old.as_ref(), &record)?;
            check_nodes(old.as_ref(), &record, &validators)?;
        }
        let dropped = names(old.iter().flat_map(|old| old.nodes.difference(&record.nodes)), &validators);
        let nonce = nonce::naming(node.network_id()?, dgt_client::new_nonce()?);
        let batch = key.sign_round(&[record.transaction().with_nonce(nonce)], 1)?;
        let runs =
            if record.nodes.is_empty() { "no node".to_owned() } else { names(&record.nodes, &validators) };
        if commit(out, node, &batch, &[], Duration::from_secs(self.wait))? == Sent::Committed {
            writeln!(out, "recorded that {} runs: {}", record.name, printable(&runs))?;
            if !dropped.is_empty() {
                writeln!(out, "these nodes no longer receive its private values: {}", printable(&dropped))?;
            }
        }
        if !record.nodes.is_empty() {
            tell(format_args!(
                "To hold private values, each of these nodes needs the setting private.member={key}\n\
                 With Compose, that is the variable DGT_PRIVATE_MEMBER: '{key}'",
                key = record.key
            ));
        }
        Ok(())
    }
}

#[derive(Debug, Args)]
pub(crate) struct ListMembers {
    #[command(flatten)]
    connection: Connection,
    #[command(flatten)]
    style: ListStyle,
}

impl ListMembers {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let validators = validators(&self.connection)?;
        let mut records = records(&self.connection)?;
        records.sort_by(|one, other| one.name.cmp(&other.name));
        let mut outlines = BTreeSet::new();
        if let Some(twin) = records.iter().find(|record| !outlines.insert(member::outline(&record.name))) {
            warn(
                NoDoubt::Certain,
                format_args!(
                    "several keys have recorded the name {} or a similar one; get the right key directly from the \
                     member that you mean",
                    twin.name
                ),
            );
        }
        let (voters, admin_keys) = (users::members(&self.connection)?.0, admin_keys(&self.connection)?);
        for it in records.iter().filter(|it| admin_keys.is_retired(&it.key)) {
            tell(format_args!("note: {} now signs with {}", it.name, admin_keys.present(&it.key)));
        }
        let row = |it: &MemberRecord| {
            let votes = Cell::Json(voters.contains(&it.key).into());
            vec![
                Cell::shown(&it.name),
                Cell::Text(names(&it.nodes, &validators)),
                Cell::shown(&it.key),
                votes,
            ]
        };
        List::new(out, self.style.format, COLUMNS).print_all(&Vec::from_iter(records.iter().map(row)))
    }
}

fn records(node: &Connection) -> Result<Vec<MemberRecord>> {
    let mut records = Vec::new();
    read_values(node, member::NAMESPACE, &Window::default(), |values| {
        let decoded = values.iter().map(|value| MemberRecord::decode(&value.data.0));
        records.extend(decoded.collect::<Result<Vec<_>, _>>().map_err(Error::msg)?);
        Ok(())
    })?
    .whole("members")?;
    Ok(records)
}

/// With the wrong --key, a member would hand its values to another member's nodes.
/// Only what changes is checked, because anybody can copy a record afterwards.
fn check_not_taken(node: &Connection, old: Option<&MemberRecord>, new: &MemberRecord) -> Result<()> {
    let added = old.map_or_else(|| new.nodes.clone(), |old| &new.nodes - &old.nodes);
    let is_new_name = old.is_none_or(|old| old.name != new.name);
    // A member that has come back with another id takes over the name and the nodes of the old one.
    let voters = users::members(node)?.0;
    let counts = |other: &MemberRecord| voters.contains(&other.key) || !voters.contains(&new.key);
    let mut lookalike = None;
    for other in records(node)?.iter().filter(|other| other.key != new.key && counts(other)) {
        let has_name = is_new_name && other.name.eq_ignore_ascii_case(&new.name);
        let what = if has_name { "that name" } else { "one of these nodes" };
        ensure!(
            !has_name && other.nodes.is_disjoint(&added),
            "another member, {} with the key {}, has already recorded {what}. Check that --key is the right admin \
             key, or add --force to continue anyway",
            other.name,
            other.key
        );
        if is_new_name
            && voters.contains(&other.key)
            && member::outline(&other.name) == member::outline(&new.name)
        {
            lookalike = Some(other.name.clone());
        }
    }
    let Some(other) = lookalike else { return Ok(()) };
    let effect = format!(
        "{} is too similar to the name of the member {other}, so this member will appear as a key",
        new.name
    );
    confirm_or_refuse(
        &format!("{effect}. Go on?"),
        format_args!("nothing was sent: {effect}. Choose another name, or add --force"),
    )
}

/// Only validators can store private values. So dropping any other key loses nothing, as after a machine was replaced.
fn check_nodes(
    old: Option<&MemberRecord>,
    new: &MemberRecord,
    validators: &BTreeMap<NetKey, String>,
) -> Result<()> {
    let listed = old.map(|old| old.nodes.clone()).unwrap_or_default();
    let mut effects = Vec::new();
    let dropped = names(listed.difference(&new.nodes).filter(|key| validators.contains_key(key)), validators);
    if !dropped.is_empty() {
        effects.push(format!(
            "these nodes would no longer receive the member's private values: {}",
            printable(&dropped)
        ));
    }
    for unknown in new.nodes.difference(&listed).filter(|key| !validators.contains_key(key)) {
        effects.push(format!("no validator has the net key {unknown}"));
    }
    if effects.is_empty() {
        return Ok(());
    }
    let effect = effects.join(". Also, ");
    let question = format!("{effect}. Go on?");
    // `--no-nodes` names its act.
    if new.nodes.is_empty() {
        return confirm_at_terminal(&question);
    }
    confirm_or_refuse(
        &question,
        format_args!("nothing was sent: {effect}. Name all of the member's validators, or add --force"),
    )
}

/// The names of the validators.
fn validators(node: &Connection) -> Result<BTreeMap<NetKey, String>> {
    let clusters = node.ask(Client::topology)?.children.into_values();
    Ok(clusters.flat_map(|cluster| cluster.children.into_values()).map(|it| (it.net_key, it.name)).collect())
}

fn names<'a>(nodes: impl IntoIterator<Item = &'a NetKey>, validators: &BTreeMap<NetKey, String>) -> String {
    let names = nodes.into_iter().map(|key| validators.get(key).cloned().unwrap_or_else(|| key.to_string()));
    Vec::from_iter(BTreeSet::from_iter(names)).join(", ")
}

fn net_keys(text: &str, validators: &BTreeMap<NetKey, String>) -> Result<Vec<NetKey>> {
    ensure!(!text.ends_with(".priv"), "{text} is a private key; use the .pub file");
    let named = validators.iter().find(|(_, name)| *name == text).map(|(key, _)| *key);
    if let Some(key) = named.or_else(|| text.parse().ok()) {
        return Ok(vec![key]);
    }
    let path = Path::new(text);
    if !path.is_file() {
        bail!(
            "{text:?} is not a validator, a net key or a file; the validators are {}",
            printable(&names(validators.keys(), validators))
        );
    }
    match read_if_public(path)? {
        Some(key) => {
            Ok(vec![key.to_string().parse().ok().with_context(|| format!("{text} has no net key"))?])
        }
        None => Ok(Company::read(path)?.nodes.iter().map(|node| node.net_key).collect()),
    }
}
