//! `dgt join`: prepares a node's folder so that the node can become a validator of a running network.

mod flags;
mod folder;
mod next_steps;
mod snapshot;

use std::io::Write;

use anyhow::{Result, ensure};
use ledger_types::Topology;
use txfamilies::topology::TopologyChange;

pub(super) use self::flags::Join;
use self::folder::MachineKeys;
use self::snapshot::Beginning;
use crate::ask::confirm_or_refuse;
use crate::connection::client::Connection;
use crate::connection::credentials;
use crate::joining::{NewValidator, ServedNetwork};
use crate::local::local_node::Port;
use crate::local::node_flags::settings_of;
use crate::membership::{cautions, check_addresses, read_changeable};
use crate::output::printable;
use dgt::exposure;
use dgt::home::Home;
use dgt::home::unused;
use dgt::login::sources::note_login;
use dgt::runs::ChainSource;

impl Join {
    /// Runs the command. No file is written until all checks have passed.
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let home = Home::new(&self.home)?;
        let connection = self.first_node();
        connection.require_known_protocol("a node of this version cannot join the network")?;
        let membership = read_changeable(&connection)?;
        let network = self.network(&connection)?;
        folder::check_network(&home, &network.file)?;
        self.unvoted.confirm(&network.unvoted, &network.file.lineage())?;
        let keys = MachineKeys::read_or_make(&home)?;
        let change = self.change(&network.committee, &keys)?;
        change.iter().try_for_each(|change| check_addresses(&connection, change))?;
        let retired = |change| cautions::retired_keys(&network.anchor, change, cautions::NEWER_KEYS);
        if !self.allow_retired_key
            && let Some(warning) = change.iter().flat_map(retired).next()
        {
            confirm_or_refuse(
                &format!("{warning}\nJoin with the retired key?"),
                format_args!("{warning}. To join with the retired key, add --allow-retired-key"),
            )?;
        }
        let beginning = Beginning::choose(&home, &self, &network)?;
        let sources: Vec<ChainSource> = self.urls.iter().cloned().map(ChainSource::Node).collect();
        note_login(&home, &sources, &credentials::all())?;
        folder::write(&home, &self, &network, &keys, change.as_ref())?;

        let settings = settings_of(&home)?;
        let own = Connection::new(Port::Rest.url(&settings));
        writeln!(out, "network   {} {}", network.file.name(), self.network_id)?;
        writeln!(out, "keys      {}", home.keys().display())?;
        writeln!(out, "settings  {}", home.settings_file().display())?;
        let is_restored = change.is_none() && !unused::has_ledger(&home.data());
        beginning.prepare(out)?;
        writeln!(out)?;
        next_steps::for_members(out, &connection, &membership, change.as_ref())?;
        let gap = next_steps::Gap::find(&home, &self, network.file.lineage().current());
        next_steps::for_operator(out, &self, gap, &own, is_restored)?;
        for refusal in exposure::refusals(&home, &settings) {
            writeln!(out, "Before you start the node: {refusal}")?;
        }
        Ok(())
    }

    /// The first node that does not report another network. If all do, the first one's failure explains that.
    fn first_node(&self) -> Connection {
        let is_foreign = |node: &Connection| node.network_id().is_ok_and(|id| id != self.network_id);
        let mut nodes = self.urls.iter().cloned().map(Connection::new);
        nodes.find(|node| !is_foreign(node)).unwrap_or_else(|| Connection::new(self.urls[0].clone()))
    }

    /// Asks the other URLs if the first fails: it may have pruned `--block`.
    fn network(&self, first: &Connection) -> Result<ServedNetwork> {
        let fetch = |node: &Connection| ServedNetwork::fetch(node, self.network_id, self.block);
        let mut others = self.urls[1..].iter().cloned().map(Connection::new);
        fetch(first).or_else(|error| others.find_map(|other| fetch(&other).ok()).ok_or(error))
    }

    /// The committee change that admits this machine. `None` if the machine is already a validator.
    fn change(&self, committee: &Topology, keys: &MachineKeys) -> Result<Option<TopologyChange>> {
        let (vote_key, net_key) = keys.public()?;
        if let Some(own) = committee.find(&vote_key).and_then(|id| committee.validator(id)) {
            ensure!(
                own.name == self.name,
                "the keys in {} belong to the validator {}; use another folder",
                self.home.display(),
                printable(&own.name)
            );
            ensure!(
                own.net_key == net_key,
                "{} contains the vote key of {}, but not that validator's net key. Restore the net key, or use an \
                 empty folder",
                self.home.display(),
                self.name
            );
            return Ok(None);
        }
        let machine =
            NewValidator { name: self.name.clone(), address: self.address.clone(), vote_key, net_key };
        let step = machine.step(committee, self.cluster.as_deref())?;
        // Do not check the step against the committee. The step may be valid only when combined with the steps that
        // admit other machines.
        Ok(Some(TopologyChange { steps: vec![step], force: false }))
    }
}
