//! The tasks that read and write the streams of a link.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt as _;
use ledger_types::ValidatorId;
use ledger_types::topology::NetKey;
use libp2p::swarm::{ConnectionId, Stream};
use tokio::io::AsyncReadExt as _;
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, timeout};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _};

use super::claims::{Claims, ProcessId};
use super::frames::{FrameReader, SILENCE, StreamError, send_all};
use super::hello::{self, Answer};
use super::links::Links;
use super::streams::StreamKind;
use super::vitals;
use crate::outdated::Outdated;

/// Receives frames from peers. If `take` stalls, it holds up only frames of the same kind from the same peer.
pub(crate) trait Inbox: Send + Sync + 'static {
    /// Handles a frame. The frame's bytes are exactly what the peer sent. Frames of one kind arrive in order, one at a
    /// time.
    ///
    /// # Errors
    /// If the frame violates the protocol. The link is then dropped.
    fn take(
        &self,
        from: NetKey,
        way: StreamKind,
        frame: Bytes,
    ) -> impl Future<Output = Result<(), String>> + Send;

    /// Reports that the peers in `by` are connected to another process that uses this node's keys. There are too many
    /// of these peers for all of them to be faulty, so the report is true and this process must stop.
    fn displaced(&self, by: &[ValidatorId]);
}

/// State shared by all links of a node.
pub(super) struct LinkContext<I> {
    pub(super) links: Links,
    pub(super) inbox: I,
    pub(super) process: ProcessId,
    pub(super) claims: Claims,
    pub(super) tell: mpsc::Sender<News>,
}

/// Identifies a stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct StreamId {
    pub(super) peer: NetKey,
    pub(super) connection: ConnectionId,
    pub(super) way: StreamKind,
}

/// Events for the connection manager.
#[derive(Debug)]
pub(super) enum News {
    /// On this connection, this node has accepted the peer's process identifier.
    Heard { peer: NetKey, connection: ConnectionId },
    /// The peer accepts this node's messages.
    Up { peer: NetKey },
    /// The peer is already linked to another process that uses this node's key.
    Busy { peer: NetKey, connection: ConnectionId },
    /// The process on this connection is older than the previous release.
    Outdated { connection: ConnectionId, outdated: Outdated },
    /// A stream has ended, which makes its connection unusable.
    Ended { peer: NetKey, connection: ConnectionId, error: StreamError },
}

impl<I> LinkContext<I> {
    async fn ended(&self, place: StreamId, error: StreamError) {
        let StreamId { peer, connection, .. } = place;
        let _ = self.tell.send(News::Ended { peer, connection, error }).await;
    }
}

/// Runs the task of a stream. If data from the peer causes a panic, only the link is closed and the node keeps running.
pub(super) async fn guard<I>(shared: Arc<LinkContext<I>>, place: StreamId, work: impl Future<Output = ()>) {
    if AssertUnwindSafe(work).catch_unwind().await.is_err() {
        shared
            .ended(place, StreamError::Junk("this node panicked while handling the peer's data".to_owned()))
            .await;
    }
}

/// Reads the frames that a peer sends on one stream and passes them to the inbox.
pub(super) async fn read<I: Inbox>(
    shared: Arc<LinkContext<I>>,
    place: StreamId,
    stream: Stream,
    welcomed: watch::Sender<bool>,
) {
    let mut stream = stream.compat();
    let error = match admit(&shared, place, &mut stream, &welcomed).await {
        Ok(true) => read_frames(&shared, place, stream).await,
        Ok(false) => return,
        Err(error) => error,
    };
    shared.ended(place, error).await;
}

/// Decides whether to accept the peer's process, and returns `true` if it is accepted. The process identifies itself on
/// the consensus stream; the other streams wait for the outcome.
async fn admit<I>(
    shared: &LinkContext<I>,
    place: StreamId,
    stream: &mut Compat<Stream>,
    welcomed: &watch::Sender<bool>,
) -> Result<bool, StreamError> {
    let silent = |_| StreamError::Silent;
    if place.way != StreamKind::Consensus {
        let mut welcome = welcomed.subscribe();
        let is_welcome = welcome.wait_for(|is_welcome| *is_welcome);
        return Ok(timeout(SILENCE, is_welcome).await.map_err(silent)?.is_ok());
    }
    let process = hello::hear(stream).await?;
    if let Some(outdated) = shared.links.peer(&place.peer).and_then(|end| end.introduce(process)) {
        let _ = shared.tell.send(News::Outdated { connection: place.connection, outdated }).await;
        // Keep the stream open, so that the manager learns the cause before the peer can hang up.
        let _ = timeout(SILENCE, stream.read_u8()).await;
        return Ok(false);
    }
    let is_welcome = shared.claims.claim(place.peer, process, place.connection, Instant::now());
    hello::answer(stream, if is_welcome { Answer::Welcome } else { Answer::Busy }).await?;
    welcomed.send_replace(is_welcome);
    if is_welcome {
        let StreamId { peer, connection, .. } = place;
        let _ = shared.tell.send(News::Heard { peer, connection }).await;
    }
    if !is_welcome {
        tracing::warn!(peer = %shared.links.name(&place.peer), "two processes use this peer's key: refused the \
             connection of the second process");
        // Wait until the peer has read the answer and closed the connection.
        let _ = timeout(SILENCE, stream.read_u8()).await;
    }
    Ok(is_welcome)
}

async fn read_frames<I: Inbox>(
    shared: &LinkContext<I>,
    place: StreamId,
    stream: Compat<Stream>,
) -> StreamError {
    let StreamId { peer, connection, way } = place;
    let Some(end) = shared.links.peer(&peer) else { return StreamError::Silent };
    let track = end.track(way);
    let mut frames = FrameReader::new(stream, way, &track.meter);
    match way {
        StreamKind::Consensus => frames.others = end.tracks().map(|track| &track.last_piece).into(),
        _ => frames.progress = Some(&track.last_piece),
    }
    loop {
        let frame = match frames.next(|| shared.claims.heard(peer, Instant::now())).await {
            Ok(frame) => frame,
            Err(error) => return error,
        };
        if !shared.claims.holds(peer, connection) {
            return StreamError::Silent;
        }
        track.received.add(frame.len());
        if let Err(reason) = shared.inbox.take(peer, way, frame).await {
            return StreamError::Junk(reason);
        }
    }
}

/// Writes the frames of a lane to a stream.
pub(super) async fn write<I: Inbox>(shared: Arc<LinkContext<I>>, place: StreamId, stream: Stream) {
    let StreamId { peer, connection, way } = place;
    let mut stream = stream.compat();
    let Some(end) = shared.links.peer(&peer) else { return };
    if way == StreamKind::Consensus {
        end.until_not_refused().await;
        match hello::ask(&mut stream, shared.process).await {
            Ok(Answer::Welcome) => {
                end.set_up();
                let _ = shared.tell.send(News::Up { peer }).await;
            }
            Ok(Answer::Busy) => {
                let _ = shared.tell.send(News::Busy { peer, connection }).await;
                return;
            }
            Err(error) => return shared.ended(place, error).await,
        }
    }
    if way == StreamKind::Outbox {
        end.set_outbox_open();
    }
    let track = end.track(way);
    let error = send_all(&track.lane, &track.sent, way, stream).await;
    shared.ended(place, error).await;
}

/// Keeps the vitals that a peer reports, once its process is accepted, unless they show an outdated version.
pub(super) async fn read_vitals<I>(
    shared: Arc<LinkContext<I>>,
    peer: NetKey,
    connection: ConnectionId,
    stream: Stream,
    mut welcome: watch::Receiver<bool>,
) {
    if welcome.wait_for(|is_welcome| *is_welcome).await.is_err() {
        return;
    }
    let Some(end) = shared.links.peer(&peer) else { return };
    if let Some(outdated) = vitals::hear(stream.compat(), |vitals, space| end.set_vitals(vitals, space)).await
    {
        let _ = shared.tell.send(News::Outdated { connection, outdated }).await;
    }
}

pub(super) async fn write_vitals(links: Links, stream: Stream) {
    if let Err(error) = vitals::tell(stream.compat(), links.own_vitals.subscribe()).await {
        tracing::debug!(%error, "the stream of vitals ended");
    }
}

/// Answers a peer's questions, once its process is accepted.
pub(super) async fn answer_questions(
    links: Links,
    peer: NetKey,
    stream: Stream,
    mut welcome: watch::Receiver<bool>,
) {
    let is_welcome = welcome.wait_for(|is_welcome| *is_welcome).await.is_ok();
    if let Some(end) = links.peer(&peer).filter(|_| is_welcome)
        && let Err(error) = end.questions.answer_all(stream.compat(), |it| links.answer(peer, it)).await
    {
        tracing::debug!(%error, "the stream of a peer's questions ended");
    }
}

pub(super) async fn ask_questions(links: Links, peer: NetKey, stream: Stream) {
    if let Some(end) = links.peer(&peer)
        && let Err(error) = end.questions.ask_all(stream.compat()).await
    {
        tracing::debug!(%error, "the stream of questions ended");
    }
}
