//! Compares the fields of a response that no proof covers with what is proven.
//!
//! The verifier ignores these labels, and reports the true values. But a reader who learns that a file is valid may take
//! the block's number or its signers from the file.

use anyhow::Result;
use data_encoding::BASE64;
use dgt_client::proof::Final;
use ledger_types::BlockHeader;
use serde_json::Value;

use super::source::RECEIPT;
use crate::ask::doubt;

/// Describes the first label of a verified proof that contradicts the proof.
pub(crate) fn false_label_of_proof(document: &Value, block: &Final) -> Option<String> {
    let (height, id) = (block.header.height.to_string(), block.header.id().to_string());
    let mut labels = vec![("/head".to_owned(), id.clone())];
    // A transaction and its receipt are in the same block.
    for part in ["data", RECEIPT] {
        labels.push((format!("/{part}/block/block_num"), height.clone()));
        labels.push((format!("/{part}/block/id"), id.clone()));
    }
    first_false(document, labels)
}

/// The same for a verified certificate, whose statement is about the last of its headers.
pub(crate) fn false_label_of_certificate(document: &Value, block: &Final) -> Option<String> {
    let last = document["data"]["headers"].as_array()?.last()?.as_str()?;
    let certified = BlockHeader::decode(BASE64.decode(last.as_bytes()).ok()?.into()).ok()?;
    let labels = [
        ("epoch", certified.epoch.to_string()),
        ("statement/block_id", certified.id().to_string()),
        ("statement/block_num", certified.height.to_string()),
    ];
    first_false(document, labels.map(|(field, proven)| (format!("/data/{field}"), proven))).or_else(|| {
        let sections = document["data"]["sections"].as_array()?;
        let mut votes = sections.iter().filter_map(|section| section["signers"].as_array()).flatten();
        votes.any(|vote| !block.signers.iter().any(|signer| vote["name"] == *signer)).then(|| {
            "the field data.sections names a validator whose vote is not in the certificate".to_owned()
        })
    })
}

/// Warns of a false label. The proof itself is valid, so only `--strict` refuses the file.
pub(crate) fn doubt_label(false_label: Option<String>) -> Result<()> {
    false_label.map_or(Ok(()), |label| {
        doubt(format_args!("the file was altered: {label}. Rely only on the values that dgt prints"))
    })
}

/// `labels` are JSON pointers with their proven values. A label may be missing.
fn first_false(document: &Value, labels: impl IntoIterator<Item = (String, String)>) -> Option<String> {
    labels.into_iter().find_map(|(pointer, proven)| {
        let shown = document.pointer(&pointer).filter(|shown| !shown.is_null())?;
        let text = shown.as_str().map_or_else(|| shown.to_string(), str::to_owned);
        let field = pointer[1..].replace('/', ".");
        (text != proven).then(|| format!("the field {field} differs from the proven value {proven}"))
    })
}
