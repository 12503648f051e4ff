//! Splits a protobuf message into its submessages, so that they can be counted before they are decoded. The count must
//! be limited, because an empty submessage takes 2 bytes on the wire but about 90 bytes once decoded.

use bytes::{Buf as _, Bytes};
use prost::decode_length_delimiter as varint;

/// The bytes are not a protobuf message, or the requested field has the wrong wire type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InvalidMessage;

/// Iterates over the submessages in field `number`, in order, as slices of `message`. Ends after the first error.
pub fn submessages(mut message: Bytes, number: u32) -> impl Iterator<Item = Result<Bytes, InvalidMessage>> {
    std::iter::from_fn(move || {
        while message.has_remaining() {
            match next_field(&mut message, number) {
                Ok(None) => {}
                Ok(Some(submessage)) => return Some(Ok(submessage)),
                Err(malformed) => {
                    message.clear();
                    return Some(Err(malformed));
                }
            }
        }
        None
    })
}

/// Reads one field. Returns its content if the field number is `wanted`.
fn next_field(message: &mut Bytes, wanted: u32) -> Result<Option<Bytes>, InvalidMessage> {
    let key = take_varint(message)?;
    let number = key >> 3;
    let wire_type = key & 7;
    let len = match wire_type {
        0 => {
            take_varint(message)?;
            0
        }
        1 => 8,
        2 => take_varint(message)?,
        5 => 4,
        // The remaining wire types are either deprecated (groups) or invalid.
        _ => return Err(InvalidMessage),
    };
    if len > message.remaining() || number == 0 {
        return Err(InvalidMessage);
    }
    let content = message.split_to(len);
    match (number == wanted as usize, wire_type) {
        (true, 2) => Ok(Some(content)),
        (true, _) => Err(InvalidMessage),
        (false, _) => Ok(None),
    }
}

fn take_varint(message: &mut Bytes) -> Result<usize, InvalidMessage> {
    varint(message).map_err(|_| InvalidMessage)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use ledger_types::proto::client::{Batch, BatchList};
    use prost::Message as _;

    use super::{InvalidMessage, submessages};

    #[test]
    fn a_list_is_split_into_its_batches() {
        let batches: Vec<_> = (0..3)
            .map(|trace| Batch { header: vec![7; 200 * trace].into(), trace: trace == 1, ..Batch::default() })
            .collect();
        let list =
            BatchList { batches: batches.clone(), candidate_id: vec![1, 2].into(), block_num: u64::MAX };
        let parts: Vec<_> = submessages(list.encode_to_vec().into(), 1).map(Result::unwrap).collect();
        assert_eq!(parts, batches.iter().map(|batch| Bytes::from(batch.encode_to_vec())).collect::<Vec<_>>());
        assert_eq!(submessages(list.encode_to_vec().into(), 9).count(), 0);
    }

    #[test]
    fn invalid_messages_are_refused() {
        for bytes in [
            &[0x0a][..],
            &[0x0a, 2, 0],
            &[0x08, 1],
            &[0xff],
            &[0x0a, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 1],
        ] {
            let parts: Vec<_> = submessages(Bytes::copy_from_slice(bytes), 1).collect();
            assert_eq!(parts, [Err(InvalidMessage)], "{bytes:?}");
        }
    }
}
