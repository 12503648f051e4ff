//! Says what private values a command is about to erase, and asks. No block has them, so nothing brings them back.

use anyhow::{Error, Result};
use txfamilies::container::{Definition, Identifier, StoredRow, Value};

use super::remote::{self, LARGEST_PAGE};
use super::writer::ContainerWriter;
use crate::ask::{NoDoubt, confirm, warn};
use crate::output::rows_text;

/// Counting stops here, so that the question comes soon.
const COUNTED_ROWS: u64 = 100_000;

pub(super) enum Erasure<'a> {
    /// `put` changes the values of a row.
    Replace(&'a Identifier),
    Delete(&'a Identifier),
    /// Rows will expire at this age, in milliseconds, which is lower than before.
    Expire(&'a ContainerWriter, &'a Definition, u64),
    Drop(&'a ContainerWriter, &'a Definition),
}

impl Erasure<'_> {
    /// Warns, and asks a person at a terminal.
    pub(super) fn confirm(&self) -> Result<()> {
        let (what, flag) = match *self {
            Self::Replace(name) => (format!("the old private values of 1 row of {name}"), "--replace"),
            Self::Delete(name) => (format!("the private values of 1 row of {name}"), "--force"),
            Self::Expire(writer, container, age_ms) => {
                let limit = writer.now_ms().cast_signed().saturating_sub_unsigned(age_ms);
                let rows = count(writer, container, Some(limit))?;
                let (name, age) = (&container.name, age_in_words(age_ms));
                (
                    format!(
                        "the private values of {rows} of {name} now, and those of every row at the age of {age}"
                    ),
                    "--force",
                )
            }
            Self::Drop(writer, container) => (
                format!("the private values of {} of {}", count(writer, container, None)?, container.name),
                "--force",
            ),
        };
        warn(
            NoDoubt::Asked,
            format_args!("all holders will permanently erase {what}; pass {flag} to skip this warning"),
        );
        confirm("Erase them?")
    }
}

/// How many rows the container has, up to a time or in all.
fn count(writer: &ContainerWriter, container: &Definition, until: Option<i64>) -> Result<String> {
    let (prefix, last) =
        (container.rows_prefix(), container.last_address(&Value::Integer(until.unwrap_or(i64::MAX))));
    let unexpired =
        container.expiry_limit(writer.now_ms()).map_or(Value::Null, |limit| Value::Integer(limit + 1));
    let (mut next, mut rows) = (Some(container.first_address(&unexpired)), 0);
    while let Some(from) = next.filter(|from| *from <= last) {
        if rows >= COUNTED_ROWS {
            return Ok(format!("more than {}", rows_text(rows)));
        }
        let page = writer.nodes.retry(|node| remote::values(node, prefix, from, LARGEST_PAGE))?;
        for (_, value) in page.values.iter().filter(|(address, _)| *address <= last) {
            rows += u64::from(StoredRow::decode(value).map_err(Error::msg)?.drops == container.drops);
        }
        next = page.next;
    }
    Ok(rows_text(rows))
}

/// In the largest unit that gives a whole number, so that nobody takes `6m` for six months.
pub(super) fn age_in_words(ms: u64) -> String {
    const SECONDS: [(u64, &str); 6] = [
        (31_557_600, "year"),
        (2_630_016, "month"),
        (86_400, "day"),
        (3_600, "hour"),
        (60, "minute"),
        (1, "second"),
    ];
    let mut units = SECONDS.into_iter().map(|(seconds, unit)| (seconds * 1_000, unit));
    let (size, unit) = units.find(|(size, _)| ms.is_multiple_of(*size)).unwrap_or((1, "millisecond"));
    format!("{} {unit}{}", ms / size, if ms == size { "" } else { "s" })
}
