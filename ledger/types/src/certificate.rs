//! What validators sign when they vote, and the certificates made of those votes.
//!
//! This module guarantees only that a certificate is well-formed. The consensus crate verifies the signatures and
//! checks that the signers are a quorum. For the byte layouts, see "Encodings" in consensus/SPEC.md.

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::block::BlockHeader;
use crate::codec::{CodecError, Decoder, Encoder};
use crate::ids::BlockId;
use crate::limits;
use crate::signature::Signature;
use crate::topology::ValidatorId;

/// The first byte of every encoded certificate.
pub const CERTIFICATE_VERSION: u8 = 1;

/// The kinds of votes. The discriminants are part of the signed and stored bytes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[repr(u8)]
pub enum VoteKind {
    /// "This is the one block I accept in this view."
    Notarize = 1,
    /// "I have stored this notarized block durably and executed it; I will never nullify its view."
    Finalize = 2,
    /// "I finalize nothing in these views, now or later."
    Nullify = 3,
}

/// A block as proposed in a view.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Candidate {
    pub view: u64,
    pub height: u64,
    pub block: BlockId,
}

/// The statement that a validator signs when it votes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Statement {
    /// Accepts the block that was proposed in the candidate's view.
    Notarize(Candidate),
    /// Makes the notarized block final.
    Finalize(Candidate),
    /// Abandons the views from `from_view` to `view`, inclusive. Requires `from_view <= view`.
    Nullify {
        from_view: u64,
        /// The view that the voter wants to leave.
        view: u64,
    },
}

impl Statement {
    pub fn kind(&self) -> VoteKind {
        self.certified().kind()
    }

    /// The view that the vote was cast in.
    pub fn view(&self) -> u64 {
        self.certified().view()
    }

    /// The first view that the vote covers. Only a NULLIFY covers more than its own view.
    pub fn from_view(&self) -> u64 {
        match self {
            Self::Notarize(candidate) | Self::Finalize(candidate) => candidate.view,
            Self::Nullify { from_view, .. } => *from_view,
        }
    }

    /// What a quorum of these statements proves.
    pub fn certified(&self) -> Certified {
        match *self {
            Self::Notarize(candidate) => Certified::Notarization(candidate),
            Self::Finalize(candidate) => Certified::Finalization(candidate),
            Self::Nullify { view, .. } => Certified::Nullification { view },
        }
    }

    /// Appends the fields that every vote has (88 bytes): view, height, block and `from_view`. Height and block are
    /// zero in a NULLIFY. The caller must first write the kind byte. In the bytes to be signed, the kind byte is
    /// followed by the fields that bind the statement to its network, and then by these fields.
    pub fn encode_fields(&self, writer: &mut Encoder) {
        self.certified().encode_fields(writer);
        writer.u64(self.from_view());
    }

    /// Appends the kind byte and the fields.
    pub fn encode(&self, writer: &mut Encoder) {
        writer.u8(self.kind() as u8);
        self.encode_fields(writer);
    }

    /// Reads what [`Statement::encode`] writes.
    pub fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let certified = Certified::decode(reader)?;
        let from_view = reader.u64("from view")?;
        match certified.statement(from_view) {
            Some(statement) => Ok(statement),
            None => reader.bad("from view"),
        }
    }
}

/// What a certificate proves.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Certified {
    /// A quorum accepted the block in its view, so no other block can be notarized in that view.
    Notarization(Candidate),
    /// The block and its ancestors are final.
    Finalization(Candidate),
    /// Validators may leave the view: it has no finalization and never will. A block notarized in the view can still
    /// become final as an ancestor of a later block.
    Nullification { view: u64 },
}

impl Certified {
    /// The kind of the votes in the certificate.
    pub fn kind(&self) -> VoteKind {
        match self {
            Self::Notarization(_) => VoteKind::Notarize,
            Self::Finalization(_) => VoteKind::Finalize,
            Self::Nullification { .. } => VoteKind::Nullify,
        }
    }

    pub fn view(&self) -> u64 {
        match self {
            Self::Notarization(candidate) | Self::Finalization(candidate) => candidate.view,
            Self::Nullification { view } => *view,
        }
    }

    /// The block, unless this is a nullification.
    pub fn candidate(&self) -> Option<Candidate> {
        match self {
            Self::Notarization(candidate) | Self::Finalization(candidate) => Some(*candidate),
            Self::Nullification { .. } => None,
        }
    }

    /// Reconstructs the statement that a signer signed, given that signer's `from_view`. Returns `None` if no honest
    /// validator would sign it. In a vote for a block, `from_view` must equal the view. In a NULLIFY, it must not
    /// exceed the view.
    pub fn statement(&self, from_view: u64) -> Option<Statement> {
        match *self {
            Self::Notarization(candidate) => {
                (from_view == candidate.view).then_some(Statement::Notarize(candidate))
            }
            Self::Finalization(candidate) => {
                (from_view == candidate.view).then_some(Statement::Finalize(candidate))
            }
            Self::Nullification { view } => {
                (from_view <= view).then_some(Statement::Nullify { from_view, view })
            }
        }
    }

    fn encode_fields(&self, writer: &mut Encoder) {
        let (height, block) = self.candidate().map_or((0, BlockId::ZERO), |it| (it.height, it.block));
        writer.u64(self.view()).u64(height).raw(&block.0);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let kind = reader.u8("vote kind")?;
        let view = reader.u64("view")?;
        let height = reader.u64("height")?;
        let block = BlockId(reader.array("block")?);
        let candidate = Candidate { view, height, block };
        match kind {
            1 => Ok(Self::Notarization(candidate)),
            2 => Ok(Self::Finalization(candidate)),
            3 if height == 0 && block == BlockId::ZERO => Ok(Self::Nullification { view }),
            3 => reader.bad("block in a NULLIFY"),
            _ => reader.bad("vote kind"),
        }
    }
}

/// One signer's entry in a certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CertificateVote {
    /// In a nullification, the first view that the signer abandoned. In other certificates, the certificate's view.
    pub from_view: u64,
    pub signature: Signature,
}

/// The signers from one cluster. The section for the proposer's cluster is called the *cluster certificate*.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Section {
    pub cluster: u16,
    /// Each signer's index in the cluster and its vote, in ascending order of index. Never empty.
    pub votes: Vec<(u16, CertificateVote)>,
}

/// Votes of one kind for one view, from multiple signers. Well-formed, but not necessarily valid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Certificate {
    epoch: u64,
    certified: Certified,
    votes: BTreeMap<ValidatorId, CertificateVote>,
}

impl Certificate {
    /// Returns `None` if a signer's index exceeds the limits of a topology, or if its `from_view` is invalid for this
    /// certificate.
    pub fn new(
        epoch: u64,
        certified: Certified,
        votes: impl IntoIterator<Item = (ValidatorId, CertificateVote)>,
    ) -> Option<Self> {
        let votes: BTreeMap<_, _> = votes.into_iter().collect();
        let is_sound = |(signer, vote): (&ValidatorId, &CertificateVote)| {
            usize::from(signer.cluster) < limits::CLUSTERS
                && usize::from(signer.node) < limits::VALIDATORS_PER_CLUSTER
                && certified.statement(vote.from_view).is_some()
        };
        votes.iter().all(is_sound).then_some(Self { epoch, certified, votes })
    }

    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    pub fn certified(&self) -> Certified {
        self.certified
    }

    pub fn view(&self) -> u64 {
        self.certified.view()
    }

    /// The first view that the certificate covers. A nullification covers only the views that all signers abandoned, so
    /// it starts at the highest `from_view` among their votes. Any other certificate starts at its own view.
    pub fn from_view(&self) -> u64 {
        self.votes.values().map(|vote| vote.from_view).max().unwrap_or(self.view())
    }

    /// Whether this is a finalization of the block. A boundary block may be finalized in a later view than the one in
    /// its header.
    pub fn finalizes(&self, header: &BlockHeader) -> bool {
        let Certified::Finalization(Candidate { view, height, block }) = self.certified else { return false };
        let is_its_view = view == header.view || (view > header.view && header.is_boundary());
        is_its_view && height == header.height && block == header.id()
    }

    /// Whether this is a nullification that covers `view`.
    pub fn nullifies(&self, view: u64) -> bool {
        matches!(self.certified, Certified::Nullification { .. })
            && (self.from_view()..=self.view()).contains(&view)
    }

    /// The signers and their votes, in order.
    pub fn votes(&self) -> impl Iterator<Item = (ValidatorId, CertificateVote)> + '_ {
        self.votes.iter().map(|(signer, vote)| (*signer, *vote))
    }

    pub fn signers(&self) -> impl Iterator<Item = ValidatorId> + '_ {
        self.votes.keys().copied()
    }

    pub fn sections(&self) -> Vec<Section> {
        let mut sections: Vec<Section> = Vec::new();
        for (signer, vote) in self.votes() {
            match sections.last_mut() {
                Some(section) if section.cluster == signer.cluster => section.votes.push((signer.node, vote)),
                _ => sections.push(Section { cluster: signer.cluster, votes: vec![(signer.node, vote)] }),
            }
        }
        sections
    }

    pub fn encode(&self, writer: &mut Encoder) {
        writer.u8(CERTIFICATE_VERSION).u64(self.epoch).u8(self.certified.kind() as u8);
        self.certified.encode_fields(writer);
        let sections = self.sections();
        writer.u16(u16::try_from(sections.len()).expect("invariant: at most 64 clusters"));
        for section in &sections {
            let bitmap = section.votes.iter().fold(0u64, |bits, (node, _)| bits | 1 << node);
            writer.u16(section.cluster).u64(bitmap);
            for (_, vote) in &section.votes {
                if self.certified.kind() == VoteKind::Nullify {
                    writer.u64(vote.from_view);
                }
                writer.raw(&vote.signature.0);
            }
        }
    }

    pub fn to_bytes(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        self.encode(&mut writer);
        writer.finish()
    }

    /// Reads what [`Certificate::encode`] writes.
    pub fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        if reader.u8("certificate version")? != CERTIFICATE_VERSION {
            return reader.bad("certificate version");
        }
        let epoch = reader.u64("epoch")?;
        let certified = Certified::decode(reader)?;
        let mut votes = BTreeMap::new();
        let mut previous = None;
        for _ in 0..reader.u16("section count")? {
            let cluster = reader.u16("section cluster")?;
            if previous.replace(cluster).is_some_and(|previous| cluster <= previous) {
                return reader.bad("section order");
            }
            decode_section(reader, certified, cluster, &mut votes)?;
        }
        Ok(Self { epoch, certified, votes })
    }

    /// Like [`Certificate::decode`], but refuses trailing bytes.
    pub fn from_bytes(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let certificate = Self::decode(&mut reader)?;
        reader.finish()?;
        Ok(certificate)
    }
}

fn decode_section(
    reader: &mut Decoder,
    certified: Certified,
    cluster: u16,
    votes: &mut BTreeMap<ValidatorId, CertificateVote>,
) -> Result<(), CodecError> {
    if usize::from(cluster) >= limits::CLUSTERS {
        return reader.bad("section cluster");
    }
    let bitmap = reader.u64("section bitmap")?;
    if bitmap == 0 {
        return reader.bad("section bitmap");
    }
    for node in (0..64u16).filter(|node| bitmap >> node & 1 == 1) {
        let from_view = match certified {
            Certified::Nullification { .. } => reader.u64("from view")?,
            Certified::Notarization(_) | Certified::Finalization(_) => certified.view(),
        };
        if certified.statement(from_view).is_none() {
            return reader.bad("from view");
        }
        let signature = Signature(reader.array("signature")?);
        votes.insert(ValidatorId { cluster, node }, CertificateVote { from_view, signature });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn candidates() -> impl Strategy<Value = Candidate> {
        (any::<u64>(), any::<u64>(), any::<u8>()).prop_map(|(view, height, byte)| Candidate {
            view,
            height,
            block: BlockId([byte; 64]),
        })
    }

    fn certificates() -> impl Strategy<Value = Certificate> {
        let certified = prop_oneof![
            candidates().prop_map(Certified::Notarization),
            candidates().prop_map(Certified::Finalization),
            any::<u64>().prop_map(|view| Certified::Nullification { view }),
        ];
        let votes = prop::collection::btree_map((0..64u16, 0..64u16), (any::<u64>(), any::<u8>()), 0..20);
        (any::<u64>(), certified, votes).prop_map(|(epoch, certified, votes)| {
            let votes = votes.into_iter().map(|((cluster, node), (from, byte))| {
                let from_view = match certified {
                    Certified::Nullification { view } => from.min(view),
                    _ => certified.view(),
                };
                let vote = CertificateVote { from_view, signature: Signature([byte; 64]) };
                (ValidatorId { cluster, node }, vote)
            });
            Certificate::new(epoch, certified, votes).unwrap()
        })
    }

    proptest! {
        #[test]
        fn a_certificate_has_exactly_one_encoding(
            certificate in certificates(),
            at in any::<prop::sample::Index>(),
            bit in 0..8u8,
        ) {
            let bytes = certificate.to_bytes();
            prop_assert_eq!(&Certificate::from_bytes(bytes.clone().into()).unwrap(), &certificate);
            let mut changed = bytes.clone();
            changed[at.index(bytes.len())] ^= 1 << bit;
            if let Ok(other) = Certificate::from_bytes(changed.clone().into()) {
                prop_assert_ne!(&other, &certificate);
                prop_assert_eq!(other.to_bytes(), changed);
            }
            prop_assert!(Certificate::from_bytes(bytes[..at.index(bytes.len())].to_vec().into()).is_err());
        }

        #[test]
        fn random_bytes_decode_only_if_canonical(
            mut bytes in prop::collection::vec(any::<u8>(), 0..400),
            kind in 0..5u8,
        ) {
            if bytes.len() > 9 {
                (bytes[0], bytes[9]) = (CERTIFICATE_VERSION, kind);
            }
            if let Ok(certificate) = Certificate::from_bytes(bytes.clone().into()) {
                prop_assert_eq!(certificate.to_bytes(), bytes);
            }
        }

        #[test]
        fn a_statement_round_trips(candidate in candidates(), from in any::<u64>(), kind in 0..3) {
            let statement = match kind {
                0 => Statement::Notarize(candidate),
                1 => Statement::Finalize(candidate),
                _ => Statement::Nullify { from_view: from.min(candidate.view), view: candidate.view },
            };
            let mut writer = Encoder::new();
            statement.encode(&mut writer);
            let bytes = writer.finish();
            prop_assert_eq!(bytes.len(), 89);
            prop_assert_eq!(Statement::decode(&mut Decoder::new(bytes.into())).unwrap(), statement);
        }
    }

    #[test]
    fn a_nullification_covers_only_views_that_every_signer_gave_up() {
        let vote = |from_view| CertificateVote { from_view, signature: Signature::ZERO };
        let signer = |node| ValidatorId { cluster: 0, node };
        let votes = [(signer(0), vote(3)), (signer(1), vote(5))];
        let certificate = Certificate::new(0, Certified::Nullification { view: 7 }, votes).unwrap();
        let covered: Vec<u64> = (0..10).filter(|view| certificate.nullifies(*view)).collect();
        assert_eq!(covered, [5, 6, 7]);
        assert!(Certificate::new(0, Certified::Nullification { view: 7 }, [(signer(0), vote(8))]).is_none());
    }

    #[test]
    fn a_nullify_statement_names_no_block() {
        let mut writer = Encoder::new();
        Statement::Nullify { from_view: 1, view: 2 }.encode(&mut writer);
        let mut bytes = writer.finish();
        bytes[20] = 1;
        assert!(Statement::decode(&mut Decoder::new(bytes.into())).is_err());
    }
}
