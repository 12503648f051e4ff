//! `/blocks/{id}/rejections`: the batches that a block rejected.

use std::sync::Arc;

use axum::extract::State;
use dgt_api_types::{Rejection, RejectionCode};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::reading::committed::block_at;
use crate::reading::shared::ApiContext;

/// `GET /blocks/{id}/rejections`.
pub(crate) async fn of_block(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.id_before_last()?;
    shared
        .heavy(move |shared| {
            let height = shared.api.reader.height_of(&id)?.ok_or(ErrorKind::BlockNotFound)?;
            let block = block_at(&shared.api.reader, height)?;
            let shapes = block.rejections().map(|rejection| Rejection {
                batch_id: rejection.batch,
                message: rejection.message.clone(),
                reason: rejection.reason as u16,
                rejection_code: Some(RejectionCode::of(rejection.reason, &rejection.message)),
                transaction_id: rejection.transaction,
            });
            Ok(envelope::answer(shapes.collect::<Vec<_>>(), &call))
        })
        .await
}
