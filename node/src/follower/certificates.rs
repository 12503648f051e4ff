//! Maintains a replica's vote store as if it belonged to a validator that never voted. This lets the replica prove to
//! other nodes that its blocks are final, and later become a validator.
//!
//! That vote store is guarded from the start. A replica that gets a validator's keys has none of that validator's
//! votes, and safety must not depend on the operator remembering `--restored`. In a network with no node to spare, a
//! promotion therefore needs `--trust-vote-store` or a rollback.

use std::sync::Arc;

use consensus::store::VoteStore as _;
use consensus::{Change, Record, RecordKey};
use ledger::Ledger;
use ledger::store::StoreError;
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, Rollback};

use crate::runs::VerifiedRun;
use crate::votes::{LiveVotes, finalization};

pub(crate) struct CertificateWriter {
    votes: LiveVotes,
    /// The block to which the network was last rolled back.
    origin: Option<Rollback>,
    /// The floor's epoch and view.
    floor: (u64, u64),
    /// The key of the record that stores the floor's finalization.
    highest: Option<RecordKey>,
}

/// For a validator that follows before a core has checked its vote store. If the floor is below the head, votes were
/// lost, and following would raise the floor and hide that. So this writes the guard that the core would have written.
pub(crate) fn guard_older_votes(ledger: &Arc<Ledger>, epoch: u64) -> Result<(), StoreError> {
    let mut writer = CertificateWriter::open_unguarded(ledger.clone(), None)?;
    let head = ledger.reader().header(ledger.head().height)?;
    if head.is_none_or(|head| (head.epoch, head.view) > writer.floor) {
        writer.votes.write(&[Change::Put(Record::Guard { epoch, bound: None })])?;
    }
    Ok(())
}

/// For a node that has copied a boundary without a certificate.
pub(crate) fn warn_of_unvoted(height: u64) {
    tracing::warn!(
        height,
        "no committee voted for the validators that this block appoints; only a rollback record in the network file \
         makes the block final. Unless the members have relaunched the network, that file is forged"
    );
}

impl CertificateWriter {
    pub(crate) fn open(ledger: Arc<Ledger>, origin: Option<Rollback>) -> Result<Self, StoreError> {
        let mut writer = Self::open_unguarded(ledger, origin)?;
        if writer.votes.load()?.incarnation().is_none() {
            // If this folder is later started with a validator's keys, it will lack that validator's votes. The guard
            // record makes the node ask its peers for them, even if the operator forgets `--restored`.
            writer.votes.write(&[Change::Put(Record::Guard { epoch: 0, bound: None })])?;
        }
        Ok(writer)
    }

    /// Only for a node that is known to have signed nothing under the current network id.
    pub(crate) fn open_unguarded(ledger: Arc<Ledger>, origin: Option<Rollback>) -> Result<Self, StoreError> {
        let votes = LiveVotes(ledger);
        let records = votes.load()?.records;
        let floor = records.iter().find_map(|record| match record {
            Record::Floor { epoch, view } => Some((*epoch, *view)),
            _ => None,
        });
        let is_at_floor = |record: &&Record| matches!(record, Record::Certificate(it) if Some((it.epoch(), it.view())) == floor);
        let highest = records.iter().find(is_at_floor).map(Record::key);
        Ok(Self { votes, origin, floor: floor.unwrap_or_default(), highest })
    }

    /// Durably stores the finality proof of a run that extends the ledger, and raises the floor.
    pub(crate) fn write(&mut self, run: &VerifiedRun) -> Result<(), StoreError> {
        let ledger = &self.votes.0;
        let proof = run.certificate().and_then(|it| Some((it, it.certified().candidate()?)));
        if proof.is_none() && run.last().next_cfg_hash.is_some() {
            warn_of_unvoted(run.last().height);
        }
        let mut changes = Vec::new();
        if let Some((certificate, finalized)) = proof {
            for height in ledger.head().height + 1..=finalized.height {
                // An earlier run's certificate may already cover this height, if that run had more headers than bodies.
                // Do not overwrite that certificate. It may be this block's own finalization, and any run that this
                // node serves must end at a block that has one.
                if finalization(ledger.consensus(), height)?.is_none() {
                    changes
                        .push(Change::Put(Record::FinalizedAt { height, certificate: certificate.clone() }));
                }
            }
        }
        self.write_with_floor(changes, run.last(), run.certificate())
    }

    /// Durably writes `changes`, and raises the floor to `last`, which `certificate` or a rollback has made final.
    pub(crate) fn write_with_floor(
        &mut self,
        mut changes: Vec<Change>,
        last: &BlockHeader,
        certificate: Option<&Certificate>,
    ) -> Result<(), StoreError> {
        let proof = certificate.and_then(|it| Some((it, it.certified().candidate()?)));
        // A certificate from before a rollback still proves that old blocks are final, but consensus must not resume
        // from it.
        let current =
            proof.filter(|(_, finalized)| self.origin.is_none_or(|origin| finalized.height > origin.height));
        let view = current.map_or(last.view, |(_, finalized)| finalized.view);
        let epoch = last.epoch;
        if (epoch, view) > self.floor {
            let highest = current.map(|(certificate, _)| Record::Certificate(certificate.clone()));
            changes.extend(self.highest.map(Change::Delete));
            self.highest = highest.as_ref().map(Record::key);
            self.floor = (epoch, view);
            changes.extend(highest.into_iter().chain([Record::Floor { epoch, view }]).map(Change::Put));
        }
        self.votes.write(&changes)
    }
}
