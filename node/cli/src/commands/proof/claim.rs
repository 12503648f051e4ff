//! `dgt verify-proof`.

use std::io::Write;

use anyhow::{Context as _, Result, bail, ensure};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use clap::Args;
use data_encoding::HEXLOWER;
use ledger_types::receipt::{Receipt, StateChange};
use ledger_types::{Address, BlockHeader, Entry, Transaction, TransactionId};
use serde_json::{Value, json};
use txfamilies::describe;

use super::anchor::Anchor;
use super::check::{Digest, Place, check_inclusion, check_state};
use super::row::check_row;
use super::source::{Kind, RECEIPT, Source};
use crate::item::{bytes_at, text_at};
use crate::output::{DocumentStyle, print_document};
use crate::readable::{OUTCOME, SUMMARY, add_outcome, dec_command, tally_of};
use dgt::clock::utc;

/// The field for scripts that says whether a command of the family dec was executed. It is null if that is not proven.
const EXECUTED: &str = "executed";
const UNPROVEN: &str = "outcome not proven";

#[derive(Debug, Args)]
pub(crate) struct VerifyProof {
    #[command(flatten)]
    source: Source,
    #[command(flatten)]
    style: DocumentStyle,
}

impl VerifyProof {
    pub(crate) fn run(self, out: &mut dyn Write) -> Result<()> {
        let (document, mut anchor) = self.source.read(Kind::Proof)?;
        let claim = proven_document(&mut anchor, &document)?;
        warn_unless_executed(&claim);
        print_document(out, self.style.format, &claim)
    }
}

/// Verifies a saved response, or the output of `dgt transaction proof`, and returns the statement that it proves.
pub(super) fn proven_document(anchor: &mut Anchor, document: &Value) -> Result<Value> {
    let mut claim = proven(anchor, &document["data"])?;
    if !document[RECEIPT].is_null() {
        let receipt = proven(anchor, &document[RECEIPT]).context("invalid proof of the receipt")?;
        ensure!(
            claim["kind"] == "transaction" && receipt["kind"] == "receipt",
            "the file must prove a transaction under \"data\", and its receipt under \"{RECEIPT}\""
        );
        ensure!(
            receipt["transaction_id"] == claim["transaction_id"],
            "the receipt belongs to another transaction"
        );
        claim["changes"] = receipt["summary"].clone();
        claim["receipt"] = receipt["receipt"].clone();
    }
    if let Some(command) = dec_command(&claim, &claim) {
        if command.may_be_approval() && claim["receipt"].is_null() {
            // Whoever hands out the proof of an approval could simply remove its receipt.
            claim[SUMMARY] = format!("dec: {UNPROVEN}: {command}").into();
            claim[OUTCOME] = UNPROVEN.into();
            claim[EXECUTED] = Value::Null;
        } else {
            let tally = tally_of(&claim["receipt"]);
            add_outcome(&mut claim, &command, tally);
            claim[EXECUTED] = tally.is_none().into();
        }
    }
    Ok(claim)
}

/// A valid proof is easily taken for a proof of payment.
pub(super) fn warn_unless_executed(claim: &Value) {
    match (claim[OUTCOME].as_str(), claim[EXECUTED].as_bool()) {
        (Some(outcome), Some(false)) => eprintln!(
            "warning: this proves only {outcome}. The last approval executes the command: prove that transaction"
        ),
        (Some(_), None) => eprintln!(
            "warning: this may be only an approval that executed nothing. `dgt transaction proof` also proves the \
             receipt, which tells"
        ),
        _ => {}
    }
}

/// Verifies a node's response and returns the statement that it proves.
pub(super) fn proven(anchor: &mut Anchor, answer: &Value) -> Result<Value> {
    let found = anchor.check_answer(&answer["block"])?;
    let mut claim = match answer["root"].as_str() {
        _ if !answer["container"].is_null() => {
            let state = answer["state"].as_array().context("the response has no state values")?;
            let values = state.iter().map(|proof| proven_value(proof, &found.header));
            check_row(answer, &found.header, &values.collect::<Result<_>>()?)?
        }
        None => state_claim(answer, &found.header)?,
        Some(root) => inclusion_claim(answer, root, &found.header)?,
    };
    claim["block_id"] = found.header.id().to_string().into();
    claim["block_num"] = found.header.height.into();
    claim["epoch"] = found.header.epoch.into();
    claim["network_id"] = anchor.network_id().to_string().into();
    claim["signers"] = found.signers.into();
    claim["time"] = utc(found.header.time_ms).into();
    claim["valid"] = true.into();
    Ok(claim)
}

fn proven_value(answer: &Value, header: &BlockHeader) -> Result<(Address, Option<Bytes>)> {
    let address: Address = text_at(answer, "/address")?.parse().context("invalid address")?;
    let value = match &answer["value"] {
        Value::Null => None,
        _ => Some(bytes_at(answer, "/value")?),
    };
    let proof = bytes_at(answer, "/proof")?;
    check_state(&proof, &header.state_root.0, &address.0, value.as_deref())?;
    Ok((address, value.map(Bytes::from)))
}

fn state_claim(answer: &Value, header: &BlockHeader) -> Result<Value> {
    let (address, value) = proven_value(answer, header)?;
    let summary = match &value {
        None => Some("there is no value".to_owned()),
        Some(value) => describe::state(&address, value),
    };
    Ok(json!({"address": address.to_string(), "kind": "state", "summary": summary, "value": answer["value"]}))
}

fn inclusion_claim(answer: &Value, root: &str, header: &BlockHeader) -> Result<Value> {
    let id: TransactionId = text_at(answer, "/id")?.parse().context("invalid transaction id")?;
    let content = bytes_at(answer, "/content")?;
    let (kind, domain, root, count) = match root {
        "entries_root" => ("transaction", &b"dgt-entries"[..], header.entries_root, header.entry_count),
        "receipts_root" => ("receipt", &b"dgt-receipts"[..], header.receipts_root, header.receipt_count),
        _ => bail!("block headers have no field {root:?}"),
    };
    let index = answer["leaf_index"].as_u64().context("the response has no leaf_index")?;
    check_inclusion(&content, Place { domain, index, count: count.into() }, &path_of(answer)?, &root.0)?;
    let content = Bytes::from(content);
    let said = match kind {
        "receipt" => {
            Some(Receipt::decode(content)?).filter(|receipt| receipt.transaction == id).map(|it| changes(&it))
        }
        _ => match Entry::decode(content)? {
            Entry::Batch(batch) => {
                batch.transactions.iter().find(|transaction| transaction.id == id).map(order)
            }
            Entry::Rejection(_) => None,
        },
    };
    let mut claim = said.context("the proof belongs to another transaction")?;
    claim["kind"] = kind.into();
    claim["transaction_id"] = id.to_string().into();
    Ok(claim)
}

/// The payload and the signer of a transaction.
fn order(transaction: &Transaction) -> Value {
    let header = &transaction.header;
    json!({
        "family_name": header.family_name,
        "family_version": header.family_version,
        "payload": BASE64_STANDARD.encode(&transaction.payload),
        "signer_public_key": header.signer_public_key,
        "summary": describe::transaction(&header.family_name, &header.family_version, &transaction.payload),
    })
}

/// A receipt as JSON, with a summary of its state changes.
fn changes(receipt: &Receipt) -> Value {
    let change = |change: &StateChange| match &change.value {
        Some(value) => describe::state(&change.address, value),
        None => Some(format!("no value at {}", change.address)),
    };
    let known: Vec<String> = receipt.state_changes.iter().filter_map(change).collect();
    let summary = Some(known.join("; ")).filter(|_| known.len() == receipt.state_changes.len());
    json!({"receipt": api::render::receipt(receipt), "summary": summary})
}

fn path_of(answer: &Value) -> Result<Vec<Digest>> {
    let hashes = answer["path"].as_array().context("the response has no path")?;
    let digest = |hash: &Value| {
        let bytes = HEXLOWER.decode(hash.as_str()?.as_bytes()).ok()?;
        Digest::try_from(bytes).ok()
    };
    hashes.iter().map(|hash| digest(hash).context("the path contains an invalid hash")).collect()
}
