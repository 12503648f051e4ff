//! Turns headings into names of columns, and matches them with existing columns.

use std::collections::{BTreeMap, BTreeSet};

use txfamilies::container::limits::NAME_CHARACTERS;
use txfamilies::container::{Column, ColumnType, Identifier, TableSchema};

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

/// A different name for each heading, or `None` if the heading is empty or ignored.
pub(crate) fn proposed_names(headings: &[String], options: &CsvOptions) -> Vec<Option<Identifier>> {
    let mut names = vec![None; headings.len()];
    let mut taken = BTreeSet::new();
    let mut tried = BTreeMap::new();
    // A heading that is a name already keeps it, even if an earlier heading would become the same name.
    for only_exact in [true, false] {
        for (index, heading) in headings.iter().enumerate() {
            let Some(wanted) = wanted_name(heading, options).filter(|it| !it.is_empty()) else { continue };
            let derived = || column_name(heading).or_else(|| column_name(&format!("column {}", index + 1)));
            let Some(name) = mapped(heading, options).cloned().or_else(derived) else { continue };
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

/// How each heading is used, or `None` for a heading that is not among `columns`.
pub(crate) fn uses(
    headings: &[String],
    columns: &[Identifier],
    options: &CsvOptions,
) -> Vec<Option<CellUse>> {
    let mut free = vec![true; columns.len()];
    let mut take = |fits: &dyn Fn(usize) -> bool| {
        let at = (0..columns.len()).find(|at| free[*at] && fits(*at))?;
        free[at] = false;
        Some(CellUse::Column(at))
    };
    let exact = |heading: &String| match wanted_name(heading, options).as_deref() {
        None => Some(CellUse::Ignored),
        Some("") => Some(CellUse::Unnamed),
        Some(name) => take(&|at| columns[at].matches(name)),
    };
    let mut uses: Vec<_> = headings.iter().map(exact).collect();
    let gists: Vec<_> = columns.iter().map(|column| gist(column.as_str())).collect();
    for (found, name) in uses.iter_mut().zip(proposed_names(headings, options)) {
        let (None, Some(name)) = (&found, name) else { continue };
        let wanted = gist(name.as_str());
        *found = take(&|at| columns[at] == name).or_else(|| take(&|at| gists[at] == wanted));
    }
    uses
}

/// Like [`uses`], but fails unless every heading is known or may be ignored.
pub(crate) fn checked_uses(
    headings: &[String],
    columns: &[Identifier],
    options: &CsvOptions,
) -> Result<Vec<CellUse>, String> {
    let mut uses = uses(headings, columns, options);
    while uses.pop_if(|last| *last == Some(CellUse::Unnamed)).is_some() {}
    let unknown: Vec<_> =
        headings.iter().zip(&uses).filter(|(_, it)| it.is_none()).map(|(it, _)| it).collect();
    for wanted in unknown.iter().filter_map(|heading| wanted_name(heading, options)) {
        if let Some(column) = columns.iter().find(|column| column.matches(&wanted)) {
            return Err(format!("the header names the column {column} twice"));
        }
    }
    if options.ignores_others {
        let is_column = |it: &CellUse| matches!(it, CellUse::Column(_));
        return Ok(uses.into_iter().map(|it| it.filter(is_column).unwrap_or(CellUse::Ignored)).collect());
    }
    let listed = unknown.iter().map(|heading| quoted(heading)).collect::<Vec<_>>().join(", ");
    let subject = match unknown.len() {
        0 => return Ok(uses.into_iter().flatten().collect()),
        1 => format!("the heading {listed} is not one of"),
        _ => format!("the headings {listed} are not among"),
    };
    let flags = "add --map HEADING=COLUMN, --ignore HEADING or --ignore-others";
    Err(format!("{subject} the columns {}; {flags}", listed_names(columns)))
}

pub(crate) fn listed_names(columns: &[Identifier]) -> String {
    columns.iter().map(Identifier::as_str).collect::<Vec<_>>().join(", ")
}

/// The name that a heading spells out or is mapped to, or `None` if it is ignored.
fn wanted_name(heading: &str, options: &CsvOptions) -> Option<String> {
    let is_ignored = options.ignored.iter().any(|ignored| is_heading(ignored, heading));
    (!is_ignored).then(|| mapped(heading, options).map_or_else(|| folded(heading), Identifier::to_string))
}

pub(crate) fn mapped<'a>(heading: &str, options: &'a CsvOptions) -> Option<&'a Identifier> {
    options.mapped.iter().find(|(mapped, _)| is_heading(mapped, heading)).map(|(_, column)| column)
}

/// Whether the argument of a flag means this heading, as it is written or as its column would be named.
pub(crate) fn is_heading(argument: &str, heading: &str) -> bool {
    folded(argument) == folded(heading) || (!argument.is_empty() && words(heading).join("_") == argument)
}

/// Normalizes a heading, so that `Meter ID` matches `meter_id`.
fn folded(heading: &str) -> String {
    heading.trim().to_lowercase().replace(char::is_whitespace, "_")
}
