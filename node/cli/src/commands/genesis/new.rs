//! `dgt genesis new`.

use std::io::Write;
use std::path::PathBuf;

use anyhow::{Result, bail};
use clap::Args;
use consensus::quorum::faulty;
use genesis::{NetworkFile, NetworkSettings};
use ledger_types::PublicKey;
use ledger_types::topology::{Cluster, Validator};

use crate::quorum::{QuorumChoice, print_quorum};
use dgt::clock;
use dgt::home::Home;
use dgt::home::member::Member;
use dgt::home::network_file;
use dgt::home::node_keys::NewNode;

#[derive(Debug, Args)]
pub(crate) struct New {
    /// The public keys of the network's nodes: the NAME.pub files that `dgt init` created.
    #[arg(long = "member", value_name = "FILE", num_args = 1.., conflicts_with = "home")]
    members: Vec<PathBuf>,
    /// The number of clusters, all of equal size. Nodes are assigned to them in the order of the --member files.
    #[arg(long, default_value_t = 1, value_name = "COUNT", requires = "members")]
    clusters: usize,
    #[command(flatten)]
    quorum: QuorumChoice,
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
        let network = match self.members.is_empty() {
            true => self.network("lone", &[self.own_node()?])?,
            false => {
                let members = self.members.iter().map(|file| Member::read(file));
                self.network("network", &members.collect::<Result<Vec<_>>>()?)?
            }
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
    fn own_node(&self) -> Result<Member> {
        let home = Home::or_default(self.home.as_deref())?;
        home.create()?;
        let keys = NewNode::read_or_make(&home)?;
        keys.write(&home)?;
        Ok(keys.member("c1-1")?)
    }

    fn network(&self, name: &str, members: &[Member]) -> Result<NetworkFile> {
        let count = members.len();
        let clusters = self.clusters;
        if clusters == 0 || !count.is_multiple_of(clusters) {
            bail!("--clusters {clusters}: {count} nodes cannot be divided into clusters of equal size");
        }
        let size = count / clusters;
        let validator = |(index, member): (usize, &Member)| Validator {
            name: member.name.clone(),
            vote_key: member.vote_key,
            net_key: member.net_key,
            // The first f + 1 nodes are delegates, where f is the number of faulty nodes that the cluster tolerates.
            delegate: index <= faulty(size),
        };
        let cluster = |(number, members): (usize, &[Member])| Cluster {
            name: format!("c{number}"),
            validators: members.iter().enumerate().map(validator).collect(),
        };
        let clusters = (1..).zip(members.chunks(size)).map(cluster).collect();
        let settings = self.settings(members)?;
        let name = self.name.as_deref().unwrap_or(name);
        Ok(self.quorum.apply(NetworkFile::new(name, clock::wall_ms(), settings, clusters)?))
    }

    /// Builds the network's settings. The authorized keys are those given with `--authorized-key`, or by default the
    /// distinct admin keys of all nodes.
    fn settings(&self, members: &[Member]) -> Result<NetworkSettings> {
        let mut keys = self.authorized_keys.clone();
        if keys.is_empty() {
            for member in members {
                let key = member.admin_key()?;
                if !keys.contains(&key) {
                    keys.push(key);
                }
            }
        }
        let more_than_half = u32::try_from(keys.len() / 2 + 1)?;
        let default = if self.members.is_empty() { 1 } else { more_than_half };
        let approval_threshold = self.approval_threshold.unwrap_or(default);
        Ok(NetworkSettings { approval_threshold, ..NetworkSettings::new(keys) })
    }
}
