//! Verifies a run using only the network file. Verification needs no ledger state and does not trust the source.

use anyhow::{Context as _, Result, bail, ensure};
use bytes::Bytes;
use consensus::message::BlockRange;
use consensus::{Committee, Ed25519Verifier, Message};
use ledger::roots;
use ledger::store::epochs::{COMMITTEE_ADDRESS, committee_in};
use ledger_types::certificate::Certificate;
use ledger_types::codec::Decoder;
use ledger_types::receipt::Receipt;
use ledger_types::{Block, BlockHeader, BlockId, Epoch, Lineage, NetworkId};

use super::format::EncodedRun;

/// The newest block that a follower has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cursor {
    pub height: u64,
    pub block: BlockId,
}

impl Cursor {
    /// Rewinds the cursor to account for any rollbacks since it was stored. `network` is the network id at the time it
    /// was stored. Returns `None` if the lineage does not include that id.
    pub fn rewound(mut self, network: NetworkId, lineage: &Lineage) -> Option<Self> {
        let known = lineage.as_of(network)?.rollbacks().len();
        for (rollback, _) in &lineage.rollbacks()[known..] {
            if rollback.height <= self.height {
                self = Self { height: rollback.height, block: rollback.block };
            }
        }
        Some(self)
    }

    /// Fails if `theirs` differs from the cursor's block. `theirs` is the source's block at the same height.
    pub(super) fn check_same(&self, theirs: BlockId) -> Result<()> {
        let Self { height, block } = self;
        ensure!(
            *block == theirs,
            "another history: block {height} is {block} here but {theirs} at the source. The network file records no \
             rollback that explains the difference"
        );
        Ok(())
    }
}

/// Final blocks that directly follow a cursor. Only a [`RunVerifier`] can create a value of this type.
pub struct VerifiedRun {
    /// Never empty.
    blocks: Vec<Block>,
    receipts: Vec<Vec<Bytes>>,
    certificate: Option<Certificate>,
    /// `None` if the run arrived over a peer link. Such runs have no receipts.
    encoded: Option<EncodedRun>,
    next_epoch: Option<Epoch>,
}

impl VerifiedRun {
    pub fn blocks(&self) -> &[Block] {
        &self.blocks
    }

    /// The encoded receipts of each block. Empty if the run came over a link.
    pub fn receipts(&self) -> &[Vec<Bytes>] {
        &self.receipts
    }

    /// The finalization of the last block or of a descendant. `None` if a rollback made the blocks final.
    pub fn certificate(&self) -> Option<&Certificate> {
        self.certificate.as_ref()
    }

    pub fn last(&self) -> &BlockHeader {
        &self.blocks.last().expect("invariant: a verified run is never empty").header
    }

    /// Drops the blocks at or below the cursor, and checks that the remaining blocks directly follow it.
    fn above(mut self, cursor: Cursor) -> Result<Self> {
        self.blocks.retain(|block| block.header.height > cursor.height);
        self.receipts.drain(..self.receipts.len().saturating_sub(self.blocks.len()));
        let next = cursor.height + 1;
        let first = self.blocks.first().filter(|first| first.header.height == next);
        let first = first.with_context(|| format!("the run does not contain block {next}"))?;
        cursor.check_same(first.header.parent)?;
        Ok(self)
    }

    /// About how many bytes it took to fetch.
    pub(super) fn bytes(&self) -> usize {
        let batches =
            || self.blocks.iter().flat_map(Block::batches).map(ledger_types::Batch::encoded_len).sum();
        self.encoded.as_ref().map_or_else(batches, EncodedRun::len)
    }

    pub(super) fn end(&self) -> Cursor {
        Cursor { height: self.last().height, block: self.last().id() }
    }

    /// The run as it arrived. Unlike `blocks`, it may still include blocks at or below the cursor.
    pub(super) fn encoded(&self) -> Option<&EncodedRun> {
        self.encoded.as_ref()
    }

    /// The next epoch, if the run ends at an epoch boundary and includes receipts.
    pub fn next_epoch(&self) -> Option<&Epoch> {
        self.next_epoch.as_ref()
    }
}

/// Verifies the runs of one epoch.
pub struct RunVerifier {
    /// Entry `n` is the committee after `n` rollbacks. Never empty.
    committees: Vec<Committee>,
}

impl RunVerifier {
    pub fn new(lineage: &Lineage, epoch: &Epoch) -> Self {
        let after = |count| Committee::of(lineage.up_to(count), epoch);
        Self { committees: (0..=lineage.rollbacks().len()).map(after).collect() }
    }

    pub(super) fn committee(&self) -> &Committee {
        self.committees.last().expect("invariant: the list of committees is never empty")
    }

    /// Checks the whole run, and returns its blocks above the cursor.
    pub(super) fn verify(&self, encoded: EncodedRun, cursor: Cursor) -> Result<VerifiedRun> {
        let Message::Run(range) = Message::decode(encoded.message.clone()).context("invalid run")? else {
            bail!("invalid run: wrong message type");
        };
        let mut run = self.verify_blocks(&range)?;
        let mut receipts = Decoder::new(encoded.receipts.clone());
        for Block { header, .. } in &run.blocks {
            let invalid = || format!("invalid run: block {}", header.height);
            let checked = check_receipts(header, &mut receipts).with_context(invalid)?;
            run.next_epoch = epoch_after(header, &checked).with_context(invalid)?;
            run.receipts.push(checked);
        }
        // All receipts must have been consumed, unless a rollback undid the run's last blocks.
        if run.blocks.len() == range.bodies.len() {
            receipts.finish().context("invalid run: receipts")?;
        }
        VerifiedRun { encoded: Some(encoded), ..run }.above(cursor)
    }

    /// Like [`Self::verify`], for a run without receipts.
    pub(super) fn verify_range(&self, range: &BlockRange, cursor: Cursor) -> Result<VerifiedRun> {
        self.verify_blocks(range)?.above(cursor)
    }

    fn verify_blocks(&self, range: &BlockRange) -> Result<VerifiedRun> {
        // Check finality first, so that a source cannot make this node decode bodies without a quorum's signatures.
        let BlockRange { headers, bodies, certificate } = self.final_part(range)?;
        let blocks = headers.iter().zip(bodies).map(|(header, body)| {
            check_body(header, body).with_context(|| format!("invalid run: block {}", header.height))
        });
        Ok(VerifiedRun {
            blocks: blocks.collect::<Result<_>>()?,
            receipts: Vec::new(),
            certificate,
            encoded: None,
            next_epoch: None,
        })
    }

    /// Returns the part of a range that is proven final. This is the whole range, unless the range was archived and a
    /// later rollback undid its last blocks.
    fn final_part(&self, range: &BlockRange) -> Result<BlockRange> {
        let lineage = self.committee().lineage();
        let mut part = range.clone();
        let is_foreign = |header: &BlockHeader| header.network_id != lineage.of_height(header.height);
        if let Some(at) = range.headers.iter().position(is_foreign) {
            let BlockHeader { height, network_id, .. } = range.headers[at];
            part.headers.truncate(at);
            part.bodies.truncate(at);
            part.certificate = None;
            ensure!(
                part.headers.last().is_some_and(|last| lineage.agreed(last.height).is_some()),
                "another history: block {height} belongs to network {network_id} at the source, but to {} here. \
                 Either the networks differ, or only one side was rolled back",
                lineage.of_height(height)
            );
        }
        for header in &part.headers {
            if let Some(agreed) = lineage.agreed(header.height).filter(|agreed| *agreed != header.id()) {
                bail!(
                    "another history: the network file names block {agreed} at height {}, but the source has block \
                     {}. The source may belong to another relaunch or rollback",
                    header.height,
                    header.id()
                );
            }
        }
        // Without a certificate, the last block must be the target of a rollback that is still in effect.
        let last = part.headers.last().filter(|_| part.certificate.is_none());
        let agreed = last.and_then(|last| lineage.agreed(last.height));
        let as_of_rollback = agreed.and_then(|block| {
            self.committees.iter().rfind(|it| it.origin().is_some_and(|origin| origin.block == block))
        });
        let committee = as_of_rollback.unwrap_or(self.committee());
        Message::Run(Box::new(part.clone())).verify(committee, &Ed25519Verifier).context("invalid run")?;
        Ok(part)
    }
}

fn check_body(header: &BlockHeader, body: Bytes) -> Result<Block> {
    let block = Block::decode(body)?;
    let is_intact = block.header == *header && roots::of_entries(&block.entries) == header.entries_root;
    ensure!(is_intact, "the body does not match the header");
    Ok(block)
}

/// Reads the next receipts, and checks them against the root in the header.
fn check_receipts(header: &BlockHeader, input: &mut Decoder) -> Result<Vec<Bytes>> {
    ensure!(input.u32("receipt count")? == header.receipt_count, "wrong number of receipts");
    let receipts =
        (0..header.receipt_count).map(|_| input.bytes("receipt")).collect::<Result<Vec<_>, _>>()?;
    let leaves: Vec<_> = receipts.iter().map(|receipt| roots::leaf(roots::RECEIPTS, receipt)).collect();
    ensure!(roots::root(&leaves) == header.receipts_root, "the receipts do not match the header");
    Ok(receipts)
}

/// Returns the next epoch if the block is a boundary. One of the block's receipts contains the next committee, so no
/// state is needed.
fn epoch_after(header: &BlockHeader, receipts: &[Bytes]) -> Result<Option<Epoch>> {
    if !header.is_boundary() {
        return Ok(None);
    }
    let changes =
        receipts.iter().cloned().flat_map(Receipt::decode).flat_map(|receipt| receipt.state_changes);
    let mut values =
        changes.filter(|change| change.address == *COMMITTEE_ADDRESS).filter_map(|change| change.value);
    let epoch = values.find_map(|value| Epoch::after(header, committee_in(&value)?));
    epoch.map(Some).context("the receipts do not contain the next committee")
}
