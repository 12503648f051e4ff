//! Decides whether a source's snapshot is of a final block of the operator's chain.
//!
//! The network file alone is not enough: whoever has the keys of a past committee can sign any continuation. So the
//! operator also names a recent block, the *anchor*. The snapshot must be final under the committee that follows the
//! anchor, or under a successor. Old keys could still forge the way to that committee, but not the snapshot's id log,
//! in which every boundary must then be found.

use std::collections::BTreeMap;

use anyhow::{Context as _, Result, anyhow, ensure};
use bytes::Bytes;
use dgt_client::api;
use dgt_client::proof::{Anchor, ProofError, Unvoted};
use genesis::Genesis;
use ledger::ids::IdChunk;
use ledger::snapshot::{StateChunk, StateManifest};
use ledger_types::certificate::Certificate;
use ledger_types::{BlockHeader, BlockId, Epoch, Hash};

use super::folder::Proof;
use super::source::{Part, Source};

/// How much older than the anchor a snapshot may be. The peers may have pruned the blocks that follow an old one.
const BEHIND_MS: u64 = 3_600_000;

/// What the operator vouches for.
pub struct Trust {
    pub genesis: Genesis,
    /// Computed from the network file.
    pub block_0: BlockHeader,
    /// The anchor's id.
    pub block: BlockId,
}

/// A final block, with its finalization. It has none if a rollback made it final.
pub(super) struct FinalHeader {
    pub(super) header: BlockHeader,
    pub(super) certificate: Option<Certificate>,
}

/// A snapshot that is verified but for its chunks, and for [`Self::check_blocks`].
pub(super) struct Offer {
    pub(super) proof: Proof,
    pub(super) block: FinalHeader,
    /// Those below `block`.
    pub(super) boundaries: Vec<FinalHeader>,
    /// From 1 on.
    pub(super) epochs: Vec<Epoch>,
    pub(super) manifest: StateManifest,
    pub(super) chunks: Vec<StateChunk>,
    pub(super) ids_hash: Hash,
    pub(super) unvoted: Vec<Unvoted>,
    /// The blocks that the id log must have, and what they are.
    landmarks: BTreeMap<(u64, BlockId), &'static str>,
}

impl Trust {
    /// Decodes the anchor's header. Its id is the hash, so it needs no certificate.
    pub(super) fn anchor(&self, encoded: Bytes) -> Result<BlockHeader> {
        let header = BlockHeader::decode(encoded)?;
        ensure!(
            header.id() == self.block,
            "the source sent the header of another block than the one that --block \
             names"
        );
        Ok(header)
    }

    /// Fails unless the anchor is in the chain that the network file describes.
    pub(super) fn check_anchor(&self, anchor: &BlockHeader) -> Result<()> {
        let BlockHeader { height, network_id, .. } = *anchor;
        let lineage = &self.genesis.lineage;
        ensure!(
            lineage.as_of(network_id).is_some(),
            "--block belongs to network {network_id}, but the network file belongs to {}: either the networks \
             differ, or the file is from before a rollback. Get the current file from a member, and pass it with \
             --network",
            lineage.current()
        );
        ensure!(
            network_id == lineage.of_height(height)
                && lineage.agreed(height).is_none_or(|it| it == self.block),
            "--block names block {height}, which a rollback has undone: get a recent block id from a member"
        );
        Ok(())
    }

    /// Asks a source for a snapshot of at least `min_height`, and verifies it. `None` while the source builds one.
    /// Without the anchor's header, only a snapshot of the anchor itself will do.
    pub(super) fn offer_of(
        &self,
        source: &Source,
        anchor: Option<&BlockHeader>,
        min_height: u64,
    ) -> Result<Option<Offer>> {
        let Some(snapshot) = source.snapshot(min_height).context(Part::Manifest)? else { return Ok(None) };
        let header = BlockHeader::decode(snapshot.header.0.clone()).context(Part::Manifest)?;
        let height = header.height;
        let anchor = anchor.or(Some(&header).filter(|it| it.id() == self.block));
        let anchor = anchor.context(
            "the network has advanced since the block that --block names: get a recent block id from \
                 a member",
        )?;
        let is_recent = header == *anchor || header.epoch >= anchor.next_epoch();
        let is_fresh = header.time_ms.saturating_add(BEHIND_MS) >= anchor.time_ms;
        if !(is_recent && is_fresh) && min_height < anchor.height {
            return self.offer_of(source, Some(anchor), anchor.height);
        }
        let check = || {
            ensure!(
                is_recent,
                "the snapshot is too old, or forged with the keys of former validators. The snapshot's block \
                 {height} belongs to epoch {}, but the block named by --block proves that epoch {} has begun",
                header.epoch,
                anchor.next_epoch()
            );
            ensure!(
                is_fresh,
                "the snapshot's block {height} is more than an hour older than the block that --block \
                 names"
            );
            ensure!(
                height >= min_height,
                "the snapshot is of block {height}, but at least block {min_height} is needed"
            );
            ensure!(
                height != anchor.height || header == *anchor,
                "the snapshot's block {height} differs from --block"
            );
            header.ids_hash.with_context(|| format!("block {height} is older than protocol 3"))
        };
        let ids_hash = check().context(Part::Manifest)?;
        let (committees, epochs) =
            self.committees(source, anchor, header.next_epoch()).context(Part::Epochs)?;
        let proof = Proof { anchor: anchor.encode().into(), epochs, snapshot };
        self.offer(proof, &committees, anchor, ids_hash).map(Some).context(Part::Manifest)
    }

    /// Follows the committees up to epoch `last`. Forged epochs end at the anchor's, so their number is bounded.
    fn committees(
        &self,
        source: &Source,
        anchor: &BlockHeader,
        last: u64,
    ) -> Result<(Anchor, Vec<api::Epoch>)> {
        let mut committees = Anchor::of(self.genesis.clone());
        let mut proofs = Vec::new();
        let mut page = Vec::new().into_iter();
        loop {
            let Epoch { number, topology, .. } = committees.newest();
            ensure!(
                *number != anchor.next_epoch()
                    || topology.cfg_hash() == anchor.next_cfg_hash.unwrap_or(anchor.cfg_hash),
                "they lead to a committee in epoch {number} that differs from the one in --block: the chain is forged \
                 with the keys of former validators, or is a fork"
            );
            if *number == last {
                return Ok((committees, proofs));
            }
            let next = number + 1;
            if page.len() == 0 {
                page = source.epochs(next)?.into_iter();
            }
            let proof = page.next().filter(|it| it.epoch.0 == next).ok_or(ProofError::WithheldEpoch(next))?;
            committees.follow(std::slice::from_ref(&proof))?;
            proofs.push(proof);
        }
    }

    fn offer(
        &self,
        proof: Proof,
        committees: &Anchor,
        anchor: &BlockHeader,
        ids_hash: Hash,
    ) -> Result<Offer> {
        let api::Snapshot { header, certificate, manifest, .. } = &proof.snapshot;
        let proven = committees.check(certificate.as_ref(), std::slice::from_ref(header))?;
        let unvoted = committees.unvoted_in_network(Some(&proven));
        let block = FinalHeader::decode(header, certificate.as_ref())?;
        let manifest = StateManifest::decode(manifest.0.clone())?;
        let chunks = manifest.chunks(&block.header.state_root)?;
        let boundaries =
            proof.epochs.iter().map(|it| FinalHeader::decode(&it.header, it.certificate.as_ref()));
        let mut boundaries = boundaries.collect::<Result<Vec<_>>>()?;
        // The id log cannot show that a boundary at or above the snapshot's block is forged.
        ensure!(
            boundaries.iter().all(|it| it.header.height < block.header.height || it.header == block.header),
            "the epoch proofs contradict the snapshot: they end an epoch at or above the snapshot's height, with a \
             block other than the snapshot's block. Either the epoch proofs or the snapshot is forged with the \
             keys of former validators"
        );
        boundaries.retain(|it| it.header.height < block.header.height);
        let epochs = (1..).map_while(|number| committees.epoch(number).cloned()).collect();

        let lineage = &self.genesis.lineage;
        let agreed =
            lineage.rollbacks().iter().filter_map(|(it, _)| Some((it.height, lineage.agreed(it.height)?)));
        let mut landmarks =
            BTreeMap::from_iter(agreed.map(|block| (block, "the agreed block of a rollback")));
        let named = [(&self.block_0, "block 0 of the network file"), (anchor, "--block")];
        let proven = boundaries.iter().map(|it| (&it.header, "the boundary in the epoch proofs"));
        landmarks.extend(proven.chain(named).map(|(header, what)| ((header.height, header.id()), what)));
        Ok(Offer { proof, block, boundaries, epochs, manifest, chunks, ids_hash, unvoted, landmarks })
    }
}

impl FinalHeader {
    fn decode(header: &api::Base64, certificate: Option<&api::Base64>) -> Result<Self> {
        let certificate = certificate.map(|it| Certificate::from_bytes(it.0.clone())).transpose()?;
        Ok(Self { header: BlockHeader::decode(header.0.clone())?, certificate })
    }
}

impl Offer {
    pub(super) fn height(&self) -> u64 {
        self.block.header.height
    }

    /// Fails if a verified chunk of the id log contradicts a block that the offer relies on.
    pub(super) fn check_blocks(&self, chunk: &IdChunk) -> Result<()> {
        let mut landmarks = self.landmarks.iter();
        match landmarks.find(|((height, id), _)| chunk.has_block(*height, id) == Some(false)) {
            None => Ok(()),
            Some(((height, _), what)) => Err(anyhow!(
                "{what} is not block {height} of the snapshot's chain, so the block and the snapshot contradict each \
                 other. One of the two belongs to a fork, or is forged with the keys of former validators"
            )),
        }
    }
}
