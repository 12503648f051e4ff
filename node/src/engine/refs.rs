//! Encodes the entries of a proposal. Batches are sent by id only, because peers already have them in their pools.
//! Rejections are sent in full.

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::{BatchId, Block, Entry, Rejection};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct EntryRef {
    pub(super) batch: BatchId,
    /// `None` unless the batch was rejected.
    pub(super) rejection: Option<Rejection>,
}

/// Encodes a block's entries. Each is a tag byte followed by either a batch id (tag 0) or a rejection (tag 1).
pub(super) fn encode(block: &Block) -> Bytes {
    let mut writer = Encoder::new();
    for entry in &block.entries {
        match entry {
            Entry::Batch(batch) => writer.u8(0).raw(&batch.id.0),
            Entry::Rejection(rejection) => {
                rejection.encode(writer.u8(1));
                &mut writer
            }
        };
    }
    writer.finish().into()
}

pub(super) fn decode(refs: Bytes, count: u32) -> Result<Vec<EntryRef>, CodecError> {
    let mut reader = Decoder::new(refs);
    let mut entries = Vec::new();
    for _ in 0..count {
        entries.push(match reader.u8("entry tag")? {
            0 => EntryRef { batch: BatchId(reader.array("batch id")?), rejection: None },
            1 => {
                let rejection = Rejection::decode(&mut reader)?;
                EntryRef { batch: rejection.batch, rejection: Some(rejection) }
            }
            _ => return reader.bad("entry tag"),
        });
    }
    reader.finish()?;
    Ok(entries)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use ledger_types::block::RejectionReason;
    use ledger_types::codec::Encoder;
    use ledger_types::{BatchId, Rejection, TransactionId};

    use super::{EntryRef, decode};

    /// The expected encoding of a batch and a rejection, built without this module's `encode`.
    fn encoded() -> (Vec<u8>, Vec<EntryRef>) {
        let rejection = Rejection {
            batch: BatchId([2; 64]),
            transaction: TransactionId([3; 64]),
            reason: RejectionReason::Family,
            message: "no".to_owned(),
        };
        let mut writer = Encoder::new();
        writer.u8(0).raw(&[1; 64]);
        rejection.encode(writer.u8(1));
        let entries = vec![
            EntryRef { batch: BatchId([1; 64]), rejection: None },
            EntryRef { batch: BatchId([2; 64]), rejection: Some(rejection) },
        ];
        (writer.finish(), entries)
    }

    #[test]
    fn encoded_entries_are_decoded_and_other_bytes_refused() {
        let (bytes, entries) = encoded();
        assert_eq!(decode(Bytes::from(bytes.clone()), 2), Ok(entries));
        for cut in 0..bytes.len() {
            assert!(decode(Bytes::copy_from_slice(&bytes[..cut]), 2).is_err(), "cut at {cut}");
        }
        assert!(decode(Bytes::from(bytes.clone()), 1).is_err(), "trailing bytes must be refused");
        assert!(decode(Bytes::from(bytes.clone()), 3).is_err(), "a missing entry must be refused");
        assert!(decode(Bytes::from([&[2], &bytes[1..]].concat()), 2).is_err(), "tag 2 must be refused");
    }
}
