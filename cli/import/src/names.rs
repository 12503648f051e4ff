//! Turns headings into names of columns, and matches them with existing columns.

use std::collections::{BTreeMap, BTreeSet};

use txfamilies::container::limits::NAME_CHARACTERS;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

use crate::heading::{Heading, folded};
use crate::options::CsvOptions;
use crate::source::quoted;

/// What general transliteration would drop or blur. Umlauts come composed and decomposed.
const SPELLED: [(&str, &str); 10] = [
    ("ä", "ae"),
    ("ö", "oe"),
    ("ü", "ue"),
    ("a\u{308}", "ae"),
    ("o\u{308}", "oe"),
    ("u\u{308}", "ue"),
    ("%", " pct "),
    ("$", " usd "),
    ("£", " gbp "),
    ("#", " no "),
];

/// How the cells under a heading are used.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum CellUse {
    Column(usize),
    Ignored,
    /// The column has no heading, so its cells must be empty.
    Unnamed,
    /// It is neither read nor ignored, so the command stops.
    Unread,
}

/// The lower-case ASCII words of a heading.
pub(crate) fn words(heading: &str) -> Vec<String> {
    // Every cell may be compared with the headings, so a long one must not cost much.
    let mut text = heading[..heading.floor_char_boundary(256)].to_lowercase();
    if text.bytes().any(|byte| !byte.is_ascii() || b"%$#".contains(&byte)) {
        text = SPELLED.iter().fold(text, |text, (sign, spelling)| text.replace(sign, spelling));
    }
    let text = deunicode::deunicode_with_tofu_cow(&text, " ");
    let words = text.split(|it: char| !it.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_ascii_lowercase).collect()
}

/// What all spellings of a heading have in common: `Meter ID`, `meter-id` and `meterId` give `meterid`.
pub fn gist(heading: &str) -> String {
    words(heading).concat()
}

/// A valid name for the column with this heading, such as `groesse_cm` for `Größe (cm)`. Returns `None` if the heading
/// has no letter or digit.
pub fn column_name(heading: &str) -> Option<Identifier> {
    let name = words(heading).join("_");
    // Leave room for a prefix, and for the number that tells equal names apart.
    let short = name[..name.len().min(NAME_CHARACTERS - 7)].trim_end_matches('_');
    let is_allowed = |name: &Identifier| {
        TableSchema::new(vec![Column::new(name.clone(), ColumnType::Long)], std::slice::from_ref(name))
            .is_ok()
    };
    let candidates = [short.to_owned(), format!("{short}_"), format!("c_{short}")];
    candidates.iter().filter(|_| !short.is_empty()).filter_map(|name| name.parse().ok()).find(is_allowed)
}

/// A different name for each heading, or `None` if the column has no heading, or is hidden or ignored.
pub(crate) fn proposed_names(headings: &[Heading], options: &CsvOptions) -> Vec<Option<Identifier>> {
    let mut names = vec![None; headings.len()];
    let mut taken = BTreeSet::new();
    let mut tried = BTreeMap::new();
    // A heading that is a name already keeps it, even if an earlier heading would become the same name.
    for only_exact in [true, false] {
        for (index, heading) in headings.iter().enumerate() {
            let Ok(wanted) = wanted_name(heading, options) else { continue };
            let derived =
                || column_name(&heading.text).or_else(|| column_name(&format!("column {}", index + 1)));
            let Some(name) = heading.mapped(options).cloned().or_else(derived) else { continue };
            if names[index].is_none() && (!only_exact || (name.matches(&wanted) && !taken.contains(&name))) {
                names[index] = unused(&name, &taken, tried.entry(name.clone()).or_insert(1));
                taken.extend(names[index].clone());
            }
        }
    }
    names
}

/// `name` itself, or `name_2` and so on. `tried` is the last number that is known to be taken.
pub(crate) fn unused(name: &Identifier, taken: &BTreeSet<Identifier>, tried: &mut u32) -> Option<Identifier> {
    let mut candidate = name.clone();
    while taken.contains(&candidate) {
        *tried += 1;
        candidate = format!("{name}_{tried}").parse().ok()?;
    }
    Some(candidate)
}

/// How each heading is used by an import into these columns.
pub(crate) fn uses(headings: &[Heading], columns: &[Identifier], options: &CsvOptions) -> Vec<CellUse> {
    let mut free = vec![true; columns.len()];
    let mut take = |fits: &dyn Fn(usize) -> bool| {
        let at = (0..columns.len()).find(|at| free[*at] && fits(*at))?;
        free[at] = false;
        Some(CellUse::Column(at))
    };
    let exact = |heading: &Heading| match wanted_name(heading, options) {
        Ok(name) => take(&|at| columns[at].matches(&name)).unwrap_or(CellUse::Unread),
        Err(other) => other,
    };
    let mut uses: Vec<_> = headings.iter().map(exact).collect();
    let gists: Vec<_> = columns.iter().map(|column| gist(column.as_str())).collect();
    for (found, name) in uses.iter_mut().zip(proposed_names(headings, options)) {
        let (CellUse::Unread, Some(name)) = (*found, name) else { continue };
        let wanted = gist(name.as_str());
        *found = take(&|at| columns[at] == name)
            .or_else(|| take(&|at| gists[at] == wanted))
            .unwrap_or(CellUse::Unread);
    }
    uses
}

/// Like [`uses`], but also checks the flags, and applies `--ignore-others`.
pub(crate) fn checked_uses(
    headings: &[Heading],
    columns: &[Identifier],
    options: &CsvOptions,
) -> Result<Vec<CellUse>, String> {
    // After a typing error in --ignore, a column that was to stay private would be on the ledger for ever.
    check_named(headings, &options.ignored)?;
    let mut uses = uses(headings, columns, options);
    let named = headings.iter().rposition(|heading| !heading.is_empty()).map_or(0, |last| last + 1);
    for (at, heading) in headings.iter().enumerate().take(named) {
        if !matches!(uses[at], CellUse::Unread | CellUse::Unnamed) {
            continue;
        }
        if let Some(mapped) = heading.mapped(options)
            && !columns.iter().any(|column| column.matches(mapped.as_str()))
        {
            return Err(format!("--map: {mapped} is not one of the columns {}", listed_names(columns)));
        }
        if let Ok(wanted) = wanted_name(heading, options)
            && let Some(column) = columns.iter().find(|column| column.matches(&wanted))
        {
            return Err(format!(
                "the header names the column {column} twice; skip one by its letters, as in --ignore {}",
                heading.letters()
            ));
        }
        let is_wanted =
            heading.is_hidden && columns.iter().any(|column| gist(column.as_str()) == gist(&heading.text));
        if options.ignores_others && !is_wanted {
            uses[at] = CellUse::Ignored;
        }
    }
    Ok(uses)
}

/// Fails if an argument of a flag means no column of the file.
pub(crate) fn check_named<'a>(
    headings: &[Heading],
    arguments: impl IntoIterator<Item = &'a String>,
) -> Result<(), String> {
    let is_unknown = |argument: &&String| !headings.iter().any(|heading| heading.is_named_by(argument));
    let Some(unknown) = arguments.into_iter().filter(|argument| !argument.is_empty()).find(is_unknown) else {
        return Ok(());
    };
    let known: Vec<_> =
        headings.iter().filter(|heading| !heading.is_empty()).map(Heading::describe).collect();
    Err(format!("there is no heading {}; the file has {}", quoted(unknown), known.join(", ")))
}

pub(crate) fn listed_names(columns: &[Identifier]) -> String {
    columns.iter().map(Identifier::as_str).collect::<Vec<_>>().join(", ")
}

/// The name that a heading spells out or is mapped to, or else the use of its column.
fn wanted_name(heading: &Heading, options: &CsvOptions) -> Result<String, CellUse> {
    if heading.is_ignored(options) {
        Err(CellUse::Ignored)
    } else if let Some(column) = heading.mapped(options) {
        Ok(column.to_string())
    } else if heading.is_empty() {
        Err(CellUse::Unnamed)
    } else if heading.is_hidden {
        Err(CellUse::Unread)
    } else {
        Ok(folded(&heading.text))
    }
}
