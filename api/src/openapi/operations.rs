//! Describes each API operation: its parameters, responses and errors.

use serde_json::{Value, json};

use crate::error::ErrorKind::{self, *};

/// An API operation, identified by its HTTP method and path.
pub(super) struct Operation {
    pub(super) method: &'static str,
    pub(super) path: &'static str,
    pub(super) id: &'static str,
    pub(super) summary: &'static str,
    pub(super) parameters: &'static [Parameter],
    pub(super) body: Option<Body>,
    pub(super) answer: SuccessResponse,
    pub(super) errors: &'static [ErrorKind],
}

#[derive(Clone, Copy)]
pub(super) struct Body {
    pub(super) media: &'static str,
    pub(super) schema: &'static str,
    pub(super) description: &'static str,
}

/// The successful response. If `media` is empty, the response has no body. If `schema` is empty, the body is text.
pub(super) struct SuccessResponse {
    pub(super) status: u16,
    pub(super) media: &'static str,
    pub(super) schema: &'static str,
    pub(super) description: &'static str,
}

#[derive(Clone, Copy)]
pub(super) enum Parameter {
    PathId,
    PathAccount,
    PathAddress,
    PathChunk,
    /// A height with this description.
    PathHeight(&'static str),
    PathName,
    /// A text parameter with this name and description.
    Text(&'static str, &'static str),
    Head,
    Start,
    Limit,
    /// A `limit` parameter with a route-specific default and maximum. The string is its description, which must state
    /// both values.
    OwnLimit(&'static str),
    IdPrefix,
    Signer,
    Family,
    Reverse(&'static str),
    Ids,
    IdsRequired,
    Wait,
    WaitForBlock,
    Prefix,
    Prefixes,
    Private,
    Proof,
    Height,
    FromEpoch,
    LastEventId,
    After,
}

use Parameter::{
    After, Family, FromEpoch, Head, Height, IdPrefix, Ids, IdsRequired, LastEventId, Limit, OwnLimit,
    PathAccount, PathAddress, PathChunk, PathHeight, PathId, PathName, Prefix, Prefixes, Private, Proof,
    Reverse, Signer, Start, Text, Wait, WaitForBlock,
};

impl Parameter {
    pub(super) fn describe(&self) -> Value {
        let id = json!({"type": "string", "pattern": "^[0-9a-f]{128}$"});
        let text = |pattern: &str| json!({"type": "string", "pattern": pattern});
        let (place, name, required, schema, description) = match self {
            PathId => ("path", "id", true, id, "The id: 128 lower-case hex characters."),
            PathAccount => ("path", "account", true, text("^0x[0-9a-f]{44}$"), "The account."),
            PathAddress => {
                let schema = text("^[0-9a-f]{70}$");
                ("path", "address", true, schema, "The address: 70 lower-case hex characters.")
            }
            PathChunk => {
                let schema = text("^(root|[0-9a-f]{1,64})$");
                ("path", "path", true, schema, "The chunk's path in the state manifest.")
            }
            PathHeight(description) => ("path", "height", true, text("^[0-9]+$"), *description),
            PathName => {
                let schema = text("^[A-Za-z][A-Za-z0-9_.-]{0,62}$");
                ("path", "name", true, schema, "The container's name (case-insensitive).")
            }
            Text(name, description) => ("query", *name, false, json!({"type": "string"}), *description),
            WaitForBlock => {
                let schema = json!({"type": "integer", "minimum": 0});
                ("query", "wait", false, schema, "How many seconds to wait for the block. The default is 0.")
            }
            Head => ("query", "head", false, id, "Read as of this block. Defaults to the newest block."),
            Start => (
                "query",
                "start",
                false,
                json!({"type": "string"}),
                "The position of the first item, inclusive.",
            ),
            Limit => {
                let schema = json!({"type": "integer", "minimum": 1, "maximum": u64::MAX});
                (
                    "query",
                    "limit",
                    false,
                    schema,
                    "The maximum number of items on a page. The default is 100, the maximum 1,000.",
                )
            }
            OwnLimit(description) => {
                let schema = json!({"type": "integer", "minimum": 1, "maximum": u64::MAX});
                ("query", "limit", false, schema, *description)
            }
            IdPrefix => {
                ("query", "id", true, text("^[0-9a-f]{8,128}$"), "An id, or at least its first 8 characters.")
            }
            Signer => {
                let description = "Return only transactions signed by this key. The search stops after 100 ms, \
                                   so a page may be short or empty and still have `paging.next`.";
                ("query", "signer", false, text("^[0-9a-fA-F]{64}([0-9a-fA-F]{2})?$"), description)
            }
            Family => {
                let description = "Return only transactions of this family. Paging works as for `signer`.";
                ("query", "family", false, json!({"type": "string"}), description)
            }
            Reverse(key) => {
                let schema = json!({"type": "string", "enum": ["", "false", key]});
                ("query", "reverse", false, schema, "Reverses the order of the list.")
            }
            Ids => (
                "query",
                "id",
                false,
                ids(),
                "Comma-separated ids. Only the items with these ids are returned.",
            ),
            IdsRequired => ("query", "id", true, ids(), "The ids, separated by commas."),
            Wait => {
                let schema = json!({"type": "integer", "minimum": 0});
                (
                    "query",
                    "wait",
                    false,
                    schema,
                    "How many seconds to wait for PENDING batches to be decided. The node caps the wait, \
                     and waits at most 3 s for UNKNOWN batches.",
                )
            }
            Prefix => {
                let schema = text("^([0-9a-f]{2}){0,35}$");
                (
                    "query",
                    "address",
                    false,
                    schema,
                    "Return only addresses with this prefix, given as whole bytes in lower-case hex.",
                )
            }
            Prefixes => {
                let schema = text("^(([0-9a-f]{2}){1,35}(,([0-9a-f]{2}){1,35})*)?$");
                (
                    "query",
                    "address",
                    false,
                    schema,
                    "Return only addresses that start with one of these comma-separated prefixes.",
                )
            }
            Private => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                let description =
                    "Add the private columns, and `_private`. It needs a token with the right to them.";
                ("query", "private", false, schema, description)
            }
            Proof => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                ("query", "proof", false, schema, "Return a proof, even if there is no value.")
            }
            Height => {
                let schema = text("^[0-9]+$");
                (
                    "query",
                    "height",
                    false,
                    schema,
                    "The block's height in decimal. The default is the newest block.",
                )
            }
            FromEpoch => {
                let description =
                    "Omit the proofs of epochs before this one. A long list of epochs is truncated.";
                ("query", "from_epoch", false, text("^[0-9]+$"), description)
            }
            After => {
                ("query", "after", false, id, "Wait up to 10 s for this batch to be committed on the node.")
            }
            LastEventId => {
                let schema = text("^[0-9]+$");
                (
                    "header",
                    "Last-Event-ID",
                    false,
                    schema,
                    "The id of the last event that the client received.",
                )
            }
        };
        json!({"in": place, "name": name, "required": required, "schema": schema, "description": description})
    }
}

fn ids() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-f]{128}(,[0-9a-f]{128})*$"})
}

const fn json(schema: &'static str, description: &'static str) -> SuccessResponse {
    SuccessResponse { status: 200, media: "application/json", schema, description }
}

const fn text(media: &'static str, description: &'static str) -> SuccessResponse {
    SuccessResponse { status: 200, media, schema: "", description }
}

const fn get(
    path: &'static str,
    id: &'static str,
    summary: &'static str,
    parameters: &'static [Parameter],
    answer: SuccessResponse,
    errors: &'static [ErrorKind],
) -> Operation {
    Operation { method: "get", path, id, summary, parameters, body: None, answer, errors }
}

const ID_LIST: Body = Body { media: "application/json", schema: "Ids", description: "From 1 to 1,000 ids." };
const BATCH_LIST: Body = Body {
    media: "application/octet-stream",
    schema: "",
    description: "A protobuf BatchList. Either all of its batches are admitted or none.",
};

const LIST: &[ErrorKind] = &[
    CountInvalid,
    HeadNotFound,
    PagingInvalid,
    SortInvalid,
    InvalidResourceId,
    TooManyIds,
    BatchNotFound,
    HistoryNotKept,
];
const BODY: [ErrorKind; 3] = [BodyTooLarge, BodyIncomplete, Busy];
const NAMED_ROWS: Body = Body {
    media: "application/json",
    schema: "NamedRows",
    description: "A container, and the addresses of some rows.",
};
const OF_NAMED_ROWS: &[ErrorKind] = &[
    NotHolder,
    PrivateUnavailable,
    PrivateInvalid,
    ContainerNotFound,
    ContainerNameInvalid,
    BODY[0],
    BODY[1],
    BODY[2],
];

/// All operations, sorted by path. Excluded from rustfmt to keep the table compact.
#[rustfmt::skip]
pub(super) const OPERATIONS: &[Operation] = &[
    get("/batch_statuses", "getBatchStatuses", "The statuses of batches", &[IdsRequired, Wait],
        json("BatchStatuses", "The statuses in the order of the request."),
        &[StatusIdQueryInvalid, InvalidResourceId, TooManyIds]),
    Operation {
        method: "post", path: "/batch_statuses", id: "postBatchStatuses", summary: "The statuses of many batches",
        parameters: &[Wait], body: Some(ID_LIST),
        answer: json("BatchStatuses", "The statuses in the order of the request."),
        errors: &[StatusWrongContentType, StatusBodyInvalid, InvalidResourceId, TooManyIds, BODY[0], BODY[1], BODY[2]],
    },
    get("/batches", "getBatches", "Committed batches, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), After], json("BatchList", "A page of batches."), LIST),
    Operation {
        method: "post", path: "/batches", id: "postBatches", summary: "Submits batches", parameters: &[],
        body: Some(BATCH_LIST),
        answer: SuccessResponse {
            status: 202, media: "application/json", schema: "Link",
            description: "The batches were admitted. The link points to their statuses.",
        },
        errors: &[SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted, BadProtobufSubmitted,
            SubmissionWrongContentType, ValidatorNotReady, NodeNotReady, TooManyBatches, BODY[0], BODY[1], BODY[2]],
    },
    get("/batches/{id}", "getBatch", "A committed batch", &[PathId, After], json("BatchAnswer", "The batch."),
        &[InvalidResourceId, BatchNotFound, HistoryNotKept]),
    get("/blocks", "getBlocks", "Blocks, newest first", &[Head, Ids, Start, Limit, Reverse("block_num"), After],
        json("BlockList", "A page of blocks."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge,
            BatchNotFound, HistoryNotKept]),
    get("/blocks/{id}", "getBlock", "A block", &[PathId], json("BlockAnswer", "The block with its batches."),
        &[InvalidResourceId, BlockNotFound, HistoryNotKept]),
    get("/blocks/{id}/certificate", "getCertificate", "The certificate that makes a block final", &[PathId, FromEpoch],
        json("CertificateAnswer", "The certificate as JSON and in its canonical encoding."),
        &[InvalidResourceId, BlockNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    get("/blocks/{id}/rejections", "getRejections", "The batches that a block rejected", &[PathId],
        json("Rejections", "The block's rejected batches, in order. ledger/FORMAT.md lists the reason codes."),
        &[InvalidResourceId, BlockNotFound, HistoryNotKept]),
    get("/containers", "getContainers", "The containers, sorted by address", &[Head, Start, Limit, After],
        json("ContainerList", "A page of definitions. It may be short or empty and still have `paging.next`."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, HistoryNotKept]),
    get("/containers/{name}", "getContainer", "The definition of a container", &[PathName, Head, After],
        json("ContainerAnswer", "The definition. `id` identifies the transaction that created the container."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, ContainerNotFound, ContainerNameInvalid,
            HistoryNotKept]),
    get("/containers/{name}/rows", "getRows", "The rows of a container, in key order",
        &[PathName,
            Text("key", "Return only the row with this key. Give a composite key as a JSON array, any other as text. \
                         Required for a proof."),
            Text("from", "The lowest value of the key's first column, inclusive."),
            Text("to", "The highest value of the key's first column, inclusive."),
            Head, Start, Limit, Reverse("default"), Private, Proof, FromEpoch, After],
        json("RowsAnswer", "A page of rows, or the proof if requested. A request examines up to 10,000 rows, so a page \
                            may be short or empty and still have `paging.next`. If over 10,000 rows share the first \
                            8 bytes of the key's first column, they are returned in separately sorted chunks."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            CertificateNotFound, EpochInvalid, ContainerNotFound, ContainerNameInvalid, RowKeyInvalid, HistoryNotKept,
            NotHolder, PrivateUnavailable, PrivateInvalid]),
    get("/dag", "getDag", "Blocks as the vertices of a graph, newest first",
        &[Head, Start, Limit, Reverse("block_num")], json("VertexList", "A page of vertices."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept]),
    get("/dag/{id}", "getVertex", "A block as a vertex", &[PathId, Head], json("VertexAnswer", "The vertex."),
        &[InvalidResourceId, HeadNotFound, BlockNotFound, HistoryNotKept]),
    get("/dec", "getCoin", "The coin with its supply and pools", &[Head, After], json("CoinAnswer", "The coin."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, CoinNotFound, HistoryNotKept]),
    get("/dec/accounts", "getAccounts", "The coin's accounts, sorted by address",
        &[Head, Start, Limit, Reverse("default"), After], json("AccountList", "A page of accounts."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            HistoryNotKept]),
    get("/dec/accounts/{account}", "getAccount", "An account with its owners, holds and tokens",
        &[PathAccount, Head, After],
        json("AccountAnswer", "The account. `truncated` means that only 1,000 of its holds or tokens are shown."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, AccountNotFound,
            HistoryNotKept]),
    get("/dec/accounts/{account}/history", "getAccountHistory", "An account's balance changes, newest first",
        &[PathAccount, Head, Start, Limit, After],
        json("BalanceChangeList", "A page of changes. `with` is the other account, or the name of a pool."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, AccountNotFound, HistoryNotKept]),
    get("/dec/aliases", "getAliases", "The aliases of accounts, oldest first",
        &[Text("account", "The accounts, separated by commas."), Head, After],
        json("Aliases", "At most 200 aliases in use, found among the ledger's first 10,000. `id` is the hash of the \
                         name. `name` is null unless the nonce that made the alias ends with `:alias=NAME`, and \
                         its block is above the node's base."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept]),
    get("/docs", "getDocs", "The API reference as a web page", &[],
        text("text/html", "A self-contained web page."), &[]),
    get("/events", "getEvents", "A live stream of block commits and state deltas", &[Prefixes, LastEventId],
        text("text/event-stream",
            "`block-commit` and `state-delta` events. The id of a `state-delta` is the height of the block."),
        &[InvalidStateAddress, TooManyIds, HeightInvalid, TooManyStreams, HistoryNotKept]),
    get("/find", "getMatches", "Finds blocks, batches and transactions by id prefix", &[IdPrefix],
        json("Matches", "At most 10 matches. The search includes pending and rejected batches."),
        &[IdPrefixInvalid]),
    get("/gates", "getGates", "The delegates of the clusters", &[], json("Gates", "The delegates."), &[]),
    get("/graph", "getGraph", "A page of the chain as Graphviz text", &[Head, Start, Limit, Reverse("block_num")],
        text("text/vnd.graphviz", "Graphviz text."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept]),
    get("/healthz", "getHealth", "Whether the process responds", &[], json("Health", "The process responds."), &[]),
    get("/ids/{height}", "getIdChunk", "A chunk of the id log, for a snapshot",
        &[PathHeight("The height of the chunk's last block.")],
        text("application/octet-stream", "The lists of consecutive blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, SnapshotNotServed, Busy]),
    get("/legacy/gates", "getLegacyGates", "The delegates and this node, for DGT's `dec` client", &[],
        json("LegacyGates", "The nodes, keyed by name. Sawtooth's routes are also served under /legacy."), &[]),
    get("/live", "getLive", "The status, the newest blocks and the newest view as they change", &[],
        SuccessResponse {
            status: 200, media: "text/event-stream", schema: "LiveEvent",
            description: "Three kinds of events: `status` (every 1 to 5 s), `blocks` (the newest 10 blocks, at \
                          most four times a second) and `view` (at most once a second). A slow client misses events.",
        },
        &[TooManyStreams]),
    get("/metrics", "getMetrics", "Metrics for Prometheus", &[],
        text("application/openmetrics-text", "OpenMetrics text."), &[]),
    get("/network", "getNetwork", "The network file, later committees' proofs, and validator addresses", &[FromEpoch],
        json("HistoryAnswer", "Bootstrap data for light clients and new nodes."), &[EpochInvalid, CertificateNotFound]),
    get("/openapi.json", "getOpenApi", "This description", &[], json("Any", "An OpenAPI document."), &[]),
    get("/outcomes", "getOutcomes", "The blocks, times and events of transactions", &[IdsRequired, After],
        json("Outcomes", "The outcomes in the order of the request. The events are those of the receipts."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]),
    get("/peers", "getPeers", "The endpoints of the connected peers", &[], json("Peers", "The endpoints."), &[]),
    Operation {
        method: "post", path: "/private/batches", id: "postPrivateBatches", summary: "Submits batches with their private values",
        parameters: &[],
        body: Some(Body { description: "A protobuf BatchList, with one body in field 15 for each private row.", ..BATCH_LIST }),
        answer: SuccessResponse {
            status: 202, media: "application/json", schema: "Link",
            description: "The bodies are durable on this node, and the batches were admitted.",
        },
        errors: &[NotHolder, PrivateUnavailable, PrivateInvalid, SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted,
            BadProtobufSubmitted, SubmissionWrongContentType, ValidatorNotReady, TooManyBatches, BODY[0], BODY[1], BODY[2]],
    },
    Operation {
        method: "post", path: "/private/bodies", id: "postBodies", summary: "The bodies of private rows", parameters: &[],
        body: Some(NAMED_ROWS),
        answer: json("Bodies", "A body or null for each row. A large answer ends early: ask again for the rest."),
        errors: OF_NAMED_ROWS,
    },
    Operation {
        method: "post", path: "/private/reports", id: "postReports", summary: "What the holders of a container have",
        parameters: &[], body: Some(NAMED_ROWS), answer: json("HolderReports", "A report for each node of each holder."),
        errors: OF_NAMED_ROWS,
    },
    Operation {
        method: "post", path: "/query", id: "postQuery", summary: "Runs a SELECT on containers", parameters: &[Private, After],
        body: Some(Body { media: "application/json", schema: "Sql", description: "The query. Plain SQL is accepted, too." }),
        answer: json("ResultSet", "The result. With `Accept: text/csv` it is CSV."),
        errors: &[SqlInvalid, SqlAborted, SqlUnavailable, SqlDisabled, InvalidResourceId, BatchNotFound, NotHolder,
            PrivateUnavailable, BODY[0], BODY[1], BODY[2]],
    },
    get("/readyz", "getReadiness", "Whether a write to this node can be committed", &[], json("Health", "The node is ready."),
        &[NodeNotReady]),
    get("/receipts", "getReceipts", "The receipts of transactions", &[IdsRequired, After],
        json("Receipts", "The receipts in the order of the request."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]),
    Operation {
        method: "post", path: "/receipts", id: "postReceipts", summary: "The receipts of many transactions", parameters: &[],
        body: Some(ID_LIST), answer: json("Receipts", "The receipts in the order of the request."),
        errors: &[ReceiptWrongContentType, ReceiptBodyInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge,
            ReceiptNotFound, BODY[0], BODY[1], BODY[2], HistoryNotKept],
    },
    get("/receipts/{id}/proof", "getReceiptProof", "A proof that a transaction has this receipt", &[PathId, FromEpoch],
        json("InclusionAnswer", "The proof."), &[InvalidResourceId, ReceiptNotFound, CertificateNotFound, EpochInvalid,
            HistoryNotKept]),
    get("/runs/{height}", "getRun", "Final blocks with their receipts and proof, for replicas",
        &[PathHeight("The height of the run's first block, at least 1."), WaitForBlock],
        text("application/octet-stream", "A run of 1 to 64 blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, Busy, RunTooLarge, HistoryNotKept]),
    Operation {
        method: "post", path: "/simulate", id: "postSimulation", summary: "Executes an unsigned transaction, without any effect",
        parameters: &[After],
        body: Some(Body { media: "application/json", schema: "Draft", description: "The transaction." }),
        answer: json("SimulationAnswer", "What the transaction would do, or why it would be rejected."),
        errors: &[SimulationInvalid, NotSimulated, SimulationsBusy, InvalidResourceId, BatchNotFound, BODY[0], BODY[1], BODY[2]],
    },
    get("/snapshot", "getSnapshot", "A recent snapshot of the state; starts to build one if there is none",
        &[Text("min_height", "The lowest height that the snapshot's block may have.")],
        json("SnapshotAnswer", "The block, its finalization, and the list of state chunks."),
        &[HeightInvalid, SnapshotNotServed, SnapshotNotReady, Busy]),
    get("/snapshot/{height}/{path}", "getStateChunk", "A chunk of a snapshot's state",
        &[PathHeight("The height of the snapshot's block."), PathChunk],
        text("application/octet-stream", "Addresses and values, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, ChunkPathInvalid, SnapshotNotServed, SnapshotGone, Busy]),
    get("/speed", "getSpeed", "Throughput and latency in the last 10 minutes, as this node observed them", &[],
        json("Speed", "The complete intervals since the node started, oldest first: the transactions committed, and \
                       the time from a block's proposal to its finality (null if the node saw none)."), &[]),
    get("/state", "getState", "State values under an address prefix, sorted by address",
        &[Head, Prefix, Text("from", "The address to list from. Unlike `start`, it may be an address with no value."),
            Start, Limit, Reverse("default"), After],
        json("StateList", "A page of values."),
        &[CountInvalid, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotKept,
            BatchNotFound, HistoryNotKept]),
    get("/state/{address}", "getValue", "The value at an address", &[PathAddress, Head, Proof, FromEpoch, After],
        json("ValueAnswer", "The value in base64, or the proof if requested."),
        &[InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotFound, StateNotKept, CertificateNotFound,
            EpochInvalid, BatchNotFound, HistoryNotKept]),
    get("/state/{address}/history", "getHistory", "The values that an address has had, newest first",
        &[PathAddress, Head, Start, OwnLimit("The maximum number of revisions on a page. The default is 20, the maximum 100."), After],
        json("RevisionList", "One revision for each block that wrote to the address, going back as far as the height \
                              `oldest_state`, or `paging.base` if that is higher. For a deletion, `value` is null."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BatchNotFound,
            HistoryNotKept]),
    get("/status", "getStatus", "The status of the node", &[], json("Status", "The status."), &[]),
    Operation {
        method: "get", path: "/subscriptions", id: "getSubscriptions",
        summary: "State deltas over a WebSocket: subscribe, unsubscribe, get_block_deltas", parameters: &[], body: None,
        answer: SuccessResponse { status: 101, media: "", schema: "", description: "The connection becomes a WebSocket." },
        errors: &[WebSocketExpected, OriginNotAllowed, TooManyStreams],
    },
    get("/topology", "getTopology", "Clusters and their validators", &[],
        json("TopologyAnswer", "The clusters as a tree."), &[]),
    get("/transactions", "getTransactions", "Committed transactions, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), Signer, Family, After],
        json("TransactionList", "A page of transactions."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, BatchNotFound,
            SignerInvalid, HistoryNotKept]),
    get("/transactions/{id}", "getTransaction", "A committed transaction", &[PathId, After],
        json("TransactionAnswer", "The transaction."), &[InvalidResourceId, TransactionNotFound, BatchNotFound,
            HistoryNotKept]),
    get("/transactions/{id}/proof", "getTransactionProof", "A proof that a transaction is in a block",
        &[PathId, FromEpoch],
        json("InclusionAnswer", "The proof."), &[InvalidResourceId, TransactionNotFound, CertificateNotFound, EpochInvalid,
            HistoryNotKept]),
    get("/tx_families", "getFamilies", "The transaction families that the node executes, and the contracts", &[After],
        json("Families", "The built-in families, then the contracts by name."), &[InvalidResourceId, BatchNotFound]),
    get("/views", "getViews", "The timeline of the newest views, as this node observed it",
        &[OwnLimit("The maximum number of views. The default is 32. The node keeps the newest 256 in memory.")],
        json("Views", "The views, newest first. Times are relative to the arrival of the proposal (or else the first \
                       vote). `votes` has each validator's NOTARIZE, FINALIZE and NULLIFY times (null if absent)."),
        &[CountInvalid]),
    get("/votes", "getVotes", "The votes that made a block final", &[Height], json("Votes", "The votes."),
        &[HeightInvalid, CertificateNotFound, HistoryNotKept]),
];
