//! Reads a list of payments, for `dgt dec run` and for the checker who compares a run with a file.
//!
//! A payment cannot be corrected like an imported row. So where an import makes an assumption, this reader reports a
//! fault that names the option which resolves it. It reads on after a fault, to report all at once.

mod ambiguous;
mod cells;
mod columns;
mod shifted;
mod spellings;
mod totals;

use std::collections::BTreeMap;
use std::io::{Read, Seek};
use std::mem;

use txfamilies::dec::Decimal;

pub use self::ambiguous::AmbiguousAmount;
use self::cells::CellAmount;
use self::columns::PaymentColumns;
use self::shifted::CutAmounts;
pub use self::spellings::other_spellings;
use self::spellings::{rounded_ids, without_leading_zeros};
use self::totals::{RunningSums, TotalCheck, is_total_word, lacks_payment, may_be_label};
use crate::clues::{Clues, number_readings};
use crate::file::TableFile;
use crate::header::filled;
use crate::limits::FileLimits;
use crate::number::{DecimalSign, is_currency, is_number};
use crate::options::CsvOptions;
use crate::records::{CsvCell, CsvRecord, is_value};
use crate::separator;
use crate::source::{ImportError, quoted};
use crate::totals::{TotalLines, ends_with_total, is_only_total, total_label};
use crate::units::may_be_same_currency;

const MAY_BE_TOTAL: &str =
    "this may be a total of other lines; delete the line, or add --totals keep if it is a payment";

/// How to read a list of payments.
#[derive(Clone, Debug, Default)]
pub struct PaymentOptions {
    /// The columns in `mapped` and `headings` are named `to`, `amount` and `id`.
    pub format: CsvOptions,
    /// Whether a transfer id is taken although a spreadsheet may have changed it.
    pub takes_ids_as_read: bool,
    /// The coin's name, which a sheet may show beside an amount.
    pub coin: String,
    /// The coin's decimal places.
    pub decimals: u8,
    /// The most payments that the file may have.
    pub most_lines: usize,
}

/// One line of the file. A field is `None` if its cell has a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PaymentRow {
    /// The line of the file or the row of the sheet, counted from 1.
    pub line: u64,
    pub payee: Option<String>,
    pub amount: Option<Decimal>,
    pub id: Option<String>,
}

/// Why a line of the file cannot be paid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LineFault {
    pub line: u64,
    pub message: String,
}

/// The payments in a file. None of them may be made unless `faults` is empty.
#[derive(Clone, Debug, Default)]
pub struct PaymentList {
    pub rows: Vec<PaymentRow>,
    pub faults: Vec<LineFault>,
    /// How the file was read, and which lines are no payments.
    pub notes: Vec<String>,
}

impl PaymentList {
    /// Fails only if the file has no readable table of payments.
    pub fn read(source: impl Read + Seek, options: &PaymentOptions) -> Result<Self, ImportError> {
        let mut file = TableFile::open_within(source, &options.format, FileLimits::PAYMENTS)?;
        let columns = PaymentColumns::find(&mut file, &options.format, options.most_lines)?;
        let (list, amounts) = ListReader::read(&mut file, &columns, options)?;
        let Some(notation) = amounts.proven_notation() else { return Ok(list) };
        let mut decided = options.clone();
        decided.format.decimal = Some(notation.decimal());
        let (mut list, _) = ListReader::read(&mut file, &columns, &decided)?;
        let sign = if notation.decimal() == DecimalSign::Point { "point" } else { "comma" };
        list.notes.push(format!("the amounts have a decimal {sign}, as the whole column shows"));
        Ok(list)
    }
}

struct ListReader<'a> {
    columns: &'a PaymentColumns,
    options: &'a PaymentOptions,
    list: PaymentList,
    sums: RunningSums,
    /// The line of the latest payment, if it would be a total as the last one.
    last_total: Option<u64>,
    cut_amounts: CutAmounts,
    /// What the amounts show about their decimal sign.
    amounts: Clues,
    /// The first line of each transfer id, and its spelling there.
    ids: BTreeMap<String, (u64, String)>,
    /// The first decimal sign that an amount has shown, and its line.
    first_sign: Option<(DecimalSign, u64)>,
    first_currency: Option<(String, u64)>,
    /// The lines whose cell in the column of currencies is empty.
    without_currency: Vec<u64>,
}

impl<'a> ListReader<'a> {
    fn read(
        file: &mut TableFile<'_>,
        columns: &'a PaymentColumns,
        options: &'a PaymentOptions,
    ) -> Result<(PaymentList, Clues), ImportError> {
        let notes = file.notes().iter().chain([&columns.description]).cloned().collect();
        let mut reader = Self {
            columns,
            options,
            list: PaymentList { notes, ..PaymentList::default() },
            sums: RunningSums::default(),
            last_total: None,
            cut_amounts: CutAmounts::default(),
            amounts: Clues::of_numbers(columns.layout.separator()),
            ids: BTreeMap::new(),
            first_sign: None,
            first_currency: None,
            without_currency: Vec::new(),
        };
        let header = &columns.layout.header;
        header.above.iter().for_each(|record| reader.check_title(record));
        for record in header.above.iter().chain(&header.record) {
            reader.has_stray_quote(record);
        }
        for record in columns.layout.records(file)? {
            reader.add(&record?);
        }
        let (list, amounts) = reader.finish();
        if list.rows.is_empty() && list.faults.is_empty() {
            return Err("the file has no payments below its header".to_owned().into());
        }
        Ok((list, amounts))
    }

    /// Adds the faults that only the whole file shows.
    fn finish(mut self) -> (PaymentList, Clues) {
        if let Some(line) = self.last_total {
            self.fault(line, MAY_BE_TOTAL);
        }
        if let Some((currency, first)) = self.first_currency.take() {
            for line in mem::take(&mut self.without_currency) {
                self.fault(
                    line,
                    format!("the currency is missing, but line {first} has {}", quoted(&currency)),
                );
            }
        }
        self.list.faults.extend(self.cut_amounts.faults(self.columns));
        if !self.options.takes_ids_as_read {
            self.list.faults.extend(rounded_ids(&self.list.rows));
        }
        self.list.faults.sort_by_key(|fault| fault.line);
        (self.list, self.amounts)
    }

    fn fault(&mut self, line: u64, message: impl Into<String>) {
        self.list.faults.push(LineFault { line, message: message.into() });
    }

    fn unless_faulty<T>(&mut self, line: u64, value: Result<T, String>) -> Option<T> {
        value.map_err(|message| self.fault(line, message)).ok()
    }

    /// A payment above the header would be skipped as a title.
    fn check_title(&mut self, record: &CsvRecord) {
        let [payee, amount, id] = self.columns.cells(record);
        let has_both = [&payee, &id].iter().all(|cell| !cell.text.trim().is_empty());
        let has_payment = is_number(amount.text.trim()) && (has_both || !may_be_label(&payee));
        if has_payment && let Some(header) = &self.columns.layout.header.record {
            let fix = format!("move it below the header, or skip it with --header-line {}", header.line);
            self.fault(record.line, format!("this could be a payment, but is above the header; {fix}"));
        } else if filled(record).next().is_some() {
            let texts: Vec<_> = filled(record).map(|cell| cell.text.trim()).collect();
            self.list.notes.push(format!(
                "skipping line {}, above the header: {}",
                record.line,
                quoted(&texts.join(" "))
            ));
        }
    }

    fn has_stray_quote(&mut self, record: &CsvRecord) -> bool {
        let Some(message) = shifted::swallowed_payments(record, self.columns) else { return false };
        self.sums.add(None);
        self.fault(record.line, message);
        true
    }

    fn add(&mut self, record: &CsvRecord) {
        if filled(record).next().is_none() && !record.cells.iter().any(CsvCell::is_invalid) {
            return;
        }
        if self.has_stray_quote(record) {
            return;
        }
        let (line, [payee, amount_cell, id]) = (record.line, self.columns.cells(record));
        let amount = cells::amount(&amount_cell, self.options);
        let units = amount.as_ref().ok().and_then(|amount| amount.value.units(self.options.decimals).ok());
        if record.is_footnote || (filled(record).count() == 1 && !filled(record).any(is_value)) {
            return self.add_remark(record);
        }
        if record.flaw.is_none() {
            let readings = number_readings(&amount_cell, &self.options.format);
            self.amounts.add_number(amount_cell.text.trim(), format_args!("line {line}"), &readings, None);
        }
        let label = total_label(record);
        let summed = self.sums.summed_payments(units);
        // Elsewhere, a word for a total may be part of a name whose payee and id were forgotten.
        let is_clear = |label: &str| {
            is_only_total(label)
                || ends_with_total(label)
                || [&payee, &id].iter().any(|cell| cell.text.trim() == label)
        };
        let is_sum = summed >= 3 || (summed == 2 && (label.is_some() || filled(record).all(is_value)));
        if lacks_payment(label, &payee, &id) && (is_sum || label.is_some_and(is_clear)) {
            return self.add_total(line, &amount_cell, units);
        }
        if may_be_label(&payee) && [&payee, &id].iter().any(|cell| cell.text.trim().is_empty()) {
            if amount_cell.is_total {
                return self.add_total(line, &amount_cell, units);
            } else if summed >= 2 {
                return self.add_unknown_total(line, &amount_cell, units);
            }
        }
        if let Some(flaw) = &record.flaw {
            self.sums.add(None);
            return self.fault(line, flaw);
        }
        self.sums.add(units);
        if self.options.format.totals != Some(TotalLines::Keep) {
            self.last_total = None;
            if amount_cell.is_total || is_total_word(&payee) || is_total_word(&id) {
                return self.fault(line, MAY_BE_TOTAL);
            }
            if summed >= 3 && (may_be_label(&payee) || may_be_label(&id)) {
                self.last_total = Some(line);
            }
        }
        if self.columns.layout.header.separator == b',' && self.options.format.separator.is_none() {
            self.cut_amounts.add(record, self.columns);
        }
        let payee = self.unless_faulty(line, cells::payee(&payee));
        let amount = amount.and_then(|amount| self.compared(record, &amount_cell, &amount));
        let amount = self.unless_faulty(line, amount);
        let id = cells::transfer_id(&id, self.columns.layout.is_sheet(), self.options);
        let id = id.and_then(|id| self.unique(line, id));
        let id = self.unless_faulty(line, id);
        self.list.rows.push(PaymentRow { line, payee, amount, id });
    }

    /// A line with nothing but a text may be a note, or an employee whose payment was forgotten.
    fn add_remark(&mut self, record: &CsvRecord) {
        let cell = filled(record).next().map_or("", |cell| cell.text.trim());
        let text = quoted(cell);
        let has_three_cells = |separator: &u8| cell.matches(char::from(*separator)).count() >= 2;
        // A payment that was cut short, or that has another separator, must not be skipped.
        if cell.contains("0x")
            || (separator::USUAL.iter().any(has_three_cells) && cell.contains(char::is_numeric))
        {
            self.sums.add(None);
            self.fault(
                record.line,
                format!("{text} is not a payee, an amount and a transfer id in three cells"),
            );
        } else if self.options.format.totals == Some(TotalLines::Skip) {
            self.list.notes.push(format!("skipping line {}, which has only the text {text}", record.line));
        } else {
            self.fault(
                record.line,
                format!("{text} is not a payment; delete the line, or add --totals skip"),
            );
        }
    }

    /// A sum beside an unknown word may also be a payment whose payee or transfer id was forgotten.
    fn add_unknown_total(&mut self, line: u64, amount: &CsvCell, units: Option<u64>) {
        if self.options.format.totals == Some(TotalLines::Skip) {
            return self.add_total(line, amount, units);
        }
        self.fault(
            line,
            "this looks like the total of the lines above; add --totals skip, or complete the payment",
        );
    }

    fn add_total(&mut self, line: u64, amount: &CsvCell, units: Option<u64>) {
        let total = quoted(amount.text.trim());
        match self.sums.check(units, self.options.decimals) {
            TotalCheck::Matches => {
                self.list.notes.push(format!("line {line} is a total, and agrees with the payments above it"));
            }
            TotalCheck::Differs(sum) if self.options.format.totals != Some(TotalLines::Skip) => self.fault(
                line,
                format!(
                    "the total is {total}, but the payments above it add up to {sum}; correct the file, or add \
                     --totals skip"
                ),
            ),
            // A line with an unreadable amount already has a fault.
            TotalCheck::Differs(_) | TotalCheck::Impossible => {
                self.list.notes.push(format!("skipping the total {total} in line {line} without checking it"));
            }
        }
    }

    /// Requires one decimal sign and one currency in the whole file.
    fn compared(
        &mut self,
        record: &CsvRecord,
        cell: &CsvCell,
        amount: &CellAmount,
    ) -> Result<Decimal, String> {
        let text = quoted(cell.text.trim());
        if let Some(sign) = amount.sign {
            let (first, line) = *self.first_sign.get_or_insert((sign, record.line));
            if sign != first {
                return Err(format!(
                    "the amount {text} has another decimal sign than the amount in line {line}; write all amounts alike"
                ));
            }
        }
        if let Some(unit) =
            amount.unit.as_ref().filter(|unit| !is_currency(unit) && **unit != self.options.coin)
        {
            return Err(format!(
                "the amount {text} is shown with the unit {}; format it as a plain number of coins",
                quoted(unit)
            ));
        }
        let currencies =
            [self.columns.heading_currency, amount.unit.as_deref(), self.columns.currency(record)];
        if self.columns.has_currencies() && currencies == [None; 3] {
            self.without_currency.push(record.line);
        }
        for currency in currencies.into_iter().flatten() {
            let coin = &self.options.coin;
            if is_currency(coin) && !may_be_same_currency(coin, currency) {
                return Err(format!(
                    "the amount {text} is in {}, but the coin is {coin}; a run cannot convert currencies",
                    quoted(currency)
                ));
            }
            if !is_currency(currency)
                && !is_currency(&currency.to_uppercase())
                && !currency.eq_ignore_ascii_case(coin)
            {
                return Err(format!(
                    "the amount {text} is in {}, which may be a token, but a run pays only the coin {}. If coins are \
                     meant, skip the column of currencies with --ignore HEADING",
                    quoted(currency),
                    quoted(coin)
                ));
            }
            let (first, line) = self.first_currency.get_or_insert_with(|| {
                let coin = quoted(&self.options.coin);
                let note = format!("amounts in {} are paid one to one in the coin {coin}", quoted(currency));
                self.list.notes.extend((currency != self.options.coin).then_some(note));
                (currency.to_owned(), record.line)
            });
            if !may_be_same_currency(first, currency) {
                return Err(format!(
                    "the amount {text} is in {}, but line {line} has {}; a run cannot convert currencies",
                    quoted(currency),
                    quoted(first)
                ));
            }
        }
        Ok(amount.value)
    }

    fn unique(&mut self, line: u64, id: String) -> Result<String, String> {
        let key = if self.options.takes_ids_as_read { &id } else { without_leading_zeros(&id) };
        let (first_line, first_id) = self.ids.entry(key.to_owned()).or_insert_with(|| (line, id.clone()));
        if *first_id != id {
            return Err(format!(
                "the transfer id {} is the same number as {} in line {first_line}. If these are different payments, \
                 add --ids-as-read",
                quoted(&id),
                quoted(first_id)
            ));
        }
        if *first_line != line {
            return Err(format!(
                "the transfer id {} is also in line {first_line}; each payment needs its own",
                quoted(&id)
            ));
        }
        Ok(id)
    }
}
