//! Every error that a client can receive, in one table. Errors with a code below 100 come from Sawtooth 1.2. Their
//! codes, titles and messages must not change, because clients compare them. Codes 100 and above are our own:
//!
//! | code | HTTP | when |
//! |---|---|---|
//! | 100 | 413 | the request body is too large |
//! | 101 | 400 | the list has too many batches |
//! | 102 | 400 | the request has too many ids |
//! | 103 | 400 | the items requested by id are too large for one response |
//! | 104 | 408 | the request body did not arrive in time, or the client disconnected |
//! | 105 | 503 | the memory budget for requests or for unread responses is used up |
//! | 106 | 404 | this node has no certificate for the block; the first block never has one |
//! | 107 | 400 | a height is not a decimal number, or is above the head |
//! | 108 | 503 | the node refuses batches: it has a fault or cannot reach enough validators; reads still work |
//! | 109 | 503 | the node already serves its maximum number of subscriptions |
//! | 110 | 400 | the request does not ask for a WebSocket |
//! | 111 | 403 | web pages from this origin may not open a WebSocket |
//! | 112 | 400 | the log filter is invalid (admin port) |
//! | 113 | 404 | the state of the block is no longer kept |
//! | 114 | 500 | the receipts of a block are too large for a run |
//! | 115 | 400 | `from_epoch` is not a number |
//! | 116 | 400 | the id prefix for `/find` is not 8 to 128 hex characters |
//! | 117 | 400 | the `signer` parameter is not a public key |
//! | 118 | 404 | the coin has not been issued |
//! | 119 | 400 | an account is malformed, or has a wrong checksum |
//! | 120 | 404 | the account does not exist |
//! | 121 | 404 | the container does not exist |
//! | 122 | 400 | the name of a container is invalid |
//! | 123 | 400 | `key`, `from` or `to` does not fit the container's key |
//! | 124 | 400 | the SQL is invalid, or not a SELECT |
//! | 125 | 422 | the query exceeds a limit on time, memory or size |
//! | 126 | 503 | the SQL file is not ready, or too many queries are running |
//! | 127 | 404 | SQL is turned off |
//! | 128 | 401 | the operator's token is missing or unknown (admin port) |
//! | 129 | 403 | the sender lacks the role, or may not use the route from its address or origin (admin port) |
//! | 130 | 400 | the body or a name is malformed (admin port) |
//! | 131 | 409 | a name is taken or unknown, or a backup is running (admin port) |
//! | 132 | 500 | the operation failed (admin port) |

use std::any::Any;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use ledger::reader::ReadError;
use serde::Serialize;

use crate::json;

/// The maximum number of characters of client input that an error message echoes.
const ECHO_CHARS: usize = 256;
const ID_CHARS: usize = 128;

macro_rules! error_table {
    ($($name:ident $code:literal $status:ident $title:literal $message:literal)*) => {
        /// The kinds of errors. Those with a code below 100 use Sawtooth's names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(crate) enum ErrorKind { $($name),* }

        impl ErrorKind {
            #[cfg(test)]
            pub(crate) const ALL: &[Self] = &[$(Self::$name),*];

            /// Code, HTTP status, title and message.
            pub(crate) fn row(self) -> (u16, StatusCode, &'static str, &'static str) {
                match self { $(Self::$name => ($code, StatusCode::$status, $title, $message)),* }
            }
        }
    };
}

error_table! {
    UnknownValidatorError 10 INTERNAL_SERVER_ERROR "Unknown Validator Error"
        "An unknown error occurred with the validator while processing your request."
    ValidatorNotReady 15 SERVICE_UNAVAILABLE "Validator Not Ready"
        // Sawtooth's message is omitted: it says that there is no genesis block, which would be misleading.
        ""
    ResourceHeaderInvalid 21 INTERNAL_SERVER_ERROR "Invalid Resource Header"
        "The resource fetched from the validator had an invalid header, and may be corrupted."
    SubmittedBatchesInvalid 30 BAD_REQUEST "Submitted Batches Invalid"
        "The submitted BatchList was rejected by the validator. It was poorly formed, or has an invalid signature."
    BatchQueueFull 31 TOO_MANY_REQUESTS "Unable to Accept Batches"
        "The validator cannot currently accept more batches, due to a full queue.  Please submit your request again."
    NoBatchesSubmitted 34 BAD_REQUEST "No Batches Submitted"
        "The protobuf BatchList you submitted was empty and contained no Batches. You must submit at least one Batch."
    BadProtobufSubmitted 35 BAD_REQUEST "Protobuf Not Decodable"
        "The protobuf BatchList you submitted was malformed and could not be read."
    SubmissionWrongContentType 42 BAD_REQUEST "Wrong Content Type"
        "Batches must be submitted in a BatchList protobuf binary, with a 'Content-Type' header of 'application/octet-stream'."
    StatusWrongContentType 43 BAD_REQUEST "Wrong Content Type"
        "Requests for batch statuses sent as a POST must have a 'Content-Type' header of 'application/json'."
    StatusBodyInvalid 46 BAD_REQUEST "Bad Status Request"
        "Requests for batch statuses sent as a POST must have a JSON formatted body with an array of at least one id string."
    HeadNotFound 50 NOT_FOUND "Head Not Found"
        "There is no block with the id specified in the 'head' query parameter."
    CountInvalid 53 BAD_REQUEST "Invalid Count Query"
        "The 'count' query parameter must be a positive, non-zero integer."
    PagingInvalid 54 BAD_REQUEST "Invalid Paging Query"
        "Paging request failed as written. One or more of the 'min', 'max', or 'count' query parameters were invalid or out of range."
    SortInvalid 57 BAD_REQUEST "Invalid Sort Query"
        "The sort request failed as written. Some of the keys specified were not valid."
    InvalidResourceId 60 BAD_REQUEST "Invalid Resource Id"
        "Blockchain items are identified by 128 character hex-strings. A submitted block, batch, or transaction id was invalid: "
    InvalidStateAddress 62 BAD_REQUEST "Invalid State Address"
        "The state address submitted was invalid. To fetch specific state data, you must submit the full 70-character address."
    StatusIdQueryInvalid 66 BAD_REQUEST "Id Query Invalid or Missing"
        "Requests for batch statuses sent as a GET request must have an 'id' query parameter with a comma-separated list of at least one batch id."
    BlockNotFound 70 NOT_FOUND "Block Not Found"
        "There is no block with the id specified in the blockchain."
    BatchNotFound 71 NOT_FOUND "Batch Not Found"
        "There is no batch with the id specified in the blockchain."
    TransactionNotFound 72 NOT_FOUND "Transaction Not Found"
        "There is no transaction with the id specified in the blockchain."
    StateNotFound 75 NOT_FOUND "State Not Found"
        "There is no state data at the address specified."
    ReceiptNotFound 80 NOT_FOUND "Transaction Receipt Not Found"
        "There is no transaction receipt for the transaction id specified in the receipt store."
    ReceiptWrongContentType 81 BAD_REQUEST "Wrong Content Type"
        "Requests for transaction receipts sent as a POST must have a 'Content-Type' header of 'application/json'."
    ReceiptBodyInvalid 82 BAD_REQUEST "Bad Receipts Request"
        "Requests for transaction receipts sent as a POST must have a JSON formatted body with an array of at least one id string."
    ReceiptIdQueryInvalid 83 BAD_REQUEST "Id Query Invalid or Missing"
        "Requests for transaction receipts sent as a GET request must have an 'id' query parameter with a comma-separated list of at least one transaction id."
    BodyTooLarge 100 PAYLOAD_TOO_LARGE "Request Body Too Large"
        "The request body exceeds this node's limit, in bytes: "
    TooManyBatches 101 BAD_REQUEST "Too Many Batches"
        "The submitted BatchList exceeds the limit on batches in a list: "
    TooManyIds 102 BAD_REQUEST "Too Many Ids"
        "The request exceeds the limit on ids in a request: "
    AnswerTooLarge 103 BAD_REQUEST "Answer Too Large"
        "The items requested by id are too large for one response. Request fewer ids at a time."
    BodyIncomplete 104 REQUEST_TIMEOUT "Request Body Incomplete"
        "The request body did not arrive in full within the time allowed."
    Busy 105 SERVICE_UNAVAILABLE "Node Busy"
        "The node has no memory left for more requests or unread responses. Please try again later."
    CertificateNotFound 106 NOT_FOUND "Certificate Not Found"
        "This node has no certificate for the block. The first block never has one, because nobody votes on it."
    HeightInvalid 107 BAD_REQUEST "Invalid Height"
        "A height must be a decimal number, and not above the height of the newest block: "
    NodeNotReady 108 SERVICE_UNAVAILABLE "Node Not Ready"
        "The node is not accepting batches: "
    TooManyStreams 109 SERVICE_UNAVAILABLE "Too Many Subscriptions"
        "The node already serves the maximum number of subscriptions: "
    WebSocketExpected 110 BAD_REQUEST "WebSocket Expected"
        "Subscriptions use a WebSocket, so the request must ask for an upgrade to one."
    OriginNotAllowed 111 FORBIDDEN "Origin Not Allowed"
        "This node does not accept WebSockets from web pages with this origin."
    FilterInvalid 112 BAD_REQUEST "Invalid Log Filter"
        "The log filter is invalid: "
    StateNotKept 113 NOT_FOUND "State Not Kept"
        "This network keeps only the state of its newest blocks. The height of the oldest available state is: "
    RunTooLarge 114 INTERNAL_SERVER_ERROR "Run Too Large"
        "The receipts of this block exceed 256 MiB, the size limit for a run."
    EpochInvalid 115 BAD_REQUEST "Invalid Epoch"
        "The 'from_epoch' query parameter must be a decimal number."
    IdPrefixInvalid 116 BAD_REQUEST "Invalid Id Prefix"
        "The 'id' query parameter must be the first 8 to 128 lower-case hex characters of an id."
    SignerInvalid 117 BAD_REQUEST "Invalid Signer"
        "The signer must be a public key of 64 or 66 hex characters."
    CoinNotFound 118 NOT_FOUND "Coin Not Found"
        "This network has not issued its coin yet."
    AccountInvalid 119 BAD_REQUEST "Invalid Account"
        "An account must be 0x followed by 44 lower-case hex characters, ending in a valid checksum."
    AccountNotFound 120 NOT_FOUND "Account Not Found"
        "The account does not exist: it was never opened and has never received anything."
    ContainerNotFound 121 NOT_FOUND "Container Not Found"
        "There is no container with this name: "
    ContainerNameInvalid 122 BAD_REQUEST "Invalid Container Name"
        "The container name is invalid: "
    RowKeyInvalid 123 BAD_REQUEST "Invalid Row Key"
        "The 'key', 'from' or 'to' query parameter is invalid: "
    SqlInvalid 124 BAD_REQUEST "Invalid Query"
        "The query is invalid: "
    SqlAborted 125 UNPROCESSABLE_ENTITY "Query Aborted"
        "The query was aborted: "
    SqlUnavailable 126 SERVICE_UNAVAILABLE "SQL Unavailable"
        "SQL is temporarily unavailable: "
    SqlDisabled 127 NOT_FOUND "SQL Disabled"
        "SQL is turned off on this node (setting query.enabled)."
    TokenRequired 128 UNAUTHORIZED "Token Required"
        "The request needs a valid operator token in the header 'Authorization: Bearer TOKEN'."
    AccessDenied 129 FORBIDDEN "Access Denied"
        "The request is not allowed: "
    AdminRequestInvalid 130 BAD_REQUEST "Invalid Admin Request"
        "The request is invalid: "
    AdminConflict 131 CONFLICT "Conflict"
        "The request was refused: "
    AdminFailed 132 INTERNAL_SERVER_ERROR "Operation Failed"
        "The operation failed: "
}

/// An error response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ApiError {
    pub(crate) kind: ErrorKind,
    /// Text appended to the fixed message of `kind`: the invalid id, the limit or the reason.
    detail: String,
}

pub(crate) type ApiResult<T = Response> = Result<T, ApiError>;

impl ApiError {
    /// An error whose message ends with the limit that was exceeded.
    pub(crate) fn limit(kind: ErrorKind, limit: usize) -> Self {
        Self { kind, detail: limit.to_string() }
    }

    /// Error 30, with our reason appended to Sawtooth's message.
    pub(crate) fn invalid_batches(reason: &str) -> Self {
        Self { kind: ErrorKind::SubmittedBatchesInvalid, detail: format!(" Reason: {reason}") }
    }

    /// Error 15, with only the reason as its message. Clients retry after this error.
    pub(crate) fn batches_refused(reason: &str) -> Self {
        Self { kind: ErrorKind::ValidatorNotReady, detail: reason.to_owned() }
    }

    /// Error 107, for input that is not the height of a committed block.
    pub(crate) fn invalid_height(text: &str) -> Self {
        Self { kind: ErrorKind::HeightInvalid, detail: text.chars().take(ECHO_CHARS).collect() }
    }

    /// A `NodeNotReady` error (code 108) with the given reason.
    pub(crate) fn not_ready(reason: &str) -> Self {
        Self { kind: ErrorKind::NodeNotReady, detail: reason.to_owned() }
    }

    /// Creates an error whose message ends with `reason`.
    pub(crate) fn with_reason(kind: ErrorKind, reason: impl std::fmt::Display) -> Self {
        Self { kind, detail: reason.to_string() }
    }

    /// Creates an invalid-filter error (code 112) with the given reason.
    pub(crate) fn invalid_filter(reason: &str) -> Self {
        Self { kind: ErrorKind::FilterInvalid, detail: reason.chars().take(ECHO_CHARS).collect() }
    }

    /// Error 60, for input that is not an id. Long input is truncated in the message.
    pub(crate) fn invalid_id(text: &str) -> Self {
        let echo: String = text.chars().take(ECHO_CHARS).collect();
        // Sawtooth's message only asks for 128 hex characters, so it does not explain why an upper-case id fails.
        let is_upper_case = text.len() == ID_CHARS && text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let hint = if is_upper_case { "it has upper-case letters: " } else { "" };
        Self { kind: ErrorKind::InvalidResourceId, detail: format!("{hint}{echo}") }
    }
}

impl From<ErrorKind> for ApiError {
    fn from(kind: ErrorKind) -> Self {
        Self { kind, detail: String::new() }
    }
}

/// Clients receive only a generic error for a storage failure. The details are logged.
impl From<ReadError> for ApiError {
    fn from(error: ReadError) -> Self {
        if let ReadError::NoState { oldest, .. } = error {
            return Self { kind: ErrorKind::StateNotKept, detail: oldest.to_string() };
        }
        tracing::error!(%error, "cannot read committed data");
        ErrorKind::UnknownValidatorError.into()
    }
}

/// Sawtooth's response to an unknown path.
pub(crate) async fn not_found() -> (StatusCode, &'static str) {
    (StatusCode::NOT_FOUND, "404: Not Found")
}

/// Sawtooth's response to a method that a route does not support.
pub(crate) async fn not_allowed() -> (StatusCode, &'static str) {
    (StatusCode::METHOD_NOT_ALLOWED, "405: Method Not Allowed")
}

#[derive(Serialize)]
struct ErrorBody {
    error: ErrorShape,
}

#[derive(Serialize)]
struct ErrorShape {
    code: u16,
    message: String,
    title: &'static str,
}

/// The response that is sent when a handler panics. The panic itself is logged.
#[allow(clippy::needless_pass_by_value, reason = "CatchPanicLayer requires this signature")]
pub(crate) fn of_panic(_panic: Box<dyn Any + Send>) -> Response {
    ApiError::from(ErrorKind::UnknownValidatorError).into_response()
}

impl IntoResponse for ApiError {
    fn into_response(self) -> Response {
        let (code, status, title, message) = self.kind.row();
        let message = format!("{message}{}", self.detail);
        json::response(status, &ErrorBody { error: ErrorShape { code, message, title } })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use axum::response::IntoResponse as _;

    use super::{ApiError, ErrorKind};

    /// Run with `DGT_BLESS=1` to update `docs/reference/errors.md`. Review the diff before you commit it.
    #[test]
    fn the_error_page_matches_the_table() {
        let mut found = String::from(PAGE_HEAD);
        for kind in ErrorKind::ALL {
            let (code, status, title, message) = kind.row();
            let message = if message.is_empty() { "(the reason)" } else { message };
            found += &format!("| {code} | {} | {title} | {} |\n", status.as_u16(), message.trim_end());
        }
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/reference/errors.md");
        if std::env::var_os("DGT_BLESS").is_some() {
            std::fs::write(page, &found).unwrap();
        }
        let agreed = std::fs::read_to_string(page).unwrap_or_default();
        assert!(
            found == agreed,
            "the errors have changed: run with DGT_BLESS=1 to update docs/reference/errors.md"
        );
    }

    const PAGE_HEAD: &str = "\
# Errors of the REST interface

An error is an HTTP status and `{\"error\": {\"code\", \"title\", \"message\"}}`. The codes below 100, with their titles and messages, are those of
Hyperledger Sawtooth; the codes from 100 on are our own. If a message ends with a colon, the invalid value, the limit or the reason follows.
The message of code 15 is only the reason. An unknown route returns 404 with the text `404: Not Found`, and a wrong method 405 with the text
`405: Method Not Allowed`.

| code | HTTP | title | message |
|---|---|---|---|
";

    #[test]
    fn codes_are_unique_and_keep_their_status() {
        let expected = [
            (10, 500),
            (15, 503),
            (21, 500),
            (30, 400),
            (31, 429),
            (34, 400),
            (35, 400),
            (42, 400),
            (43, 400),
            (46, 400),
            (50, 404),
            (53, 400),
            (54, 400),
            (57, 400),
            (60, 400),
            (62, 400),
            (66, 400),
            (70, 404),
            (71, 404),
            (72, 404),
            (75, 404),
            (80, 404),
            (81, 400),
            (82, 400),
            (83, 400),
            (100, 413),
            (101, 400),
            (102, 400),
            (103, 400),
            (104, 408),
            (105, 503),
            (106, 404),
            (107, 400),
            (108, 503),
            (109, 503),
            (110, 400),
            (111, 403),
            (112, 400),
            (113, 404),
            (114, 500),
            (115, 400),
            (116, 400),
            (117, 400),
            (118, 404),
            (119, 400),
            (120, 404),
            (121, 404),
            (122, 400),
            (123, 400),
            (124, 400),
            (125, 422),
            (126, 503),
            (127, 404),
            (128, 401),
            (129, 403),
            (130, 400),
            (131, 409),
            (132, 500),
        ];
        let rows: Vec<_> = ErrorKind::ALL.iter().map(|kind| kind.row()).collect();
        assert!(rows.iter().map(|row| (row.0, row.1.as_u16())).eq(expected));
        assert_eq!(rows.iter().map(|row| row.0).collect::<BTreeSet<_>>().len(), rows.len());
    }

    #[tokio::test]
    async fn the_body_has_code_message_and_title() {
        let response = ApiError::invalid_id("foo").into_response();
        assert_eq!(response.status(), 400);
        assert_eq!(response.headers()["content-type"], "application/json; charset=utf-8");
        let body = axum::body::to_bytes(response.into_body(), 10_000).await.unwrap();
        let expected = concat!(
            "{\n  \"error\": {\n    \"code\": 60,\n    \"message\": \"Blockchain items are identified by 128 ",
            "character hex-strings. A submitted block, batch, or transaction id was invalid: foo\",\n    ",
            "\"title\": \"Invalid Resource Id\"\n  }\n}"
        );
        assert_eq!(body, expected);
    }

    #[test]
    fn long_texts_from_clients_are_shortened() {
        assert_eq!(ApiError::invalid_id(&"é".repeat(5_000)).detail, "é".repeat(256));
    }
}
