//! Verifies the proof for a row of a container.

use std::collections::BTreeMap;

use dgt_api_types::{ProvenValue, RowProof};
use serde_json::Value;
use txfamilies::container::{self, Definition, RowClaim, find_definition, row_claim};

use super::anchor::Anchor;
use super::claim::{Proven, proven_value};
use super::error::{ProofError, Result, ensure};

/// What a container has for a key.
#[derive(Clone, Debug)]
pub struct ProvenRow {
    pub row: RowClaim,
    /// `None` if there is no such container. Check its owner: anyone can create a new container with the name of a
    /// dropped one.
    pub container: Option<Definition>,
}

impl Anchor {
    /// Verifies the row `proof.key` of `proof.container`, or its absence.
    ///
    /// This repeats the node's row lookup, using only the proven state values. Every row field in the response must
    /// match the result of this lookup, because users may read the row directly from the response.
    pub fn verify_row(&mut self, proof: &RowProof) -> Result<Proven<ProvenRow>> {
        let block = self.verify_block(&proof.block)?;
        let mut proven = BTreeMap::new();
        for ProvenValue { address, proof, value } in &proof.state {
            proven.insert(*address, proven_value(address, value.as_ref(), proof, &block.header)?);
        }
        let read = |address| proven.get(&address).cloned().ok_or(ProofError::OtherRow);
        let mut is_committed = false;
        let find_body = |definition: &Definition, address, row: &[container::Value]| {
            let Some(body) = &proof.body else { return Ok(None) };
            is_committed = definition.commitment_in(row) == Some(definition.commitment_of(&address, &body.0));
            Ok(Some(body.0.clone()))
        };
        let row = row_claim(&proof.container, &proof.key, block.header.time_ms, read, find_body)?;
        ensure(proof.body.is_none() || is_committed, ProofError::OtherBody)?;
        ensure(proof.columns == row.columns, ProofError::OtherField("columns"))?;
        ensure(proof.status.name() == row.status, ProofError::OtherField("status"))?;
        let [shown, found] = [&proof.values, &row.values].map(|values| Value::from(values.clone()));
        ensure(agrees(&shown, &found), ProofError::OtherField("values"))?;
        Ok(Proven { fact: ProvenRow { row, container: find_definition(&proof.container, read)? }, block })
    }
}

/// Whether two values are equal. A float such as `1.0` also matches `1`, because browsers and `jq` drop the `.0`.
fn agrees(shown: &Value, proven: &Value) -> bool {
    match (shown, proven) {
        (Value::Array(shown), Value::Array(proven)) => {
            shown.len() == proven.len()
                && shown.iter().zip(proven).all(|(shown, proven)| agrees(shown, proven))
        }
        _ if proven.is_f64() => shown.as_f64() == proven.as_f64(),
        _ => shown == proven,
    }
}
