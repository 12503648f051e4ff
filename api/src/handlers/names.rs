//! `/names`: the members, users, roles and contracts behind keys and their accounts.

use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{KeyKind, KeyName, U64};
use ledger_types::user::{Group, Lapse, Standing, UserRecord};
use ledger_types::{PublicKey, contract};
use txfamilies::dec::AccountId;

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::members::{MemberNames, shown_member};
use crate::reading::shared::ApiContext;

enum Wanted {
    Key(PublicKey),
    Account(AccountId),
    /// It has the form of an account, but a wrong checksum. Any table may hold such a text, so it fails no request.
    Nothing,
}

impl Wanted {
    fn parse(text: &str) -> Option<Self> {
        let is_hex = |digits: &str| digits.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
        match text.strip_prefix("0x") {
            Some(digits) if digits.len() == 44 && is_hex(digits) => {
                Some(text.parse().map_or(Self::Nothing, Self::Account))
            }
            _ => text.parse().ok().map(Self::Key),
        }
    }
}

/// `GET /names`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let wanted = call.query.get("key").ok_or(ErrorKind::KeysInvalid)?.split(',').map(Wanted::parse);
    let wanted = wanted.collect::<Option<Vec<_>>>().ok_or(ErrorKind::KeysInvalid)?;
    if wanted.len() > shared.limits.ids {
        return Err(ApiError::limit(ErrorKind::TooManyIds, shared.limits.ids));
    }
    shared.heavy(move |shared| Ok(envelope::answer(names(shared, &wanted)?, &call))).await
}

/// The names of those texts that are accounts and have one.
pub(crate) fn of_accounts<'a>(
    shared: &ApiContext,
    texts: impl Iterator<Item = &'a str>,
) -> ApiResult<BTreeMap<String, String>> {
    let accounts = BTreeSet::from_iter(texts).into_iter().filter_map(|text| text.parse().ok());
    let found = names(shared, &Vec::from_iter(accounts.map(Wanted::Account)))?;
    Ok(found.into_iter().map(|it| (it.key, it.name)).collect())
}

/// The names of those keys that have one.
pub(crate) fn of_keys(
    shared: &ApiContext,
    keys: impl Iterator<Item = PublicKey>,
) -> ApiResult<BTreeMap<String, String>> {
    let found = names(shared, &Vec::from_iter(keys.map(Wanted::Key)))?;
    Ok(found.into_iter().map(|it| (it.key, it.name)).collect())
}

fn names(shared: &ApiContext, wanted: &[Wanted]) -> ApiResult<Vec<KeyName>> {
    let (members, now_ms) = (shared.members.at_head(&shared.api.reader)?, shared.api.status.time_ms());
    let contracts = shared.api.reader.contracts()?.into_keys();
    let contracts = BTreeMap::from_iter(contracts.map(|name| (contract::signer(&name), name)));
    let admin_keys = shared.permissions.admin_keys()?;
    shared.preimages.advance(&shared.api.reader)?;
    let name_of = |key: &PublicKey| -> ApiResult<_> {
        Ok(match (contracts.get(key), members.get(key)) {
            (Some(name), _) => Some(named(key, KeyKind::Contract, format!("contract:{name}"))),
            (None, Some(name)) => Some(named(key, KeyKind::Member, name.clone())),
            (None, None) if admin_keys.is_later(key) => {
                let id = admin_keys.id_of(key);
                let kind = if admin_keys.is_retired(key) { KeyKind::Retired } else { KeyKind::Member };
                Some(KeyName {
                    member: Some(id.to_string()),
                    ..named(key, kind, shown_member(&members, &id))
                })
            }
            (None, None) if let Some((id, role)) = shared.preimages.role(key) => {
                let name = format!("{}{}:{role}", Group::PREFIX, shown_member(&members, &id));
                Some(KeyName { member: Some(id.to_string()), ..named(key, KeyKind::Role, name) })
            }
            (None, None) => shared.permissions.standing(key, now_ms)?.and_then(|it| of_user(it, &members)),
        })
    };
    // These are few, so they need no index.
    let other_accounts = LazyCell::new(|| {
        let later = admin_keys.lines().flat_map(|(_, line)| line).map(|it| &it.key);
        let keys = contracts.keys().chain(members.keys()).chain(later);
        BTreeMap::from_iter(keys.map(|key| (AccountId::of_key(key), *key)))
    });
    let mut names = Vec::new();
    for it in wanted {
        match it {
            Wanted::Key(key) => names.extend(name_of(key)?),
            Wanted::Account(account) => {
                if let Some(key) =
                    shared.preimages.key(account).or_else(|| other_accounts.get(account).copied())
                {
                    names.extend(name_of(&key)?.map(|name| KeyName { key: account.to_string(), ..name }));
                }
            }
            Wanted::Nothing => {}
        }
    }
    Ok(names)
}

fn named(key: &PublicKey, kind: KeyKind, name: String) -> KeyName {
    KeyName { expires_ms: None, key: key.to_string(), kind, member: None, name, roles: Vec::new() }
}

fn of_user(standing: Standing, members: &MemberNames) -> Option<KeyName> {
    let (UserRecord { key, member, label, roles, expires_ms, .. }, kind) = match standing {
        Standing::User(record) => (record, KeyKind::User),
        Standing::Lapsed(record, Lapse::Removed) => (record, KeyKind::Removed),
        Standing::Lapsed(record, Lapse::Expired) => (record, KeyKind::Expired),
        Standing::Lapsed(record, Lapse::Void) => (record, KeyKind::Void),
        Standing::Member(_) | Standing::Stranger => return None,
    };
    Some(KeyName {
        expires_ms: expires_ms.map(U64),
        member: Some(member.to_string()),
        roles: roles.into_iter().collect(),
        ..named(&key, kind, format!("{}/{label}", shown_member(members, &member)))
    })
}
