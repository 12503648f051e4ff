//! A strict decoder for the CBOR maps in payloads and state. It accepts a single map with text keys. It rejects tags,
//! duplicate keys, deep nesting, trailing bytes and floats (except that [`read_tree`] accepts doubles). Decoded values
//! borrow from the input or copy parts of it, so memory use is bounded by the input's size.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use ledger_types::{Protocol, Rule};
use minicbor::data::{Int, Type};
use minicbor::decode::Decoder;

/// The maximum nesting depth of maps and arrays, counting the outermost map.
const DEPTH: usize = 16;

pub(crate) type Map<'a> = BTreeMap<Cow<'a, str>, Item<'a>>;

/// A value in the map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Item<'a> {
    Unsigned(u64),
    Text(Cow<'a, str>),
    Bytes(Cow<'a, [u8]>),
    Map(Map<'a>),
    /// A placeholder for a value that was validated and then discarded. [`read_state`] and [`read_payload`] return it
    /// in place of a nested map, an array, a negative integer, a boolean or null. [`read_tree`] keeps such values.
    Other,
    Negative(Int),
    /// A double, kept as raw bits to rule out floating-point arithmetic.
    Double(u64),
    /// The bits of a 32-bit float. Only the encoder uses this variant.
    Float(u32),
    Bool(bool),
    Null,
    Array(Vec<Item<'a>>),
}

impl Item<'_> {
    pub(crate) fn as_text(&self) -> Option<&str> {
        match self {
            Self::Text(text) => Some(text),
            _ => None,
        }
    }
}

/// The input is not a CBOR map that this module accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct InvalidCbor;

impl From<minicbor::decode::Error> for InvalidCbor {
    fn from(_: minicbor::decode::Error) -> Self {
        Self
    }
}

/// Whether strings, arrays and maps may have indefinite lengths.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Lengths {
    Definite,
    Any,
}

/// Decodes a value that a family wrote to state. All lengths must be definite.
pub(crate) fn read_state(bytes: &[u8]) -> Result<Map<'_>, InvalidCbor> {
    CborReader { decoder: Decoder::new(bytes), lengths: Lengths::Definite, is_tree: false }.whole()
}

/// Decodes a payload. Indefinite lengths, which some client libraries write, are accepted only in protocol 2 and later.
pub(crate) fn read_payload(bytes: &[u8], protocol: Protocol) -> Result<Map<'_>, InvalidCbor> {
    let lengths = if protocol.has(Rule::IndefiniteCbor) { Lengths::Any } else { Lengths::Definite };
    CborReader { decoder: Decoder::new(bytes), lengths, is_tree: false }.whole()
}

/// Decodes a payload, including all nested values. Floating-point values (doubles) are accepted too. The result can be
/// many times larger than the input, so the caller must limit the input's size.
pub(crate) fn read_tree(bytes: &[u8]) -> Result<Map<'_>, InvalidCbor> {
    CborReader::new(bytes).whole()
}

pub(crate) struct CborReader<'a> {
    pub(crate) decoder: Decoder<'a>,
    lengths: Lengths,
    is_tree: bool,
}

impl<'a> CborReader<'a> {
    /// A reader for families that decode item by item. It accepts indefinite lengths.
    pub(crate) fn new(bytes: &'a [u8]) -> Self {
        Self { decoder: Decoder::new(bytes), lengths: Lengths::Any, is_tree: true }
    }

    fn whole(mut self) -> Result<Map<'a>, InvalidCbor> {
        let map = self.map(DEPTH)?;
        if self.decoder.position() != self.decoder.input().len() {
            return Err(InvalidCbor);
        }
        Ok(map)
    }

    fn map(&mut self, depth: usize) -> Result<Map<'a>, InvalidCbor> {
        let deeper = depth.checked_sub(1).ok_or(InvalidCbor)?;
        let mut entries = Map::new();
        let mut left = self.decoder.map()?;
        while self.has_next(&mut left)? {
            let key = self.text()?;
            let item = self.item(deeper)?;
            match entries.entry(key) {
                Entry::Occupied(_) => return Err(InvalidCbor),
                Entry::Vacant(vacant) => vacant.insert(item),
            };
        }
        Ok(entries)
    }

    /// Whether an array or map has another element. `left` counts the remaining elements, and is `None` if the length
    /// is indefinite. Every element takes at least one byte, so decoding stops at the end of the input even if the
    /// header claims a huge count.
    pub(crate) fn has_next(&mut self, left: &mut Option<u64>) -> Result<bool, InvalidCbor> {
        match left {
            Some(0) => Ok(false),
            Some(left) => {
                *left -= 1;
                Ok(true)
            }
            None if self.lengths == Lengths::Definite => Err(InvalidCbor),
            None if self.decoder.datatype()? == Type::Break => {
                self.decoder.set_position(self.decoder.position() + 1);
                Ok(false)
            }
            None => Ok(true),
        }
    }

    fn item(&mut self, depth: usize) -> Result<Item<'a>, InvalidCbor> {
        let item = match self.decoder.datatype()? {
            Type::U8 | Type::U16 | Type::U32 | Type::U64 => return Ok(Item::Unsigned(self.decoder.u64()?)),
            Type::String | Type::StringIndef => return Ok(Item::Text(self.text()?)),
            Type::Bytes | Type::BytesIndef => return Ok(Item::Bytes(self.bytes()?)),
            Type::I8 | Type::I16 | Type::I32 | Type::I64 | Type::Int => Item::Negative(self.decoder.int()?),
            Type::F64 if self.is_tree => Item::Double(self.decoder.f64()?.to_bits()),
            Type::Bool => Item::Bool(self.decoder.bool()?),
            Type::Null => self.decoder.null().map(|()| Item::Null)?,
            Type::Map | Type::MapIndef => Item::Map(self.map(depth)?),
            Type::Array | Type::ArrayIndef => {
                let deeper = depth.checked_sub(1).ok_or(InvalidCbor)?;
                let mut left = self.decoder.array()?;
                let mut items = Vec::new();
                while self.has_next(&mut left)? {
                    let item = self.item(deeper)?;
                    items.extend(self.is_tree.then_some(item));
                }
                Item::Array(items)
            }
            _ => return Err(InvalidCbor),
        };
        Ok(if self.is_tree { item } else { Item::Other })
    }

    pub(crate) fn text(&mut self) -> Result<Cow<'a, str>, InvalidCbor> {
        match self.lengths {
            Lengths::Any if self.decoder.datatype()? == Type::StringIndef => {
                Ok(Cow::Owned(self.decoder.str_iter()?.collect::<Result<String, _>>()?))
            }
            _ => Ok(Cow::Borrowed(self.decoder.str()?)),
        }
    }

    pub(crate) fn bytes(&mut self) -> Result<Cow<'a, [u8]>, InvalidCbor> {
        match self.lengths {
            Lengths::Any if self.decoder.datatype()? == Type::BytesIndef => {
                let mut whole = Vec::new();
                for part in self.decoder.bytes_iter()? {
                    whole.extend_from_slice(part?);
                }
                Ok(Cow::Owned(whole))
            }
            _ => Ok(Cow::Borrowed(self.decoder.bytes()?)),
        }
    }
}

#[cfg(test)]
mod tests {
    use data_encoding::HEXLOWER;
    use proptest::prelude::*;

    use ledger_types::Protocol;

    use super::{InvalidCbor, Item, read_payload, read_state};

    fn read_as(protocol: Protocol, hex: &str) -> Result<Vec<(String, String)>, InvalidCbor> {
        let bytes = HEXLOWER.decode(hex.replace(' ', "").as_bytes()).unwrap();
        let map = read_payload(&bytes, protocol)?;
        Ok(map.into_iter().map(|(key, item)| (key.into_owned(), format!("{item:?}"))).collect())
    }

    /// Decodes `hex` under protocol 1. If that succeeds, checks that protocol 2 gives the same map.
    fn read(hex: &str) -> Result<Vec<(String, String)>, InvalidCbor> {
        let read = read_as(Protocol::V1, hex);
        if read.is_ok() {
            assert_eq!(read_as(Protocol::V2, hex), read, "{hex}");
        }
        read
    }

    #[test]
    fn valid_maps_are_decoded() {
        assert_eq!(read("a0"), Ok(vec![]));
        assert_eq!(read("a16161f6"), Ok(vec![("a".into(), "Other".into())]), "null");
        assert_eq!(read("a1616120"), Ok(vec![("a".into(), "Other".into())]), "-1");
        assert_eq!(read("a161613bffffffffffffffff"), Ok(vec![("a".into(), "Other".into())]), "-2^64");
        assert_eq!(
            read("a161611bffffffffffffffff"),
            Ok(vec![("a".into(), format!("{:?}", Item::Unsigned(u64::MAX)))])
        );
        assert_eq!(
            read("a161618283f5f4f6a0"),
            Ok(vec![("a".into(), "Other".into())]),
            "[[true, false, null], {{}}]"
        );
        assert_eq!(
            read("a161611801"),
            Ok(vec![("a".into(), "Unsigned(1)".into())]),
            "an overlong encoding of 1 should be accepted"
        );
    }

    #[test]
    fn invalid_maps_are_rejected() {
        for (hex, why) in [
            ("", "empty input"),
            ("80", "not a map"),
            ("a0a0", "trailing bytes"),
            ("a1", "a truncated map"),
            ("bbffffffffffffffff", "a map that claims more entries than the input has"),
            ("a161619bffffffffffffffff", "an array that claims more items than the input has"),
            ("a161617bffffffffffffffff", "a string that claims more bytes than the input has"),
            ("a2616101616102", "a duplicate key"),
            ("a16161a2616201616202", "a duplicate key in a nested map"),
            ("a10102", "a key that is not text"),
            ("a16161f93c00", "a half float"),
            ("a16161fa3f800000", "a float"),
            ("a16161fb3ff0000000000000", "a double"),
            ("a1616181f93c00", "a float in an array"),
            ("a16161c101", "a tag"),
            ("a16161f7", "undefined"),
            ("a16161e0", "an unassigned CBOR simple value"),
            ("a16161ff", "a stray break code"),
            ("a161611c", "a reserved length encoding"),
            ("a161ff01", "a key that is not UTF-8"),
        ] {
            for protocol in [Protocol::V1, Protocol::V2] {
                assert_eq!(read_as(protocol, hex), Err(InvalidCbor), "{why}");
            }
        }
    }

    #[test]
    fn payloads_may_have_indefinite_lengths_from_protocol_2_on() {
        let text = |text: &str| vec![("a".to_owned(), format!("{:?}", Item::Text(text.into())))];
        let other = || vec![("a".to_owned(), "Other".to_owned())];
        for (hex, what, means) in [
            ("bf 61 61 61 62 ff", "a map", text("b")),
            ("bf ff", "a map without entries", vec![]),
            ("a1 7f 60 61 61 ff 61 62", "a key", text("b")),
            ("a1 61 61 7f 61 62 62 63 64 ff", "a string", text("bcd")),
            ("a1 61 61 7f ff", "a string without chunks", text("")),
            ("a1 61 61 5f 41 01 41 02 ff", "bytes", vec![("a".into(), "Bytes([1, 2])".into())]),
            ("a1 61 61 9f 01 9f ff bf 61 61 01 ff ff", "nested arrays and maps", other()),
        ] {
            assert_eq!(read_as(Protocol::V1, hex), Err(InvalidCbor), "{what}");
            assert_eq!(read_as(Protocol::V2, hex), Ok(means), "{what}");
            let bytes = HEXLOWER.decode(hex.replace(' ', "").as_bytes()).unwrap();
            assert_eq!(read_state(&bytes), Err(InvalidCbor), "{what} in state");
        }
        for (hex, why) in [
            ("bf 61 61 01", "an unterminated map"),
            ("bf 61 61 ff", "a key without a value"),
            ("bf 61 61 01 61 61 02 ff", "a duplicate key"),
            ("bf 61 61 01 7f 61 61 ff 02 ff", "a duplicate key, encoded as a chunked string"),
            ("bf 61 61 01 ff 00", "trailing bytes"),
            ("a1 61 61 7f 7f 61 62 ff ff", "nested chunked strings"),
            ("a1 61 61 7f 41 62 ff", "a byte string chunk in a text string"),
            ("a1 61 61 7f 61 c3 61 a4 ff", "a character split between two chunks"),
            ("a1 61 61 7f 61 62", "an unterminated string"),
            ("a1 61 61 9f 01", "an unterminated array"),
            ("a1 61 61 9f f9 3c 00 ff", "a float in an array"),
            ("a1 61 61 ff", "a break outside an indefinite-length item"),
        ] {
            assert_eq!(read_as(Protocol::V2, hex), Err(InvalidCbor), "{why}");
        }
    }

    #[test]
    fn depth_is_bounded() {
        let nested = |depth: usize| format!("a16161{}80", "81".repeat(depth));
        assert!(read(&nested(14)).is_ok());
        assert_eq!(read(&nested(15)), Err(InvalidCbor));
        assert_eq!(read(&nested(100_000)), Err(InvalidCbor));
        assert_eq!(read(&"a16161".repeat(100_000)), Err(InvalidCbor));
        for opening in ["9f", "bf6161"] {
            let open = |times| format!("a16161{}", opening.repeat(times));
            let closed = format!("{}80{}", open(14), "ff".repeat(14));
            assert!(read_as(Protocol::V2, &closed).is_ok(), "{opening}");
            let closed = format!("{}80{}", open(15), "ff".repeat(15));
            assert_eq!(read_as(Protocol::V2, &closed), Err(InvalidCbor), "{opening}");
            assert_eq!(read_as(Protocol::V2, &open(100_000)), Err(InvalidCbor), "{opening}");
        }
    }

    proptest! {
        #[test]
        fn arbitrary_bytes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            let strict = read_payload(&bytes, Protocol::V1);
            prop_assert_eq!(&read_state(&bytes), &strict);
            if strict.is_ok() {
                prop_assert_eq!(read_payload(&bytes, Protocol::V2), strict);
            }
        }
    }
}
