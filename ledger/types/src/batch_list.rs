//! The wire format for a list of batches sent between nodes: the batches' stored encodings, concatenated.

use bytes::Bytes;

use crate::batch::{Batch, BatchError};
use crate::codec::{Decoder, Encoder};

pub fn encode<'a>(batches: impl IntoIterator<Item = &'a Batch>) -> Bytes {
    let mut writer = Encoder::new();
    batches.into_iter().for_each(|batch| batch.encode(&mut writer));
    writer.finish().into()
}

/// Decodes batches and checks their structure, but not their signatures. Empty input gives an empty list. Each batch
/// owns its bytes, so keeping one does not keep the whole input in memory.
pub fn decode(bytes: Bytes) -> Result<Vec<Batch>, BatchError> {
    let len = bytes.len();
    let mut reader = Decoder::new(bytes);
    let mut batches = Vec::new();
    let mut read = 0;
    while read < len {
        let batch = Batch::decode(&mut reader)?;
        read += batch.encoded_len();
        batches.push(batch);
    }
    reader.finish()?;
    if batches.len() > 1 {
        batches.iter_mut().for_each(Batch::detach);
    }
    Ok(batches)
}
