//! Limits the memory used by large responses that clients have not read yet. An unread response stays in memory until
//! the connection's write timeout, so without a limit, slow readers could exhaust the node's memory.

use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

use axum::body::{Body, HttpBody};
use axum::extract::{Request, State};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use bytes::Bytes;
use http_body::{Frame, SizeHint};

use crate::envelope::{self, Admitted};
use crate::error::{ApiError, ErrorKind};
use crate::shared::ApiContext;

/// Responses up to this size do not count against the memory budget, because the connection limit already bounds their
/// total size.
const SMALL_BYTES: u64 = 64 * 1024;
/// How much of a large response is passed to the connection at a time.
const PART_BYTES: usize = 64 * 1024;

/// Reserves memory for a large response. If too little memory is available, the response is replaced with the error
/// `Busy`. Waiting would not help, because the response is already in memory.
pub(crate) async fn hold(State(shared): State<Arc<ApiContext>>, request: Request, next: Next) -> Response {
    let response = next.run(request).await;
    // Streams have no exact size and are not counted here. They have their own limits.
    let Some(bytes) = response.body().size_hint().exact().filter(|bytes| *bytes > SMALL_BYTES) else {
        return response;
    };
    match shared.reserve_answer(usize::try_from(bytes).unwrap_or(usize::MAX)) {
        Some(memory) => response.map(|body| Body::new(GuardedBody::new(body, memory).in_parts())),
        // After an error, a client would believe that its batches have had no effect.
        None => match response.extensions().get() {
            Some(Admitted(link)) => envelope::accepted(link.clone(), None),
            None => ApiError::from(ErrorKind::Busy).into_response(),
        },
    }
}

/// A body with a guard that is dropped once the body has been sent.
pub(crate) struct GuardedBody<T> {
    body: Body,
    /// The maximum number of bytes in one frame.
    part_bytes: usize,
    /// The unsent remainder of the most recent frame read from `body`.
    rest: Bytes,
    _until_then: T,
}

impl<T> GuardedBody<T> {
    /// Wraps `body`. The guard passed as `until_then` stays alive until the body is dropped.
    pub(crate) fn new(body: Body, until_then: T) -> Self {
        Self { body, part_bytes: usize::MAX, rest: Bytes::new(), _until_then: until_then }
    }

    /// Sends the content in small parts, at the pace at which the client reads. Otherwise the whole content would move
    /// into the connection's buffer at once, and the guard would be dropped while the content was still in memory.
    fn in_parts(self) -> Self {
        Self { part_bytes: PART_BYTES, ..self }
    }
}

impl<T: Unpin> HttpBody for GuardedBody<T> {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        if self.rest.is_empty() {
            match ready!(Pin::new(&mut self.body).poll_frame(context)) {
                Some(Ok(frame)) => match frame.into_data() {
                    Ok(content) => self.rest = content,
                    Err(trailers) => return Poll::Ready(Some(Ok(trailers))),
                },
                end => return Poll::Ready(end),
            }
        }
        let part = self.part_bytes.min(self.rest.len());
        Poll::Ready(Some(Ok(Frame::data(self.rest.split_to(part)))))
    }

    fn is_end_stream(&self) -> bool {
        self.rest.is_empty() && self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        let mut hint = self.body.size_hint();
        let rest = self.rest.len() as u64;
        if let Some(upper) = hint.upper() {
            hint.set_upper(upper + rest);
        }
        hint.set_lower(hint.lower() + rest);
        hint
    }
}
