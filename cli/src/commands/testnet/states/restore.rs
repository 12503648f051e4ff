//! `dgt testnet restore`.

use std::io::Write;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use clap::Args;
use ledger_types::{Hash, NetworkId};

use super::super::site;
use super::files;
use super::nodes::{StoppedNode, newest_block};
use super::shelf::{Manifest, NamedState, Shelf};
use crate::connection::known_networks::KnownNetworks;
use crate::connection::network_pin::network_in;
use crate::local::node_flags::settings_of;
use crate::output::progress::Progress;
use dgt::home::unfinished_switch;

#[derive(Debug, Args)]
pub(crate) struct Restore {
    #[command(flatten)]
    state: NamedState,
    /// Discard the network's present state even if it has not been saved.
    #[arg(long)]
    discard: bool,
}

impl Restore {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let NamedState { dir, name } = &self.state;
        let network = site::read(dir)?;
        let shelf = Shelf::of(dir);
        shelf.require(name)?;
        let _shelf = shelf.lock()?;
        let manifest = shelf.manifest(name)?;
        ensure!(manifest.network == network.lineage().first(), "the state {name} belongs to another network");
        let nodes = StoppedNode::lock_all(dir, &network)?;
        if !self.discard {
            Progress::during("checking the ledgers", || check_present_is_saved(&nodes, &shelf))?;
        }
        let _data = nodes.iter().map(StoppedNode::lock_data).collect::<Result<Vec<_>>>()?;
        let folder = shelf.folder(name);
        let check = |node: &StoppedNode| {
            for_each_file(&manifest, node, |path| files::checksum(&folder.join(&node.name).join(path)))
        };
        Progress::during("checking the saved state", || nodes.iter().try_for_each(check))
            .with_context(|| format!("the state {name} is damaged, so nothing was changed"))?;

        let earlier_ids: Vec<_> = nodes.iter().map(|node| network_in(&node.home)).collect();
        nodes.iter().try_for_each(|node| unfinished_switch::begin(&node.home, name))?;
        let replace = |node: &StoppedNode| {
            files::clear(node.home.path())?;
            for_each_file(&manifest, node, |path| {
                files::copy(path, &folder.join(&node.name), node.home.path())
            })?;
            site::mark(&node.home)
        };
        Progress::during("restoring", || nodes.iter().try_for_each(replace))
            .context("the restore did not finish, and no node will start until you repeat it")?;
        nodes.iter().try_for_each(|node| unfinished_switch::finish(&node.home))?;
        replace_known_networks(&nodes, earlier_ids);

        writeln!(out, "restored {name} at height {}", manifest.head.map_or(0, |head| head.height))?;
        Ok(writeln!(out, "Start all nodes: they vote once every one of them is running.")?)
    }
}

/// A state from before or after a rollback has another network id.
fn replace_known_networks(nodes: &[StoppedNode], earlier_ids: Vec<Option<NetworkId>>) {
    let known = KnownNetworks::read();
    for (node, earlier) in nodes.iter().zip(earlier_ids) {
        if let (Some(old), Some(new), Ok(settings)) =
            (earlier, network_in(&node.home), settings_of(&node.home))
        {
            known.replace(old, new, &[settings.api.port()]);
        }
    }
}

/// Fails if the restore would lose blocks that no saved state ends with.
fn check_present_is_saved(nodes: &[StoppedNode], shelf: &Shelf) -> Result<()> {
    let mut heads = Vec::new();
    // An interrupted restore has already passed this check for the nodes that it has marked.
    for node in nodes.iter().filter(|node| unfinished_switch::check(&node.home).is_ok()) {
        let ledger =
            node.ledger().context("cannot tell whether the present state is saved; --discard drops it")?;
        heads.extend(ledger.as_ref().map(newest_block));
    }
    let Some(head) = heads.into_iter().max_by_key(|head| head.height) else { return Ok(()) };
    let ends_with_head = |name: &String| shelf.manifest(name).is_ok_and(|saved| saved.head == Some(head));
    ensure!(
        head.height == 0 || shelf.names()?.iter().any(ends_with_head),
        "the present state, at height {}, is not saved. Save it with `dgt testnet save`, or add --discard",
        head.height
    );
    Ok(())
}

/// Calls `read` for each saved file of a node, and compares the checksum that it returns.
fn for_each_file(
    manifest: &Manifest,
    node: &StoppedNode,
    read: impl Fn(&Path) -> Result<Hash>,
) -> Result<()> {
    let saved = manifest.nodes.get(&node.name).filter(|files| !files.is_empty());
    for (path, checksum) in saved.with_context(|| format!("the files of {} are missing", node.name))? {
        ensure!(
            read(path)? == *checksum,
            "{} of {} has changed since it was saved",
            path.display(),
            node.name
        );
    }
    Ok(())
}
