//! Verifies a proof, and words what it proves.

use anyhow::{Context as _, Error, Result, anyhow, bail, ensure};
use dgt_client::api::{Base64, Inclusion, RootKind, RowProof, StateProof};
use dgt_client::proof::{Anchor, Final, ProofError, Proven, ProvenRow};
use ledger_types::receipt::{Event, Receipt, StateChange};
use ledger_types::{Address, Protocol, Transaction, user};
use serde_json::{Value, json};
use txfamilies::dec::{Instruction, Payer, REJECTION_EVENT, Ticket, TransferRecord};
use txfamilies::describe;

use super::answer::{proof, with_block_0};
use super::labels::{false_label_of_proof, refuse_label};
use super::source::RECEIPT;
use super::unvoted::add_unvoted;
use crate::ask::tell;
use crate::connection::decodable::{has_tickets, is_decodable};
use crate::reading::readable::{OUTCOME, SUMMARY, add_outcome, execution_document, tally_of};
use dgt::clock::utc;

/// The field for scripts that says whether a command of the family dec was executed. It is null if that is not proven.
const EXECUTED: &str = "executed";
const UNPROVEN: &str = "outcome not proven";
const NO_EXECUTION: &str = "no execution";
/// The field that is true for an id that was closed as already used, without a record of its payment.
const SEALED: &str = "sealed";
/// The outcome of a transaction that rejects a transfer id, and the field with its effect.
const REJECTION: &str = "rejection";

/// What the statement of a proof is derived from.
enum Fact {
    Transaction(Box<Transaction>),
    Receipt(Receipt),
    State,
}

/// Verifies a saved response, or the output of `dgt transaction proof`, and returns the statement that it proves.
/// It fails for whatever `dgt verify-proof` does not call valid.
pub(crate) fn proven_document(anchor: &mut Anchor, document: &Value) -> Result<Value> {
    let (claim, block) = statement(anchor, document)?;
    refuse_label(false_label_of_proof(document, &block))?;
    ensure!(
        !may_be_mere_approval(&claim),
        "the proof does not show that the order was executed: {}",
        claim[OUTCOME].as_str().unwrap_or_default()
    );
    Ok(claim)
}

/// Like [`proven_document`], but the caller must check the labels, the outcome and [`Final::unvoted`].
pub(crate) fn proven_with_block(anchor: &mut Anchor, document: &Value) -> Result<(Value, Final)> {
    anchor.accept_unvoted(anchor.network_id());
    statement(anchor, document)
}

fn statement(anchor: &mut Anchor, document: &Value) -> Result<(Value, Final)> {
    let (mut claim, fact, mut block) = proven(anchor, &document["data"])?;
    let mut events = None;
    if !document[RECEIPT].is_null() {
        let (said, other, of_receipt) =
            proven(anchor, &document[RECEIPT]).context("invalid proof of the receipt")?;
        let (Fact::Transaction(transaction), Fact::Receipt(receipt)) = (&fact, other) else {
            bail!(
                "the file must contain the proof of a transaction in the field \"data\", and the proof of that \
                 transaction's receipt in the field \"{RECEIPT}\""
            )
        };
        ensure!(receipt.transaction == transaction.id, "the receipt belongs to another transaction");
        ensure!(of_receipt.header.id() == block.header.id(), "the receipt belongs to another block");
        claim["changes"] = said["summary"].clone();
        claim["receipt"] = said["receipt"].clone();
        events = Some(receipt.events);
        block.rely_on(of_receipt);
    }
    add_unvoted(&mut claim, &block.unvoted);
    let Fact::Transaction(transaction) = fact else { return Ok((claim, block)) };
    let header = &transaction.header;
    if let Some(command) = Ticket::decode(&header.family_name, &header.family_version, &transaction.payload) {
        if matches!(command.instruction, Instruction::Reject(_)) {
            // Its summary names the id, so `executed: true` would pass for the payment of that id.
            claim[SUMMARY] = command.summary(None).into();
            (claim[OUTCOME], claim[EXECUTED]) = (REJECTION.into(), false.into());
            claim[REJECTION] = rejection_in(&events.unwrap_or_default());
        } else if command.may_be_approval() && events.is_none() {
            // Whoever hands out the proof of an approval could simply remove its receipt.
            claim[SUMMARY] = format!("dec: {UNPROVEN}: {command}").into();
            claim[OUTCOME] = UNPROVEN.into();
            claim[EXECUTED] = Value::Null;
        } else {
            let tally = tally_of(&events.unwrap_or_default());
            add_outcome(&mut claim, &command, tally);
            claim[EXECUTED] = tally.is_none().into();
        }
    } else if has_tickets(&header.family_name) {
        return Err(undecodable(anchor, &format!("the transaction {}", transaction.id)));
    }
    Ok((claim, block))
}

/// The payer, id, owner, reason and resulting status of a rejection. Null if it changed nothing, or has no receipt.
fn rejection_in(events: &[Event]) -> Value {
    let event = events.iter().find(|event| event.event_type == REJECTION_EVENT);
    event.map_or(Value::Null, |event| event.attributes.iter().cloned().collect())
}

/// Fails if a proven state value is a record that only a newer version can describe.
fn check_record(anchor: &Anchor, address: &Address, value: &[u8]) -> Result<()> {
    // The description of a user would leave out the fields that this version does not know.
    let is_user = address.to_string().starts_with(user::NAMESPACE);
    if is_decodable(address, value) || (!is_user && describe::state(address, value).is_some()) {
        return Ok(());
    }
    Err(undecodable(anchor, &format!("the record at {address}")))
}

/// The error for something that validators have accepted, but that this version cannot decode. A proof does not
/// contain the vote for a protocol, so the number is known only if the network began with a newer one.
fn undecodable(anchor: &Anchor, what: &str) -> Error {
    let cause: Error = match anchor.genesis().file.settings().unknown_protocol() {
        Some(unknown) => unknown.into(),
        None => anyhow!(
            "the proof needs a protocol above {}, which this dgt does not support: install a newer version of dgt",
            Protocol::NEWEST
        ),
    };
    cause.context(format!("cannot decode {what}"))
}

/// Whether the statement shows an order that is recorded, but is not proven to be executed or stopped for ever.
pub(crate) fn may_be_mere_approval(claim: &Value) -> bool {
    let is_open = claim[EXECUTED] == false && claim[OUTCOME] != REJECTION && claim["void"] != true;
    is_open || claim[OUTCOME] == UNPROVEN
}

/// Whether the statement shows an id that is used, but not whether its order was executed.
pub(crate) fn is_sealed(claim: &Value) -> bool {
    claim[SEALED] == true
}

/// Prints what the statement does not prove, because a proof is easily taken for a proof of payment.
pub(crate) fn note_limits(claim: &Value) {
    let run = &claim["execution"]["run"];
    if run["parts"].as_u64().is_some_and(|parts| parts > 1) {
        tell(format_args!(
            "note: this proves only part {} of {} of a payment run. Each part has its own transfer id and proof",
            run["part"], run["parts"]
        ));
    }
    match (claim[OUTCOME].as_str(), claim[EXECUTED].as_bool()) {
        _ if is_sealed(claim) => tell(
            "note: this proves only that an owner sealed the transfer id as already used. The ledger has no record of \
             the earlier order",
        ),
        (Some(REJECTION), _) => tell(
            "note: this proves a rejection, not a payment. The rejection has stopped the order only if its `status` \
             is `void`",
        ),
        (Some(NO_EXECUTION), _) => {
            tell(
                "note: this proves no payment: the transfer id was only approved, offered, rejected or cancelled",
            );
        }
        (Some("offered"), _) => tell(
            "note: this proves only that an offer was opened, which moves nothing. `dgt dec transfer --proof` proves \
             that it was accepted",
        ),
        (Some(outcome), Some(false)) => tell(format_args!(
            "note: this proves only {outcome}. An order is executed only by its last approval. To prove that the \
             order was executed, prove the transaction of the last approval"
        )),
        (Some(_), None) => tell(
            "note: this may be only an approval that executed nothing. Use `dgt transaction proof`, whose proof \
             includes the receipt and so shows the outcome",
        ),
        _ => {}
    }
}

/// Verifies a node's response and returns the statement that it proves.
fn proven(anchor: &mut Anchor, answer: &Value) -> Result<(Value, Fact, Final)> {
    let (mut claim, fact, found) = if !answer["container"].is_null() {
        let proof: RowProof = proof(answer)?;
        let verdict = with_block_0(anchor, |anchor| anchor.verify_row(&proof));
        // The lookup of the row begins only when all state values are proven.
        if verdict.as_ref().is_err_and(|error| matches!(error.downcast_ref(), Some(ProofError::Lookup(_)))) {
            for proven in &proof.state {
                proven.value.iter().try_for_each(|value| check_record(anchor, &proven.address, &value.0))?;
            }
        }
        let Proven { fact, block } = verdict?;
        (row(&proof, fact), Fact::State, block)
    } else if answer["root"].is_string() {
        let proof: Inclusion = proof(answer)?;
        if proof.root == RootKind::Entries {
            let Proven { fact, block } = with_block_0(anchor, |anchor| anchor.verify_transaction(&proof))?;
            (order(&fact), Fact::Transaction(fact.into()), block)
        } else {
            let Proven { fact, block } = with_block_0(anchor, |anchor| anchor.verify_receipt(&proof))?;
            for StateChange { address, value } in &fact.state_changes {
                value.iter().try_for_each(|value| check_record(anchor, address, value))?;
            }
            (changes(&fact), Fact::Receipt(fact), block)
        }
    } else {
        let proof: StateProof = proof(answer)?;
        let block = with_block_0(anchor, |anchor| anchor.verify_state(&proof))?.block;
        proof.value.iter().try_for_each(|value| check_record(anchor, &proof.address, &value.0))?;
        (value(&proof), Fact::State, block)
    };
    claim["block_id"] = found.header.id().to_string().into();
    claim["block_num"] = found.header.height.into();
    claim["epoch"] = found.header.epoch.into();
    claim["network_id"] = anchor.network_id().to_string().into();
    claim["signers"] = found.signers.clone().into();
    claim["time"] = utc(found.header.time_ms).into();
    claim["valid"] = true.into();
    Ok((claim, fact, found))
}

fn value(StateProof { address, value, .. }: &StateProof) -> Value {
    let summary = match value {
        None => Some("there is no value".to_owned()),
        Some(value) => describe::state(address, &value.0),
    };
    let mut claim = json!({"address": address, "kind": "state", "summary": summary, "value": value});
    // Anybody can store the bytes of a record at an address of their own.
    let record = value.as_ref().and_then(|value| TransferRecord::decode(&value.0).ok());
    if let Some(record) = record.filter(|it| TransferRecord::address(it.account, &it.tid) == *address) {
        add_transfer(&mut claim, &record);
    }
    claim
}

fn add_transfer(claim: &mut Value, record: &TransferRecord) {
    let execution = record.execution.as_ref();
    let outcome = execution.map(|it| match &it.instruction {
        // The record of an offer has an execution only once it is accepted.
        offer if offer.is_offer() => "paid".to_owned(),
        other => Ticket { by: Some(record.account), ..Ticket::new(other.clone(), it.time_ms) }.outcome(None),
    });
    claim[OUTCOME] = outcome.unwrap_or_else(|| NO_EXECUTION.to_owned()).into();
    claim[EXECUTED] = execution.is_some().into();
    claim["execution"] = execution.map(execution_document).into();
    claim["once"] = record.is_used_for_ever().into();
    let payer = Payer::from(record.account);
    claim["payer"] = if payer == Payer::Pools { "pools".to_owned() } else { payer.to_string() }.into();
    let is_closed_unpaid = record.is_used_for_ever() && execution.is_none();
    claim["void"] = (record.is_used_for_ever() && record.cancellation.is_some()).into();
    if is_closed_unpaid && record.cancellation.is_none() && record.offer.is_none() {
        // The id may have paid before the ledger kept records.
        (claim[OUTCOME], claim[EXECUTED], claim[SEALED]) = (SEALED.into(), Value::Null, true.into());
    }
    claim["tid"] = record.tid.as_str().into();
}

fn row(proof: &RowProof, ProvenRow { row, container }: ProvenRow) -> Value {
    let values = row.values.map(|values| row.columns.into_iter().zip(values).collect::<Value>());
    // Report the owner too, because anyone can create a new container with the name of a dropped one.
    let owner = container.map(|definition| definition.owner.to_string());
    json!({"container": proof.container, "key": proof.key, "kind": "row", "owner": owner, "row": values, "status": row.status})
}

/// The payload and the signer of a transaction.
fn order(transaction: &Transaction) -> Value {
    let header = &transaction.header;
    json!({
        "family_name": header.family_name,
        "family_version": header.family_version,
        "kind": "transaction",
        "payload": Base64(transaction.payload.clone()),
        "signer_public_key": header.signer_public_key,
        "summary": describe::transaction(&header.family_name, &header.family_version, &transaction.payload),
        "transaction_id": transaction.id,
    })
}

/// A receipt as JSON, with a summary of its state changes.
fn changes(receipt: &Receipt) -> Value {
    let change = |change: &StateChange| match &change.value {
        Some(value) => describe::state(&change.address, value),
        None => Some(format!("no value at {}", change.address)),
    };
    let known: Vec<String> = receipt.state_changes.iter().filter_map(change).collect();
    let summary = (known.len() == receipt.state_changes.len()).then(|| known.join("; "));
    json!({"kind": "receipt", "receipt": api::render::receipt(receipt), "summary": summary, "transaction_id": receipt.transaction})
}
