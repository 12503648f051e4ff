//! Recognizes the selectors that no event can ever match, so that a typo is an error and not an empty subscription.
//!
//! An external family cannot emit under a [reserved prefix](reserved_event), so the node knows all types there, and the
//! form of a contract's. Any other type may belong to a family or a contract that the members have yet to add.

use ledger_types::external::reserved_event;

/// What the built-in families put into receipts.
const BUILT_IN: [&str; 13] = [
    "dec/approval",
    "dec/balance",
    "dec/claim",
    "dec/holding",
    "dec/offer",
    "dec/rejection",
    "dgt/call",
    "identity/update",
    "settings/closed",
    "settings/update",
    "topology/agreed",
    "topology/dropped",
    "topology/relaunched",
];

#[derive(Debug, thiserror::Error)]
pub(super) enum NeverMatches {
    #[error("the types that begin with {prefix} are {types}")]
    BuiltIn { prefix: &'static str, types: String },
    #[error("a contract's types are contract/NAME/KIND, and only a final * stands for any text")]
    Contract,
    #[error(
        "only the component port has Sawtooth's events. To follow the blocks, request /events without 'select'"
    )]
    Sawtooth,
}

/// `selected` is a type, or the beginning of types and a `*`.
pub(super) fn check_selected_type(selected: &str) -> Result<(), NeverMatches> {
    let has_wildcard = selected.ends_with('*');
    let text = selected.strip_suffix('*').unwrap_or(selected);
    match reserved_event(text) {
        None => Ok(()),
        Some("sawtooth/") => Err(NeverMatches::Sawtooth),
        Some(prefix @ "contract/") => {
            let is_possible = match text[prefix.len()..].split_once('/') {
                Some((name, _kind)) => !name.is_empty() && !name.contains('*'),
                None => has_wildcard && !text.contains('*'),
            };
            if is_possible { Ok(()) } else { Err(NeverMatches::Contract) }
        }
        Some(prefix) => {
            let is_selected =
                |known: &&str| if has_wildcard { known.starts_with(text) } else { *known == text };
            if BUILT_IN.iter().any(is_selected) {
                return Ok(());
            }
            let types: Vec<&str> = BUILT_IN.into_iter().filter(|known| known.starts_with(prefix)).collect();
            Err(NeverMatches::BuiltIn { prefix, types: types.join(", ") })
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::{BUILT_IN, reserved_event};

    /// Collects the string literals that are a reserved prefix and one word.
    fn collect_types(path: &Path, found: &mut BTreeSet<String>) {
        if path.is_dir() {
            for entry in std::fs::read_dir(path).unwrap() {
                collect_types(&entry.unwrap().path(), found);
            }
            return;
        }
        let source = String::from_utf8_lossy(&std::fs::read(path).unwrap()).into_owned();
        for text in source.split('"') {
            let Some(prefix) = reserved_event(text) else { continue };
            let word = &text[prefix.len()..];
            let is_word = word.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter));
            if is_word && !word.is_empty() {
                found.insert(text.to_owned());
            }
        }
    }

    /// A type that the list lacked could not be selected.
    #[test]
    fn the_list_has_exactly_the_types_in_the_sources_of_the_families() {
        let mut found = BTreeSet::new();
        for folder in ["txfamilies/src", "txfamilies/contracts/src", "ledger/src", "ledger/types/src"] {
            collect_types(&Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(folder), &mut found);
        }
        assert_eq!(found, BTreeSet::from(BUILT_IN.map(str::to_owned)));
    }
}
