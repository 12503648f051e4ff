//! What a proposal of a budget does, in words, and what speaks against it.
//!
//! The setting names a member by its id. The member chooses its name and can change it at any time, so the words always
//! contain the id too.

use std::collections::BTreeMap;

use anyhow::Result;
use ledger_types::PublicKey;
use ledger_types::budget::{self, Budget, DEFAULT_KEY, KEY_PREFIX};

use crate::connection::client::Connection;
use crate::connection::settings::read_setting;
use crate::families::Review;
use crate::outcome::{RefusalCode, refusal};
use crate::parties::names::Names;
use crate::parties::users;

/// The member whose budget a setting is.
fn member_in(key: &str) -> Option<PublicKey> {
    key.strip_prefix(KEY_PREFIX)?.parse().ok()
}

/// Whether a key is a budget's, or meant as one.
pub(super) fn is_meant(key: &str) -> bool {
    key == DEFAULT_KEY || key.starts_with(KEY_PREFIX)
}

/// Describes the probable mistake in a setting that [is meant](is_meant) as a budget. The ledger stores any value.
pub(crate) fn slip(key: &str, value: &str) -> Option<String> {
    if !budget::is_key(key) {
        return (!value.is_empty()).then(|| {
            format!(
                "nodes ignore the setting {key:?}, because {KEY_PREFIX} must be followed by a member's id or by \
                 `shared`. `dgt member budget set` accepts a member's name"
            )
        });
    }
    match value.parse() {
        _ if value.is_empty() => None,
        Err(error) => Some(format!("nodes ignore this value of {key}, so it sets no limit: {error}")),
        Ok(Budget::Suspended) if key == DEFAULT_KEY => Some(
            "a default budget of 0 suspends every member that has no budget of its own. For no limit, use \
             `unlimited` instead"
                .to_owned(),
        ),
        Ok(_) => None,
    }
}

/// The settings that give a new network this default budget. There are none without one, so the network's id is the same
/// as before budgets existed.
pub(crate) fn first_settings(default: Option<Budget>) -> Result<BTreeMap<String, String>> {
    let settings = BTreeMap::from_iter(default.map(|budget| (DEFAULT_KEY.to_owned(), budget.to_string())));
    if let Some(slip) = settings.iter().find_map(|(key, value)| slip(key, value)) {
        return Err(refusal(RefusalCode::Usage, slip));
    }
    Ok(settings)
}

/// What a budget's setting does. `None` for any other setting.
pub(crate) fn summary(node: &Connection, key: &str, value: &str) -> Option<String> {
    if !budget::is_key(key) {
        return None;
    }
    let payer = match member_in(key).map(|id| id.to_string()) {
        Some(id) => match Names::of(node, [&id]).get(&id) {
            Some(name) => format!("the member {id:.16} ({name})"),
            None => format!("the member {id:.16}"),
        },
        None if key == DEFAULT_KEY => "each member without a budget of its own".to_owned(),
        None => "the keys without a member".to_owned(),
    };
    Some(match Budget::read(Some(value)) {
        Some(Budget::Suspended) => format!("the suspension of {payer}"),
        Some(limited @ Budget::Limited { .. }) => format!("a budget of {limited} for {payer}"),
        None if key != DEFAULT_KEY => format!("the default budget for {payer}"),
        Some(Budget::Unlimited) | None => format!("no limit for {payer}"),
    })
}

/// What a voter should know about a budget's setting, besides its [`slip`].
pub(super) fn review(node: &Connection, key: &str, value: &str) -> Result<Review> {
    let read = |key| read_setting(node, key).map(|value| Budget::read(value.as_deref()));
    let default = if key == DEFAULT_KEY { None } else { read(DEFAULT_KEY)? };
    let [before, after] =
        [read(key)?, Budget::read(Some(value))].map(|own| own.or(default).unwrap_or_default());
    let shown = |budget: Budget| {
        if budget == Budget::Suspended { "suspended".to_owned() } else { budget.to_string() }
    };
    let mut review = Review::default();
    review.facts.extend(summary(node, key, value).map(|summary| ("sets", summary)));
    review.facts.push(("budget", format!("from {} to {}", shown(before), shown(after))));
    if Budget::read(Some(value)).is_some_and(|budget| budget != Budget::Unlimited)
        && let Some(id) = member_in(key)
        && !users::members(node)?.0.contains(&id)
    {
        review.warnings.push(format!(
            "{id} is no member's id, so this budget applies to nobody; `dgt member budget` lists the ids"
        ));
    }
    Ok(review)
}

#[cfg(test)]
mod tests {
    use super::slip;

    #[test]
    fn a_budget_that_would_not_work_as_meant_is_a_slip() {
        for (key, value, words) in [
            ("dgt.budget", "10GB", "sets no limit: the rate needs a period"),
            ("dgt.budget.shared", "off", "sets no limit"),
            ("dgt.budget", "0", "suspends every member"),
            ("dgt.budget.beta", "0", "must be followed by a member's id"),
        ] {
            assert!(slip(key, value).is_some_and(|slip| slip.contains(words)), "{key} = {value}");
        }
        for (key, value) in [
            ("dgt.budget", "10GB/day 1GB"),
            ("dgt.budget", ""),
            ("dgt.budget.shared", "0"),
            ("dgt.budget.shared", "unlimited"),
            ("dgt.budget.beta", ""),
        ] {
            assert_eq!(slip(key, value), None);
        }
    }
}
