//! The reading of `--cells plain`. It heeds only the first section of a format, and words only around two or more zeros.
//! Nothing here may change: stored keys depend on it.

/// What that reading takes from a number format.
#[derive(Default)]
pub(super) struct PlainFormat {
    /// How many decimals are always shown.
    pub(super) decimals: usize,
    /// For a format such as `000` or `"A-"0000`: its characters, with `None` for each digit.
    code: Option<Vec<Option<char>>>,
}

impl PlainFormat {
    pub(super) fn new(format: &str) -> Self {
        // The signs that have a meaning, and the format with its literal text.
        let (mut signs, mut shown) = (String::new(), Vec::new());
        let mut rest = format.chars();
        while let Some(next) = rest.next() {
            match next {
                ';' => break,
                '"' => shown.extend(rest.by_ref().take_while(|it| *it != '"').map(Some)),
                '[' => _ = rest.find(|it| *it == ']'),
                '\\' => shown.extend(rest.next().map(Some)),
                '_' | '*' => _ = rest.next(),
                '-' | ' ' | '(' | ')' | '+' => shown.push(Some(next)),
                _ => {
                    signs.push(next);
                    shown.extend((next == '0').then_some(None));
                }
            }
        }
        let fraction = signs.split_once('.').map_or("", |(_, fraction)| fraction);
        let decimals = fraction.bytes().take_while(|it| *it == b'0').count();
        Self {
            decimals: match signs.contains(['E', 'e']) {
                true => 0,
                false => (decimals + if signs.contains('%') { 2 } else { 0 }).min(30),
            },
            code: (signs.len() > 1 && signs.bytes().all(|it| it == b'0')).then_some(shown),
        }
    }

    /// The text of a whole number, if this is the format of a code. The first place takes the digits that are left over.
    pub(super) fn code(&self, digits: &str) -> Option<String> {
        let code = self.code.as_ref().filter(|_| !digits.contains(['-', '.']))?;
        let places = code.iter().filter(|it| it.is_none()).count();
        let digits = format!("{digits:0>places$}");
        let (first, others) = digits.split_at(digits.len() - places + 1);
        let mut pieces = std::iter::once(first.to_owned()).chain(others.chars().map(String::from));
        Some(code.iter().filter_map(|literal| literal.map(String::from).or_else(|| pieces.next())).collect())
    }
}
