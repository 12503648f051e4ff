//! Reads request bodies, enforcing a size limit, a timeout and a shared memory budget.

use std::borrow::Cow;
use std::future::poll_fn;
use std::pin::Pin;
use std::str::FromStr;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::http::HeaderMap;
use axum::http::header::{CONTENT_LENGTH, CONTENT_TYPE};
use bytes::{Bytes, BytesMut};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, timeout_at};

use crate::call::Call;
use crate::error::{ApiError, ApiResult, ErrorKind};
use crate::query::parse_ids;
use crate::shared::ApiContext;

/// A body, and the memory reserved for it. Keep this value alive until the content has been passed on.
pub(crate) struct HeldBody {
    pub(crate) bytes: Bytes,
    _memory: OwnedSemaphorePermit,
}

/// Whether the content type is exactly `wanted`. As in Sawtooth, parameters such as `charset` are not accepted.
pub(crate) fn has_content_type(headers: &HeaderMap, wanted: &str) -> bool {
    headers.get(CONTENT_TYPE).is_some_and(|value| value == wanted)
}

/// # Errors
/// `BodyTooLarge` if the body is too large, `BodyIncomplete` if it does not arrive in time, `Busy` if no memory becomes
/// free before the timeout.
pub(crate) async fn read(shared: &ApiContext, headers: &HeaderMap, body: Body) -> ApiResult<HeldBody> {
    read_up_to(shared, headers, body, usize::MAX).await
}

/// Like [`read`], but for a route with a lower size limit.
pub(crate) async fn read_up_to(
    shared: &ApiContext,
    headers: &HeaderMap,
    body: Body,
    limit: usize,
) -> ApiResult<HeldBody> {
    let limit = limit.min(shared.limits.body_bytes);
    let declared = headers.get(CONTENT_LENGTH).and_then(|value| value.to_str().ok()?.parse::<usize>().ok());
    if declared.is_some_and(|bytes| bytes > limit) {
        return Err(ApiError::limit(ErrorKind::BodyTooLarge, limit));
    }
    let deadline = Instant::now() + shared.limits.body_timeout;
    let memory = timeout_at(deadline, shared.reserve_body(declared.unwrap_or(limit))).await;
    let memory = memory.map_err(|_elapsed| ErrorKind::Busy)??;
    let bytes = timeout_at(deadline, collect(body, declared.unwrap_or(0), limit)).await;
    let bytes = bytes.map_err(|_elapsed| ErrorKind::BodyIncomplete)??;
    Ok(HeldBody { bytes, _memory: memory })
}

/// Reads a JSON array of ids.
///
/// # Errors
/// `wrong_type` if the content type is not JSON, `invalid` if the body is not an array of at least one string,
/// `InvalidResourceId` for an invalid id, `TooManyIds` if there are too many ids, and any error of [`read`].
pub(crate) async fn read_ids<T: FromStr>(
    shared: &ApiContext,
    request: Request,
    wrong_type: ErrorKind,
    invalid: ErrorKind,
) -> ApiResult<(Call, Vec<T>)> {
    let (parts, body) = request.into_parts();
    if !has_content_type(&parts.headers, "application/json") {
        return Err(wrong_type.into());
    }
    let body = read(shared, &parts.headers, body).await?;
    let texts: Vec<Cow<'_, str>> = serde_json::from_slice(&body.bytes).map_err(|_| invalid)?;
    if texts.is_empty() {
        return Err(invalid.into());
    }
    Ok((Call::of(&parts), parse_ids(texts.iter().map(AsRef::as_ref), &shared.limits)?))
}

async fn collect(mut body: Body, expected: usize, limit: usize) -> ApiResult<Bytes> {
    let mut bytes = BytesMut::with_capacity(expected);
    while let Some(frame) = poll_fn(|context| Pin::new(&mut body).poll_frame(context)).await {
        let frame = frame.map_err(|_disconnected| ErrorKind::BodyIncomplete)?;
        let Ok(chunk) = frame.into_data() else { continue };
        if chunk.len() > limit - bytes.len() {
            return Err(ApiError::limit(ErrorKind::BodyTooLarge, limit));
        }
        bytes.extend_from_slice(&chunk);
    }
    Ok(bytes.freeze())
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::collect;
    use crate::error::ErrorKind;

    #[tokio::test]
    async fn a_body_may_be_as_large_as_the_limit_but_not_larger() {
        assert_eq!(collect(Body::from("12345"), 0, 5).await.unwrap(), "12345");
        assert_eq!(collect(Body::from("123456"), 0, 5).await.unwrap_err().kind, ErrorKind::BodyTooLarge);
        assert_eq!(collect(Body::empty(), 0, 0).await.unwrap(), "");
    }
}
