//! Validates the values of settings. Without these checks, one invalid value could halt the chain permanently, for
//! example by making blocks too small for any transaction or by leaving nobody able to vote.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use ledger_types::setting::PermittedFamily;
use ledger_types::{Protocol, PublicKey, Rule, contract, external, identity, limits, setting};

/// This setting cannot be changed after genesis.
pub const ALGORITHM_NAME: &str = "sawtooth.consensus.algorithm.name";
/// This setting cannot be changed after genesis.
pub const ALGORITHM_VERSION: &str = "sawtooth.consensus.algorithm.version";
pub const AUTHORIZED_KEYS_MAX: usize = 100;
/// The maximum length of a setting's key.
pub const KEY_BYTES: usize = 256;

/// Settings that can be set only at genesis. Under protocol 2 and later, members can still modify the topology: they
/// propose a `TopologyChange` instead of a new value.
pub(super) const FIXED_AT_GENESIS: [&str; 3] = [setting::TOPOLOGY, ALGORITHM_NAME, ALGORITHM_VERSION];

/// The maximum value of the batches-per-block setting.
const BATCHES: u64 = 100_000;

/// The integer settings and their valid ranges. The minimum block size is large enough for any ordinary settings
/// transaction. The minimum of `delta_max_ms` is higher than the latency of a slow network.
const RANGES: [(&str, RangeInclusive<u64>); 6] = [
    (setting::MAX_BATCHES_PER_BLOCK, 1..=BATCHES),
    (setting::BLOCK_MAX_BYTES, 64 * 1024..=limits::BLOCK_BYTES as u64),
    (setting::DELTA0_MS, 1..=10_000),
    (setting::DELTA_MAX_MS, 1_000..=60_000),
    (setting::RETAIN_HEIGHTS, 16..=u32::MAX as u64),
    (setting::KEEP_VERSIONS, 16..=u32::MAX as u64),
];

/// Checks a value against the rules of `protocol`, without considering other settings.
///
/// # Errors
/// Fails if the key or the value is invalid. The error message becomes part of a rejection, so its wording must not
/// change.
pub fn check_value(key: &str, value: &str, protocol: Protocol) -> Result<(), String> {
    if key.is_empty() || key.len() > KEY_BYTES {
        return Err(format!("a setting's key must have 1 to {KEY_BYTES} bytes"));
    }
    if protocol.has(Rule::CheckedDefinitions) {
        if key == identity::ALLOWED_KEYS {
            return check_admins(key, value);
        }
        if key == setting::PROCESSOR_MS {
            return check_integer(key, value, &external::PROCESSOR_MS);
        }
        if key == setting::ROUTING && !["auto", "direct", "relay"].contains(&value) {
            return Err(format!("{key} must be auto, direct or relay"));
        }
        if let Some(name) = external::name_in(key) {
            return external::check_setting_under(protocol, name, value)
                .map_err(|error| format!("Invalid setting {key}: {error}"));
        }
        if let Some(name) = contract::name_in(key) {
            return contract::ContractSetting::check(protocol, name, value)
                .map_err(|error| format!("Invalid setting {key}: {error}"));
        }
        // The ledger keeps entries of its own under such keys. A setting of the same name would be listed like them.
        let is_below = |parent: &&str| key.strip_prefix(parent).is_some_and(|rest| rest.starts_with('.'));
        if [setting::PROTOCOL, setting::TOPOLOGY].iter().any(is_below) {
            return Err(format!("Setting {key} is read-only"));
        }
    }
    if protocol.has(Rule::SawtoothSettings) {
        match key {
            setting::PROTOCOL => return check_raised(value, protocol),
            setting::TRANSACTION_FAMILIES => return parse_families(value).map(drop),
            setting::DEC_FAUCET => return check_integer(key, value, &(0..=u64::MAX)),
            setting::CONTAINER_ADMINS => return check_admins(key, value),
            // 0 means no limit, as in Sawtooth.
            setting::MAX_BATCHES_PER_BLOCK => return check_integer(key, value, &(0..=BATCHES)),
            _ => {}
        }
    }
    if let Some((_, range)) = RANGES.iter().find(|(known, _)| *known == key) {
        return check_integer(key, value, range);
    }
    match key {
        setting::AUTHORIZED_KEYS => check_authorized_keys(value),
        setting::APPROVAL_THRESHOLD => check_threshold(value),
        setting::PROPOSALS => Err(format!("Setting {key} is read-only")),
        setting::TRANSACTION_FAMILIES => check_families(value),
        _ => Ok(()),
    }
}

/// Whether a proposal for this key describes a change of the committee rather than a new value.
pub(super) fn is_topology_change(key: &str, protocol: Protocol) -> bool {
    key == setting::TOPOLOGY && protocol.has(Rule::CommitteeChanges)
}

/// Splits the value of the `authorized_keys` setting into individual keys.
pub fn authorized_keys(value: &str) -> impl Iterator<Item = &str> {
    value.split(',').map(str::trim).filter(|key| !key.is_empty())
}

/// Parses a decimal integer. Only the canonical form is valid, so that every parser reads the same number.
fn integer(value: &str) -> Option<u64> {
    value.parse::<u64>().ok().filter(|number| number.to_string() == value)
}

fn check_integer(key: &str, value: &str, range: &RangeInclusive<u64>) -> Result<(), String> {
    match integer(value) {
        Some(number) if range.contains(&number) => Ok(()),
        _ => Err(format!("{key} must be an integer from {} to {}", range.start(), range.end())),
    }
}

fn check_authorized_keys(value: &str) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    for key in authorized_keys(value) {
        key.parse::<PublicKey>().map_err(|error| format!("authorized_keys: {error}"))?;
        if !seen.insert(key) {
            return Err(format!("authorized_keys: {key} stands twice"));
        }
        if seen.len() > AUTHORIZED_KEYS_MAX {
            return Err(format!("authorized_keys must not be more than {AUTHORIZED_KEYS_MAX}"));
        }
    }
    if seen.is_empty() {
        return Err("authorized_keys must not be empty.".to_owned());
    }
    Ok(())
}

fn check_admins(key: &str, value: &str) -> Result<(), String> {
    let are_keys = authorized_keys(value).all(|admin| admin.parse::<PublicKey>().is_ok());
    match are_keys && authorized_keys(value).count() <= AUTHORIZED_KEYS_MAX {
        true => Ok(()),
        false => Err(format!("{key} must list up to {AUTHORIZED_KEYS_MAX} public keys, separated by commas")),
    }
}

fn check_threshold(value: &str) -> Result<(), String> {
    match integer(value) {
        None => Err("approval_threshold must be an integer".to_owned()),
        Some(0) => Err("approval_threshold must be at least 1".to_owned()),
        Some(_) => Ok(()),
    }
}

/// Checks that the protocol version increases by exactly one, so that a network cannot skip a version that some of its
/// nodes do not support.
fn check_raised(value: &str, protocol: Protocol) -> Result<(), String> {
    let next = protocol.number() + 1;
    match integer(value) {
        Some(number) if number == next => Ok(()),
        _ => Err(format!("{} is {protocol} and can only be raised to {next}", setting::PROTOCOL)),
    }
}

fn parse_families(value: &str) -> Result<Vec<PermittedFamily>, String> {
    serde_json::from_str(value).map_err(|_| {
        let key = setting::TRANSACTION_FAMILIES;
        format!("{key} must be a JSON list of {{\"family\", \"version\", \"namespaces\"}}")
    })
}

/// Checks a list of permitted families. Under protocol 1, the list must contain the settings family.
fn check_families(value: &str) -> Result<(), String> {
    let families = parse_families(value)?;
    let is_settings = |permitted: &PermittedFamily| {
        ["sawtooth_settings", "dgt_settings"].contains(&permitted.family.as_str())
            && permitted.version == "1.0"
            && permitted.namespaces.iter().any(|namespace| setting::NAMESPACE.starts_with(namespace.as_str()))
    };
    if families.iter().any(is_settings) {
        return Ok(());
    }
    let key = setting::TRANSACTION_FAMILIES;
    Err(format!("{key} must permit sawtooth_settings 1.0 with namespace {}", setting::NAMESPACE))
}

#[cfg(test)]
mod tests {
    use ledger_types::{Protocol, setting};

    use super::RANGES;

    fn check_value(key: &str, value: &str) -> Result<(), String> {
        super::check_value(key, value, Protocol::V1)
    }

    fn check_value_v2(key: &str, value: &str) -> Result<(), String> {
        super::check_value(key, value, Protocol::V2)
    }

    #[test]
    fn integers_must_be_canonical_and_in_range() {
        for (key, range) in RANGES {
            for number in [*range.start(), *range.end()] {
                assert_eq!(check_value(key, &number.to_string()), Ok(()));
                assert!(check_value(key, &format!("0{number}")).is_err());
                assert!(check_value(key, &format!("+{number}")).is_err());
                assert!(check_value(key, &format!(" {number}")).is_err());
            }
            let outside = [range.start() - 1, range.end() + 1].map(|number| number.to_string());
            for bad in
                outside.iter().map(String::as_str).chain(["", "-1", "1e3", "1.0", "18446744073709551616"])
            {
                let message = format!("{key} must be an integer from {} to {}", range.start(), range.end());
                assert_eq!(check_value(key, bad), Err(message), "{bad}");
            }
        }
    }

    #[test]
    fn under_protocol_1_the_settings_family_must_stay_permitted() {
        let check = |value: &str| check_value(setting::TRANSACTION_FAMILIES, value);
        let settings = r#"{"family":"sawtooth_settings","version":"1.0","namespaces":["000000"]}"#;
        assert_eq!(check(&format!("[{settings}]")), Ok(()));
        assert_eq!(check(&format!(r#"[{{"family":"intkey","version":"1.0"}},{settings}]"#)), Ok(()));
        for bad in [
            "",
            "[]",
            "{}",
            r#"[{"family":"intkey","version":"1.0","namespaces":["1cf126"]}]"#,
            r#"[{"family":"sawtooth_settings","version":"2.0","namespaces":["000000"]}]"#,
            r#"[{"family":"sawtooth_settings","version":"1.0","namespaces":["000001"]}]"#,
            r#"[{"family":"sawtooth_settings","version":"1.0"}]"#,
        ] {
            assert!(check(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn protocol_2_accepts_the_values_that_sawtooth_documents() {
        let families = |value| check_value_v2(setting::TRANSACTION_FAMILIES, value);
        for good in [
            "[]",
            r#"[{"family":"intkey","version":"1.0"},{"family":"sawtooth_settings","version":"1.0"}]"#,
            r#"[{"family":"intkey","version":"1.0","encoding":"application/protobuf"}]"#,
        ] {
            assert_eq!(families(good), Ok(()), "{good}");
            assert!(check_value(setting::TRANSACTION_FAMILIES, good).is_err(), "{good}");
        }
        for bad in ["", "{}", "intkey", r#"[{"family":"intkey"}]"#] {
            let refusal = check_value(setting::TRANSACTION_FAMILIES, bad);
            assert!(refusal.is_err(), "{bad}");
            assert_eq!(families(bad), refusal, "{bad}");
        }
        let batches = |value| check_value_v2(setting::MAX_BATCHES_PER_BLOCK, value);
        assert_eq!((batches("0"), batches("100")), (Ok(()), Ok(())));
        assert!(["00", "-1", "", "100001"].into_iter().all(|bad| batches(bad).is_err()));
    }

    #[test]
    fn protocol_2_can_only_be_raised_by_one_and_protocol_1_accepts_any_value() {
        for value in ["", "0", "1", "2", "4", "03", "+3", "three"] {
            assert_eq!(check_value(setting::PROTOCOL, value), Ok(()));
            let refusal = "dgt.protocol is 2 and can only be raised to 3".to_owned();
            assert_eq!(check_value_v2(setting::PROTOCOL, value), Err(refusal), "{value:?}");
        }
        assert_eq!(check_value_v2(setting::PROTOCOL, "3"), Ok(()));
    }

    #[test]
    fn authorized_keys_must_be_distinct_public_keys() {
        let check = |value: &str| check_value(setting::AUTHORIZED_KEYS, value);
        let a = "02".repeat(33);
        let b = "ab".repeat(32);
        for good in [a.clone(), format!("{a},{b}"), format!(" {a} ,, {b},")] {
            assert_eq!(check(&good), Ok(()), "{good}");
        }
        assert_eq!(check(""), Err("authorized_keys must not be empty.".into()));
        assert_eq!(check(" , "), Err("authorized_keys must not be empty.".into()));
        assert_eq!(check(&format!("{a},{a}")), Err(format!("authorized_keys: {a} stands twice")));
        for bad in ["some_key".to_owned(), a.to_uppercase().replace('0', "A"), format!("{a};{b}")] {
            assert!(check(&bad).unwrap_err().starts_with("authorized_keys: a public key is"), "{bad}");
        }
        let keys = |count: u64| (0..count).map(|n| format!("{n:064x}")).collect::<Vec<_>>().join(",");
        assert_eq!(check(&keys(100)), Ok(()));
        assert_eq!(check(&keys(101)), Err("authorized_keys must not be more than 100".into()));
    }
}
