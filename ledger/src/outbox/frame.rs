//! What an outbox sends, and its encoding (SPEC 3.18).

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::{Batch, batch_list};

/// The least size of a piece that is not the last of its batch.
pub(super) const LEAST_BYTES: usize = 4 << 10;
/// The largest batch of each class but the last. Batches of the first class are never cut into pieces.
const CLASS_BYTES: [usize; 3] = [8 << 10, 128 << 10, 2 << 20];
pub(super) const CLASSES: usize = CLASS_BYTES.len() + 1;
/// An acknowledgement begins with these bytes and [`ACKNOWLEDGEMENT`].
const NO_ID: [u8; 64] = [0; 64];
const ACKNOWLEDGEMENT: u8 = 5;

/// One batch of each class can be under way, so none waits for one that is far larger.
pub(super) fn class_of(bytes: usize) -> usize {
    CLASS_BYTES.iter().filter(|most| bytes > **most).count()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FrameHead {
    /// The numbers of a sender's frames rise, but may have gaps.
    pub number: u64,
    /// The batches were pending at the sender when it had committed this height.
    pub height: u64,
    /// `None` if the frame has whole batches.
    pub piece: Option<Piece>,
}

/// Where a frame's bytes belong in one batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Piece {
    /// The number of the frame with the first piece.
    pub first: u64,
    pub offset: usize,
    pub total: usize,
}

#[derive(Debug)]
pub struct Frame {
    pub head: FrameHead,
    /// A piece has the one batch that it is of.
    pub batches: Vec<Arc<Batch>>,
    /// The size of the batches, or of the piece.
    pub bytes: usize,
    pub(super) made_ms: u64,
    /// The pieces of a batch share its encoding.
    pub(super) list: Arc<OnceLock<Bytes>>,
}

impl Frame {
    /// The whole batches, also of a piece.
    fn list(&self) -> &Bytes {
        self.list.get_or_init(|| batch_list::encode(self.batches.iter().map(Arc::as_ref)))
    }

    pub fn encode(&self) -> Bytes {
        let mut frame = Encoder::with_capacity(size_of::<FrameHead>() + self.bytes);
        frame.u64(self.head.number).u64(self.head.height).u8(self.head.piece.is_some().into());
        if let Some(Piece { first, offset, total }) = self.head.piece {
            frame.u64(first).u64(offset as u64).u64(total as u64);
        }
        frame.raw(&self.list()[self.head.piece.map_or(0, |piece| piece.offset)..][..self.bytes]);
        frame.finish().into()
    }
}

impl FrameHead {
    /// Splits a frame into its head and its bytes of batches.
    pub fn decode(frame: &Bytes) -> Result<(Self, Bytes), CodecError> {
        let mut input = Decoder::new(frame.clone());
        let (number, height) = (input.u64("number")?, input.u64("height")?);
        match input.u8("piece")? {
            0 => return Ok((Self { number, height, piece: None }, frame.slice(17..))),
            1 => {}
            _ => return input.bad("piece"),
        }
        let size = |number: u64| usize::try_from(number).unwrap_or(usize::MAX);
        let (first, offset, total) =
            (input.u64("first")?, size(input.u64("offset")?), size(input.u64("total")?));
        let body = frame.slice(41..);
        let end = offset.saturating_add(body.len());
        // Tiny pieces would take more memory than their bytes.
        if total > BLOCK_BYTES || end > total || end < total && body.len() < LEAST_BYTES {
            return input.bad("piece");
        }
        Ok((Self { number, height, piece: Some(Piece { first, offset, total }) }, body))
    }
}

/// Says that a frame has arrived, and with it all earlier ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acknowledgement {
    pub number: u64,
    /// By the receiver's clock.
    pub received_ms: u64,
}

impl Acknowledgement {
    pub fn encode(self) -> Bytes {
        let mut frame = Encoder::new();
        frame.raw(&NO_ID).u8(ACKNOWLEDGEMENT).u64(self.number).u64(self.received_ms);
        frame.finish().into()
    }

    /// `None` if the frame is something else.
    pub fn decode(frame: &[u8]) -> Option<Self> {
        let (number, rest) =
            frame.strip_prefix(&NO_ID)?.strip_prefix(&[ACKNOWLEDGEMENT])?.split_first_chunk()?;
        let received_ms = u64::from_be_bytes(rest.try_into().ok()?);
        Some(Self { number: u64::from_be_bytes(*number), received_ms })
    }
}
