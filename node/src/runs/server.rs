//! The thread that prepares the responses to `GET /runs/{height}`.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context as _, Result};
use api::{Claimant, PreparedRun, RunError, RunSource, Turn, Turns};
use bytes::Bytes;
use consensus::Message;
use ledger::Ledger;
use ledger_types::codec::Encoder;
use ledger_types::limits::BLOCK_BYTES;
use tokio::sync::{mpsc, oneshot};
use tokio::time::timeout;

use super::format::{EncodedRun, RECEIPTS_BYTES};
use super::range;
use crate::thread::Joined;

/// The thread's `nice` increment. At this priority, the thread gets about a tenth of a busy CPU core.
const NICENESS: i32 = 10;
/// How long a request may wait for room in the queue. Requests come in bursts, because each new block wakes all
/// followers at once.
const TURN: Duration = Duration::from_secs(2);
/// One request is in progress, and one is queued.
const SLOTS: usize = 2;

struct RunRequest {
    from_height: u64,
    answer: oneshot::Sender<Result<Option<Bytes>, RunError>>,
    turn: Turn,
}

/// Prepares runs at low priority, so that followers cannot slow down voting. Clients take turns.
pub(crate) struct RunServer {
    turns: Turns,
    // Must be dropped before `_thread`: closing the channel ends the thread.
    requests: mpsc::Sender<RunRequest>,
    _thread: Joined,
}

impl RunServer {
    pub(crate) fn start(ledger: Arc<Ledger>, on_panic: impl FnOnce(String) + Send + 'static) -> Result<Self> {
        let (requests, mut queue) = mpsc::channel(SLOTS);
        let serve = move || {
            crate::thread::lower_priority(NICENESS);
            while let Some(RunRequest { from_height, answer, turn: _turn }) = queue.blocking_recv() {
                // The client may have disconnected.
                let _ = answer.send(prepare(&ledger, from_height));
            }
        };
        let thread = Joined::spawn("runs", on_panic, serve).context("starting a thread")?;
        Ok(Self { turns: Turns::new(SLOTS), requests, _thread: thread })
    }
}

impl RunSource for RunServer {
    fn run(&self, from_height: u64) -> PreparedRun<'_> {
        Box::pin(async move {
            let (answer, answered) = oneshot::channel();
            let turn =
                timeout(TURN, self.turns.take(Claimant::current())).await.map_err(|_| RunError::Busy)?;
            self.requests.try_send(RunRequest { from_height, answer, turn }).map_err(|_| RunError::Busy)?;
            answered.await.map_err(|_| RunError::Busy)?
        })
    }
}

/// Encodes the run that this node would send to a validator, and adds the receipts for each block body. If the receipts
/// are large, fewer bodies are included.
pub(super) fn prepare(ledger: &Ledger, from_height: u64) -> Result<Option<Bytes>, RunError> {
    let Some(mut range) = range::read(ledger, from_height)? else { return Ok(None) };
    let mut receipts = Vec::new();
    for (index, header) in range.headers.iter().enumerate().take(range.bodies.len()) {
        let room = if index == 0 { RECEIPTS_BYTES } else { BLOCK_BYTES.saturating_sub(receipts.len()) };
        let mut of_block = Encoder::new();
        of_block.u32(header.receipt_count);
        let read = ledger.reader().for_each_receipt(header.height, |receipt| {
            if of_block.bytes(receipt).as_bytes().len() <= room { Ok(()) } else { Err(RunError::TooLarge) }
        });
        match read {
            Ok(()) => receipts.extend(of_block.finish()),
            Err(RunError::TooLarge) if index > 0 => {
                range.bodies.truncate(index);
                break;
            }
            Err(error) => return Err(error),
        }
    }
    let run =
        EncodedRun { message: Message::Run(Box::new(range)).encode().into(), receipts: receipts.into() };
    let mut bytes = Vec::with_capacity(run.len());
    run.write(&mut bytes).map_err(|_| RunError::TooLarge)?;
    Ok(Some(bytes.into()))
}
