//! `dgt genesis new`.

use std::collections::BTreeMap;
use std::io::Write;
use std::path::PathBuf;

use anyhow::{Context as _, Result, bail};
use clap::Args;
use consensus::quorum::faulty;
use genesis::{Founder, NetworkFile, NetworkSettings};
use ledger_types::budget::{Budget, BudgetError};
use ledger_types::topology::{Cluster, Validator};
use ledger_types::{PublicKey, setting};

use crate::membership::quorum::{QuorumChoice, print_quorum};
use crate::output::printable;
use crate::proposals::budget;
use dgt::clock;
use dgt::home::Home;
use dgt::home::company::{Company, CompanyNode};
use dgt::home::network_file;
use dgt::home::node_keys::NewNode;

/// Suits disks of 1 TB (docs/operate/budgets.md). On smaller ones, the nodes also limit each member's share of the disk.
const DEFAULT_BUDGET: Budget = Budget::Limited { per_day: 10_000_000_000, burst: 1_000_000_000 };

#[derive(Debug, Args)]
pub(crate) struct New {
    /// The public keys of the network's nodes: the NAME.pub files that `dgt member init` or `dgt init` created.
    #[arg(long = "member", value_name = "FILE", num_args = 1.., conflicts_with = "home")]
    members: Vec<PathBuf>,
    /// The number of clusters, all of equal size. Nodes are assigned to them in the order of the --member files.
    #[arg(long, default_value_t = 1, value_name = "COUNT", requires = "members")]
    clusters: usize,
    #[command(flatten)]
    quorum: QuorumChoice,
    /// Record the members in block 0, and let only them and the users that they enrol write. This is the default
    /// with --member.
    #[arg(long, requires = "members")]
    closed: bool,
    /// Let any key write, even one that no member has enrolled.
    #[arg(long, conflicts_with = "closed")]
    open: bool,
    /// Each member's budget: a rate and a burst, or `none` [default: "10GB/day 1GB" with --member, otherwise none].
    #[arg(long, value_parser = parse_budget)]
    budget: Option<Budget>,
    /// The network's name [default: "network" with --member, otherwise "lone"].
    #[arg(long)]
    name: Option<String>,
    /// The node's folder, for a single-node network (without --member). Missing keys are created [default: $DGT_HOME,
    /// else dgt_clust/c1/dgt1].
    #[arg(long, value_name = "DIR")]
    home: Option<PathBuf>,
    /// A public key that can vote on settings. Can be repeated [default: the admin keys of all nodes].
    #[arg(long = "authorized-key", value_name = "KEY")]
    authorized_keys: Vec<PublicKey>,
    /// How many of the authorized keys must accept a change [default: more than half, or 1 without --member].
    #[arg(long)]
    approval_threshold: Option<u32>,
    /// The output file, which must not exist yet.
    #[arg(long, value_name = "FILE", default_value = "network.toml")]
    out: PathBuf,
}

impl New {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        if self.out.exists() {
            bail!("{} already exists", self.out.display());
        }
        let members = self.members.iter().map(|file| Company::read(file)).collect::<Result<Vec<_>>>()?;
        let network = match members.is_empty() {
            true => self.network("lone", &[self.own_node()?])?,
            false => self.network("network", &members)?,
        };
        // Before writing the file, check that it defines a valid block 0.
        network.genesis()?;
        network_file::write_whole(&self.out, &network.to_toml())?;
        let file = self.out.display();
        writeln!(out, "created {file}")?;
        writeln!(out, "network  {}", network.network_id())?;
        if self.members.is_empty() {
            let home =
                self.home.as_ref().map(|home| format!(" --home {}", home.display())).unwrap_or_default();
            writeln!(out, "start it with: dgt start{home} --network {file}")?;
            return Ok(());
        }
        print_quorum(out, network.topology())?;
        let settings = network.settings();
        let threshold = settings.approval_threshold;
        let keys = settings.authorized_keys.len();
        writeln!(out, "settings    can be changed by {threshold} of {keys} admin keys")?;
        writeln!(out, "writers     {}", super::show::writers(&network))?;
        super::show::print_budget(out, &network)?;
        print_companies(out, &members, &settings.authorized_keys)?;
        if network.addresses().len() == network.topology().validators().count() {
            let id = network.network_id();
            writeln!(
                out,
                "Send {file} to all members. Each checks it with `dgt genesis show {file}`, compares the"
            )?;
            writeln!(out, "network's id with the others by phone, and runs this, or `dgt deploy helm`:")?;
            writeln!(out, "  dgt deploy compose MEMBER --network {file} --network-id {id} --out site")?;
            return Ok(());
        }
        writeln!(
            out,
            "Send {file} to all members. Each checks it with `dgt genesis show {file}`, sets network.address and"
        )?;
        writeln!(
            out,
            "network.peers in etc/dgt.toml, and starts its nodes with it: dgt start --home DIR --network {file}"
        )?;
        Ok(())
    }

    /// Returns the public keys of the node in `--home`. Creates any keys that are missing.
    fn own_node(&self) -> Result<Company> {
        let home = Home::or_default(self.home.as_deref())?;
        home.create()?;
        let keys = NewNode::read_or_make(&home)?;
        keys.write(&home)?;
        Company::of_node(&keys.member("c1-1")?)
    }

    fn network(&self, name: &str, members: &[Company]) -> Result<NetworkFile> {
        let nodes: Vec<CompanyNode> = members.iter().flat_map(|member| member.nodes.clone()).collect();
        let count = nodes.len();
        let clusters = self.clusters;
        if clusters == 0 || !count.is_multiple_of(clusters) {
            bail!("--clusters {clusters}: {count} nodes cannot be divided into clusters of equal size");
        }
        let size = count / clusters;
        let validator = |(index, member): (usize, &CompanyNode)| Validator {
            name: member.name.clone(),
            vote_key: member.vote_key,
            net_key: member.net_key,
            // The first f + 1 nodes are delegates, where f is the number of faulty nodes that the cluster tolerates.
            delegate: index <= faulty(size),
        };
        let cluster = |(number, members): (usize, &[CompanyNode])| Cluster {
            name: format!("c{number}"),
            validators: members.iter().enumerate().map(validator).collect(),
        };
        let clusters = (1..).zip(nodes.chunks(size)).map(cluster).collect();
        let settings = self.settings(members)?;
        let name = self.name.as_deref().unwrap_or(name);
        let mut network = NetworkFile::new(name, clock::wall_ms(), settings, clusters)?;
        let is_closed = self.closed || !(self.open || self.members.is_empty());
        if is_closed {
            let founders = founders(members, &network.settings().authorized_keys);
            network = network.with_members(founders, true).context(
                "cannot record the members of a closed network. Correct the members' files, or add --open to let any \
                 key write",
            )?;
        }
        Ok(self.quorum.apply(network.with_addresses(addresses(&nodes)?)?))
    }

    /// Builds the network's settings. The authorized keys are those given with `--authorized-key`, or by default the
    /// distinct admin keys of all nodes.
    fn settings(&self, members: &[Company]) -> Result<NetworkSettings> {
        let mut keys = self.authorized_keys.clone();
        if keys.is_empty() {
            for member in members {
                let key = member.admin_key;
                if !keys.contains(&key) {
                    keys.push(key);
                }
            }
        }
        let more_than_half = u32::try_from(keys.len() / 2 + 1)?;
        let default = if self.members.is_empty() { 1 } else { more_than_half };
        let approval_threshold = self.approval_threshold.unwrap_or(default);
        let default_budget = if self.members.is_empty() { None } else { Some(DEFAULT_BUDGET) };
        let mut other = budget::first_settings(self.budget.or(default_budget))?;
        if self.open {
            other.insert(setting::OPEN.to_owned(), true.to_string());
        }
        Ok(NetworkSettings { approval_threshold, other, ..NetworkSettings::new(keys) })
    }
}

/// `none` is stored as `unlimited`, so that the ledger shows that the members have decided against a limit.
fn parse_budget(text: &str) -> Result<Budget, BudgetError> {
    if text.eq_ignore_ascii_case("none") { Ok(Budget::Unlimited) } else { text.parse() }
}

/// A company may have listed more nodes than was agreed, and each node votes on blocks.
fn print_companies(out: &mut dyn Write, companies: &[Company], voters: &[PublicKey]) -> Result<()> {
    let fewest = companies.iter().map(|company| company.nodes.len()).min().unwrap_or(0);
    for (index, Company { name, admin_key, nodes }) in companies.iter().enumerate() {
        let name = printable(name);
        let names: Vec<_> = nodes.iter().map(|node| printable(&node.name)).collect();
        writeln!(out, "member      {name}: {}", names.join(" "))?;
        let count = nodes.len();
        if count > fewest {
            writeln!(
                out,
                "            {name} has {count} nodes, and so more votes on blocks than a member with {fewest}"
            )?;
        }
        if let Some(other) = companies[..index].iter().find(|other| other.admin_key == *admin_key) {
            writeln!(out, "            {name} has the same admin key as {}", printable(&other.name))?;
        }
        if !voters.contains(admin_key) {
            writeln!(out, "            {name} only runs nodes: its admin key is not an --authorized-key")?;
        }
    }
    Ok(())
}

/// Files with the same admin key are those of one member's nodes. Only the `voters` are members.
fn founders(companies: &[Company], voters: &[PublicKey]) -> Vec<Founder> {
    let mut founders: Vec<Founder> = Vec::new();
    for Company { name, admin_key, nodes } in companies {
        if !voters.contains(admin_key) {
            continue;
        }
        let nodes = nodes.iter().map(|node| node.name.clone());
        match founders.iter_mut().find(|founder| founder.admin_key == *admin_key) {
            Some(founder) => founder.nodes.extend(nodes),
            None => {
                founders.push(Founder { name: name.clone(), admin_key: *admin_key, nodes: nodes.collect() });
            }
        }
    }
    founders
}

fn addresses(nodes: &[CompanyNode]) -> Result<BTreeMap<String, String>> {
    let known = nodes.iter().filter_map(|node| Some((node.name.clone(), node.address.clone()?)));
    let addresses: BTreeMap<String, String> = known.collect();
    let mut owners = BTreeMap::new();
    for (name, address) in &addresses {
        if let Some(other) = owners.insert(address.to_ascii_lowercase(), name) {
            bail!("{other:?} and {name:?} both have the address {address}");
        }
    }
    Ok(addresses)
}
