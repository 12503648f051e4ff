//! `/names`: the members, users and contracts behind keys.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{KeyKind, KeyName, U64};
use ledger_types::user::{Lapse, Standing, UserRecord};
use ledger_types::{PublicKey, contract};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::members::{MemberNames, shown_member};
use crate::reading::shared::ApiContext;

/// `GET /names`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let keys = call.query.get("key").ok_or(ErrorKind::KeysInvalid)?.split(',').map(str::parse);
    let keys = keys.collect::<Result<Vec<PublicKey>, _>>().map_err(|_| ErrorKind::KeysInvalid)?;
    if keys.len() > shared.limits.ids {
        return Err(ApiError::limit(ErrorKind::TooManyIds, shared.limits.ids));
    }
    shared.heavy(move |shared| Ok(envelope::answer(names(shared, &keys)?, &call))).await
}

fn names(shared: &ApiContext, keys: &[PublicKey]) -> ApiResult<Vec<KeyName>> {
    let (members, now_ms) = (shared.members.at_head(&shared.api.reader)?, shared.api.status.time_ms());
    let contracts = shared.api.reader.contracts()?.into_keys();
    let contracts = BTreeMap::from_iter(contracts.map(|name| (contract::signer(&name), name)));
    let (admin_keys, mut names) = (shared.permissions.admin_keys()?, Vec::new());
    for key in keys {
        names.extend(match (contracts.get(key), members.get(key)) {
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
            (None, None) => shared.permissions.standing(key, now_ms)?.and_then(|it| of_user(it, &members)),
        });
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
