//! Tells Western European text from other code pages that were read as Windows-1252.
//!
//! Statistics alone fail on a file with two or three names. But Polish `Łódź` becomes `£ódŸ`, and Czech `Dvořák`
//! becomes `Dvoøák`, and no Western language is spelled like that.

/// The letters beyond ASCII that can occur together in a word.
const ALPHABETS: [&str; 8] = [
    "äöüßé",
    "àâæçéèêëîïôœùûüÿ",
    "áéíóúñüïàèòç",
    "áâãàçéêíóôõúü",
    "àèéìòóù",
    "åäöéüšžá",
    "æøåéèêóòôü",
    "áéíóúýþðæö",
];
/// How far apart the two halves of a pair, such as quotation marks, may be.
const REACH: usize = 300;
const VOWELS: &str = "aeiouyàáâãäåæèéêëìíîïòóôõöøùúûüý";

/// How the characters beyond ASCII are used in a text.
#[derive(Default)]
pub(crate) struct Spelling {
    count: usize,
    /// How many are where no Western language has them.
    odd: usize,
    /// How many are an `è` at the end of a word, where the same byte is more often `č`.
    doubtful: usize,
    /// How many are odd, or where text from DOS has the same byte.
    like_dos: usize,
    has_controls: bool,
    /// Counted from 0. CR and LF each end a line.
    pub(crate) first_odd_line: usize,
}

impl Spelling {
    pub(crate) fn of(text: &str) -> Self {
        let mut spelling = Self::default();
        // Icelandic `ý`, `þ` and `ð` share their bytes with Turkish `ı`, `ş` and `ğ`.
        let can_be_icelandic = text.contains(['á', 'í', 'ó', 'ú']);
        for (number, line) in text.split(['\r', '\n']).enumerate() {
            let line: Vec<char> = line.chars().collect();
            for (at, &it) in line.iter().enumerate().filter(|(_, it)| !it.is_ascii()) {
                let place =
                    LetterPlace { before: &line[at.saturating_sub(REACH)..at], it, after: &line[at + 1..] };
                let is_icelandic = "ýþð".contains(lower(it));
                let is_odd = !if is_letter(it) { place.suits_letter() } else { place.suits_sign() }
                    || (is_icelandic && !can_be_icelandic);
                if is_odd && spelling.odd == 0 {
                    spelling.first_odd_line = number;
                }
                spelling.count += 1;
                spelling.odd += usize::from(is_odd);
                let is_last = !place.after.first().is_some_and(|next| next.is_alphabetic());
                let is_like_c =
                    it == 'è' && is_last && place.before.last().is_some_and(|it| !" 'f".contains(*it));
                spelling.doubtful += usize::from(is_like_c);
                spelling.like_dos += usize::from(is_odd || place.is_like_dos());
                spelling.has_controls |= it.is_control();
            }
        }
        spelling
    }

    /// If letter statistics speak for Western text, a few odd characters are tolerated, such as those of foreign names.
    pub(crate) fn is_plausible(&self, statistics_agree: bool) -> bool {
        !self.has_controls
            && (self.count == 0 || self.like_dos < self.count)
            && if statistics_agree { self.odd * 10 <= self.count } else { self.odd + self.doubtful == 0 }
    }
}

fn is_letter(it: char) -> bool {
    it.is_alphabetic() && !"ªºµƒˆ".contains(it)
}

fn lower(it: char) -> char {
    it.to_lowercase().next().unwrap_or(it)
}

/// A character and its surroundings.
struct LetterPlace<'a> {
    before: &'a [char],
    it: char,
    after: &'a [char],
}

impl LetterPlace<'_> {
    /// The letters of the word on either side, the nearest first.
    fn sides(&self) -> [Vec<char>; 2] {
        let letters = |side: &mut dyn Iterator<Item = &char>| {
            side.copied().take(30).take_while(|it| is_letter(*it)).collect()
        };
        [letters(&mut self.before.iter().rev()), letters(&mut self.after.iter())]
    }

    fn suits_letter(&self) -> bool {
        let [left, right] = self.sides();
        let word: String = left.iter().rev().chain([&self.it]).chain(&right).map(|it| lower(*it)).collect();
        let accents = || word.chars().filter(|it| !it.is_ascii());
        if left.is_empty() && right.is_empty() {
            return "àáåéèíóöø".contains(lower(self.it));
        }
        // People try out an import with a row of their special letters.
        let is_listed = |letters: &&str| word.chars().all(|it| letters.contains(it));
        if word.chars().count() > 2 && ["äöüß", "æøåäö", "áéíóúñ", "àâçéèêë"].iter().any(is_listed)
        {
            return true;
        }
        let is_mixed_case = match self.it.is_uppercase() {
            true => {
                !left.is_empty()
                    && (left[0].is_lowercase() || right.first().is_some_and(|it| it.is_lowercase()))
            }
            false => self.it != 'ß' && left.is_empty() && right[0].is_uppercase(),
        };
        let is_run = [left.first(), right.first()].iter().all(|it| it.is_some_and(|it| !it.is_ascii()));
        if is_mixed_case
            || (is_run && !word.contains(['ä', 'ð', 'þ', 'é']))
            || accents().count() == word.chars().count()
            || !ALPHABETS.iter().any(|alphabet| accents().all(|it| alphabet.contains(it)))
        {
            return false;
        }
        let [previous, next] = [&left, &right].map(|side| side.first().map_or(' ', |it| lower(*it)));
        let is_vowel = |it| VOWELS.contains(it);
        let has = |parts: &[&str]| parts.iter().any(|part| word.contains(part));
        let is_slavic = has(&["cz", "sz", "dz", "w", "k", "j"]);
        // Each comment names what the byte is in other code pages.
        match lower(self.it) {
            'á' => !("aeo".contains(previous) && " est".contains(next) || has(&["eiá"])), // ß in DOS
            'ã' => "oeis ".contains(next),                                                // ă
            'æ' => !(is_vowel(previous) && " aek".contains(next)),                        // ć
            'ç' => is_vowel(next) && !"ei".contains(next) || next == ' ',                 // ē
            'è' if next == ' ' => !"aeik".contains(previous),                             // č
            'è' => !is_vowel(next) && next != 'k' && (previous != ' ' || "rsv".contains(next)),
            'î' => "clmnt".contains(next),          // ī
            'ê' => !is_slavic,                      // ę
            'ë' | 'ï' => is_vowel(previous),        // ė, ď
            'ì' | 'ù' => next == ' ' && !is_slavic, // ě, ů
            'ð' => previous != ' ',                 // ğ, đ
            'ñ' => is_vowel(next) && (is_vowel(previous) || previous == ' '), // ń
            'ò' => !is_slavic && !is_vowel(next) && !"aeoy".contains(previous), // ň
            'õ' => next == 'e',                     // ő
            'ø' => {
                !"aeií".contains(next)
                    || right.len() == 1 && next != 'í'
                    || has(&["øen", "øer", "jøe", "røe", "øie"])
            } // ř
            'û' => "cmrtl ".contains(next) && !has(&["z", "y", "k"]), // ű
            'ý' => previous != ' ' && (next != ' ' || previous == 'n'), // ı, İ
            'þ' => previous == ' ' || "jóúæ".contains(next), // ş, ţ
            'œ' => "ui".contains(next) || previous == ' ' && "dns".contains(next), // ś
            'š' | 'ž' => is_vowel(previous) || is_vowel(next) || self.it == 'Š', // ö, û on the Mac
            'ÿ' => is_vowel(previous) && self.it == 'ÿ',
            _ => true,
        }
    }

    /// Whether the same byte is a usual letter here in code page 850 or 852. Each comment gives an example.
    fn is_like_dos(&self) -> bool {
        let [left, right] = self.sides();
        let [previous, next] = [&left, &right].map(|side| side.first().map_or(' ', |it| lower(*it)));
        let has = |letters: &str| left.iter().chain(&right).any(|it| letters.contains(lower(*it)));
        match self.it {
            // Simões, Luboń, Kamiński. Finnish has `ä` there only in words without these letters.
            'ä' => {
                right == ['e', 's'] || "aeiouy".contains(previous) && " cks".contains(next) && has("aouwz")
            }
            'å' => "aou".contains(previous) || previous != ' ' && (has("z") || "aou".contains(next)), // Plzeň
            'ç' => "eou".contains(previous) && next == ' ' || previous == 'u' && left.len() == 2,     // Miloš
            'ì' => {
                next == ' ' && left.len() > 2 && !matches!(left[..], ['d', 'e' | 'r', ..] | ['s', 'o', ..])
            } // Novotný
            'æ' => previous == ' ' && "aeiouktpv".contains(next),                                     // Škoda
            'ü' => previous == ' ' && "aeiou".contains(next),                                         // Řepa
            'à' => previous == ' ' && next != ' ',                                                    // Óscar
            '…' => "lrt".contains(previous),                                                          // Città
            '•' => previous != ' ', // Niccolò
            '\u{a0}' => {
                previous != ' '
                    && self.after.first().is_none_or(|it| it.is_lowercase() || ",;\t|\" ".contains(*it))
            } // Novák
            _ => false,
        }
    }

    fn suits_sign(&self) -> bool {
        let [left, right] = self.sides();
        let [previous, next] = [self.before.last(), self.after.first()].map(|it| it.copied().unwrap_or(' '));
        let is_inside = !left.is_empty() && next.is_lowercase();
        let follows = |signs: &str| self.before.iter().any(|it| signs.contains(*it));
        let precedes = |signs: &str| self.after.iter().take(REACH).any(|it| signs.contains(*it));
        let is_paired = |signs| !is_inside && (follows(signs) || left.is_empty() && precedes(signs));
        let is_alone = [previous, next].iter().all(|it| it.is_ascii() || "\u{a0}€«»…’“”".contains(*it));
        match self.it {
            '€' | '´' | '\u{ad}' => true,
            // These two are á in DOS and í on the Mac.
            '\u{a0}' => {
                !is_inside
                    || right != ['n']
                        && right != ['s']
                        && (left.len() > 1 || !previous.is_ascii_uppercase() || "AI".contains(previous))
            }
            '’' => {
                !is_inside
                    || left.len() < 3
                    || if right.len() == 1 { "dmst" } else { "aâeéèêiîouyhlrv" }.contains(next)
            }
            '–' => !is_inside || left.len().min(right.len()) > 2,
            '—' => left.is_empty() == right.is_empty() && (!is_inside || left.len().min(right.len()) > 1),
            '…' => !is_inside,
            '”' if previous.is_ascii_digit() => true,
            '“' | '”' | '„' => is_paired("“”„\""),
            '‘' | '‚' => is_paired("‘’‚'"),
            '«' | '»' => is_paired("«»") || left.is_empty() && right.is_empty() && is_alone,
            '‹' | '›' => is_paired("‹›"),
            '¡' => left.is_empty() && precedes("!"),
            '¿' => left.is_empty() && precedes("?"),
            // Units and abbreviations, such as m³, Nº, °C and µg.
            '²' | '³' => right.is_empty() && (previous.is_ascii_digit() || "mst".contains(lower(previous))),
            'º' | 'ª' => {
                right.len() < 2 && left.len() < 5 && (previous.is_ascii_alphanumeric() || previous == '.')
            }
            '°' | 'µ' => is_alone && left.len() < 4 && (right.len() < 4 || self.it == '°'),
            '©' | '®' | '™' => {
                is_alone && (right.is_empty() || self.it == '©' && left.is_empty() && next.is_uppercase())
            }
            '·' if previous == 'l' => true,
            '×' | '•' | '·' => is_alone && !is_inside,
            '£' | '¥' | '¢' | '§' | '‰' | '¼' | '½' | '¾' | '÷' | '±' | '†' | '¹' | '¶' => {
                is_alone && left.len() < 3 && !previous.is_lowercase() && right.len() < 2 && !is_inside
            }
            _ => false,
        }
    }
}
