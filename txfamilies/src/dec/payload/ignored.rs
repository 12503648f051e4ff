//! Finds the fields of a `dec` payload that have no effect, such as a misspelt or misplaced `tid`.
//!
//! The decoder must accept such fields, because committed blocks contain them. So a node refuses them when a client posts
//! a new batch, and a simulation lists them. Execution never uses this module.
//!
//! The search visits each field once, and compares its name with the lists here. A test checks those lists against the
//! decoder. They also have the fields that the legacy client sends in vain, and `record_only` in a payout, which our own
//! clients send. The lists do not depend on the protocol, since it can change while a batch is pending.

use std::borrow::Cow;

use ledger_types::Protocol;

use super::fields::PAYLOAD_BYTES;
use super::{VERBS, arguments_key};
use crate::cbor::{Item, Map, read_tree};
use crate::dec::address::COIN_NAME;
use crate::dec::ticket::Ticket;
use crate::dec::transfer_record::Reuse;

type Names = &'static [&'static str];

/// The fields of every verb's `Value`, besides those that are maps or need a check of their own.
const VALUE: Names = &["approves", "did", "emitter", "network", "timestamp", "valid"];
const LEGACY_VALUE: Names = &["header_sign", "hpayload"];
const COMMON_ARGUMENTS: Names = &["by", "now", "tid"];
const SIGNERS: Names = &["sign_num", "signers"];
/// The terms of an emission whose `val` has no fixed fields.
#[rustfmt::skip]
const PLAIN_TERMS: Names = &[
    "admin_pub_key", "corporate_pub_key", "corporate_share", "fee", "granularity", "link", "mint_param", "minting_share",
    "nBurn", "name", "nominal", "nominal_name", "supply_total", "symbol", "tips",
];
const NESTED_TERMS: [(&str, Names); 3] = [
    ("account", &["limit", "spend_period"]),
    ("corporate_account", &["account", "sign_min"]),
    ("emission", &["sign_min", "signers_pub_key"]),
];

/// Returns the paths of the ignored fields, such as `val.Value.tid`. The list is empty for other families, and for an
/// invalid payload, which the ledger rejects. Trades, runs and claims reject unknown fields.
pub fn ignored_fields(family: &str, version: &str, payload: &[u8]) -> Vec<String> {
    // The limit on the size also limits the memory for the tree.
    if family != "dec" || payload.len() > PAYLOAD_BYTES {
        return Vec::new();
    }
    let Some(reuse) = Reuse::of_version(version) else { return Vec::new() };
    let mut search = Search { payload, reuse, ignored: Vec::new() };
    // Most payloads have no ignored field, and need not be decoded.
    if search.visit_payload().is_none() || search.ignored.is_empty() || search.decode().is_none() {
        return Vec::new();
    }
    search.ignored
}

/// The fields of one map that the search has not visited yet.
struct Fields<'a> {
    /// The map's path, with a final dot.
    prefix: String,
    entries: Map<'a>,
}

impl<'a> Fields<'a> {
    /// A null value counts as absent.
    fn has(&self, name: &str) -> bool {
        self.entries.get(name).is_some_and(|value| *value != Item::Null)
    }

    /// Removes a field. Returns its own fields if it is a map, or a byte string that contains an encoded map.
    fn take_map(&mut self, name: &str) -> Option<Self> {
        let entries = match self.entries.remove(name)? {
            Item::Map(entries) => entries,
            Item::Bytes(Cow::Borrowed(bytes)) => read_tree(bytes).ok()?,
            _ => return None,
        };
        Some(Self { prefix: format!("{}{name}.", self.prefix), entries })
    }
}

/// What decides which arguments a command has.
#[derive(Clone, Copy)]
struct CommandKind {
    verb: &'static str,
    names_coin: bool,
}

struct Search<'a> {
    payload: &'a [u8],
    reuse: Reuse,
    ignored: Vec<String>,
}

impl Search<'_> {
    /// Protocol 6 accepts every payload that protocol 7 accepts.
    fn decode(&self) -> Option<Ticket> {
        Ticket::of_dec(self.payload, self.reuse, Protocol::V6).ok().map(|decoded| decoded.ticket)
    }

    /// Returns `None` if the payload does not have the outline of a command.
    fn visit_payload(&mut self) -> Option<()> {
        let mut envelope = Fields { prefix: String::new(), entries: read_tree(self.payload).ok()? };
        let mut command = envelope.take_map("val")?;
        let written_verb = command.entries.get("Verb")?.as_text()?;
        let verb = VERBS.iter().copied().find(|verb| *verb == written_verb)?;
        let Item::Array(name) = command.entries.get("Name")? else { return None };
        let kind = CommandKind { verb, names_coin: name.first()?.as_text()? == COIN_NAME };
        let value = command.take_map("Value")?;
        // Only the legacy client sends `dec_pubkey`, `dec_sign` and `data_inputs`.
        self.report_except(envelope, &[&["dec_pubkey", "dec_sign"]]);
        self.report_except(command, &[&["Name", "To", "Verb", "data_inputs"]]);
        self.visit_value(value, kind);
        Some(())
    }

    fn visit_value(&mut self, mut value: Fields<'_>, kind: CommandKind) {
        // The decoder merges two levels of `payload` into `Value`.
        let mut second = value.take_map("payload");
        let third = second.as_mut().and_then(|second| second.take_map("payload"));
        let levels = [Some(value), second, third];
        let has_whole_verb = levels.iter().flatten().any(|level| level.has(kind.verb));
        let key = if has_whole_verb { kind.verb } else { arguments_key(kind.verb) };

        for mut level in levels.into_iter().flatten() {
            if matches!(level.entries.get("record_only"), Some(Item::Bool(_))) {
                level.entries.remove("record_only");
            }
            // The decoder drops a call that is malformed, or that the command is not the hold for.
            if level.has("call") && self.decode().is_some_and(|ticket| ticket.call.is_some()) {
                self.visit_map(&mut level, "call", &["contract", "payload", "version"]);
            }
            // Only the legacy client sends `addr`.
            self.visit_map(&mut level, "tips", &["addr", "tips"]);
            if kind.verb == "faucet" {
                let (own, legacy) = (arguments(kind, self.reuse), legacy_arguments(kind.verb));
                self.report_except(level, &[VALUE, LEGACY_VALUE, COMMON_ARGUMENTS, own, legacy]);
                continue;
            }
            if let Some(fields) = level.take_map(key) {
                self.visit_arguments(fields, kind);
            }
            // The legacy client repeats the issuers beside an emission's terms.
            let repeated: Names =
                if kind.verb == "emission" { &["sign_min", "signers_pub_key"] } else { &[] };
            self.report_except(level, &[VALUE, LEGACY_VALUE, repeated]);
        }
    }

    fn visit_arguments(&mut self, mut fields: Fields<'_>, kind: CommandKind) {
        let known = [COMMON_ARGUMENTS, arguments(kind, self.reuse), legacy_arguments(kind.verb)];
        match kind.verb {
            "emission" => self.visit_terms(&mut fields),
            "appoint" => {
                self.visit_map(&mut fields, "issuers", SIGNERS);
                self.visit_map(&mut fields, "signers", SIGNERS);
            }
            "account" => self.visit_map(&mut fields, "owner_pub_key", SIGNERS),
            "opts" => {
                if let Some(nested) = fields.take_map("opts") {
                    self.report_except(nested, &known);
                }
            }
            "target" => {
                let invoice = &["available_till", "customer", "provement_key", "target_price"];
                // Any other field becomes a text that describes the target.
                return self.visit_map(&mut fields, "invoice", invoice);
            }
            _ => {}
        }
        self.report_except(fields, &known);
    }

    /// Each term of an emission has the form `{val}`. The legacy client adds a comment, `comm`.
    fn visit_terms(&mut self, terms: &mut Fields<'_>) {
        for name in PLAIN_TERMS {
            self.visit_map(terms, name, &["comm", "val"]);
        }
        for (name, known) in NESTED_TERMS {
            let Some(mut term) = terms.take_map(name) else { continue };
            self.visit_map(&mut term, "val", known);
            self.report_except(term, &[&["comm"]]);
        }
    }

    /// Removes the map `name` from `parent`, and reports its unknown fields.
    fn visit_map(&mut self, parent: &mut Fields<'_>, name: &str, known: Names) {
        if let Some(fields) = parent.take_map(name) {
            self.report_except(fields, &[known]);
        }
    }

    fn report_except(&mut self, fields: Fields<'_>, known: &[Names]) {
        for (name, value) in fields.entries {
            let is_known = known.iter().copied().flatten().any(|field| *field == &*name);
            if !is_known && value != Item::Null {
                self.ignored.push(format!("{}{name}", fields.prefix));
            }
        }
    }
}

/// The arguments that the decoder reads, besides the common ones and the maps.
fn arguments(kind: CommandKind, reuse: Reuse) -> Names {
    match kind.verb {
        "send" | "pay" if kind.names_coin => &["asset_type", "pool", "val"],
        "send" | "pay" => &["asset_type", "provement_key", "target_info", "val"],
        "cancel" if reuse == Reuse::Never => &["reason", "used"],
        "account" | "opts" => &["limit", "spend_period", "status"],
        "alias" => &["addr", "disable"],
        "appoint" => &["admin"],
        "burn" => &["supply_total"],
        "faucet" => &["val"],
        "govern" => &["frozen", "limit"],
        "hold" => &["arbiter", "until", "val"],
        "invoice" => &["available_till", "customer", "provement_key", "val"],
        "release" | "refund" => &["made_by", "payer"],
        "token_define" => &["cap", "decimals", "kind"],
        "token_mint" | "token_burn" => &["item", "val"],
        "token_transfer" => &["item", "price", "val"],
        _ => &[],
    }
}

/// The arguments that the legacy client sends in vain, including those from the templates that come with it.
fn legacy_arguments(verb: &str) -> Names {
    match verb {
        "send" | "pay" => &["to_grp"],
        "account" => &["addr", "role", "token"],
        "alias" => &["alias", "limit", "owner_pub_key", "role", "spend_period", "status", "token"],
        "burn" | "faucet" => &["passkey"],
        "emission" => &["passkey", "wait_to_date"],
        "opts" => &["dec_sign", "notary_pubkey"],
        _ => &[],
    }
}
