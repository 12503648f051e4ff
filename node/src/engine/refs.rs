//! Encodes the entries of a proposal. Batches are sent by id only, because peers already have them in their pools.
//! Rejections and records are sent in full.

use bytes::Bytes;
use ledger_types::codec::{CodecError, Decoder, Encoder};
use ledger_types::receipt::Record;
use ledger_types::{BatchId, Block, Entry, Rejection};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct EntryRef {
    pub(super) batch: BatchId,
    /// `None` unless the batch was rejected.
    pub(super) rejection: Option<Rejection>,
    /// `None` unless the batch is external and was accepted.
    pub(super) record: Option<Record>,
}

/// Encodes a block's entries. Each is a tag byte followed by a batch id (tag 0), a rejection (tag 1 or 3), or a
/// batch id and a record (tag 2).
pub(super) fn encode(block: &Block) -> Bytes {
    let mut writer = Encoder::new();
    for entry in &block.entries {
        match entry {
            Entry::Batch(batch) => _ = writer.u8(0).raw(&batch.id.0),
            Entry::Rejection(rejection) => rejection.encode_tagged(&mut writer),
            Entry::External(batch, record) => record.encode(writer.u8(2).raw(&batch.id.0)),
        }
    }
    writer.finish().into()
}

pub(super) fn decode(refs: Bytes, count: u32) -> Result<Vec<EntryRef>, CodecError> {
    let mut reader = Decoder::new(refs);
    let mut entries = Vec::new();
    for _ in 0..count {
        entries.push(match reader.u8("entry tag")? {
            tag @ (0 | 2) => {
                let batch = BatchId(reader.array("batch id")?);
                let record = (tag == 2).then(|| Record::decode(&mut reader)).transpose()?;
                EntryRef { batch, rejection: None, record }
            }
            tag => {
                let rejection = Rejection::decode_tagged(tag, &mut reader)?;
                EntryRef { batch: rejection.batch, rejection: Some(rejection), record: None }
            }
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
    use ledger_types::receipt::{Receipt, Record};
    use ledger_types::{BatchId, Rejection, TransactionId};

    use super::{EntryRef, decode};

    /// The expected encoding of each kind of entry, built without this module's `encode`.
    fn encoded() -> (Vec<u8>, Vec<EntryRef>) {
        let rejection = Rejection {
            batch: BatchId([2; 64]),
            transaction: TransactionId([3; 64]),
            reason: RejectionReason::Family,
            message: "no".to_owned(),
            is_final: false,
        };
        let mut writer = Encoder::new();
        writer.u8(0).raw(&[1; 64]);
        rejection.encode(writer.u8(1));
        let transaction = TransactionId([5; 64]);
        let receipt = Receipt { transaction, state_changes: vec![], events: vec![], data: vec!["a".into()] };
        writer.u8(2).raw(&[4; 64]).u32(1).bytes(&receipt.encode());
        let entries = vec![
            EntryRef { batch: BatchId([1; 64]), rejection: None, record: None },
            EntryRef { batch: BatchId([2; 64]), rejection: Some(rejection), record: None },
            EntryRef { batch: BatchId([4; 64]), rejection: None, record: Record::of(vec![receipt]) },
        ];
        (writer.finish(), entries)
    }

    #[test]
    fn encoded_entries_are_decoded_and_other_bytes_refused() {
        let (bytes, entries) = encoded();
        assert_eq!(decode(Bytes::from(bytes.clone()), 3), Ok(entries));
        for cut in 0..bytes.len() {
            assert!(decode(Bytes::copy_from_slice(&bytes[..cut]), 3).is_err(), "cut at {cut}");
        }
        assert!(decode(Bytes::from(bytes.clone()), 1).is_err(), "trailing bytes must be refused");
        assert!(decode(Bytes::from(bytes.clone()), 4).is_err(), "a missing entry must be refused");
        assert!(decode(Bytes::from([&[4], &bytes[1..]].concat()), 3).is_err(), "tag 4 must be refused");
    }
}
