//! The table of routes. The router, the OpenAPI description, the login and the audit log all follow it.

use std::sync::LazyLock;

use axum::Extension;
use axum::extract::{MatchedPath, Request};
use axum::handler::Handler as _;
use axum::http::{Method, Uri};

use crate::http::error::ErrorKind::{self, *};
use crate::http::private::asks_for_private;
use crate::http::query::Query;
use crate::route::Parameter::*;
use crate::route::{
    ASK, Body, LOCAL, PAGE, PROBE, Parameter, READ, Route, SCRAPE, STREAM, SUBMIT, SuccessResponse, Terms,
    Verb, WRITE, accepted, json, route, text,
};
use crate::routes::{
    batches, blocks, certificates, containers, dag, dec, docs, events, families, find, health, history,
    legacy, live, metrics, names, network, pages, private, proofs, receipts, rejections, revisions, runs,
    simulation, snapshots, speed, sql, state, status, statuses, subscriptions, transactions, views,
};

/// For look-up. Each router makes its own [`routes`], because a handler may have state.
static ROUTES: LazyLock<Vec<Route>> = LazyLock::new(routes);

/// The terms of a request. Without a route, a GET counts as a read and all else as a write.
pub(crate) fn terms_of(request: &Request) -> Terms {
    let path = request.extensions().get().map_or(request.uri().path(), MatchedPath::as_str);
    let legacy = path.strip_prefix("/legacy");
    let listed = |method| {
        let is_meant = |route: &&Route| route.terms.method == method && route.path == legacy.unwrap_or(path);
        ROUTES.iter().find(is_meant).map(|route| route.terms)
    };
    let read = listed(Verb::Get).unwrap_or(LOCAL);
    let unlisted = Terms { audit: read.audit, ..WRITE };
    match *request.method() {
        Method::GET | Method::HEAD if legacy.is_some() => Terms { role: read.role.or(READ.role), ..read },
        Method::GET | Method::HEAD => read,
        Method::POST => listed(Verb::Post).unwrap_or(unlisted),
        _ => unlisted,
    }
}

/// Whether a request may carry or ask for private values. In a route's path, `{name}` stands for any text here.
pub(crate) fn is_private(uri: &Uri) -> bool {
    let path = uri.path();
    let covers = |route: &Route| match route.path.split_once('{').zip(route.path.rsplit_once('}')) {
        Some(((start, _), (_, end))) => path.starts_with(start) && path.ends_with(end),
        None => path == route.path,
    };
    let takes_flag = || ROUTES.iter().any(|route| route.parameters.contains(&Private) && covers(route));
    path.starts_with("/private/")
        || (uri.query().is_some() && takes_flag() && asks_for_private(&Query::of(uri)))
}

const ID_LIST: Body = Body { media: "application/json", schema: "Ids", description: "From 1 to 1,000 ids." };
const BATCH_LIST: Body = Body {
    media: "application/octet-stream",
    schema: "",
    description: "A protobuf BatchList. Either all of its batches are admitted or none.",
};
const PRIVATE_BATCH_LIST: Body = Body {
    description: "A protobuf BatchList, with one body in field 15 for each private row.",
    ..BATCH_LIST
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
const NAMED_ROWS: Body = Body {
    media: "application/json",
    schema: "NamedRows",
    description: "A container, and the addresses of some rows.",
};
const OF_NAMED_ROWS: &[ErrorKind] =
    &[NotHolder, PrivateUnavailable, PrivateInvalid, ContainerNotFound, ContainerNameInvalid];

const PAST_ROWS: Parameter = NewestHead(
    "For SQL on the past, use ledger.rows_at in the mirror. `dgt container rows --at` lists the rows of any block.",
);
const PAST_RECORDS: Parameter = NewestHead("/state has the records of any block.");
const PAST_COMMITTEES: Parameter = NewestHead("/network has the committees of all epochs.");
const PAST_PRIVATE: Parameter = NewestHead("A node keeps only the current private values.");

/// All routes, sorted by path. Excluded from rustfmt to keep the table compact.
#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> { vec![
    route(READ, "/batch_statuses", statuses::by_query, "getBatchStatuses", "The statuses of batches",
        &[IdsRequired, Wait, Receipts], json("BatchStatuses", "The statuses in the order of the request."),
        &[StatusIdQueryInvalid, InvalidResourceId, TooManyIds]).of_sawtooth(),
    route(ASK, "/batch_statuses", statuses::by_body, "postBatchStatuses", "The statuses of many batches",
        &[Wait, Receipts],
        json("BatchStatuses", "The statuses in the order of the request."),
        &[StatusWrongContentType, StatusBodyInvalid, InvalidResourceId, TooManyIds]).body(ID_LIST).of_sawtooth(),
    route(READ, "/batches", batches::list, "getBatches", "Committed batches, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), After], json("BatchList", "A page of batches."), LIST)
        .of_sawtooth(),
    route(SUBMIT, "/batches", batches::submit, "postBatches", "Submits batches", &[Verdict, Receipts],
        accepted("The batches were admitted. The link points to their statuses."),
        &[SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted, BadProtobufSubmitted, SubmissionWrongContentType,
            ValidatorNotReady, NodeNotReady, TooManyBatches]).body(BATCH_LIST).of_sawtooth(),
    route(READ, "/batches/{id}", batches::fetch, "getBatch", "A committed batch", &[PathId, After],
        json("BatchAnswer", "The batch."), &[InvalidResourceId, BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, "/blocks", blocks::list, "getBlocks", "Blocks, newest first",
        &[Head, Ids, Start, Limit, Reverse("block_num"), After], json("BlockList", "A page of blocks."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge,
            BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, "/blocks/{id}", blocks::fetch, "getBlock", "A block", &[PathBlock],
        json("BlockAnswer", "The block with its batches."), &[InvalidResourceId, BlockNotFound, HistoryNotKept])
        .of_sawtooth(),
    route(READ, "/blocks/{id}/certificate", certificates::of_block, "getCertificate",
        "The certificate that makes a block final", &[PathBlock, FromEpoch],
        json("CertificateAnswer", "The certificate as JSON and in its canonical encoding."),
        &[InvalidResourceId, BlockNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(READ, "/blocks/{id}/rejections", rejections::of_block, "getRejections", "The batches that a block rejected",
        &[PathBlock],
        json("Rejections", "The block's rejected batches, in order. ledger/FORMAT.md lists the reason codes."),
        &[InvalidResourceId, BlockNotFound, HistoryNotKept]),
    route(READ, "/containers", containers::list, "getContainers", "The containers, sorted by address",
        &[Head, Start, Limit, After],
        json("ContainerList", "A page of definitions. It may be short or empty and still have `paging.next`."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, HistoryNotKept]),
    route(READ, "/containers/{name}", containers::fetch, "getContainer", "The definition of a container",
        &[PathName, Head, After],
        json("ContainerAnswer", "The definition. `id` identifies the transaction that created the container."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, ContainerNotFound, ContainerNameInvalid,
            HistoryNotKept]),
    route(READ, "/containers/{name}/history", containers::history::list, "getRowHistory",
        "The changes to a row, newest first",
        &[PathName, RowKey, Head, Start,
            OwnLimit("The maximum number of changes on a page. The default is 20, the maximum 100."),
            Reverse("block_num"), After],
        json("RowChangeList", "One change for each transaction that wrote or deleted the row, going back as far as \
                               the height `oldest_state`, or `paging.base` if that is higher."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            ContainerNotFound, ContainerNameInvalid, RowKeyInvalid, HistoryNotKept]),
    route(READ, "/containers/{name}/rows", containers::rows, "getRows", "The rows of a container, in key order",
        &[PathName,
            Text("key", "Return only the row with this key. Give a composite key as a JSON array, any other as text. \
                         Required for a proof."),
            Text("from", "The lowest value of the key's first column, inclusive."),
            Text("to", "The highest value of the key's first column, inclusive."),
            Head, Start, Resumable, Limit, Reverse("default"), Private, Complete, Proof, FromEpoch, After],
        json("RowsAnswer", "A page of rows, or the proof if requested. The rows are in key order. The work of a \
                            request is limited, so a page may be short or empty and still have `paging.next`."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            CertificateNotFound, EpochInvalid, ContainerNotFound, ContainerNameInvalid, RowKeyInvalid, HistoryNotKept,
            NotHolder, PrivateUnavailable, PrivateInvalid, ResultIncomplete, RowsUnsorted]),
    route(READ, "/dag", dag::list, "getDag", "Blocks as the vertices of a graph, newest first",
        &[Head, Start, Limit, Reverse("block_num")], json("VertexList", "A page of vertices."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept]),
    route(READ, "/dag/{id}", dag::fetch, "getVertex", "A block as a vertex", &[PathBlock, Head],
        json("VertexAnswer", "The vertex."), &[InvalidResourceId, HeadNotFound, BlockNotFound, HistoryNotKept]),
    route(READ, "/dec", dec::coin, "getCoin", "The coin with its supply and pools", &[Head, After],
        json("CoinAnswer", "The coin."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, CoinNotFound, HistoryNotKept]),
    route(READ, "/dec/accounts", dec::accounts, "getAccounts", "The coin's accounts, sorted by address",
        &[Head, Start, Resumable, Limit, Reverse("default"), After,
            Text("owner", "List only the accounts that have this account among their owners, always in ascending order.")],
        json("AccountList", "A page of accounts. A search may return a short or empty page that has a next one."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, HistoryNotKept]),
    route(READ, "/dec/accounts/{account}", dec::account, "getAccount", "An account with its owners, holds and tokens",
        &[PathAccount, Head, After],
        json("AccountAnswer", "The account. `truncated` means that only 1,000 of its holds or tokens are shown."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, AccountNotFound,
            HistoryNotKept]),
    route(READ, "/dec/accounts/{account}/history", dec::history::list, "getAccountHistory",
        "An account's balance changes, newest first",
        &[PathAccount, Text("token", "List the changes to the holding of this token instead. They begin with protocol 6."),
            Head, Start, Limit, After],
        json("BalanceChangeList", "A page of changes. `with` is the other account, or the name of a pool."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, AccountNotFound, HistoryNotKept, TokenIdInvalid, TokenNotFound, TokenHistoryUnsupported]),
    route(READ, "/dec/accounts/{account}/statement", dec::statement::page, "getStatement",
        "An account's statement for a period, newest line first",
        &[PathAccount, FirstBlock("The period's first day, instant or block. Defaults to the chain's beginning."),
            LastBlock, Text("token", "The statement of this token, instead of the coins."), Head, Start, Limit, After],
        json("StatementPage", "A page of the statement. It may be empty and still have `paging.next`."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, CoinNotFound, HistoryNotKept, TokenIdInvalid, TokenNotFound,
            TokenHistoryUnsupported, PeriodInvalid]),
    route(READ, "/dec/accounts/{account}/transfer", dec::transfer::fetch, "getTransfer",
        "What has become of an account's transfer id", &[PathAccount, TransferId, Head, After],
        json("TransferAnswer", "The id at the time of the block. All ids of an account that does not exist are free."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept,
            TransferIdInvalid]),
    route(READ, "/dec/aliases", dec::aliases, "getAliases", "The aliases of accounts, oldest first",
        &[Text("account", "The accounts, separated by commas."), Head, After],
        json("Aliases", "At most 200 aliases in use, found among the ledger's first 10,000. `id` is the hash of the \
                         name. `name` is null unless the nonce that made the alias ends with `:alias=NAME`, and \
                         its block is above the node's base."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept]),
    route(READ, "/dec/offers", dec::tokens::offers, "getOffers", "The open offers of tokens, those that end first on top",
        &[Text("account", "List only the offers from and to this account."), Head, Start, Limit, After],
        json("OfferList", "A page of the offers that are open at the time of the block."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, "/dec/pending", dec::pending::list, "getPendingOrders", "The accounts' orders that await approval",
        &[Text("account", "List only this account's orders. Without it, all accounts are searched."),
            Text("owner", "List only the orders of accounts that have this account among their owners."),
            Head, Start, Limit, After],
        json("PendingOrderList", "A page of orders. A search may return a short or empty page that has a next one."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, "/dec/tokens", dec::tokens::list, "getTokens", "The tokens, sorted by address",
        &[Head, Start, Resumable, Limit, Reverse("default"), After], json("TokenList", "A page of tokens."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            HistoryNotKept]),
    route(READ, "/dec/tokens/{token}", dec::tokens::fetch, "getToken", "A token with its issuer and supply",
        &[PathToken, Head, After], json("TokenAnswer", "The token."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, HistoryNotKept, TokenIdInvalid, TokenNotFound]),
    route(READ, "/dec/tokens/{token}/holders", dec::tokens::holders, "getTokenHolders",
        "The accounts that have some of a token", &[PathToken, Head, Start, Limit, After],
        json("TokenHolderList", "A page of holders. It may be short or empty and still have a next one."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, HistoryNotKept,
            TokenIdInvalid, TokenNotFound]),
    route(PAGE, "/docs", pages::docs, "getDocs", "The API reference as a web page", &[],
        text("text/html", "A self-contained web page."), &[]),
    route(STREAM, "/events", events::stream, "getEvents", "A live stream of the events of receipts, or of state deltas",
        &[Text("select", "Send the events of these types, separated by commas. A final `*` stands for any text. For \
                          filters, give a JSON array of objects with `event_type` and `filters`."),
            Text("position", "With `select`: continue after this position, unless there is a `Last-Event-ID`."),
            FirstBlock("With `select`: begin with this block, day or instant, unless there is a position."),
            Prefixes, LastEventId],
        text("text/event-stream",
            "With `select`, `events` has a block's events, and its id is the position. Otherwise each block has a \
             `block-commit` and a `state-delta`, whose id is the height."),
        &[InvalidStateAddress, TooManyIds, HeightInvalid, TooManyStreams, HistoryNotKept, SubscriptionInvalid,
            PositionUndone, PositionForeign]),
    route(READ, "/find", find::by_prefix, "getMatches", "Finds blocks, batches and transactions by id prefix",
        &[IdPrefix], json("Matches", "At most 10 matches. The search includes pending and rejected batches."),
        &[IdPrefixInvalid]),
    route(READ, "/gates", network::gates, "getGates", "The delegates of the clusters", &[PAST_COMMITTEES],
        json("Gates", "The delegates."), &[]),
    route(READ, "/graph", dag::graph, "getGraph", "A page of the chain as Graphviz text",
        &[Head, Start, Limit, Reverse("block_num")], text("text/vnd.graphviz", "Graphviz text."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept]),
    route(PROBE, "/healthz", health::alive, "getHealth", "Whether the process responds", &[],
        json("Health", "The process responds."), &[]),
    route(LOCAL, "/ids/{height}", snapshots::id_chunk, "getIdChunk", "A chunk of the id log, for a snapshot",
        &[PathHeight("The height of the chunk's last block.")],
        text("application/octet-stream", "The lists of consecutive blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, SnapshotNotServed, Busy]),
    route(READ, "/legacy/gates", legacy::gates, "getLegacyGates", "The delegates and this node, for DGT's `dec` client",
        &[PAST_COMMITTEES],
        json("LegacyGates", "The nodes, keyed by name. Sawtooth's routes are also served under /legacy."), &[]),
    route(STREAM, "/live", live::stream.layer(Extension(live::LiveChannel::default())), "getLive",
        "The status, the newest blocks and the newest view as they change", &[],
        SuccessResponse {
            status: 200, media: "text/event-stream", schema: "LiveEvent",
            description: "Three kinds of events: `status` (every 1 to 5 s), `blocks` (the newest 10 blocks, at \
                          most four times a second) and `view` (at most once a second). A slow client misses events.",
        }, &[TooManyStreams]),
    route(SCRAPE, "/metrics", metrics::scrape, "getMetrics", "Metrics for Prometheus", &[],
        text("application/openmetrics-text", "OpenMetrics text."), &[]),
    route(READ, "/names", names::list, "getNames", "The members, users, roles and contracts behind keys",
        &[Keys, PAST_RECORDS, After],
        json("KeyNames", "Those of the keys that have a name, in the order of the request."),
        &[KeysInvalid, TooManyIds, InvalidResourceId, BatchNotFound]),
    route(READ, "/network", history::network, "getNetwork",
        "The network file, later committees' proofs, and validator addresses", &[FromEpoch],
        json("HistoryAnswer", "Bootstrap data for light clients and new nodes."), &[EpochInvalid, CertificateNotFound]),
    route(READ, "/openapi.json", || docs::openapi(&ROUTES), "getOpenApi", "This description", &[],
        json("Any", "An OpenAPI document."), &[]),
    route(READ, "/outcomes", receipts::outcomes, "getOutcomes", "The blocks, times and events of transactions",
        &[IdsRequired, After],
        json("Outcomes", "The outcomes in the order of the request. The events are those of the receipts."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]),
    route(LOCAL, "/peers", status::peers, "getPeers", "The endpoints of the connected peers", &[],
        json("Peers", "The endpoints."), &[]).of_sawtooth(),
    route(WRITE, "/private/batches", private::submit, "postPrivateBatches", "Submits batches with their private values",
        &[Verdict, Receipts], accepted("The bodies are durable on this node, and the batches were admitted."),
        &[NotHolder, PrivateUnavailable, PrivateInvalid, SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted,
            BadProtobufSubmitted, SubmissionWrongContentType, ValidatorNotReady, TooManyBatches]).body(PRIVATE_BATCH_LIST),
    route(ASK, "/private/bodies", private::bodies, "postBodies", "The private values of rows", &[PAST_PRIVATE],
        json("Bodies", "A body or null for each row. A large answer ends early: ask again for the rest."),
        OF_NAMED_ROWS).body(NAMED_ROWS),
    route(ASK, "/private/reports", private::reports, "postReports", "What the holders of a container have",
        &[Dropped, PAST_PRIVATE],
        json("HolderReports", "A report for each node of each holder."), OF_NAMED_ROWS).body(NAMED_ROWS),
    route(ASK, "/query", sql::select, "postQuery", "Runs a SELECT on containers",
        &[Private, Complete, PAST_ROWS, After],
        json("ResultSet", "The result. With `Accept: text/csv` it is CSV."),
        &[SqlInvalid, SqlAborted, SqlUnavailable, SqlDisabled, InvalidResourceId, BatchNotFound, NotHolder,
            PrivateUnavailable, ResultIncomplete])
        .body(Body { media: "application/json", schema: "Sql", description: "The query. Plain SQL is accepted, too." }),
    route(PROBE, "/readyz", health::ready, "getReadiness", "Whether a write to this node can be committed", &[],
        json("Health", "The node is ready."), &[NodeNotReady]),
    route(READ, "/receipts", receipts::by_query, "getReceipts", "The receipts of transactions", &[IdsRequired, After],
        json("Receipts", "The receipts in the order of the request."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]).of_sawtooth(),
    route(ASK, "/receipts", receipts::by_body, "postReceipts", "The receipts of many transactions", &[],
        json("Receipts", "The receipts in the order of the request."),
        &[ReceiptWrongContentType, ReceiptBodyInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound,
            HistoryNotKept]).body(ID_LIST).of_sawtooth(),
    route(READ, "/receipts/{id}/proof", proofs::of_receipt, "getReceiptProof",
        "A proof that a transaction has this receipt", &[PathId, FromEpoch], json("InclusionAnswer", "The proof."),
        &[InvalidResourceId, ReceiptNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(LOCAL, "/runs/{height}", runs::fetch, "getRun", "Final blocks with their receipts and proof, for replicas",
        &[PathHeight("The height of the run's first block, at least 1."), WaitForBlock],
        text("application/octet-stream", "A run of 1 to 64 blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, Busy, RunTooLarge, HistoryNotKept]),
    route(ASK, "/simulate", simulation::simulate, "postSimulation",
        "Executes an unsigned transaction, without any effect",
        &[After, PAST_RECORDS,
            Text("as", "For whom the signer acts: a member's id and its role as `ID.ROLE`, or a later admin key.")],
        json("SimulationAnswer", "What the transaction would do, or why it would be rejected."),
        &[SignerInvalid, SimulationInvalid, NotSimulated, SimulationsBusy, InvalidResourceId, BatchNotFound])
        .body(Body { media: "application/json", schema: "Draft", description: "The transaction." }),
    route(LOCAL, "/snapshot", snapshots::manifest, "getSnapshot",
        "A recent snapshot of the state; starts to build one if there is none",
        &[Text("min_height", "The lowest height that the snapshot's block may have.")],
        json("SnapshotAnswer", "The block, its finalization, and the list of state chunks."),
        &[HeightInvalid, SnapshotNotServed, SnapshotNotReady, Busy]),
    route(LOCAL, "/snapshot/{height}/{path}", snapshots::state_chunk, "getStateChunk", "A chunk of a snapshot's state",
        &[PathHeight("The height of the snapshot's block."), PathChunk],
        text("application/octet-stream", "Addresses and values, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, ChunkPathInvalid, SnapshotNotServed, SnapshotGone, Busy]),
    route(LOCAL, "/speed", speed::recent, "getSpeed",
        "Throughput and latency in the last 10 minutes, as this node observed them", &[],
        json("Speed", "The complete intervals since the node started, oldest first: the transactions committed, and \
                       the time from a block's proposal to its finality (null if the node saw none)."), &[]),
    route(READ, "/state", state::list, "getState", "State values under an address prefix, sorted by address",
        &[Head, Prefix, Text("from", "The address to list from. Unlike `start`, it may be an address with no value."),
            Start, Resumable, Limit, Reverse("default"), After], json("StateList", "A page of values."),
        &[CountInvalid, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotKept,
            BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, "/state/{address}", state::fetch, "getValue", "The value at an address",
        &[PathAddress, Head, Proof, FromEpoch, After],
        json("ValueAnswer", "The value in base64, or the proof if requested."),
        &[InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotFound, StateNotKept, CertificateNotFound,
            EpochInvalid, BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, "/state/{address}/history", revisions::list, "getHistory",
        "The values that an address has had, newest first",
        &[PathAddress, Head, Start,
            OwnLimit("The maximum number of revisions on a page. The default is 20, the maximum 100."), After],
        json("RevisionList", "One revision for each block that wrote to the address, going back as far as the height \
                              `oldest_state`, or `paging.base` if that is higher. For a deletion, `value` is null."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BatchNotFound,
            HistoryNotKept]),
    route(LOCAL, "/status", status::status, "getStatus", "The status of the node",
        &[Text("quorum_time", "If `true`, wait up to 8 s for the validators' clocks, and add `quorum_time_ms`.")],
        json("Status", "The status."), &[FreshUnconfirmed]).of_sawtooth(),
    route(STREAM, "/subscriptions", subscriptions::upgrade, "getSubscriptions",
        "State deltas or events over a WebSocket: subscribe, subscribe_events, unsubscribe, get_block_deltas", &[],
        SuccessResponse { status: 101, media: "", schema: "", description: "The connection becomes a WebSocket." },
        &[WebSocketExpected, OriginNotAllowed, TooManyStreams]).of_sawtooth(),
    route(READ, "/topology", network::topology, "getTopology", "Clusters and their validators", &[PAST_COMMITTEES],
        json("TopologyAnswer", "The clusters as a tree."), &[]),
    route(READ, "/transactions", transactions::list, "getTransactions", "Committed transactions, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), Signer, Family, After],
        json("TransactionList", "A page of transactions."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, BatchNotFound,
            SignerInvalid, HistoryNotKept]).of_sawtooth(),
    route(READ, "/transactions/{id}", transactions::fetch, "getTransaction", "A committed transaction",
        &[PathId, After], json("TransactionAnswer", "The transaction."),
        &[InvalidResourceId, TransactionNotFound, BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, "/transactions/{id}/proof", proofs::of_transaction, "getTransactionProof",
        "A proof that a transaction is in a block", &[PathId, FromEpoch], json("InclusionAnswer", "The proof."),
        &[InvalidResourceId, TransactionNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(READ, "/tx_families", families::list, "getFamilies",
        "The transaction families that the node executes, and the contracts", &[PAST_RECORDS, After],
        json("Families", "The built-in families, then the contracts by name."), &[InvalidResourceId, BatchNotFound]),
    route(LOCAL, "/views", views::list, "getViews", "The timeline of the newest views, as this node observed it",
        &[OwnLimit("The maximum number of views. The default is 32. The node keeps the newest 256 in memory.")],
        json("Views", "The views, newest first. Times are relative to the arrival of the proposal (or else the first \
                       vote). `votes` has each validator's NOTARIZE, FINALIZE and NULLIFY times (null if absent)."),
        &[CountInvalid]),
    route(READ, "/votes", certificates::by_height, "getVotes", "The votes that made a block final", &[Height],
        json("Votes", "The votes."), &[HeightInvalid, CertificateNotFound, HistoryNotKept]),
]}
