//! What the REST interface does for clients, without HTTP. The component port is built on it, so both have the same
//! checks, limits and audit log.

mod chain;
mod roots;

use std::future::pending;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use dgt_api_types::BatchStatus;
use ledger::Reader;
use ledger::reader::{ReadError, StateQuery};
use ledger_types::{Address, AddressPrefix, BatchId, Hash};

pub use self::chain::{BlockKey, Chain, ChainPage, ListRequest};
use self::roots::Roots;
use crate::handlers::{batches, state, statuses};
use crate::http::audit::{AuditCategory, AuditNote, AuditSink, observe_component};
pub use crate::http::closing::Closing;
pub use crate::http::connection::accept_connections;
pub use crate::http::error::ApiError;
use crate::http::error::ApiResult;
use crate::http::full_log;
use crate::http::limits::ApiLimits;
pub use crate::http::places::{Occupant, Place, Places, Work};
use crate::http::query::{PageRequest, SortOrder};
use crate::http::turns::Turn;
pub use crate::http::vanishing::{is_vanishing, watch_peer};
pub use crate::http::wire::{InvalidMessage, submessages};
pub use crate::metrics::Counted;
pub use crate::reading::committed::ensure_block_kept;
pub use crate::reading::deltas::BlockDelta;
pub use crate::reading::selection::{EXPRESSIONS, FILTER_TEXT_BYTES, FILTERS, SUBSCRIPTIONS, Selection};
pub use crate::reading::shapes::NO_PARENT;
use crate::reading::shared::{ApiContext, ApiState};

/// Serves the clients of one port. Its budgets are as large as those of the REST interface, but separate from them.
/// Each call takes its turns for the [current](crate::Claimant::current) client.
#[derive(Clone)]
pub struct ClientService {
    shared: Arc<ApiContext>,
    roots: Arc<Roots>,
    audit: Arc<dyn AuditSink>,
    client: Option<SocketAddr>,
}

/// Which page of a list a client wants.
#[derive(Clone, Debug)]
pub struct PageChoice {
    pub reverse: bool,
    pub start: Option<String>,
    pub items: usize,
}

impl PageChoice {
    fn request(&self, limits: &ApiLimits) -> PageRequest {
        PageRequest { items: self.items, ..PageRequest::new(self.start.clone(), None, limits) }
    }

    fn order(&self) -> SortOrder {
        if self.reverse { SortOrder::Reversed } else { SortOrder::Usual }
    }
}

impl ClientService {
    pub fn new(state: ApiState, limits: ApiLimits, audit: Arc<dyn AuditSink>) -> Self {
        Self { shared: Arc::new(ApiContext::new(state, limits)), roots: Arc::default(), audit, client: None }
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
        self.audited(AuditCategory::Query, "status", |_| {
            statuses::await_statuses(&self.shared, ids, wait, pending())
        })
        .await
    }

    /// The height and root of the state that a client names by its root, by default the newest. `None` if the node has no
    /// such state, or does not find it.
    pub async fn state(&self, root: Option<Hash>) -> Result<Option<(u64, Hash)>, ApiError> {
        let head = self.node().reader.head();
        let root = root.unwrap_or(head.state_root);
        let height = if root == head.state_root {
            Some(head.height)
        } else {
            let (roots, page) = (self.roots.clone(), self.limits().page_max);
            self.heavy(move |reader| roots.search(reader, root, page)).await?
        };
        // The client may ask for the next page when the chain has moved on.
        Ok(height.inspect(|height| self.roots.note(root, *height)).map(|height| (height, root)))
    }

    pub async fn value(&self, address: Address, height: u64) -> Result<Option<Bytes>, ApiError> {
        let read = async { Ok(self.node().reader.proven_state(&address, height)?) };
        self.audited(AuditCategory::Query, "state get", |_| read).await
    }

    /// A page of values, and the address at which the next one begins.
    pub async fn values(
        &self,
        prefix: AddressPrefix,
        height: u64,
        page: &PageChoice,
    ) -> Result<(Vec<(Address, Bytes)>, Option<String>), ApiError> {
        let all = StateQuery { prefix, height, start: None, reverse: page.reverse, limit: state::CHUNK + 1 };
        let page = page.request(self.limits());
        let read = move |shared: &ApiContext| Ok(state::page_of_values(shared, &all, &page)?.into_parts());
        self.audited(AuditCategory::Query, "state list", |_| self.shared.clone().heavy(read)).await
    }

    /// Reads the chain on a blocking thread. `name` is for the audit log.
    pub async fn read<T: Send + 'static>(
        &self,
        name: &'static str,
        work: impl FnOnce(&Chain<'_>) -> Result<T, ApiError> + Send + 'static,
    ) -> Result<T, ApiError> {
        let roots = self.roots.clone();
        let read = move |shared: &ApiContext| work(&Chain { shared, roots: &roots });
        self.audited(AuditCategory::Query, name, |_| self.shared.clone().heavy(read)).await
    }

    /// The addresses of the validators to which the node has a link.
    pub async fn peers(&self) -> Result<Vec<String>, ApiError> {
        let read = async { Ok(self.node().status.status().peers().map(str::to_owned).collect()) };
        self.audited(AuditCategory::Query, "peers", |_| read).await
    }

    /// Reserves a slot for a subscriber.
    pub async fn subscriber_slot(&self) -> Result<Turn, ApiError> {
        self.audited(AuditCategory::Connect, "subscribe", |_| async { self.shared.stream_slot() }).await
    }

    /// Builds a subscriber's message about a committed block, and waits until there is memory to keep it.
    pub async fn block_message(
        &self,
        height: u64,
        encode: impl Fn(&BlockDelta) -> Vec<u8> + Clone + Send + Sync + 'static,
    ) -> Result<(Vec<u8>, Turn), ApiError> {
        let roots = self.roots.clone();
        let noting = move |block: &BlockDelta| {
            roots.note(block.commit().state_root_hash, height);
            encode(block)
        };
        self.shared.block_message(height, noting).await
    }

    /// Runs work that would stall the async runtime.
    pub async fn heavy<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Reader) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<T, ApiError> {
        self.shared.clone().heavy(|shared| Ok(work(&shared.api.reader)?)).await
    }

    /// Waits until there is memory for a request.
    pub async fn reserve_request(&self, bytes: usize) -> Turn {
        self.shared.reserve_body(bytes).await
    }

    /// Reserves memory for an answer, or returns `None` if the client has its share of a full budget.
    pub fn reserve_answer(&self, bytes: usize) -> Option<Turn> {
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
        let is_blocked = self.audit.is_full() && self.audit.is_enabled(category);
        let is_lookup = matches!(name, "status" | "state get");
        let screened = move |note: AuditNote| async move {
            if is_blocked {
                full_log::screen(&note, category, is_lookup)?;
            }
            work(note).await
        };
        observe_component(&self.audit, (category, self.client, name), screened, status).await
    }
}
