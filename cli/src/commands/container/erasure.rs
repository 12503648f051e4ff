//! Prompts and refusals before a command erases what nothing brings back: private values, and rows that expire.

use anyhow::{Error, Result};
use txfamilies::container::{Definition, Identifier, StoredRow, Value};

use super::remote::{self, LARGEST_PAGE};
use super::writer::ContainerWriter;
use crate::ask::{confirm_or_refuse, has_person};
use crate::duration::{MONTH_SECONDS, YEAR_SECONDS};
use crate::output::rows_text;

/// Counting stops here, so that the question comes soon.
const COUNTED_ROWS: u64 = 100_000;

pub(super) enum Erasure<'a> {
    /// `put` changes the values of a row.
    Replace(&'a Identifier),
    Delete(&'a Identifier),
    Drop(&'a ContainerWriter, &'a Definition),
}

impl Erasure<'_> {
    /// Prompts a person at a terminal. The command names its act, so a script needs no second consent.
    pub(super) fn prompt(&self) -> Result<()> {
        if !has_person() {
            return Ok(());
        }
        let (what, flag) = match *self {
            Self::Replace(name) => (format!("the old private values of 1 row of {name}"), "--replace"),
            Self::Delete(name) => (format!("the private values of 1 row of {name}"), "--force"),
            Self::Drop(writer, container) => (
                format!(
                    "the private values of {} of {}",
                    counted(count(writer, container, None)?),
                    container.name
                ),
                "--force",
            ),
        };
        let loss = format!("all holders will permanently erase {what}; {flag} skips this prompt");
        confirm_or_refuse(&format!("{loss}.\nErase them?"), &loss)
    }
}

/// Requires consent if stored rows have reached `age_ms`, because raising the age again does not bring them back.
pub(super) fn confirm_expiry(writer: &ContainerWriter, container: &Definition, age_ms: u64) -> Result<()> {
    let limit = writer.now_ms().cast_signed().saturating_sub_unsigned(age_ms);
    let rows = count(writer, container, Some(limit))?;
    if rows == 0 {
        return Ok(());
    }
    let loss = format!(
        "an age of {} would expire {} of {} at once, and for ever",
        age_in_words(age_ms),
        counted(rows),
        container.name
    );
    confirm_or_refuse(&format!("{loss}.\nErase them?"), format_args!("{loss}. To erase them, add --force"))
}

fn counted(rows: u64) -> String {
    if rows >= COUNTED_ROWS { format!("at least {}", rows_text(rows)) } else { rows_text(rows) }
}

/// How many rows the container has, up to a time or in all.
fn count(writer: &ContainerWriter, container: &Definition, until: Option<i64>) -> Result<u64> {
    let (prefix, last) =
        (container.rows_prefix(), container.last_address(&Value::Integer(until.unwrap_or(i64::MAX))));
    let unexpired =
        container.expiry_limit(writer.now_ms()).map_or(Value::Null, |limit| Value::Integer(limit + 1));
    let (mut next, mut rows) = (Some(container.first_address(&unexpired)), 0);
    while let Some(from) = next.filter(|from| *from <= last) {
        if rows >= COUNTED_ROWS {
            break;
        }
        let page = writer.nodes.retry(|node| remote::values(node, prefix, from, LARGEST_PAGE))?;
        for (_, value) in page.values.iter().filter(|(address, _)| *address <= last) {
            rows += u64::from(StoredRow::decode(value).map_err(Error::msg)?.drops == container.drops);
        }
        next = page.next;
    }
    Ok(rows)
}

/// In the largest unit that gives a whole number.
pub(super) fn age_in_words(ms: u64) -> String {
    const SECONDS: [(u64, &str); 6] = [
        (YEAR_SECONDS, "year"),
        (MONTH_SECONDS, "month"),
        (86_400, "day"),
        (3_600, "hour"),
        (60, "minute"),
        (1, "second"),
    ];
    let mut units = SECONDS.into_iter().map(|(seconds, unit)| (seconds * 1_000, unit));
    let (size, unit) = units.find(|(size, _)| ms.is_multiple_of(*size)).unwrap_or((1, "millisecond"));
    format!("{} {unit}{}", ms / size, if ms == size { "" } else { "s" })
}
