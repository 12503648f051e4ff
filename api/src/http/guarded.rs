//! A response's body that holds on to something until it has been sent.

use std::pin::Pin;
use std::task::{Context, Poll, ready};

use axum::body::{Body, HttpBody};
use bytes::Bytes;
use http_body::{Frame, SizeHint};

/// How much of a large response is passed to the connection at a time.
const PART_BYTES: usize = 64 * 1024;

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
    pub(crate) fn in_parts(self) -> Self {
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
