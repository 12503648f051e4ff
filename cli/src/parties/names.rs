//! Names in the place of keys: `alpha`, `alpha/teller-7`, `member:alpha:teller` and `contract:assets`.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::Path;

use anyhow::{Context as _, Error, Result, bail, ensure};
use dgt_client::api::{KeyKind, KeyName};
use ledger_types::identity::ANY_KEY;
use ledger_types::user::{Group, check_role};
use ledger_types::{PublicKey, Rule, UnknownProtocol};
use serde_json::Value;
use txfamilies::dec::AccountId;

use crate::ask::tell;
use crate::connection::client::Connection;
use crate::connection::settings::require_rule;
use crate::families::suggestion;
use crate::output::{Cell, DocumentFormat, Format, Row, printable, terminal_width};
use crate::parties::holders::member_key;
use crate::parties::member_ids::as_id;
use crate::parties::users;
use dgt::home::keys::is_public_file;

/// The names of some keys, as one node tells them.
pub(crate) struct Names(BTreeMap<String, String>);

impl Names {
    /// Looks up the keys and accounts in `texts`, also the keys in groups. If the node cannot tell, keys stay keys.
    pub(crate) fn of(node: &Connection, texts: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let texts = Vec::from_iter(texts);
        let key = |text: &str| text.parse().ok().or_else(|| text.parse::<Group>().ok()?.member);
        let keys = BTreeSet::from_iter(texts.iter().filter_map(|text| key(text.as_ref())));
        let accounts = BTreeSet::from_iter(texts.iter().filter_map(|text| text.as_ref().parse().ok()));
        let mut found = node.ask(|node| node.names(&Vec::from_iter(keys))).unwrap_or_default();
        found.extend(of_accounts(node, &Vec::from_iter(accounts)).unwrap_or_default());
        let shown = found.into_iter().map(|it| match it.kind {
            KeyKind::Member | KeyKind::User | KeyKind::Role | KeyKind::Contract => (it.key, it.name),
            lapse => (it.key, format!("{} [{lapse}]", it.name)),
        });
        Self(shown.map(|(key, name)| (key, printable(&name))).collect())
    }

    /// The name of a key, or a group with its member's name.
    pub(crate) fn get(&self, text: &str) -> Option<String> {
        match text.parse::<Group>() {
            Ok(Group { member, .. }) => {
                let member = member?.to_string();
                Some(text.replacen(&member, self.0.get(&member)?, 1))
            }
            Err(_) => self.0.get(text).cloned(),
        }
    }

    /// The text, followed by its name.
    pub(crate) fn beside(&self, text: &str) -> String {
        self.get(text).map_or_else(|| text.to_owned(), |name| format!("{text} ({name})"))
    }

    /// A sentence in which each account is followed by its name.
    fn within(&self, sentence: &str) -> String {
        let named = |piece: &str| {
            let word = piece.trim_end_matches(ends_word);
            self.beside(word) + &piece[word.len()..]
        };
        sentence.split_inclusive(ends_word).map(named).collect()
    }
}

fn ends_word(character: char) -> bool {
    !character.is_ascii_alphanumeric()
}

fn accounts_in(sentence: &str) -> impl Iterator<Item = &str> {
    sentence.split(ends_word).filter(|word| word.starts_with("0x"))
}

/// What the node knows of the keys from which these accounts are derived.
pub(crate) fn of_accounts(node: &Connection, accounts: &[AccountId]) -> Result<Vec<KeyName>> {
    let mut names = Vec::new();
    // Proxies limit the length of a URL.
    for some in accounts.chunks(50) {
        let list = Vec::from_iter(some.iter().map(AccountId::to_string)).join(",");
        names.extend(node.data::<Vec<KeyName>>("/names", &[("key", &list)])?);
    }
    Ok(names)
}

/// A message in which each account is followed by its name.
pub(crate) fn with_names(node: &Connection, message: &str) -> String {
    Names::of(node, accounts_in(message)).within(message)
}

/// Puts names beside the accounts in these fields of documents for a terminal. Scripts keep the bare accounts.
pub(crate) fn in_fields(node: &Connection, format: DocumentFormat, fields: &[&str], documents: &mut [Value]) {
    if format != DocumentFormat::Default || terminal_width().is_none() {
        return;
    }
    let objects = documents.iter_mut().filter_map(Value::as_object_mut);
    let values = objects.flatten().filter(|(name, _)| fields.contains(&name.as_str()));
    let values = values.flat_map(|(_, value)| match value {
        Value::Array(items) => items.as_mut_slice(),
        single => std::slice::from_mut(single),
    });
    let texts: Vec<&mut String> =
        values.filter_map(|value| if let Value::String(text) = value { Some(text) } else { None }).collect();
    let names = Names::of(node, texts.iter().flat_map(|text| accounts_in(text)));
    for text in texts {
        *text = names.within(text);
    }
}

/// Puts names into the column `at` of a table for a terminal. Scripts keep the keys.
pub(crate) fn in_column(node: &Connection, format: Format, at: usize, mut rows: Vec<Row>) -> Vec<Row> {
    if format == Format::Default && terminal_width().is_some() {
        let names = Names::of(node, rows.iter().filter_map(|row| row[at].nullable_text()));
        for cell in rows.iter_mut().map(|row| &mut row[at]) {
            if let Some(name) = cell.nullable_text().and_then(|text| names.get(&text)) {
                *cell = Cell::Text(name);
            }
        }
    }
    rows
}

/// Adds the field `signer` to the batches and transactions in a document whose signers have a name.
pub(crate) fn of_signers(node: &Connection, document: &mut Value) {
    fn visit(document: &mut Value, each: &mut dyn FnMut(&mut Value, String)) {
        if let Some(key) = document["header"]["signer_public_key"].as_str().map(str::to_owned) {
            each(document, key);
        }
        for field in ["batches", "transactions"] {
            let parts = document.get_mut(field).and_then(Value::as_array_mut);
            parts.into_iter().flatten().for_each(|part| visit(part, each));
        }
    }
    let mut keys = BTreeSet::new();
    visit(document, &mut |_, key| _ = keys.insert(key));
    let names = Names::of(node, keys);
    visit(document, &mut |signed, key| {
        names.get(&key).into_iter().for_each(|it| signed["signer"] = it.into());
    });
}

/// The id that a member's name, a public key or a .pub file stands for.
pub(crate) fn member(node: &Connection, text: &str) -> Result<PublicKey> {
    // A member could call itself like another's file.
    if is_key_or_file(text) {
        return as_id(node, member_key(text)?);
    }
    let voters = Vec::from_iter(users::members(node)?.0);
    let names = node.ask(|node| node.names(&voters))?;
    match names.iter().find(|it| it.kind == KeyKind::Member && it.name == text) {
        Some(found) => Ok(found.key.parse()?),
        None => bail!(
            "cannot identify the member. Either no member is called {text:?}, or two members have names that are too \
             similar to distinguish. Give the member's .pub file, or its key from `dgt member list`{}",
            suggestion(text, names.iter().map(|it| &it.name))
        ),
    }
}

/// Whether a member is given by its key, and not by its name.
pub(crate) fn is_key_or_file(text: &str) -> bool {
    text.parse::<PublicKey>().is_ok()
        || text.contains('/')
        || is_public_file(text, Path::new(""))
        || text.ends_with(".priv")
}

/// Like [`member`], but the key must vote on settings.
pub(crate) fn voting_member(node: &Connection, text: &str) -> Result<PublicKey> {
    let key = member(node, text)?;
    // The key is not shown: one that is no member's may be a private one.
    ensure!(
        users::members(node)?.0.contains(&key),
        "that key does not vote on settings, so it is not a member's admin key and has no users. `dgt member list` \
         shows the members"
    );
    Ok(key)
}

/// The key of `MEMBER` or `MEMBER/LABEL`, or `None` if the text is a key or a file, or has neither form.
pub(crate) fn key(node: &Connection, text: &str) -> Result<Option<PublicKey>> {
    let is_file = Path::new(text).is_file() || text.ends_with(".pub") || text.ends_with(".priv");
    if is_file || text.parse::<PublicKey>().is_ok() {
        return Ok(None);
    }
    let (name, label) = text.split_once('/').map_or((text, None), |(name, label)| (name, Some(label)));
    let member = match member(node, name) {
        Ok(member) => member,
        // Neither shows that no member has this name.
        Err(error) if error.is::<UnknownProtocol>() || is_temporary(&error) => return Err(error),
        Err(_) => return Ok(None),
    };
    let key = match label {
        Some(label) => users::labelled(&users::of_member(node, &member)?, label)?.key,
        None => member,
    };
    tell_meaning(text, &key);
    Ok(Some(key))
}

fn is_temporary(error: &Error) -> bool {
    error.downcast_ref().is_some_and(dgt_client::Error::is_temporary)
}

/// The group of `member:NAME` or `member:NAME:ROLE`, or `None` for any other text.
pub(crate) fn group(node: &Connection, text: &str) -> Result<Option<Group>> {
    let Some(rest) = text.strip_prefix(Group::PREFIX) else { return Ok(None) };
    require_rule(node, Rule::Users, "groups of users need")?;
    let (name, role) = rest.split_once(':').map_or((rest, None), |(name, role)| (name, Some(role)));
    role.into_iter().try_for_each(check_role).map_err(Error::msg).with_context(|| format!("{text:?}"))?;
    let member = (name != ANY_KEY).then(|| member(node, name)).transpose()?;
    Ok(Some(Group { member, role: role.map(str::to_owned) }))
}

/// Like [`group`], for one that is about to get a right. A mistyped one would have nobody, so that is pointed out.
pub(crate) fn new_group(node: &Connection, text: &str) -> Result<Option<Group>> {
    let Some(group) = group(node, text)? else { return Ok(None) };
    group.member.iter().try_for_each(|key| voting_member(node, &key.to_string()).map(drop))?;
    tell_meaning(text, &group);
    if lacks_users(node, &group, users::COUNTED)? {
        tell(format_args!("note: {text} has no user yet; `dgt member users` lists the roles"));
    }
    Ok(Some(group))
}

/// Whether a search of up to `limit` users proves that the group has none. One without a role always has its admin key.
pub(crate) fn lacks_users(node: &Connection, group: &Group, limit: u64) -> Result<bool> {
    let Some(role) = &group.role else { return Ok(false) };
    let mut has_any = false;
    let end = users::scan_until(node, limit, |user| {
        has_any |=
            !user.removed && user.roles.contains(role) && group.member.is_none_or(|key| key == user.member);
    })?;
    Ok(!has_any && end.is_whole())
}

/// A name that its member has not recorded, such as after a change of its key, may be another member's.
fn tell_meaning(text: &str, meaning: &impl Display) {
    if text != meaning.to_string() {
        tell(format_args!("note: {} is {meaning}", printable(text)));
    }
}
