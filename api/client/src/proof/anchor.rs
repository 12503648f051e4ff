//! The trust anchor: a light client that follows the succession of committees, starting from the network file, and
//! checks whether a block is final (SPEC 3.16 E10).

use bytes::Bytes;
use dgt_api_types::{self as api, Base64};
use genesis::{Genesis, NetworkFileError};
use ledger_types::certificate::{Certificate, Certified};
use ledger_types::codec::Encoder;
use ledger_types::{BlockHeader, BlockId, Epoch, NetworkId, PublicKey, Quorum};

use super::error::{ProofError, Result, ensure};
use super::unvoted::Unvoted;

/// The prefix of everything that a vote key signs (SPEC 3.4).
const SIGNING_DOMAIN: &[u8] = b"FBFT1";

/// A network as defined by its network file, plus the later epochs that have been proven so far.
///
/// An anchor executes no block, so it also verifies the proofs of a network whose protocol is newer than this version.
#[derive(Clone, Debug)]
pub struct Anchor {
    genesis: Genesis,
    block_0: Option<BlockId>,
    /// Indexed by epoch number.
    epochs: Vec<Epoch>,
    /// The numbers of the epochs whose boundary came without a certificate, ascending.
    unvoted_epochs: Vec<u64>,
    accepted: Option<NetworkId>,
}

/// A block that is proven to be final.
#[derive(Clone, Debug)]
pub struct Final {
    pub header: BlockHeader,
    /// The names of the validators whose votes finalized the block or one of its descendants. Empty if the network file
    /// defines the block or one of its descendants, so that no certificate is needed.
    pub signers: Vec<String>,
    /// The committees and blocks on the way to this block that nobody voted for, oldest first. A proof with such
    /// entries is valid only after [`Anchor::accept_unvoted`].
    pub unvoted: Vec<Unvoted>,
}

impl Final {
    /// Adds what another proof relies on, for a statement that needs both proofs.
    pub fn rely_on(&mut self, other: Self) {
        let more = Vec::from_iter(other.unvoted.into_iter().filter(|block| !self.unvoted.contains(block)));
        self.unvoted.extend(more);
    }
}

impl Anchor {
    /// Trusts a network file.
    pub fn of(genesis: Genesis) -> Self {
        // Pass a zero block id. The id only determines the order of leaders, which does not affect certificates.
        let epochs = vec![Epoch::first(genesis.topology.clone(), BlockId::ZERO)];
        Self { epochs, unvoted_epochs: Vec::new(), accepted: None, block_0: None, genesis }
    }

    /// Trusts the text of a network file. Unlike [`NetworkFile::parse`](genesis::NetworkFile::parse), this accepts a file
    /// that names a newer protocol.
    pub fn with_file(network_file: &str) -> Result<Self, NetworkFileError> {
        Genesis::for_proofs(network_file).map(Self::of)
    }

    /// Trusts only the network's current id. The text of the network file may come from anybody.
    pub fn with_id(trusted: NetworkId, network_file: &str) -> Result<Self> {
        let anchor = Self::with_file(network_file)
            .map_err(|error| ProofError::malformed("network file in the node's response", &error))?;
        let lineage = &anchor.genesis.lineage;
        let is_former = (0..lineage.rollbacks().len()).any(|count| lineage.up_to(count).current() == trusted);
        ensure(!is_former, ProofError::RolledBack(trusted))?;
        ensure(
            lineage.current() == trusted,
            ProofError::OtherNetworkFile { found: lineage.current(), trusted },
        )?;
        Ok(anchor)
    }

    /// Trusts the id of block 0, which `dgt genesis show` prints. Only proofs about that block need it: nobody votes on
    /// it, and computing its id takes a ledger.
    pub fn trust_block_0(&mut self, id: BlockId) {
        self.block_0 = Some(id);
    }

    /// Accepts the committees and blocks that nobody voted for, such as those of a relaunch, if the rollback records of
    /// the network id `confirmed` name them. Anybody can forge such a record, so get that id from members that you trust.
    pub fn accept_unvoted(&mut self, confirmed: NetworkId) {
        self.accepted = Some(confirmed);
    }

    /// What the network file defines. If the file names a newer protocol, the batches of block 0 are missing.
    pub fn genesis(&self) -> &Genesis {
        &self.genesis
    }

    /// The network's current id.
    pub fn network_id(&self) -> NetworkId {
        self.genesis.lineage.current()
    }

    /// The newest epoch that has been proven.
    pub fn newest(&self) -> &Epoch {
        self.epochs.last().expect("invariant: epoch 0 is always known")
    }

    /// An epoch, if it has been proven.
    pub fn epoch(&self, number: u64) -> Option<&Epoch> {
        self.epochs.get(usize::try_from(number).ok()?)
    }

    /// What nobody voted for in the whole network, for a caller that is about to adopt the network file. `newest` is the
    /// newest block that this anchor has verified, if any.
    ///
    /// A source can withhold epochs. So the newest rollback is listed too, unless that block or a boundary reaches it.
    pub fn unvoted_in_network(&self, newest: Option<&Final>) -> Vec<Unvoted> {
        let mut unvoted = self.unvoted_up_to(u64::MAX);
        let blocks = newest.iter().flat_map(|block| &block.unvoted).filter(|block| block.epoch.is_none());
        let boundary = self.newest().height;
        unvoted.extend(blocks.filter(|block| block.height > boundary).cloned());
        let reached = newest.map_or(boundary, |block| block.header.height.max(boundary));
        let unreached = self.genesis.lineage.origin().filter(|origin| origin.height > reached);
        let unreached = unreached.map(|origin| Unvoted::block(origin.height, origin.block));
        unvoted.extend(unreached.filter(|origin| !unvoted.contains(origin)));
        unvoted
    }

    fn unvoted_up_to(&self, epoch: u64) -> Vec<Unvoted> {
        let numbers = self.unvoted_epochs.iter().take_while(|number| **number <= epoch);
        numbers.filter_map(|number| self.epoch(*number).cloned()).map(Unvoted::committee).collect()
    }

    /// Verifies that the block of a certificate response is final.
    pub fn verify_certificate(&mut self, proof: &api::Certificate) -> Result<Final> {
        self.follow(&proof.epochs)?;
        let (block, certified) = self.check_with_last(Some(&proof.certificate), &proof.headers)?;
        // No vote covers these fields, but the caller may read them from the response.
        ensure(proof.epoch.0 == certified.epoch, ProofError::OtherField("epoch"))?;
        let stated = (proof.statement.block_num.0, proof.statement.block_id);
        ensure(stated == (certified.height, certified.id()), ProofError::OtherField("statement"))?;
        let mut votes = proof.sections.iter().flat_map(|section| &section.signers);
        ensure(votes.all(|vote| block.signers.contains(&vote.name)), ProofError::OtherField("sections"))?;
        self.require_votes(block)
    }

    /// Verifies that the block of a proof is final.
    pub fn verify_block(&mut self, proof: &api::FinalBlock) -> Result<Final> {
        self.follow(&proof.epochs)?;
        let block = self.check(proof.certificate.as_ref(), &proof.headers)?;
        let stated = (proof.block_num.0, proof.id);
        ensure(stated == (block.header.height, block.header.id()), ProofError::OtherField("block"))?;
        self.require_votes(block)
    }

    fn require_votes(&self, block: Final) -> Result<Final> {
        let lineage = &self.genesis.lineage;
        for unvoted in &block.unvoted {
            let is_accepted = self.accepted.is_some_and(|id| unvoted.is_confirmed_by(id, lineage));
            if !is_accepted {
                return Err(ProofError::Unvoted(Box::new(unvoted.clone())));
            }
        }
        Ok(block)
    }

    /// Verifies each proof of an epoch and adds it to the known epochs. Skips epochs that are already known.
    pub fn follow(&mut self, proofs: &[api::Epoch]) -> Result<()> {
        for proof in proofs {
            let number = proof.epoch.0;
            if number > self.newest().number {
                let epoch = self.check_epoch(proof);
                self.epochs.push(epoch.map_err(|cause| ProofError::Epoch { number, cause: cause.into() })?);
                if proof.certificate.is_none() {
                    self.unvoted_epochs.push(number);
                }
            }
        }
        Ok(())
    }

    fn check_epoch(&self, proof: &api::Epoch) -> Result<Epoch> {
        let (boundary, ..) =
            self.check_chain(proof.certificate.as_ref(), std::slice::from_ref(&proof.header))?;
        let epoch = Epoch::after(&boundary, proof.topology.clone()).ok_or(ProofError::UnnamedCommittee)?;
        ensure(epoch.number == proof.epoch.0, ProofError::OtherEpoch(epoch.number))?;
        Ok(epoch)
    }

    /// Checks that the first of `headers` is final. Each header must be the parent of the next, and the certificate
    /// must be a finalization of the last one. A block defined by the network file needs no certificate.
    ///
    /// Unlike the `verify` methods, this leaves it to the caller to refuse [`Final::unvoted`].
    pub fn check(&self, certificate: Option<&Base64>, headers: &[Base64]) -> Result<Final> {
        self.check_with_last(certificate, headers).map(|(block, _)| block)
    }

    fn check_with_last(
        &self,
        certificate: Option<&Base64>,
        headers: &[Base64],
    ) -> Result<(Final, BlockHeader)> {
        let (header, last, signers) = self.check_chain(certificate, headers)?;
        // The last header decides, because an unvoted committee could sign a descendant of any block.
        let mut unvoted = self.unvoted_up_to(last.epoch);
        if certificate.is_none() && self.block_0 != Some(last.id()) {
            unvoted.push(Unvoted::block(last.height, last.id()));
        }
        Ok((Final { header, signers, unvoted }, last))
    }

    /// Returns the first header, the last one, and the names of the signers.
    fn check_chain(
        &self,
        certificate: Option<&Base64>,
        headers: &[Base64],
    ) -> Result<(BlockHeader, BlockHeader, Vec<String>)> {
        let headers = headers.iter().map(|bytes| BlockHeader::decode(bytes.0.clone()));
        let headers: Vec<BlockHeader> =
            headers.collect::<Result<_, _>>().map_err(|error| self.undecodable("block header", &error))?;
        for header in &headers {
            self.check_network(header)?;
            self.check_committee(header)?;
        }
        for pair in headers.windows(2) {
            let follows = pair[1].parent == pair[0].id()
                && pair[0].height.checked_add(1) == Some(pair[1].height)
                && pair[0].next_epoch() == pair[1].epoch;
            ensure(follows, ProofError::NotConsecutive)?;
        }
        let (first, last) = headers.first().zip(headers.last()).ok_or(ProofError::NoHeaders)?;
        let signers = match certificate {
            Some(certificate) => self.check_certificate(certificate.0.clone(), last)?,
            None => self.check_defined(last).map(|()| Vec::new())?,
        };
        Ok((first.clone(), last.clone(), signers))
    }

    fn check_network(&self, header: &BlockHeader) -> Result<()> {
        let lineage = &self.genesis.lineage;
        ensure(header.network_id == lineage.of_height(header.height), ProofError::OtherNetwork)?;
        ensure(
            lineage.agreed(header.height).is_none_or(|agreed| agreed == header.id()),
            ProofError::NotAgreed,
        )
    }

    /// Checks that a block is within its epoch. A committee's keys could sign any block, but the committee may decide
    /// only the blocks of its own epoch.
    fn check_committee(&self, header: &BlockHeader) -> Result<()> {
        let epoch = self.epoch_of(header)?;
        ensure(header.cfg_hash == epoch.topology.cfg_hash(), ProofError::OtherCommittee)?;
        let has_begun = epoch.number == 0 || header.height > epoch.height;
        let next = self.epoch(epoch.number + 1);
        let has_ended = next.is_some_and(|next| header.height >= next.height && header.id() != next.block);
        ensure(
            has_begun && !has_ended,
            ProofError::OutsideEpoch { height: header.height, epoch: epoch.number },
        )
    }

    fn check_certificate(&self, bytes: Bytes, header: &BlockHeader) -> Result<Vec<String>> {
        let epoch = self.epoch_of(header)?;
        let certificate =
            Certificate::from_bytes(bytes).map_err(|error| self.undecodable("certificate", &error))?;
        let signers = self.check_votes(&certificate, epoch)?;
        ensure(matches!(certificate.certified(), Certified::Finalization(_)), ProofError::NotFinalization)?;
        ensure(certificate.finalizes(header), ProofError::OtherBlock)?;
        Ok(signers)
    }

    /// Checks that a quorum of the epoch's committee has signed, and returns the signers' names.
    fn check_votes(&self, certificate: &Certificate, epoch: &Epoch) -> Result<Vec<String>> {
        let (found, expected) = (certificate.epoch(), epoch.number);
        ensure(found == expected, ProofError::CertificateEpoch { found, expected })?;
        let validator = |id| epoch.topology.validator(id).ok_or(ProofError::UnknownSigner(id));
        let signers = certificate.signers().map(validator).collect::<Result<Vec<_>>>()?;
        ensure(Quorum::of(&epoch.topology).is_met_by(certificate.signers()), ProofError::NoQuorum)?;
        // The block may predate a rollback, so use the id that the network had at its height.
        let certified = certificate.certified();
        let network =
            certified.candidate().map_or(self.network_id(), |it| self.genesis.lineage.of_height(it.height));
        let cfg_hash = epoch.topology.cfg_hash();
        for ((id, vote), signer) in certificate.votes().zip(&signers) {
            let statement = certified.statement(vote.from_view).ok_or(ProofError::BadSignature(id))?;
            let mut signed = Encoder::new();
            signed
                .raw(SIGNING_DOMAIN)
                .u8(statement.kind() as u8)
                .raw(&network.0)
                .u64(expected)
                .raw(&cfg_hash.0);
            statement.encode_fields(&mut signed);
            let verified = PublicKey::Ed25519(signer.vote_key.0).verify(signed.as_bytes(), &vote.signature);
            ensure(verified.is_ok(), ProofError::BadSignature(id))?;
        }
        Ok(signers.iter().map(|signer| signer.name.clone()).collect())
    }

    /// Checks that this block is one that the network file defines: either block 0 or the target of a rollback.
    fn check_defined(&self, header: &BlockHeader) -> Result<()> {
        if self.genesis.lineage.agreed(header.height) == Some(header.id()) {
            return Ok(());
        }
        ensure(header.height == 0, ProofError::NoCertificate)?;
        ensure(self.block_0.ok_or(ProofError::NeedsBlock0)? == header.id(), ProofError::OtherBlock0)
    }

    /// The error for a part of a proof that cannot be decoded. A newer protocol may have changed the part's encoding.
    pub(super) fn undecodable(&self, part: &'static str, cause: &dyn std::error::Error) -> ProofError {
        match self.genesis.file.settings().unknown_protocol() {
            Some(unknown) => ProofError::Malformed { part, cause: format!("{cause}; {unknown}") },
            None => ProofError::malformed(part, cause),
        }
    }

    fn epoch_of(&self, header: &BlockHeader) -> Result<&Epoch> {
        let missing = self.newest().number + 1;
        self.epoch(header.epoch).ok_or(ProofError::MissingEpoch { epoch: header.epoch, missing })
    }
}
