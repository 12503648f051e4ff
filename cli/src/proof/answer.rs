//! Reads a saved response for the verifier.
//!
//! Some fields of a response are only for people to read. No proof covers them, so they are replaced before parsing:
//! whether they are missing or damaged must not change the verdict, here as on the dashboard. `labels` compares
//! them with the verdict afterwards.

use anyhow::{Context as _, Result};
use dgt_client::proof::{Anchor, Final, ProofError};
use ledger_types::BlockId;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::local::block_0::execute_block_0;

/// Verifies the `data` field of a certificate response.
pub(crate) fn final_block(anchor: &mut Anchor, answer: &Value) -> Result<Final> {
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
    json!({
        "block_num": "0", "certificate": block["certificate"], "epochs": list("epochs"), "headers": list("headers"),
        "id": BlockId::ZERO,
    })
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
