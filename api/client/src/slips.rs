//! Recognizes a private value at the end of a public text, as in `D-1,950000`. The other clients have the same rule.

use txfamilies::container::{ColumnType, Definition, RowError, Slip, Value};

/// With `=`, the rule also covers a misspelt name, as in `D-1,prise=950000`. A space is no separator, because
/// texts such as `Lot 7` and `Main Street 12` are ordinary.
const SEPARATORS: [char; 5] = [',', ';', '|', '=', '\t'];
/// Shorter hex is often a word or a number, such as `cafe` or `30`.
const BLOB_DIGITS: usize = 16;
const DATE: &str = "0000-00-00";
/// The longest time of day and zone after a date.
const TIME_BYTES: usize = 25;

/// The worst slip in a whole row.
pub fn slip_in(container: &Definition, row: &[Value]) -> Option<Slip> {
    container.slip_in(row, false).or_else(|| trailing_slip_in(container, row))
}

/// Finds a public text that ends in a separator and what may be the value of an empty private column.
pub fn trailing_slip_in(container: &Definition, row: &[Value]) -> Option<Slip> {
    let (privacy, commitment) = (container.options.private.as_ref()?, container.commitment_position()?);
    let columns = container.schema.columns();
    let public = columns[..commitment].iter().chain(&columns[commitment + 1..]);
    for (column, value) in public.zip(row) {
        let Value::Text(text) = value else { continue };
        if column.kind != ColumnType::String {
            continue;
        }
        for (at, private) in (columns.len() - 1..).zip(&privacy.columns) {
            if is_empty(row.get(at)) && ends_in_value(text, private.kind) {
                let reason = format!(
                    "this text will be public for ever, but its end looks like a value of {}, and that private \
                     column is empty",
                    private.name
                );
                return Some(Slip::Possible(RowError { column: Some(column.name.clone()), reason }));
            }
        }
    }
    None
}

fn is_empty(value: Option<&Value>) -> bool {
    match value {
        Some(Value::Text(text)) => text.is_empty(),
        Some(Value::Blob(bytes)) => bytes.is_empty(),
        other => matches!(other, None | Some(Value::Null)),
    }
}

fn ends_in_value(text: &str, kind: ColumnType) -> bool {
    let text = text.trim_end_matches([' ', '\t']);
    let Some((_, last)) = text.rsplit_once(SEPARATORS) else { return false };
    let unsigned = last.strip_prefix(['+', '-']).unwrap_or(last);
    match kind {
        // Every text would be a valid value.
        ColumnType::String => false,
        ColumnType::Bool => last.eq_ignore_ascii_case("true") || last.eq_ignore_ascii_case("false"),
        ColumnType::Byte | ColumnType::Short | ColumnType::Integer | ColumnType::Long => is_digits(unsigned),
        ColumnType::Float | ColumnType::Double | ColumnType::Decimal(_) => {
            unsigned.splitn(2, '.').all(is_digits)
        }
        ColumnType::Blob => last.len() >= BLOB_DIGITS && last.bytes().all(|byte| byte.is_ascii_hexdigit()),
        ColumnType::Timestamp => is_time(last),
    }
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

fn is_time(text: &str) -> bool {
    let Some((date, time)) = text.split_at_checked(DATE.len()) else { return false };
    let shape = date.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte });
    shape.eq(DATE.bytes())
        && time.len() <= TIME_BYTES
        && time.bytes().all(|byte| byte.is_ascii_digit() || b"TtZz:.+- ".contains(&byte))
}
