//! The type `DECIMAL(p,s)`, from protocol 3 on. A value is stored as text with exactly `s` decimals, so it is exact and
//! readable wherever a row appears, even without its container's definition.

use std::fmt;

use super::value::{Value, quoted};

/// Limits the time for one value. Leading and trailing zeros count.
const TEXT_BYTES: usize = 64;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DecimalType {
    precision: u8,
    scale: u8,
}

impl DecimalType {
    /// With this many digits, a value's units fit in an `i64`.
    pub const MAX_PRECISION: u8 = 18;

    pub fn new(precision: u8, scale: u8) -> Result<Self, String> {
        match (1..=Self::MAX_PRECISION).contains(&precision) && scale <= precision {
            true => Ok(Self { precision, scale }),
            false => Err(usage()),
        }
    }

    /// Parses a type such as `DECIMAL(12,2)`. Returns `None` if the text names another type.
    pub(super) fn of_name(text: &str) -> Option<Result<Self, String>> {
        let (name, rest) = text.split_at_checked("DECIMAL".len())?;
        let number = |text: &str| text.trim_matches(' ').parse().ok();
        let parse = || {
            let inside = rest.trim_start_matches(' ').strip_prefix('(')?.strip_suffix(')')?;
            let (precision, scale) = inside.split_once(',')?;
            Self::new(number(precision)?, number(scale)?).ok()
        };
        name.eq_ignore_ascii_case("DECIMAL").then(|| parse().ok_or_else(usage))
    }

    /// The number of digits in all.
    pub fn precision(self) -> u8 {
        self.precision
    }

    /// The number of digits after the point.
    pub fn scale(self) -> u8 {
        self.scale
    }

    /// Converts text such as `-12.5` to units of the last decimal. Never rounds.
    pub fn units(self, text: &str) -> Result<i64, String> {
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (whole, fraction) = unsigned.split_once('.').unwrap_or((unsigned, ""));
        let mut digits = whole.bytes().chain(fraction.bytes()).peekable();
        if text.len() > TEXT_BYTES || digits.peek().is_none() || !digits.all(|byte| byte.is_ascii_digit()) {
            return Err(format!("{} is not a {self}", quoted(text)));
        }
        let (whole, fraction) = (whole.trim_start_matches('0'), fraction.trim_end_matches('0'));
        let Some(zeros) = usize::from(self.scale).checked_sub(fraction.len()) else {
            return Err(format!("{} has too many decimals for a {self}", quoted(text)));
        };
        if whole.len() > usize::from(self.precision - self.scale) {
            return Err(format!("{} is too large for a {self}", quoted(text)));
        }
        let digits = whole.bytes().chain(fraction.bytes()).chain(std::iter::repeat_n(b'0', zeros));
        let units = digits.fold(0, |units, digit| 10 * units + i64::from(digit - b'0'));
        Ok(if text.starts_with('-') { -units } else { units })
    }

    /// Writes units of the last decimal as a number. A sum may have more digits than the type.
    pub fn text(self, units: i128) -> String {
        let scale = usize::from(self.scale);
        let digits = format!("{:01$}", units.unsigned_abs(), scale + 1);
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        [if units < 0 { "-" } else { "" }, whole, if scale > 0 { "." } else { "" }, fraction].concat()
    }

    /// Converts a value to its stored form. A float is refused, because its sender may have rounded it already.
    pub(super) fn accept(self, value: &Value) -> Result<Value, String> {
        let units = match value {
            Value::Null => return Ok(Value::Null),
            Value::Integer(number) => self.units(&number.to_string())?,
            Value::Text(text) => self.units(text)?,
            other => return Err(format!("{} is not a {self}: send text or an integer", other.describe())),
        };
        Ok(Value::Text(self.text(units.into())))
    }
}

fn usage() -> String {
    let most = DecimalType::MAX_PRECISION;
    format!("expected DECIMAL(p,s) with 1 to {most} digits, s of them after the point, such as DECIMAL(12,2)")
}

impl fmt::Display for DecimalType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("DECIMAL({},{})", self.precision, self.scale))
    }
}
