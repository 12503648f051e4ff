//! Typed access to the maps in a payload. Each error includes the name of the offending field.

use std::collections::BTreeMap;
use std::str::FromStr;

use crate::cbor::{Item, Map, read_tree};
use crate::dec::address::{DID, RecordGroup};
use crate::dec::decimal::Decimal;
use crate::dec::names::Label;
use crate::dec::violation::{Violation, require};

/// The maximum size of a payload. It is much lower than for other families, because a decoded payload takes far more
/// memory than its encoding.
pub(super) const PAYLOAD_BYTES: usize = 32 * 1024;

pub(in crate::dec) type Decoded<T> = Result<T, Violation>;

pub(in crate::dec) struct PayloadMap<'a>(Map<'a>);

/// A field's name and value.
pub(in crate::dec) struct PayloadField<'a> {
    name: &'static str,
    item: Item<'a>,
}

impl<'a> PayloadMap<'a> {
    pub(in crate::dec) fn read(bytes: &'a [u8]) -> Decoded<Self> {
        Self::read_up_to(bytes, PAYLOAD_BYTES).ok_or(Violation::Malformed)
    }

    /// `None` unless the bytes are a CBOR map of at most this size.
    pub(in crate::dec) fn read_up_to(bytes: &'a [u8], most: usize) -> Option<Self> {
        if bytes.len() > most { None } else { read_tree(bytes).map(Self).ok() }
    }

    /// Removes a field and returns it. A null value counts as absent.
    pub(in crate::dec) fn take(&mut self, name: &'static str) -> Option<PayloadField<'a>> {
        self.0.remove(name).filter(|item| *item != Item::Null).map(|item| PayloadField { name, item })
    }

    pub(in crate::dec) fn required(&mut self, field: &'static str) -> Decoded<PayloadField<'a>> {
        let item = self.0.remove(field).ok_or(Violation::MissingField { field })?;
        Ok(PayloadField { name: field, item })
    }

    pub(in crate::dec) fn optional<T>(
        &mut self,
        name: &'static str,
        read: impl FnOnce(PayloadField<'a>) -> Decoded<T>,
    ) -> Decoded<Option<T>> {
        self.take(name).map(read).transpose()
    }

    /// If the field `name` is present, moves the entries of its nested map into this map.
    pub(in crate::dec) fn flatten(&mut self, name: &'static str) -> Decoded<()> {
        let Some(Self(inner)) = self.optional(name, PayloadField::map)? else { return Ok(()) };
        for (key, item) in inner {
            require!(self.0.get(&key).is_none_or(|outer| *outer == item), AmbiguousField);
            self.0.insert(key, item);
        }
        Ok(())
    }

    /// Fails unless all fields have been taken.
    pub(in crate::dec) fn end(self) -> Decoded<()> {
        require!(self.0.is_empty(), UnknownField);
        Ok(())
    }

    /// Reads all remaining fields. Error messages use `name` in place of each field's own name.
    pub(in crate::dec) fn rest<T>(
        self,
        name: &'static str,
        read: impl Fn(PayloadField<'a>) -> Decoded<T>,
    ) -> Decoded<BTreeMap<Label, T>> {
        self.0.into_iter().map(|(key, item)| Ok((key.parse()?, read(PayloadField { name, item })?))).collect()
    }
}

impl<'a> PayloadField<'a> {
    pub(in crate::dec) fn invalid(&self, expected: &'static str) -> Violation {
        Violation::InvalidField { field: self.name, expected }
    }

    /// Reads the field as a map, or as a byte string that contains an encoded map.
    pub(in crate::dec) fn map(self) -> Decoded<PayloadMap<'a>> {
        match self.item {
            Item::Map(entries) => Ok(PayloadMap(entries)),
            Item::Bytes(std::borrow::Cow::Borrowed(bytes)) => PayloadMap::read(bytes),
            _ => Err(self.invalid("a map")),
        }
    }

    /// Extracts `val` from a field of the form `{val: ..., ...}`.
    pub(in crate::dec) fn val(self) -> Decoded<Self> {
        let name = self.name;
        let val = self.map()?.take("val").ok_or(Violation::MissingField { field: name })?;
        Ok(Self { name, ..val })
    }

    pub(in crate::dec) fn list<T>(self, read: impl FnMut(Self) -> Decoded<T>) -> Decoded<Vec<T>> {
        let Item::Array(items) = self.item else { return Err(self.invalid("a list")) };
        items.into_iter().map(|item| Self { name: self.name, item }).map(read).collect()
    }

    pub(in crate::dec) fn as_str(&self) -> Decoded<&str> {
        self.item.as_text().ok_or_else(|| self.invalid("text"))
    }

    pub(in crate::dec) fn text(self) -> Decoded<String> {
        self.as_str().map(str::to_owned)
    }

    pub(in crate::dec) fn bytes(self) -> Decoded<Vec<u8>> {
        if let Item::Bytes(bytes) = self.item { Ok(bytes.into_owned()) } else { Err(self.invalid("bytes")) }
    }

    pub(in crate::dec) fn parse<T: FromStr<Err = Violation>>(self) -> Decoded<T> {
        self.as_str()?.parse()
    }

    pub(in crate::dec) fn hex_id<T: FromStr>(self) -> Decoded<T> {
        self.as_str()?.parse().map_err(|_| self.invalid("an id in lower-case hex"))
    }

    pub(in crate::dec) fn flag(self) -> Decoded<bool> {
        if let Item::Bool(flag) = self.item { Ok(flag) } else { Err(self.invalid("true or false")) }
    }

    pub(in crate::dec) fn decimal(self) -> Decoded<Decimal> {
        match self.item {
            Item::Unsigned(whole) => Ok(whole.into()),
            Item::Double(bits) => Decimal::from_double(bits),
            Item::Text(text) => text.parse(),
            Item::Negative(_) => Err(Violation::OutOfRange),
            _ => Err(Violation::NotANumber),
        }
    }

    /// Reads an integer no greater than `most`. `expected` describes the valid range in the error message.
    pub(in crate::dec) fn at_most<T: TryFrom<u64>>(self, most: u64, expected: &'static str) -> Decoded<T> {
        let invalid = self.invalid(expected);
        let whole = self.decimal().ok().and_then(Decimal::whole).filter(|whole| *whole <= most);
        whole.and_then(|whole| whole.try_into().ok()).ok_or(invalid)
    }

    pub(in crate::dec) fn integer<T: TryFrom<u64>>(self) -> Decoded<T> {
        self.at_most(u32::MAX.into(), "an integer from 0 to 4294967295")
    }

    /// Reads the number of decimal places of the coin or of a token.
    pub(in crate::dec) fn decimals(self) -> Decoded<u8> {
        self.at_most(9, "an integer from 0 to 9")
    }

    /// Reads a time in seconds since 1970, and returns it in whole milliseconds.
    pub(in crate::dec) fn time_ms(self) -> Decoded<u64> {
        let invalid = self.invalid("a number of seconds since 1970");
        self.decimal().ok().and_then(|seconds| seconds.truncated(3)).ok_or(invalid)
    }

    pub(in crate::dec) fn reference(self) -> Decoded<RecordReference> {
        let field = self.name;
        let invalid = self.invalid("[name, group, DID]");
        let [name, group, did] =
            self.list(Self::text).ok().and_then(|parts| parts.try_into().ok()).ok_or(invalid)?;
        require!(did == DID, ForeignDid);
        Ok(RecordReference { field, name, group })
    }
}

/// A reference to a record: the payload's `Name`, or an element of its `To`.
pub(in crate::dec) struct RecordReference {
    field: &'static str,
    name: String,
    group: String,
}

impl RecordReference {
    pub(in crate::dec) fn is(&self, group: RecordGroup, name: &str) -> bool {
        self.group == group.as_str() && self.name == name
    }

    /// Checks that the reference belongs to `group`, then parses its name. The check matters because the id of an alias
    /// or target looks like an account id, and coins paid to such an id could never be spent.
    pub(in crate::dec) fn within<T: FromStr<Err = Violation>>(&self, group: RecordGroup) -> Decoded<T> {
        require!(
            self.group == group.as_str(),
            InvalidField { field: self.field, expected: "of the group that the verb acts on" }
        );
        self.name.parse()
    }
}
