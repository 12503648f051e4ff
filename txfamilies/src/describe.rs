//! Describes payloads and state values in one line of plain text, such as `bgt: anna pays boris 7`. Any name that is
//! not a single plain word is quoted and escaped, so that client-supplied text cannot be mistaken for the surrounding
//! description.

use std::fmt::Display;

use bytes::Bytes;
use ledger_types::contract::{CODE_NAMESPACE, sabre};
use ledger_types::hash::sha256;
use ledger_types::identity::{ANY_KEY, POLICY_PREFIX};
use ledger_types::proto::families::policy::EntryType;
use ledger_types::proto::families::{Policy, PolicyList, Role, RoleList, Setting};
use ledger_types::receipt::Receipt;
use ledger_types::user::UserRecord;
use ledger_types::{Address, Protocol, setting, transfer};
use prost::Message as _;
use serde::de::IgnoredAny;

use crate::cbor::{Item, read_state};
use crate::member::{self, MemberRecord};
use crate::relaunch::{self, Relaunch};
use crate::topology::{self, Declaration};
use crate::{bgt, code, container, dec, identity, intkey, request, settings, user, xcert, xo};

/// The maximum number of entries listed in a policy's description.
const POLICY_ENTRIES: usize = 5;
/// How many bytes of a JSON payload a description shows.
const JSON_BYTES: usize = 1_000;

/// Describes what a committed transaction did, or returns `None` if the family is unknown.
pub fn outcome(family: &str, version: &str, payload: &[u8], receipt: &Receipt) -> Option<String> {
    match dec::Ticket::decode(family, version, payload) {
        Some(ticket) => Some(ticket.summary(dec::Tally::of(receipt))),
        None => transaction(family, version, payload),
    }
}

/// Decodes the payload if it belongs to dec, whose committed transactions may do less than they ask for.
/// [`dec::Ticket::decode`] also knows trades, runs and rejections.
pub fn dec_command(family: &str, version: &str, payload: &[u8]) -> Option<dec::Payload> {
    (family == "dec" && dec::Reuse::of_version(version).is_some())
        .then(|| dec::Payload::decode(payload).ok())?
}

/// Describes what a transaction asks for, or returns `None` if the payload is invalid. Of other families, such as
/// contracts, it shows payloads that are JSON.
pub fn transaction(family: &str, version: &str, payload: &[u8]) -> Option<String> {
    let text = match (family, version) {
        ("bgt", "1.0") => of_bgt(&bgt::Payload::decode(payload, Protocol::NEWEST).ok()?),
        (container::FAMILY, "1.0") => container::Payload::decode(payload).ok()?.to_string(),
        (container::FAMILY, container::Condition::VERSION) => {
            container::Condition::decode(payload).ok()?.to_string()
        }
        ("dec" | transfer::TRADE_FAMILY | transfer::RUN_FAMILY, _)
            if let Some(ticket) = dec::Ticket::decode(family, version, payload) =>
        {
            return Some(ticket.summary(None));
        }
        ("dec", _) if dec::Reuse::of_version(version).is_some() => return None,
        (transfer::CLAIM_FAMILY, "1.0") => dec::ClaimPayload::decode(payload).ok()?.to_string(),
        ("intkey", "1.0") => of_intkey(&intkey::Payload::decode(payload, Protocol::NEWEST).ok()?),
        ("xo", "1.0") => of_xo(&xo::Payload::decode(payload).ok()?),
        (topology::FAMILY, "1.0") => of_declaration(&Declaration::decode(payload).ok()?),
        ("sawtooth_settings" | "dgt_settings", "1.0") => {
            let text = of_settings(&settings::Payload::decode(payload).ok()?);
            return Some(format!("settings: {text}"));
        }
        (identity::FAMILY, "1.0") => {
            let text = match identity::Payload::decode(payload).ok()? {
                identity::Payload::Policy(policy) => of_policy(&policy),
                identity::Payload::Role(role) => of_role(&role),
            };
            return Some(format!("identity: {text}"));
        }
        ("xcert", "1.0") => of_xcert(&xcert::Payload::decode(payload, Protocol::NEWEST).ok()?),
        (code::FAMILY, code::VERSION) => format!("store {}", of_code(payload)),
        (member::FAMILY, member::VERSION) => MemberRecord::decode(payload).ok()?.to_string(),
        (relaunch::FAMILY, relaunch::VERSION) if let Ok(relaunch) = Relaunch::decode(payload) => {
            relaunch.to_string()
        }
        (request::FAMILY, request::VERSION) => request::Payload::decode(payload).ok()?.to_string(),
        (user::FAMILY, user::VERSION) => user::Payload::decode(payload).ok()?.to_string(),
        _ if sabre::is_sabre(family, version) => {
            let call = sabre::Execution::of(Bytes::copy_from_slice(payload)).ok()?;
            let payload = of_json(&call.payload).unwrap_or_else(|| format!("{} bytes", call.payload.len()));
            format!("call {} {} with {payload}", word(&call.name), word(&call.version))
        }
        _ => return Some(format!("{}: {}", word(family), of_json(payload)?)),
    };
    Some(format!("{family}: {text}"))
}

/// Describes the value at an address, or returns `None` if the family is unknown or the value invalid.
pub fn state(address: &Address, value: &[u8]) -> Option<String> {
    let hex = address.to_string();
    let (family, parts): (_, Vec<String>) = match hex.get(..6)? {
        bgt::NAMESPACE => {
            let wallets = bgt::decode_wallets(value).ok()?;
            ("bgt", wallets.iter().map(|(name, wallet)| holds(name, wallet.decimals)).collect())
        }
        CODE_NAMESPACE => (code::FAMILY, vec![of_code(value)]),
        container::NAMESPACE => (container::FAMILY, vec![container::describe_state(address, value)?]),
        dec::NAMESPACE => ("dec", vec![dec::DecRecord::decode(value).ok()?.to_string()]),
        transfer::NAMESPACE => ("dec", vec![dec::TransferRecord::decode(value).ok()?.to_string()]),
        transfer::SIDE_NAMESPACE => ("dec", vec![dec::SideRecord::decode(value).ok()?.to_string()]),
        intkey::NAMESPACE => {
            let number = |item| if let Item::Unsigned(number) = item { Some(number) } else { None };
            let names = read_state(value).ok()?.into_iter();
            ("intkey", names.map(|(name, item)| Some(holds(&name, number(item)?))).collect::<Option<_>>()?)
        }
        member::NAMESPACE => (member::FAMILY, vec![MemberRecord::decode(value).ok()?.to_string()]),
        request::NAMESPACE => (request::FAMILY, vec![request::Record::decode(value).ok()?.to_string()]),
        ledger_types::user::NAMESPACE => {
            let record = UserRecord::decode(value)?;
            let verb = if record.removed { "removed" } else { "enrolled" };
            let (member, terms) = (record.member.to_string(), user::Terms::from(&record));
            (user::FAMILY, vec![format!("{member:.16} has {verb} {terms}")])
        }
        setting::NAMESPACE => {
            let entries = Setting::decode(value).ok()?.entries;
            ("settings", entries.iter().map(|it| format!("{} = {:?}", word(&it.key), it.value)).collect())
        }
        identity::NAMESPACE if hex.starts_with(POLICY_PREFIX) => {
            ("identity", PolicyList::decode(value).ok()?.policies.iter().map(of_policy).collect())
        }
        identity::NAMESPACE => {
            ("identity", RoleList::decode(value).ok()?.roles.iter().map(of_role).collect())
        }
        xcert::NAMESPACE => {
            let owners = xcert::decode_certificates(value).ok()?.into_keys();
            ("xcert", owners.map(|owner| holds(&owner, "a certificate")).collect())
        }
        xo::NAMESPACE => ("xo", vec![format!("{:?}", std::str::from_utf8(value).ok()?)]),
        _ => return None,
    };
    (!parts.is_empty()).then(|| format!("{family}: {}", parts.join(", ")))
}

fn holds(name: &str, value: impl Display) -> String {
    format!("{} has {value}", word(name))
}

fn of_code(part: &[u8]) -> String {
    format!("{} bytes of code with SHA-256 {}", part.len(), sha256(&[part]))
}

/// The beginning of a JSON text, in one printable line. It is copied, because decoding would round numbers and hide
/// repeated keys.
fn of_json(payload: &[u8]) -> Option<String> {
    let text = str::from_utf8(payload).ok()?;
    serde_json::from_str::<IgnoredAny>(text).ok()?;
    let mut line = String::new();
    let (mut is_quoted, mut is_escaped) = (false, false);
    for character in text.trim_end().chars() {
        if line.len() >= JSON_BYTES {
            return Some(line + "...");
        }
        is_quoted ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
        match character {
            _ if character.is_ascii_whitespace() && !is_quoted => {}
            _ if matches!(character, ' '..='~') || character.escape_debug().len() == 1 => {
                line.push(character);
            }
            _ => line.extend(character.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}"))),
        }
    }
    Some(line)
}

fn of_declaration(declaration: &Declaration) -> String {
    match declaration {
        Declaration::Ready { change, .. } => format!("ready for change {}", word(change)),
        Declaration::Rotate { vote_key, .. } => format!("rotate the vote key to {vote_key}"),
        Declaration::Address(address) => format!("move to {}", word(address)),
    }
}

fn of_bgt(payload: &bgt::Payload) -> String {
    let name = word(&payload.name);
    let value = payload.value;
    match &payload.verb {
        bgt::Verb::Set => format!("open {name} with {value}"),
        bgt::Verb::Inc => format!("add {value} to {name}"),
        bgt::Verb::Dec => format!("take {value} from {name}"),
        bgt::Verb::Trans { to } => format!("{name} pays {} {value}", word(to)),
    }
}

fn of_intkey(payload: &intkey::Payload) -> String {
    let name = word(&payload.name);
    let value = payload.value;
    match payload.verb {
        intkey::Verb::Set => format!("set {name} to {value}"),
        intkey::Verb::Inc => format!("add {value} to {name}"),
        intkey::Verb::Dec => format!("take {value} from {name}"),
    }
}

fn of_xo(payload: &xo::Payload) -> String {
    let name = word(&payload.name);
    match payload.action {
        xo::Action::Create => format!("create game {name}"),
        xo::Action::Take { space } => format!("take space {space} in game {name}"),
        xo::Action::Delete => format!("delete game {name}"),
    }
}

fn of_settings(payload: &settings::Payload) -> String {
    match payload {
        settings::Payload::Propose { proposal, .. } => {
            format!("propose {} = {:?}", word(&proposal.setting), proposal.value)
        }
        settings::Payload::Vote { proposal_id, accept } => {
            format!("{} proposal {}", if *accept { "accept" } else { "reject" }, word(proposal_id))
        }
    }
}

fn of_policy(policy: &Policy) -> String {
    let entries = policy.entries.iter().take(POLICY_ENTRIES).map(|entry| {
        let verb = match entry.r#type() {
            EntryType::PermitKey => "permits",
            EntryType::DenyKey => "denies",
            EntryType::Unset => "ignores",
        };
        if entry.key == ANY_KEY { format!("{verb} all keys") } else { format!("{verb} {}", word(&entry.key)) }
    });
    let omitted = policy.entries.len().saturating_sub(POLICY_ENTRIES);
    let parts: Vec<String> = entries.chain((omitted > 0).then(|| format!("and {omitted} more"))).collect();
    format!("policy {} {}", word(&policy.name), parts.join(", "))
}

fn of_role(role: &Role) -> String {
    format!("role {} uses policy {}", word(&role.name), word(&role.policy_name))
}

fn of_xcert(payload: &xcert::Payload) -> String {
    let verb = match payload.verb {
        xcert::Verb::Set => "add",
        xcert::Verb::Upd => "replace",
        xcert::Verb::Crt => "add or replace",
    };
    format!("{verb} the certificate of {}", word(&payload.owner))
}

/// Returns `name` unchanged if it is a single plain word, and otherwise quotes and escapes it. The result depends on
/// Unicode tables, so it must not be part of a rejection.
pub(crate) fn word(name: &str) -> String {
    let is_plain = |character: char| character.is_alphanumeric() || "-_.".contains(character);
    match !name.is_empty() && name.chars().all(is_plain) {
        true => name.to_owned(),
        false => format!("{name:?}"),
    }
}

#[cfg(test)]
mod tests {
    use ledger_types::contract::sabre::Execution;
    use ledger_types::proto::families::setting::Entry;
    use ledger_types::proto::families::{BgtTokenInfo, Setting};
    use ledger_types::setting;
    use minicbor::Encoder;
    use proptest::prelude::*;
    use prost::Message as _;

    use super::{state, transaction};
    use crate::client::UnsignedTransaction;
    use crate::{bgt, code, intkey, settings, xo};

    fn described(transaction: &UnsignedTransaction) -> Option<String> {
        super::transaction(&transaction.family_name, &transaction.family_version, &transaction.payload)
    }

    fn paid(name: &str, to: &str) -> String {
        let verb = bgt::Verb::Trans { to: to.to_owned() };
        described(&bgt::Payload { verb, name: name.to_owned(), value: 7 }.transaction()).unwrap()
    }

    #[test]
    fn payloads_of_every_family_are_described() {
        let tokens = |verb| bgt::Payload { verb, name: "anna".to_owned(), value: 7 }.transaction();
        let number = |verb| intkey::Payload { verb, name: "anna".to_owned(), value: 7 }.transaction();
        let game = |action| xo::Payload { action, name: "g1".to_owned() }.transaction();
        for (transaction, expected) in [
            (tokens(bgt::Verb::Set), "bgt: open anna with 7"),
            (tokens(bgt::Verb::Inc), "bgt: add 7 to anna"),
            (tokens(bgt::Verb::Dec), "bgt: take 7 from anna"),
            (number(intkey::Verb::Set), "intkey: set anna to 7"),
            (number(intkey::Verb::Inc), "intkey: add 7 to anna"),
            (number(intkey::Verb::Dec), "intkey: take 7 from anna"),
            (game(xo::Action::Create), "xo: create game g1"),
            (game(xo::Action::Take { space: 5 }), "xo: take space 5 in game g1"),
            (game(xo::Action::Delete), "xo: delete game g1"),
            (settings::propose("a.b", "c d", "n"), "settings: propose a.b = \"c d\""),
            (settings::vote("a.b", "beef", false), "settings: reject proposal beef"),
        ] {
            assert_eq!(described(&transaction).as_deref(), Some(expected));
        }
        assert_eq!(paid("anna", "boris"), "bgt: anna pays boris 7");
    }

    #[test]
    fn names_cannot_imitate_other_parts_of_the_text() {
        assert_eq!(paid("анна", "b-1_2.x"), "bgt: анна pays b-1_2.x 7");
        assert_eq!(paid("a", "boris 700, c"), "bgt: a pays \"boris 700, c\" 7");
        assert_eq!(paid("", "\u{1b}[2J\u{202e}\"\n"), r#"bgt: "" pays "\u{1b}[2J\u{202e}\"\n" 7"#);
    }

    #[test]
    fn state_values_are_described() {
        let owned = BgtTokenInfo { decimals: 93, ..BgtTokenInfo::default() }.encode_to_vec();
        let mut wallets = Encoder::new(Vec::new());
        wallets.map(1).unwrap().str("anna").unwrap().bytes(&owned).unwrap();
        let mut numbers = Encoder::new(Vec::new());
        numbers.map(1).unwrap().str("a b").unwrap().u32(5).unwrap();
        let entry = Entry { key: "a.b".to_owned(), value: "c".to_owned() };
        for (address, value, expected) in [
            (bgt::address("anna"), wallets.into_writer(), "bgt: anna has 93"),
            (intkey::address("a b"), numbers.into_writer(), "intkey: \"a b\" has 5"),
            (xo::address("g1"), b"g1,X--------,P2-NEXT,,".to_vec(), "xo: \"g1,X--------,P2-NEXT,,\""),
            (
                setting::address("a.b"),
                Setting { entries: vec![entry] }.encode_to_vec(),
                "settings: a.b = \"c\"",
            ),
        ] {
            assert_eq!(state(&address, &value).as_deref(), Some(expected));
        }
        assert_eq!(state(&bgt::address("anna"), b"x"), None);
        assert_eq!(state(&setting::address("a.b"), b""), None);
    }

    #[test]
    fn calls_of_contracts_are_shown_as_json() {
        let shown = |payload: &str| transaction("parts", "1.0", payload.as_bytes());
        let exact = shown(
            "{ \"a b\\\" é\": [18446744073709551617, 1.10, 1e999],\r\n \"\\\\\" : \"\u{9b}\u{202e}\" }\n",
        );
        let expected = r#"parts: {"a b\" é":[18446744073709551617,1.10,1e999],"\\":"\u009b\u202e"}"#;
        assert_eq!(exact.as_deref(), Some(expected));
        let deep = "[".repeat(500_000) + &"]".repeat(500_000);
        assert_eq!(shown(&deep), Some(format!("parts: {}...", "[".repeat(1_000))));
        assert_eq!(shown("{} {}"), None);

        let through_sabre = |payload: &'static str| {
            let call = Execution { name: "a b".into(), version: "1".into(), payload: payload.into() };
            transaction("sabre", "0.5", &call.into_payload()).unwrap()
        };
        assert_eq!(through_sabre("[1, 2]"), r#"sabre: call "a b" 1 with [1,2]"#);
        assert_eq!(through_sabre("\u{1b}[2J"), r#"sabre: call "a b" 1 with 4 bytes"#);
        let (hash, part) = code::parts(b"code").remove(0);
        assert_eq!(described(&part), Some(format!("dgt_code: store 4 bytes of code with SHA-256 {hash}")));
    }

    #[test]
    fn unknown_families_and_invalid_payloads_are_not_described() {
        assert_eq!(transaction("bgt", "2.0", b""), None);
        assert_eq!(transaction("bgt", "1.0", b"nonsense"), None);
        assert_eq!(transaction("other", "1.0", b""), None);
    }

    proptest! {
        #[test]
        fn any_payload_gives_one_printable_line(payload in proptest::collection::vec(any::<u8>(), 0..100)) {
            for family in ["bgt", "intkey", "xo", "sawtooth_settings", "dgt_code", "parts"] {
                let text = transaction(family, "1.0", &payload).unwrap_or_default();
                prop_assert!(!text.contains(char::is_control), "{text:?}");
            }
        }
    }
}
