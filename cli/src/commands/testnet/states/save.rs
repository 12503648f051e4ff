//! `dgt testnet save`.

use std::collections::BTreeMap;
use std::io::Write;

use anyhow::{Result, bail, ensure};
use clap::Args;
use genesis::NetworkFile;

use super::super::site;
use super::files;
use super::nodes::{StoppedNode, newest_block};
use super::shelf::{Manifest, NamedState, NewestBlock, Shelf};
use crate::output::printable;
use crate::output::progress::Progress;
use dgt::clock;
use dgt::home::unfinished_switch;

#[derive(Debug, Args)]
pub(crate) struct Save {
    #[command(flatten)]
    state: NamedState,
    /// Replace the state if the name is already in use.
    #[arg(long)]
    replace: bool,
}

impl Save {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let NamedState { dir, name } = &self.state;
        let network = site::read(dir)?;
        let nodes = StoppedNode::lock_all(dir, &network)?;
        let shelf = Shelf::of(dir);
        let _shelf = shelf.lock()?;
        ensure!(
            self.replace || !shelf.folder(name).exists(),
            "the state {name} already exists; choose another name, or add --replace"
        );
        nodes.iter().try_for_each(|node| unfinished_switch::check(&node.home))?;
        let head = Progress::during("checking the ledgers", || check(&nodes, &network))?;
        let _data = nodes.iter().map(StoppedNode::lock_data).collect::<Result<Vec<_>>>()?;
        let draft = shelf.draft()?;
        let copy = |node: &StoppedNode| {
            let mut checksums = BTreeMap::new();
            for path in files::list(node.home.path())? {
                let checksum = files::copy(&path, node.home.path(), &draft.path().join(&node.name))?;
                checksums.insert(path, checksum);
            }
            Ok((node.name.clone(), checksums))
        };
        let saved = Progress::during("saving", || nodes.iter().map(copy).collect::<Result<_>>())?;
        let manifest =
            Manifest { network: network.lineage().first(), saved_ms: clock::wall_ms(), head, nodes: saved };
        shelf.publish(draft, &manifest, name)?;
        Ok(writeln!(out, "saved {name} at height {}", head.map_or(0, |head| head.height))?)
    }
}

/// Checks that the network could continue from the nodes' files, and returns its newest block.
fn check(nodes: &[StoppedNode], network: &NetworkFile) -> Result<Option<NewestBlock>> {
    let mut newest = None;
    for node in nodes {
        let Some(ledger) = node.ledger()? else { continue };
        let head = newest_block(&ledger);
        if newest.as_ref().is_none_or(|(known, _): &(NewestBlock, _)| known.height < head.height) {
            newest = Some((head, ledger.epochs(network.topology().clone())?.current()));
        }
    }
    let Some((head, epoch)) = newest else { return Ok(None) };
    for (_, validator) in epoch.topology.validators() {
        if network.topology().find_by_net_key(&validator.net_key).is_none() {
            bail!(
                "the validator {} has joined later, so `dgt testnet` cannot save its files. Without them, the \
                 restored nodes would not vote",
                printable(&validator.name)
            );
        }
    }
    Ok(Some(head))
}
