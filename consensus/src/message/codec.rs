//! The encoding of messages: a version byte, a tag byte, then the fields. Every message has exactly one encoding.

use bytes::Bytes;
use ledger_types::certificate::{Certificate, Statement};
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::limits::{BLOCK_BYTES, RECORD_BYTES, REJECTION_MESSAGE_BYTES};
use ledger_types::{BlockHeader, BlockId, Hash, Signature, ValidatorId};

use super::{
    AnswerStanding, BlockRange, Entries, Frame, GuardAnswer, GuardRequest, Heartbeat, INVENTORY_BYTES,
    Message, Propose, RUN_BODIES, RUN_HEADERS, Request, RunRequest, Vote, Wanted,
};
use crate::certificates::NULLIFICATIONS_PER_PROPOSAL;
use crate::guard::Incarnation;

/// The first byte of a frame in epoch 0, and of an unframed message.
const MESSAGE_VERSION: u8 = 1;
/// The first byte of a frame in any epoch after the first. The epoch number follows this byte.
const EPOCH_VERSION: u8 = 2;
/// The size of the longest possible message: a PROPOSE with nine certificates of 4096 signers each. A RUN is shorter:
/// it has more headers, but only one certificate.
pub const MESSAGE_BYTES: usize = BLOCK_BYTES + 9 * 64 * (64 * 72 + 10) + 4096;

/// The maximum size of a reference to one entry, without its record. A reference to a rejection is the largest, because
/// it contains two ids and a message.
const ENTRY_REF_BYTES: usize = 2 * 64 + REJECTION_MESSAGE_BYTES + 16;

const PROPOSE: u8 = 1;
const VOTE: u8 = 2;
const CERTIFICATE: u8 = 3;
const REQUEST: u8 = 4;
const ENTRIES: u8 = 5;
const RUN: u8 = 6;
const HEARTBEAT: u8 = 7;
const GUARD_REQUEST: u8 = 8;
const GUARD_ANSWER: u8 = 9;
const SECTION: u8 = 10;
const RELAY: u8 = 11;
const ASK: u8 = 12;
const LOCKED: u8 = 13;
const FETCH: u8 = 14;

impl Message {
    pub fn encode(&self) -> Vec<u8> {
        self.encode_frame(0)
    }

    /// Encodes the message as the [`Frame`] of a sender that is in `epoch`.
    pub fn encode_frame(&self, epoch: u64) -> Vec<u8> {
        let mut writer = Encoder::new();
        match epoch {
            0 => writer.u8(MESSAGE_VERSION),
            _ => writer.u8(EPOCH_VERSION).u64(epoch),
        };
        match self {
            Self::Propose(propose) => propose.encode(writer.u8(PROPOSE)),
            Self::Vote(vote) => vote.encode(writer.u8(VOTE)),
            Self::Certificate(certificate) => certificate.encode(writer.u8(CERTIFICATE)),
            Self::Request(request) => request.encode(writer.u8(REQUEST)),
            Self::Entries(entries) => entries.encode(writer.u8(ENTRIES)),
            Self::Run(run) => run.encode(writer.u8(RUN)),
            Self::Heartbeat(heartbeat) => heartbeat.encode(writer.u8(HEARTBEAT)),
            Self::GuardRequest(request) => request.encode(writer.u8(GUARD_REQUEST)),
            Self::GuardAnswer(answer) => answer.encode(writer.u8(GUARD_ANSWER)),
            Self::Section(section) => section.encode(writer.u8(SECTION)),
            Self::Relay(propose) => propose.encode(writer.u8(RELAY)),
            Self::Ask { number } => _ = writer.u8(ASK).u64(*number),
            Self::Locked { number, view } => _ = writer.u8(LOCKED).u64(*number).u64(*view),
            Self::Fetch(request) => request.encode(writer.u8(FETCH)),
        }
        writer.finish()
    }

    /// Decodes a message. Callers should refuse frames longer than [`MESSAGE_BYTES`] without reading them.
    ///
    /// # Errors
    /// Fails unless the bytes are exactly the encoding of one message.
    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        if reader.u8("message version")? != MESSAGE_VERSION {
            return reader.bad("message version");
        }
        Self::decode_rest(reader)
    }

    fn decode_rest(mut reader: Decoder) -> Result<Self, CodecError> {
        let message = match reader.u8("message tag")? {
            PROPOSE => Self::Propose(Box::new(Propose::decode(&mut reader)?)),
            VOTE => Self::Vote(Vote::decode(&mut reader)?),
            CERTIFICATE => Self::Certificate(Certificate::decode(&mut reader)?),
            REQUEST => Self::Request(Request::decode(&mut reader)?),
            ENTRIES => Self::Entries(Entries::decode(&mut reader)?),
            RUN => Self::Run(Box::new(BlockRange::decode(&mut reader)?)),
            HEARTBEAT => Self::Heartbeat(Heartbeat::decode(&mut reader)?),
            GUARD_REQUEST => Self::GuardRequest(GuardRequest::decode(&mut reader)?),
            GUARD_ANSWER => Self::GuardAnswer(Box::new(GuardAnswer::decode(&mut reader)?)),
            SECTION => Self::Section(Certificate::decode(&mut reader)?),
            RELAY => Self::Relay(Box::new(Propose::decode(&mut reader)?)),
            ASK => Self::Ask { number: reader.u64("number")? },
            LOCKED => Self::Locked { number: reader.u64("number")?, view: reader.u64("view")? },
            FETCH => Self::Fetch(RunRequest::decode(&mut reader)?),
            _ => return reader.bad("message tag"),
        };
        reader.finish()?;
        Ok(message)
    }
}

impl Frame {
    /// Reads what [`Message::encode_frame`] writes.
    pub fn decode(bytes: Bytes) -> Result<Self, CodecError> {
        let mut reader = Decoder::new(bytes);
        let epoch = match reader.u8("message version")? {
            MESSAGE_VERSION => 0,
            EPOCH_VERSION => match reader.u64("epoch")? {
                0 => return reader.bad("epoch"),
                epoch => epoch,
            },
            _ => return reader.bad("message version"),
        };
        Ok(Self { epoch, message: Message::decode_rest(reader)? })
    }
}

impl Propose {
    pub(crate) fn encode(&self, writer: &mut Encoder) {
        writer.bytes(&self.header.encode()).bytes(&self.refs);
        encode_optional(self.parent.as_ref(), writer, Certificate::encode);
        let count = u8::try_from(self.nullifications.len())
            .expect("invariant: a message has at most 8 nullifications");
        writer.u8(count);
        for certificate in &self.nullifications {
            certificate.encode(writer);
        }
        writer.raw(&self.signature.0);
    }

    pub(crate) fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let header = BlockHeader::decode(reader.bytes("header")?)?;
        let refs = reader.bytes("refs")?;
        if refs.len() > longest_refs(header.entry_count) {
            return reader.bad("length of refs");
        }
        let parent = optional(reader, "parent certificate flag", Certificate::decode)?;
        let count = usize::from(reader.u8("nullification count")?);
        if count > NULLIFICATIONS_PER_PROPOSAL {
            return reader.bad("nullification count");
        }
        let nullifications =
            (0..count).map(|_| Certificate::decode(reader)).collect::<Result<Vec<_>, CodecError>>()?;
        Ok(Self { header, refs, parent, nullifications, signature: signature(reader)? })
    }
}

/// The maximum length of `refs` for a block with `entry_count` entries.
fn longest_refs(entry_count: u32) -> usize {
    let entries = usize::try_from(entry_count).unwrap_or(usize::MAX);
    let records = if entries == 0 { 0 } else { RECORD_BYTES };
    entries.saturating_mul(ENTRY_REF_BYTES).saturating_add(records).min(BLOCK_BYTES)
}

impl Vote {
    pub(crate) fn encode(&self, writer: &mut Encoder) {
        encode_validator(self.signer, writer);
        self.statement.encode(writer);
        writer.raw(&self.signature.0);
    }

    pub(crate) fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            signer: validator(reader)?,
            statement: Statement::decode(reader)?,
            signature: signature(reader)?,
        })
    }
}

impl Request {
    fn encode(&self, writer: &mut Encoder) {
        encode_validator(self.signer, writer);
        self.wanted.encode(writer);
        writer.raw(&self.signature.0);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            signer: validator(reader)?,
            wanted: Wanted::decode(reader)?,
            signature: signature(reader)?,
        })
    }
}

impl Wanted {
    pub(super) fn encode(&self, writer: &mut Encoder) {
        match self {
            Self::Proposal { block } => writer.u8(1).raw(&block.0),
            Self::Range { from_view, to_view } => writer.u8(2).u64(*from_view).u64(*to_view),
            Self::Entries { block, indices } => {
                let count =
                    u32::try_from(indices.len()).expect("invariant: a block's entry count fits in u32");
                writer.u8(3).raw(&block.0).u32(count);
                indices.iter().fold(writer, |writer, index| writer.u32(*index))
            }
            Self::Blocks { from_height } => writer.u8(4).u64(*from_height),
        };
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        match reader.u8("wanted tag")? {
            1 => Ok(Self::Proposal { block: BlockId(reader.array("block")?) }),
            2 => {
                let from_view = reader.u64("from view")?;
                let to_view = reader.u64("to view")?;
                if from_view > to_view { reader.bad("range") } else { Ok(Self::Range { from_view, to_view }) }
            }
            3 => {
                let block = BlockId(reader.array("block")?);
                let mut indices = Vec::new();
                // Do not preallocate: the count is untrusted until that many indices have been read.
                for _ in 0..reader.u32("index count")? {
                    let index = reader.u32("index")?;
                    if indices.last().is_some_and(|last| index <= *last) {
                        return reader.bad("index order");
                    }
                    indices.push(index);
                }
                if indices.is_empty() {
                    reader.bad("index count")
                } else {
                    Ok(Self::Entries { block, indices })
                }
            }
            4 => Ok(Self::Blocks { from_height: reader.u64("from height")? }),
            _ => reader.bad("wanted tag"),
        }
    }
}

impl RunRequest {
    fn encode(&self, writer: &mut Encoder) {
        let count = u16::try_from(self.count).expect("invariant: a run has at most 64 bodies");
        writer.u64(self.from_height).u16(count).bytes(&self.inventory);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let from_height = reader.u64("height")?;
        let count = usize::from(reader.u16("count of bodies")?);
        if !(1..=RUN_BODIES).contains(&count) {
            return reader.bad("count of bodies");
        }
        let inventory = reader.bytes("inventory")?;
        if inventory.len() > INVENTORY_BYTES {
            return reader.bad("inventory");
        }
        Ok(Self { from_height, count, inventory })
    }
}

impl Entries {
    fn encode(&self, writer: &mut Encoder) {
        writer.raw(&self.block.0).bytes(&self.entries);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let block = BlockId(reader.array("block")?);
        let entries = reader.bytes("entries")?;
        if entries.len() > BLOCK_BYTES {
            reader.bad("length of entries")
        } else {
            Ok(Self { block, entries })
        }
    }
}

impl BlockRange {
    fn encode(&self, writer: &mut Encoder) {
        let count = |count: usize| u16::try_from(count).expect("invariant: each list has at most 1024 items");
        writer.u16(count(self.headers.len()));
        for header in &self.headers {
            writer.bytes(&header.encode());
        }
        writer.u16(count(self.bodies.len()));
        for body in &self.bodies {
            writer.bytes(body);
        }
        encode_optional(self.certificate.as_ref(), writer, Certificate::encode);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        let count = usize::from(reader.u16("header count")?);
        if !(1..=RUN_HEADERS).contains(&count) {
            return reader.bad("header count");
        }
        let mut headers = Vec::new();
        for _ in 0..count {
            headers.push(BlockHeader::decode(reader.bytes("header")?)?);
        }
        let count = usize::from(reader.u16("body count")?);
        if !(1..=RUN_BODIES.min(headers.len())).contains(&count) {
            return reader.bad("body count");
        }
        let bodies = (0..count).map(|_| reader.bytes("body")).collect::<Result<Vec<_>, CodecError>>()?;
        Ok(Self { headers, bodies, certificate: optional(reader, "finalization flag", Certificate::decode)? })
    }
}

impl Heartbeat {
    /// Encodes the signed fields.
    pub(super) fn encode_fields(&self, writer: &mut Encoder) {
        writer.u64(self.view).u64(self.final_view).u64(self.final_height).u64(self.wall_ms);
    }

    fn encode(&self, writer: &mut Encoder) {
        encode_validator(self.signer, writer);
        self.encode_fields(writer);
        writer.raw(&self.signature.0);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            signer: validator(reader)?,
            view: reader.u64("view")?,
            final_view: reader.u64("final view")?,
            final_height: reader.u64("final height")?,
            wall_ms: reader.u64("wall time")?,
            signature: signature(reader)?,
        })
    }
}

impl Incarnation {
    pub(crate) fn encode(&self, writer: &mut Encoder) {
        writer.u64(self.counter).raw(&self.nonce);
    }

    pub(crate) fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self { counter: reader.u64("incarnation")?, nonce: reader.array("incarnation nonce")? })
    }
}

impl GuardRequest {
    /// Encodes the signed fields.
    pub(super) fn encode_fields(&self, writer: &mut Encoder) {
        encode_validator(self.signer, writer);
        encode_optional(self.previous.as_ref(), writer, Incarnation::encode);
        self.current.encode(writer);
        writer.u64(self.asked_ms);
    }

    fn encode(&self, writer: &mut Encoder) {
        self.encode_fields(writer);
        writer.raw(&self.signature.0);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            signer: validator(reader)?,
            previous: optional(reader, "incarnation flag", Incarnation::decode)?,
            current: Incarnation::decode(reader)?,
            asked_ms: reader.u64("request time")?,
            signature: signature(reader)?,
        })
    }
}

impl GuardAnswer {
    /// Encodes the signed fields.
    pub(super) fn encode_fields(&self, writer: &mut Encoder) {
        encode_validator(self.signer, writer);
        encode_validator(self.asker, writer);
        writer.raw(&self.question.0).u8(self.standing as u8).u64(self.mark);
    }

    fn encode(&self, writer: &mut Encoder) {
        self.encode_fields(writer);
        encode_optional(self.proof.as_ref(), writer, Certificate::encode);
        encode_optional(self.seen_request.as_ref(), writer, GuardRequest::encode);
        encode_optional(self.seen_vote.as_ref(), writer, Vote::encode);
        writer.raw(&self.signature.0);
    }

    fn decode(reader: &mut Decoder) -> Result<Self, CodecError> {
        Ok(Self {
            signer: validator(reader)?,
            asker: validator(reader)?,
            question: Hash(reader.array("question")?),
            standing: match reader.u8("standing")? {
                1 => AnswerStanding::Asking,
                2 => AnswerStanding::Guarded,
                3 => AnswerStanding::Voting,
                _ => return reader.bad("standing"),
            },
            mark: reader.u64("mark")?,
            proof: optional(reader, "proof flag", Certificate::decode)?,
            seen_request: optional(reader, "request flag", GuardRequest::decode)?,
            seen_vote: optional(reader, "vote flag", Vote::decode)?,
            signature: signature(reader)?,
        })
    }
}

fn encode_optional<T>(value: Option<&T>, writer: &mut Encoder, encode: impl FnOnce(&T, &mut Encoder)) {
    writer.u8(u8::from(value.is_some()));
    if let Some(value) = value {
        encode(value, writer);
    }
}

fn optional<T>(
    reader: &mut Decoder,
    flag: &'static str,
    decode: impl FnOnce(&mut Decoder) -> Result<T, CodecError>,
) -> Result<Option<T>, CodecError> {
    match reader.u8(flag)? {
        0 => Ok(None),
        1 => decode(reader).map(Some),
        _ => reader.bad(flag),
    }
}

fn encode_validator(id: ValidatorId, writer: &mut Encoder) {
    writer.u16(id.cluster).u16(id.node);
}

fn validator(reader: &mut Decoder) -> Result<ValidatorId, CodecError> {
    Ok(ValidatorId { cluster: reader.u16("cluster")?, node: reader.u16("node")? })
}

fn signature(reader: &mut Decoder) -> Result<Signature, CodecError> {
    Ok(Signature(reader.array("signature")?))
}
