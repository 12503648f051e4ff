//! Translates the type names of common databases into the types of containers, for commands and libraries. The ledger
//! takes only its own names, so no result of a block depends on this module.

use super::decimal::DecimalType;
use super::value::ColumnType;

const AMOUNT: &str = "DECIMAL(18,2), which has 18 digits, 2 of them after the point";

/// The type that a text such as `VARCHAR(20)` or `timestamp(3) with time zone` names.
pub fn parse_sql_type(text: &str) -> Result<ColumnType, String> {
    let sized = text.split_once('(').and_then(|(before, rest)| Some((before, rest.split_once(')')?)));
    let (before, (size, after)) = sized.unwrap_or((text, ("", "")));
    let words: Vec<&str> = before.split_whitespace().chain(after.split_whitespace()).collect();
    let size: String = size.split_whitespace().collect();
    let (kind, _caveat) = sql_type(&words.join(" "), &size, text)?;
    Ok(kind)
}

/// The type with this `name`, and how it differs from what the name promises. `size` is what stands in parentheses,
/// without spaces. `written` is the whole type, for an error.
pub fn sql_type(name: &str, size: &str, written: &str) -> Result<(ColumnType, Option<&'static str>), String> {
    let name = name.to_ascii_uppercase();
    let is_sized = !size.is_empty();
    let length = (is_sized && !size.eq_ignore_ascii_case("max")).then_some("the length is not enforced");
    let width = is_sized.then_some("the number of digits is not enforced");
    Ok(match name.as_str() {
        "BOOL" | "BOOLEAN" if !is_sized => (ColumnType::Bool, None),
        "BYTE" | "TINYINT" => (ColumnType::Byte, width),
        "SHORT" | "SMALLINT" | "INT2" => (ColumnType::Short, width),
        "INTEGER" | "INT" | "INT4" | "MEDIUMINT" => (ColumnType::Integer, width),
        "LONG" | "BIGINT" | "INT8" => (ColumnType::Long, width),
        "FLOAT" | "REAL" | "DOUBLE" | "DOUBLE PRECISION" if size.contains(',') => {
            return Err(format!("a {name} has no fixed number of decimals; use DECIMAL({size}), or DOUBLE"));
        }
        "FLOAT" | "FLOAT4" if !is_sized => (ColumnType::Float, None),
        // REAL has 4 bytes in PostgreSQL and 8 in SQLite. The wider type loses nothing of either.
        "FLOAT" | "REAL" => (ColumnType::Double, Some("it keeps about 16 digits; for amounts, use DECIMAL")),
        "DOUBLE" | "DOUBLE PRECISION" | "FLOAT8" if !is_sized => (ColumnType::Double, None),
        "DECIMAL" | "NUMERIC" | "DEC" | "NUMBER" => (ColumnType::Decimal(decimal(&name, size)?), None),
        "STRING" | "TEXT" | "CLOB" | "CHAR" | "CHARACTER" | "CHARACTER VARYING" | "VARCHAR" | "NCHAR"
        | "NVARCHAR" | "VARCHAR2" => (ColumnType::String, length),
        "UUID" | "JSON" | "JSONB" => (ColumnType::String, Some("it accepts any text")),
        "BLOB" | "BYTEA" | "BINARY" | "VARBINARY" => (ColumnType::Blob, length),
        "DATE" => {
            (ColumnType::Timestamp, Some("it also accepts a time of day; a date alone is midnight UTC"))
        }
        "TIMESTAMP"
        | "TIMESTAMPTZ"
        | "TIMESTAMP WITH TIME ZONE"
        | "TIMESTAMP WITHOUT TIME ZONE"
        | "DATETIME"
        | "DATETIME2" => {
            let differs = is_sized && size != "3";
            (ColumnType::Timestamp, differs.then_some("it keeps milliseconds, no more and no less"))
        }
        "MONEY" | "SMALLMONEY" | "CURRENCY" => {
            return Err(format!(
                "the type {name} is not supported, because its number of digits differs between databases. Instead, \
                 use a type such as {AMOUNT}"
            ));
        }
        "SERIAL" | "SMALLSERIAL" | "BIGSERIAL" => {
            return Err("a container does not number its rows; use LONG, and supply the numbers".to_owned());
        }
        "TIME" | "INTERVAL" => {
            return Err(format!(
                "there is no type {name}. Store the value as a STRING, or as a number of seconds in a \
                 LONG"
            ));
        }
        _ => {
            let known = ColumnType::ALL.map(ColumnType::name).join(", ");
            let problem = match written {
                "" => "the type is missing".to_owned(),
                _ => format!("unknown type {written:?}"),
            };
            return Err(format!("{problem}: use one of {known}, DECIMAL(p,s)"));
        }
    })
}

fn decimal(name: &str, size: &str) -> Result<DecimalType, String> {
    let (precision, scale) = size.split_once(',').unwrap_or((size, "0"));
    let (Ok(precision), Ok(scale)) = (precision.parse::<u32>(), scale.parse::<u32>()) else {
        return Err(format!("{name} needs its number of digits, as in {AMOUNT}"));
    };
    let most = DecimalType::MAX_PRECISION;
    let Some(precision) = u8::try_from(precision).ok().filter(|precision| *precision <= most) else {
        let fitting = if scale < most.into() { scale } else { 2 };
        return Err(format!(
            "a DECIMAL has at most {most} digits; use DECIMAL({most},{fitting}), or STRING for longer numbers"
        ));
    };
    DecimalType::new(precision, scale.try_into().unwrap_or(u8::MAX))
}
