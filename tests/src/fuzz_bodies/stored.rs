//! Fuzz bodies for the stored encodings of blocks and their parts.

use bytes::Bytes;
use ledger::pool::Inventory;
use ledger::store::pages::Pages;
use ledger_types::batch_list;
use ledger_types::codec::{Decoder, Encoder};
use ledger_types::receipt::Receipt;
use ledger_types::{Batch, Block, BlockHeader, Entry, Rejection};

use super::{has_one_encoding, seeds};

pub fn batch(input: &[u8]) -> bool {
    let mut reader = Decoder::new(Bytes::copy_from_slice(input));
    let batch = Batch::decode(&mut reader).ok().filter(|_| reader.finish().is_ok());
    has_one_encoding(input, batch, |batch| {
        let mut writer = Encoder::new();
        batch.encode(&mut writer);
        let bytes = writer.finish();
        assert_eq!(bytes.len(), batch.encoded_len());
        bytes
    })
}

/// The input is a frame of batches, as one node sends it to another.
pub fn batch_frame(input: &[u8]) -> bool {
    let batches = batch_list::decode(Bytes::copy_from_slice(input)).ok();
    has_one_encoding(input, batches, |batches| {
        assert_eq!(batches.iter().map(Batch::encoded_len).sum::<usize>(), input.len());
        batch_list::encode(batches).to_vec()
    })
}

pub fn block(input: &[u8]) -> bool {
    let block = Block::decode(Bytes::copy_from_slice(input)).ok();
    has_one_encoding(input, block, |block| {
        assert_eq!(block.entries.len(), block.header.entry_count as usize);
        assert_eq!(block.batches().count() + block.rejections().count(), block.entries.len());
        assert_eq!(block.id(), block.header.id());
        block.encode()
    })
}

/// Decodes the body of a compact run. What it decodes to must survive leaving its batches out.
pub fn compact_body(input: &[u8]) -> bool {
    let (pool, inventory) = seeds::stocked_pool();
    let Some(block) = pool.fill_in(Bytes::copy_from_slice(input)) else { return false };
    let compact =
        Inventory::read(inventory).leave_out_of(block.encode().into()).expect("a block has a compact form");
    // A changed batch with a known id becomes the pool's. In a node, the entries' root then differs.
    let outline = |block: &Block| {
        Vec::from_iter(block.entries.iter().map(|entry| (entry.batch_id(), entry.record().cloned())))
    };
    assert_eq!(pool.fill_in(compact).as_ref().map(outline), Some(outline(&block)));
    true
}

pub fn block_header(input: &[u8]) -> bool {
    has_one_encoding(input, BlockHeader::decode(Bytes::copy_from_slice(input)).ok(), BlockHeader::encode)
}

pub fn entry(input: &[u8]) -> bool {
    has_one_encoding(input, Entry::decode(Bytes::copy_from_slice(input)).ok(), Entry::encode)
}

pub fn receipt(input: &[u8]) -> bool {
    has_one_encoding(input, Receipt::decode(Bytes::copy_from_slice(input)).ok(), Receipt::encode)
}

pub fn rejection(input: &[u8]) -> bool {
    let mut reader = Decoder::new(Bytes::copy_from_slice(input));
    let rejection = Rejection::decode(&mut reader).ok().filter(|_| reader.finish().is_ok());
    has_one_encoding(input, rejection, |rejection| {
        let mut writer = Encoder::new();
        rejection.encode(&mut writer);
        writer.finish()
    })
}

pub fn pages(input: &[u8]) -> bool {
    let bytes = input.to_vec();
    let mut keys = Vec::new();
    let visit = &mut |_, key: &[u8], _: &[u8]| {
        keys.push(key.to_vec());
        Ok(())
    };
    let walked = Pages::of("file", &bytes, None).and_then(|pages| pages.walk(visit));
    let Ok(count) = walked else { return false };
    assert!(keys.is_sorted_by(|a, b| a < b), "the keys must be in ascending order");
    assert_eq!(count.entries, keys.len() as u64);
    assert_eq!(count.all, 2 + count.records + count.free_list + count.free);
    true
}
