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
//! | 133 | 400 | the body of a simulation is malformed |
//! | 134 | 422 | the family is external, and cannot be simulated |
//! | 135 | 503 | too many simulations are waiting |
//! | 138 | 410 | the item is in a block at or below the node's base |
//! | 139 | 503 | the snapshot is being built; `Retry-After` says when to ask again |
//! | 140 | 410 | the snapshot was deleted, or has no such chunk |
//! | 141 | 404 | the node serves no snapshot: by its setting, for lack of room, or before protocol 3 |
//! | 142 | 400 | the path of a state chunk is malformed |

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::budget::OverBudget;
use crate::codes::ErrorCause;

/// A replica's refusal of batches has this in its message if no source has confirmed them. They may still be committed.
pub const NOT_FORWARDED: &str = "this replica cannot forward batches";
/// The reason of error 31 if the pool has room, but earlier batches have yet to leave the node.
pub const LINKS_FULL: &str = "the node's links to the other validators are full";

/// The body of an error response.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "Error")]
pub struct ErrorAnswer {
    pub error: ErrorDetail,
}

/// What went wrong.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(inline)]
pub struct ErrorDetail {
    /// For some causes of errors 15, 30 and 31.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cause: Option<ErrorCause>,
    pub code: u16,
    pub message: String,
    /// Only with the cause `over_budget`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub over_budget: Option<Box<OverBudget>>,
    pub title: String,
}

impl ErrorDetail {
    /// `None` if this version does not know the code.
    pub fn kind(&self) -> Option<ErrorKind> {
        ErrorKind::ALL.iter().copied().find(|kind| kind.code() == self.code)
    }
}

macro_rules! error_table {
    ($($name:ident $code:literal $status:literal $title:literal $message:literal)*) => {
        /// The kinds of errors. Those with a code below 100 use Sawtooth's names.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum ErrorKind { $(#[doc = $title] $name),* }

        impl ErrorKind {
            /// All kinds, in the order of their codes.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Code, HTTP status, title and message.
            pub const fn row(self) -> (u16, u16, &'static str, &'static str) {
                match self { $(Self::$name => ($code, $status, $title, $message)),* }
            }

            /// The number in `error.code`.
            pub const fn code(self) -> u16 {
                self.row().0
            }
        }
    };
}

error_table! {
    UnknownValidatorError 10 500 "Unknown Validator Error"
        "An unknown error occurred with the validator while processing your request."
    ValidatorNotReady 15 503 "Validator Not Ready"
        // Sawtooth's message is omitted: it says that there is no genesis block, which would be misleading.
        ""
    ResourceHeaderInvalid 21 500 "Invalid Resource Header"
        "The resource fetched from the validator had an invalid header, and may be corrupted."
    SubmittedBatchesInvalid 30 400 "Submitted Batches Invalid"
        "The submitted BatchList was rejected by the validator. It was poorly formed, or has an invalid signature."
    BatchQueueFull 31 429 "Unable to Accept Batches"
        "The validator cannot currently accept more batches, due to a full queue.  Please submit your request again."
    NoBatchesSubmitted 34 400 "No Batches Submitted"
        "The protobuf BatchList you submitted was empty and contained no Batches. You must submit at least one Batch."
    BadProtobufSubmitted 35 400 "Protobuf Not Decodable"
        "The protobuf BatchList you submitted was malformed and could not be read."
    SubmissionWrongContentType 42 400 "Wrong Content Type"
        "Batches must be submitted in a BatchList protobuf binary, with a 'Content-Type' header of 'application/octet-stream'."
    StatusWrongContentType 43 400 "Wrong Content Type"
        "Requests for batch statuses sent as a POST must have a 'Content-Type' header of 'application/json'."
    StatusBodyInvalid 46 400 "Bad Status Request"
        "Requests for batch statuses sent as a POST must have a JSON formatted body with an array of at least one id string."
    HeadNotFound 50 404 "Head Not Found"
        "There is no block with the id specified in the 'head' query parameter."
    CountInvalid 53 400 "Invalid Count Query"
        "The 'count' query parameter must be a positive, non-zero integer."
    PagingInvalid 54 400 "Invalid Paging Query"
        "Paging request failed as written. One or more of the 'min', 'max', or 'count' query parameters were invalid or out of range."
    SortInvalid 57 400 "Invalid Sort Query"
        "The sort request failed as written. Some of the keys specified were not valid."
    InvalidResourceId 60 400 "Invalid Resource Id"
        "Blockchain items are identified by 128 character hex-strings. A submitted block, batch, or transaction id was invalid: "
    InvalidStateAddress 62 400 "Invalid State Address"
        "The state address submitted was invalid. To fetch specific state data, you must submit the full 70-character address."
    StatusIdQueryInvalid 66 400 "Id Query Invalid or Missing"
        "Requests for batch statuses sent as a GET request must have an 'id' query parameter with a comma-separated list of at least one batch id."
    BlockNotFound 70 404 "Block Not Found"
        "There is no block with the id specified in the blockchain."
    BatchNotFound 71 404 "Batch Not Found"
        "There is no batch with the id specified in the blockchain."
    TransactionNotFound 72 404 "Transaction Not Found"
        "There is no transaction with the id specified in the blockchain."
    StateNotFound 75 404 "State Not Found"
        "There is no state data at the address specified."
    ReceiptNotFound 80 404 "Transaction Receipt Not Found"
        "There is no transaction receipt for the transaction id specified in the receipt store."
    ReceiptWrongContentType 81 400 "Wrong Content Type"
        "Requests for transaction receipts sent as a POST must have a 'Content-Type' header of 'application/json'."
    ReceiptBodyInvalid 82 400 "Bad Receipts Request"
        "Requests for transaction receipts sent as a POST must have a JSON formatted body with an array of at least one id string."
    ReceiptIdQueryInvalid 83 400 "Id Query Invalid or Missing"
        "Requests for transaction receipts sent as a GET request must have an 'id' query parameter with a comma-separated list of at least one transaction id."
    BodyTooLarge 100 413 "Request Body Too Large"
        "The request body exceeds this node's limit, in bytes: "
    TooManyBatches 101 400 "Too Many Batches"
        "The submitted BatchList exceeds the limit on batches in a list: "
    TooManyIds 102 400 "Too Many Ids"
        "The request exceeds the limit on ids in a request: "
    AnswerTooLarge 103 400 "Answer Too Large"
        "The items requested by id are too large for one response. Request fewer ids at a time."
    BodyIncomplete 104 408 "Request Body Incomplete"
        "The request body did not arrive in full within the time allowed."
    Busy 105 503 "Node Busy"
        "The node has no memory left for more requests or unread responses. Please try again later."
    CertificateNotFound 106 404 "Certificate Not Found"
        "This node has no certificate for the block. The first block never has one, because nobody votes on it."
    HeightInvalid 107 400 "Invalid Height"
        "A height must be a decimal number, and not above the height of the newest block: "
    NodeNotReady 108 503 "Node Not Ready"
        "The node is not ready: "
    TooManyStreams 109 503 "Too Many Subscriptions"
        "The node already serves the maximum number of subscriptions: "
    WebSocketExpected 110 400 "WebSocket Expected"
        "Subscriptions use a WebSocket, so the request must include an upgrade to WebSocket."
    OriginNotAllowed 111 403 "Origin Not Allowed"
        "This node does not accept WebSockets from web pages with this origin."
    FilterInvalid 112 400 "Invalid Log Filter"
        "The log filter is invalid: "
    StateNotKept 113 404 "State Not Kept"
        "This network keeps only the state of its newest blocks. The height of the oldest available state is: "
    RunTooLarge 114 500 "Run Too Large"
        "The receipts of this block exceed 256 MiB, the size limit for a run."
    EpochInvalid 115 400 "Invalid Epoch"
        "The 'from_epoch' query parameter must be a decimal number."
    IdPrefixInvalid 116 400 "Invalid Id Prefix"
        "The 'id' query parameter must be the first 8 to 128 lower-case hex characters of an id."
    SignerInvalid 117 400 "Invalid Signer"
        "The signer must be a public key of 64 or 66 hex characters."
    CoinNotFound 118 404 "Coin Not Found"
        "This network has not issued its coin yet."
    AccountInvalid 119 400 "Invalid Account"
        "An account must be 0x followed by 44 lower-case hex characters, ending in a valid checksum."
    AccountNotFound 120 404 "Account Not Found"
        "The account does not exist: it was never opened and has never received anything."
    ContainerNotFound 121 404 "Container Not Found"
        "There is no container with this name: "
    ContainerNameInvalid 122 400 "Invalid Container Name"
        "The container name is invalid: "
    RowKeyInvalid 123 400 "Invalid Row Key"
        "The 'key', 'from' or 'to' query parameter is invalid: "
    SqlInvalid 124 400 "Invalid Query"
        "The query is invalid: "
    SqlAborted 125 422 "Query Aborted"
        "The query was aborted: "
    SqlUnavailable 126 503 "SQL Unavailable"
        "SQL is temporarily unavailable: "
    SqlDisabled 127 404 "SQL Disabled"
        "SQL is turned off on this node (setting query.enabled)."
    TokenRequired 128 401 "Token Required"
        "The request needs a valid operator token in the header 'Authorization: Bearer TOKEN'. 'dgt operator add' prints one. Commands that can read the node's folder (--home) use the node's own token."
    AccessDenied 129 403 "Access Denied"
        "The request is not allowed: "
    AdminRequestInvalid 130 400 "Invalid Admin Request"
        "The request is invalid: "
    AdminConflict 131 409 "Conflict"
        "The request was refused: "
    AdminFailed 132 500 "Operation Failed"
        "The operation failed: "
    SimulationInvalid 133 400 "Invalid Simulation"
        "The body must be a JSON object with family, version, payload (in base64) and signer: "
    NotSimulated 134 422 "Family Not Simulated"
        "The rules of this family run in a transaction processor, so it cannot be simulated: "
    SimulationsBusy 135 503 "Too Many Simulations"
        "Too many simulations are waiting. Please try again later, or at another node."
    LoginRequired 136 401 "Login Required"
        "This node needs a valid token: "
    LoginUnavailable 137 503 "Login Unavailable"
        "The token cannot be checked now: "
    HistoryNotKept 138 410 "History Not Kept"
        "This node no longer stores its oldest blocks. Query a node with a longer history: "
    SnapshotNotReady 139 503 "Snapshot Not Ready"
        "The snapshot is not ready. Please try again later: "
    SnapshotGone 140 410 "Snapshot Gone"
        "This node has no snapshot of that height with that chunk. GET /snapshot names its newest one."
    SnapshotNotServed 141 404 "Snapshot Not Served"
        "This node does not serve that snapshot. Try another node: "
    ChunkPathInvalid 142 400 "Invalid Chunk Path"
        "The path of a state chunk must be 'root', or 1 to 64 lower-case hex characters: "
    NotHolder 143 403 "Not a Holder"
        "This node does not hold these private values: "
    PrivateUnavailable 144 503 "Private Values Unavailable"
        "The private values are unavailable now: "
    PrivateInvalid 145 400 "Invalid Private Request"
        "The request for private values is invalid: "
    ResultIncomplete 146 409 "Incomplete Result"
        "The result would be incomplete. The number of rows whose private values are missing or invalid is: "
    RowsUnsorted 147 503 "Rows Cannot Be Sorted"
        "These rows need a temporary index, which the node cannot write now: "
    SubscriptionInvalid 148 400 "Invalid Subscription"
        "The subscription to events is invalid: "
    PositionUndone 149 409 "Position Undone"
        "The client's last block is not part of this chain: "
    PositionForeign 150 409 "Position of Another Network"
        "The position is from another network, from before a relaunch, or from after a rollback that this node has not performed. This node's network is: "
    KeysInvalid 151 400 "Invalid Keys"
        "The 'key' query parameter must list public keys, separated by commas. Each has 64 or 66 lower-case hex characters."
    NodeBehind 152 503 "Node Behind"
        "This node has not reached a block that the client has seen. Try another node: "
    FreshUnconfirmed 153 503 "Fresh Read Unconfirmed"
        "This node cannot confirm that it has the newest block: "
    FreshUnsupported 154 409 "Protocol Too Old"
        "Fresh reads and conditional writes need dgt.protocol 5: "
    ConsistencyInvalid 155 400 "Invalid Consistency"
        "The 'seen', 'fresh' or 'stale' query parameter is invalid: "
    TransferIdInvalid 156 400 "Invalid Transfer Id"
        "The 'id' query parameter must be a transfer id: 1 to 64 bytes of UTF-8, percent-encoded."
    TokenIdInvalid 157 400 "Invalid Token Id"
        "A token id must be 3 to 12 characters from A-Z and 0-9, and must not be DEC."
    TokenNotFound 158 404 "Token Not Found"
        "No account has defined this token."
    TokenHistoryUnsupported 159 400 "No History of Tokens"
        "The history of a token begins with dgt.protocol 6"
    InstantInvalid 160 400 "Invalid Instant"
        "The day or instant is invalid: "
    InstantOpen 161 409 "Instant Still Open"
        "The chain may still get blocks up to that instant: "
    InstantTooEarly 162 404 "Instant Too Early"
        "The chain had not begun yet. Its first block is dated "
    PastNotServed 163 400 "Past Not Served"
        "This route reads only the newest block, but the request selects another block. "
    PeriodInvalid 164 400 "Invalid Period"
        "The period begins after its end."
    RunPlanInvalid 165 400 "Invalid Payment Run"
        "The request for a payment run is invalid: "
    ItemNameInvalid 166 400 "Invalid Item Name"
        "The 'item' query parameter must be an item's name: 1 to 64 bytes of UTF-8, percent-encoded."
    IdempotencyKeyInvalid 167 400 "Invalid Idempotency Key"
        "The 'key' query parameter must be an idempotency key: 1 to 255 bytes of UTF-8, percent-encoded."
    SignerQueryInvalid 168 400 "Invalid Signer Query"
        "The query does not name a signer: "
    VerdictRequestInvalid 169 400 "Invalid Verdict Request"
        "The request for a verdict is invalid: "
    PayersRequestInvalid 170 400 "Invalid Payers Request"
        "The request for the payers of a transfer id is invalid: "
    ParameterUnknown 171 400 "Unknown Parameter"
        "This route has no query parameter with this name: "
}
