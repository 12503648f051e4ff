//! Compares the Rust types of a table's columns in two modules. The ledger sees only the columns' types, which stay the
//! same if a variant is renamed or an `i64` becomes a `u32`.

use std::collections::BTreeMap;

use contracts::CompiledModule;
use ledger_types::contract::ContractModule as _;
use serde::Deserialize;
use txfamilies::container::{Declaration, Definition, Identifier};

use super::code::Code;

/// What the SDK adds to a module's schema. Like all of that, it is the author's word.
#[derive(Default, Deserialize)]
pub(super) struct RustTypes {
    /// By table and column.
    #[serde(rename = "x-dgt-tables")]
    tables: BTreeMap<String, BTreeMap<String, RustType>>,
}

/// That of a field, without `Option`.
#[derive(Deserialize)]
struct RustType {
    rust: String,
    /// As they are stored. Empty unless it is an enum.
    #[serde(default)]
    variants: Vec<String>,
}

impl RustTypes {
    pub(super) fn of(code: &Code) -> Self {
        let schema = code.module.as_ref().ok().and_then(CompiledModule::schema);
        schema.and_then(|json| serde_json::from_str(json).ok()).unwrap_or_default()
    }

    fn find(&self, table: &Identifier, column: &Identifier) -> Option<&RustType> {
        let (_, columns) = self.tables.iter().find(|(name, _)| table.matches(name))?;
        columns.iter().find(|(name, _)| column.matches(name)).map(|(_, it)| it)
    }

    /// Says where rows that the `replaced` module wrote may not fit this one. `stored` is the present container.
    pub(super) fn misfits(
        &self,
        replaced: &Self,
        table: &Declaration,
        stored: Option<&Definition>,
    ) -> Vec<String> {
        let (mut misfits, mut unknown) = (Vec::new(), Vec::new());
        let written = stored.filter(|it| it.contract.is_some()).map_or(&[][..], |it| it.schema.columns());
        for column in table.schema.columns().iter().map(|it| &it.name) {
            let Some((old, new)) = replaced.find(&table.name, column).zip(self.find(&table.name, column))
            else {
                unknown.extend(written.iter().any(|it| it.name == *column).then_some(column.as_str()));
                continue;
            };
            let effect = match table.schema.key_columns().any(|it| it.name == *column) {
                true => "the contract no longer finds such a row",
                false => "a call that reads such a row is rejected",
            };
            misfits.extend(old.loss(new).map(|loss| format!("{}.{column}: {loss}; {effect}", table.name)));
        }
        if !unknown.is_empty() {
            let cause = match self.tables.is_empty() {
                true => "the new module does not name its Rust types",
                false => "no present module names the Rust types that wrote them",
            };
            misfits.push(format!(
                "the stored values of {} ({}) may not fit the new types: {cause}. Check in the source that no enum \
                 variant was renamed or removed, and that no type was narrowed",
                table.name,
                unknown.join(", ")
            ));
        }
        misfits
    }
}

impl RustType {
    /// What this type can store and `new` may not read.
    fn loss(&self, new: &Self) -> Option<String> {
        if !self.variants.is_empty() && !new.variants.is_empty() {
            let lost = Vec::from_iter(self.variants.iter().filter(|it| !new.variants.contains(it)));
            return lost.first().map(|first| {
                format!(
                    "{} no longer defines {lost:?}, but existing rows might still contain those values. If you \
                     renamed a variant, keep its stored name with #[column(name = {first:?})]",
                    new.rust
                )
            });
        }
        let fits = match (self.range(), new.range()) {
            _ if self.variants.is_empty() && !new.variants.is_empty() => false,
            (Some(old), Some(new)) => new.0 <= old.0 && old.1 <= new.1,
            _ => {
                let is_wider = matches!((&*self.rust, &*new.rust), (_, "String") | ("f32", "f64"));
                is_wider || self.rust == new.rust
            }
        };
        (!fits).then(|| {
            format!(
                "the type {} becomes {}, and some stored values may not fit the new type",
                self.rust, new.rust
            )
        })
    }

    /// The least and the greatest value that an integer type can have in a column.
    fn range(&self) -> Option<(i64, i64)> {
        Some(match &*self.rust {
            "i8" => (i8::MIN.into(), i8::MAX.into()),
            "i16" => (i16::MIN.into(), i16::MAX.into()),
            "i32" => (i32::MIN.into(), i32::MAX.into()),
            "i64" => (i64::MIN, i64::MAX),
            "u8" => (0, u8::MAX.into()),
            "u16" => (0, u16::MAX.into()),
            "u32" => (0, u32::MAX.into()),
            "u64" => (0, i64::MAX),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::RustType;

    #[test]
    fn only_a_type_that_reads_all_old_values_fits() {
        let parse = |text: &str| {
            let mut words = text.split(' ').map(str::to_owned);
            RustType { rust: words.next().unwrap(), variants: words.collect() }
        };
        for (old, new, fits, fits_back) in [
            ("u32", "u64", true, false),
            ("u64", "i64", true, false),
            ("u8", "i16", true, false),
            ("u16", "i16", false, false),
            ("f32", "f64", true, false),
            ("Key", "String", true, false),
            ("Key", "Account", false, false),
            ("Metal gold", "String", true, false),
            ("Metal gold", "Metal tin gold", true, false),
            ("Metal gold tin", "Ware tin gold", true, true),
            ("Own", "Own", true, true),
        ] {
            let [was, is] = [old, new].map(parse);
            assert_eq!([was.loss(&is).is_none(), is.loss(&was).is_none()], [fits, fits_back], "{old}, {new}");
        }
    }
}
