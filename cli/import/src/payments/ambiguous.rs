//! Amounts such as `25.000` and `1,234`, whose sign is a decimal sign to some readers and separates thousands to others.

use crate::number::{DecimalSign, WrittenNumber};

/// The two readings of an amount, each written so that it has no other reading.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AmbiguousAmount {
    /// The amount if its sign is a decimal sign. It is written with a decimal point.
    pub smaller: String,
    /// The amount if its sign separates thousands.
    pub larger: String,
}

impl AmbiguousAmount {
    /// Returns `None` unless the text has two readings.
    pub fn of(text: &str) -> Option<Self> {
        Self::between(&DecimalSign::Point.read(text)?, &DecimalSign::Comma.read(text)?)
    }

    /// Compares the readings with a decimal point and with a decimal comma.
    pub(super) fn between(point: &WrittenNumber, comma: &WrittenNumber) -> Option<Self> {
        if point.plain() == comma.plain() {
            return None;
        }
        let (with_fraction, grouped) = if point.is_grouped { (comma, point) } else { (point, comma) };
        let mut smaller = with_fraction.plain();
        // Four digits are no group of thousands.
        if !with_fraction.fraction.ends_with('0') {
            smaller.push('0');
        }
        Some(Self { smaller, larger: grouped.plain() })
    }
}
