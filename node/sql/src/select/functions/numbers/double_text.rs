//! The digits that PostgreSQL gives a double.

use crate::quotient::Quotient;

/// From here on, a double is an even integer, and the midpoint between two has no more digits than they have.
const EVEN_INTEGERS: f64 = (1_u64 << 53) as f64;

/// The text from which a double becomes a decimal. Later digits are rounding errors, which must not decide a tie:
/// 0.145 * 100 is 14.499999999999998.
pub(super) fn fifteen_digits(number: f64) -> String {
    let text = format!("{number:.14e}");
    let (mantissa, exponent) = parts(&text);
    format!("{}e{exponent}", mantissa.trim_end_matches('0'))
}

/// Text such as `0.1`, `-0` or `1.5e+20`.
pub(super) fn double_text(number: f64) -> String {
    let sign = if number.is_sign_negative() { "-" } else { "" };
    let text = shortest(number.abs());
    let (mantissa, exponent) = parts(&text);
    let digits = mantissa.replace('.', "");
    let whole_digits = (exponent + 1).unsigned_abs() as usize;
    match exponent {
        -4..0 => format!("{sign}0.{}{digits}", "0".repeat(whole_digits)),
        0..15 if digits.len() <= whole_digits => format!("{sign}{digits:0<whole_digits$}"),
        0..15 => format!("{sign}{}.{}", &digits[..whole_digits], &digits[whole_digits..]),
        _ => format!("{sign}{mantissa}e{exponent:+03}"),
    }
}

fn parts(scientific: &str) -> (&str, i32) {
    let (mantissa, exponent) = scientific.split_once('e').unwrap_or((scientific, "0"));
    (mantissa, exponent.parse().unwrap_or(0))
}

/// The shortest scientific text that identifies a number without a sign. Unlike Rust, PostgreSQL prefers the even one of
/// two such texts, and never takes a midpoint between two doubles, such as 1e23.
fn shortest(number: f64) -> String {
    let text = format!("{number:e}");
    let decimals = parts(&text).0.len().saturating_sub("0.".len());
    if decimals < 15 && number < EVEN_INTEGERS {
        return text;
    }
    let with_decimals = |decimals: usize| format!("{number:.decimals$e}");
    let mut candidates =
        [with_decimals(decimals), text].into_iter().chain((decimals + 1..16).map(with_decimals));
    let identifies = |text: &String| text.parse() == Ok(number) && !is_midpoint(text, number);
    candidates.find(identifies).unwrap_or_else(|| with_decimals(16))
}

fn is_midpoint(text: &str, number: f64) -> bool {
    // A midpoint has 54 bits, so it is a multiple of at most 10^23, and above this range it has too many digits.
    if !(EVEN_INTEGERS..1e41).contains(&number) {
        return false;
    }
    let exact = |double: f64| Quotient::parse(&format!("{double:.0}"));
    let mirrored = || {
        let written = Quotient::parse(text)?;
        Some(written.add(&written)?.subtract(&exact(number)?)?.to_string())
    };
    let neighbours = [number.next_down(), number.next_up()].map(|neighbour| Some(format!("{neighbour:.0}")));
    neighbours.contains(&mirrored())
}
