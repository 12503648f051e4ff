//! What a caller can request in a [write](crate::Signer::write). Rows have no `Debug`, so that private values cannot end
//! up in a log.

use std::time::Duration;

use ledger_types::Hash;
use txfamilies::container::{Definition, Row};
use txfamilies::dec::{AccountId, Decimal, Label};

/// How long a contract can take a call's coins, unless the caller chooses.
const HOLD_LASTS: Duration = Duration::from_secs(3_600);

/// One part of a write. Each kind converts into it with `into`.
#[derive(Clone)]
#[non_exhaustive]
pub enum Step {
    Put(Put),
    Delete(Delete),
    Call(Call),
}

/// The container of a step: a name, or a definition that the caller has read and checked. With a definition, the write
/// is rejected if another container has taken the name since.
#[derive(Clone, Debug)]
pub enum ContainerRef {
    Named(String),
    Defined(Box<Definition>),
}

/// The rows of a put, or the keys of a delete.
#[derive(Clone)]
pub(super) struct Rows {
    pub(super) values: Vec<Row>,
    /// One for each row, if the step has a condition. `None` requires that the row does not exist.
    pub(super) versions: Option<Vec<Option<Hash>>>,
    /// For each row of a put, the positions whose NULL stands for an omitted column. Empty if there are none.
    pub(super) gaps: Vec<Vec<usize>>,
}

impl Rows {
    fn new(values: Vec<Row>) -> Self {
        Self { values, versions: None, gaps: Vec::new() }
    }

    /// Whether the condition requires that none of the rows exists.
    pub(super) fn are_all_new(&self) -> bool {
        let Some(versions) = &self.versions else { return false };
        versions.iter().all(Option::is_none)
    }
}

/// Inserts or replaces rows.
#[derive(Clone)]
#[must_use]
pub struct Put {
    pub(super) container: ContainerRef,
    pub(super) rows: Rows,
    pub(super) may_publish: bool,
    pub(super) replaces: bool,
    pub(super) copies: Option<usize>,
}

impl Put {
    /// Each row has its public values in the order of the columns, without the commitment, and then any private ones.
    ///
    /// A container with private columns must be given as a [`Definition`], and its rows need a value for every column. A
    /// column that is added later then cannot receive a private value.
    ///
    /// A row omits the columns after its last value, including those that were added later. If the stored row has a value
    /// in one of them, the write fails with [`StepProblem::Erases`](crate::StepProblem::Erases). An explicit NULL erases it.
    pub fn new(container: impl Into<ContainerRef>, rows: Vec<Row>) -> Self {
        Self {
            container: container.into(),
            rows: Rows::new(rows),
            may_publish: false,
            replaces: false,
            copies: None,
        }
    }

    /// Replaces the stored rows entirely, so that the omitted columns become NULL.
    pub fn replace(self) -> Self {
        Self { replaces: true, ..self }
    }

    /// For the gateway, whose rows name their columns. For each row, the positions whose NULL stands for an omitted
    /// column. The caller must check the private columns itself.
    #[doc(hidden)]
    pub fn with_gaps(mut self, gaps: Vec<Vec<usize>>) -> Self {
        self.rows.gaps = gaps;
        self
    }

    /// Rejects the write with a conflict if any of the rows exists.
    pub fn if_absent(self) -> Self {
        let absent = vec![None; self.rows.values.len()];
        self.if_versions(absent)
    }

    /// Rejects the write with a conflict unless each row has its version. `None` requires that the row does not exist.
    pub fn if_versions(mut self, versions: Vec<Option<Hash>>) -> Self {
        self.rows.versions = Some(versions);
        self
    }

    /// Accepts public texts that look like private values. By default, any [`Slip`](txfamilies::container::Slip) is refused.
    pub fn publishing(self) -> Self {
        Self { may_publish: true, ..self }
    }

    /// How many holders must confirm that they store the private values, instead of [the default](crate::api::Copies::of).
    /// With fewer, the write fails with [`WriteError::TooFewCopies`](crate::WriteError::TooFewCopies).
    pub fn copies(self, holders: usize) -> Self {
        Self { copies: Some(holders), ..self }
    }
}

/// Deletes rows. A row that does not exist is no error.
#[derive(Clone)]
#[must_use]
pub struct Delete {
    pub(super) container: ContainerRef,
    pub(super) keys: Rows,
}

impl Delete {
    /// Each key has one value for each of the key's columns.
    pub fn new(container: impl Into<ContainerRef>, keys: Vec<Row>) -> Self {
        Self { container: container.into(), keys: Rows::new(keys) }
    }

    /// Like [`Put::if_versions`].
    pub fn if_versions(mut self, versions: Vec<Option<Hash>>) -> Self {
        self.keys.versions = Some(versions);
        self
    }
}

/// Calls a contract. A retry must have the same payload, byte for byte: see [`canonical_json`](crate::canonical_json).
#[derive(Clone, Debug)]
#[must_use]
pub struct Call {
    pub(super) contract: String,
    pub(super) version: Option<String>,
    pub(super) payload: Vec<u8>,
    pub(super) coins: Option<Coins>,
}

impl Call {
    pub fn new(contract: &str, payload: impl Into<Vec<u8>>) -> Self {
        Self { contract: contract.to_owned(), version: None, payload: payload.into(), coins: None }
    }

    /// The default is the last version that the contract lists, which the client remembers for a minute.
    pub fn version(self, version: &str) -> Self {
        Self { version: Some(version.to_owned()), ..self }
    }

    /// Holds coins for the contract, which must take them. The write is rejected if the account needs more approvals:
    /// use [`Wallet::approve_call`](crate::Wallet::approve_call) for such an account.
    pub fn paying(self, coins: Coins) -> Self {
        Self { coins: Some(coins), ..self }
    }
}

/// The payment that comes with a [`Call`].
#[derive(Clone, Debug)]
#[must_use]
pub struct Coins {
    pub(super) amount: Decimal,
    pub(super) lasts: Duration,
    /// `None` for the signer's own account.
    pub(super) account: Option<AccountId>,
    pub(super) name: HoldName,
}

impl Coins {
    pub fn new(amount: Decimal) -> Self {
        Self { amount, lasts: HOLD_LASTS, account: None, name: HoldName::Key }
    }

    /// After this time, the payer can refund what the contract has not taken. The default is an hour.
    pub fn lasting(self, lasts: Duration) -> Self {
        Self { lasts, ..self }
    }

    /// Pays from another account, of which the signer is an owner.
    pub fn from_account(self, account: AccountId) -> Self {
        Self { account: Some(account), ..self }
    }

    pub fn named(self, name: HoldName) -> Self {
        Self { name, ..self }
    }
}

/// The name under which a contract finds a call's coins. An account has one hold of each name at a time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HoldName {
    /// The write's idempotency key. This is the default, so the holds of two writes have different names. Repeat the name
    /// in the payload, for the SDK's `dec::take`. A name has at most 64 bytes, so a write with a longer key is refused.
    Key,
    /// The hash of the call, for the SDK's `dec::take_approved`.
    Call,
    Other(Label),
}

impl From<&str> for ContainerRef {
    fn from(name: &str) -> Self {
        Self::Named(name.to_owned())
    }
}

impl From<Definition> for ContainerRef {
    fn from(definition: Definition) -> Self {
        Self::Defined(definition.into())
    }
}

impl From<Put> for Step {
    fn from(put: Put) -> Self {
        Self::Put(put)
    }
}

impl From<Delete> for Step {
    fn from(delete: Delete) -> Self {
        Self::Delete(delete)
    }
}

impl From<Call> for Step {
    fn from(call: Call) -> Self {
        Self::Call(call)
    }
}
