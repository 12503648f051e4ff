//! Keeps a restored node from continuing an epoch in which it was the only validator (SPEC 3.10, G7).
//!
//! Such a node needs nobody's vote, so the rollback guard has nobody to ask. If its network has grown since its files were
//! saved, each block that it confirms forks the chain. So the node first looks for signs of a later epoch, and follows
//! the others if it finds one. Without a sign it cannot tell that case from a move, so it refuses to start until the
//! operator vouches for the files.
//!
//! Two starts need no flag: that of a test network, whose files are meant to be copied, and one with imported keys and
//! no ledger, which looks like a first start. If such a node has a peer address, the search makes that start, and the
//! later ones in the same epoch, 5 s longer.

use std::sync::Arc;
use std::time::{Duration, UNIX_EPOCH};

use anyhow::{Context as _, Result, bail};
use bytes::Bytes;
use consensus::message::{BlockRange, Entries};
use consensus::store::Operator;
use consensus::{Committee, Ed25519Verifier, Frame, Message};
use ledger::durable::unless_missing;
use ledger_types::topology::NetKey;
use ledger_types::{BlockHeader, BlockId, Topology, ValidatorId};
use tokio::sync::Notify;
use tokio::time::timeout;

use super::reached;
use crate::config::Settings;
use crate::engine::{VoteHistory, ensure_not_halted, vote_history};
use crate::home::Home;
use crate::network::{self, Inbox, Links, Roster, StreamKind};
use crate::role::RoleContext;
use crate::runs::FollowerFrame;

/// How long to listen for validators of a later epoch. They dial a missing peer at least every 2 s.
const LISTEN: Duration = Duration::from_secs(5);

/// Why a start is refused if [`needs_consent`].
pub(crate) const OLD_COPIES: &str = "this node does not vote alone, because its files list it as the only validator, but \
    may be old copies. It would fork the chain if it has run since the files were saved, or if other validators have \
    joined. If neither is the case, as after a move, start it once with --trust-vote-store. For a service or a \
    container, run `dgt next-start --trust-vote-store` before the start. Otherwise run `dgt doctor` for the next step";

/// How a node may start.
pub(super) struct Launch {
    /// What the operator has declared, unless the signs contradict it.
    pub(super) operator: Operator,
    /// Whether the node must follow `network.join` through the epochs in which it was alone.
    pub(super) rejoins: bool,
}

pub(super) fn is_alone(committee: &Topology) -> bool {
    committee.validators().nth(1).is_none()
}

/// Whether an epoch's only validator would vote from files that only its operator can vouch for.
pub(crate) fn needs_consent(history: VoteHistory, home: &Home, operator: Operator) -> bool {
    history == VoteHistory::Unconfirmed
        && operator == Operator::Silent
        && !home.test_network_marker().exists()
}

/// Looks for signs that the network has left this node's epoch. Takes a few seconds if the node is alone, may have been
/// restored, and has a peer port.
///
/// # Errors
/// If there is no sign, and the start [`needs_consent`]. Nothing is recorded then, so the next start is refused too.
pub(super) fn examine(
    role: &RoleContext,
    home: &Home,
    settings: &Settings,
    net_key: NetKey,
    port: Option<network::Config>,
    operator: Operator,
) -> Result<Launch> {
    let network_id = role.lineage.current();
    let epoch = role.epochs.current();
    let marker = home.doubted_epoch_marker();
    let was_doubtful = reached::read_marker(&marker, network_id)? == Some(epoch.number);
    let history = vote_history(role.ledger.consensus(), home, network_id)?;
    let is_doubtful = match history {
        _ if was_doubtful => true,
        VoteHistory::Complete => operator == Operator::Restored,
        VoteHistory::Blank => !has_original_keys(role, home)?,
        VoteHistory::Doubtful | VoteHistory::Unconfirmed => true,
    };
    let is_sole = |committee: &Topology| is_alone(committee) && committee.find_by_net_key(&net_key).is_some();
    // A node that joined the network has had `network.join` from its first day. Only for a founder is it a sign.
    let is_founder = role.epochs.get(0)?.topology.find_by_net_key(&net_key).is_some();
    let rejoins = is_doubtful && is_founder && !settings.join.is_empty();
    if !is_doubtful || !is_sole(&epoch.topology) {
        return Ok(Launch { operator, rejoins });
    }
    let mut has_sign = rejoins || reached::read(home, network_id)? > epoch.number;
    if !has_sign
        && let Some(port) = port
        && hears_of_boundary(port, Committee::of(role.lineage.clone(), &epoch))?
    {
        tracing::error!("a peer proved that this node's files are from before the committee changed");
        reached::raise(home, network_id, epoch.number + 1)?;
        has_sign = true;
    }
    let operator = if has_sign { Operator::Restored } else { operator };
    if needs_consent(history, home, operator) {
        // The flag cannot start a halted node, whose operator must first save its files.
        ensure_not_halted(home, network_id)?;
        bail!(OLD_COPIES);
    }
    if operator == Operator::Trusts {
        unless_missing(std::fs::remove_file(&marker))
            .with_context(|| format!("removing {}", marker.display()))?;
    } else if !was_doubtful {
        // After this start the vote history looks complete, but a sign may come only with a later one.
        reached::write_marker(&marker, network_id, epoch.number)?;
    }
    // Imported keys look the same at a first start as after the loss of everything else.
    if history == VoteHistory::Blank && operator == Operator::Silent && role.ledger.head().height == 0 {
        tracing::info!(
            "this node begins a new chain. If its network has run before, stop the node now, and restore a backup or \
             run `dgt join`"
        );
    }
    Ok(Launch { operator, rejoins })
}

/// Whether the vote key's file is as old as the network. An earlier start would then have left `vote-generation` beside
/// it.
fn has_original_keys(role: &RoleContext, home: &Home) -> Result<bool> {
    let created = std::fs::metadata(home.keys().join("vote.priv")).and_then(|file| file.created());
    let created = created.ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    let genesis = role.ledger.reader().header(0)?.map(|header| Duration::from_millis(header.time_ms + 1));
    Ok(created.is_some_and(|created| Some(created) <= genesis))
}

/// Opens the peer port to strangers, and returns whether one of them proves that the committee's epoch has ended.
fn hears_of_boundary(port: network::Config, committee: Committee) -> Result<bool> {
    tracing::info!("listening for validators that may have joined since this node's files were saved");
    // Dropping this runtime closes the port and the strangers' links, before the node opens the port for its real peers.
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let (links, network) = network::open(port)?;
        links.set_roster(Roster { epoch: committee.epoch(), ..Roster::default() });
        let proven = Arc::new(Notify::new());
        let inbox = Inquiry { committee, links, proven: proven.clone() };
        network.admitting_strangers().start(inbox, |reason| tracing::error!(reason, "stopped listening"));
        Ok(timeout(LISTEN, proven.notified()).await.is_ok())
    })
}

/// Leads a stranger from its first heartbeat to the proof of a boundary, by the rules for lagging nodes (SPEC 3.16 E6).
struct Inquiry {
    committee: Committee,
    links: Links,
    proven: Arc<Notify>,
}

impl Inbox for Inquiry {
    async fn take(&self, from: NetKey, _: StreamKind, frame: Bytes) -> Result<(), String> {
        let message = match FollowerFrame::decode(&frame) {
            // It proves as much as a run: only headers and certificate are verified here.
            Some(FollowerFrame::PrunedBoundary(proof)) => {
                let (header, certificate) = *proof;
                let run =
                    BlockRange { headers: vec![header], bodies: Vec::new(), certificate: Some(certificate) };
                Ok(Message::Run(Box::new(run)))
            }
            _ => Frame::decode(frame).map(|frame| frame.message),
        };
        match message {
            // A node in a later epoch answers any message with the boundary's finalization. This one needs no signature.
            Ok(Message::Heartbeat(_)) => {
                let nothing = Entries { block: BlockId::ZERO, entries: Bytes::new() };
                self.links.send_to(&from, &Message::Entries(nothing));
            }
            // Only the header shows that the finalized block is a boundary.
            Ok(Message::Certificate(certificate)) if certificate.epoch() == self.committee.epoch() => {
                if let Some(block) = certificate.certified().candidate() {
                    FollowerFrame::Fetch { from_height: block.height }.send(&self.links, &from);
                }
            }
            Ok(Message::Run(run)) if run.headers.last().is_some_and(BlockHeader::is_boundary) => {
                Message::Run(run)
                    .verify(&self.committee, &Ed25519Verifier)
                    .map_err(|error| error.to_string())?;
                self.proven.notify_one();
            }
            _ => {}
        }
        Ok(())
    }

    fn displaced(&self, _: &[ValidatorId]) {}
}
