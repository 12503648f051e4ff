//! The records of the vote store: their keys and values (SPEC 3.9).
//!
//! Keys begin with a tag byte. Tag 0x00 is reserved for the code that manages the store's file. Records with a tag
//! below 0x20 are *live*: there are few of them, and all are read at every start. Records with a tag of 0x20 or higher
//! form the *archive*, which grows with the chain and is never needed to resume after a restart.

use bytes::Bytes;
use ledger_types::certificate::{Certificate, VoteKind};
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{BlockId, ValidatorId};

use crate::evidence::Evidence;
use crate::guard::Incarnation;
use crate::message::{Propose, Vote};

/// The lowest tag that an archive record can have. [`crate::Core::restore`] needs only the records with lower tags.
pub const ARCHIVE_TAG: u8 = 0x20;

const PROPOSED: u8 = 0x01;
/// The base tag for votes. A vote's tag is this value plus its `VoteKind`: 0x02 to 0x04.
const VOTED: u8 = 0x01;
const BODY: u8 = 0x05;
const FLOOR: u8 = 0x06;
const INCARNATION: u8 = 0x07;
const GUARD: u8 = 0x08;
const EVIDENCE: u8 = 0x09;
/// The base tag for certificates. A certificate's tag is this value plus its `VoteKind`: 0x11 to 0x13.
const CERTIFICATE: u8 = 0x10;
const FINALIZED_AT: u8 = 0x20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum RecordKey {
    /// The block that this node proposed in a view.
    Proposed {
        epoch: u64,
        view: u64,
    },
    /// This node's vote of the given kind in the given view.
    Voted {
        kind: VoteKind,
        epoch: u64,
        view: u64,
    },
    /// A block that might not yet be durable in the block store.
    Body {
        block: BlockId,
    },
    Floor,
    /// The node's current incarnation.
    Incarnation,
    /// The views in which the rollback guard forbids voting.
    Guard {
        epoch: u64,
    },
    /// Proof that a validator is faulty.
    Evidence {
        epoch: u64,
        offender: ValidatorId,
    },
    Certificate {
        /// The kind of the votes in the certificate.
        kind: VoteKind,
        epoch: u64,
        view: u64,
    },
    /// The finalization for the block at `height`. This record belongs to the archive.
    FinalizedAt {
        height: u64,
    },
}

impl RecordKey {
    /// Encodes the key as the tag followed by the fields.
    pub fn encode(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        match self {
            Self::Proposed { epoch, view } => writer.u8(PROPOSED).u64(*epoch).u64(*view),
            Self::Voted { kind, epoch, view } => writer.u8(VOTED + *kind as u8).u64(*epoch).u64(*view),
            Self::Body { block } => writer.u8(BODY).raw(&block.0),
            Self::Floor => writer.u8(FLOOR),
            Self::Incarnation => writer.u8(INCARNATION),
            Self::Guard { epoch } => writer.u8(GUARD).u64(*epoch),
            Self::Evidence { epoch, offender } => {
                writer.u8(EVIDENCE).u64(*epoch).u16(offender.cluster).u16(offender.node)
            }
            Self::Certificate { kind, epoch, view } => {
                writer.u8(CERTIFICATE + *kind as u8).u64(*epoch).u64(*view)
            }
            Self::FinalizedAt { height } => writer.u8(FINALIZED_AT).u64(*height),
        };
        writer.finish()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Record {
    /// This node proposed `block` in `view`, and will not propose another block in that view.
    Proposed {
        epoch: u64,
        view: u64,
        /// The block's id. The PROPOSE message itself is stored in the block's `Body` record.
        block: BlockId,
    },
    /// A vote that this node signed.
    Voted {
        epoch: u64,
        /// The vote as sent.
        vote: Vote,
    },
    /// A block, together with the PROPOSE message for it.
    Body {
        propose: Box<Propose>,
        /// The encoded block; opaque to the core.
        body: Bytes,
    },
    /// The highest view for which this node has a finalization. The node signs nothing in that view, in lower views or
    /// in earlier epochs.
    Floor { epoch: u64, view: u64 },
    /// The running incarnation. It is written before the node sends anything.
    Incarnation(Incarnation),
    /// This node lost vote history in this epoch.
    Guard {
        epoch: u64,
        /// The node signs nothing in any view up to and including this bound. If the bound is `None`, the node signs
        /// nothing at all until its peers have reported the last view in which it may have voted.
        bound: Option<u64>,
    },
    /// Proof that a validator is faulty. Only the first proof per validator is kept.
    Evidence { epoch: u64, evidence: Evidence },
    /// A certificate that is still needed to resume after a restart.
    Certificate(Certificate),
    /// The finalization of the block at `height`. If that block has none of its own, this is the finalization of its
    /// nearest descendant that has one.
    FinalizedAt { height: u64, certificate: Certificate },
}

impl Record {
    pub fn key(&self) -> RecordKey {
        match self {
            Self::Proposed { epoch, view, .. } => RecordKey::Proposed { epoch: *epoch, view: *view },
            Self::Voted { epoch, vote } => {
                let statement = &vote.statement;
                RecordKey::Voted { kind: statement.kind(), epoch: *epoch, view: statement.view() }
            }
            Self::Body { propose, .. } => RecordKey::Body { block: propose.header.id() },
            Self::Floor { .. } => RecordKey::Floor,
            Self::Incarnation(_) => RecordKey::Incarnation,
            Self::Guard { epoch, .. } => RecordKey::Guard { epoch: *epoch },
            Self::Evidence { epoch, evidence } => {
                RecordKey::Evidence { epoch: *epoch, offender: evidence.offender() }
            }
            Self::Certificate(certificate) => RecordKey::Certificate {
                kind: certificate.certified().kind(),
                epoch: certificate.epoch(),
                view: certificate.view(),
            },
            Self::FinalizedAt { height, .. } => RecordKey::FinalizedAt { height: *height },
        }
    }

    /// The epoch to which the record belongs. The record becomes obsolete when that epoch ends. `None` for records that
    /// outlast epochs.
    pub(crate) fn ends_with(&self) -> Option<u64> {
        match self {
            Self::Proposed { epoch, .. } | Self::Voted { epoch, .. } | Self::Guard { epoch, .. } => {
                Some(*epoch)
            }
            Self::Body { propose, .. } => Some(propose.header.epoch),
            Self::Certificate(certificate) => Some(certificate.epoch()),
            Self::Floor { .. } | Self::Incarnation(_) | Self::Evidence { .. } | Self::FinalizedAt { .. } => {
                None
            }
        }
    }

    pub fn value(&self) -> Vec<u8> {
        let mut writer = Encoder::new();
        match self {
            Self::Proposed { block, .. } => {
                writer.raw(&block.0);
            }
            Self::Voted { vote, .. } => vote.encode(&mut writer),
            Self::Body { propose, body } => {
                propose.encode(&mut writer);
                writer.bytes(body);
            }
            Self::Floor { epoch, view } => {
                writer.u64(*epoch).u64(*view);
            }
            Self::Incarnation(incarnation) => incarnation.encode(&mut writer),
            Self::Guard { bound, .. } => {
                writer.u8(u8::from(bound.is_some())).u64(bound.unwrap_or(0));
            }
            Self::Evidence { evidence, .. } => evidence.encode(&mut writer),
            Self::Certificate(certificate) | Self::FinalizedAt { certificate, .. } => {
                certificate.encode(&mut writer);
            }
        }
        writer.finish()
    }

    /// Decodes a record. The shell has already verified its checksum.
    ///
    /// # Errors
    /// When the key and value are not a valid encoding of a record.
    pub fn decode(key: &[u8], value: Bytes) -> Result<Self, CodecError> {
        let mut keys = Decoder::new(Bytes::copy_from_slice(key));
        let mut values = Decoder::new(value);
        let record = match keys.u8("record tag")? {
            PROPOSED => Self::Proposed {
                epoch: keys.u64("epoch")?,
                view: keys.u64("view")?,
                block: BlockId(values.array("block")?),
            },
            0x02..=0x04 => Self::Voted { epoch: keys.u64("epoch")?, vote: Vote::decode(&mut values)? },
            BODY => {
                let propose = Box::new(Propose::decode(&mut values)?);
                Self::Body { propose, body: values.bytes("body")? }
            }
            FLOOR => Self::Floor { epoch: values.u64("epoch")?, view: values.u64("view")? },
            INCARNATION => Self::Incarnation(Incarnation::decode(&mut values)?),
            GUARD => {
                let epoch = keys.u64("epoch")?;
                let bound = match (values.u8("guard flag")?, values.u64("guard bound")?) {
                    (0, 0) => None,
                    (1, bound) => Some(bound),
                    _ => return values.bad("guard flag"),
                };
                Self::Guard { epoch, bound }
            }
            EVIDENCE => {
                Self::Evidence { epoch: keys.u64("epoch")?, evidence: Evidence::decode(&mut values)? }
            }
            0x11..=0x13 => Self::Certificate(Certificate::decode(&mut values)?),
            FINALIZED_AT => Self::FinalizedAt {
                height: keys.u64("height")?,
                certificate: Certificate::decode(&mut values)?,
            },
            _ => return keys.bad("record tag"),
        };
        values.finish()?;
        // Reject a well-formed value that is stored under the wrong key.
        if record.key().encode() != key {
            return keys.bad("record key");
        }
        Ok(record)
    }
}

/// One change to the vote store.
#[allow(clippy::large_enum_variant, reason = "changes are few and short-lived")]
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Change {
    /// Writes a record, replacing an older one with the same key.
    Put(Record),
    /// Removes a record if it exists.
    Delete(RecordKey),
    /// Removes a key whose value cannot be decoded.
    Discard(Vec<u8>),
}

impl Change {
    pub fn key(&self) -> Vec<u8> {
        match self {
            Self::Put(record) => record.key().encode(),
            Self::Delete(key) => key.encode(),
            Self::Discard(key) => key.clone(),
        }
    }

    /// The encoded value; `None` removes the key.
    pub fn value(&self) -> Option<Vec<u8>> {
        match self {
            Self::Put(record) => Some(record.value()),
            Self::Delete(_) | Self::Discard(_) => None,
        }
    }
}
