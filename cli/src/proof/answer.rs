//! Reads a saved response for the verifier.
//!
//! Some fields of a response are only for people to read. No proof covers them and they may be missing, so they are
//! replaced before parsing. `labels` compares those that are present with the verdict afterwards.

use anyhow::{Context as _, Result};
use data_encoding::BASE64;
use dgt_client::proof::{Anchor, Final, ProofError};
use ledger_types::{BlockHeader, BlockId};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::local::block_0::execute_block_0;

/// Verifies the `data` field of a certificate response. The caller must check [`Final::unvoted`].
pub(crate) fn final_block(anchor: &mut Anchor, answer: &Value) -> Result<Final> {
    anchor.accept_unvoted(anchor.network_id());
    let block = serde_json::from_value(covered_block(answer)).context("invalid certificate response")?;
    with_block_0(anchor, |anchor| anchor.verify_block(&block))
}

/// Parses the `data` field of a proof.
pub(super) fn proof<T: DeserializeOwned>(answer: &Value) -> Result<T> {
    let mut fields = answer.as_object().cloned().unwrap_or_default();
    let block = covered_block(&answer["block"]);
    let replaced =
        [("block", block), ("domain", json!("")), ("leaf_count", json!(0)), ("transaction_index", json!(0))];
    fields.extend(replaced.map(|(name, value)| (name.to_owned(), value)));
    serde_json::from_value(fields.into()).context("invalid proof")
}

fn covered_block(block: &Value) -> Value {
    let list = |name: &str| block[name].as_array().cloned().unwrap_or_default();
    // The verifier reports a header that cannot be decoded.
    let (height, id) = decoded_header(&block["headers"][0])
        .map_or((0, BlockId::ZERO), |header| (header.height, header.id()));
    json!({
        "block_num": height.to_string(), "certificate": block["certificate"], "epochs": list("epochs"),
        "headers": list("headers"), "id": id,
    })
}

pub(super) fn decoded_header(encoded: &Value) -> Option<BlockHeader> {
    BlockHeader::decode(BASE64.decode(encoded.as_str()?.as_bytes()).ok()?.into()).ok()
}

/// Runs `verify`. Block 0 is executed only if the proof is about it, because that takes a temporary ledger.
pub(super) fn with_block_0<T>(
    anchor: &mut Anchor,
    verify: impl Fn(&mut Anchor) -> Result<T, ProofError>,
) -> Result<T> {
    match verify(anchor) {
        Err(ProofError::NeedsBlock0) => {
            anchor.trust_block_0(execute_block_0(anchor.genesis())?.id);
            Ok(verify(anchor)?)
        }
        verdict => Ok(verdict?),
    }
}
