//! Collects the situation from the node's folder, the running node and a peer.

use std::fs::File;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context as _, Result, ensure};
use dgt_client::Client;
use dgt_client::api::{Abstention, NodeState, ObstacleKind, PeerLink, TransitionStage, VotingState};
use dgt_client::url::without_password;
use genesis::Genesis;
use ledger::store::{FileKind, StoreError, epochs};
use ledger::{LedgerError, Reader};
use ledger_types::topology::NetKey;
use ledger_types::{Lineage, NetworkId, Rollback, Topology};
use txfamilies::topology::{ChangeStep, TopologyChange};

use super::super::report::Report;
use super::super::running::PATIENCE;
use super::answers::{Answers, Topic};
use super::platform::Platform;
use super::situation::{Condition, Keys, LedgerState, Peer, PeerState, Problem, Running, Situation};
use crate::connection::client::Connection;
use crate::joining::{CHANGE_FILE, ServedNetwork, node_url};
use crate::local::local_node::Port;
use crate::local::node_flags::NodeFlags;
use crate::local::own_node::open_ports;
use crate::local::place::read_network;
use crate::local::ports::is_of_another_process;
use crate::local::process::{Pid, holder};
use crate::output::shell_word;
use crate::reading::open_proposals::open_changes;
use dgt::config::Settings;
use dgt::home::Home;
use dgt::home::declared_start::DeclaredStart;
use dgt::home::keys::KeyFiles;
use dgt::home::last_settings::LastSettings;
use dgt::home::node_keys::{self, ed25519};
use dgt::home::unfinished_restore::UnfinishedRestore;
use dgt::home::unfinished_switch;
use dgt::home::unused::has_ledger;
use dgt::home::vote_keys::VoteKeys;
use dgt::reason::reason;
use dgt::runs::ChainSource;
use dgt::text_file::read_text_file;
use dgt::{OwnVotes, VoteOutlook};

/// How long a node and its peers must have run before a missing link or vote counts. A validator that queries its peers
/// is reported as not voting after 15 s.
const SETTLING_SECONDS: u32 = 20;
/// How long a node waits for a block before it reports that no peer sends that block.
const UNSERVED_SECONDS: u32 = 30;

/// The arguments of `dgt doctor`, and the results of its checks, which are too slow to repeat after each answer.
pub(crate) struct Observer<'a> {
    pub(crate) home: &'a Home,
    pub(crate) flags: &'a NodeFlags,
    pub(crate) platform: Platform,
    /// Whether `--platform` was given, so that the next call must repeat it.
    pub(crate) is_platform_given: bool,
    pub(crate) network: Option<&'a Path>,
    pub(crate) other: Option<&'a str>,
    pub(crate) report: &'a Report,
    /// `None` if the files were not checked.
    pub(crate) ledger: Option<LedgerState>,
}

/// The newest committee that is known, and its epoch.
struct Committee {
    epoch: u64,
    topology: Topology,
}

impl Observer<'_> {
    /// Fails if an answer names an unusable network file.
    pub(super) fn observe(&self, answers: &Answers) -> Result<Situation> {
        let home = self.home;
        // Invalid settings are an error in the report.
        let settings = self.flags.resolve().map(|resolved| resolved.settings).unwrap_or_default();
        let stored = read_network(&home.network_file()).ok();
        self.check_offered_file(answers, stored.as_ref())?;
        let genesis = self.newest_network(stored.as_ref());
        let lineage = genesis.as_ref().map(|genesis| &genesis.lineage);
        let process = holder(&home.vote_lock());
        let live = process.map(|process| (process, self.status(&settings, process)));
        let status = live.as_ref().and_then(|(_, status)| status.as_ref().ok());

        let ledger = self.ledger(stored.as_ref(), lineage);
        let is_readable =
            process.is_none() && matches!(ledger, LedgerState::Present | LedgerState::BeforeRollback { .. });
        let (head, lacks_block) = match (status, lineage) {
            (Some((_, node)), _) => (Some(Rollback { height: node.height.0, block: node.head }), false),
            (None, Some(lineage)) if is_readable => self.blocks(&ledger, lineage, answers),
            _ => (None, answers.offered(Topic::Block).is_some()),
        };
        let newest = is_readable.then(|| epochs::newest_in(&home.data()).ok().flatten()).flatten();
        let committee = newest.map(|epoch| Committee { epoch: epoch.number, topology: epoch.topology });
        let committee = committee.or_else(|| {
            genesis.as_ref().map(|genesis| Committee { epoch: 0, topology: genesis.topology.clone() })
        });
        let epoch =
            status.map(|(_, node)| node.epoch.0).or(committee.as_ref().map(|known| known.epoch)).unwrap_or(0);

        let has_votes = process.is_none() && ledger == LedgerState::Present && self.ledger.is_some();
        let outlook = lineage.map(|lineage| VoteOutlook::read(home, lineage, has_votes)).transpose();
        let unreadable_votes = outlook
            .as_ref()
            .err()
            .map(|error| Problem { what: reason(error), fix: "follow the advice in the message".to_owned() });
        let outlook = outlook.ok().flatten();
        let are_keys_newer = outlook.is_some_and(|outlook| outlook.reached_epoch > epoch);
        let votes = match status {
            Some((_, node)) if node.duty == VotingState::Forgot => OwnVotes::Restored,
            Some((_, node)) if node.duty == VotingState::Observes => OwnVotes::Damaged,
            Some(_) => OwnVotes::Complete,
            None => outlook.map_or(OwnVotes::Blank, |outlook| outlook.votes),
        };

        let is_ready = status.is_some_and(|(_, node)| node.obstacle.is_none() && node.joining.is_none());
        let url = answers.offered(Topic::Peer).or(self.other).filter(|_| !is_ready);
        let network_id = lineage.map(Lineage::current);
        let mut served = None;
        let peer = match url.map(|url| self.peer(url, &settings, network_id)) {
            None => PeerState::Unnamed,
            Some(Err(error)) => PeerState::Failed(reason(&error)),
            Some(Ok((peer, network))) => {
                served = network;
                PeerState::Known(peer)
            }
        };
        // Only a committee that is at least as new as the keys can show that the keys are outdated.
        let topology = committee.as_ref().map(|known| &known.topology);
        let current = served.as_ref().map(|network| &network.committee);
        let current = current.or(topology.filter(|_| is_readable && !are_keys_newer));
        let name = status.and_then(|(_, node)| node.validator_name.clone());
        let name = name.or_else(|| self.name_in(current.or(topology)?));
        let listed = name.as_ref().and_then(|name| {
            let of_peer = served.as_ref().and_then(|network| network.addresses.get(name));
            of_peer.or_else(|| genesis.as_ref()?.file.addresses().get(name)).cloned()
        });
        let validators =
            status.map(|(_, node)| node.validators).or(topology.map(|known| known.validators().count()));

        Ok(Situation {
            // An interrupted switch of a test network explains whatever files are missing.
            unreadable: unfinished_switch::check(home)
                .err()
                .map(|refusal| Problem { what: refusal.what, fix: refusal.fix })
                .or_else(|| {
                    self.first_error(|check| ["folder", "settings"].contains(&check) && home.path().is_dir())
                }),
            obstacle: unreadable_votes
                .or_else(|| self.first_error(|check| !["peers", "other", "jwt"].contains(&check)))
                .or_else(|| self.lost_login(&settings)),
            running: live.as_ref().map(|(process, status)| self.running(*process, status)),
            is_replica: !settings.follow.is_empty(),
            keys: self.keys(current.filter(|_| ledger != LedgerState::InUse)),
            is_founder: genesis.is_none() && self.is_founder(&settings),
            network_id,
            last_rollback: lineage.and_then(Lineage::origin),
            ledger,
            head,
            lacks_block,
            is_alone: validators == Some(1),
            epoch,
            are_keys_newer,
            is_halted: outlook.is_some_and(|outlook| outlook.is_halted),
            is_restore_unfinished: UnfinishedRestore::read(home).is_some(),
            votes,
            // A damaged declaration is an error in the report.
            declared: DeclaredStart::read(home).unwrap_or(DeclaredStart::Nothing),
            joins: !settings.join.is_empty(),
            listen: settings.network.map(|address| address.to_string()),
            name,
            address: settings.advertise.clone().or(listed),
            peer,
        })
    }

    /// The file will overwrite the node's own, so it must continue that one. A container cannot see the host's files.
    fn check_offered_file(&self, answers: &Answers, stored: Option<&Genesis>) -> Result<()> {
        let Some(file) = answers.offered(Topic::Network).filter(|_| !self.platform.is_container()) else {
            return Ok(());
        };
        let is_hidden = File::open(file).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if is_hidden && self.platform == Platform::Systemd {
            // Root's shell reads the file for the advised command, so this process needs it only for the comparison.
            ensure!(
                stored.is_none(),
                "--answer network: the node's user cannot read {file}. Run `install -m 644 {} \
                 /var/lib/dgt/network.toml`, and answer with that copy",
                shell_word(file)
            );
            return Ok(());
        }
        let offered = read_network(Path::new(file)).context("--answer network")?.lineage;
        let Some(Genesis { lineage: own, .. }) = stored else { return Ok(()) };
        ensure!(
            own.is_begin_of(&offered),
            "--answer network: {file} belongs to network {}, which does not continue this node's network, {}",
            offered.current(),
            own.current()
        );
        Ok(())
    }

    /// As at a start, `--network` counts if it records more rollbacks than the node's own file.
    fn newest_network(&self, stored: Option<&Genesis>) -> Option<Genesis> {
        let given = self.network.and_then(|file| read_network(file).ok());
        given
            .filter(|given| stored.is_none_or(|own| own.lineage.is_begin_of(&given.lineage)))
            .or(stored.cloned())
    }

    fn ledger(&self, stored: Option<&Genesis>, lineage: Option<&Lineage>) -> LedgerState {
        let unchecked =
            if has_ledger(&self.home.data()) { LedgerState::Present } else { LedgerState::Missing };
        let missed =
            stored.zip(lineage).and_then(|(own, newest)| before(newest, own.lineage.rollbacks().len()));
        match self.ledger.clone().unwrap_or_else(|| unchecked.clone()) {
            // The check could not lock the folder, because there is none.
            LedgerState::Present if !self.home.data().exists() => unchecked,
            LedgerState::Present => missed.unwrap_or(LedgerState::Present),
            // A rebuild runs the node in the foreground, which a Job cannot do.
            LedgerState::Rebuildable(cause) if self.platform == Platform::Kubernetes => {
                LedgerState::Unusable(cause)
            }
            state => state,
        }
    }

    /// The newest block, and whether the block of the pending or agreed rollback is missing. Files that an interrupted
    /// rollback has left cannot be read, but that rollback has found its block.
    fn blocks(&self, ledger: &LedgerState, lineage: &Lineage, answers: &Answers) -> (Option<Rollback>, bool) {
        let ids = (0..=lineage.rollbacks().len()).rev().map(|rollbacks| lineage.up_to(rollbacks).current());
        let Some(reader) = ids.into_iter().find_map(|id| Reader::of_stopped(&self.home.data(), id).ok())
        else {
            return (None, false);
        };
        let wanted = match ledger {
            LedgerState::BeforeRollback { rollback, .. } => Some(*rollback),
            _ => answers.block().ok().flatten(),
        };
        let head = reader.head();
        let is_missing = |wanted: Rollback| {
            let header = reader.header(wanted.height).ok().flatten();
            wanted.height > head.height || header.is_some_and(|header| header.id() != wanted.block)
        };
        (Some(Rollback { height: head.height, block: head.id }), wanted.is_some_and(is_missing))
    }

    fn first_error(&self, is_wanted: impl Fn(&str) -> bool) -> Option<Problem> {
        let finding = self.report.first_error(is_wanted)?;
        Some(Problem { what: finding.what.clone(), fix: finding.fix.clone() })
    }

    /// A service has variables that this process cannot see, and they may turn the login on.
    fn lost_login(&self, settings: &Settings) -> Option<Problem> {
        let refusal = LastSettings::check_login(self.home, settings)
            .err()
            .filter(|_| self.platform != Platform::Systemd)?;
        Some(Problem { what: refusal.what, fix: refusal.fix })
    }

    fn has_key(&self, name: &str) -> bool {
        KeyFiles::new(&self.home.keys(), name).private.symlink_metadata().is_ok()
    }

    fn is_founder(&self, settings: &Settings) -> bool {
        let home = self.home;
        let traces = [home.network_file(), home.vote_generation_file(), home.has_network_marker()];
        self.has_key("vote")
            && self.has_key("admin")
            && traces.iter().all(|trace| trace.symlink_metadata().is_err())
            && !has_ledger(&home.data())
            && settings.peers.is_empty()
            && settings.join.is_empty()
    }

    fn name_in(&self, topology: &Topology) -> Option<String> {
        let net_key = NetKey(ed25519(&node_keys::read(self.home, "net").ok()??).ok()?);
        Some(topology.validator(topology.find_by_net_key(&net_key)?)?.name.clone())
    }

    fn keys(&self, committee: Option<&Topology>) -> Keys {
        if !self.has_key("vote") || !self.has_key("net") {
            let has_remains =
                self.has_key("vote") || self.has_key("net") || self.home.vote_generation_file().exists();
            return Keys::Missing { has_remains };
        }
        let is_outdated = |committee: &Topology| {
            self.name_in(committee).is_some()
                && VoteKeys::read(self.home).is_ok_and(|keys| keys.seat_in(committee).is_none())
        };
        if committee.is_some_and(is_outdated) { Keys::Outdated } else { Keys::Present }
    }

    /// Also returns the peer's committee, verified against this node's network id, if the peer has that id.
    fn peer(
        &self,
        url: &str,
        settings: &Settings,
        own: Option<NetworkId>,
    ) -> Result<(Peer, Option<ServedNetwork>)> {
        let url = node_url(url).map_err(anyhow::Error::msg)?;
        let connection = Connection::new(url.clone()).probe(PATIENCE, |client| Ok(Connection::of(client)))?;
        let node = connection.node_state()?;
        let fetch = |id| ServedNetwork::fetch(&connection, id, None);
        let served = own.filter(|own| *own == node.network_id).map(fetch).transpose()?;
        let name = served.as_ref().and_then(|network| self.name_in(&network.committee));
        let is_ours = |link: &PeerLink| link.is_up && name.is_some() && link.name == name;
        let peer = Peer {
            url: without_password(&url),
            network_id: node.network_id,
            epoch: served.as_ref().map_or(node.epoch.0, |network| network.epoch),
            base: node.base.map_or(0, |base| base.0),
            has_quorum: node.is_quorum_heard,
            is_linked_to_us: node.links.iter().any(is_ours) || (name.is_some() && node.validator_name == name),
            // A container's variables override what `dgt join` writes.
            is_source: settings.join.iter().any(|source| {
                self.platform.is_container()
                    || matches!(source, ChainSource::Node(known) if without_password(known) == without_password(&url))
            }),
        };
        Ok((peer, served))
    }

    fn status(&self, settings: &Settings, process: Pid) -> Result<(Connection, NodeState)> {
        let open = open_ports(self.home).map(|ports| ports.api.address);
        let api = open.unwrap_or(settings.api);
        ensure!(api.port() > 0 && !is_of_another_process(api.port(), process), "its REST port is not open");
        let mut settings = settings.clone();
        settings.api = api;
        let connection = Connection::local(self.home, Port::Rest.url(&settings));
        let node = connection.probe(PATIENCE, Client::status)?.node;
        Ok((connection.probe(PATIENCE, |client| Ok(Connection::of(client)))?, node))
    }

    fn running(&self, process: Pid, status: &Result<(Connection, NodeState)>) -> Running {
        let (condition, detail) = match status {
            Ok((connection, node)) => {
                let unproposed = self.unproposed_keys(connection, node).map(Condition::Unproposed);
                let obstacle = node.obstacle.as_ref().map(|obstacle| obstacle.detail.clone());
                let joining = node.joining.as_ref().map(|joining| joining.detail.clone());
                let condition = unproposed.unwrap_or_else(|| condition(node));
                let mut detail = obstacle.or(joining).unwrap_or_default();
                if condition == Condition::Passing && node.uptime_seconds < Some(UNSERVED_SECONDS) {
                    detail = format!(
                        "the node has only just started. If it is not ready after {UNSERVED_SECONDS} s, `dgt doctor` \
                         looks for the cause. For now: {detail}"
                    );
                }
                (condition, detail)
            }
            Err(error) => {
                let detail = format!(
                    "the node may be starting or stopping, or may hang; see its log ({})",
                    reason(error)
                );
                (Condition::Passing, detail)
            }
        };
        Running { process: process.as_raw_nonzero().get(), condition, detail }
    }

    /// The arguments of `dgt topology replace`, if `dgt join` has made new keys that no open proposal contains.
    fn unproposed_keys(&self, connection: &Connection, node: &NodeState) -> Option<Vec<String>> {
        node.joining.as_ref().filter(|joining| joining.stage == TransitionStage::Waits && node.lag.0 == 0)?;
        let change =
            TopologyChange::parse(read_text_file(&self.home.path().join(CHANGE_FILE)).ok()?.trim()).ok()?;
        let [ChangeStep::Replace { name, vote_key, net_key, address }] = &change.steps[..] else {
            return None;
        };
        let is_current = VoteKeys::read(self.home).ok()?.current()?.public == *vote_key;
        let is_open =
            open_changes(connection).ok()?.iter().any(|open| open.change.keys().any(|key| key == net_key.0));
        let arguments = [
            name,
            "--vote-key",
            &vote_key.to_string(),
            "--net-key",
            &net_key.to_string(),
            "--address",
            address,
        ];
        (is_current && !is_open).then(|| arguments.map(str::to_owned).to_vec())
    }
}

fn condition(node: &NodeState) -> Condition {
    let Some(obstacle) = &node.obstacle else {
        return if node.joining.is_some() { Condition::Passing } else { Condition::Ready };
    };
    let has_run_for = |uptime: Option<u32>, seconds| uptime.is_some_and(|uptime| uptime >= seconds);
    let is_alone = node.validators == 1;
    match obstacle.kind {
        ObstacleKind::PoolFull | ObstacleKind::DiskReserve => Condition::Ready,
        ObstacleKind::Fault => Condition::NeedsRepair,
        _ if node.leaving.is_some() => Condition::Ready,
        // A key's agent, in contrast, is retried by the running node.
        ObstacleKind::NoVoteKey if node.joining.is_some() => Condition::NeedsRepair,
        ObstacleKind::NotVoting if is_alone || node.duty == VotingState::Observes => Condition::NeedsRepair,
        ObstacleKind::Behind | ObstacleKind::CutOff if has_run_for(node.uptime_seconds, UNSERVED_SECONDS) => {
            let is_moving = node.catching_up.is_some_and(|progress| progress.blocks_per_second > 0);
            if is_moving { Condition::Passing } else { Condition::Stuck }
        }
        ObstacleKind::NotVoting | ObstacleKind::NoQuorum | ObstacleKind::TooFewVote
            if node.may_fail.is_none() && has_run_for(node.uptime_seconds, SETTLING_SECONDS) =>
        {
            let absent = node.links.iter().filter(|link| !link.is_up);
            let absent = Vec::from_iter(absent.map(|link| link.name.as_deref().unwrap_or(&link.validator)));
            let is_settled = |link: &PeerLink| {
                link.uptime_seconds.is_none_or(|uptime| uptime >= SETTLING_SECONDS)
                    && link.why_not_voting.is_none_or(|why| why == Abstention::LostVotes)
            };
            if !absent.is_empty() {
                Condition::PeersAbsent { absent: absent.join(", "), is_quorum_heard: node.is_quorum_heard }
            } else if node.links.iter().all(is_settled) {
                Condition::TooManyRestored
            } else {
                Condition::Passing
            }
        }
        _ => Condition::Passing,
    }
}

/// The state of a ledger that has completed only the first `done` rollbacks. `None` if there are no more.
fn before(lineage: &Lineage, done: usize) -> Option<LedgerState> {
    let (rollback, network_id) = *lineage.rollbacks().get(done)?;
    let relaunched = lineage.possible_relaunches().map(|(_, id)| id).find(|id| *id == network_id);
    Some(LedgerState::BeforeRollback { rollback, relaunched })
}

/// Classifies the error with which a start would refuse the ledger.
pub(crate) fn ledger_state(error: &LedgerError, lineage: &Lineage) -> LedgerState {
    let is_derived = |file: &str| {
        [FileKind::Merkle, FileKind::Receipts].iter().any(|kind| {
            kind.file_name().split_once('-').is_some_and(|(store, _)| {
                Path::new(file).file_name().is_some_and(|name| name.to_string_lossy().starts_with(store))
            })
        })
    };
    let cause = error.to_string();
    match error {
        LedgerError::NoLedger(_) => LedgerState::Missing,
        LedgerError::Lock(error) if error.may_be_node() => LedgerState::InUse,
        LedgerError::NotRolledBack { rollback } | LedgerError::NotRelaunched { rollback } => {
            let mut records = lineage.rollbacks().iter();
            let done = records.rposition(|(record, _)| record == &**rollback);
            done.and_then(|done| before(lineage, done)).unwrap_or(LedgerState::Present)
        }
        LedgerError::RolledBack { .. } => LedgerState::AfterRollback,
        LedgerError::Ahead { .. } | LedgerError::TooFarBehind { .. } => LedgerState::Rebuildable(cause),
        LedgerError::Missing { missing, .. } if is_derived(missing) => LedgerState::Rebuildable(cause),
        LedgerError::Store(StoreError::MissingFile { name, .. }) if name.kind == FileKind::Receipts => {
            LedgerState::Rebuildable(cause)
        }
        LedgerError::Store(StoreError::Damaged { file, .. } | StoreError::DamagedPage { file, .. })
            if is_derived(file) =>
        {
            LedgerState::Rebuildable(cause)
        }
        LedgerError::Missing { .. }
        | LedgerError::BelowBase { .. }
        | LedgerError::Store(
            StoreError::Damaged { .. }
            | StoreError::DamagedPage { .. }
            | StoreError::MissingFile { .. }
            | StoreError::Mismatch { .. }
            | StoreError::NoIds { .. }
            | StoreError::Foreign { .. }
            | StoreError::WrongKind { .. },
        ) => LedgerState::Unusable(cause),
        _ => LedgerState::Present,
    }
}
