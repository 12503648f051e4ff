//! Reads the file of `dgt batch submit`. The file may be large, so it is decoded field by field, and anything other than
//! a `BatchList` is refused at its first wrong field.

use std::fs::File;
use std::io::{BufRead, BufReader, Read as _, stdin};
use std::os::fd::AsFd as _;
use std::path::Path;

use anyhow::{Context as _, Result, bail, ensure};
use ledger_types::limits::BLOCK_BYTES;
use ledger_types::proto::client::BatchList;
use prost::Message as _;

const FILE_BYTES: u64 = 1 << 30;
const TOO_LARGE: &str = "it is larger than 1 GiB";
const MALFORMED: &str = "it is not an encoded BatchList of at most 1 GiB";

/// No node accepts a batch that is larger than a block. The margin is for the fields that a node ignores.
const FIELD_BYTES: u64 = 2 * BLOCK_BYTES as u64;
const VARINT_BYTES: u64 = 10;

/// Reads a file, or standard input for `-`.
pub(super) fn read_batch_list(path: &Path) -> Result<BatchList> {
    let file = if path.as_os_str() == "-" {
        File::from(stdin().as_fd().try_clone_to_owned()?)
    } else {
        File::open(path)?
    };
    // A pipe has no length, so its bytes are counted as they arrive.
    ensure!(file.metadata()?.len() <= FILE_BYTES, TOO_LARGE);
    decode(&mut BufReader::new(file), FILE_BYTES)
}

fn decode(source: &mut impl BufRead, most_bytes: u64) -> Result<BatchList> {
    let mut list = BatchList::default();
    let mut field = Vec::new();
    let mut total_bytes = 0;
    while !source.fill_buf()?.is_empty() {
        field.clear();
        copy_field(source, &mut field)?;
        total_bytes += field.len() as u64;
        ensure!(total_bytes <= most_bytes, TOO_LARGE);
        list.merge(&field[..]).context(MALFORMED)?;
    }
    Ok(list)
}

/// Appends the next field in Protobuf's encoding. A truncated field is left for the decoder to refuse.
fn copy_field(source: &mut impl BufRead, field: &mut Vec<u8>) -> Result<()> {
    let wire_type = copy_varint(source, field)? & 0b111;
    let remaining_bytes = match wire_type {
        0 => return copy_varint(source, field).map(drop),
        1 => 8,
        2 => copy_varint(source, field)?,
        5 => 4,
        _ => bail!("{MALFORMED}: a field has the wire type {wire_type}"),
    };
    ensure!(remaining_bytes <= FIELD_BYTES, "{MALFORMED}: a field is larger than any batch can be");
    source.take(remaining_bytes).read_to_end(field)?;
    Ok(())
}

/// Appends the next variable-length integer, and returns its value.
fn copy_varint(source: &mut impl BufRead, field: &mut Vec<u8>) -> Result<u64> {
    let start = field.len();
    for byte in source.take(VARINT_BYTES).bytes() {
        let byte = byte?;
        field.push(byte);
        if byte < 0x80 {
            break;
        }
    }
    Ok(prost::decode_length_delimiter(&field[start..]).context(MALFORMED)? as u64)
}

#[cfg(test)]
mod tests {
    use ledger_types::proto::client::{Batch, BatchList};
    use prost::Message as _;

    use super::{TOO_LARGE, decode};

    #[test]
    fn a_list_is_decoded_as_if_it_were_read_whole_and_refused_past_the_limit() {
        let batch = Batch { header_signature: "a".repeat(128), ..Batch::default() };
        let list = BatchList { batches: vec![batch; 2], block_num: u64::MAX, ..BatchList::default() };
        let unknown_fields = b"\x21eight by\x2dfour";
        let bytes = [&list.encode_to_vec()[..], unknown_fields].concat();
        let length = bytes.len() as u64;
        assert_eq!(decode(&mut &bytes[..], length).unwrap(), list);
        assert_eq!(decode(&mut &bytes[..], length - 1).unwrap_err().to_string(), TOO_LARGE);
        for end in 0..bytes.len() {
            assert_eq!(
                decode(&mut &bytes[..end], length).ok(),
                BatchList::decode(&bytes[..end]).ok(),
                "{end}"
            );
        }
    }
}
