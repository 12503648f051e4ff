//! Loads the vote store at startup, and explains why the node may be unable to vote immediately.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use consensus::guard::{Host, Incarnation, Standing, Start};
use consensus::store::{LoadedRecords, Operator, VoteStore, begin};
use consensus::{Change, Committee, Record};
use data_encoding::HEXLOWER;
use ledger::Ledger;
use ledger::store::{ConsensusFile, StoreError};
use ledger_types::{NetworkId, Topology, ValidatorId};

use crate::clusters;
use crate::keys::write_line;
use crate::votes::{LedgerVotes, LiveVotes, load};

/// Wraps a stopped node's vote store and discards all writes. Used for a dry run of the next start.
struct Untouched<'a>(&'a ConsensusFile);

impl VoteStore for Untouched<'_> {
    type Error = StoreError;

    fn load(&self) -> Result<LoadedRecords, StoreError> {
        load(self.0)
    }

    fn write(&mut self, _: &[Change]) -> Result<(), StoreError> {
        Ok(())
    }
}

/// Why a node starts a new [`Incarnation`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// The process is starting. Holds what the operator has declared about the vote store.
    Launch(Operator),
    /// The running process enters the next epoch.
    Boundary,
    /// The running process has proof that no earlier process voted in the upcoming epoch (SPEC 3.16 E5).
    NoLostVotes,
}

/// Starts a new incarnation of this node. Before the node signs anything, the incarnation is persisted both in the vote
/// store and in `file`, which is in the keys folder.
pub(crate) fn begin_incarnation(
    ledger: &Arc<Ledger>,
    file: &Path,
    committee: &Committee,
    own: Option<ValidatorId>,
    occasion: Occasion,
) -> Result<(Start, LoadedRecords)> {
    let network_id = committee.network_id();
    let has_peers = committee.topology().validators().any(|(id, _)| Some(id) != own);
    let host = host(ledger.consensus(), file, network_id, has_peers, committee.epoch())?;
    let begun = match occasion {
        Occasion::Launch(operator) => begin(&mut LedgerVotes(ledger.clone()), &host, operator),
        Occasion::Boundary => begin(&mut LiveVotes(ledger.clone()), &host, Operator::Silent),
        Occasion::NoLostVotes => begin(&mut LiveVotes(ledger.clone()), &host, Operator::Trusts),
    };
    let (start, loaded) = begun.context("loading the vote store")?;
    let line = format!("{} {network_id}", HEXLOWER.encode(&start.current.to_bytes()));
    write_line(file, &line, 0o644)?;
    Ok((start, loaded))
}

/// Predicts whether a stopped node will vote right after its next start. Returns `None` if it will, otherwise the
/// reason.
///
/// # Errors
/// Fails if the node would refuse to start.
pub(super) fn foresee(
    votes: &ConsensusFile,
    file: &Path,
    network_id: NetworkId,
    topology: &Topology,
) -> Result<Option<String>> {
    // Any epoch will do: it only affects the records that this dry run discards.
    let host = host(votes, file, network_id, has_peers(topology), 0)?;
    let (start, loaded) =
        begin(&mut Untouched(votes), &host, Operator::Silent).context("loading the vote store")?;
    // A replica's folder looks like that of a validator that has lost its vote history. But a replica has never voted,
    // so do not report a loss.
    let is_replica = start.previous.is_none() && loaded.damaged.is_empty() && host.file.is_none();
    Ok(doubt(&start, &loaded, topology).filter(|_| !is_replica))
}

fn host(
    votes: &ConsensusFile,
    file: &Path,
    network_id: NetworkId,
    has_peers: bool,
    epoch: u64,
) -> Result<Host> {
    let mut random = [0; 8];
    getrandom::fill(&mut random)
        .map_err(|error| anyhow::anyhow!("the system's random number generator failed: {error}"))?;
    let store_id = votes.id().context("reading the vote store's id")?;
    Ok(Host { file: read(file, network_id)?, store_id, random, has_peers, epoch })
}

fn has_peers(topology: &Topology) -> bool {
    topology.validators().nth(1).is_some()
}

/// If the node cannot vote immediately after starting, returns an explanation for the operator.
pub(super) fn doubt(start: &Start, loaded: &LoadedRecords, topology: &Topology) -> Option<String> {
    let is_guarded = |record: &Record| matches!(record, Record::Guard { bound: None, .. });
    match start.standing {
        Standing::Trusted => None,
        Standing::Observer => {
            let damaged: Vec<String> = loaded.damaged.iter().map(|key| HEXLOWER.encode(key)).collect();
            Some(format!(
                "pbft_consensus-01.lmdb is damaged (record {}): this node does not vote. Start it with \
                 --restored to make it ask its peers for its last votes, or with --trust-vote-store if no \
                 vote can have been lost",
                damaged.join(", ")
            ))
        }
        _ if start.standing == Standing::Old || loaded.records.iter().any(is_guarded) => {
            let cause =
                "pbft_consensus-01.lmdb is older than this node's last votes, as happens after a restore";
            Some(match has_peers(topology) {
                true if !clusters::has_spare(topology) => format!(
                    "{cause}: this node does not vote. Its peers cannot tell how far it may have voted, \
                     since the quorum needs every node: run `dgt rollback` on all nodes, to a block \
                     that all of them have. If no vote can have been lost, `dgt start --trust-vote-store` makes \
                     this node vote again"
                ),
                false => format!(
                    "{cause}: start this node once with `dgt start --trust-vote-store`, and it continues \
                     from its newest block. Anything committed after the backup is lost, since no other node \
                     has it. But if other validators joined after the backup, that would fork the chain: catch up \
                     from one of them with `dgt start --follow URL` instead"
                ),
                true => format!(
                    "{cause}: this node does not vote until enough peers have told it how far it may have \
                     voted, and then votes again by itself. Start any nodes that are down. \
                     Do not restore another node before then. If too \
                     many were restored at once, this wait never ends: run `dgt rollback` on all nodes, to \
                     a block that all of them have. If no vote can have been lost, `dgt start --trust-vote-store` \
                     makes this node vote again"
                ),
            })
        }
        Standing::Current | Standing::Unproven | Standing::Old => None,
    }
}

/// Reads the last incarnation from the file. An incarnation from before a rollback has an older network id and is
/// ignored. That is safe: any votes that this node has cast since the rollback are in the vote store.
fn read(file: &Path, network_id: NetworkId) -> Result<Option<Incarnation>> {
    let text = match std::fs::read_to_string(file) {
        Ok(text) => text,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(error).with_context(|| format!("reading {}", file.display())),
    };
    let told = text.trim().split_once(' ').and_then(|(incarnation, of)| {
        let bytes = HEXLOWER.decode(incarnation.as_bytes()).ok()?;
        let of: NetworkId = of.parse().ok()?;
        let incarnation = Incarnation::from_bytes(bytes.into()).ok()?;
        Some((of == network_id).then_some(incarnation))
    });
    told.with_context(|| format!("{} is damaged: remove it and start with --restored", file.display()))
}
