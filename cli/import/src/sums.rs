//! Adds up the columns of numbers, to find the lines that hold the sums of other lines.

use crate::clues::NumberReadings;
use crate::number::WrittenNumber;

/// A number of a line, in each notation in which it can be read.
pub(crate) struct LineNumber {
    column: usize,
    readings: [Option<Reading>; 2],
}

#[derive(Clone, Copy)]
struct Reading {
    value: f64,
    /// The value of its last decimal, or 0 for a whole number.
    step: f64,
    /// How many digits it has, and how many of them remain without the zeros at either end.
    digits: usize,
    significant_digits: usize,
}

/// The numbers other than zero in some lines of a column.
#[derive(Clone, Copy, Default)]
struct Sum {
    value: f64,
    lines: u64,
    largest: f64,
}

/// For each column and notation, the sum of all rows, and that of the rows since the last total.
#[derive(Default)]
pub(crate) struct ColumnSums(Vec<[[Sum; 2]; 2]>);

/// How strongly the numbers of a line suggest that it is a total, from the weakest on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum SumEvidence {
    None,
    /// Enough beside a label such as `Total`: one number is a sum, if only of one line.
    Faint,
    /// Enough beside a label that may also be a name, such as `Total Leeds`: one number is a sum of two lines or more.
    Weak,
    /// Enough for a last line with empty cells: all numbers are sums of two lines or more.
    Fair,
    /// Enough for any last line: one number is a sum of three lines or more. If it has only one digit, all must be sums.
    Strong,
    /// Enough anywhere: all numbers are such sums, and chance hardly gives so many equal digits.
    Certain,
}

impl LineNumber {
    /// Returns `None` for a zero, and for a cell that is no number.
    pub(crate) fn of(column: usize, readings: &NumberReadings) -> Option<Self> {
        let readings = readings.each_ref().map(|number| number.as_ref().map(Reading::of));
        let is_nonzero = readings.iter().flatten().any(|reading| reading.value != 0.0);
        is_nonzero.then_some(Self { column, readings })
    }

    /// Whether it has enough digits not to equal a sum by mere chance.
    pub(crate) fn is_long(&self) -> bool {
        self.readings.iter().flatten().any(|reading| reading.digits >= 3)
    }
}

impl Reading {
    fn of(number: &WrittenNumber) -> Self {
        let decimals = number.fraction.len();
        let (digits, significant_digits) = number.digit_counts();
        let step = if decimals == 0 { 0.0 } else { 0.1_f64.powi(decimals as i32) };
        Self { value: number.approximate(), step, digits, significant_digits }
    }
}

impl Sum {
    fn add(&mut self, value: f64) {
        *self =
            Self { value: self.value + value, lines: self.lines + 1, largest: self.largest.max(value.abs()) };
    }

    /// A report rounds its lines and its total separately, so the two may differ by half a step for each line.
    fn matches(&self, reading: Reading, is_labelled: bool) -> bool {
        let step = if is_labelled && reading.step == 0.0 { 1.0 } else { reading.step };
        let rounding = (step * (self.lines + 1) as f64 / 2.0).min(reading.value.abs() / 1000.0);
        self.lines > 0 && (self.value - reading.value).abs() <= rounding.max(reading.value.abs() * 1e-9)
    }

    /// Among numbers of both signs, a sum stays small, and so is often met by chance.
    fn is_unmistakable(&self, reading: Reading) -> bool {
        self.lines >= 3
            && reading.significant_digits >= 4
            && reading.value.abs() > self.largest
            && (self.value - reading.value).abs() <= reading.value.abs() * 1e-9
    }
}

impl ColumnSums {
    pub(crate) fn add(&mut self, numbers: &[LineNumber]) {
        for number in numbers {
            if self.0.len() <= number.column {
                self.0.resize(number.column + 1, Default::default());
            }
            for (sums, reading) in self.0[number.column].iter_mut().zip(number.readings) {
                let Some(reading) = reading else { continue };
                sums.iter_mut().for_each(|sum| sum.add(reading.value));
            }
        }
    }

    pub(crate) fn begin_group(&mut self) {
        self.0.iter_mut().flatten().for_each(|[_, recent]| *recent = Sum::default());
    }

    /// Compares a line's numbers with the sums so far.
    pub(crate) fn evidence(&self, numbers: &[LineNumber], is_labelled: bool) -> SumEvidence {
        let (mut fewest_lines, mut most_lines) = (u64::MAX, 0);
        let (mut has_long_sum, mut has_unmistakable_sum) = (false, false);
        for number in numbers {
            let mut lines = 0;
            for (sums, reading) in self.0.get(number.column).into_iter().flatten().zip(number.readings) {
                let Some(reading) = reading else { continue };
                for sum in sums.iter().filter(|sum| sum.matches(reading, is_labelled)) {
                    lines = lines.max(sum.lines);
                    has_long_sum |= (sum.lines >= 3 && reading.digits >= 2)
                        || (sum.lines == 2 && reading.significant_digits >= 4);
                    has_unmistakable_sum |= sum.is_unmistakable(reading);
                }
            }
            (fewest_lines, most_lines) = (fewest_lines.min(lines), most_lines.max(lines));
        }
        // A column of a total may have fewer filled lines than the others.
        let are_all_sums = most_lines > 0 && fewest_lines > 0;
        if are_all_sums && has_unmistakable_sum {
            SumEvidence::Certain
        } else if (are_all_sums && most_lines >= 3) || has_long_sum {
            SumEvidence::Strong
        } else if are_all_sums && most_lines >= 2 {
            SumEvidence::Fair
        } else if most_lines > 1 {
            SumEvidence::Weak
        } else if most_lines > 0 {
            SumEvidence::Faint
        } else {
            SumEvidence::None
        }
    }
}
