//! A node's identity: its keys, network and validator id. Shared by `dgt start` and `dgt doctor`.
//!
//! Nothing is written until all checks have passed. A new single-node network is created only if there is no sign that
//! the folder already belongs to another network.

use std::path::Path;

use anyhow::{Context as _, Result};
use consensus::store::Operator;
use genesis::{Genesis, NetworkFile};
use ledger_types::{Lineage, NetworkId, PrivateKey, Topology, ValidatorId, VoteKey};

use crate::clock;
use crate::config::Settings;
use crate::home::Home;
use crate::home::names;
use crate::home::network_file::{check_time, read_network, write_whole};
use crate::home::node_keys::{NewNode, ed25519, net_secret, read_needed};
use crate::home::original_dgt;
use crate::home::peers::{check_first_committee, may_have_later_committee, with_file_addresses};
use crate::home::refusal::{Refusal, Subject};
use crate::home::signing_key::SigningKey;
use crate::home::unfinished_restore::UnfinishedRestore;
use crate::home::unfinished_switch;
use crate::home::unused::{self, Stored};
use crate::reason::reason;

/// The suggested fix for an invalid network file.
const OTHER_FILE: &str = "get the file from a member that runs a node, and check it with `dgt genesis show`";

pub struct Identity {
    pub genesis: Genesis,
    /// `None` for a replica.
    pub seat: Option<Seat>,
    /// The node's keys, if it is about to create a single-node network.
    new_node: Option<NewNode>,
    /// The network file to write to the node's folder, if one must be written.
    new_file: Option<NetworkFile>,
    /// Whether the folder contains an unused ledger that belongs to another network.
    is_ledger_stale: bool,
}

/// The part of a node's identity that exists only if the node has keys. A replica has no `Seat`.
pub struct Seat {
    /// The node's place according to the network file. `None` if the committee may have changed since genesis.
    pub own: Option<ValidatorId>,
    pub net_key: PrivateKey,
}

impl Seat {
    fn read(
        home: &Home,
        settings: &Settings,
        genesis: &Genesis,
        operator: Operator,
    ) -> Result<Self, Refusal> {
        let vote_key = read_needed(home, "vote")?;
        let net_key = net_secret(home, &read_needed(home, "net")?)?;
        // After a restore, the vote key may be missing from the network file because it belongs to a later committee.
        // That cannot be checked here: only the ledger records later committees, and the ledger may be empty.
        let has_restored_later_key =
            operator == Operator::Restored && genesis.topology.find(&VoteKey(ed25519(&vote_key)?)).is_none();
        if has_restored_later_key || may_have_later_committee(home, settings) {
            return Ok(Self { own: None, net_key });
        }
        let own = place(&genesis.topology, home, &vote_key, &net_key)?;
        let settings = &with_file_addresses(settings, &genesis.file);
        check_first_committee(settings, &genesis.topology, own, &net_key).map_err(|error| {
            let fix =
                "correct etc/dgt.toml, or put the right net key into keys/ (docs/operate/network.md, Addresses)";
            Refusal::new(Subject::Network, reason(&error), fix)
        })?;
        Ok(Self { own: Some(own), net_key })
    }
}

/// What is created at startup.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Beginning {
    /// Nothing: the folder already belongs to a node.
    Nothing,
    /// A single-node network.
    Network,
    /// A single-node network and the node's keys.
    NetworkAndKeys,
}

/// The network file used at startup.
struct Told {
    file: NetworkFile,
    genesis: Genesis,
    /// Whether the network file has yet to be written to the node's folder.
    is_new: bool,
    is_ledger_stale: bool,
}

impl Identity {
    /// Reads a node's folder without changing it. `given` is the network file supplied for a first start. If there is
    /// none, a new node forms a single-node network.
    ///
    /// # Errors
    /// Fails if something is missing or inconsistent. The error describes the problem.
    pub fn read(
        home: &Home,
        settings: &Settings,
        given: Option<&Path>,
        operator: Operator,
    ) -> Result<Self, Refusal> {
        original_dgt::check(home)?;
        unfinished_switch::check(home)?;
        let Some(told) = told(home, given)? else { return Self::alone(home, settings) };
        let seat = settings
            .follow
            .is_empty()
            .then(|| Seat::read(home, settings, &told.genesis, operator))
            .transpose()?;
        let Told { file, genesis, is_new, is_ledger_stale } = told;
        let is_alone = genesis.topology.validators().count() == 1
            && seat.as_ref().is_some_and(|seat| seat.own.is_some());
        if is_alone && operator != Operator::Restored {
            check_chain_is_new(home)?;
        }
        if is_new {
            home.check_settling()?;
        }
        let new_file = is_new.then_some(file);
        Ok(Self { genesis, seat, new_node: None, new_file, is_ledger_stale })
    }

    /// The identity for a new single-node network. Fails if there is any sign that the folder belongs to another
    /// network.
    fn alone(home: &Home, settings: &Settings) -> Result<Self, Refusal> {
        let file = home.network_file();
        let file = file.display();
        if unused::has_ledger(&home.data()) {
            let what = format!("{file} is missing, but there is a ledger in {}", home.data().display());
            let fix = "restore the file; in a network of several members, run `dgt start --network FILE` with \
                        the file that all members share";
            return Err(Refusal::new(Subject::Network, what, fix));
        }
        if home.download().exists() {
            let what = format!(
                "{file} is missing, and a snapshot in {} is not installed yet",
                home.data().display()
            );
            return Err(Refusal::new(Subject::Network, what, "run `dgt snapshot install` again"));
        }
        if !settings.follow.is_empty() || !settings.join.is_empty() {
            let what =
                format!("a replica needs the network file to verify blocks, but {file} does not exist");
            let fix = "get the file from a member whom you trust, and pass it with --network FILE";
            return Err(Refusal::new(Subject::Network, what, fix));
        }
        if !settings.peers.is_empty() {
            let what = format!("network.peers is set, but {file} does not exist");
            let fix = "run `dgt start --network FILE` with the file that all members share; without it, \
                        this node would create a network of one";
            return Err(Refusal::new(Subject::Network, what, fix));
        }
        let marker = home.has_network_marker();
        if marker.symlink_metadata().is_ok() {
            let what = format!("{file} is missing, and this node's keys belong to an existing network");
            let fix = format!(
                "if you are restoring this node, run `dgt backup restore` until it succeeds. Otherwise, pass the \
                 network file with --network FILE. To create a new single-node network with these keys instead, \
                 remove {}",
                marker.display()
            );
            return Err(Refusal::new(Subject::Network, what, fix));
        }
        home.check_settling()?;
        let keys = NewNode::read_or_make(home)?;
        let (vote_key, net_key) = keys.public()?;
        let network = NetworkFile::lone(vote_key, net_key, keys.admin.public_key(), clock::wall_ms());
        let made = network.and_then(|network| Ok((network.genesis()?, network)));
        let (genesis, network) = made.map_err(|error| {
            Refusal::new(
                Subject::Keys,
                error.to_string(),
                "put this node's own keys into the keys folder; they must all be different",
            )
        })?;
        let own = ValidatorId { cluster: 0, node: 0 };
        let seat = Some(Seat { own: Some(own), net_key: net_secret(home, &keys.net)? });
        let new_node = Some(keys);
        let new_file = Some(network);
        Ok(Self { genesis, seat, new_node, new_file, is_ledger_stale: false })
    }

    pub fn beginning(&self) -> Beginning {
        match &self.new_node {
            None => Beginning::Nothing,
            Some(keys) if keys.is_missing("vote") => Beginning::NetworkAndKeys,
            Some(_) => Beginning::Network,
        }
    }

    /// Writes the keys and the network file that the folder lacks, and removes the mark of a failed restore.
    ///
    /// # Errors
    /// Fails if a write fails, or if one of the missing key files has been created since the folder was read.
    pub fn settle(&self, home: &Home) -> Result<()> {
        if let Some(keys) = &self.new_node {
            keys.write(home)?;
        }
        UnfinishedRestore::remove(home)?;
        let Some(file) = &self.new_file else { return Ok(()) };
        // Discard the stale ledger before replacing the network file, so that rerunning the command after a crash
        // finishes the job.
        if self.is_ledger_stale {
            unused::discard(&home.data())?;
        }
        let lineage = file.lineage();
        let is_known = read_network(&home.network_file()).is_ok_and(|stored| stored.lineage() == lineage);
        if lineage.origin().is_some() && !is_known {
            tracing::info!(
                network = %lineage.current(),
                "adopting a network file with rollback records, which can replace the validators without a vote. \
                 Confirm this network id with members that you already trust"
            );
        }
        write_whole(&home.network_file(), &file.to_toml())
    }
}

/// A network's only validator has nobody to fetch blocks from, so without its backup it would begin the chain again.
fn check_chain_is_new(home: &Home) -> Result<(), Refusal> {
    if UnfinishedRestore::read(home) < Some(UnfinishedRestore::Set) || unused::has_ledger(&home.data()) {
        return Ok(());
    }
    let what = "the restore of a backup did not finish, so starting this node would restart its network's chain from \
                block 0";
    let fix = format!(
        "run `dgt backup restore` until it succeeds. If the network has gained other validators since the backup, \
         you can run `dgt join` instead. To start over with an empty ledger instead, remove {}",
        UnfinishedRestore::file(home).display()
    );
    Err(Refusal::new(Subject::Folder, what, fix))
}

/// Chooses between the network file in the node's folder and the `given` one. Returns `None` if neither exists.
fn told(home: &Home, given: Option<&Path>) -> Result<Option<Told>, Refusal> {
    let path = home.network_file();
    let read = |path: &Path| {
        let read = || -> Result<_> {
            let file = read_network(path)?;
            let genesis = file.genesis().with_context(|| path.display().to_string())?;
            Ok((file, genesis))
        };
        read().map_err(|error| Refusal::new(Subject::Network, reason(&error), OTHER_FILE))
    };
    let given = given.map(read).transpose()?;
    if let Some((file, _)) = &given
        && !unused::has_ledger(&home.data())
    {
        check_time(file).map_err(|error| Refusal::new(Subject::Network, error.to_string(), OTHER_FILE))?;
    }
    // A dangling symbolic link means that the file is not mounted, not that the node is new.
    let stored = path.symlink_metadata().is_ok().then(|| read(&path));
    let stored = match given {
        // If the stored file is invalid, ignore it: the given file replaces it.
        Some(_) => stored.and_then(Result::ok),
        None => stored.transpose()?,
    };
    let Some((file, genesis)) = given else {
        return Ok(stored.map(|(file, genesis)| Told {
            file,
            genesis,
            is_new: false,
            is_ledger_stale: false,
        }));
    };
    let is_ledger_stale = match stored {
        Some((stored, old)) if genesis.lineage.is_begin_of(&old.lineage) => {
            // The stored file may have later rollbacks, so only the addresses are taken from the given one.
            let is_new = !file.addresses().is_empty() && file.addresses() != stored.addresses();
            let addresses = if is_new { file.addresses() } else { stored.addresses() }.clone();
            let file = stored
                .with_addresses(addresses)
                .map_err(|error| Refusal::new(Subject::Network, error.to_string(), OTHER_FILE))?;
            let genesis = Genesis { file: file.clone(), ..old };
            return Ok(Some(Told { file, genesis, is_new, is_ledger_stale: false }));
        }
        Some((_, old)) if old.lineage.is_begin_of(&genesis.lineage) => {
            // Without a ledger there is nothing to roll back, so it is enough to adopt the newer file.
            if unused::has_ledger(&home.data()) {
                let what = "the given network file records a rollback that this node has not performed";
                let fix = how_to_catch_up(&old.lineage, &genesis.lineage);
                return Err(Refusal::new(Subject::Network, what, fix));
            }
            false
        }
        _ => is_stale(home, &genesis.lineage)?,
    };
    Ok(Some(Told { file, genesis, is_new: true, is_ledger_stale }))
}

/// The command that performs the first record of `given` that `stored` lacks.
fn how_to_catch_up(stored: &Lineage, given: &Lineage) -> String {
    let Some(&(next, id)) = given.rollbacks().get(stored.rollbacks().len()) else {
        return OTHER_FILE.to_owned();
    };
    let roll_back =
        format!("run `dgt rollback --to-height {} --to-block {}` on this node too", next.height, next.block);
    if given.possible_relaunches().any(|(_, after)| after == id) {
        return format!(
            "if the network was relaunched, run `dgt relaunch` with the flags that the members agreed on. Otherwise \
             {roll_back}"
        );
    }
    roll_back
}

/// Whether the ledger may be discarded because it is unused and belongs to another network. Fails if the ledger belongs
/// to another network but contains blocks or votes.
fn is_stale(home: &Home, network: &Lineage) -> Result<bool, Refusal> {
    let data = home.data();
    let found = match unused::stored(&data) {
        Ok(Stored::Nothing) => return Ok(false),
        Ok(Stored::Used(found) | Stored::Unused(found)) if ids(network).any(|id| id == found) => {
            return Ok(false);
        }
        Ok(Stored::Unused(_)) => return Ok(true),
        Ok(Stored::Used(found)) => format!("network {found}"),
        Err(error) => format!("an unknown network ({})", reason(&error)),
    };
    let what = format!(
        "the given network file belongs to network {}, but the ledger in {} belongs to {found}",
        network.current(),
        data.display()
    );
    let file = home.network_file();
    let file = if file.exists() { format!("{} and ", file.display()) } else { String::new() };
    let fix = format!(
        "start without --network to stay in the ledger's network. To leave that network permanently, remove \
         {file}{}/*.lmdb",
        data.display()
    );
    Err(Refusal::new(Subject::Network, what, fix))
}

/// All ids that the network has had.
fn ids(network: &Lineage) -> impl Iterator<Item = NetworkId> + '_ {
    std::iter::once(network.first()).chain(network.rollbacks().iter().map(|(_, id)| *id))
}

/// Looks up this node's validator id by its vote key.
fn place(
    topology: &Topology,
    home: &Home,
    vote: &SigningKey,
    net: &PrivateKey,
) -> Result<ValidatorId, Refusal> {
    let vote_key = ed25519(vote)?;
    let net_key = ed25519(net)?;
    if let Some(own) = topology.find(&VoteKey(vote_key)) {
        return Ok(own);
    }
    let keys = home.keys();
    let keys = keys.display();
    let has_net_key =
        |key: [u8; 32]| topology.validators().find(|(_, it)| it.net_key.0 == key).map(|(id, _)| id);
    let Some(swapped) = has_net_key(vote_key) else {
        let whose = match has_net_key(net_key) {
            Some(id) => format!(", although the net key is that of {}", names::both(topology, id)),
            None => String::new(),
        };
        let what = format!("the vote key {} in {keys} is not in the network file{whose}", vote.public_key());
        let fix = "use an etc/network.toml and keys that belong together. A new node joins with `dgt join`. If these \
                   are the saved keys of a node that joined or rotated its key, start with --restored";
        return Err(Refusal::new(Subject::Network, what, fix));
    };
    let name = names::both(topology, swapped);
    let what = format!(
        "the network file lists the vote key from {keys} as the net_key of {name}: the two keys are swapped"
    );
    let fix = format!(
        "if the network file is wrong, correct vote_key and net_key of {name} in that file. The corrected file \
         defines a new network, so all members must start with the new file. If the key files in {keys} are \
         wrong, swap vote.* and net.*"
    );
    Err(Refusal::new(Subject::Network, what, fix))
}
