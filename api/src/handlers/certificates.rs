//! `/blocks/{id}/certificate` and `/votes`: the certificate and the votes that make a block final.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{self as shape, CastVote, Epoch, Statement, U64, Vote};
use ledger_types::certificate::{Certificate, CertificateVote, Section, VoteKind};
use ledger_types::{BlockHeader, Topology, ValidatorId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::epochs;
use crate::reading::finality::FinalityProof;
use crate::reading::shared::ApiContext;

/// `GET /blocks/{id}/certificate`.
pub(crate) async fn of_block(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.id_before_last()?;
    shared
        .heavy(move |shared| {
            let height = shared.api.reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?;
            let FinalityProof { certificate, headers } = FinalityProof::of(shared, height)?;
            let certificate = certificate.ok_or(ErrorKind::CertificateNotFound)?;
            let epoch = shared.api.description.epochs.get(certificate.epoch())?;
            let epochs = epochs::list(shared, call.query.first_epoch()?..=epoch.number)?;
            let shape = certificate_shape(&certificate, &headers, &epoch.topology, epochs)?;
            Ok(envelope::answer(shape, &call))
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
            let votes = cast_votes(&certificate, &epoch.topology)?;
            Ok(envelope::answer(votes, &call))
        })
        .await
}

fn certificate_shape(
    certificate: &Certificate,
    headers: &[BlockHeader],
    topology: &Topology,
    epochs: Vec<Epoch>,
) -> ApiResult<shape::Certificate> {
    let candidate = certificate.certified().candidate().ok_or(ErrorKind::CertificateNotFound)?;
    let kind = kind_of(certificate);
    let section = |&Section { cluster, ref votes, .. }: &Section| {
        let signers = votes
            .iter()
            .map(|(node, vote)| vote_shape(kind, ValidatorId { cluster, node: *node }, vote, topology));
        Ok(shape::Section {
            cluster,
            name: cluster_name(topology, cluster)?,
            signers: signers.collect::<ApiResult<_>>()?,
        })
    };
    Ok(shape::Certificate {
        certificate: certificate.to_bytes().into(),
        epoch: U64(certificate.epoch()),
        epochs,
        headers: headers.iter().map(|header| header.encode().into()).collect(),
        sections: certificate.sections().iter().map(section).collect::<ApiResult<_>>()?,
        statement: Statement {
            block_id: candidate.block,
            block_num: U64(candidate.height),
            kind,
            view: U64(candidate.view),
        },
    })
}

/// # Errors
/// `ResourceHeaderInvalid` if the signer is not in the topology.
fn vote_shape(
    kind: shape::VoteKind,
    signer: ValidatorId,
    vote: &CertificateVote,
    topology: &Topology,
) -> ApiResult<Vote> {
    let validator = topology.validator(signer).ok_or(ErrorKind::ResourceHeaderInvalid)?;
    Ok(Vote {
        from_view: U64(vote.from_view),
        kind,
        name: validator.name.clone(),
        signature: vote.signature,
        validator: signer.to_string(),
        vote_key: validator.vote_key,
    })
}

/// The votes of a finalization, in the topology's order.
///
/// # Errors
/// `CertificateNotFound` if the certificate names no block, `ResourceHeaderInvalid` if a signer is not in the topology.
fn cast_votes(certificate: &Certificate, topology: &Topology) -> ApiResult<Vec<CastVote>> {
    let candidate = certificate.certified().candidate().ok_or(ErrorKind::CertificateNotFound)?;
    let cast = |(signer, vote)| {
        let Vote { from_view, kind, name, signature, validator, vote_key } =
            vote_shape(kind_of(certificate), signer, &vote, topology)?;
        Ok(CastVote {
            block_id: candidate.block,
            block_num: U64(candidate.height),
            cluster: cluster_name(topology, signer.cluster)?,
            from_view,
            kind,
            name,
            signature,
            validator,
            view: U64(candidate.view),
            vote_key,
        })
    };
    certificate.votes().map(cast).collect()
}

fn cluster_name(topology: &Topology, cluster: u16) -> ApiResult<String> {
    Ok(topology.clusters().get(usize::from(cluster)).ok_or(ErrorKind::ResourceHeaderInvalid)?.name.clone())
}

fn kind_of(certificate: &Certificate) -> shape::VoteKind {
    match certificate.certified().kind() {
        VoteKind::Notarize => shape::VoteKind::Notarize,
        VoteKind::Finalize => shape::VoteKind::Finalize,
        VoteKind::Nullify => shape::VoteKind::Nullify,
    }
}
