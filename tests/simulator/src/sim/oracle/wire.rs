//! An independent decoder for the messages of SPEC 3.4.

use ledger_types::hash::sha512;
use ledger_types::{BlockHeader, BlockId};

/// The statement of a vote. Kinds: 1 NOTARIZE, 2 FINALIZE, 3 NULLIFY.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Said {
    pub(super) kind: u8,
    pub(super) view: u64,
    pub(super) height: u64,
    pub(super) block: BlockId,
    pub(super) from_view: u64,
}

/// A validator's cluster, and its index in that cluster.
pub(super) type Place = (u16, u16);

/// The parts of a message that the oracle checks.
#[derive(Debug)]
pub(super) enum Wire<'a> {
    Propose { block: BlockId, header: Header, refs: &'a [u8] },
    Vote { place: Place, said: Said, signature: [u8; 64], body: &'a [u8] },
    GuardAnswer { place: Place, mark: u64 },
    Other,
}

/// The header fields that determine a block's position in the chain.
#[derive(Clone, Copy, Debug)]
pub(super) struct Header {
    pub(super) view: u64,
    pub(super) height: u64,
    pub(super) parent: BlockId,
    pub(super) proposer: Place,
    pub(super) time_ms: u64,
    pub(super) is_boundary: bool,
}

impl From<&BlockHeader> for Header {
    fn from(header: &BlockHeader) -> Self {
        read_header(&header.encode()).expect("an encoded header should decode")
    }
}

pub(super) struct Signer {
    pub(super) place: Place,
    pub(super) from_view: u64,
    pub(super) signature: [u8; 64],
}

struct Cursor<'a>(&'a [u8]);

impl<'a> Cursor<'a> {
    fn take(&mut self, count: usize) -> Option<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(count)?;
        self.0 = rest;
        Some(taken)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }

    fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_be_bytes)
    }

    fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    fn bytes(&mut self) -> Option<&'a [u8]> {
        let count = self.u32()?;
        self.take(usize::try_from(count).ok()?)
    }

    fn place(&mut self) -> Option<Place> {
        Some((self.u16()?, self.u16()?))
    }

    fn said(&mut self) -> Option<Said> {
        let kind = self.u8()?;
        let view = self.u64()?;
        let height = self.u64()?;
        Some(Said { kind, view, height, block: BlockId(self.array()?), from_view: self.u64()? })
    }
}

/// Splits a frame into its epoch and the rest, which begins with the tag.
pub(in crate::sim) fn open_frame(frame: &[u8]) -> Option<(u64, &[u8])> {
    let mut cursor = Cursor(frame);
    let epoch = match cursor.u8()? {
        1 => 0,
        2 => cursor.u64()?,
        _ => return None,
    };
    Some((epoch, cursor.0))
}

pub(super) fn read(frame: &[u8]) -> Option<Wire<'_>> {
    let mut cursor = Cursor(open_frame(frame)?.1);
    match cursor.u8()? {
        1 => {
            let header = cursor.bytes()?;
            let block = block_id(header);
            let header = read_header(header)?;
            let refs = cursor.bytes()?;
            Some(Wire::Propose { block, header, refs })
        }
        2 => {
            let body = cursor.0;
            let place = cursor.place()?;
            let said = cursor.said()?;
            let signature = cursor.array()?;
            Some(Wire::Vote { place, said, signature, body })
        }
        9 => {
            let place = cursor.place()?;
            cursor.take(4 + 32 + 1)?;
            Some(Wire::GuardAnswer { place, mark: cursor.u64()? })
        }
        _ => Some(Wire::Other),
    }
}

pub(super) fn block_id(header: &[u8]) -> BlockId {
    BlockId(sha512(&[b"dgt-block", header]))
}

/// Decodes a header. Its fields are: version, network id (32 bytes), epoch, view, height, parent (64 bytes), proposer,
/// time, two counts, four hashes, and a flag that says whether the next committee's hash follows.
pub(super) fn read_header(bytes: &[u8]) -> Option<Header> {
    let mut cursor = Cursor(bytes);
    cursor.take(1 + 32 + 8)?;
    let view = cursor.u64()?;
    let height = cursor.u64()?;
    let parent = BlockId(cursor.array()?);
    let proposer = cursor.place()?;
    let time_ms = cursor.u64()?;
    cursor.take(2 * 4 + 4 * 32)?;
    Some(Header {
        view,
        height,
        parent,
        proposer,
        time_ms,
        is_boundary: cursor.0.iter().any(|byte| *byte != 0),
    })
}

/// Decodes a certificate into its statement and its signers. The statement's `from_view` is set to 0.
pub(super) fn read_certificate(bytes: &[u8]) -> Option<(Said, Vec<Signer>)> {
    let mut cursor = Cursor(bytes);
    cursor.take(1 + 8)?;
    let kind = cursor.u8()?;
    let view = cursor.u64()?;
    let height = cursor.u64()?;
    let said = Said { kind, view, height, block: BlockId(cursor.array()?), from_view: 0 };
    let mut signers = Vec::new();
    for _ in 0..cursor.u16()? {
        let cluster = cursor.u16()?;
        let bitmap = cursor.u64()?;
        for node in (0..64).filter(|node| bitmap >> node & 1 == 1) {
            let from_view = if kind == 3 { cursor.u64()? } else { view };
            signers.push(Signer { place: (cluster, node), from_view, signature: cursor.array()? });
        }
    }
    Some((said, signers))
}

/// The bytes that a vote's signature covers.
pub(super) fn signed_bytes(network: &[u8; 32], epoch: u64, cfg_hash: &[u8; 32], said: &Said) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(166);
    bytes.extend(b"FBFT1");
    bytes.push(said.kind);
    bytes.extend(network);
    bytes.extend(epoch.to_be_bytes());
    bytes.extend(cfg_hash);
    bytes.extend(said.view.to_be_bytes());
    bytes.extend(said.height.to_be_bytes());
    bytes.extend(said.block.0);
    bytes.extend(said.from_view.to_be_bytes());
    bytes
}

/// Extracts the kind, first view and last view from the signed bytes of a vote or proposal. A proposal has kind 4.
pub(super) fn signed_views(bytes: &[u8]) -> Option<(u8, u64, u64)> {
    let mut cursor = Cursor(bytes);
    (cursor.take(5)? == b"FBFT1").then_some(())?;
    let kind = cursor.u8()?;
    cursor.take(32 + 8 + 32)?;
    let view = cursor.u64()?;
    match kind {
        1..=3 => {
            cursor.take(8 + 64)?;
            Some((kind, cursor.u64()?, view))
        }
        4 => Some((kind, view, view)),
        _ => None,
    }
}

/// Extracts the epoch from signed bytes.
pub(super) fn signed_epoch(bytes: &[u8]) -> Option<u64> {
    Cursor(bytes.get(5 + 1 + 32..)?).u64()
}
