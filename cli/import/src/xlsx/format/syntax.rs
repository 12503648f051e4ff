//! Splits the code of a number format, such as `[Red][<0]"€"#,##0.00;0`, into sections and their parts.

use std::cmp::Ordering;
use std::mem;

/// One for positive numbers, negative numbers, zero and text.
const SECTIONS: usize = 4;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum FormatPart {
    /// The place of a digit: `0`, `#` or `?`.
    Place(char),
    /// `General`, which shows a number with the digits that it needs.
    General,
    /// A character in quotes or after a backslash.
    Literal(char),
    /// Any other character. Whether it is shown as it is depends on its neighbours.
    Bare(char),
}

#[derive(Clone, Copy)]
pub(super) struct FormatCondition {
    accepted: &'static [Ordering],
    limit: f64,
}

#[derive(Default)]
pub(super) struct SectionCode {
    pub(super) parts: Vec<FormatPart>,
    pub(super) condition: Option<FormatCondition>,
    /// From a tag such as `[$€-407]`. It is also among the parts.
    pub(super) currency: Option<String>,
    pub(super) has_colour: bool,
    /// Whether it has `[h]`, `[m]` or `[s]`.
    pub(super) is_elapsed: bool,
}

/// Accepts any text, because programs write formats that a spreadsheet would not let a person enter.
pub(super) fn sections(code: &str) -> Vec<SectionCode> {
    use FormatPart::{Bare, General, Literal, Place};
    let (mut sections, mut section) = (Vec::new(), SectionCode::default());
    let mut rest = code.chars();
    while let Some(next) = rest.next() {
        let follows =
            |text: &str| rest.as_str().get(..text.len()).is_some_and(|it| it.eq_ignore_ascii_case(text));
        match next {
            ';' if sections.len() + 1 == SECTIONS => break,
            ';' => sections.push(mem::take(&mut section)),
            '"' => section.parts.extend(rest.by_ref().take_while(|it| *it != '"').map(Literal)),
            '\\' => section.parts.extend(rest.next().map(Literal)),
            '[' => section.add_tag(&rest.by_ref().take_while(|it| *it != ']').collect::<String>()),
            // These only align the text in its cell.
            '_' | '*' => _ = rest.next(),
            // Asks for Thai digits.
            't' if section.parts.is_empty() && (follows("0") || follows("#")) => {}
            'G' | 'g' if follows("eneral") => section.parts.extend(rest.nth(5).map(|_| General)),
            '0' | '#' | '?' => section.parts.push(Place(next)),
            _ => section.parts.push(Bare(next)),
        }
    }
    sections.push(section);
    sections
}

impl SectionCode {
    fn add_tag(&mut self, tag: &str) {
        let lower = tag.to_ascii_lowercase();
        if let Some(locale) = tag.strip_prefix('$') {
            let currency = locale.split('-').next().unwrap_or_default();
            self.parts.extend(currency.chars().map(FormatPart::Literal));
            self.currency =
                self.currency.take().or((!currency.is_empty()).then(|| currency.trim().to_owned()));
        } else if let Some(condition) = FormatCondition::new(tag) {
            self.condition = Some(condition);
        } else if !tag.is_empty() && lower.chars().all(|it| "hms".contains(it)) {
            self.is_elapsed = true;
        } else {
            // The other tags choose the script of the digits, as `[DBNum1]` and `[NatNum1]` do.
            self.has_colour |= !lower.contains("num");
        }
    }
}

impl FormatCondition {
    fn new(tag: &str) -> Option<Self> {
        use Ordering::{Equal, Greater, Less};
        let limit = tag.trim_start_matches(['<', '=', '>']);
        let accepted: &[_] = match &tag[..tag.len() - limit.len()] {
            "<" => &[Less],
            "<=" => &[Less, Equal],
            "=" => &[Equal],
            "<>" => &[Less, Greater],
            ">=" => &[Equal, Greater],
            ">" => &[Greater],
            _ => return None,
        };
        Some(Self { accepted, limit: limit.trim().parse().ok()? })
    }

    pub(super) fn holds(self, number: f64) -> bool {
        number.partial_cmp(&self.limit).is_some_and(|order| self.accepted.contains(&order))
    }
}

impl FormatPart {
    /// The character, if it is shown between or around the digits.
    pub(super) fn shown(self) -> Option<char> {
        match self {
            Self::Literal(it) | Self::Bare(it) => Some(it),
            Self::Place(_) | Self::General => None,
        }
    }

    /// The character in lower case, if it can have a meaning.
    pub(super) fn sign(self) -> Option<char> {
        match self {
            Self::Place(it) | Self::Bare(it) => Some(it.to_ascii_lowercase()),
            Self::Literal(_) | Self::General => None,
        }
    }
}
