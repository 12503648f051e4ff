//! `dgt genesis show`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result};
use clap::Args;
use genesis::NetworkFile;
use ledger_types::budget::{Budget, DEFAULT_KEY};
use ledger_types::{Lineage, Rule, contract};

use crate::connection::client::Connection;
use crate::joining::node_url;
use crate::local::block_0::execute_block_0;
use crate::membership::quorum::print_quorum;
use crate::output::printable;
use crate::proof::unvoted::{AcceptUnvoted, describe, unvoted_at_node};
use crate::proposals::setting_slips::{judging, slip};
use crate::reading::claimed_history;
use dgt::clock;
use dgt::home::network_file::{check_time, read_network};

#[derive(Debug, Args)]
pub(crate) struct Show {
    /// The network file.
    file: PathBuf,
    /// Also query this node for today's validators, and for committees that nobody voted for. You need not trust the
    /// node, because its response is verified against the file.
    #[arg(long, value_name = "URL", value_parser = node_url)]
    from: Option<String>,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
}

impl Show {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let network = read_network(&self.file)?;
        print_file(out, &network)?;
        let lineage = network.lineage();
        match &self.from {
            Some(url) => self.print_history(out, &Connection::new(url.clone()), &lineage),
            None => {
                self.unvoted.note_unchecked(&lineage);
                Ok(())
            }
        }
    }

    fn print_history(&self, out: &mut dyn Write, node: &Connection, lineage: &Lineage) -> Result<()> {
        let page = |from: u64| node.data("/network", &[("from_epoch", &from.to_string())]);
        let history = claimed_history::of_pages(page, lineage.current());
        let mut anchor = history.context("cannot check the network file against the node")?.anchor;
        let unvoted = unvoted_at_node(node, &mut anchor);
        let newest = anchor.newest();
        let names =
            Vec::from_iter(newest.topology.validators().map(|(_, validator)| validator.name.as_str()));
        writeln!(
            out,
            "epoch       {} at the node, with the validators {}",
            newest.number,
            printable(&names.join(", "))
        )?;
        if unvoted.is_empty() {
            writeln!(out, "unvoted     none: each committee was elected by the one before it")?;
        }
        for block in &unvoted {
            writeln!(out, "unvoted     {}", describe(block))?;
        }
        out.flush()?;
        self.unvoted.check(&unvoted, lineage)
    }
}

fn print_file(out: &mut dyn Write, network: &NetworkFile) -> Result<()> {
    let genesis = network.genesis()?;
    let head = execute_block_0(&genesis)?;
    writeln!(out, "name        {}", network.name())?;
    writeln!(out, "network     {}", genesis.lineage.current())?;
    if !genesis.lineage.rollbacks().is_empty() {
        writeln!(out, "first id    {}", genesis.lineage.first())?;
    }
    for (rollback, id) in genesis.lineage.rollbacks() {
        writeln!(out, "rollback    to height {}, block {}: network {id}", rollback.height, rollback.block)?;
    }
    writeln!(out, "time        {}", clock::utc(network.time_ms()))?;
    writeln!(out, "protocol    {}", genesis.protocol)?;
    writeln!(out, "committee   {}", genesis.cfg_hash)?;
    writeln!(out, "block 0     {}", head.id)?;
    writeln!(out, "state root  {}", head.state_root)?;
    writeln!(out, "clusters    {}", genesis.topology.clusters().len())?;
    print_quorum(out, &genesis.topology)?;
    if genesis.lineage.origin().is_some() {
        writeln!(
            out,
            "founders    the validators and admin keys below are those of block 0; a rollback may have replaced them"
        )?;
    }
    print_control(out, network)?;
    check_time(network)
}

pub(super) fn writers(network: &NetworkFile) -> &'static str {
    if network.is_closed() { "only the members and their users" } else { "any key" }
}

pub(super) fn print_budget(out: &mut dyn Write, network: &NetworkFile) -> Result<()> {
    match Budget::read(network.settings().other.get(DEFAULT_KEY).map(String::as_str)) {
        None | Some(Budget::Unlimited) => writeln!(out, "budget      none")?,
        Some(budget) => writeln!(out, "budget      {budget} for each member")?,
    }
    Ok(())
}

/// Prints who votes on blocks and on settings, and the settings that give further keys rights.
fn print_control(out: &mut dyn Write, network: &NetworkFile) -> Result<()> {
    let topology = network.topology();
    for (place, validator) in topology.validators() {
        writeln!(out, "validator   {} at {place}", printable(&validator.name))?;
        writeln!(
            out,
            "            vote key {}\n            net key  {}",
            validator.vote_key, validator.net_key
        )?;
        if let Some(address) = network.addresses().get(&validator.name) {
            writeln!(out, "            address  {address}")?;
        }
    }
    let settings = network.settings();
    for key in &settings.authorized_keys {
        writeln!(out, "admin key   {key}")?;
        if let Some(member) = network.members().iter().find(|member| member.admin_key == *key) {
            writeln!(
                out,
                "            of {}, which runs {}",
                member.name,
                printable(&member.nodes.join(" "))
            )?;
        }
    }
    writeln!(out, "writers     {}", writers(network))?;
    print_budget(out, network)?;
    let (threshold, keys) = (settings.approval_threshold as usize, settings.authorized_keys.len());
    writeln!(out, "threshold   {threshold} of {keys} admin keys must accept a change")?;
    if threshold == 1 && topology.validators().count() > 1 {
        writeln!(
            out,
            "            one admin key alone can change every setting and replace every validator"
        )?;
    } else if threshold == keys && keys > 1 {
        writeln!(
            out,
            "            if one admin key is lost, no setting and no validator can ever be changed"
        )?;
    }
    for (key, value) in &settings.other {
        writeln!(out, "setting     {} = {}", printable(key), printable(value))?;
        if let Some(slip) = slip(key, value, judging(settings, key)) {
            writeln!(out, "            {}", printable(&slip))?;
        }
        let is_in_force = settings.protocol_of(key).has(Rule::Contracts) && !value.is_empty();
        if is_in_force && let Some(name) = contract::name_in(key) {
            writeln!(
                out,
                "            block 0 has no code, so {name} rejects all calls until `dgt contract deploy` stores its \
                 module"
            )?;
        }
    }
    Ok(out.flush()?)
}
