//! The schemas of the description, derived from the types of [`dgt_api_types`].

use std::collections::BTreeMap;

use dgt_api_types::{
    Accepted, Account, AccountSummary, Aliases, Answer, BalanceChange, Base64, Batch, BatchStatus, Block,
    CastVote, Certificate, ChangePage, Coin, Container, Data, ErrorAnswer, EventPage, Family, Gate, Health,
    History, HolderReports, Holding, Inclusion, KeyName, LegacyGate, List, LiveBlocks, Match, NamedRows,
    Network, Offer, OpenHold, OrderVerdict, Outcome, PaymentRun, PendingOrder, Pinned, Receipt, Rejection,
    ResultSet, RevisionList, Row, RowChangeList, RowProof, RunPlan, RunPlanRequest, SignerAccount,
    Simulation, SimulationRequest, Snapshot, Speed, SqlRequest, StateProof, StateValue, StatementPage,
    Status, Token, TokenHolder, TokenItem, Transaction, Transfer, Usage, VerdictRequest, Vertex, View,
};
use schemars::SchemaGenerator;
use serde_json::{Map, Value, json};

use super::dialect::{reference, response_schemas, with_exact_numbers};

/// The schemas of all responses and their parts, by name.
pub(super) fn all() -> Map<String, Value> {
    let mut generator = response_schemas();
    macro_rules! of {
        ($shape:ty) => {
            generator.subschema_for::<$shape>().to_value()
        };
    }
    // These types have names of their own, and are defined by being mentioned.
    let _ = [of!(Accepted), of!(Aliases), of!(ErrorAnswer), of!(Health), of!(ResultSet)];
    let _ = [of!(RevisionList), of!(RowChangeList), of!(StatementPage), of!(ChangePage), of!(EventPage)];
    let answers = [
        ("AccountAnswer", of!(Pinned<Account>)),
        ("AccountList", of!(List<AccountSummary>)),
        ("BalanceChangeList", of!(List<BalanceChange>)),
        ("BatchAnswer", of!(Answer<Batch>)),
        ("BatchList", of!(List<Batch>)),
        ("BatchStatuses", of!(Data<Vec<BatchStatus>>)),
        ("BlockAnswer", of!(Answer<Block>)),
        ("BlockList", of!(List<Block>)),
        ("Bodies", of!(Data<Vec<Option<Base64>>>)),
        ("CertificateAnswer", of!(Answer<Certificate>)),
        ("CoinAnswer", of!(Pinned<Coin>)),
        ("ColumnTypeAnswer", of!(Answer<String>)),
        ("ContainerAnswer", of!(Pinned<Container>)),
        ("ContainerList", of!(List<Container>)),
        ("Families", of!(Answer<Vec<Family>>)),
        ("Gates", of!(Answer<Vec<Gate>>)),
        ("HistoryAnswer", of!(Answer<History>)),
        ("HolderReports", of!(HolderReports)),
        ("HoldingList", of!(List<Holding>)),
        ("IdempotencyKeyAnswer", of!(Pinned<dgt_api_types::IdempotencyKey>)),
        ("InclusionAnswer", of!(Answer<Inclusion>)),
        ("KeyNames", of!(Answer<Vec<KeyName>>)),
        ("LegacyGates", of!(Answer<BTreeMap<String, LegacyGate>>)),
        ("Matches", of!(Answer<Vec<Match>>)),
        ("Outcomes", of!(Answer<Vec<Outcome>>)),
        ("PayersAnswer", of!(Pinned<Vec<dgt_api_types::TransferIdUse>>)),
        ("Peers", of!(Answer<Vec<String>>)),
        ("PrivateUsage", of!(Data<Vec<dgt_api_types::PrivateUsage>>)),
        ("Receipts", of!(Data<Vec<Receipt>>)),
        ("Rejections", of!(Answer<Vec<Rejection>>)),
        ("RowList", of!(List<Row>)),
        ("RunPlanAnswer", of!(Pinned<RunPlan>)),
        ("SignerAnswer", of!(Answer<SignerAccount>)),
        ("SimulationAnswer", of!(Data<Simulation>)),
        ("SnapshotAnswer", of!(Answer<Snapshot>)),
        ("Speed", of!(Answer<Speed>)),
        ("StateList", of!(List<StateValue>)),
        ("Status", of!(Answer<Status>)),
        ("TopologyAnswer", of!(Answer<Network>)),
        ("TransactionAnswer", of!(Answer<Transaction>)),
        ("TransactionList", of!(List<Transaction>)),
        ("OfferList", of!(List<Offer>)),
        ("OpenHoldList", of!(List<OpenHold>)),
        ("OrderVerdictAnswer", of!(Pinned<OrderVerdict>)),
        ("PaymentRunAnswer", of!(Pinned<PaymentRun>)),
        ("PendingOrderList", of!(List<PendingOrder>)),
        ("TokenAnswer", of!(Pinned<Token>)),
        ("TokenHolderList", of!(List<TokenHolder>)),
        ("TokenItemList", of!(List<TokenItem>)),
        ("TokenList", of!(List<Token>)),
        ("TransferAnswer", of!(Pinned<Transfer>)),
        ("UsageAnswer", of!(Answer<Usage>)),
        ("VertexAnswer", of!(Pinned<Vertex>)),
        ("VertexList", of!(List<Vertex>)),
        ("Views", of!(Answer<Vec<View>>)),
        ("Votes", of!(Answer<Vec<CastVote>>)),
        ("Any", json!({"type": "object"})),
        // Not `oneOf`, for which Go clients run a validator whose older versions refuse absent fields.
        ("LiveEvent", json!({"anyOf": [of!(Status), of!(LiveBlocks), of!(View)]})),
        ("RowsAnswer", json!({"anyOf": [reference("RowList"), of!(Pinned<RowProof>)]})),
        ("ValueAnswer", json!({"anyOf": [of!(Pinned<Base64>), of!(Pinned<StateProof>)]})),
    ];
    generator.definitions_mut().extend(answers.map(|(name, schema)| (name.to_owned(), schema)));
    generator.take_definitions(true)
}

/// The schema of a request's body. An empty name means a binary body.
pub(super) fn body(name: &str) -> Value {
    let id = json!({"type": "string", "pattern": "^[0-9a-f]{128}$"});
    let mut generator = SchemaGenerator::default();
    with_exact_numbers(match name {
        "Ids" => json!({"type": "array", "items": id, "minItems": 1, "maxItems": 1000}),
        "Draft" => generator.subschema_for::<SimulationRequest>().to_value(),
        "NamedRows" => generator.subschema_for::<NamedRows>().to_value(),
        "PayersRequest" => generator.subschema_for::<dgt_api_types::PayersRequest>().to_value(),
        "RunPlanRequest" => generator.subschema_for::<RunPlanRequest>().to_value(),
        "Sql" => generator.subschema_for::<SqlRequest>().to_value(),
        "VerdictRequest" => generator.subschema_for::<VerdictRequest>().to_value(),
        _ => return json!({"type": "string", "format": "binary"}),
    })
}
