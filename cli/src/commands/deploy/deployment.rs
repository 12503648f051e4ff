//! What a member's nodes need to run, checked against the network's id. Compose and Helm differ only in how they write it.

use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use dgt_client::url::masked;
use genesis::NetworkFile;
use ledger_types::{NetworkId, PublicKey, Topology};
use txfamilies::topology::TopologyChange;

use super::flags::DeployFlags;
use crate::ask::confirm_or_refuse;
use crate::connection::client::Connection;
use crate::joining::{NewValidator, ServedNetwork, peers};
use crate::membership::{cautions, check_addresses, read_changeable};
use crate::output::printable;
use dgt::config::format_peers;
use dgt::home::company::{Company, CompanyNode, parse_label};
use dgt::home::key_bundle::KeyBundle;
use dgt::home::network_file::{check_time, read_network};

pub(super) struct Deployment {
    /// Like the nodes' names, it has passed [`parse_label`].
    pub(super) member: String,
    pub(super) admin_key: PublicKey,
    pub(super) network: NetworkFile,
    pub(super) nodes: Vec<DeployedNode>,
    /// The settings that all nodes need to join, by name. Empty for the founders of a network.
    pub(super) settings: Vec<(&'static str, String)>,
    /// Admits the nodes that the committee does not list yet.
    pub(super) change: Option<TopologyChange>,
    pub(super) has_ipv6: bool,
}

pub(super) struct DeployedNode {
    pub(super) name: String,
    host: String,
    /// The port at which the other validators reach it.
    pub(super) port: u16,
}

impl DeployedNode {
    fn new(node: &CompanyNode, network: &NetworkFile) -> Result<Self> {
        let name = parse_label(&node.name).map_err(anyhow::Error::msg)?;
        let address = node.address.as_ref().or(network.addresses().get(&name));
        let address = address.with_context(|| {
            format!(
                "no address is known for the node {name}: neither the member's file nor the \
                 network file contains one"
            )
        })?;
        let (host, port) = address.rsplit_once(':').context("the address has no port")?;
        Ok(Self { name, host: host.to_owned(), port: port.parse()? })
    }

    pub(super) fn address(&self) -> String {
        format!("{}:{}", self.host, self.port)
    }
}

impl Deployment {
    pub(super) fn read(flags: &DeployFlags) -> Result<Self> {
        let file = flags.member_file();
        ensure!(file.exists(), "{} does not exist; `dgt member init` creates it", file.display());
        let company = Company::read(&file)?;
        let member = parse_label(&company.name).map_err(anyhow::Error::msg)?;
        let own = selected(&company, &flags.nodes)?;
        let given = flags.network.as_deref().map(|path| verified(path, flags.network_id)).transpose()?;
        let connection = flags.join.first().map(|url| Connection::new(url.clone()));
        let fetch = |connection| ServedNetwork::fetch(connection, flags.network_id, flags.block);
        let served = connection.as_ref().map(fetch).transpose()?;
        let network =
            given.or_else(|| Some(served.as_ref()?.file.clone())).context("pass --network or --join")?;
        match &served {
            Some(served) => flags.unvoted.confirm(&served.unvoted, &network.lineage())?,
            None => flags.unvoted.note_unchecked(&network.lineage()),
        }
        let nodes = own.iter().map(|node| DeployedNode::new(node, &network)).collect::<Result<_>>()?;
        let (admin_key, has_ipv6) = (company.admin_key, flags.ipv6);
        let mut deployment =
            Self { member, admin_key, network, nodes, settings: Vec::new(), change: None, has_ipv6 };
        match connection.zip(served) {
            Some((connection, served)) => deployment.join(flags, &own, &connection, &served)?,
            None => {
                deployment.check_founders(&own).and_then(|()| check_record(&company, &deployment.network))?;
                deployment.check_admin_key(flags)?;
            }
        }
        Ok(deployment)
    }

    /// Whether a URL in the settings has a password, which makes the files that contain them secret.
    pub(super) fn has_password(&self) -> bool {
        self.settings.iter().any(|(_, value)| masked(value) != *value)
    }

    fn check_founders(&self, own: &[&CompanyNode]) -> Result<()> {
        let topology = self.network.topology();
        check_time(&self.network)?;
        for node in own {
            let name = &node.name;
            ensure!(
                is_listed(topology, node)?,
                "the network file does not list the keys of {name}. If the network is already running, pass --join \
                 URL. If the network is new, the network file was created from other keys than this node's"
            );
            ensure!(
                topology.find(&node.vote_key) == topology.find_by_net_key(&node.net_key),
                "the net key of {name} matches the network file, but its vote key does not. If the node rotated its \
                 vote key after the file was written, pass --join URL to read the current keys from the running \
                 network"
            );
        }
        let names = topology.validators().map(|(_, validator)| validator.name.as_str());
        let is_alone = |name: &str| matches!(own, [only] if only.name == name);
        let lacking: Vec<&str> =
            names.filter(|name| !self.network.addresses().contains_key(*name) && !is_alone(name)).collect();
        ensure!(
            lacking.is_empty(),
            "the network file has no address for {}: add lines such as a1 = \"HOST:PORT\" under [addresses]. Adding \
             addresses does not change the network's id",
            printable(&lacking.join(", "))
        );
        Ok(())
    }

    /// The admin keys of block 0 control every later change, so a member that is left out cannot add itself.
    fn check_admin_key(&self, flags: &DeployFlags) -> Result<()> {
        if flags.allow_unlisted_admin_key || self.network.settings().authorized_keys.contains(&self.admin_key)
        {
            return Ok(());
        }
        let problem = format!(
            "the network file does not list the admin key of {}, so that member cannot vote on settings or \
             validators. Get a corrected file, or pass --join URL if the key was voted in later",
            self.member
        );
        require_consent(&problem, "deploy without a vote", "--allow-unlisted-admin-key")
    }

    fn join(
        &mut self,
        flags: &DeployFlags,
        own: &[&CompanyNode],
        connection: &Connection,
        served: &ServedNetwork,
    ) -> Result<()> {
        let mut change = TopologyChange::default();
        for (node, deployed) in own.iter().zip(&self.nodes) {
            if is_listed(&served.committee, node)? {
                check_bundle(flags, node, &served.committee)?;
            } else {
                let CompanyNode { name, vote_key, net_key, .. } = (*node).clone();
                let is_taken = served.committee.validators().any(|(_, validator)| validator.name == name);
                if is_taken && !flags.replace_validator {
                    let problem = format!(
                        "the network has a validator {name} with other keys. If that validator is not yours, run \
                         `dgt member init` again with another name for the node"
                    );
                    require_consent(&problem, "replace that validator", "--replace-validator")?;
                }
                let new = NewValidator { name, address: deployed.address(), vote_key, net_key };
                change.steps.push(new.step(&served.committee, flags.cluster.as_deref())?);
            }
        }
        if !change.steps.is_empty() {
            check_addresses(connection, &change)?;
            let remedy = "make new keys with `dgt member init` and another name for the node";
            if !flags.allow_retired_key
                && let Some(problem) = cautions::retired_keys(&served.anchor, &change, remedy).first()
            {
                require_consent(problem, "join with the retired key", "--allow-retired-key")?;
            }
            // Fails if the network's protocol has a fixed committee.
            read_changeable(connection)?;
            self.change = Some(change);
        }
        self.settings.push(("network.join", flags.join.join(",")));
        self.settings.extend(served.checkpoint.map(|it| ("network.checkpoint", it.to_string())));
        let in_file = Vec::from_iter(self.network.addresses().clone());
        let others = peers(served, &flags.join[0], None, in_file.clone())?.split_off(in_file.len());
        self.settings.extend((!others.is_empty()).then(|| ("network.peers", format_peers(&others))));
        Ok(())
    }
}

/// Whoever wrote the network file could have given this member's name, or its private values, to somebody else.
fn check_record(company: &Company, network: &NetworkFile) -> Result<()> {
    let Company { name, admin_key, nodes } = company;
    let is_own = |listed: &String| {
        let mut validators = network.topology().validators().filter(|(_, it)| it.name == *listed);
        validators.any(|(_, it)| nodes.iter().any(|node| node.net_key == it.net_key))
    };
    for member in network.members().iter().filter(|it| it.admin_key == *admin_key || it.name == *name) {
        ensure!(
            member.admin_key == *admin_key,
            "the network file lists {name} with another admin key. If you have replaced that key since, pass --join \
             URL, so that dgt checks the running network instead"
        );
        ensure!(
            member.name == *name,
            "the network file lists the admin key of {name} under another member name, {}",
            member.name
        );
        if let Some(foreign) = member.nodes.iter().find(|node| !is_own(node)) {
            bail!(
                "the network file lets {} get the private values of {name}, but that node does not belong to this \
                 member. If the node belonged to this member when the network was created, the network file is \
                 outdated. In that case, pass --join URL, so that dgt checks the running network instead",
                printable(foreign)
            );
        }
    }
    Ok(())
}

fn selected<'a>(company: &'a Company, names: &[String]) -> Result<Vec<&'a CompanyNode>> {
    if let Some(name) = names.iter().find(|name| !company.nodes.iter().any(|node| node.name == **name)) {
        let known = Vec::from_iter(company.nodes.iter().map(|node| node.name.as_str())).join(", ");
        bail!("--node {}: {} has only {}", printable(name), company.name, printable(&known));
    }
    Ok(company.nodes.iter().filter(|node| names.is_empty() || names.contains(&node.name)).collect())
}

fn verified(path: &Path, id: NetworkId) -> Result<NetworkFile> {
    let network = read_network(path)?;
    let lineage = network.genesis().with_context(|| path.display().to_string())?.lineage;
    let found = lineage.current();
    let advice = match lineage.as_of(id) {
        Some(_) => "a rollback has changed the id, so confirm the new one with the other members",
        None => {
            "get the right file from the other members. After a rollback, that is a node's etc/network.toml"
        }
    };
    ensure!(found == id, "{} belongs to network {found}, not to {id}: {advice}", path.display());
    Ok(network)
}

/// Looks for the net key, because a node may have rotated its vote key.
fn is_listed(committee: &Topology, node: &CompanyNode) -> Result<bool> {
    let listed = committee.find_by_net_key(&node.net_key).and_then(|id| committee.validator(id));
    if let Some(other) = listed.filter(|validator| validator.name != node.name) {
        bail!("the network lists the keys of {} under the name {}", node.name, printable(&other.name));
    }
    Ok(listed.is_some())
}

/// The member's file keeps a node's first vote key, so only the bundle tells whether a restored node could vote.
fn check_bundle(flags: &DeployFlags, node: &CompanyNode, committee: &Topology) -> Result<()> {
    let path = flags.bundle(&node.name);
    let listed = committee.find_by_net_key(&node.net_key).and_then(|id| committee.validator(id));
    // The site can be written by a user who cannot read the secrets, or on a machine that has none.
    let (Some(listed), Ok(bundle)) = (listed, KeyBundle::read_file(&path)) else { return Ok(()) };
    if flags.allow_outdated_bundle || bundle.has(listed.vote_key) {
        return Ok(());
    }
    let problem = format!(
        "{} is outdated: it does not contain the vote key that the network lists for {}, so a node cannot vote with \
         this bundle. Replace the bundle with one from `dgt keys export`. If the node's keys are lost, see \
         docs/operate/runbook.md#restoring-without-a-backup-or-a-bundle",
        path.display(),
        node.name
    );
    require_consent(&problem, "keep the outdated bundle", "--allow-outdated-bundle")
}

/// `flag` takes the place of the prompt in a script.
fn require_consent(problem: &str, action: &str, flag: &str) -> Result<()> {
    confirm_or_refuse(
        &format!("{problem}.\nDo you want to {action}?"),
        format_args!("{problem}. To {action}, add {flag}"),
    )
}
