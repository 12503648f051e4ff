//! Writes the vote store of an aged ledger.
//!
//! A node writes each finalization together with records that it soon deletes again. LMDB reuses their pages, so the
//! finalizations do not lie in their order in the file. That decides how many requests a start makes, so the short-lived
//! records are written here, too.

use anyhow::{Context as _, Result};
use consensus::{Committee, Record, RecordKey};
use ledger::store::{ConsensusFile, Durability, File, FileKind, RecordChange};
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Certified, Statement, VoteKind};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, ValidatorId};

use crate::load::key_in;
use crate::node::Home;

/// The size of a small block with its proposal.
const BODY_BYTES: usize = 2_100;
/// The size of a vote.
const VOTE_BYTES: usize = 160;
/// A node drops the bodies after so many blocks, when it has synced the other stores.
const BLOCKS_PER_SYNC: usize = 32;

/// Writes the finalizations of `blocks` into the vote stores of all validators.
pub(super) fn write(homes: &[Home], committee: &Committee, blocks: &[Candidate]) -> Result<()> {
    let keys = homes.iter().map(|home| key_in(Curve::Ed25519, &home.path().join("keys/vote.priv")));
    let validators = committee.topology().validators().map(|(validator, _)| validator);
    let quorum: Vec<_> = validators.zip(keys).take(committee.quorum().flat_quorum()).collect();
    let open = |home: &Home| {
        let file = File::open_growing(&home.file(FileKind::Consensus.file_name()), Durability::OnlySync, 0)?;
        Ok(ConsensusFile::new(file, committee.network_id())?.0)
    };
    let stores = homes.iter().map(open).collect::<Result<Vec<_>>>()?;
    let write = |changes: &[RecordChange]| stores.iter().try_for_each(|store| store.write(changes));
    for group in blocks.chunks(BLOCKS_PER_SYNC) {
        let mut obsolete = Vec::new();
        for block in group {
            let certificate = finalization(committee, &quorum, *block)?;
            let lasting = [
                Record::FinalizedAt { height: block.height, certificate },
                Record::Floor { epoch: 0, view: block.view },
            ];
            let mut changes = short_lived(block);
            obsolete.extend(changes.iter().map(|(key, _)| (key.clone(), None)));
            changes.extend(lasting.map(|record| (record.key().encode(), Some(record.value()))));
            write(&changes)?;
        }
        write(&obsolete)?;
    }
    Ok(stores.iter().try_for_each(|store| store.file().sync())?)
}

fn finalization(
    committee: &Committee,
    quorum: &[(ValidatorId, PrivateKey)],
    block: Candidate,
) -> Result<Certificate> {
    let signed = committee.statement_bytes(&Statement::Finalize(block));
    let vote = |key: &PrivateKey| CertificateVote { from_view: block.view, signature: key.sign(&signed) };
    let votes = quorum.iter().map(|(validator, key)| (*validator, vote(key)));
    Certificate::new(0, Certified::Finalization(block), votes).context("an invalid certificate")
}

/// Records with the keys and the sizes of a block's body and votes. Nothing ever reads them.
fn short_lived(block: &Candidate) -> Vec<RecordChange> {
    let voted = |kind| RecordKey::Voted { kind, epoch: 0, view: block.view };
    let sizes = [
        (RecordKey::Body { block: block.block }, BODY_BYTES),
        (voted(VoteKind::Notarize), VOTE_BYTES),
        (voted(VoteKind::Finalize), VOTE_BYTES),
    ];
    sizes.map(|(key, bytes)| (key.encode(), Some(vec![0; bytes]))).to_vec()
}
