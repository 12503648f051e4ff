//! `/signer`: the key that families see for a key, a member, a role or a contract, and that key's account.
//!
//! An account is derived with Keccak-256, which the standard libraries of most languages lack.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::SignerAccount;
use ledger_types::acting::role_key;
use ledger_types::user::check_role;
use ledger_types::{PublicKey, contract};
use txfamilies::dec::AccountId;

use super::names;
use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::http::query::Query;
use crate::reading::shared::ApiContext;

/// `GET /signer`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let signer = signer_of(shared, &call.query)?;
            let name = names::of_keys(shared, [signer].into_iter())?.into_values().next();
            let account = AccountId::of_key(&signer).to_string();
            let found = SignerAccount { account, name, signer: signer.to_string() };
            Ok(envelope::answer(found, &call.percent_encoded()))
        })
        .await
}

fn signer_of(shared: &ApiContext, query: &Query) -> ApiResult<PublicKey> {
    let id_of = |key: PublicKey| -> ApiResult<_> { Ok(shared.permissions.admin_keys()?.id_of(&key)) };
    match ["key", "member", "role", "contract"].map(|name| query.get(name)) {
        [Some(key), None, None, None] => {
            id_of(key.parse().map_err(|_| invalid("'key' must have 64 or 66 lower-case hex characters"))?)
        }
        [None, Some(member), None, None] => id_of(member_key(shared, member)?),
        [None, Some(member), Some(role), None] => {
            check_role(role).map_err(|reason| invalid(&format!("'role': {reason}")))?;
            Ok(role_key(&id_of(member_key(shared, member)?)?, role))
        }
        [None, None, None, Some(name)] if !name.is_empty() => Ok(contract::signer(name)),
        _ => Err(invalid("give either 'key', or 'member' and perhaps 'role', or 'contract'")),
    }
}

fn member_key(shared: &ApiContext, name_or_id: &str) -> ApiResult<PublicKey> {
    if let Ok(id) = name_or_id.parse() {
        return Ok(id);
    }
    let members = shared.members.at_head(&shared.api.reader)?;
    let found = members.iter().find_map(|(id, name)| (name == name_or_id).then_some(*id));
    found.ok_or_else(|| invalid(&format!("no member has the name {name_or_id:?}")))
}

fn invalid(reason: &str) -> ApiError {
    ApiError::echo(ErrorKind::SignerQueryInvalid, reason)
}
