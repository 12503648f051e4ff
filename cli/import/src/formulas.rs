//! Escapes the texts of rows that a spreadsheet would run as formulas, in a way that an import can reverse.

/// The characters after which a spreadsheet may begin a cell, even inside a quoted field.
pub const CELL_BREAKS: [char; 4] = [';', '\t', '\n', '\r'];

pub fn is_formula(cell: &str) -> bool {
    let is_skipped = |character: char| character.is_whitespace() || character == '"';
    cell.trim_start_matches(is_skipped).starts_with(['=', '+', '-', '@'])
}

/// Puts an apostrophe wherever a formula could begin. One that already has apostrophes gets another, so that no two
/// texts have the same result.
pub fn escape_formulas(text: &str) -> String {
    if is_number_or_phone(text) {
        return text.to_owned();
    }
    let cells = text.split_inclusive(CELL_BREAKS);
    cells.flat_map(|cell| [if needs_apostrophe(cell) { "'" } else { "" }, cell]).collect()
}

/// Reverses [`escape_formulas`]. Returns `None` if it has not changed the text, or cannot have produced it.
pub(crate) fn unescape_formulas(text: &str) -> Option<String> {
    if !text.contains('\'') {
        return None;
    }
    let mut original = String::new();
    for cell in text.split_inclusive(CELL_BREAKS) {
        original += cell.strip_prefix('\'').filter(|rest| needs_apostrophe(rest)).unwrap_or(cell);
    }
    if original != text && escape_formulas(&original) == text { Some(original) } else { None }
}

fn needs_apostrophe(cell: &str) -> bool {
    is_formula(cell.trim_start_matches('\''))
}

/// Such a text can neither call a function nor refer to another cell.
fn is_number_or_phone(text: &str) -> bool {
    let Some(rest) = text.strip_prefix(['+', '-']) else { return false };
    let is_of_phone = |character: char| character.is_ascii_digit() || " .-/()".contains(character);
    rest.chars().all(is_of_phone) || text.parse::<f64>().is_ok()
}

#[cfg(test)]
mod tests {
    use super::{CELL_BREAKS, escape_formulas, is_formula, is_number_or_phone, unescape_formulas};

    #[test]
    fn every_short_text_is_disarmed_and_restored() {
        let signs = ['\'', '=', '-', ';', '\n', ' ', '"', '1', 'a'];
        let mut texts = vec![String::new()];
        for _ in 0..5 {
            texts = texts.iter().flat_map(|text| signs.map(|sign| format!("{text}{sign}"))).collect();
            for text in &texts {
                let escaped = escape_formulas(text);
                assert!(is_number_or_phone(text) || !escaped.split(CELL_BREAKS).any(is_formula), "{text:?}");
                assert_eq!(&unescape_formulas(&escaped).unwrap_or(escaped), text);
            }
        }
    }

    #[test]
    fn numbers_and_other_apostrophes_stay() {
        for text in ["-12.50", "-1e-7", "+49 (30) 123-456", "'t Hooft"] {
            assert_eq!(escape_formulas(text), text);
        }
        for text in ["'t Hooft", "'+49 30", "'=1;=2"] {
            assert_eq!(unescape_formulas(text), None, "{text}");
        }
    }
}
