//! Proofs of inclusion and absence. Each contains the evidence that its block is final, so a client that knows the
//! network's keys does not have to trust any node. `ledger::roots` and `ledger::state` document how to verify them.

use std::sync::Arc;

use axum::extract::State;
use axum::response::Response;
use bytes::Bytes;
use ledger::Reader;
use ledger::reader::{Inclusion, ReadError};
use ledger::roots::{ENTRIES, RECEIPTS};
use ledger_types::{Address, BlockId, Hash, TransactionId};
use serde::Serialize;
use serde_json::{Value, json};

use crate::call::Call;
use crate::containers::RowClaim;
use crate::envelope::Envelope;
use crate::epochs::EpochShape;
use crate::error::{ApiResult, ErrorKind};
use crate::finality::FinalityProof;
use crate::shapes::Base64;
use crate::shared::{ApiContext, Pin};

/// `GET /transactions/{id}/proof`.
pub(crate) async fn of_transaction(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let kind = InclusionKind {
        domain: ENTRIES,
        root: "entries_root",
        missing: ErrorKind::TransactionNotFound,
        read: Reader::transaction_proof,
    };
    of_inclusion(shared, call, kind).await
}

/// `GET /receipts/{id}/proof`.
pub(crate) async fn of_receipt(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let kind = InclusionKind {
        domain: RECEIPTS,
        root: "receipts_root",
        missing: ErrorKind::ReceiptNotFound,
        read: Reader::receipt_proof,
    };
    of_inclusion(shared, call, kind).await
}

/// The parameters that distinguish a transaction's inclusion proof from a receipt's.
struct InclusionKind {
    domain: &'static [u8],
    root: &'static str,
    missing: ErrorKind,
    read: fn(&Reader, &TransactionId) -> Result<Option<Inclusion>, ReadError>,
}

async fn of_inclusion(shared: Arc<ApiContext>, call: Call, kind: InclusionKind) -> ApiResult {
    let id: TransactionId = call.id_before_last()?;
    shared
        .heavy(move |shared| {
            let inclusion = (kind.read)(&shared.api.reader, &id)?.ok_or(kind.missing)?;
            let height = inclusion.place.batch.height;
            let shape = InclusionShape {
                block: FinalBlockShape::of(shared, &call, height)?,
                content: Base64(inclusion.content),
                domain: String::from_utf8_lossy(kind.domain).into_owned(),
                id,
                leaf_count: inclusion.count,
                leaf_index: inclusion.index,
                path: inclusion.path,
                root: kind.root,
                transaction_index: inclusion.place.index,
            };
            Ok(Envelope::data(shape).link(call.link(&[])).ok())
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
    shared.heavy(move |shared| respond_at(shared, &call, proven_value(shared, address, pin)?, pin)).await
}

/// `GET /containers/{name}/rows?key=...&proof=true`: the claimed result of the row lookup, with a proof of each state
/// value that the result depends on.
pub(super) fn of_row(shared: &ApiContext, call: &Call, claim: RowClaim, pin: Pin) -> ApiResult {
    let RowClaim { mut fields, addresses } = claim;
    fields["state"] =
        addresses.into_iter().map(|address| proven_value(shared, address, pin)).collect::<ApiResult<_>>()?;
    respond_at(shared, call, fields, pin)
}

fn proven_value(shared: &ApiContext, address: Address, pin: Pin) -> ApiResult<Value> {
    let reader = &shared.api.reader;
    Ok(json!({
        "address": address,
        "proof": Base64(reader.state_proof(&address, pin.height)?.encode()),
        "value": reader.state(&address, pin.height)?.map(Base64),
    }))
}

/// Responds with a proof about the state, and the evidence that its block is final.
fn respond_at(shared: &ApiContext, call: &Call, mut proof: Value, pin: Pin) -> ApiResult {
    proof["block"] = json!(FinalBlockShape::of(shared, call, pin.height)?);
    Ok(Envelope::data(proof).head(pin.id).link(call.link(&[("head", &pin.id.to_string())])).ok())
}

/// The header of the block that a proof refers to, and the evidence that the block is final.
#[derive(Serialize)]
struct FinalBlockShape {
    block_num: String,
    certificate: Option<Base64<Vec<u8>>>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    epochs: Vec<EpochShape>,
    /// The block's header, followed by the headers of its descendants up to the certified block.
    headers: Vec<Base64<Vec<u8>>>,
    id: BlockId,
}

impl FinalBlockShape {
    fn of(shared: &ApiContext, call: &Call, height: u64) -> ApiResult<Self> {
        let FinalityProof { certificate, headers } = FinalityProof::of(shared, height)?;
        let block = headers.first().ok_or(ErrorKind::BlockNotFound)?;
        Ok(Self {
            block_num: height.to_string(),
            certificate: certificate.map(|certificate| Base64(certificate.to_bytes())),
            epochs: EpochShape::list(shared, call.query.first_epoch()?..=block.epoch)?,
            id: block.id(),
            headers: headers.iter().map(|header| Base64(header.encode())).collect(),
        })
    }
}

#[derive(Serialize)]
struct InclusionShape {
    block: FinalBlockShape,
    /// The encoded entry or receipt, whose hash is the leaf.
    content: Base64<Bytes>,
    domain: String,
    id: TransactionId,
    leaf_count: usize,
    leaf_index: usize,
    path: Vec<Hash>,
    /// The name of the block header field that contains the Merkle root.
    root: &'static str,
    /// The transaction's index in its batch.
    transaction_index: u32,
}
