//! Proofs of inclusion and absence. Each contains the evidence that its block is final, so a client that knows the
//! network's keys does not have to trust any node. `ledger::roots` and `ledger::state` document how to verify them.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use dgt_api_types::{Base64, FinalBlock, ProvenValue, RootKind, StateProof, U64};
use ledger::Reader;
use ledger::reader::{Inclusion, ReadError};
use ledger::roots::{ENTRIES, RECEIPTS};
use ledger_types::{Address, TransactionId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::epochs;
use crate::reading::finality::FinalityProof;
use crate::reading::shared::{ApiContext, Pin};

/// `GET /transactions/{id}/proof`.
pub(crate) async fn of_transaction(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let kind = InclusionKind {
        domain: ENTRIES,
        root: RootKind::Entries,
        missing: ErrorKind::TransactionNotFound,
        read: Reader::transaction_proof,
    };
    of_inclusion(shared, call, kind).await
}

/// `GET /receipts/{id}/proof`.
pub(crate) async fn of_receipt(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let kind = InclusionKind {
        domain: RECEIPTS,
        root: RootKind::Receipts,
        missing: ErrorKind::ReceiptNotFound,
        read: Reader::receipt_proof,
    };
    of_inclusion(shared, call, kind).await
}

/// The parameters that distinguish a transaction's inclusion proof from a receipt's.
struct InclusionKind {
    domain: &'static [u8],
    root: RootKind,
    missing: ErrorKind,
    read: fn(&Reader, &TransactionId) -> Result<Option<Inclusion>, ReadError>,
}

async fn of_inclusion(shared: Arc<ApiContext>, call: Call, kind: InclusionKind) -> ApiResult {
    let id: TransactionId = call.id_before_last()?;
    shared
        .heavy(move |shared| {
            let inclusion = (kind.read)(&shared.api.reader, &id)?.ok_or(kind.missing)?;
            let height = inclusion.place.batch.height;
            let shape = dgt_api_types::Inclusion {
                block: final_block(shared, &call, height)?,
                content: Base64(inclusion.content),
                domain: String::from_utf8_lossy(kind.domain).into_owned(),
                id,
                leaf_count: inclusion.count,
                leaf_index: inclusion.index,
                path: inclusion.path,
                root: kind.root,
                transaction_index: inclusion.place.index,
            };
            Ok(envelope::answer(shape, &call))
        })
        .await
}

/// `GET /state/{address}?proof=true`: the value or `null`, with a proof.
pub(crate) async fn of_state(
    shared: Arc<ApiContext>,
    call: Call,
    address: Address,
    pin: Pin,
) -> ApiResult<Response> {
    shared
        .heavy(move |shared| {
            let ProvenValue { address, proof, value } = proven_value(shared, address, pin)?;
            let block = final_block(shared, &call, pin.height)?;
            Ok(envelope::pinned(StateProof { address, block, proof, value }, &call, pin.id))
        })
        .await
}

pub(super) fn proven_value(shared: &ApiContext, address: Address, pin: Pin) -> ApiResult<ProvenValue> {
    let reader = &shared.api.reader;
    Ok(ProvenValue {
        address,
        proof: reader.state_proof(&address, pin.height)?.encode().into(),
        value: reader.state(&address, pin.height)?.map(Base64),
    })
}

pub(super) fn final_block(shared: &ApiContext, call: &Call, height: u64) -> ApiResult<FinalBlock> {
    let FinalityProof { certificate, headers } = FinalityProof::of(shared, height)?;
    let block = headers.first().ok_or(ErrorKind::BlockNotFound)?;
    Ok(FinalBlock {
        block_num: U64(height),
        certificate: certificate.map(|certificate| certificate.to_bytes().into()),
        epochs: epochs::list(shared, call.query.first_epoch()?..=block.epoch)?,
        id: block.id(),
        headers: headers.iter().map(|header| header.encode().into()).collect(),
    })
}
