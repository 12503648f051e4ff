//! Fuzz bodies for human-written text formats.

use std::fmt::Display;
use std::str::FromStr;

use genesis::NetworkFile;
use ledger_types::topology::NetKey;
use ledger_types::{
    Address, AddressPrefix, BatchId, BlockId, Hash, NetworkId, PublicKey, Signature, TransactionId, VoteKey,
};

/// Parses the input as a query for the SQL translator and as a list of columns. Also quotes the input as a string
/// literal, which the translator must leave unchanged.
pub fn sql_text(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else { return false };
    let literal = format!("SELECT '{}'", text.replace('\'', "''").replace('\0', ""));
    assert!(query::translate(&literal).is_ok_and(|translated| translated.contains(&literal)));
    // A cast makes the translator parse the text as a time, an interval, a number and JSON.
    for kind in ["TIMESTAMPTZ", "INTERVAL", "DECIMAL(38,2)", "JSONB"] {
        let _ = query::translate(&format!("SELECT CAST({} AS {kind})", &literal["SELECT ".len()..]));
    }
    [query::translate(text).is_ok(), query::parse_columns(text).is_ok()].contains(&true)
}

/// Parses the input as each type of address, prefix, id, key and signature.
pub fn ids(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else { return false };
    let accepted = [
        reads_back::<Address>(text),
        reads_back::<AddressPrefix>(text),
        reads_back::<BatchId>(text),
        reads_back::<BlockId>(text),
        reads_back::<Hash>(text),
        reads_back::<NetKey>(text),
        reads_back::<NetworkId>(text),
        reads_back::<PublicKey>(text),
        reads_back::<Signature>(text),
        reads_back::<TransactionId>(text),
        reads_back::<VoteKey>(text),
    ];
    accepted.contains(&true)
}

/// Returns whether `text` parses. If it does, formatting the value must reproduce `text`: each value has only one text
/// form.
fn reads_back<T: FromStr + Display>(text: &str) -> bool {
    let Ok(value) = text.parse::<T>() else { return false };
    assert_eq!(value.to_string(), text, "a non-canonical spelling was accepted");
    true
}

pub fn network_file(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else { return false };
    match NetworkFile::parse(text) {
        Ok(network) => {
            let again = NetworkFile::parse(&network.to_toml()).expect("parsing the output of `to_toml`");
            assert_eq!(again, network);
            assert_eq!(again.network_id(), network.network_id());
            true
        }
        Err(error) => {
            assert!(!error.to_string().is_empty(), "the file was refused without a reason");
            false
        }
    }
}
