//! Loads the vote store at startup, and explains why the node may be unable to vote immediately.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context as _, Result};
use consensus::guard::{Host, Standing, Start};
use consensus::store::{LoadedRecords, Operator, VoteStore, begin};
use consensus::{Change, Committee, Record};
use data_encoding::HEXLOWER;
use ledger::Ledger;
use ledger::store::{ConsensusFile, StoreError};
use ledger_types::{NetworkId, Topology, ValidatorId};

use super::vote_generation::{NextGeneration, VoteGeneration, remember_unknown_network};
use crate::clusters;
use crate::home::Home;
use crate::reason::SEE_DOCTOR;
use crate::votes::{LedgerVotes, LiveVotes, load, load_without_archive};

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

/// Why a node starts a new incarnation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Occasion {
    /// The process is starting. Holds what the operator has declared about the vote store.
    Launch(Operator),
    /// The running process enters the next epoch, or resumes after its vote key has failed.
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
    let found = host(ledger.consensus(), file, network_id, has_peers)?;
    let writing = || format!("writing {}", file.display());
    let next = NextGeneration::create(file).with_context(writing)?;
    let host = Host { random: next.unique_bytes().with_context(writing)?, epoch: committee.epoch(), ..found };
    let begun = match occasion {
        Occasion::Launch(operator) => begin(&mut LedgerVotes(ledger.clone()), &host, operator),
        Occasion::Boundary => begin(&mut LiveVotes(ledger.clone()), &host, Operator::Silent),
        Occasion::NoLostVotes => begin(&mut LiveVotes(ledger.clone()), &host, Operator::Trusts),
    };
    let (start, loaded) = begun.context("loading the vote store")?;
    remember_unknown_network(file, committee.lineage()).with_context(writing)?;
    next.publish(start.current, network_id).with_context(writing)?;
    Ok((start, loaded))
}

/// Like [`begin_incarnation`], for an engine that cannot sign. It writes nothing: an incarnation that never asks its
/// peers would make a lost one look like an earlier one (G1).
pub(super) fn rehearse_incarnation(
    ledger: &Arc<Ledger>,
    file: &Path,
    committee: &Committee,
    occasion: Occasion,
) -> Result<(Start, LoadedRecords)> {
    let found = host(ledger.consensus(), file, committee.network_id(), has_peers(committee.topology()))?;
    let operator = if let Occasion::Launch(operator) = occasion { operator } else { Operator::Silent };
    begin(&mut Untouched(ledger.consensus()), &Host { epoch: committee.epoch(), ..found }, operator)
        .context("loading the vote store")
}

/// What a node's own files show about its votes, before it starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VoteHistory {
    /// The node has not run since the vote store was last written.
    Complete,
    /// Nothing shows that the node has ever run.
    Blank,
    /// The files show that votes are missing, or that a start was interrupted. The rollback guard handles both.
    Doubtful,
    /// The files may be the newest ones or old copies. Without peers, the rollback guard would accept them.
    Unconfirmed,
}

pub(crate) fn vote_history(votes: &ConsensusFile, home: &Home, network_id: NetworkId) -> Result<VoteHistory> {
    let file = home.vote_generation_file();
    let host = host(votes, &file, network_id, true)?;
    let loaded = load_without_archive(votes).context("loading the vote store")?;
    let stored = loaded.incarnation();
    let standing = |has_peers| Start::new(stored, true, &Host { has_peers, ..host }).standing;
    let has_votes = loaded.records.iter().any(|record| !matches!(record, Record::Incarnation(_)));
    Ok(match standing(true) {
        _ if loaded.records.iter().any(is_guarded) => VoteHistory::Doubtful,
        Standing::Current => VoteHistory::Complete,
        _ if stored.or(host.file).is_none() => VoteHistory::Blank,
        _ if standing(false) == Standing::Old || !loaded.damaged.is_empty() => VoteHistory::Doubtful,
        // A start has ended between its writes to the store and to the file, which a first start has yet to create. Votes
        // without that file may come from an image of the data disk.
        Standing::Unproven if file.exists() || !has_votes => VoteHistory::Doubtful,
        _ => VoteHistory::Unconfirmed,
    })
}

pub(super) fn is_guarded(record: &Record) -> bool {
    matches!(record, Record::Guard { bound: None, .. })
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
    operator: Operator,
) -> Result<Option<String>> {
    let host = host(votes, file, network_id, has_peers(topology))?;
    let (start, loaded) = begin(&mut Untouched(votes), &host, operator).context("loading the vote store")?;
    // A replica's folder looks like that of a validator that has lost its vote history. But a replica has never voted,
    // so do not report a loss.
    let is_replica = start.previous.is_none() && loaded.damaged.is_empty() && host.file.is_none();
    Ok(doubt(&start, &loaded, topology).filter(|_| !is_replica))
}

/// What the files show, for a dry run of a start. The epoch and the random bytes affect only the records that a dry run
/// discards.
pub(super) fn host(
    votes: &ConsensusFile,
    file: &Path,
    network_id: NetworkId,
    has_peers: bool,
) -> Result<Host> {
    let store_id = votes.id().context("reading the vote store's id")?;
    let generation = VoteGeneration::last(file, network_id)?;
    // A file from an earlier release cannot tell. Assume that it was copied if the vote store was.
    let is_file_copy =
        generation.as_ref().is_some_and(|it| it.is_copy.unwrap_or(it.incarnation.nonce[8..] != store_id));
    let file = generation.map(|it| it.incarnation);
    Ok(Host { file, is_file_copy, store_id, random: [0; 8], has_peers, epoch: 0 })
}

fn has_peers(topology: &Topology) -> bool {
    topology.validators().nth(1).is_some()
}

/// Whether the peers' answers can end a [`doubt`], without the operator.
pub(super) fn passes_by_itself(start: &Start, topology: &Topology) -> bool {
    match start.standing {
        Standing::Observer => false,
        Standing::Copied => true,
        _ => has_peers(topology) && clusters::has_spare(topology),
    }
}

/// If the node cannot vote immediately after starting, returns the cause. The fix depends on facts that only the operator
/// knows, so it is left to `dgt doctor`.
pub(super) fn doubt(start: &Start, loaded: &LoadedRecords, topology: &Topology) -> Option<String> {
    match start.standing {
        Standing::Trusted => None,
        Standing::Observer => {
            let damaged: Vec<String> = loaded.damaged.iter().map(|key| HEXLOWER.encode(key)).collect();
            Some(format!(
                "pbft_consensus-01.lmdb is damaged (record {}): this node does not vote. {SEE_DOCTOR}",
                damaged.join(", ")
            ))
        }
        _ if start.standing == Standing::Old || loaded.records.iter().any(is_guarded) => {
            let effect = if !has_peers(topology) {
                format!("this node does not vote, because as the only validator it has no peer to query. {SEE_DOCTOR}")
            } else if !clusters::has_spare(topology) {
                format!(
                    "this node does not vote. Its peers cannot establish its last votes, because the quorum needs \
                     every node, so the network may need `dgt rollback`. {SEE_DOCTOR}"
                )
            } else {
                "this node does not vote until enough peers have reported its last votes, and then resumes by itself. \
                 Start any nodes that are down. Do not restore another node before then"
                    .to_owned()
            };
            Some(format!(
                "pbft_consensus-01.lmdb is older than this node's last votes, as happens after a restore: {effect}"
            ))
        }
        Standing::Copied => Some(
            "keys/vote-generation is a copy, so this node was either moved or restored: it votes again by itself once \
             every validator has responded and none has seen a later vote. Start any nodes that are down"
                .to_owned(),
        ),
        Standing::Current | Standing::Unproven | Standing::Old => None,
    }
}
