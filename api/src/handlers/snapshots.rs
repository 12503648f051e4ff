//! `/snapshot` and `/ids`: the state and the id log in chunks, for nodes that start without the chain.

use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{HeaderValue, RETRY_AFTER};
use axum::response::IntoResponse as _;

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::node::snapshots::{ChunkName, SnapshotRefusal};
use crate::reading::shared::ApiContext;

const RETRY_SECONDS: HeaderValue = HeaderValue::from_static("1");

/// `GET /snapshot?min_height=`.
pub(crate) async fn manifest(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let min_height = call.query.get("min_height").map_or(Ok(0), parse_height)?;
    shared
        .heavy(move |shared| match shared.api.snapshots.snapshot(min_height) {
            Ok(snapshot) => Ok(envelope::answer(&*snapshot, &call)),
            Err(refusal) => refuse(refusal),
        })
        .await
}

/// `GET /snapshot/{height}/{path}`.
pub(crate) async fn state_chunk(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let height = parse_height(call.segment_before_last())?;
    let path = call.last_segment();
    let path = path.parse().map_err(|_| ApiError::echo(ErrorKind::ChunkPathInvalid, path))?;
    chunk(&shared, ChunkName::State { height, path }).await
}

/// `GET /ids/{height}`.
pub(crate) async fn id_chunk(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    chunk(&shared, ChunkName::Ids { up_to: parse_height(call.last_segment())? }).await
}

async fn chunk(shared: &ApiContext, name: ChunkName) -> ApiResult {
    match shared.api.snapshots.chunk(name).await {
        Ok(chunk) => Ok(chunk.into_response()),
        Err(refusal) => refuse(refusal),
    }
}

fn parse_height(text: &str) -> ApiResult<u64> {
    text.parse().map_err(|_| ApiError::invalid_height(text))
}

fn refuse(refusal: SnapshotRefusal) -> ApiResult {
    Err(match refusal {
        SnapshotRefusal::NotReady(reason) => {
            let error = ApiError::with_reason(ErrorKind::SnapshotNotReady, reason);
            return Ok(([(RETRY_AFTER, RETRY_SECONDS)], error).into_response());
        }
        SnapshotRefusal::Gone => ErrorKind::SnapshotGone.into(),
        SnapshotRefusal::NotServed(reason) => ApiError::with_reason(ErrorKind::SnapshotNotServed, reason),
        SnapshotRefusal::AboveHead(height) => ApiError::invalid_height(&height.to_string()),
        SnapshotRefusal::Busy => ErrorKind::Busy.into(),
        SnapshotRefusal::Read(error) => error.into(),
    })
}
