//! The bodies of compact runs, which only name the batches that their receiver has (SPEC 3.11).
//!
//! A compact body is a stored block with two more kinds of entry: `NAMED` and a batch's id, and `NAMED_EXTERNAL`, a
//! batch's id and its record. So a stored block is a compact body, too.

use bytes::Bytes;
use ledger_types::block::BlockError;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::receipt::Record;
use ledger_types::{BatchId, Block, BlockHeader, Entry};

use super::{Inventory, Pool};

/// The tags of a stored block's entries that begin with a batch.
const BATCH: u8 = 0;
const EXTERNAL: u8 = 2;
const NAMED: u8 = 4;
const NAMED_EXTERNAL: u8 = 5;

impl Inventory<'_> {
    /// Makes a compact body of a stored block.
    pub fn leave_out_of(&self, stored: Bytes) -> Result<Bytes, BlockError> {
        let mut reader = Decoder::new(stored);
        let header = reader.bytes("header")?;
        let mut writer = Encoder::new();
        writer.bytes(&header);
        for _ in 0..BlockHeader::decode(header)?.entry_count {
            let entry = reader.bytes("entry")?;
            let mut fields = Decoder::new(entry.clone());
            let (tag, id) = (fields.u8("entry tag")?, BatchId(fields.array("batch id")?));
            match tag {
                // Most entries are of this kind, so they are not decoded.
                BATCH if self.contains(&id) => writer.framed(|writer| _ = writer.u8(NAMED).raw(&id.0)),
                EXTERNAL if self.contains(&id) => match Entry::decode(entry.clone())?.record() {
                    Some(record) => {
                        writer.framed(|writer| record.encode(writer.u8(NAMED_EXTERNAL).raw(&id.0)))
                    }
                    None => writer.bytes(&entry),
                },
                _ => writer.bytes(&entry),
            };
        }
        Ok(writer.finish().into())
    }
}

impl Pool {
    /// Decodes a compact body. `None` if it is malformed, or names a batch that is not here. The caller must still compare
    /// the entries with the header.
    pub fn fill_in(&self, body: Bytes) -> Option<Block> {
        let mut reader = Decoder::new(body);
        let header = BlockHeader::decode(reader.bytes("header").ok()?).ok()?;
        let mut entries = Vec::new();
        let mut named_bytes = 0;
        for _ in 0..header.entry_count {
            let entry = reader.bytes("entry").ok()?;
            let mut fields = Decoder::new(entry.clone());
            let tag = fields.u8("entry tag").ok()?;
            if !matches!(tag, NAMED | NAMED_EXTERNAL) {
                entries.push(Entry::decode(entry).ok()?);
                continue;
            }
            let batch = self.get(&BatchId(fields.array("batch id").ok()?))?.share();
            let record = (tag == NAMED_EXTERNAL).then(|| Record::decode(&mut fields)).transpose().ok()?;
            fields.finish().ok()?;
            // Otherwise a peer could name a large batch many times, and make this node hash gigabytes.
            named_bytes += batch.encoded_len();
            if named_bytes > BLOCK_BYTES {
                return None;
            }
            entries.push(Entry::accepted(batch, record));
        }
        reader.finish().ok()?;
        Some(Block { header, entries })
    }
}
