//! What the REST interface does for clients, without HTTP. The component port is built on it, so both have the same
//! checks, limits and audit log.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use dgt_api_types::{BatchStatus, BlockHeader};
use ledger::Reader;
use ledger::reader::{ReadError, StateQuery};
use ledger_types::{Address, AddressPrefix, BatchId, Block};
use tokio::sync::OwnedSemaphorePermit;

use crate::audit::{AuditCategory, AuditNote, AuditSink, observe_component};
pub use crate::closing::Closing;
pub use crate::committed::ensure_block_kept;
pub use crate::connection::accept_connections;
pub use crate::deltas::BlockDelta;
pub use crate::error::ApiError;
use crate::error::{ApiResult, ErrorKind};
use crate::limits::ApiLimits;
pub use crate::metrics::Counted;
use crate::query::PageRequest;
use crate::routes::{batches, state, statuses};
pub use crate::selection::{EXPRESSIONS, FILTER_TEXT_BYTES, FILTERS, SUBSCRIPTIONS, Selection};
use crate::shapes;
pub use crate::shapes::NO_PARENT;
use crate::shared::{ApiContext, ApiState};
pub use crate::wire::{InvalidMessage, submessages};

/// Serves the clients of one port. Its budgets are as large as those of the REST interface, but separate from them.
#[derive(Clone)]
pub struct ClientService {
    shared: Arc<ApiContext>,
    audit: Arc<dyn AuditSink>,
    client: Option<SocketAddr>,
}

/// Which page of the state a client wants.
#[derive(Clone, Debug)]
pub struct StatePageRequest {
    pub prefix: AddressPrefix,
    pub height: u64,
    pub reverse: bool,
    pub start: Option<String>,
    pub items: usize,
}

impl ClientService {
    pub fn new(state: ApiState, limits: ApiLimits, audit: Arc<dyn AuditSink>) -> Self {
        Self { shared: Arc::new(ApiContext::new(state, limits)), audit, client: None }
    }

    /// The same service, with an address for the audit log.
    #[must_use]
    pub fn for_client(&self, address: SocketAddr) -> Self {
        Self { client: Some(address), ..self.clone() }
    }

    pub fn node(&self) -> &ApiState {
        &self.shared.api
    }

    pub fn limits(&self) -> &ApiLimits {
        &self.shared.limits
    }

    /// Submits an encoded `BatchList`.
    pub async fn submit(&self, list: Bytes) -> Result<Vec<BatchId>, ApiError> {
        self.audited(AuditCategory::Write, "submit", |note| batches::admit(&self.shared, list, note, None))
            .await
    }

    /// Waits up to `wait` for the batches to be decided.
    pub async fn statuses(&self, ids: Vec<BatchId>, wait: Duration) -> Result<Vec<BatchStatus>, ApiError> {
        let wait = Some(wait.min(self.limits().wait_max));
        self.audited(AuditCategory::Query, "status", |_| statuses::await_statuses(&self.shared, ids, wait))
            .await
    }

    pub async fn value(&self, address: Address, height: u64) -> Result<Option<Bytes>, ApiError> {
        let read = async { Ok(self.node().reader.proven_state(&address, height)?) };
        self.audited(AuditCategory::Query, "state get", |_| read).await
    }

    /// A page of values, and the address at which the next one begins.
    pub async fn values(
        &self,
        request: StatePageRequest,
    ) -> Result<(Vec<(Address, Bytes)>, Option<String>), ApiError> {
        let StatePageRequest { prefix, height, reverse, start, items } = request;
        let all = StateQuery { prefix, height, start: None, reverse, limit: state::CHUNK + 1 };
        let page = PageRequest { start, limit: None, items, bytes: self.limits().page_bytes };
        let read = move |shared: &ApiContext| Ok(state::page_of_values(shared, &all, &page)?.into_parts());
        self.audited(AuditCategory::Query, "state list", |_| self.shared.clone().heavy(read)).await
    }

    /// A block, and its header in Sawtooth's form.
    pub async fn block(&self, height: u64) -> Result<(BlockHeader, Block), ApiError> {
        let read = move |shared: &ApiContext| {
            let block = shared.api.reader.block(height)?.ok_or(ErrorKind::BlockNotFound)?;
            let epoch = shared.api.description.epochs.get(block.header.epoch)?;
            Ok((shapes::block_header(&block, &epoch.topology)?, block))
        };
        self.audited(AuditCategory::Query, "block", |_| self.shared.clone().heavy(read)).await
    }

    /// Reserves a slot for a subscriber.
    pub async fn subscriber_slot(&self) -> Result<OwnedSemaphorePermit, ApiError> {
        self.audited(AuditCategory::Connect, "subscribe", |_| async { self.shared.stream_slot() }).await
    }

    /// Builds a subscriber's message about a committed block, and waits until there is memory to keep it.
    pub async fn block_message(
        &self,
        height: u64,
        encode: impl FnOnce(&BlockDelta) -> Vec<u8> + Send + 'static,
    ) -> Result<(Vec<u8>, OwnedSemaphorePermit), ApiError> {
        self.shared.block_message(height, encode).await
    }

    /// Runs work that would stall the async runtime.
    pub async fn heavy<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Reader) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.shared.clone().heavy(|shared| Ok(work(&shared.api.reader)?)).await
    }

    /// Waits until there is memory for a request.
    pub async fn reserve_request(&self, bytes: usize) -> Result<OwnedSemaphorePermit, ApiError> {
        self.shared.reserve_body(bytes).await
    }

    /// Reserves memory for an answer, or returns `None` if not enough is free.
    pub fn reserve_answer(&self, bytes: usize) -> Option<OwnedSemaphorePermit> {
        self.shared.reserve_answer(bytes)
    }

    async fn audited<T, F: Future<Output = ApiResult<T>>>(
        &self,
        category: AuditCategory,
        name: &'static str,
        work: impl FnOnce(AuditNote) -> F,
    ) -> ApiResult<T> {
        let status =
            |outcome: &ApiResult<T>| outcome.as_ref().map_or_else(|error| error.kind.row().1, |_| 200);
        observe_component(&self.audit, (category, self.client, name), work, status).await
    }
}
