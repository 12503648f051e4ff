//! The query parameter `after=BATCH_ID` makes a read wait until that batch is committed on this node. Nodes commit the
//! same block at slightly different times. Without the wait, a client that writes through one node and reads from
//! another might not see its own batch.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::middleware::Next;
use ledger_types::BatchId;
use tokio::time::timeout;

use crate::http::error::{ApiResult, ErrorKind};
use crate::http::query::{Query, parse_id};
use crate::reading::shared::ApiContext;

/// How long a request waits for the batch in `after` to be committed.
const PATIENCE: Duration = Duration::from_secs(10);

/// Delays a read until the batch named by the `after` query parameter is committed.
pub(crate) async fn wait(State(shared): State<Arc<ApiContext>>, request: Request, next: Next) -> ApiResult {
    if let Some(id) = Query::of(request.uri()).get("after") {
        let committed = timeout(PATIENCE.min(shared.limits.wait_max), committed(&shared, parse_id(id)?));
        committed.await.map_err(|_elapsed| ErrorKind::BatchNotFound)??;
    }
    Ok(next.run(request).await)
}

async fn committed(shared: &ApiContext, id: BatchId) -> ApiResult<()> {
    let mut head = shared.api.head.clone();
    loop {
        // Mark the head as seen before the lookup, so that a head published during the lookup wakes the request.
        head.mark_unchanged();
        if shared.api.reader.batch_place(&id)?.is_some() {
            return Ok(());
        }
        // An error means that the node is stopping and publishes no more heads.
        head.changed().await.map_err(|_| ErrorKind::BatchNotFound)?;
    }
}
