//! Finds the cells whose formula sums up the cells above them.

use std::collections::BTreeSet;
use std::io::{Read, Seek};

use calamine::{Xlsx, XlsxError, XlsxFormulaMetadata};

/// For each cell in the order of the file, whether it has such a formula.
pub(super) fn find(workbook: &mut Xlsx<impl Read + Seek>, sheet: &str) -> Result<Vec<bool>, XlsxError> {
    let mut cells = workbook.worksheet_cells_reader(sheet)?;
    let (mut sums, mut shared) = (Vec::new(), BTreeSet::new());
    while let Some(cell) = cells.next_cell_with_formula_metadata()? {
        sums.push(match &cell.formula {
            Some(XlsxFormulaMetadata::Normal { formula }) => is_sum(formula, cell.pos),
            Some(XlsxFormulaMetadata::Shared { formula, shared_index, .. }) => {
                let is_sum = is_sum(formula, cell.pos);
                shared.extend(is_sum.then_some(*shared_index));
                is_sum
            }
            Some(XlsxFormulaMetadata::SharedDerived { shared_index }) => shared.contains(shared_index),
            _ => false,
        });
    }
    Ok(sums)
}

/// The formula must do nothing else: `MAX(A$1:A4)+1` numbers a row, and `-SUM(B2:B4)` is a booking that balances others.
fn is_sum(formula: &str, (row, column): (u32, u32)) -> bool {
    let formula = formula.replace(['$', ' '], "").to_ascii_uppercase();
    let mut formula = formula.trim_start_matches(['=', '+']);
    while let Some((inner, _)) = ["ROUND(", "IFERROR("]
        .iter()
        .find_map(|wrapper| formula.strip_prefix(wrapper)?.rsplit_once(','))
        .filter(|(_, last)| last.find(')').is_some_and(|at| at + 1 == last.len()))
    {
        formula = inner;
    }
    let is_above = |first, last| {
        position(first)
            .zip(position(last))
            .is_some_and(|(first, last)| first.0.max(last.0) < row && (first.1..=last.1).contains(&column))
    };
    let mut terms = formula.split(['(', ')', ',', '+']).filter(|it| !it.is_empty());
    let mut cells = 0;
    while let Some(term) = terms.next() {
        match (term, term.split_once(':')) {
            ("SUM" | "AVERAGE" | "MEDIAN" | "MIN" | "MAX", _) => {}
            // Its functions 2 and 3 count, which is a way to number the rows.
            ("SUBTOTAL", _) if !matches!(terms.next(), Some("2" | "3" | "102" | "103")) => {}
            (_, Some((first, last))) if is_above(first, last) => cells += 2,
            (_, None) if is_above(term, term) => cells += 1,
            _ => return false,
        }
    }
    cells > 1
}

/// The row and the column of a cell such as `AB12`, counted from 0.
pub(super) fn position(name: &str) -> Option<(u32, u32)> {
    let row = name.trim_start_matches(|it: char| it.is_ascii_uppercase());
    let mut letters = name[..name.len() - row.len()].bytes();
    let column =
        letters.try_fold(0_u32, |sum, it| sum.checked_mul(26)?.checked_add((it - b'A' + 1).into()))?;
    Some((row.parse::<u32>().ok()?.checked_sub(1)?, column.checked_sub(1)?))
}
