//! The trust anchor: a light client that follows the succession of committees, starting from the network file, and
//! checks whether a block is final (SPEC 3.16 E10).

use anyhow::{Context as _, Result, bail, ensure};
use consensus::{Committee, Ed25519Verifier, certificates};
use genesis::{Genesis, NetworkFile};
use ledger_types::certificate::{Certificate, Certified};
use ledger_types::{BlockHeader, BlockId, Epoch, NetworkId, Topology};
use serde::Deserialize as _;
use serde_json::Value;

use crate::block_0::execute_block_0;
use crate::item::{bytes_at, number_at};

/// A network as defined by its network file, plus the later epochs that have been proven so far.
#[derive(Clone)]
pub(crate) struct Anchor {
    genesis: Genesis,
    /// Indexed by epoch number.
    epochs: Vec<Epoch>,
}

#[derive(Debug)]
pub(crate) struct Final {
    pub(crate) header: BlockHeader,
    /// The names of the validators whose votes finalized the block or one of its descendants. Empty if the network file
    /// defines the block or one of its descendants, so that no certificate is needed.
    pub(super) signers: Vec<String>,
}

impl Anchor {
    pub(super) fn of(genesis: Genesis) -> Self {
        // Pass a zero block id. The id only determines the order of leaders, which does not affect certificates.
        Self { epochs: vec![Epoch::first(genesis.topology.clone(), BlockId::ZERO)], genesis }
    }

    pub(crate) fn file(&self) -> &NetworkFile {
        &self.genesis.file
    }

    /// The network's current id.
    pub(super) fn network_id(&self) -> NetworkId {
        self.genesis.lineage.current()
    }

    /// The newest epoch that has been proven.
    pub(crate) fn newest(&self) -> &Epoch {
        self.epochs.last().expect("invariant: epoch 0 is always known")
    }

    /// Verifies the `data` field of a certificate response, or the `block` field of a proof. Also verifies any epoch
    /// proofs that the field contains.
    pub(crate) fn check_answer(&mut self, answer: &Value) -> Result<Final> {
        self.follow(answer)?;
        let count = answer["headers"].as_array().map_or(0, Vec::len);
        let headers = (0..count).map(|at| bytes_at(answer, &format!("/headers/{at}")));
        self.check(certificate_of(answer)?, &headers.collect::<Result<Vec<_>>>()?)
    }

    /// Verifies each entry in a response's `epochs` and adds it to the known epochs. Skips epochs that are already
    /// known.
    pub(super) fn follow(&mut self, answer: &Value) -> Result<()> {
        for proof in answer["epochs"].as_array().into_iter().flatten() {
            let number = number_at(proof, "/epoch")?;
            if number > self.newest().number {
                let epoch = self.check_epoch(number, proof);
                self.epochs.push(epoch.with_context(|| format!("invalid proof of epoch {number}"))?);
            }
        }
        Ok(())
    }

    fn check_epoch(&self, number: u64, proof: &Value) -> Result<Epoch> {
        let boundary = self.check(certificate_of(proof)?, &[bytes_at(proof, "/header")?])?.header;
        let topology = Topology::deserialize(&proof["topology"]).context("invalid topology")?;
        let epoch = Epoch::after(&boundary, topology).context("the block does not name this committee")?;
        ensure!(epoch.number == number, "the block begins epoch {}", epoch.number);
        Ok(epoch)
    }

    /// Checks that the first of `headers` is final. Each header must be the parent of the next, and the certificate
    /// must be a finalization of the last one. A block defined by the network file needs no certificate.
    pub(super) fn check(&self, certificate: Option<Vec<u8>>, headers: &[Vec<u8>]) -> Result<Final> {
        let headers = headers.iter().map(|bytes| BlockHeader::decode(bytes.clone().into()));
        let headers: Vec<BlockHeader> = headers.collect::<Result<_, _>>().context("invalid block header")?;
        for header in &headers {
            self.check_network(header)?;
            self.check_committee(header)?;
        }
        for pair in headers.windows(2) {
            let follows = pair[1].parent == pair[0].id()
                && pair[0].height.checked_add(1) == Some(pair[1].height)
                && pair[0].next_epoch() == pair[1].epoch;
            ensure!(follows, "the headers are not consecutive");
        }
        let (Some(first), Some(last)) = (headers.first(), headers.last()) else {
            bail!("there are no headers")
        };
        let signers = match certificate {
            Some(certificate) => self.check_certificate(certificate, last)?,
            None => self.check_defined(last).map(|()| Vec::new())?,
        };
        Ok(Final { header: first.clone(), signers })
    }

    fn check_network(&self, header: &BlockHeader) -> Result<()> {
        let lineage = &self.genesis.lineage;
        ensure!(
            header.network_id == lineage.of_height(header.height),
            "the block belongs to another network, or was rolled back"
        );
        ensure!(
            lineage.agreed(header.height).is_none_or(|agreed| agreed == header.id()),
            "the block is not the one that the members agreed on in a rollback"
        );
        Ok(())
    }

    /// Checks that a block is within its epoch. A committee's keys could sign any block, but the committee may decide
    /// only the blocks of its own epoch.
    fn check_committee(&self, header: &BlockHeader) -> Result<()> {
        let epoch = self.epoch_of(header)?;
        ensure!(header.cfg_hash == epoch.topology.cfg_hash(), "the block belongs to another committee");
        let has_begun = epoch.number == 0 || header.height > epoch.height;
        let next = self.epoch(epoch.number + 1);
        let has_ended = next.is_some_and(|next| header.height >= next.height && header.id() != next.block);
        ensure!(has_begun && !has_ended, "block {} is outside epoch {}", header.height, epoch.number);
        Ok(())
    }

    fn check_certificate(&self, bytes: Vec<u8>, header: &BlockHeader) -> Result<Vec<String>> {
        let epoch = self.epoch_of(header)?;
        let committee = Committee::of(self.genesis.lineage.clone(), epoch);
        let certificate = Certificate::from_bytes(bytes.into()).context("invalid certificate")?;
        certificates::check_history(&certificate, &committee, &Ed25519Verifier)
            .context("invalid certificate")?;
        let is_finalization = matches!(certificate.certified(), Certified::Finalization(_));
        ensure!(is_finalization, "the certificate is not a finalization");
        ensure!(certificate.finalizes(header), "the certificate belongs to another block");
        let name = |id| epoch.topology.validator(id).map_or_else(String::new, |it| it.name.clone());
        Ok(certificate.signers().map(name).collect())
    }

    /// Checks that this block is one that the network file defines: either block 0 or the target of a rollback.
    fn check_defined(&self, header: &BlockHeader) -> Result<()> {
        if self.genesis.lineage.agreed(header.height) == Some(header.id()) {
            return Ok(());
        }
        ensure!(header.height == 0, "there is no certificate");
        ensure!(execute_block_0(&self.genesis)?.id == header.id(), "this is not block 0 of the network file");
        Ok(())
    }

    pub(crate) fn epoch(&self, number: u64) -> Option<&Epoch> {
        self.epochs.get(usize::try_from(number).ok()?)
    }

    fn epoch_of(&self, header: &BlockHeader) -> Result<&Epoch> {
        self.epoch(header.epoch).with_context(|| {
            let missing = self.epochs.len();
            format!("the block is in epoch {}, but the proof of epoch {missing} is missing", header.epoch)
        })
    }
}

fn certificate_of(answer: &Value) -> Result<Option<Vec<u8>>> {
    (!answer["certificate"].is_null()).then(|| bytes_at(answer, "/certificate")).transpose()
}
