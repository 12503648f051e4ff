//! Turns a plan into one final batch: the key's record, and then the transactions of each step.

use bytes::Bytes;
use dgt_api_types::{Receipt, RejectionCode};
use ledger_types::external::check_cased_name;
use ledger_types::limits::PAYLOAD_BYTES;
use ledger_types::proto::client::Batch;
use ledger_types::{BatchId, Hash, TransactionId, nonce};
use txfamilies::UnsignedTransaction;
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{Condition, Definition, Payload, Row, Slip, Verb, encoded_len};
use txfamilies::dec::{self, ContractCall, Label};
use txfamilies::request::{self, Digests, Key, private_digest};

use super::guard::Guard;
use super::plan::{Operation, Plan};
use super::private_values::seal;
use super::steps::{Call, Coins, HoldName, Rows};
use super::{CallResult, StepProblem, WriteError, Written};
use crate::client::Client;
use crate::error::Result;
use crate::signer::{Signer, hold_for};
use crate::signing::random;
use crate::slips::slip_in;

/// How long the batch can be committed. It cannot take effect twice, but must not surprise anybody long after a crash.
const VALID_SECONDS: u64 = 900;
/// The room for rows in a payload. The rest is for the container's name and id.
const ROWS_BYTES: usize = PAYLOAD_BYTES - 1024;
/// What a row's version adds to its key in a condition.
const VERSION_BYTES: usize = 66;

/// The batch of one attempt. It has no `Debug`, because the bodies are private values.
pub(super) struct SignedWrite {
    pub(super) batch: Batch,
    /// One for each private row.
    pub(super) bodies: Vec<Bytes>,
    pub(super) id: BatchId,
    /// The transaction that records the key.
    pub(super) record: TransactionId,
    /// The position of each call in the batch, and its contract.
    calls: Vec<(usize, String)>,
}

impl SignedWrite {
    pub(super) fn of_plan<E>(
        client: &Client,
        signer: &Signer,
        key: &Key,
        plan: &Plan,
        guard: &Guard,
    ) -> Result<Self, WriteError<E>> {
        let mut draft = Draft::new(client, signer, key, client.signing_time_ms()?);
        for condition in &guard.0 {
            draft.require(condition.clone());
        }
        for (step, operation) in plan.operations.iter().enumerate() {
            match operation {
                Operation::Put { container, rows, may_publish, .. } => {
                    draft.put(container, rows, *may_publish, step)?;
                }
                Operation::Delete { container, keys } => {
                    draft.delete(container, keys).map_err(|problem| problem.in_step(step))?;
                }
                Operation::Call(call) => draft.call(call, step)?,
            }
        }
        let private = private_digest(draft.commitments.iter().copied());
        Ok(draft.sign(Some(Digests { public: plan.digest, private }))?)
    }

    pub(super) fn cancelling(client: &Client, signer: &Signer, key: &Key) -> Result<Self> {
        Draft::new(client, signer, key, client.signing_time_ms()?).sign(None)
    }

    pub(super) fn has_calls(&self) -> bool {
        !self.calls.is_empty()
    }

    /// The results, once the batch is committed.
    pub(super) fn written(&self, receipts: Option<Vec<Receipt>>) -> Written {
        let receipts = receipts.unwrap_or_default();
        let result = |(at, contract): &(usize, String)| {
            Some(CallResult { contract: contract.clone(), receipt: receipts.get(*at)?.clone() })
        };
        let calls = self.calls.iter().map(result).collect();
        Written {
            is_repeat: false,
            first_time_ms: None,
            transaction: self.record,
            batch: Some(self.id),
            calls,
        }
    }
}

/// Whether a family is a contract or a processor. A built-in family has rules that a key must not bypass: governance, for
/// example, would lose its room in the pool.
pub(super) fn is_callable(family: &str) -> bool {
    check_cased_name(family).is_ok()
}

/// Collects the transactions that follow the key's record.
struct Draft<'a> {
    client: &'a Client,
    signer: &'a Signer,
    key: &'a Key,
    now_ms: u64,
    transactions: Vec<UnsignedTransaction>,
    bodies: Vec<Bytes>,
    commitments: Vec<Hash>,
}

impl<'a> Draft<'a> {
    fn new(client: &'a Client, signer: &'a Signer, key: &'a Key, now_ms: u64) -> Self {
        let (transactions, bodies, commitments) = Default::default();
        Self { client, signer, key, now_ms, transactions, bodies, commitments }
    }

    fn until_ms(&self) -> u64 {
        self.now_ms.saturating_add(VALID_SECONDS * 1_000)
    }

    fn put<E>(
        &mut self,
        container: &Definition,
        rows: &Rows,
        may_publish: bool,
        step: usize,
    ) -> Result<(), WriteError<E>> {
        let mut stored = Vec::new();
        for (at, row) in rows.values.iter().enumerate() {
            if !may_publish
                && let Some(Slip::Certain(error) | Slip::Possible(error)) = slip_in(container, row)
            {
                return Err(StepProblem::Slip { row: at, error }.in_step(step));
            }
            let invalid = |error| StepProblem::Row { row: at, error }.in_step(step);
            if container.options.private.is_none() {
                stored.push(container.schema.check_row(row.clone()).map_err(invalid)?);
                continue;
            }
            let salt = random().map_err(|error| self.client.unsigned(&error))?;
            let (sealed, body) = seal(container, row, salt).map_err(invalid)?;
            self.commitments.extend(container.commitment_in(&sealed));
            self.bodies.push(body.into());
            stored.push(sealed);
        }
        let keys = stored.iter().map(|row| container.schema.key_of(row));
        self.require_versions(container, keys, rows).map_err(|problem| problem.in_step(step))?;
        self.change_rows(container, stored, Verb::Put);
        Ok(())
    }

    fn delete(&mut self, container: &Definition, keys: &Rows) -> Result<(), StepProblem> {
        let check = |(row, key): (usize, &Row)| {
            container.schema.check_key(key.clone()).map_err(|error| StepProblem::Row { row, error })
        };
        let stored = keys.values.iter().enumerate().map(check).collect::<Result<Vec<_>, _>>()?;
        self.require_versions(container, stored.iter().cloned(), keys)?;
        self.change_rows(container, stored, Verb::Delete);
        Ok(())
    }

    /// Checks the step's size, and adds its condition if it has one.
    fn require_versions(
        &mut self,
        container: &Definition,
        keys: impl Iterator<Item = Row>,
        step: &Rows,
    ) -> Result<(), StepProblem> {
        let rows = step.values.len();
        if rows == 0 {
            return Err(StepProblem::NoRows);
        }
        let Some(versions) = &step.versions else { return Ok(()) };
        if versions.len() != rows {
            return Err(StepProblem::VersionCount { rows, versions: versions.len() });
        }
        let rows = keys.zip(versions.iter().copied()).collect();
        self.require(Condition { name: container.name.clone(), was: None, rows });
        Ok(())
    }

    /// Adds a condition, in as many transactions as its rows need.
    fn require(&mut self, Condition { name, mut was, rows }: Condition) {
        let mut lists = in_payloads(rows, |(key, _)| encoded_len(key) + VERSION_BYTES);
        if lists.is_empty() {
            lists.push(Vec::new());
        }
        for rows in lists {
            self.transactions.push(Condition { name: name.clone(), was: was.take(), rows }.transaction());
        }
    }

    fn change_rows(&mut self, container: &Definition, rows: Vec<Row>, verb: fn(Vec<Row>) -> Verb) {
        let (of, until_ms) = (Some(container.id), Some(self.until_ms()));
        for rows in in_payloads(rows, |row| encoded_len(row)) {
            let payload = Payload { name: container.name.clone(), verb: verb(rows), of, until_ms };
            self.transactions.push(payload.transaction());
        }
    }

    fn call<E>(&mut self, call: &Call, step: usize) -> Result<(), WriteError<E>> {
        let Call { contract, version, payload, coins } = call;
        let version = match version {
            _ if !is_callable(contract) => None,
            Some(version) => Some(version.clone()),
            None => self.client.default_version(contract)?,
        };
        let version = version.ok_or_else(|| StepProblem::NoContract(contract.clone()).in_step(step))?;
        let transaction = match coins {
            Some(coins) => {
                let call = ContractCall { contract: contract.clone(), version, payload: payload.clone() };
                let name = self.hold_name(coins, &call).map_err(|problem| problem.in_step(step))?;
                self.hold(coins, name, &call)?;
                self.signer.call_until(self.until_ms(), (contract, &call.version, call.payload))?
            }
            None => {
                let request = self.signer.request(contract, &version, payload.clone());
                self.client.declared_call(self.signer.actor.as_ref(), request)?.map_err(|rejection| {
                    let code = rejection.rejection_code.unwrap_or(RejectionCode::Other);
                    WriteError::Rejected { code, reason: rejection.message, batch: None }
                })?
            }
        };
        self.transactions.push(transaction);
        Ok(())
    }

    fn hold_name(&self, coins: &Coins, call: &ContractCall) -> Result<Label, StepProblem> {
        match &coins.name {
            HoldName::Key => self.key.as_str().parse().map_err(|_| StepProblem::KeyTooLongForHold),
            HoldName::Call => Ok(call.hold_name()),
            HoldName::Other(name) => Ok(name.clone()),
        }
    }

    /// The hold has no transfer id, because the key protects it. With `now`, the call cannot follow a mere approval.
    fn hold(&mut self, coins: &Coins, name: Label, call: &ContractCall) -> Result<()> {
        let order = hold_for(&call.contract, coins.amount, name, self.now_ms, coins.lasts);
        let payload = dec::Payload {
            by: Some(coins.account.unwrap_or_else(|| self.signer.account())),
            now: true,
            valid: VALID_SECONDS,
            network: Some(self.client.network_id()?),
            ..dec::Payload::new(order, self.now_ms)
        };
        self.transactions.push(payload.transaction(self.signer.account()));
        Ok(())
    }

    /// Without a `request`, the batch cancels the key.
    fn sign(self, request: Option<Digests>) -> Result<SignedWrite> {
        let (network, until_ms) = (self.client.network_id()?, self.until_ms());
        let record = request::Payload { key: self.key.clone(), request }.transaction(&self.signer.id());
        let (mut transactions, mut calls) = (Vec::new(), Vec::new());
        for (at, transaction) in std::iter::once(record).chain(self.transactions).enumerate() {
            if is_callable(&transaction.family_name) {
                calls.push((at, transaction.family_name.clone()));
            }
            transactions.push(transaction.with_nonce(nonce::expiring(
                network,
                until_ms,
                self.signer.new_nonce()?,
            )));
        }
        let batch = self.signer.sign(transactions)?;
        let ids =
            batch.header_signature.parse().ok().zip(batch.transactions[0].header_signature.parse().ok());
        let (id, record) =
            ids.ok_or_else(|| self.client.unsigned(&"the key has made a malformed signature"))?;
        Ok(SignedWrite { batch, bodies: self.bodies, id, record, calls })
    }
}

/// Splits rows into lists, each of which fits into one transaction.
fn in_payloads<T>(rows: impl IntoIterator<Item = T>, bytes_of: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    let (mut lists, mut last_bytes) = (Vec::<Vec<T>>::new(), 0);
    for row in rows {
        let bytes = bytes_of(&row);
        last_bytes += bytes;
        match lists.last_mut().filter(|last| last.len() < ROWS_PER_TRANSACTION && last_bytes <= ROWS_BYTES) {
            Some(last) => last.push(row),
            None => {
                lists.push(vec![row]);
                last_bytes = bytes;
            }
        }
    }
    lists
}
