//! Recognizes the selectors that no event can ever match, so that a typo is an error and not an empty subscription.
//!
//! An external family cannot emit under a [reserved prefix](reserved_event), so the node knows the built-in types with
//! their keys, and the form of a contract's. Any other type may belong to a family or a contract that the members have
//! yet to add.

use std::collections::BTreeSet;

use dgt_api_types::{EventFilter, EventSelector};
use ledger_types::external::reserved_event;
use txfamilies::event_types::{BUILT_IN_EVENTS, EventType};

#[derive(Debug, thiserror::Error)]
pub(super) enum NeverMatches {
    #[error("the types that begin with {prefix} are {types}")]
    BuiltIn { prefix: &'static str, types: String },
    #[error("such events have no attribute `{key:.100}`. Their keys are {keys}")]
    Key { key: String, keys: String },
    #[error("a contract's types are contract/NAME/KIND, and only a final * stands for any text")]
    Contract,
    #[error(
        "only the component port has Sawtooth's events. To follow the blocks, request /events without 'select'"
    )]
    Sawtooth,
}

pub(super) fn check_selector(selector: &EventSelector) -> Result<(), NeverMatches> {
    let selected = selector.event_type.as_str();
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
            let is_selected = |known: &&EventType| {
                if has_wildcard { known.name.starts_with(text) } else { known.name == text }
            };
            let types: Vec<&EventType> = BUILT_IN_EVENTS.iter().filter(is_selected).collect();
            if types.is_empty() {
                let names = BUILT_IN_EVENTS.iter().map(|known| known.name);
                let names: Vec<&str> = names.filter(|name| name.starts_with(prefix)).collect();
                return Err(NeverMatches::BuiltIn { prefix, types: names.join(", ") });
            }
            check_keys(&types, &selector.filters)
        }
    }
}

/// With an unknown key, a filter would pass no event, or every event if it needs all attributes to match.
fn check_keys(types: &[&EventType], filters: &[EventFilter]) -> Result<(), NeverMatches> {
    let keys: BTreeSet<&str> = types.iter().flat_map(|known| known.keys).copied().collect();
    let Some(filter) = filters.iter().find(|filter| !keys.contains(filter.key.as_str())) else {
        return Ok(());
    };
    let keys: Vec<&str> = keys.into_iter().collect();
    Err(NeverMatches::Key { key: filter.key.clone(), keys: keys.join(", ") })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::{BUILT_IN_EVENTS, reserved_event};

    /// Collects the string literals that are a reserved prefix and one word.
    fn collect_types(path: &Path, found: &mut BTreeSet<String>) {
        if path.is_dir() {
            for entry in std::fs::read_dir(path).unwrap() {
                collect_types(&entry.unwrap().path(), found);
            }
            return;
        }
        // That is the list itself.
        if path.ends_with("event_types.rs") {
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
        let listed: BTreeSet<String> = BUILT_IN_EVENTS.iter().map(|known| known.name.to_owned()).collect();
        assert_eq!(found, listed);
    }
}
