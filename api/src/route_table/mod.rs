//! The table of routes. The router, the OpenAPI description, the login and the audit log all follow it.

use std::sync::LazyLock;

use axum::Extension;
use axum::extract::{MatchedPath, Request};
use axum::handler::Handler as _;
use axum::http::{Method, Uri};

use crate::grants::ContainerNames;
use crate::handlers::{
    batches, blocks, certificates, containers, dag, dec, docs, events, families, find, health, history,
    idempotency, legacy, live, metrics, names, network, pages, private, proofs, receipts, rejections,
    revisions, runs, signer, simulation, snapshots, speed, sql, state, status, statuses, subscriptions,
    transactions, usage, views,
};
use crate::http::audit::AuditCategory;
use crate::http::error::ErrorKind::{self, *};
use crate::http::private::asks_for_private;
use crate::http::query::Query;
use crate::route_types::LimitRule::*;
use crate::route_types::Parameter::*;
use crate::route_types::{
    ASK, Body, LOCAL, OutsideLimit, PAGE, PROBE, Parameter, READ, Route, SCRAPE, STREAM, SUBMIT,
    SuccessResponse, Terms, Topic, Verb, WRITE, accepted, json, route, text,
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

/// How a request to the REST interface is audited.
pub fn audit_category(request: &Request) -> Option<AuditCategory> {
    if is_private(request.uri()) { Some(AuditCategory::Private) } else { terms_of(request).audit }
}

/// Fails unless a token with this limit may make the request. The copies of routes under `/legacy` are closed.
pub(crate) fn check_limit(request: &Request, limit: &ContainerNames) -> Result<(), OutsideLimit> {
    check_limit_in(&ROUTES, request, limit)
}

fn check_limit_in(routes: &[Route], request: &Request, limit: &ContainerNames) -> Result<(), OutsideLimit> {
    let pattern = request.extensions().get().map(MatchedPath::as_str).ok_or(OutsideLimit::Route)?;
    let method = match *request.method() {
        Method::GET | Method::HEAD => Verb::Get,
        Method::POST => Verb::Post,
        _ => return Err(OutsideLimit::Route),
    };
    let route = routes.iter().find(|route| route.terms.method == method && route.path == pattern);
    let limited = route.and_then(|route| route.limited).ok_or(OutsideLimit::Route)?;
    limited.check(limit, (pattern, request.uri().path()), &Query::of(request.uri()))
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
    description: "A protobuf BatchList. The node accepts either all of the batches or none.",
};
const PRIVATE_BATCH_LIST: Body = Body {
    description: "A protobuf BatchList. Field 15 contains one body, the salt and the private values, for each private \
                  row.",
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

const FIRST_OF_PAGES: Parameter =
    FirstBlock("Without a position, begin with this block, day or instant. The default is the next block.");
const ITEMS_OF_PAGE: Parameter =
    OwnLimit("The maximum number of items. The default and the maximum are 1,000.");

const PAST_ROWS: Parameter = NewestHead(
    "For SQL on the past, use ledger.rows_at in the mirror. `dgt container rows --at` lists the rows of any block.",
);
const PAST_RECORDS: Parameter = NewestHead("/state has the records of any block.");
const PAST_COMMITTEES: Parameter = NewestHead("/network has the committees of all epochs.");
const PAST_PRIVATE: Parameter = NewestHead("A node keeps only the current private values.");

/// All routes, sorted by path. Excluded from rustfmt to keep the table compact.
#[rustfmt::skip]
pub(crate) fn routes() -> Vec<Route> { vec![
    route(READ, Topic::Transactions, "/batch_statuses", statuses::by_query, "getBatchStatuses",
        "Get the statuses of batches, or wait for them",
        &[IdsRequired, Wait, Receipts], json("BatchStatuses", "The statuses in the order of the request."),
        &[StatusIdQueryInvalid, InvalidResourceId, TooManyIds]).of_sawtooth(),
    route(ASK, Topic::Transactions, "/batch_statuses", statuses::by_body, "postBatchStatuses",
        "Get the statuses of more batches than fit into a URL", &[Wait, Receipts],
        json("BatchStatuses", "The statuses in the order of the request."),
        &[StatusWrongContentType, StatusBodyInvalid, InvalidResourceId, TooManyIds]).body(ID_LIST).of_sawtooth(),
    route(READ, Topic::Transactions, "/batches", batches::list, "getBatches",
        "List committed batches, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), After], json("BatchList", "A page of batches."), LIST)
        .of_sawtooth(),
    route(SUBMIT, Topic::Transactions, "/batches", batches::submit, "postBatches", "Submit signed batches",
        &[Verdict, Receipts],
        accepted("The node has accepted the batches, but a block may still reject them. `link` is the URL of their \
                  statuses."),
        &[SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted, BadProtobufSubmitted, SubmissionWrongContentType,
            ValidatorNotReady, NodeNotReady, TooManyBatches]).body(BATCH_LIST).of_sawtooth(),
    route(READ, Topic::Transactions, "/batches/{id}", batches::fetch, "getBatch", "Get a committed batch",
        &[PathId, After],
        json("BatchAnswer", "The batch."), &[InvalidResourceId, BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, Topic::Blocks, "/blocks", blocks::list, "getBlocks", "List blocks, newest first",
        &[Head, Ids, Start, Limit, Reverse("block_num"), After], json("BlockList", "A page of blocks."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge,
            BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, Topic::Blocks, "/blocks/{id}", blocks::fetch, "getBlock", "Get a block", &[PathBlock],
        json("BlockAnswer", "The block with its batches."), &[InvalidResourceId, BlockNotFound, HistoryNotKept])
        .of_sawtooth(),
    route(READ, Topic::Proofs, "/blocks/{id}/certificate", certificates::of_block, "getCertificate",
        "Get the certificate that makes a block final", &[PathBlock, FromEpoch],
        json("CertificateAnswer", "The certificate as JSON and in its canonical encoding."),
        &[InvalidResourceId, BlockNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(READ, Topic::Blocks, "/blocks/{id}/rejections", rejections::of_block, "getRejections",
        "List the batches that a block rejected", &[PathBlock],
        json("Rejections", "The block's rejected batches, in order. ledger/FORMAT.md lists the reason codes."),
        &[InvalidResourceId, BlockNotFound, HistoryNotKept]),
    route(LOCAL, Topic::Containers, "/column_type", containers::column_type::fetch, "getColumnType",
        "Get the column type that a type of SQL stands for",
        &[Text("sql_type", "A type as `dgt container create` takes it, such as `VARCHAR(40)` or `JSON`.")],
        json("ColumnTypeAnswer", "The type as the ledger takes it, such as `STRING`."), &[SqlInvalid]),
    route(READ, Topic::Containers, "/containers", containers::list, "getContainers",
        "List containers, sorted by address", &[Head, Start, Limit, WithUsage, After],
        json("ContainerList", "A page of definitions. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, HistoryNotKept,
            Busy])
        .for_limited(Narrowed("The list contains only the token's containers."), &["head", "start", "limit", "usage"]),
    route(READ, Topic::Containers, "/containers/{name}", containers::fetch, "getContainer",
        "Get the definition of a container", &[PathName, Head, After],
        json("ContainerAnswer", "The definition. `id` identifies the transaction that created the container."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, ContainerNotFound, ContainerNameInvalid,
            HistoryNotKept])
        .for_limited(NamedContainer, &["head"]),
    route(READ, Topic::Containers, "/containers/{name}/changes", containers::changes::follow, "getChanges",
        "Follow the changes of a container, oldest first",
        &[PathName, Bookmark, FIRST_OF_PAGES, WaitForItems, ITEMS_OF_PAGE, Private, Complete, After, LastBookmark],
        json("ChangePage", "The next changes, and the position after them. To get a stream of such pages as \
                            server-sent events, send `Accept: text/event-stream`."),
        &[CountInvalid, InvalidResourceId, BatchNotFound, StateNotKept, ContainerNotFound, ContainerNameInvalid,
            TooManyStreams, SubscriptionInvalid, Busy, NotHolder, PrivateUnavailable, PrivateInvalid, ResultIncomplete])
        .for_limited(NamedContainer, &["position", "from", "wait", "limit", "private", "complete"]),
    route(READ, Topic::Containers, "/containers/{name}/history", containers::history::list, "getRowHistory",
        "List the changes to a row, newest first", &[PathName, RowKey, Head, Start,
            OwnLimit("The maximum number of changes on a page. The default is 20, the maximum 100."),
            Reverse("block_num"), After],
        json("RowChangeList", "One change for each transaction that wrote or deleted the row. The list goes back to \
                               the height `oldest_state` or `paging.base`, whichever is higher."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            ContainerNotFound, ContainerNameInvalid, RowKeyInvalid, HistoryNotKept])
        .for_limited(NamedContainer, &["key", "head", "start", "limit", "reverse"]),
    route(READ, Topic::Containers, "/containers/{name}/rows", containers::rows, "getRows",
        "Read the rows of a container, in key order", &[PathName,
            Text("key", "Return only the row with this key. Give a composite key as a JSON array, any other as text. \
                         Required for a proof."),
            Text("from", "The lowest value of the key's first column, inclusive."),
            Text("to", "The highest value of the key's first column, inclusive."),
            Head, Start, Resumable, Limit, Reverse("default"), AsObjects, Private, Complete, Proof, FromEpoch, After],
        json("RowsAnswer", "A page of rows in key order, or the proof if requested. The node limits the work for each \
                            request, so follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            CertificateNotFound, EpochInvalid, ContainerNotFound, ContainerNameInvalid, RowKeyInvalid, HistoryNotKept,
            NotHolder, PrivateUnavailable, PrivateInvalid, ResultIncomplete, RowsUnsorted])
        .for_limited(NamedContainer, &["key", "from", "to", "head", "start", "resumable", "limit", "reverse", "private",
            "objects", "complete", "proof", "from_epoch"]),
    route(READ, Topic::Blocks, "/dag", dag::list, "getDag", "List blocks as the vertices of a graph, newest first",
        &[Head, Start, Limit, Reverse("block_num")], json("VertexList", "A page of vertices."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept])
        .for_limited(NoLedgerData, &["head", "start", "limit", "reverse"]),
    route(READ, Topic::Blocks, "/dag/{id}", dag::fetch, "getVertex", "Get a block as a vertex", &[PathBlock, Head],
        json("VertexAnswer", "The vertex."), &[InvalidResourceId, HeadNotFound, BlockNotFound, HistoryNotKept]),
    route(READ, Topic::Payments, "/dec", dec::coin, "getCoin", "Get the coin with its supply and pools", &[Head, After],
        json("CoinAnswer", "The coin."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, CoinNotFound, HistoryNotKept]),
    route(READ, Topic::Payments, "/dec/accounts", dec::accounts, "getAccounts", "List accounts, sorted by address",
        &[Head, Start, Resumable, Limit, Reverse("default"), After,
            Text("owner", "List only the accounts of which this account is an owner. The order is then always \
                           ascending.")],
        json("AccountList", "A page of accounts. Follow `paging.next` even if a search returns a short or empty page."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, HistoryNotKept]),
    route(READ, Topic::Payments, "/dec/accounts/{account}", dec::account, "getAccount",
        "Get an account's balance, owners, holds and tokens", &[PathAccount, Head, After],
        json("AccountAnswer", "The account. With `truncated`, the response contains only 1,000 of the account's holds \
                               or tokens. `/dec/holds` and the account's `holdings` list all."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, AccountNotFound,
            HistoryNotKept]),
    route(READ, Topic::Payments, "/dec/accounts/{account}/history", dec::history::list, "getAccountHistory",
        "List the changes to an account's balance, newest first",
        &[PathAccount, Text("token", "List the changes to the balance of this token instead of the coin. They are \
                                      recorded from protocol 6 on."),
            Head, Start, Limit, After],
        json("BalanceChangeList", "A page of changes. `with` is the other account, or the name of a pool."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, AccountNotFound, HistoryNotKept, TokenIdInvalid, TokenNotFound, TokenHistoryUnsupported]),
    route(READ, Topic::Tokens, "/dec/accounts/{account}/holdings", dec::tokens::holdings, "getHoldings",
        "List the tokens that an account holds", &[PathAccount, Head, Start, Limit, After],
        json("HoldingList", "A page of holdings. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, Topic::Tokens, "/dec/accounts/{account}/items", dec::tokens::items_of_account, "getAccountItems",
        "List the items of unique tokens that an account holds", &[PathAccount, Head, Start, Limit, After],
        json("TokenItemList", "A page of items. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, Topic::Payments, "/dec/accounts/{account}/records", dec::parties::records, "getAccountRecords",
        "List the state values that name an account", &[PathAccount, Prefix, Head, Start, Limit, After],
        json("StateList", "A page of values, sorted by address: the account, the accounts and targets that it owns, its \
                           holds in any role, its holdings, the tokens that it issues, and the pending payouts that it \
                           can approve or has approved. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept, InvalidStateAddress]),
    route(READ, Topic::Payments, "/dec/accounts/{account}/run", dec::run::fetch, "getPaymentRun",
        "Get the status of all parts of a payment run",
        &[PathAccount, TransferId, Text("part", "Also return the lines of the part with this number."), Head, After],
        json("PaymentRunAnswer", "The run at the time of the block. If the id has no run, the status is `none`."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept,
            TransferIdInvalid, RunPlanInvalid]),
    route(ASK, Topic::Payments, "/dec/accounts/{account}/run-plan", dec::run_plan::plan, "postRunPlan",
        "Check a list of payments, and split it into the parts of a run", &[PathAccount, Head, After],
        json("RunPlanAnswer", "The plan, also for a list that cannot be paid. The request changes nothing."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept, CoinNotFound,
            RunPlanInvalid])
        .body(Body { media: "application/json", schema: "RunPlanRequest", description: "An id, and the payments." }),
    route(READ, Topic::Payments, "/dec/accounts/{account}/statement", dec::statement::page, "getStatement",
        "Get an account's statement for a period, newest line first",
        &[PathAccount, FirstBlock("The period's first day, instant or block. Defaults to the chain's beginning."),
            LastBlock, Text("token", "Return the statement for this token instead of the coin."), Head, Start, Limit,
            After],
        json("StatementPage", "A page of the statement. Follow `paging.next` even if the page is empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            AccountInvalid, CoinNotFound, HistoryNotKept, TokenIdInvalid, TokenNotFound,
            TokenHistoryUnsupported, PeriodInvalid]),
    route(READ, Topic::Payments, "/dec/accounts/{account}/transfer", dec::transfer::fetch, "getTransfer",
        "Get the status of a payment by its transfer id", &[PathAccount, TransferId, Head, After],
        json("TransferAnswer", "The status of the transfer id at the time of the block. If the account does not \
                                exist, every id is `free`."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept,
            TransferIdInvalid]),
    route(ASK, Topic::Payments, "/dec/accounts/{account}/verdict", dec::verdict::ask, "postVerdict",
        "Compare an order with what its transfer id has done", &[PathAccount, Head, After],
        json("OrderVerdictAnswer", "The verdict, and the status of the transfer id. The request changes nothing."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept,
            VerdictRequestInvalid])
        .body(Body { media: "application/json", schema: "VerdictRequest", description: "The order, unsigned." }),
    route(READ, Topic::Payments, "/dec/aliases", dec::aliases, "getAliases",
        "List the aliases of accounts, oldest first",
        &[Text("account", "The accounts, separated by commas."), Head, After],
        json("Aliases", "At most 200 aliases that are in use. The node searches only the ledger's first 10,000 \
                         aliases. `id` is the hash of the name. `name` is null unless the nonce of the transaction \
                         that created the alias ends with `:alias=NAME` and the node still stores that block."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, AccountInvalid, HistoryNotKept]),
    route(READ, Topic::Payments, "/dec/holds", dec::holds::list, "getHolds", "List the open holds",
        &[Text("payer", "List only the holds that this account has made."),
            Text("payee", "List only the holds for this account."),
            Text("arbiter", "List only the holds of which this account is the arbiter."), Head, Start, Limit, After],
        json("OpenHoldList", "A page of holds. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, Topic::Tokens, "/dec/offers", dec::tokens::offers, "getOffers",
        "List the open offers of tokens, earliest expiry first",
        &[Text("account", "List only the offers from and to this account."), Head, Start, Limit, After],
        json("OfferList", "A page of the offers that are open at the time of the block."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(ASK, Topic::Payments, "/dec/payers", dec::payers::find, "postPayers",
        "Find the accounts of a key that have a transfer id pending or used",
        &[NewestHead("For the past, read the status of the transfer id in each account."), After],
        json("PayersAnswer", "The accounts that have one of the ids, among those of the key and its roles, the offices \
                              that they hold, and the shared accounts of which they have approved an order. In the \
                              signer's own account and the pools, only the first id is looked for. The request changes \
                              nothing."),
        &[BatchNotFound, AccountInvalid, NodeNotReady, HistoryNotKept, PayersRequestInvalid])
        .body(Body { media: "application/json", schema: "PayersRequest", description: "A key, and transfer ids." }),
    route(READ, Topic::Payments, "/dec/pending", dec::pending::list, "getPendingOrders",
        "List the orders that await approval",
        &[Text("account", "List only this account's orders."),
            Text("owner", "List only the orders of accounts of which this account is an owner."),
            Text("id", "List only the orders with this transfer id."), Head, Start, Limit, After],
        json("PendingOrderList", "A page of orders. Follow `paging.next` even if a search returns a short or empty \
                                  page."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept]),
    route(READ, Topic::Tokens, "/dec/tokens", dec::tokens::list, "getTokens", "List tokens, sorted by address",
        &[Head, Start, Resumable, Limit, Reverse("default"), After], json("TokenList", "A page of tokens."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, BatchNotFound, StateNotKept,
            HistoryNotKept]),
    route(READ, Topic::Tokens, "/dec/tokens/{token}", dec::tokens::fetch, "getToken",
        "Get a token with its issuer and supply", &[PathToken, Head, After], json("TokenAnswer", "The token."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, HistoryNotKept, TokenIdInvalid, TokenNotFound]),
    route(READ, Topic::Tokens, "/dec/tokens/{token}/holders", dec::tokens::holders, "getTokenHolders",
        "List the accounts that hold a token", &[PathToken, Head, Start, Limit, After],
        json("TokenHolderList", "A page of holders. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, HistoryNotKept,
            TokenIdInvalid, TokenNotFound]),
    route(READ, Topic::Tokens, "/dec/tokens/{token}/items", dec::tokens::items, "getTokenItems",
        "List the items of a unique token with their holders",
        &[PathToken, Text("holder", "List only the items that this account holds."),
            Text("item", "List only the item with this name. The list is empty if the item was never minted."),
            Head, Start, Limit, After],
        json("TokenItemList", "A page of items. Follow `paging.next` even if the page is short or empty."),
        &[CountInvalid, HeadNotFound, PagingInvalid, InvalidResourceId, BatchNotFound, StateNotKept, AccountInvalid,
            HistoryNotKept, TokenIdInvalid, TokenNotFound, ItemNameInvalid]),
    route(PAGE, Topic::Node, "/docs", pages::docs, "getDocs", "Read this API reference as a web page", &[],
        text("text/html", "A self-contained web page."), &[]),
    route(STREAM, Topic::Events, "/events", events::stream, "getEvents",
        "Follow events or state changes as server-sent events",
        &[Text("select", "The event types to send, separated by commas. A final `*` matches any text. To filter by \
                          attributes, give a JSON array of objects with `event_type` and `filters`."),
            Text("position", "With `select`: continue after this position. The header `Last-Event-ID` takes \
                              precedence."),
            FirstBlock("With `select`: begin with this block, day or instant. A position takes precedence."),
            Prefixes, LastEventId],
        text("text/event-stream",
            "With `select`, each `events` message contains the events of one block, and its id is the block's \
             position. Without `select`, the node sends a `block-commit` and a `state-delta` for each block, and the \
             id is the height."),
        &[InvalidStateAddress, TooManyIds, HeightInvalid, TooManyStreams, HistoryNotKept, SubscriptionInvalid,
            PositionUndone, PositionForeign]),
    route(READ, Topic::Events, "/events/json", events::decoded::follow, "getEventPage",
        "Follow events by long poll, oldest first, with their data as text or JSON",
        &[Selectors, Bookmark, FIRST_OF_PAGES, WaitForItems, ITEMS_OF_PAGE, After, LastBookmark],
        json("EventPage", "The next events, and the position after them. To get a stream of such pages as server-sent \
                           events, send `Accept: text/event-stream`."),
        &[CountInvalid, InvalidResourceId, BatchNotFound, TooManyStreams, SubscriptionInvalid, Busy]),
    route(READ, Topic::Blocks, "/find", find::by_prefix, "getMatches",
        "Find blocks, batches and transactions by id prefix",
        &[IdPrefix], json("Matches", "At most 10 matches. The search includes pending and rejected batches."),
        &[IdPrefixInvalid]),
    route(READ, Topic::Network, "/gates", network::gates, "getGates",
        "List the delegates, which carry messages between clusters", &[PAST_COMMITTEES],
        json("Gates", "The delegates."), &[]),
    route(READ, Topic::Blocks, "/graph", dag::graph, "getGraph", "Get a page of the chain as Graphviz text",
        &[Head, Start, Limit, Reverse("block_num")], text("text/vnd.graphviz", "Graphviz text."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, HistoryNotKept]),
    route(PROBE, Topic::Node, "/healthz", health::alive, "getHealth", "Check that the node's process is running", &[],
        json("Health", "The process responds."), &[]),
    route(LOCAL, Topic::Replication, "/ids/{height}", snapshots::id_chunk, "getIdChunk",
        "Download a chunk of the id log, for a snapshot", &[PathHeight("The height of the chunk's last block.")],
        text("application/octet-stream", "The lists of consecutive blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, SnapshotNotServed, Busy]),
    route(READ, Topic::Network, "/legacy/gates", legacy::gates, "getLegacyGates",
        "List the delegates and this node, for DGT's `dec` client", &[PAST_COMMITTEES],
        json("LegacyGates", "The nodes, keyed by name. Sawtooth's routes are also served under /legacy."), &[]),
    route(STREAM, Topic::Events, "/live", live::stream.layer(Extension(live::LiveChannel::default())), "getLive",
        "Follow the node's status, newest blocks and newest consensus view", &[],
        SuccessResponse {
            status: 200, media: "text/event-stream", schema: "LiveEvent",
            description: "Three kinds of events: `status` (every 1 to 5 s), `blocks` (the newest 10 blocks, at \
                          most four times a second) and `view` (at most once a second). A slow client misses events.",
        }, &[TooManyStreams]),
    route(SCRAPE, Topic::Node, "/metrics", metrics::scrape, "getMetrics", "Get metrics for Prometheus", &[],
        text("application/openmetrics-text", "OpenMetrics text."), &[]),
    route(READ, Topic::Network, "/names", names::list, "getNames",
        "Look up the members, users, roles and contracts that keys belong to", &[Keys, PAST_RECORDS, After],
        json("KeyNames", "The names, in the order of the request. A key without a name is left out."),
        &[KeysInvalid, TooManyIds, InvalidResourceId, BatchNotFound]),
    route(READ, Topic::Network, "/network", history::network, "getNetwork",
        "Get the network file, the proofs of later committees, and the validators' addresses", &[FromEpoch],
        json("HistoryAnswer", "Bootstrap data for light clients and new nodes."), &[EpochInvalid, CertificateNotFound])
        .for_limited(NoLedgerData, &["from_epoch"]),
    route(READ, Topic::Node, "/openapi.json", || docs::openapi(&ROUTES), "getOpenApi",
        "Get this API reference as an OpenAPI document", &[],
        json("Any", "An OpenAPI document."), &[])
        .for_limited(NoLedgerData, &[]),
    route(READ, Topic::Transactions, "/idempotency_key", idempotency::fetch, "getIdempotencyKey",
        "Get the status of an idempotency key", &[KeyOwner, IdempotencyKey, Head, After],
        json("IdempotencyKeyAnswer", "The status of the key at the time of the block, with the results of its request."),
        &[InvalidResourceId, HeadNotFound, BatchNotFound, StateNotKept, HistoryNotKept, SignerInvalid,
            IdempotencyKeyInvalid]),
    route(READ, Topic::Transactions, "/outcomes", receipts::outcomes, "getOutcomes",
        "Get the blocks, times and events of transactions", &[IdsRequired, After],
        json("Outcomes", "The outcomes in the order of the request. The events are those of the receipts."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]),
    route(LOCAL, Topic::Network, "/peers", status::peers, "getPeers", "List the endpoints of the connected peers", &[],
        json("Peers", "The endpoints."), &[]).of_sawtooth(),
    route(WRITE, Topic::Private, "/private/batches", private::submit, "postPrivateBatches",
        "Submit signed batches with their private values",
        &[Verdict, Receipts], accepted("The node has stored the private values durably and accepted the batches."),
        &[NotHolder, PrivateUnavailable, PrivateInvalid, SubmittedBatchesInvalid, BatchQueueFull, NoBatchesSubmitted,
            BadProtobufSubmitted, SubmissionWrongContentType, ValidatorNotReady,
            TooManyBatches]).body(PRIVATE_BATCH_LIST),
    route(ASK, Topic::Private, "/private/bodies", private::bodies, "postBodies", "Read the private values of rows",
        &[PAST_PRIVATE],
        json("Bodies", "For each row, its body (the salt and the private values) or null. A large response ends \
                        early, so request the remaining rows again."),
        OF_NAMED_ROWS).body(NAMED_ROWS),
    route(ASK, Topic::Private, "/private/reports", private::reports, "postReports",
        "Check which holders store a container's private values",
        &[Dropped, WantedCopies, WaitForCopies, PAST_PRIVATE, After],
        json("HolderReports", "A report for each node of each holder."),
        &[NotHolder, PrivateUnavailable, PrivateInvalid, ContainerNotFound, ContainerNameInvalid, InvalidResourceId,
            BatchNotFound]).body(NAMED_ROWS),
    route(LOCAL, Topic::Private, "/private/usage", private::usage, "getPrivateUsage",
        "Get what each member's private values take on this node", &[],
        json("PrivateUsage", "An entry for each member that has written private rows which this node should hold."),
        &[NotHolder, PrivateUnavailable]),
    route(ASK, Topic::Containers, "/query", sql::select, "postQuery", "Run a SQL SELECT on containers",
        &[Private, Complete, PAST_ROWS, After,
            Text("types", "The parameters' types, in place of the body's `types`, such as `,TIMESTAMP` for the \
                           second of two.")],
        json("ResultSet", "The result. To get CSV, send `Accept: text/csv`."),
        &[SqlInvalid, SqlAborted, SqlUnavailable, SqlDisabled, InvalidResourceId, BatchNotFound, NotHolder,
            PrivateUnavailable, ResultIncomplete])
        .body(Body { media: "application/json", schema: "Sql", description: "The query and its parameters. The body \
                                                                             may also be plain SQL." })
        .for_limited(Narrowed("The query sees only the token's containers."),
            &["private", "complete", "head", "types"]),
    route(PROBE, Topic::Node, "/readyz", health::ready, "getReadiness", "Check that the node is ready for writes", &[],
        json("Health", "The node is ready."), &[NodeNotReady]),
    route(READ, Topic::Transactions, "/receipts", receipts::by_query, "getReceipts",
        "Get the receipts of transactions", &[IdsRequired, After],
        json("Receipts", "The receipts in the order of the request."),
        &[ReceiptIdQueryInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound, BatchNotFound,
            HistoryNotKept]).of_sawtooth(),
    route(ASK, Topic::Transactions, "/receipts", receipts::by_body, "postReceipts",
        "Get the receipts of more transactions than fit into a URL", &[],
        json("Receipts", "The receipts in the order of the request."),
        &[ReceiptWrongContentType, ReceiptBodyInvalid, InvalidResourceId, TooManyIds, AnswerTooLarge, ReceiptNotFound,
            HistoryNotKept]).body(ID_LIST).of_sawtooth(),
    route(READ, Topic::Proofs, "/receipts/{id}/proof", proofs::of_receipt, "getReceiptProof",
        "Get a proof of a transaction's receipt", &[PathId, FromEpoch], json("InclusionAnswer", "The proof."),
        &[InvalidResourceId, ReceiptNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(LOCAL, Topic::Replication, "/runs/{height}", runs::fetch, "getRun",
        "Download consecutive final blocks with their receipts and proof",
        &[PathHeight("The height of the run's first block, at least 1."), WaitForBlock],
        text("application/octet-stream", "A run of 1 to 64 blocks, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, Busy, RunTooLarge, HistoryNotKept]),
    route(READ, Topic::Network, "/signer", signer::fetch, "getSigner",
        "Get the signer's key and the account of a key, member, role or contract",
        &[Text("key", "A public key. Give exactly one of `key`, `member` and `contract`."),
            Text("member", "A member's name or id."), Text("role", "With `member`: one of its roles."),
            Text("contract", "A contract's name."), PAST_RECORDS, After],
        json("SignerAnswer", "The key that families see as the signer, and its account."),
        &[SignerQueryInvalid, InvalidResourceId, BatchNotFound]),
    route(ASK, Topic::Transactions, "/simulate", simulation::simulate, "postSimulation",
        "Simulate an unsigned transaction, or query a contract", &[After, PAST_RECORDS,
            Text("as", "On whose behalf the signer acts: `ID.ROLE` for a role of the member with that id, or an admin \
                        key that has replaced a member's first one.")],
        json("SimulationAnswer", "What the transaction would do, or why it would be rejected."),
        &[SignerInvalid, SimulationInvalid, NotSimulated, SimulationsBusy, InvalidResourceId, BatchNotFound])
        .body(Body { media: "application/json", schema: "Draft", description: "The transaction." }),
    route(LOCAL, Topic::Replication, "/snapshot", snapshots::manifest, "getSnapshot",
        "Get a recent snapshot of the state, or start building one",
        &[Text("min_height", "The lowest height that the snapshot's block may have.")],
        json("SnapshotAnswer", "The block, its finalization, and the list of state chunks."),
        &[HeightInvalid, SnapshotNotServed, SnapshotNotReady, Busy]),
    route(LOCAL, Topic::Replication, "/snapshot/{height}/{path}", snapshots::state_chunk, "getStateChunk",
        "Download a chunk of a snapshot's state", &[PathHeight("The height of the snapshot's block."), PathChunk],
        text("application/octet-stream", "Addresses and values, encoded as in ledger/FORMAT.md."),
        &[HeightInvalid, ChunkPathInvalid, SnapshotNotServed, SnapshotGone, Busy]),
    route(LOCAL, Topic::Node, "/speed", speed::recent, "getSpeed",
        "Get the throughput and latency that this node observed in the last 10 minutes", &[],
        json("Speed", "The complete intervals since the node started, oldest first. Each contains the number of \
                       committed transactions, and the time from a block's proposal to its finality (null if the node \
                       observed none)."), &[]),
    route(READ, Topic::State, "/state", state::list, "getState",
        "List the state values under an address prefix, sorted by address",
        &[Head, Prefix, Text("from", "The address to list from. Unlike `start`, it may be an address with no value."),
            Start, Resumable, Limit, Reverse("default"), After], json("StateList", "A page of values."),
        &[CountInvalid, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotKept,
            BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, Topic::State, "/state/{address}", state::fetch, "getValue", "Get the value at an address",
        &[PathAddress, Head, Proof, FromEpoch, After],
        json("ValueAnswer", "The value in base64, or the proof if requested."),
        &[InvalidResourceId, InvalidStateAddress, BlockNotFound, StateNotFound, StateNotKept, CertificateNotFound,
            EpochInvalid, BatchNotFound, HistoryNotKept]).of_sawtooth()
        .for_limited(ContainerAddress, &["head", "proof", "from_epoch"]),
    route(READ, Topic::State, "/state/{address}/history", revisions::list, "getHistory",
        "List the past values of an address, newest first", &[PathAddress, Head, Start,
            OwnLimit("The maximum number of revisions on a page. The default is 20, the maximum 100."), After],
        json("RevisionList", "One revision for each block that wrote to the address. The list goes back to the height \
                              `oldest_state` or `paging.base`, whichever is higher. For a deletion, `value` is null."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, InvalidStateAddress, BatchNotFound,
            HistoryNotKept]),
    route(LOCAL, Topic::Node, "/status", status::status, "getStatus", "Get the node's status",
        &[Text("quorum_time", "If `true`, wait up to 8 s for the validators' clocks, and add `quorum_time_ms`.")],
        json("Status", "The status."), &[FreshUnconfirmed]).of_sawtooth()
        .for_limited(Narrowed("The response omits peers, members, queues, processors and the causes of trouble."), &[]),
    route(STREAM, Topic::Events, "/subscriptions", subscriptions::upgrade, "getSubscriptions",
        "Follow events or state changes over a WebSocket", &[],
        SuccessResponse {
            status: 101, media: "", schema: "",
            description: "The connection becomes a WebSocket, which accepts the actions `subscribe`, \
                          `subscribe_events`, `unsubscribe` and `get_block_deltas`.",
        },
        &[WebSocketExpected, OriginNotAllowed, TooManyStreams]).of_sawtooth(),
    route(READ, Topic::Network, "/topology", network::topology, "getTopology",
        "Get the clusters and their validators", &[PAST_COMMITTEES],
        json("TopologyAnswer", "The clusters as a tree."), &[]),
    route(READ, Topic::Transactions, "/transactions", transactions::list, "getTransactions",
        "List committed transactions, newest block first",
        &[Head, Ids, Start, Limit, Reverse("default"), Signer, Family, After],
        json("TransactionList", "A page of transactions."),
        &[CountInvalid, HeadNotFound, PagingInvalid, SortInvalid, InvalidResourceId, TooManyIds, BatchNotFound,
            SignerInvalid, HistoryNotKept]).of_sawtooth(),
    route(READ, Topic::Transactions, "/transactions/{id}", transactions::fetch, "getTransaction",
        "Get a committed transaction", &[PathId, After], json("TransactionAnswer", "The transaction."),
        &[InvalidResourceId, TransactionNotFound, BatchNotFound, HistoryNotKept]).of_sawtooth(),
    route(READ, Topic::Proofs, "/transactions/{id}/proof", proofs::of_transaction, "getTransactionProof",
        "Get a proof that a transaction is in a block", &[PathId, FromEpoch], json("InclusionAnswer", "The proof."),
        &[InvalidResourceId, TransactionNotFound, CertificateNotFound, EpochInvalid, HistoryNotKept]),
    route(READ, Topic::Network, "/tx_families", families::list, "getFamilies",
        "List the transaction families and contracts", &[PAST_RECORDS, After],
        json("Families", "The built-in families, then the contracts by name."), &[InvalidResourceId, BatchNotFound]),
    route(READ, Topic::Network, "/usage", usage::report, "getUsage",
        "Get each member's cost and each validator's service, day by day",
        &[Text("from", "The first day in UTC, such as `2027-01-01`. The default is the first day of the month of `to`."),
            Text("to", "The last day in UTC. The default is today. A period spans at most 366 days."), After],
        json("UsageAnswer", "This node's sums. `coverage` lists what they omit."),
        &[InstantInvalid, InvalidResourceId, BatchNotFound]),
    route(LOCAL, Topic::Node, "/views", views::list, "getViews",
        "Get the timeline of the newest consensus views, as this node observed them",
        &[OwnLimit("The maximum number of views. The default is 32. The node keeps the newest 256 in memory.")],
        json("Views", "The views, newest first. Times count from the arrival of the proposal, or else of the first \
                       vote. `votes` contains each validator's NOTARIZE, FINALIZE and NULLIFY times (null if absent)."),
        &[CountInvalid]),
    route(READ, Topic::Proofs, "/votes", certificates::by_height, "getVotes", "Get the votes that made a block final",
        &[Height],
        json("Votes", "The votes."), &[HeightInvalid, CertificateNotFound, HistoryNotKept]),
]}

#[cfg(test)]
mod tests;
