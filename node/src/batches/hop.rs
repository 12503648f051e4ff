//! What a frame of batches says beside its list: its way through a carrier (SPEC 3.17), and the stamps and notes of bulk
//! (SPEC 3.18).
//!
//! The list has the batches as they are stored, one after the other and without a protobuf `BatchList`, so nothing has
//! to be encoded again. Clients and nodes therefore use different formats for the same list.

use bytes::Bytes;
use ledger::pool::{BulkRelease, BulkSender, Stamp};
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::topology::NetKey;

/// A list begins with a batch's id, and no signature is zero.
const NO_ID: [u8; 64] = [0; 64];
const ACKNOWLEDGEMENT: u8 = 3;
const RELEASE: u8 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Hop {
    /// The receiver passes the batches on to its cluster.
    ToCarrier = 1,
    /// The sender has not verified the signatures.
    FromCarrier = 2,
}

impl Hop {
    pub(super) fn mark(self, list: &[u8]) -> Bytes {
        [&NO_ID[..], &[self as u8], list].concat().into()
    }

    /// Splits a frame into its mark, if it has one, and the list.
    pub(super) fn read(frame: Bytes) -> (Option<Self>, Bytes) {
        let hop = match frame.strip_prefix(&NO_ID) {
            Some([1, ..]) => Self::ToCarrier,
            Some([2, ..]) => Self::FromCarrier,
            _ => return (None, frame),
        };
        (Some(hop), frame.slice(NO_ID.len() + 1..))
    }
}

/// Where a frame's sender is, in a network of several clusters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Side {
    /// In this node's cluster, so it may be a carrier.
    Near,
    /// In another cluster, so it may need a carrier.
    Far,
}

/// A frame on the stream for bulk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Parcel {
    pub(super) hop: Option<Hop>,
    /// The stamp of the first batch, as the node that writes the frame knows it.
    pub(super) first: Stamp,
    pub(super) list: Bytes,
}

impl Parcel {
    pub(super) fn encode(&self) -> Bytes {
        let mut frame = Encoder::new();
        write_stamp(frame.u8(self.hop.map_or(0, |hop| hop as u8)), self.first).raw(&self.list);
        frame.finish().into()
    }

    pub(super) fn decode(frame: &Bytes) -> Result<Self, CodecError> {
        let mut input = Decoder::new(frame.clone());
        let hop = match input.u8("hop")? {
            0 => None,
            1 => Some(Hop::ToCarrier),
            2 => Some(Hop::FromCarrier),
            _ => return input.bad("hop"),
        };
        let first = read_stamp(&mut input)?;
        // Only a carrier sends what is not its own.
        if (first.sender == BulkSender::Own) == (hop == Some(Hop::FromCarrier)) {
            return input.bad("sender");
        }
        let head_bytes = Self { hop, first, list: Bytes::new() }.encode().len();
        Ok(Self { hop, first, list: frame.slice(head_bytes..) })
    }
}

/// A frame about bulk. It travels with the small batches, so it does not wait behind the bulk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum BulkNote {
    /// The parcel that ends with this stamp has been dealt with. The stamp is as the note's receiver knows it.
    Acknowledgement { last: Stamp, has_all: bool },
    /// About the own bulk of the node that writes the note.
    Release(BulkRelease),
}

impl BulkNote {
    pub(super) fn encode(self) -> Bytes {
        let mut frame = Encoder::new();
        frame.raw(&NO_ID);
        match self {
            Self::Acknowledgement { last, has_all } => {
                write_stamp(frame.u8(ACKNOWLEDGEMENT), last).u8(has_all.into())
            }
            Self::Release(BulkRelease { last, is_spread }) => {
                frame.u8(RELEASE).u64(last).u8(is_spread.into())
            }
        };
        frame.finish().into()
    }

    /// `None` if the frame is no note.
    pub(super) fn decode(frame: &Bytes) -> Result<Option<Self>, CodecError> {
        let Some(&[tag @ (ACKNOWLEDGEMENT | RELEASE), ..]) = frame.strip_prefix(&NO_ID) else {
            return Ok(None);
        };
        let mut input = Decoder::new(frame.slice(NO_ID.len() + 1..));
        let note = match tag {
            ACKNOWLEDGEMENT => {
                Self::Acknowledgement { last: read_stamp(&mut input)?, has_all: flag(&mut input, "whole")? }
            }
            _ => Self::Release(BulkRelease {
                last: input.u64("number")?,
                is_spread: flag(&mut input, "spread")?,
            }),
        };
        input.finish().map(|()| Some(note))
    }
}

fn write_stamp(frame: &mut Encoder, Stamp { sender, number }: Stamp) -> &mut Encoder {
    match sender {
        BulkSender::Own => frame.u8(0).u64(number),
        BulkSender::Peer(key) => frame.u8(1).raw(&key.0).u64(number),
    }
}

fn flag(input: &mut Decoder, what: &'static str) -> Result<bool, CodecError> {
    match input.u8(what)? {
        byte @ (0 | 1) => Ok(byte == 1),
        _ => input.bad(what),
    }
}

fn read_stamp(input: &mut Decoder) -> Result<Stamp, CodecError> {
    let sender = match flag(input, "sender")? {
        false => BulkSender::Own,
        true => BulkSender::Peer(NetKey(input.array("sender")?)),
    };
    Ok(Stamp { sender, number: input.u64("number")? })
}
