//! `/transactions`: lists and returns transactions.

use std::sync::Arc;

use axum::extract::State;
use ledger_types::{Transaction, TransactionId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{ListFilter, SEARCH_TIME};
use crate::reading::listing::{page_of_chain, page_of_ids};
use crate::reading::shapes;
use crate::reading::shared::ApiContext;

/// `GET /transactions`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let head = call.query.head()?;
            let ids = call.query.ids::<TransactionId>(&shared.limits)?;
            let pin = shared.pin(head, ErrorKind::HeadNotFound)?;
            let order = call.query.order("default")?;
            let signer = call.query.get("signer").map(checked_signer).transpose()?;
            let family = call.query.get("family");
            let accepts = |Transaction { header, .. }: &Transaction| {
                signer.is_none_or(|signer| header.signer_public_key.eq_ignore_ascii_case(signer))
                    && family.is_none_or(|family| header.family_name == family)
            };
            let filter = signer.or(family).map(|_| ListFilter { accepts: &accepts, time_limit: SEARCH_TIME });
            let reader = &shared.api.reader;
            let page = match ids {
                Some(ids) => page_of_ids::<Transaction>(reader, &ids, pin, order, &request, filter.as_ref())?,
                None => page_of_chain::<Transaction>(reader, pin, order, &request, filter.as_ref())?,
            };
            page.respond(&call, &request, pin.id, |transaction| Ok(shapes::transaction(transaction)))
        })
        .await
}

fn checked_signer(key: &str) -> Result<&str, ErrorKind> {
    let is_key = [64, 66].contains(&key.len()) && key.bytes().all(|digit| digit.is_ascii_hexdigit());
    is_key.then_some(key).ok_or(ErrorKind::SignerInvalid)
}

/// `GET /transactions/{id}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.path_id()?;
    let transaction = shared.api.reader.transaction(&id)?.ok_or(ErrorKind::TransactionNotFound)?;
    Ok(envelope::unless_known(shapes::transaction(transaction), &call, &id))
}
