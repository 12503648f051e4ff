//! `/column_type`: the type that a name from SQL stands for, so that no library needs a table of those names.

use txfamilies::container::parse_sql_type;

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiError, ApiResult, ErrorKind};

/// `GET /column_type`.
pub(crate) async fn fetch(call: Call) -> ApiResult {
    let kind = parse_sql_type(call.query.get("sql_type").unwrap_or_default())
        .map_err(|reason| ApiError::echo(ErrorKind::SqlInvalid, &reason))?;
    Ok(envelope::answer(kind.to_string(), &call.percent_encoded()))
}
