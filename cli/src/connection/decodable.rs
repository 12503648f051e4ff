//! Recognises the records that only a newer version of dgt can decode.
//!
//! Commands execute no block, so they treat a newer protocol as the newest one that they support. Such a protocol may
//! store records in a new form. The decoders of execution often treat an invalid record as absent, and a command would
//! then print an incomplete or wrong result. So every state value that a command interprets first passes
//! [`Connection::check_record`](crate::connection::client::Connection::check_record), and `dgt verify-proof` checks what a proof
//! contains. Commands that print values as bytes, such as `dgt state list`, need no check.

use ledger_types::admin_keys::AdminKeys;
use ledger_types::contract::{self, ContractSetting};
use ledger_types::external::{self, ExternalFamily};
use ledger_types::proto::families::{PolicyList, RoleList, Setting};
use ledger_types::{Address, identity, setting, transfer, user};
use prost::Message as _;
use txfamilies::bgt;
use txfamilies::container::{self, DefinitionSlot, StoredRow};
use txfamilies::dec::{self, DecRecord, SideRecord, TransferRecord};
use txfamilies::member::{self, MemberRecord};
use txfamilies::request;
use txfamilies::settings::decode_candidates;
use txfamilies::topology::Membership;

/// Whether this version can decode a state value. True for the namespaces whose values no command interprets.
pub(crate) fn is_decodable(address: &Address, value: &[u8]) -> bool {
    let hex = address.to_string();
    match &hex[..setting::NAMESPACE.len()] {
        bgt::NAMESPACE => bgt::decode_wallets(value).is_ok(),
        container::NAMESPACE if container::is_definition_address(address) => {
            DefinitionSlot::decode(value).is_ok()
        }
        container::NAMESPACE => StoredRow::decode(value).is_ok(),
        dec::NAMESPACE => DecRecord::decode(value).is_ok(),
        identity::NAMESPACE if hex.starts_with(identity::POLICY_PREFIX) => PolicyList::decode(value).is_ok(),
        identity::NAMESPACE => RoleList::decode(value).is_ok(),
        member::NAMESPACE => MemberRecord::decode(value).is_ok(),
        request::NAMESPACE => request::Record::decode(value).is_ok(),
        setting::NAMESPACE => Setting::decode(value).is_ok_and(|stored| {
            stored.entries.iter().all(|entry| is_decodable_setting(&entry.key, &entry.value, value))
        }),
        transfer::NAMESPACE => TransferRecord::decode(value).is_ok(),
        transfer::SIDE_NAMESPACE => SideRecord::decode(value).is_ok(),
        // The decoder skips unknown fields, but such a field could limit what the user may do.
        user::NAMESPACE => dgt_client::decode_user(value).is_some_and(|record| record.encode() == value),
        _ => true,
    }
}

/// `key` and `text` are one entry of the state value `stored`.
fn is_decodable_setting(key: &str, text: &str, stored: &[u8]) -> bool {
    match key {
        setting::TOPOLOGY => Membership::decode(stored).is_some(),
        setting::PROPOSALS => decode_candidates(text).is_ok(),
        // This entry names a setting whose value a protocol has validated. An empty value is a removal.
        setting::CHECKED => setting::value_of(text, stored).is_none_or(|value| match text {
            _ if value.is_empty() => true,
            setting::ADMIN_KEYS => AdminKeys::read(Some(stored)) != AdminKeys::default(),
            _ => is_decodable_definition(text, &value),
        }),
        _ => true,
    }
}

/// Whether this version can decode the definition of a contract or of an external family. True for other settings.
pub(crate) fn is_decodable_definition(key: &str, value: &str) -> bool {
    value.is_empty()
        || (contract::name_in(key).is_none_or(|_| ContractSetting::parse(value).is_ok())
            && external::name_in(key).is_none_or(|_| ExternalFamily::parse(value).is_ok()))
}

/// Whether a family's payloads are [`dec::Ticket`]s. If a committed one does not decode, a newer protocol accepted it.
pub(crate) fn has_tickets(family: &str) -> bool {
    ["dec", transfer::TRADE_FAMILY, transfer::RUN_FAMILY].contains(&family)
}

#[cfg(test)]
mod tests {
    use ledger_types::proto::families::Setting;
    use ledger_types::proto::families::setting::Entry;
    use ledger_types::{Address, setting};
    use prost::Message as _;

    use super::is_decodable;

    fn is_decodable_entry(key: &str, value: &str, is_checked: bool) -> bool {
        let entries = [(key, value)].into_iter().chain(is_checked.then_some((setting::CHECKED, key)));
        let entries = entries.map(|(key, value)| Entry { key: key.into(), value: value.into() }).collect();
        is_decodable(&setting::address(key), &Setting { entries }.encode_to_vec())
    }

    #[test]
    fn a_value_must_decode_only_in_the_namespaces_that_commands_interpret() {
        let accepts =
            |namespace| is_decodable(&Address::from_parts(namespace, &"0".repeat(64)).unwrap(), b"\xff");
        for namespace in [
            "000000", "00001d", "00d001", "00d002", "00d003", "00d004", "00d005", "449095", "55621a",
            "c2939e",
        ] {
            assert!(!accepts(namespace), "{namespace}");
        }
        assert!(accepts("1cf126") && accepts("abcdef"));
    }

    #[test]
    fn a_setting_must_decode_if_a_protocol_has_validated_it() {
        let family = r#"{"versions":["1"],"writes":[]}"#;
        assert!(is_decodable_entry("dgt.processor.jar", family, true));
        for key in ["dgt.processor.jar", "dgt.contract.jar", setting::ADMIN_KEYS] {
            let newer = family.replace('}', r#","shards":2}"#);
            assert!(!is_decodable_entry(key, &newer, true), "{key}");
            assert!(is_decodable_entry(key, &newer, false), "{key}: older protocols store any value");
            assert!(is_decodable_entry(key, "", true), "{key}: an empty value is a removal");
        }
        assert!(!is_decodable_entry(setting::TOPOLOGY, "{}", false));
    }
}
