//! The stream on which a node asks a peer for private values, one question at a time, and gets the answers.
//!
//! A link stays up if the stream fails, or if the peer refuses it. Each message is its length
//! in 4 bytes, big-endian, and its content.
//!
//! The stream is `/dgt/private/1`. A question asks for bodies or for a report, and has at most 128 KiB. An answer has
//! at most 5 MiB, and a peer gets 8 MB per second.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::future::BoxFuture;
use ledger_types::topology::NetKey;
use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Duration, Instant, sleep};

use super::budget::Budget;

const QUESTION_BYTES: usize = 128 << 10;
const ANSWER_BYTES: usize = 5 << 20;
/// What one peer may get. A question counts as four times its size, because each row in it is looked up.
const BYTES_PER_SECOND: f64 = 8e6;
const LEAST_BYTES: usize = 16 << 10;
/// How many questions can wait for one peer.
const WAITING: usize = 8;

/// Answers the questions of peers. A question's bytes are exactly what the peer sent.
pub(crate) trait Answerer: Send + Sync + 'static {
    fn answer(self: Arc<Self>, from: NetKey, question: Bytes) -> BoxFuture<'static, Bytes>;
}

pub(super) type Asking = (Bytes, oneshot::Sender<Bytes>);

/// The state of the streams with one peer. It outlives them, so a peer gains nothing by connecting again.
#[derive(Debug)]
pub(super) struct Questions {
    pub(super) queue: Mutex<Option<mpsc::Sender<Asking>>>,
    budget: Mutex<Budget>,
}

impl Questions {
    pub(super) fn new() -> Self {
        Self { queue: Mutex::default(), budget: Mutex::new(Budget::new(BYTES_PER_SECOND, 1.0)) }
    }

    /// Sends this node's questions. There is no time limit: a peer that never answers only holds up its own.
    pub(super) async fn ask_all(&self, mut stream: impl AsyncRead + AsyncWrite + Unpin) -> io::Result<()> {
        let (sender, mut queue) = mpsc::channel(WAITING);
        *self.queue.lock() = Some(sender);
        while let Some((question, answer)) = queue.recv().await {
            if !answer.is_closed() {
                write(&mut stream, &question).await?;
                let _ = answer.send(read(&mut stream, ANSWER_BYTES).await?);
            }
        }
        Ok(())
    }

    pub(super) fn is_crowded(&self) -> bool {
        self.queue.lock().as_ref().is_some_and(|queue| queue.capacity() <= WAITING / 2)
    }

    pub(super) async fn answer_all<F: Future<Output = Bytes>>(
        &self,
        mut stream: impl AsyncRead + AsyncWrite + Unpin,
        answer: impl Fn(Bytes) -> F,
    ) -> io::Result<()> {
        loop {
            let question = read(&mut stream, QUESTION_BYTES).await?;
            // The wait comes before the work, and includes the debt of the last answer.
            let wait = self.spend((4 * question.len()).max(LEAST_BYTES));
            sleep(wait).await;
            let answer = answer(question).await;
            self.spend(answer.len());
            write(&mut stream, &answer).await?;
        }
    }

    fn spend(&self, bytes: usize) -> Duration {
        self.budget.lock().take(bytes as f64, Instant::now())
    }
}

async fn write(stream: &mut (impl AsyncWrite + Unpin), message: &[u8]) -> io::Result<()> {
    stream.write_u32(message.len() as u32).await?;
    stream.write_all(message).await?;
    stream.flush().await
}

/// Memory is allocated as the bytes arrive.
async fn read(stream: &mut (impl AsyncRead + Unpin), limit: usize) -> io::Result<Bytes> {
    let length = stream.read_u32().await?;
    let mut message = Vec::new();
    match length as usize <= limit
        && stream.take(length.into()).read_to_end(&mut message).await? == length as usize
    {
        true => Ok(message.into()),
        false => Err(io::ErrorKind::InvalidData.into()),
    }
}
