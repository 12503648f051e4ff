//! The state and helpers shared by the handlers of the admin port.

use std::fmt::Display;
use std::sync::Arc;

use axum::extract::Request;
use serde::de::DeserializeOwned;

use super::services::{AdminError, AdminServices};
use crate::body;
use crate::http::error::{ApiError, ApiResult, ErrorKind};
use crate::reading::shared::ApiContext;

#[derive(Clone)]
pub(super) struct AdminContext {
    pub(super) shared: Arc<ApiContext>,
    pub(super) services: AdminServices,
}

impl AdminContext {
    /// Calls a service on a blocking thread.
    pub(super) async fn call<T: Send + 'static>(
        self,
        work: impl FnOnce(AdminServices) -> Result<T, AdminError> + Send + 'static,
    ) -> ApiResult<T> {
        self.shared.heavy(|_| Ok(work(self.services)?)).await
    }

    pub(super) async fn read_json<T: DeserializeOwned>(&self, request: Request) -> ApiResult<T> {
        let (parts, body) = request.into_parts();
        let body = body::read(&self.shared, &parts.headers, body).await?;
        serde_json::from_slice(&body.bytes).map_err(invalid)
    }
}

pub(super) fn invalid(reason: impl Display) -> ApiError {
    ApiError::with_reason(ErrorKind::AdminRequestInvalid, reason)
}

impl From<AdminError> for ApiError {
    fn from(error: AdminError) -> Self {
        match error {
            AdminError::Conflict(reason) => Self::with_reason(ErrorKind::AdminConflict, reason),
            AdminError::Failed(reason) => Self::with_reason(ErrorKind::AdminFailed, reason),
        }
    }
}
