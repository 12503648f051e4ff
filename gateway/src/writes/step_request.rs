//! The body of `PUT /writes`. Reading it checks what needs no node; [`super::steps`] then types the rows.

use std::fmt::Display;
use std::num::NonZeroU8;
use std::time::Duration;

use dgt_client::api::Base64;
use dgt_client::{Call, Coins, HoldName};
use ledger_types::Hash;
use ledger_types::limits::STATE_CHANGES;
use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use txfamilies::container::Identifier;
use txfamilies::dec::AccountId;

use super::json::{Members, decimal, object, objects, whole};
use super::problem::Problem;

/// Each step may cost a read of a definition.
const STEPS: usize = 100;
/// The rows and keys of all steps. The key's record is the batch's last permitted change.
const ROWS: usize = STATE_CHANGES - 1;

/// Steps that all take effect, or none.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WriteRequest {
    /// The idempotency key, from your own records. It is public. It is required unless the query or a header has it.
    // `BodyParameters` has read it.
    #[serde(rename = "key")]
    _key: Option<String>,
    #[serde(deserialize_with = "objects")]
    #[schemars(length(min = 1, max = 100))]
    steps: Vec<WriteStep>,
}

/// It has exactly one of its fields.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct WriteStep {
    #[serde(default, deserialize_with = "object")]
    put: Option<PutStep>,
    #[serde(default, deserialize_with = "object")]
    delete: Option<DeleteStep>,
    #[serde(default, deserialize_with = "object")]
    call: Option<CallStep>,
}

/// Writes rows. Each replaces the row with its key, and is refused if it leaves out a column in which that has a value.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct PutStep {
    container: String,
    /// Objects by column name. Large integers and decimals may be texts.
    #[schemars(with = "Vec<Map<String, Value>>", length(min = 1))]
    rows: Vec<Members>,
    /// None of the rows may exist.
    if_absent: Option<bool>,
    /// For each row, the version that it must still have, or null if it must not exist.
    #[schemars(with = "Option<Vec<Option<String>>>")]
    if_versions: Option<Vec<Option<Hash>>>,
    /// Confirms that every column which a row leaves out becomes null.
    replace: Option<bool>,
    /// Confirms that a private column which a row leaves out is erased.
    erase: Option<bool>,
    /// Confirms that a text which looks like private values is public.
    publish: Option<bool>,
    /// How many holders must confirm that they store the private values. The default is two holders, or two nodes of the
    /// only holder. If the holders have only one node, that is enough.
    #[serde(default, deserialize_with = "whole")]
    copies: Option<NonZeroU8>,
}

/// Deletes rows, and ignores absent ones.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct DeleteStep {
    container: String,
    /// Objects with exactly the key's columns.
    #[schemars(with = "Vec<Map<String, Value>>", length(min = 1))]
    keys: Vec<Members>,
    /// For each key, the version that its row must still have, or null if the row must not exist.
    #[schemars(with = "Option<Vec<Option<String>>>")]
    if_versions: Option<Vec<Option<Hash>>>,
    /// Confirms that the rows' private values are erased.
    erase: Option<bool>,
}

/// Calls a contract. It has either `payload` or `payload_base64`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CallStep {
    contract: String,
    /// The default is the last version that the contract lists.
    version: Option<String>,
    /// Any JSON except null. The contract receives its numbers as they are written.
    #[schemars(with = "Option<Value>")]
    payload: Option<Box<RawValue>>,
    payload_base64: Option<Base64>,
    #[serde(default, deserialize_with = "object")]
    pay: Option<CallPayment>,
}

/// Coins of the token's account, in a hold that the contract can take.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
struct CallPayment {
    /// Decimal text, such as `1.5`.
    #[serde(deserialize_with = "decimal")]
    amount: String,
    /// The name of the hold. The default is the idempotency key.
    hold: Option<String>,
    /// Names the hold after the call instead, for a contract that uses `dec::take_approved`.
    for_call: Option<bool>,
    /// The time after which the account can refund coins that the contract has left in the hold. The default is 3600.
    #[serde(default, deserialize_with = "whole")]
    hold_seconds: Option<u32>,
}

/// A step that is well-formed, but whose rows have no types yet.
pub(super) enum UntypedStep {
    Put { rows: UntypedRows, options: PutOptions },
    Delete(UntypedRows),
    Call { contract: String, call: Box<Call>, is_paid: bool },
}

#[derive(Clone, Copy)]
pub(super) struct PutOptions {
    pub(super) replace: bool,
    pub(super) publish: bool,
    pub(super) copies: Option<NonZeroU8>,
}

/// The rows of a put, or the keys of a delete.
pub(super) struct UntypedRows {
    pub(super) container: Identifier,
    pub(super) objects: Vec<Members>,
    /// One for each object.
    pub(super) versions: Option<Vec<Option<Hash>>>,
    pub(super) erase: bool,
}

impl WriteRequest {
    /// `payer` is the account that pays for calls.
    pub(super) fn into_steps(self, payer: AccountId) -> Result<Vec<UntypedStep>, Problem> {
        if !(1..=STEPS).contains(&self.steps.len()) {
            return Err(malformed("steps", format_args!("expected 1 to {STEPS} steps")));
        }
        if self.steps.iter().map(WriteStep::row_count).sum::<usize>() > ROWS {
            return Err(malformed("steps", format_args!("a write can have at most {ROWS} rows and keys")));
        }
        let untyped = |(at, step): (usize, WriteStep)| match (step.put, step.delete, step.call) {
            (Some(put), None, None) => put.into_step(&format!("steps[{at}].put")),
            (None, Some(delete), None) => delete.into_step(&format!("steps[{at}].delete")),
            (None, None, Some(call)) => call.into_step(payer, &format!("steps[{at}].call")),
            _ => Err(malformed(&format!("steps[{at}]"), "expected exactly one of put, delete and call")),
        };
        self.steps.into_iter().enumerate().map(untyped).collect()
    }
}

impl WriteStep {
    fn row_count(&self) -> usize {
        let rows = self.put.as_ref().map_or(0, |put| put.rows.len());
        rows + self.delete.as_ref().map_or(0, |delete| delete.keys.len())
    }
}

impl PutStep {
    fn into_step(self, place: &str) -> Result<UntypedStep, Problem> {
        let if_absent = self.if_absent.unwrap_or(false);
        if if_absent && self.if_versions.is_some() {
            return Err(malformed(place, "if_absent and if_versions exclude each other"));
        }
        let versions = self.if_versions.or_else(|| if_absent.then(|| vec![None; self.rows.len()]));
        let rows = UntypedRows::new(&self.container, self.rows, versions, self.erase, place)?;
        let options = PutOptions {
            replace: self.replace.unwrap_or(false),
            publish: self.publish.unwrap_or(false),
            copies: self.copies,
        };
        Ok(UntypedStep::Put { rows, options })
    }
}

impl DeleteStep {
    fn into_step(self, place: &str) -> Result<UntypedStep, Problem> {
        UntypedRows::new(&self.container, self.keys, self.if_versions, self.erase, place)
            .map(UntypedStep::Delete)
    }
}

impl UntypedRows {
    fn new(
        container: &str,
        objects: Vec<Members>,
        versions: Option<Vec<Option<Hash>>>,
        erase: Option<bool>,
        place: &str,
    ) -> Result<Self, Problem> {
        if objects.is_empty() {
            return Err(malformed(place, "expected at least one row"));
        }
        if versions.as_ref().is_some_and(|versions| versions.len() != objects.len()) {
            return Err(malformed(place, "if_versions must have one item for each row"));
        }
        let container = container.parse().map_err(|problem| malformed(place, problem))?;
        Ok(Self { container, objects, versions, erase: erase.unwrap_or(false) })
    }
}

impl CallStep {
    fn into_step(self, payer: AccountId, place: &str) -> Result<UntypedStep, Problem> {
        let payload = match (self.payload, self.payload_base64) {
            (Some(value), None) => dgt_client::canonical_json(value.get())
                .map_err(|error| malformed(place, format_args!("invalid payload: {error}")))?,
            (None, Some(bytes)) => bytes.0.to_vec(),
            _ => return Err(malformed(place, "expected exactly one of payload and payload_base64")),
        };
        let mut call = Call::new(&self.contract, payload);
        if let Some(version) = &self.version {
            call = call.version(version);
        }
        let is_paid = self.pay.is_some();
        if let Some(payment) = self.pay {
            call = call.paying(payment.into_coins(&format!("{place}.pay"))?.from_account(payer));
        }
        Ok(UntypedStep::Call { contract: self.contract, call: Box::new(call), is_paid })
    }
}

impl CallPayment {
    fn into_coins(self, place: &str) -> Result<Coins, Problem> {
        let amount =
            self.amount.parse().map_err(|violation| malformed(&format!("{place}.amount"), violation))?;
        let name = match (self.hold, self.for_call.unwrap_or(false)) {
            (None, false) => HoldName::Key,
            (None, true) => HoldName::Call,
            (Some(name), false) => HoldName::Other(
                name.parse().map_err(|violation| malformed(&format!("{place}.hold"), violation))?,
            ),
            (Some(_), true) => return Err(malformed(place, "hold and for_call exclude each other")),
        };
        let coins = Coins::new(amount).named(name);
        Ok(match self.hold_seconds {
            Some(seconds) => coins.lasting(Duration::from_secs(seconds.into())),
            None => coins,
        })
    }
}

fn malformed(place: &str, problem: impl Display) -> Problem {
    Problem::Malformed(format!("{place}: {problem}"))
}
