//! Builds a transaction from its notation. It declares the addresses that dgt's own client declares, so that a rule
//! which begins to read or write another address changes a result.

use ledger_types::proto::families::policy::EntryType;
use ledger_types::transfer::{CLAIM_FAMILY, RUN_FAMILY, TRADE_FAMILY};
use ledger_types::{PublicKey, VoteKey, setting, user};
use serde_json::{Value, json};
use txfamilies::container::Identifier;
use txfamilies::dec::AccountId;
use txfamilies::topology::Declaration;
use txfamilies::{UnsignedTransaction, bgt, dec, identity, intkey, settings, xcert, xo};

use super::cbor::{encode, unhex};
use super::placeholders::{change, seconds};
use super::script::Script;
use crate::probe::put;

pub(super) fn transaction(script: &Script, signer: &PublicKey, text: &str) -> UnsignedTransaction {
    let (first, rest) = first_word(text);
    if let Some((field, value)) = first.split_once('=') {
        let mut transaction = transaction(script, signer, rest);
        let list = value.split_terminator(',').map(str::to_owned).collect();
        match field {
            "family" => transaction.family_name = value.to_owned(),
            "version" => transaction.family_version = value.to_owned(),
            "nonce" => transaction.nonce = value.to_owned(),
            "inputs" => transaction.inputs = list,
            "outputs" => transaction.outputs = list,
            "after" => transaction.dependencies = list,
            _ => panic!("unknown field in {text}"),
        }
        return transaction;
    }
    if rest.starts_with('{') {
        return anywhere(first, encode(&objects(rest)[0]));
    }
    let (verb, arguments) = first_word(rest);
    let words: Vec<_> = arguments.split(' ').collect();
    match (first, verb) {
        (_, "hex") => anywhere(first, unhex(arguments)),
        (_, "text") => anywhere(first, arguments.into()),
        ("settings", "propose_with") => settings::propose(words[1], words[2], words[0]),
        ("settings", "propose") => settings::propose(words[0], first_word(arguments).1, ""),
        ("settings", "accept" | "reject") => settings::vote(words[0], words[1], verb == "accept"),
        ("settings", "change") => settings::propose(setting::TOPOLOGY, &change(arguments), ""),
        ("topology", _) => declaration(script, signer, verb, &words).transaction(),
        ("identity", "policy") => {
            identity::Payload::policy(words[0], words[1..].iter().copied().map(entry)).transaction()
        }
        ("identity", "role") => identity::Payload::role(words[0], words[1]).transaction(),
        ("xcert", _) => {
            let payload = json!({"Verb": verb, "Owner": words[0], "Value": objects(words[1])[0]});
            UnsignedTransaction::new(first, "1.0", &[xcert::address(words[0])], encode(&payload))
        }
        ("intkey" | "bgt", _) => named_value(first, verb, &words),
        ("xo", _) => {
            let payload = format!("{},{verb},{}", words[0], first_word(arguments).1);
            UnsignedTransaction::new(first, "1.0", &[xo::address(words[0])], payload.into())
        }
        ("dec", _) => dec_command(script, signer, verb, arguments),
        ("trade", _) => flat_order(script, signer, TRADE_FAMILY, json!({"verb": verb}), arguments),
        ("run", _) => {
            flat_order(script, signer, RUN_FAMILY, json!({"verb": "run", "part": 1, "parts": 1}), rest)
        }
        ("claim", _) => claim_command(verb, arguments),
        ("container", _) => container_command(verb, arguments),
        ("user", _) => user_command(script, signer, verb, arguments),
        ("probe", "put") => put(words[0].parse().unwrap(), &unhex(words[1])),
        _ => panic!("unknown command in {text}"),
    }
}

fn first_word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

fn objects(json: &str) -> Vec<Value> {
    let values = serde_json::Deserializer::from_str(json).into_iter();
    values.collect::<Result<_, _>>().unwrap_or_else(|error| panic!("{json}: {error}"))
}

fn merged(mut object: Value, more: Option<&Value>) -> Value {
    object.as_object_mut().unwrap().extend(more.and_then(Value::as_object).cloned().unwrap_or_default());
    object
}

/// A transaction that may read and write every address.
fn anywhere(family: &str, payload: Vec<u8>) -> UnsignedTransaction {
    let all = vec![String::new()];
    UnsignedTransaction {
        inputs: all.clone(),
        outputs: all,
        ..UnsignedTransaction::new(family, "1.0", &[], payload)
    }
}

fn entry(word: &str) -> (EntryType, &str) {
    match word.split_at(1) {
        ("+", key) => (EntryType::PermitKey, key),
        ("-", key) => (EntryType::DenyKey, key),
        (_, key) => (EntryType::Unset, key),
    }
}

fn declaration(script: &Script, signer: &PublicKey, verb: &str, words: &[&str]) -> Declaration {
    let vote_key = |key: &PublicKey| key.to_string().parse::<VoteKey>().unwrap();
    match verb {
        "ready" => Declaration::Ready { change: words[0].to_owned(), until_ms: words[1].parse().unwrap() },
        "rotate" => {
            let signed = Declaration::rotation_bytes(script.network_id, vote_key(signer));
            let proof = script.key(words[words.len() - 1]).sign(&signed);
            Declaration::Rotate { vote_key: vote_key(&script.key(words[0]).public_key()), proof }
        }
        _ => Declaration::Address(words[0].to_owned()),
    }
}

fn named_value(family: &str, verb: &str, words: &[&str]) -> UnsignedTransaction {
    let address = if family == "bgt" { bgt::address } else { intkey::address };
    let mut addresses = vec![address(words[0])];
    let mut payload = json!({"Verb": verb, "Name": words[0], "Value": objects(words[1])[0]});
    if let Some(&to) = words.get(2) {
        addresses.push(address(to));
        payload["To"] = to.into();
    }
    UnsignedTransaction::new(family, "1.0", &addresses, encode(&payload))
}

fn dec_command(script: &Script, signer: &PublicKey, verb: &str, arguments: &str) -> UnsignedTransaction {
    let (names, json) = arguments.split_at(arguments.find('{').unwrap());
    let (name, to) = first_word(names.trim_end());
    let objects = objects(json);
    let reference = |name: &str, group: &str| json!([name, group, "did:notary:30563010:000000000"]);
    let name = match verb {
        _ if name == "coin" => reference("_DEC_EMISSION_KEY_", "emissions"),
        "alias" => reference(name, "aliases"),
        "target" | "invoice" => reference(name, "targets"),
        "hold" | "release" | "refund" => reference(name, "holds"),
        _ if verb.starts_with("token_") => reference(name, "tokens"),
        _ => reference(name, "accounts"),
    };
    let to: Vec<_> = to.split_terminator(' ').map(|to| reference(to, "accounts")).collect();
    let mut value = if verb == "faucet" { objects[0].clone() } else { json!({verb: objects[0]}) };
    value["timestamp"] = seconds(script.now_ms).into();
    let val = json!({"Verb": verb, "Name": name, "To": to, "Value": merged(value, objects.get(1))});
    let payload = encode(&json!({"val": {"cbor": merged(val, objects.get(2))}}));
    match dec::Payload::decode(&payload) {
        Ok(decoded) => {
            UnsignedTransaction { payload: payload.into(), ..decoded.transaction(AccountId::of_key(signer)) }
        }
        Err(_) => anywhere("dec", payload),
    }
}

/// A trade or a run, whose payload is one flat map.
fn flat_order(
    script: &Script,
    signer: &PublicKey,
    family: &str,
    defaults: Value,
    arguments: &str,
) -> UnsignedTransaction {
    let (by, json) = first_word(arguments);
    let payload = merged(defaults, Some(&json!({"by": by, "timestamp": seconds(script.now_ms)})));
    let payload = encode(&merged(payload, objects(json).first()));
    match dec::Ticket::decode(family, "1.0", &payload) {
        Some(ticket) => {
            UnsignedTransaction { payload: payload.into(), ..ticket.transaction(AccountId::of_key(signer)) }
        }
        None => anywhere(family, payload),
    }
}

fn claim_command(verb: &str, arguments: &str) -> UnsignedTransaction {
    let (member, json) = first_word(arguments);
    let payload = encode(&merged(json!({"verb": verb, "member": member}), objects(json).first()));
    match dec::ClaimPayload::decode(&payload) {
        Ok(decoded) => UnsignedTransaction { payload: payload.into(), ..decoded.transaction() },
        Err(_) => anywhere(CLAIM_FAMILY, payload),
    }
}

fn container_command(verb: &str, arguments: &str) -> UnsignedTransaction {
    let (name, json) = first_word(arguments);
    let payload = encode(&merged(json!({"Verb": verb, "Name": name}), objects(json).first()));
    let prefix = Vec::from_iter(name.parse().map(|name: Identifier| name.prefix().to_string()));
    UnsignedTransaction { inputs: prefix.clone(), outputs: prefix, ..anywhere("container", payload) }
}

fn user_command(script: &Script, member: &PublicKey, verb: &str, arguments: &str) -> UnsignedTransaction {
    let (name, rest) = first_word(arguments);
    let (sequence, json) = first_word(rest);
    let (private, sequence) = (script.key(name), sequence.parse::<u64>().unwrap());
    let key = private.public_key();
    let mut payload = json!({"Verb": verb, "Key": key.to_string(), "Sequence": sequence});
    if verb == "enrol" {
        let consent = format!("dgt-enrol:{}:{member}:{key}:{sequence}", script.network_id);
        payload["Consent"] = private.sign(consent.as_bytes()).to_string().into();
    }
    let payload = encode(&merged(payload, objects(json).first()));
    UnsignedTransaction::new(user::FAMILY, "1.0", &[user::address(&key)], payload)
}
