//! `dgt testnet create`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail};
use clap::{Args, value_parser};
use genesis::{Founder, NetworkFile};
use ledger_types::ValidatorId;
use ledger_types::budget::Budget;
use txfamilies::settings::AUTHORIZED_KEYS_MAX;

use super::keys::{admin_file, is_delegate, make_keys};
use super::plan::Plan;
use super::{compose, site, volumes};
use crate::connection::known_networks::KnownNetworks;
use crate::local::default_key;
use crate::membership::quorum::{QuorumChoice, print_advice, tolerance};
use crate::output::{Cell, Column, Format, List};
use dgt::home::Home;
use dgt::home::network_file::write_whole;

const COLUMNS: &[Column] = &[
    Column { key: "node", heading: "NODE" },
    Column { key: "network", heading: "NETWORK" },
    Column { key: "api", heading: "API" },
    Column { key: "admin", heading: "ADMIN" },
    Column { key: "delegate", heading: "DELEGATE" },
    Column { key: "component", heading: "COMPONENT" },
];

#[derive(Debug, Args)]
pub(crate) struct Create {
    /// Number of clusters.
    #[arg(long, default_value_t = 1)]
    clusters: u16,
    /// Number of nodes in each cluster.
    #[arg(long, default_value_t = 4)]
    nodes: u16,
    #[command(flatten)]
    quorum: QuorumChoice,
    /// Number of admin keys that vote on settings and contracts: keys/admin.priv, keys/admin2.priv and so on. More than
    /// half of them must accept a proposal.
    #[arg(long, default_value_t = 1, value_parser = value_parser!(u16).range(1..=AUTHORIZED_KEYS_MAX as i64))]
    voters: u16,
    /// Record the voters as the members alpha, beta and so on, and let only them and the users that they enrol write.
    #[arg(long)]
    closed: bool,
    /// Each member's budget: a rate and a burst, such as "10GB/day 1GB" [default: no limit].
    #[arg(long)]
    budget: Option<Budget>,
    /// The network's folder, which must not exist yet.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// The network's name.
    #[arg(long, default_value = "testnet")]
    name: String,
    /// The first of a range of consecutive ports. Each node takes three ports: one for peers, one for clients and one
    /// for its operator [default: the first node uses 8101, 8108 and 8115, and each further cluster adds 100].
    #[arg(long, value_name = "PORT")]
    port_base: Option<u16>,
    /// Give each node a port for transaction processors and ZeroMQ clients: 4004, 4005 and so on, and each further
    /// cluster adds 100. With --port-base, they follow all other ports.
    #[arg(long)]
    component: bool,
    /// Write a Docker Compose project instead of node folders. The keys are created when the project first starts.
    #[arg(long)]
    compose: bool,
    /// Used by the Docker containers that --compose defines: create the network in their volumes unless it already
    /// exists, and make user UID the owner of the volumes.
    #[arg(long, value_name = "UID", conflicts_with_all = ["compose", "port_base"])]
    volumes: Option<u32>,
}

impl Create {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let plan = Plan::new(self.clusters, self.nodes, self.port_base, self.component)?
            .with_quorum(self.quorum)
            .with_voters(self.voters, self.closed)
            .with_budget(self.budget);
        let target = std::path::absolute(&self.out).with_context(|| format!("{}", self.out.display()))?;
        if let Some(user) = self.volumes {
            return volumes::fill(out, &target, &self.name, plan, user);
        }
        if target.exists() {
            bail!("{} already exists; choose a new folder", target.display());
        }
        let parent = target.parent().with_context(|| format!("{} cannot be created", target.display()))?;
        std::fs::create_dir_all(parent).with_context(|| format!("creating {}", parent.display()))?;
        // Build the network in a temporary folder and then rename the folder, so that the network appears atomically.
        let beside = tempfile::Builder::new().prefix(".dgt-testnet-").tempdir_in(parent);
        let beside = beside.with_context(|| format!("creating a folder in {}", parent.display()))?;
        let made = beside.path().join("network");
        let place =
            || std::fs::rename(&made, &target).with_context(|| format!("creating {}", target.display()));
        if self.compose {
            compose::write(&made, &self.name, plan)?;
            place()?;
            provide_key(out)?;
            return compose::tell(out, &self.out);
        }
        let network = write_network(&made, &self.name, plan)?;
        place()?;
        let ports: Vec<u16> = plan.validators().map(|validator| plan.ports(validator).api.port()).collect();
        KnownNetworks::read().note_creation(&target, network.network_id(), &ports);
        provide_key(out)?;
        tell(out, &self.out, plan, &network)
    }
}

fn provide_key(out: &mut dyn Write) -> Result<()> {
    if let Some(file) = default_key::provide() {
        writeln!(out, "created a new key: {}\n", file.display())?;
    }
    Ok(())
}

/// Writes all files of a network.
fn write_network(root: &Path, name: &str, plan: Plan) -> Result<NetworkFile> {
    let network = make_keys(root, name, plan)?;
    // Before writing the network file, check that it defines a valid block 0.
    network.genesis()?;
    write_whole(&site::network_file(root), &network.to_toml())?;
    for validator in plan.validators() {
        let home = Home::new(&site::node_folder(root, validator))?;
        write_whole(&home.network_file(), &network.to_toml())?;
        write_whole(&home.settings_file(), &settings(name, plan, validator))?;
    }
    Ok(network)
}

fn settings(name: &str, plan: Plan, own: ValidatorId) -> String {
    let ports = plan.ports(own);
    let others = plan.validators().filter(|validator| *validator != own);
    let peers: Vec<String> = others.map(|peer| format!("{peer}={}", plan.ports(peer).network)).collect();
    let component = ports.component.map(|address| format!("[component]\naddress = \"{address}\"\n\n"));
    format!(
        "# The settings of {own} in the test network {name}. `dgt config show` lists all settings.\n\n\
         [api]\naddress = \"{}\"\n\n\
         [admin]\naddress = \"{}\"\n\n\
         {}[network]\naddress = \"{}\"\npeers = \"{}\"\n",
        ports.api,
        ports.admin,
        component.unwrap_or_default(),
        ports.network,
        peers.join(",")
    )
}

/// Prints the list of nodes, followed by the commands to run next.
fn tell(out: &mut dyn Write, folder: &Path, plan: Plan, network: &NetworkFile) -> Result<()> {
    let columns = &COLUMNS[..COLUMNS.len() - usize::from(!plan.has_components())];
    let rows = plan.validators().map(|validator| {
        let ports = plan.ports(validator);
        let delegate = if is_delegate(plan, validator) { "yes" } else { "no" };
        let addresses = [ports.network, ports.api, ports.admin].map(|address| address.to_string());
        let texts = [vec![validator.to_string()], addresses.to_vec(), vec![delegate.to_owned()]].concat();
        texts.into_iter().chain(ports.component.map(|address| address.to_string())).map(Cell::Text).collect()
    });
    List::new(out, Format::Default, columns).print_all(&rows.collect::<Vec<_>>())?;
    let quorum = consensus::Quorum::of(network.topology()).flat_quorum();
    let program = std::env::args().next().unwrap_or_else(|| "dgt".to_owned());
    let folder = folder.display();
    let url = match plan.ports(ValidatorId { cluster: 0, node: 0 }).api {
        api if api.port() == 8108 => String::new(),
        api => format!(" --url http://{api}"),
    };
    writeln!(out)?;
    writeln!(out, "network   {} {}", network.name(), network.network_id())?;
    writeln!(out, "quorum    {quorum} of {}", network.topology().validators().count())?;
    writeln!(out, "          {}", tolerance(network.topology()))?;
    print_advice(out, network.topology())?;
    if plan.voters() > 1 {
        let threshold = network.settings().approval_threshold;
        writeln!(out, "settings  can be changed by {threshold} of {} admin keys", plan.voters())?;
    }
    for (number, Founder { name, nodes, .. }) in (1..).zip(network.members()) {
        let runs = if nodes.is_empty() { "no node".to_owned() } else { nodes.join(" ") };
        writeln!(out, "member    {name} has {folder}/keys/{}.priv, and runs {runs}", admin_file(number))?;
    }
    writeln!(out)?;
    writeln!(out, "start it     {program} testnet up {folder}")?;
    writeln!(out, "look at it   {program} testnet status {folder}")?;
    writeln!(out, "configure it {program} proposal create KEY=VALUE --key {folder}/keys/admin.priv{url}")?;
    if plan.voters() > 1 {
        writeln!(out, "vote on it   {program} proposal vote ID accept --key {folder}/keys/admin2.priv{url}")?;
    }
    if plan.is_closed() {
        writeln!(out, "enrol a user {program} member enrol USER.priv --key {folder}/keys/admin.priv{url}")?;
    }
    writeln!(out, "stop it      {program} testnet down {folder}")?;
    Ok(())
}
