//! The interface through which the API reaches the private store.

use std::collections::BTreeMap;
use std::future::Future;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use dgt_api_types::{HolderReport, PrivateState, PrivateUsage, Purged};
use ledger_types::{Address, Hash, PublicKey, TransactionId};
use txfamilies::container::Definition;

use crate::http::error::{ApiError, ErrorKind};

/// The status of a row whose body the node declines to store.
pub(crate) const DECLINED: &str = "declined";

pub type PrivateFuture<'a, T> = Pin<Box<dyn Future<Output = Result<T, PrivateError>> + Send + 'a>>;

pub type Bodies = BTreeMap<RowVersion, Bytes>;

/// The node implements this trait. The methods that return no future may block, except `state`.
pub trait PrivateStore: Send + Sync + 'static {
    /// The member for whom the node holds values.
    fn member(&self) -> Result<PublicKey, PrivateError>;

    /// Announces a read at this height, so that the bodies which later blocks replace stay readable for a while.
    fn begin_read(&self, container: &Definition, height: u64);

    /// The caller must have found the commitment in that row of the ledger.
    fn body(&self, row: &RowVersion) -> Result<Option<Bytes>, PrivateError>;

    /// Whether the node declines to store this row's body.
    fn is_declined(&self, row: &RowVersion) -> Result<bool, PrivateError>;

    /// What each member's values take in the store.
    fn usage(&self) -> Result<Vec<PrivateUsage>, PrivateError>;

    /// Asks the other holders, for a limited time, for bodies that the ledger has at this height and this node lacks.
    fn fetch(&self, height: u64, rows: Vec<RowVersion>) -> PrivateFuture<'_, Bodies>;

    /// Stores bodies durably.
    fn accept(&self, drafts: &[Draft]) -> Result<(), PrivateError>;

    /// Asks all nodes of the container's holders. `with_dropped` adds former holders until they have purged.
    fn reports(
        &self,
        container: Definition,
        rows: Vec<Address>,
        with_dropped: bool,
    ) -> PrivateFuture<'_, Vec<HolderReport>>;

    /// Like `reports`, repeated until [`Copies::of`](dgt_api_types::Copies::of) the reports is final, or for `patience`.
    fn await_copies(
        &self,
        container: Definition,
        rows: Vec<Address>,
        wanted: Option<usize>,
        patience: Duration,
    ) -> PrivateFuture<'_, Vec<HolderReport>>;

    fn purge(&self) -> PrivateFuture<'_, Purged>;

    /// Notes durably that the operator trusts this admin key, and the earlier ones of its member.
    fn accept_key(&self, key: PublicKey) -> Result<(), PrivateError>;

    fn state(&self) -> PrivateState;
}

/// What identifies a body. A commitment alone does not: anybody can copy it into another row.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct RowVersion {
    pub address: Address,
    pub commitment: Hash,
}

/// The body of a row that is not committed yet. It has no `Debug`, so that it cannot end up in a log.
pub struct Draft {
    pub row: RowVersion,
    pub body: Bytes,
    pub transaction: TransactionId,
    /// The latest block time at which the transaction can be committed.
    pub until_ms: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PrivateError {
    #[error("{0}")]
    NotHolder(String),
    #[error("{0}")]
    Unavailable(String),
}

impl PrivateError {
    /// Fails unless the member holds the container's private values.
    pub fn check_holder(container: &Definition, member: &PublicKey) -> Result<(), Self> {
        match container.is_holder(member) {
            true => Ok(()),
            false => Err(Self::NotHolder(format!(
                "this node's member {member} is not a holder of {}",
                container.name
            ))),
        }
    }
}

impl From<PrivateError> for ApiError {
    fn from(error: PrivateError) -> Self {
        match error {
            PrivateError::NotHolder(reason) => Self::with_reason(ErrorKind::NotHolder, reason),
            PrivateError::Unavailable(reason) => Self::with_reason(ErrorKind::PrivateUnavailable, reason),
        }
    }
}
