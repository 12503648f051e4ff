//! Finds settings that a network would store although they do not do what their author expects.

use genesis::NetworkSettings;
use ledger_types::{Protocol, Rule, block_info, contract, external, setting};
use txfamilies::settings::{ALGORITHM_NAME, ALGORITHM_VERSION, check_value};

use super::budget;
use crate::output::printable;

const VALIDATION_RULES: &str = "sawtooth.validator.block_validation_rules";
/// Sawtooth's settings that a network stores but may not obey.
pub(crate) const WITHOUT_EFFECT: [&str; 2] = [block_info::SETTING, VALIDATION_RULES];

/// Describes a setting of [`WITHOUT_EFFECT`] whose value a network with this protocol does not obey.
pub(crate) fn without_effect(key: &str, value: &str, protocol: Protocol) -> Option<String> {
    let consequence = match key {
        _ if value.is_empty() => return None,
        VALIDATION_RULES => "blocks are not checked against these rules",
        block_info::SETTING if value.split(',').any(|name| name.trim() != block_info::NAME) => {
            return Some(format!(
                "{key} has no effect, except for the name {}. All other names in the value are \
                 ignored",
                block_info::NAME
            ));
        }
        block_info::SETTING if !protocol.has(Rule::BlockInfo) => "there is no block_info before protocol 4",
        _ => return None,
    };
    Some(format!("{key} has no effect: {consequence}"))
}

/// The protocol that decides what a setting in a network file does. That is the one that stores it, unless only later
/// blocks read it.
pub(crate) fn judging(settings: &NetworkSettings, key: &str) -> Protocol {
    let last = settings.protocol.and_then(Protocol::with_number).filter(|_| WITHOUT_EFFECT.contains(&key));
    last.unwrap_or_else(|| settings.protocol_of(key))
}

/// Describes the probable mistake in a setting for a network that runs `protocol`. Values that the network rejects are
/// left to it.
pub(crate) fn slip(key: &str, value: &str, protocol: Protocol) -> Option<String> {
    check_value(key, value, protocol).ok()?;
    if WITHOUT_EFFECT.contains(&key) {
        return without_effect(key, value, protocol);
    }
    if budget::is_meant(key) {
        return budget::slip(key, value);
    }
    if key == setting::ADMIN_KEYS {
        return (!protocol.has(Rule::ReplacedAdminKeys)).then(|| {
            format!("{key} has no effect if it is set before protocol 5. A later upgrade does not put the value into \
                 effect")
        });
    }
    if key == setting::PROTOCOL {
        let is_ignored = !protocol.has(Rule::CheckedProtocolVotes) && value != "2";
        return is_ignored.then(|| format!("under protocol 1, {key} has an effect only with the value 2"));
    }
    match check_value(key, value, Protocol::NEWEST) {
        Err(reason) => Some(format!("{}, but protocol {protocol} does not check that", printable(&reason))),
        Ok(()) if external::name_in(key).or(contract::name_in(key)).is_some() => (!protocol.has(Rule::DefinedFamilies)).then(|| {
            format!(
                "{key} never takes effect if it is set before protocol 3, even after a later upgrade. Vote for \
                 protocol 3 first. For a new network, write `protocol = {}` in the network file",
                Protocol::NEWEST
            )
        }),
        Ok(()) if key == setting::ROUTING && value == "relay" && !protocol.has(Rule::CheckedDefinitions) => {
            Some(format!("{key} has no effect until the members vote for protocol 3"))
        }
        Ok(()) => ignored(key),
    }
}

/// Describes an unknown key that looks like one of dgt's or Sawtooth's. Other keys may be meant for other programs.
fn ignored(key: &str) -> Option<String> {
    if setting::VOTED_KEYS.contains(&key) || [ALGORITHM_NAME, ALGORITHM_VERSION].contains(&key) {
        return None;
    }
    let lower = key.to_ascii_lowercase();
    if dgt::config::KEYS.iter().any(|setting| setting.name == lower) {
        return Some(format!(
            "{key} is a setting of each node, so a vote has no effect; set it in etc/dgt.toml"
        ));
    }
    let similarity = |known: &str| strsim::normalized_levenshtein(&lower, known);
    let nearest = setting::VOTED_KEYS
        .into_iter()
        .chain([ledger_types::budget::DEFAULT_KEY])
        .filter(|known| strsim::levenshtein(&lower, known) <= 3 || known.ends_with(&format!(".{lower}")))
        .max_by(|a, b| similarity(a).total_cmp(&similarity(b)));
    let nearest = nearest.map(str::to_owned).or_else(|| meant_definition(&lower));
    if nearest.is_none() && !["dgt.", "sawtooth."].iter().any(|prefix| lower.starts_with(prefix)) {
        return None;
    }
    let suggestion = nearest.map(|known| format!("; did you mean {known}?")).unwrap_or_default();
    Some(format!("this version of dgt ignores the setting {key:?}{suggestion}"))
}

/// The key of a contract or an external family, if the part of `key` before the name looks like a slip.
fn meant_definition(key: &str) -> Option<String> {
    let (start, name) = key.rsplit_once('.').filter(|(_, name)| external::check_name(name).is_ok())?;
    let start = format!("{start}.");
    let is_near =
        |known: &&str| strsim::levenshtein(&start, known) <= 2 || known.strip_prefix("dgt.") == Some(&start);
    [contract::KEY_PREFIX, external::KEY_PREFIX]
        .into_iter()
        .find(is_near)
        .map(|known| format!("{known}{name}"))
}
