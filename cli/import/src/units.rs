//! Notices a column whose numbers have different currencies or units. Only the numbers are stored.

use txfamilies::container::Identifier;

use crate::number::{currency_in, narrowed};
use crate::records::{CellKind, CsvCell, CsvRecord};
use crate::source::quoted;

/// The signs of currencies, each with the codes that it can stand for.
const SIGNS: &str = "€=EUR £=GBP ₹=INR ₩=KRW ₽=RUB руб.=RUB ₺=TRY ₪=ILS ₫=VND ₴=UAH ₦=NGN ₱=PHP ฿=THB 円=JPY 元=CNY \
    US$=USD A$=AUD C$=CAD R$=BRL HK$=HKD NZ$=NZD S$=SGD zł=PLN Kč=CZK Ft=HUF Fr.=CHF SFr.=CHF Rp=IDR lei=RON \
    $=USD,AUD,CAD,HKD,MXN,NZD,SGD ¥=JPY,CNY ￥=JPY,CNY kr=DKK,ISK,NOK,SEK kr.=DKK,ISK,NOK,SEK Rs=INR,LKR,PKR Rs.=INR,LKR,PKR";
/// Stands for the unit of a real percentage, which holds 0.19 where a cell with the literal unit `%` holds 19.
const HUNDREDTHS: &str = "";

/// The first two units that differ, each with its first cell.
#[derive(Clone, Default)]
struct FirstUnits(Vec<(String, String)>);

#[derive(Clone, Default)]
pub(crate) struct UnitWatch {
    all: FirstUnits,
    /// Whether some row has no imported cell that names its unit.
    loses_unit: bool,
}

impl FirstUnits {
    fn add(&mut self, unit: &str, cell: impl FnOnce() -> String) {
        if self.0.len() < 2 && self.0.iter().all(|(known, _)| known != unit && code(known) != code(unit)) {
            self.0.push((unit.to_owned(), cell()));
        }
    }
}

impl UnitWatch {
    /// `unit` is that of the cell's number, and `imported` has the texts of all imported cells of its record.
    pub(crate) fn add<'a>(
        &mut self,
        record: &CsvRecord,
        cell: &CsvCell,
        unit: Option<&str>,
        mut imported: impl Iterator<Item = &'a str>,
    ) {
        let is_percentage = matches!(cell.kind, CellKind::Percentage);
        let Some(unit) = unit.or(is_percentage.then_some(HUNDREDTHS)) else { return };
        self.all.add(unit, || describe(cell.text.trim(), unit, record.line));
        self.loses_unit = self.loses_unit || is_percentage || !imported.any(|text| names(text.trim(), unit));
    }

    /// Fails if numbers with different units would end up in one column.
    pub(crate) fn conclude(&self, name: &Identifier, notes: &mut Vec<String>) -> Result<(), String> {
        let is_money = self.all.0.iter().any(|(unit, _)| currency_in(unit).is_some());
        let (noun, nouns) = if is_money { ("currency", "currencies") } else { ("unit", "units") };
        match &self.all.0[..] {
            _ if !self.loses_unit => {}
            [(unit, _)] if unit != HUNDREDTHS => {
                notes.push(format!("column {name}: the {noun} {} is not stored", unit.escape_debug()));
            }
            [(first, one), (second, other)] => {
                let cure = if first == HUNDREDTHS || second == HUNDREDTHS {
                    "give all its cells the same format".to_owned()
                } else {
                    format!("give the {noun} its own column")
                };
                return Err(format!(
                    "column {name}: {one} and {other} have different {nouns}. Either {cure}, or keep the values as \
                     text. To keep them as text in a new container, pass --create with --type {name}=STRING"
                ));
            }
            _ => {}
        }
        Ok(())
    }
}

fn describe(text: &str, unit: &str, line: u64) -> String {
    match unit {
        HUNDREDTHS => format!("the percentage {text} in line {line}"),
        _ if narrowed(text).contains(unit) => format!("{} in line {line}", quoted(text)),
        // In a sheet, the unit is not part of the text.
        _ => format!("{} in line {line}", quoted(&format!("{text} {unit}"))),
    }
}

/// `EUR` for `€`. A sign of several currencies gives all their codes, and any other unit itself.
fn code(unit: &str) -> &str {
    SIGNS.split(' ').find_map(|entry| entry.strip_prefix(unit)?.strip_prefix('=')).unwrap_or(unit)
}

/// Whether two signs or codes can stand for one currency, as `$` and `USD` can.
pub(crate) fn may_be_same_currency(one: &str, other: &str) -> bool {
    names(one, other) || names(other, one)
}

/// Whether a cell says what the unit says, as `USD` does for `$`.
fn names(text: &str, unit: &str) -> bool {
    text == unit || code(unit).split(',').any(|it| it.eq_ignore_ascii_case(code(text)))
}
