//! Number formats. Times, codes and amounts are all stored as floats, and differ only in their format.

mod section;
mod syntax;

pub(super) use section::{FormatSection, SectionForm, TimeForm, filled};

#[derive(Default)]
pub(super) struct CellFormat {
    /// Up to three sections for numbers.
    sections: Vec<FormatSection>,
    /// The section for text.
    pub(super) text: Option<FormatSection>,
    /// Whether that section shows nothing or only its own words, as in `;;;`.
    pub(super) hides_text: bool,
    general: FormatSection,
}

/// How a format shows a certain number.
pub(super) struct Appearance<'a> {
    /// The section that says what the number means.
    pub(super) section: &'a FormatSection,
    /// The text that is shown instead of digits, such as the dash for zero.
    pub(super) stand_in: Option<&'a str>,
    /// Whether a positive number looks negative, or the reverse.
    pub(super) has_wrong_sign: bool,
}

impl CellFormat {
    pub(super) fn new(code: &str) -> Self {
        // A style without a code shows everything, unlike an empty section.
        if code.is_empty() {
            return Self::default();
        }
        let codes = syntax::sections(code);
        let is_alone = codes.len() == 1;
        let mut sections: Vec<_> = codes.into_iter().map(|code| FormatSection::new(code, is_alone)).collect();
        let text = sections.pop_if(|last| last.form == SectionForm::Text);
        let hides_text = sections.get(3).is_some_and(|fourth| fourth.form == SectionForm::Words);
        sections.truncate(3);
        // Words that change with the number tell its sign or size, as in `0 "CR";0 "DR"`, and are no unit.
        let mut units = sections.iter().filter(|it| it.has_firm_place).map(|it| &it.unit);
        if units.next().zip(units.next()).is_some_and(|(first, second)| first != second) {
            let has_conditions = has_conditions(&sections);
            for section in &mut sections {
                section.unit.clone_from(&section.currency);
                section.is_name &= has_conditions;
            }
        }
        Self { sections, text, hides_text, general: FormatSection::default() }
    }

    pub(super) fn is_percentage(&self) -> bool {
        self.sections.iter().any(|it| it.is_percentage)
    }

    pub(super) fn appearance(&self, number: f64) -> Appearance<'_> {
        let count = self.sections.len();
        let applies = |(at, section): &(usize, &FormatSection)| match section.condition {
            Some(condition) => condition.holds(number),
            None if at + 1 == count => true,
            None if *at == 0 => number > 0.0 || (number == 0.0 && count == 2),
            None => number < 0.0,
        };
        let (at, section) = self.sections.iter().enumerate().find(applies).unwrap_or((0, &self.general));
        let hides_digits = |it: &FormatSection| match it.form {
            SectionForm::Words => true,
            SectionForm::Number => number == 0.0 && !it.has_firm_place,
            _ => false,
        };
        if hides_digits(section) {
            let other = self.sections.iter().find(|it| !hides_digits(it)).unwrap_or(&self.general);
            return Appearance {
                section: other,
                stand_in: Some(section.before.trim()),
                has_wrong_sign: false,
            };
        }
        // Only the section for negative numbers must bring its own minus, for which a colour can stand.
        let lacks_minus = at == 1 && !has_conditions(&self.sections) && !section.has_colour;
        let has_wrong_sign = match section.is_negative {
            Some(true) => number > 0.0,
            Some(false) => number < 0.0 && lacks_minus,
            None => false,
        };
        Appearance { section, stand_in: None, has_wrong_sign }
    }

    /// A number amid the literal text of its section, with one sign if it is negative.
    pub(super) fn framed(&self, section: &FormatSection, number: &str) -> String {
        let FormatSection { before, after, .. } = section;
        let has_sign =
            self.sections.len() > 1 && [before, after].iter().any(|it| it.contains(['-', '\u{2212}', '(']));
        let digits = number.trim_start_matches('-');
        let minus = if has_sign || digits == number { "" } else { "-" };
        format!("{minus}{}", section.around(digits))
    }
}

fn has_conditions(sections: &[FormatSection]) -> bool {
    sections.iter().any(|it| it.condition.is_some())
}

/// A code that means the same as a built-in format, for those that depend on the country and that `calamine` lacks.
pub(super) fn built_in(id: u32) -> Option<&'static str> {
    Some(match id {
        5 | 6 | 63 | 64 => "$#,##0",
        7 | 8 | 65 | 66 => "$#,##0.00",
        27..=31 | 34..=36 | 50..=58 | 71..=74 | 77 | 81 => "yyyy-mm-dd",
        32 | 33 | 75 | 76 | 78 | 80 => "h:mm:ss",
        60 | 62 => "0.00",
        67 => "0%",
        68 => "0.00%",
        79 => "[h]:mm:ss",
        _ => return None,
    })
}
