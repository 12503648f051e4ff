//! Draws a column of numbers with their formats.

use import::DateOrder::{self, Dmy, Mdy, Ymd};

use crate::dice::Dice;

// The words with which files.md explains why a sheet gives something else than its CSV file.
const PERCENTAGE: &str = "a percentage, a fraction";
const SCALED: &str = "a number in thousands";
const UNIT: &str = "a currency or a unit";
const OWN_SIGN: &str = "a colour or a word for the minus";
const PLUS: &str = "a plus before an amount";
const NO_MINUS: &str = "no minus in a format with conditions";
const NO_DIGITS: &str = "a dash, a word or nothing";
const DATE: &str = "a date in any language or calendar, or a part of it";
pub(super) const WRONG_SIGN: &str = "a sign that the number does not have";

const MINUTE: f64 = 1.0 / 1_440.0;
const SECOND: f64 = MINUTE / 60.0;
const CURRENCIES: [(&str, &str); 9] = [
    ("[$€-407]", ""),
    ("[$$-409]", ""),
    ("[$£-809]", ""),
    ("[$¥-411]", ""),
    ("[$CHF]\\ ", ""),
    ("\"R$\"\\ ", ""),
    ("", "\\ [$USD]"),
    ("", "\\ \"zł\""),
    ("", "\" kr\""),
];

impl Dice {
    /// A whole number with up to this many digits.
    fn whole(&mut self, digits: u64) -> f64 {
        let limit = 10_u64.pow(1 + self.below(digits) as u32);
        (1 + self.below(limit - 1)) as f64
    }

    /// Two positive amounts, a negative one and zero.
    fn amounts(&mut self) -> Vec<f64> {
        let unit = self.pick(&[1.0, 100.0, 10_000.0]);
        [1.0, 1.0, -1.0, 0.0].map(|sign| sign * (self.whole(8) + unit) / unit).into()
    }

    /// A pattern for an amount's digits, and the largest difference that it hides.
    fn digits(&mut self) -> (String, f64) {
        let whole = self.pick(&["0", "#,##0", "#,##0", "###0", "??0"]);
        let (fraction, hidden) =
            self.pick(&[("", 0.5), (".0", 0.05), (".00", 0.005), (".0##", 0.0005), (".0000", 1e-9)]);
        (format!("{whole}{fraction}"), hidden)
    }

    fn code(&mut self) -> String {
        let mut code = self.pick(&["", "", "\"A-\"", "\"No. \"", "\\+\\4\\9\\ ", "[Blue]"]).to_owned();
        let place = self.pick(&["0", "0", "#"]);
        for _ in 0..self.below(3) {
            code += &place.repeat(1 + self.below(3) as usize);
            code += self.pick(&["\\-", "-", "\" \"", "\"/\"", "\"x\""]);
        }
        code + self.pick(&["00", "0000", "00000"]) + self.pick(&["", "", "\"-B\""])
    }
}

#[derive(Default)]
pub(super) struct SampleSheet {
    /// Each number with its format.
    pub(super) cells: Vec<(f64, String)>,
    /// By how much a value may differ from what is shown. Zero for a code.
    pub(super) hidden: f64,
    /// What someone who imports the CSV file must say about its dates.
    pub(super) order: Option<DateOrder>,
    /// Why the CSV file may be refused or give something else.
    pub(super) reason: Option<&'static str>,
}

impl SampleSheet {
    pub(super) fn new(dice: &mut Dice) -> Self {
        let kinds: [fn(&mut Dice) -> Self; 9] =
            [amount, amount, currencies, embellished, built_in, code, code, date, time];
        dice.pick(&kinds)(dice)
    }

    fn of(numbers: Vec<f64>, format: &str, hidden: f64, reason: Option<&'static str>) -> Self {
        Self {
            cells: numbers.into_iter().map(|it| (it, format.to_owned())).collect(),
            hidden,
            reason,
            order: None,
        }
    }
}

fn amount(dice: &mut Dice) -> SampleSheet {
    let (digits, hidden) = dice.digits();
    let (before, after) = if dice.below(2) == 0 { dice.pick(&CURRENCIES) } else { ("", "") };
    let (sections, reason) = dice.pick(&[
        ("N", None),
        ("N;-N", None),
        ("N_);\\(N\\)", None),
        ("N_);[Red]\\(N\\);N_);@_)", None),
        ("N;N\\-", None),
        ("[Green]\\+N;[Color10]\\-N;N", Some(PLUS)),
        ("[Blue][>=100]N;[Red][<0]\\-N;N", None),
        ("[>1000]N;[>10]N;N", Some(NO_MINUS)),
        ("[>1000]N;N", Some(NO_MINUS)),
        ("N;[Red]N", Some(OWN_SIGN)),
        ("N\" CR\";N\" DR\"", Some(OWN_SIGN)),
        ("N;\"▲\"N", Some(OWN_SIGN)),
        ("_(* N_);_(* \\(N\\);_(* \"-\"??_);_(@_)", Some(NO_DIGITS)),
        ("N;\\-N;\"nil\"", Some(NO_DIGITS)),
        ("N;\\-N;", Some(NO_DIGITS)),
        ("\\(N\\);N", Some(WRONG_SIGN)),
        ("N;N", Some(WRONG_SIGN)),
    ]);
    SampleSheet::of(
        dice.amounts(),
        &sections.replace('N', &format!("{before}{digits}{after}")),
        hidden,
        reason,
    )
}

fn currencies(dice: &mut Dice) -> SampleSheet {
    let (digits, hidden) = dice.digits();
    let choices = [dice.pick(&CURRENCIES), dice.pick(&CURRENCIES), ("", "")];
    let mut cell = |number| {
        let (before, after) = dice.pick(&choices);
        (number, format!("{before}{digits}{after}"))
    };
    SampleSheet { cells: [19.99, -1_250.0, 3.0].map(&mut cell).into(), hidden, ..SampleSheet::default() }
}

fn embellished(dice: &mut Dice) -> SampleSheet {
    let (digits, hidden) = dice.digits();
    let (format, reason) = dice.pick(&[
        ("N%", Some(PERCENTAGE)),
        ("# ??/??", Some(PERCENTAGE)),
        ("# ?/8", Some(PERCENTAGE)),
        ("N,", Some(SCALED)),
        ("[>=1000000]N,,\"M\";[>=1000]N,\"K\";N", Some(SCALED)),
        ("N\" kg\"", Some(UNIT)),
        ("General\" boxes\"", Some(UNIT)),
        ("[$₸-43F]N", Some(UNIT)),
        ("0.00000000E+00", None),
        ("General", None),
        (";;;", Some(NO_DIGITS)),
    ]);
    SampleSheet::of(dice.amounts(), &format.replace('N', &digits), hidden, reason)
}

fn built_in(dice: &mut Dice) -> SampleSheet {
    let (ids, is_date, hidden, reason): (&[u8], _, _, _) = dice.pick(&[
        (&[1, 3, 5, 6, 37, 38][..], false, 0.5, None),
        (&[2, 4, 7, 8, 39, 40], false, 0.005, None),
        (&[9, 10, 12, 13], false, 1e-9, Some(PERCENTAGE)),
        (&[41, 42, 43, 44], false, 0.5, Some(NO_DIGITS)),
        (&[14, 15, 22], true, 1.0, None),
        (&[16, 17, 18, 21, 27, 30, 36, 50, 57, 71, 72, 81], true, 1e-9, Some(DATE)),
    ]);
    let numbers = if is_date { days(dice) } else { dice.amounts() };
    let sheet = SampleSheet::of(numbers, &format!("built-in {}", dice.pick(ids)), hidden, reason);
    SampleSheet { order: is_date.then_some(Mdy), ..sheet }
}

fn code(dice: &mut Dice) -> SampleSheet {
    let format = match dice.below(6) {
        0 => format!("[<=999]{};[<=99999]{};{}", dice.code(), dice.code(), dice.code()),
        1 => {
            dice.pick(&["\"INV-\"0", "\\+0", "\"0\"#", "[<100]\"low\";\"high\"", "#\\ ###\\ ##0"]).to_owned()
        }
        _ => dice.code(),
    };
    SampleSheet::of((0..4).map(|_| dice.whole(9)).collect(), &format, 0.0, None)
}

/// Times between 1970 and 2060, in whole seconds.
fn days(dice: &mut Dice) -> Vec<f64> {
    (0..3).map(|_| 25_569.0 + dice.below(33_000 * 86_400) as f64 * SECOND).collect()
}

fn date(dice: &mut Dice) -> SampleSheet {
    let (date, order, reason) = dice.pick(&[
        ("yyyy\\-mm\\-dd", Ymd, None),
        ("yy/m/d", Ymd, None),
        ("yyyy\"年\"m\"月\"d\"日\"", Ymd, None),
        ("DD.MM.YYYY", Dmy, None),
        ("d\\-mmm\\-yy", Dmy, None),
        ("[$-407]d\\.\\ mmmm\\ yyyy", Dmy, Some(DATE)),
        ("m/d/yyyy", Mdy, None),
        ("[$-409]dddd\\,\\ mmmm\\ d\\,\\ yyyy", Mdy, None),
        ("[$-40B]d\\.\\ mmmm\\ yyyy", Dmy, Some(DATE)),
        ("[$-411]ggge\"年\"m\"月\"d\"日\"", Ymd, Some(DATE)),
        ("[$-107041E]d\\ mmm\\ yyyy", Dmy, Some(DATE)),
        ("mmm\\ yyyy", Dmy, Some(DATE)),
        ("dddd", Dmy, Some(DATE)),
    ]);
    let (clock, hidden) = dice.pick(&[
        ("", 1.0),
        ("\\ hh:mm", MINUTE),
        ("\\ h:mm:ss\\ AM/PM", SECOND),
        ("\\ hh:mm:ss.000", 0.002 * SECOND),
    ]);
    let format = format!("{}{date}{clock}{}", dice.pick(&["", "[Red]"]), dice.pick(&["", ";@"]));
    SampleSheet { order: Some(order), ..SampleSheet::of(days(dice), &format, hidden, reason) }
}

fn time(dice: &mut Dice) -> SampleSheet {
    let (format, hidden) = dice.pick(&[
        ("hh:mm", MINUTE),
        ("h:mm\\ AM/PM", MINUTE),
        ("[$-409]h:mm:ss\\ AM/PM;@", SECOND),
        ("hh:mm:ss.00", SECOND),
        ("[h]:mm", MINUTE),
        ("[hh]:mm:ss", SECOND),
        ("built-in 20", MINUTE),
        ("built-in 46", SECOND),
    ]);
    let times = [1, 1, 3].map(|days| dice.below(days * 86_400) as f64 * SECOND);
    SampleSheet::of([&times[..], &[0.0, 1.0]].concat(), format, hidden, None)
}
