//! `/blocks/{id}/certificate` and `/votes`: the certificate and the votes that make a block final.

use std::sync::Arc;

use axum::extract::State;
use ledger_types::certificate::{Candidate, Certificate, CertificateVote, Section, VoteKind};
use ledger_types::{BlockHeader, BlockId, Topology, ValidatorId, VoteKey};
use serde::Serialize;

use crate::call::Call;
use crate::envelope::Envelope;
use crate::epochs::EpochShape;
use crate::error::{ApiResult, ErrorKind};
use crate::finality::FinalityProof;
use crate::shapes::Base64;
use crate::shared::ApiContext;

/// `GET /blocks/{id}/certificate`.
pub(crate) async fn of_block(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.id_before_last()?;
    shared
        .heavy(move |shared| {
            let height = shared.api.reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?;
            let FinalityProof { certificate, headers } = FinalityProof::of(shared, height)?;
            let certificate = certificate.ok_or(ErrorKind::CertificateNotFound)?;
            let epoch = shared.api.description.epochs.get(certificate.epoch())?;
            let epochs = EpochShape::list(shared, call.query.first_epoch()?..=epoch.number)?;
            let shape = CertificateShape::of(&certificate, &headers, &epoch.topology, epochs)?;
            Ok(Envelope::data(shape).link(call.link(&[])).ok())
        })
        .await
}

/// `GET /votes?height=`: the votes that make a block final, in topology order. Defaults to the newest block.
pub(crate) async fn by_height(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let height = call.query.height(shared.api.reader.head().height)?;
            let certificate = FinalityProof::of(shared, height)?.certificate;
            let certificate = certificate.ok_or(ErrorKind::CertificateNotFound)?;
            let epoch = shared.api.description.epochs.get(certificate.epoch())?;
            let votes = CastVoteShape::all_of(&certificate, &epoch.topology)?;
            Ok(Envelope::data(votes).link(call.link(&[])).ok())
        })
        .await
}

/// A finalization certificate. As in all responses, 64-bit numbers are strings.
#[derive(Serialize)]
struct CertificateShape<'a> {
    /// The canonical encoding, which `dgt verify-certificate` reads.
    certificate: Base64<Vec<u8>>,
    epoch: String,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    epochs: Vec<EpochShape>,
    /// The header of the requested block, followed by the headers of its descendants up to the certified block.
    headers: Vec<Base64<Vec<u8>>>,
    sections: Vec<SectionShape<'a>>,
    statement: StatementShape,
}

#[derive(Serialize)]
struct StatementShape {
    block_id: BlockId,
    block_num: String,
    kind: &'static str,
    view: String,
}

#[derive(Serialize)]
struct SectionShape<'a> {
    cluster: u16,
    name: &'a str,
    signers: Vec<VoteShape<'a>>,
}

#[derive(Serialize)]
struct VoteShape<'a> {
    from_view: String,
    kind: &'static str,
    name: &'a str,
    signature: String,
    validator: String,
    vote_key: VoteKey,
}

/// A standalone vote. Unlike a vote in a certificate, it includes its block and the signer's cluster.
#[derive(Serialize)]
struct CastVoteShape<'a> {
    block_id: BlockId,
    block_num: String,
    cluster: &'a str,
    from_view: String,
    kind: &'static str,
    name: &'a str,
    signature: String,
    validator: String,
    view: String,
    vote_key: VoteKey,
}

impl<'a> CertificateShape<'a> {
    fn of(
        certificate: &Certificate,
        headers: &[BlockHeader],
        topology: &'a Topology,
        epochs: Vec<EpochShape>,
    ) -> ApiResult<Self> {
        let candidate = certificate.certified().candidate().ok_or(ErrorKind::CertificateNotFound)?;
        let kind = certificate.certified().kind();
        let sections = certificate.sections();
        Ok(Self {
            certificate: Base64(certificate.to_bytes()),
            epoch: certificate.epoch().to_string(),
            epochs,
            headers: headers.iter().map(|header| Base64(header.encode())).collect(),
            sections: sections
                .iter()
                .map(|section| SectionShape::of(kind, section, topology))
                .collect::<ApiResult<_>>()?,
            statement: StatementShape {
                block_id: candidate.block,
                block_num: candidate.height.to_string(),
                kind: kind_name(kind),
                view: candidate.view.to_string(),
            },
        })
    }
}

impl<'a> SectionShape<'a> {
    fn of(kind: VoteKind, section: &Section, topology: &'a Topology) -> ApiResult<Self> {
        let cluster = topology.clusters().get(usize::from(section.cluster));
        let signers = section.votes.iter().map(|(node, vote)| {
            VoteShape::of(kind, ValidatorId { cluster: section.cluster, node: *node }, vote, topology)
        });
        Ok(Self {
            cluster: section.cluster,
            name: &cluster.ok_or(ErrorKind::ResourceHeaderInvalid)?.name,
            signers: signers.collect::<ApiResult<_>>()?,
        })
    }
}

impl<'a> VoteShape<'a> {
    /// # Errors
    /// `ResourceHeaderInvalid` if the signer is not in the topology.
    fn of(
        kind: VoteKind,
        signer: ValidatorId,
        vote: &CertificateVote,
        topology: &'a Topology,
    ) -> ApiResult<Self> {
        let validator = topology.validator(signer).ok_or(ErrorKind::ResourceHeaderInvalid)?;
        Ok(Self {
            from_view: vote.from_view.to_string(),
            kind: kind_name(kind),
            name: &validator.name,
            signature: vote.signature.to_string(),
            validator: signer.to_string(),
            vote_key: validator.vote_key,
        })
    }
}

impl<'a> CastVoteShape<'a> {
    /// The votes of a finalization, in the topology's order.
    ///
    /// # Errors
    /// `CertificateNotFound` if the certificate names no block, `ResourceHeaderInvalid` if a signer is not in the
    /// topology.
    fn all_of(certificate: &Certificate, topology: &'a Topology) -> ApiResult<Vec<Self>> {
        let candidate = certificate.certified().candidate().ok_or(ErrorKind::CertificateNotFound)?;
        let kind = certificate.certified().kind();
        let shape = |(signer, vote)| Self::of(&candidate, kind, signer, &vote, topology);
        certificate.votes().map(shape).collect()
    }

    fn of(
        candidate: &Candidate,
        kind: VoteKind,
        signer: ValidatorId,
        vote: &CertificateVote,
        topology: &'a Topology,
    ) -> ApiResult<Self> {
        let cluster = topology.clusters().get(usize::from(signer.cluster));
        let VoteShape { from_view, kind, name, signature, validator, vote_key } =
            VoteShape::of(kind, signer, vote, topology)?;
        Ok(Self {
            block_id: candidate.block,
            block_num: candidate.height.to_string(),
            cluster: &cluster.ok_or(ErrorKind::ResourceHeaderInvalid)?.name,
            from_view,
            kind,
            name,
            signature,
            validator,
            view: candidate.view.to_string(),
            vote_key,
        })
    }
}

fn kind_name(kind: VoteKind) -> &'static str {
    match kind {
        VoteKind::Notarize => "NOTARIZE",
        VoteKind::Finalize => "FINALIZE",
        VoteKind::Nullify => "NULLIFY",
    }
}
