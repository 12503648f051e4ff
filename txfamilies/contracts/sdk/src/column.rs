//! The types that a field of a row can have.

use std::borrow::Cow;

use crate::dec::{Account, Amount};
use crate::{Key, Result};

/// What a column holds.
#[derive(Clone, Debug, PartialEq)]
pub enum Value<'a> {
    /// NULL.
    Null,
    /// A BOOL.
    Bool(bool),
    /// An integer of any size, or a TIMESTAMP in milliseconds since 1970.
    Integer(i64),
    /// A FLOAT or a DOUBLE.
    Double(f64),
    /// A STRING or a DECIMAL.
    Text(Cow<'a, str>),
    /// A BLOB.
    Blob(&'a [u8]),
}

impl Value<'_> {
    /// `None` unless it is a STRING or a DECIMAL.
    pub fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }
}

/// A type that a field of a [`Row`](trait@crate::Row) can have.
///
/// `#[derive(Column)]` stores an enum without fields as a STRING: the variant's name in snake case. To rename
/// a variant and keep its rows, give it `#[column(name = "OLD_NAME")]`.
pub trait Column: Sized {
    /// The column's type, unless the field names another.
    const TYPE: &'static str;
    /// Whether [`Value::Null`] stands for one of its values.
    const ALLOWS_NULL: bool = false;

    /// What to store. The node checks it against the column's type.
    fn to_value(&self) -> Result<Value<'_>>;

    /// `None` if the stored value does not fit.
    fn from_value(value: Value<'_>) -> Option<Self>;

    /// The type's path, and the stored names of an enum's variants.
    #[doc(hidden)]
    fn rust_type() -> (&'static str, &'static [&'static str]) {
        (std::any::type_name::<Self>(), &[])
    }
}

/// What can be given for a key's field of the type `T`: that type, a reference to it, or a `&str` for a `String`.
pub trait KeyFor<T> {
    #[doc(hidden)]
    fn to_key(&self) -> Result<Value<'_>>;
}

impl<T: Column> KeyFor<T> for T {
    fn to_key(&self) -> Result<Value<'_>> {
        self.to_value()
    }
}

impl<T: Column> KeyFor<T> for &T {
    fn to_key(&self) -> Result<Value<'_>> {
        self.to_value()
    }
}

impl KeyFor<String> for &str {
    fn to_key(&self) -> Result<Value<'_>> {
        Ok(Value::Text(Cow::Borrowed(self)))
    }
}

impl<T: Column> Column for Option<T> {
    const TYPE: &'static str = T::TYPE;
    const ALLOWS_NULL: bool = true;

    fn to_value(&self) -> Result<Value<'_>> {
        self.as_ref().map_or(Ok(Value::Null), T::to_value)
    }

    fn from_value(value: Value<'_>) -> Option<Self> {
        if matches!(value, Value::Null) { Some(None) } else { T::from_value(value).map(Some) }
    }

    fn rust_type() -> (&'static str, &'static [&'static str]) {
        T::rust_type()
    }
}

/// Each line has the types with their columns, the variant of [`Value`], and the conversions to and from its content.
macro_rules! columns {
    ($($($rust:ty: $kind:literal),+ => $variant:ident, |$this:ident| $to:expr, |$stored:ident| $from:expr;)+) => {$($(
        impl Column for $rust {
            const TYPE: &'static str = $kind;

            #[allow(clippy::unnecessary_fallible_conversions, clippy::useless_conversion)]
            fn to_value(&self) -> Result<Value<'_>> {
                let $this = self;
                Ok(Value::$variant($to))
            }

            #[allow(clippy::useless_conversion, clippy::unnecessary_cast)]
            fn from_value(value: Value<'_>) -> Option<Self> {
                let Value::$variant($stored) = value else { return None };
                $from
            }
        }
    )+)+};
}

columns! {
    bool: "BOOL" => Bool, |it| *it, |stored| Some(stored);
    i8: "BYTE", u8: "SHORT", i16: "SHORT", u16: "INTEGER", i32: "INTEGER", u32: "LONG", i64: "LONG", u64: "LONG"
        => Integer, |it| i64::try_from(*it).or(Err("A number is too large for a column"))?, |stored| stored.try_into().ok();
    f32: "FLOAT", f64: "DOUBLE" => Double, |it| (*it).into(), |stored| Some(stored as Self);
    String: "STRING", Key: "STRING", Account: "STRING"
        => Text, |it| it.as_str().into(), |stored| stored.into_owned().try_into().ok();
    Amount: "DECIMAL(18,2)" => Text, |it| String::from(*it).into(), |stored| stored.parse().ok();
    Vec<u8>: "BLOB" => Blob, |it| it, |stored| Some(stored.into());
}
