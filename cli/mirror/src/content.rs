//! Converts CBOR payloads to JSON that jsonb accepts.

use data_encoding::HEXLOWER;
use minicbor::Decoder;
use minicbor::data::Type;
use serde_json::Value;

const DEPTH: usize = 16;
/// The size limit for payloads that are converted. Decoding can use a hundred times the payload's size in memory.
const PAYLOAD_BYTES: usize = 16 * 1024;

/// Converts a payload to JSON, with byte strings in hex. Returns `None` unless the payload is a small CBOR map with no
/// NUL in its text strings.
pub(crate) fn content(payload: &[u8]) -> Option<Value> {
    let mut decoder = (payload.len() <= PAYLOAD_BYTES).then(|| Decoder::new(payload))?;
    item(&mut decoder, DEPTH).filter(|value| value.is_object() && decoder.position() == payload.len())
}

fn item(decoder: &mut Decoder<'_>, depth: usize) -> Option<Value> {
    let deeper = depth.checked_sub(1)?;
    Some(match decoder.datatype().ok()? {
        Type::Null => decoder.null().ok()?.into(),
        Type::Bool => decoder.bool().ok()?.into(),
        Type::U8 | Type::U16 | Type::U32 | Type::U64 => decoder.u64().ok()?.into(),
        Type::I8 | Type::I16 | Type::I32 | Type::I64 => decoder.i64().ok()?.into(),
        Type::F32 | Type::F64 => decoder.f64().ok()?.into(),
        Type::String | Type::StringIndef => text(decoder)?.into(),
        Type::Bytes | Type::BytesIndef => {
            let parts = decoder.bytes_iter().ok()?.map(|part| Some(HEXLOWER.encode(part.ok()?)));
            Value::String(parts.collect::<Option<_>>()?)
        }
        Type::Array | Type::ArrayIndef => {
            let count = decoder.array().ok()?;
            elements(decoder, count, |decoder| item(decoder, deeper))?.into()
        }
        Type::Map | Type::MapIndef => {
            let count = decoder.map().ok()?;
            Value::from_iter(elements(decoder, count, |decoder| text(decoder).zip(item(decoder, deeper)))?)
        }
        _ => return None,
    })
}

fn text(decoder: &mut Decoder<'_>) -> Option<String> {
    decoder.str_iter().ok()?.collect::<Result<String, _>>().ok().filter(|text| !text.contains('\0'))
}

fn elements<T>(
    decoder: &mut Decoder<'_>,
    count: Option<u64>,
    read: impl Fn(&mut Decoder<'_>) -> Option<T>,
) -> Option<Vec<T>> {
    if let Some(count) = count {
        return (0..count).map(|_| read(decoder)).collect();
    }
    let mut elements = Vec::new();
    while decoder.datatype().ok()? != Type::Break {
        elements.push(read(decoder)?);
    }
    decoder.set_position(decoder.position() + 1);
    Some(elements)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::content;

    #[test]
    fn maps_are_decoded_and_truncated_ones_are_not() {
        let payload = b"\xbf\x61a\x84\x01\x20\xf6\xf5\x61b\x42\x00\xff\xff";
        assert_eq!(content(payload), Some(json!({"a": [1, -1, null, true], "b": "00ff"})));
        (0..payload.len()).for_each(|length| assert_eq!(content(&payload[..length]), None));
    }

    #[test]
    fn what_jsonb_would_refuse_has_no_content() {
        let deep = [&b"\xa1\x61a"[..], &[0x81; 10_000], b"\x00"].concat();
        let huge_count = b"\xa1\x61a\x9b\xff\xff\xff\xff\xff\xff\xff\xff";
        for payload in [&b"\xa1\x61a\x61\x00"[..], b"\xa1\x61\x00\x01", &deep, huge_count] {
            assert_eq!(content(payload), None);
        }
    }
}
