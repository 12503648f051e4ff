//! Assembles a proof for an auditor: everything that `dgt verify-proof` needs, except for the network id.

use std::path::Path;

use anyhow::{Context as _, Result, bail};
use dgt_client::api::{Batch, History};
use dgt_client::proof::Anchor;
use ledger_types::{Address, NetworkId};
use serde_json::{Value, json};

use super::claim::{note_limits, proven_with_block};
use super::source::{NETWORK, RECEIPT};
use super::unvoted::describe;
use crate::ask::tell;
use crate::connection::client::{Connection, typed};
use crate::connection::pages::path_of;
use crate::reading::claimed_history;
use dgt::text_file::read_text_file;

/// Fetches and verifies the proof of a transaction. `id` may also be the id of a batch with one transaction. The proof
/// includes the file `network`, or else the node's network file.
pub(crate) fn fetch_proof(node: &Connection, id: &str, network: Option<&Path>) -> Result<Value> {
    let fetch = |resource, id: &str| node.data::<Value>(&(path_of(resource, id)? + "/proof"), &[]);
    let (id, transaction) = match fetch("transactions", id) {
        Ok(transaction) => (id.to_owned(), transaction),
        Err(error) => {
            let batch = node.data(&path_of("batches", id)?, &[]).map_err(|_| error)?;
            let id = only_transaction(&batch)?;
            (id.clone(), fetch("transactions", &id)?)
        }
    };
    completed(node, json!({"data": transaction, RECEIPT: fetch("receipts", &id)?}), network)
}

/// Like [`fetch_proof`], for the value at an address.
pub(crate) fn fetch_state_proof(node: &Connection, address: &Address) -> Result<Value> {
    let value: Value = node.data(&format!("/state/{address}"), &[("proof", "true")])?;
    completed(node, json!({"data": value}), None)
}

/// Adds the network file and all epochs, and verifies the result.
fn completed(node: &Connection, mut proof: Value, network: Option<&Path>) -> Result<Value> {
    let (source, text) = network_text(node, network)?;
    let mut anchor = Anchor::with_file(&text).with_context(|| source.clone())?;
    // The proof's list of epochs may be truncated, so replace it with the full history.
    if let Some(epochs) = proof.pointer_mut("/data/block/epochs") {
        *epochs = all_epochs(node, anchor.network_id())?.into();
    }
    proof[NETWORK] = text.into();
    let (claim, block) = proven_with_block(&mut anchor, &proof).with_context(|| {
        let advice = network.map_or("", |_| " (omit --network to use the node's current file)");
        format!("an auditor who checks this proof with {source} would refuse it{advice}")
    })?;
    for unvoted in &block.unvoted {
        tell(format_args!(
            "note: {}. The auditor must confirm the current network id, and pass it with --accept-unvoted",
            describe(unvoted)
        ));
    }
    note_limits(&claim);
    Ok(proof)
}

/// The name of the network file for messages, and its text.
fn network_text(node: &Connection, given: Option<&Path>) -> Result<(String, String)> {
    if let Some(path) = given {
        return Ok((path.display().to_string(), read_text_file(path)?));
    }
    let answer: History =
        node.data("/network", &[]).context("the node sent no network file; pass --network FILE")?;
    Ok(("the node's network file".to_owned(), answer.network_file))
}

/// The verified proofs of all epochs, as the node sent them.
fn all_epochs(node: &Connection, network: NetworkId) -> Result<Vec<Value>> {
    let mut epochs = Vec::new();
    let page = |from: u64| {
        let page: Value = node.data("/network", &[("from_epoch", &from.to_string())])?;
        epochs.extend(page["epochs"].as_array().into_iter().flatten().cloned());
        typed(&page)
    };
    claimed_history::of_pages(page, network)?;
    Ok(epochs)
}

fn only_transaction(batch: &Batch) -> Result<String> {
    match batch.transactions.len() {
        1 => Ok(batch.transactions[0].header_signature.to_string()),
        count => bail!(
            "this is the id of a batch with {count} transactions; pass the id of one transaction. `dgt batch show` \
             prints their ids"
        ),
    }
}
