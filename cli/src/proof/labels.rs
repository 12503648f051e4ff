//! Compares the fields of a response that no proof covers with what is proven.
//!
//! A false label makes the proof invalid, because a reader who learns that a file is valid may take the block's number
//! or its signers from the file.

use anyhow::{Result, bail};
use dgt_client::proof::Final;
use serde_json::Value;

use super::answer::decoded_header;
use super::source::RECEIPT;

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
    let certified = decoded_header(document["data"]["headers"].as_array()?.last()?)?;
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

pub(crate) fn refuse_label(false_label: Option<String>) -> Result<()> {
    if let Some(label) = false_label {
        bail!("the file was altered: {label}");
    }
    Ok(())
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
