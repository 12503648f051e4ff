//! `GET /openapi.json`: the node's description of the routes that the gateway relays, and the gateway's own routes.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use api::gateway::{json_response, relayed_routes};
use api::openapi::{node_document, reference, request_schemas, response_schemas};
use axum::http::StatusCode;
use axum::response::Response;
use serde_json::{Map, Value, json};

use super::me::Identity;
use super::request_id::ID_HEADER;
use super::write_head::{REASON, Resource};
use crate::error::GatewayError;
use crate::writes::{OrderRequest, Outcome, WriteRequest};

const WRITES: &str = "Writes";
const GATEWAY: &str = "Gateway";
const SCHEMA_PREFIX: &str = "#/components/schemas/";

/// The statuses that every method of `/writes` and `/orders` can have.
const OUTCOME_STATUSES: [(&str, &str); 11] = [
    ("200", "`committed` or `already_done`. For DELETE, `cancelled`."),
    ("400", "`refused`: the request is malformed."),
    ("401", "`refused`: the token is missing, unknown or expired."),
    ("403", "`refused`: the token lacks a right, or a node refuses the caller's login."),
    ("408", "`refused`: the body did not arrive in time."),
    ("409", "The key or id was cancelled or used for another request. For DELETE, it has taken effect."),
    ("413", "`refused`: the body is larger than 4 MiB."),
    ("422", "`rejected` or `refused`: this attempt had no effect."),
    ("429", "`refused`: the gateway or the nodes are busy. Repeat the request later."),
    ("500", "`unknown`: repeat the same request."),
    (
        "503",
        "`unknown`, or `incomplete` with too few copies: repeat the same request, at any gateway of the same signer.",
    ),
];

static DOCUMENT: LazyLock<Value> = LazyLock::new(document);

pub(super) async fn serve() -> Response {
    json_response(StatusCode::OK, &*DOCUMENT)
}

fn document() -> Value {
    let node = node_document();
    let mut paths = own_paths();
    for route in relayed_routes() {
        let method = route.method.as_str().to_ascii_lowercase();
        paths[route.path][&method] = relayed(node["paths"][route.path][&method].clone());
    }
    let mut schemas = node["components"]["schemas"].as_object().cloned().unwrap_or_default();
    schemas.extend(own_schemas());
    let own_tags = [
        json!({"name": WRITES, "description": "Write rows, call contracts and give orders, each at most once."}),
        json!({"name": GATEWAY, "description": "Check the gateway, your token and proofs."}),
    ];
    let operations =
        || paths.as_object().into_iter().flatten().flat_map(|(_, path)| path.as_object()).flatten();
    let is_used = |tag: &&Value| operations().any(|(_, operation)| operation["tags"][0] == tag["name"]);
    let tags =
        Vec::from_iter(own_tags.iter().chain(node["tags"].as_array().into_iter().flatten()).filter(is_used));
    json!({
        "openapi": node["openapi"],
        "info": {
            "title": "dgt gateway",
            "version": node["info"]["version"],
            "description": "Writes to a dgt ledger with JSON, and relays reads to the ledger's nodes. Every GET route also \
                            supports HEAD.",
            "license": node["info"]["license"],
        },
        "servers": node["servers"],
        "tags": tags,
        "security": [{"bearer": []}],
        "components": {
            "schemas": reachable(&paths, &schemas),
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer", "description": "A caller's token from `dgt gateway`."},
            },
        },
        "paths": paths,
    })
}

fn own_paths() -> Value {
    let of_body = [GatewayError::BodyIncomplete, GatewayError::BodyTooLarge];
    let of_proofs = of_body.into_iter().chain(of_reads()).chain([GatewayError::ProofInvalid(String::new())]);
    let mut verify =
        own("verifyProof", "Verify a proof against the member's network file", "ProofVerdict", of_proofs);
    verify["requestBody"] = body("ProofDocument", "A node's response that contains a proof, unchanged.");
    let of_identity = of_login().into_iter().chain([GatewayError::Invalid(String::new())]);
    let mut metrics = own("getMetrics", "Get the gateway's metrics for Prometheus", "", of_login());
    metrics["responses"]["200"]["content"] =
        json!({"application/openmetrics-text": {"schema": {"type": "string"}}});
    let open = |mut operation: Value| {
        operation["security"] = json!([]);
        json!({"get": operation})
    };
    json!({
        "/writes": writing(Resource::Writes),
        "/orders": writing(Resource::Orders),
        "/me": {"get": own("getIdentity", "Get the token's signer, account and rights", "IdentityAnswer", of_identity)},
        "/verify": {"post": verify},
        "/metrics": {"get": metrics},
        "/healthz": open(own("getHealth", "Check that the gateway's process is running", "Health", [])),
        "/readyz": open(own("getReadiness", "Check that a node is ready for writes", "Health", [GatewayError::NotReady("")])),
    })
}

fn own(id: &str, summary: &str, schema: &str, errors: impl IntoIterator<Item = GatewayError>) -> Value {
    let responses = json!({"200": {"description": "Success.", "content": content(schema)}});
    let operation = json!({"operationId": id, "summary": summary, "tags": [GATEWAY], "parameters": [], "responses": responses});
    with_errors(operation, errors)
}

fn writing(resource: Resource) -> Value {
    let (noun, name, most_bytes, summaries) = match resource {
        Resource::Writes => (
            "Write",
            "An idempotency key",
            255,
            [
                "Put rows, delete rows and call contracts, atomically and at most once",
                "Get what became of an idempotency key",
                "Make certain that an idempotency key never takes effect",
            ],
        ),
        Resource::Orders => (
            "Order",
            "A transfer id of the token's account",
            64,
            [
                "Enter or approve an order, which executes at most once",
                "Get what became of an order",
                "Reject an order, so that its id never executes",
            ],
        ),
    };
    let parameter = |name: &str, place: &str, description: &str| {
        let schema = json!({"type": "string", "minLength": 1});
        json!({"name": name, "in": place, "required": false, "description": description, "schema": schema})
    };
    let field = resource.id_field();
    let mut path = json!({});
    for (method, summary) in ["put", "get", "delete"].into_iter().zip(summaries) {
        // A generated client would send `null` for an optional body, so that of DELETE is described only in words.
        let places = match method {
            "put" => format!("the body's field `{field}`, or else in the query or the header"),
            "delete" => format!("the query, the header, or a JSON body with the field `{field}`"),
            _ => "the query or the header".to_owned(),
        };
        let description = format!(
            "{name} is required, in {places}. It is 1 to {most_bytes} bytes of printable text. Two different ones are \
             refused."
        );
        let mut parameters = vec![
            parameter(field, "query", &format!("{name}. It is public.")),
            parameter(
                ID_HEADER,
                "header",
                &format!("{name}, if it is printable ASCII. It may be in quotes."),
            ),
        ];
        let mut statuses = OUTCOME_STATUSES.to_vec();
        if resource == Resource::Orders {
            statuses.push(("202", "`awaiting_approval`: the order needs more approvals."));
            parameters.extend((method == "delete").then(|| parameter(REASON, "query", "A public reason.")));
        }
        if method == "get" {
            statuses
                .push(("404", "`unused`: nothing has used it so far. An attempt may still be on its way."));
        }
        let response = |(status, description): (&str, &str)| {
            (status.to_owned(), json!({"description": description, "content": content("WriteOutcome")}))
        };
        path[method] = json!({
            "operationId": format!("{method}{noun}"),
            "summary": summary,
            "description": description,
            "tags": [WRITES],
            "parameters": parameters,
            "responses": Map::from_iter(statuses.into_iter().map(response)),
        });
    }
    path["put"]["requestBody"] = body(&format!("{noun}Request"), "Unknown and duplicate fields are refused.");
    path
}

/// A node's operation as the gateway serves it.
fn relayed(mut operation: Value) -> Value {
    // The tokens of a gateway have no such limits, although a caller's login at the node may.
    operation.as_object_mut().map(|fields| fields.remove("x-limited-tokens"));
    with_errors(operation, of_reads())
}

fn of_login() -> [GatewayError; 3] {
    [GatewayError::LoginRequired, GatewayError::Denied, GatewayError::LoginUnavailable]
        .map(|error| error(String::new()))
}

fn of_reads() -> impl Iterator<Item = GatewayError> {
    let with_reasons =
        [GatewayError::Invalid, GatewayError::Busy, GatewayError::NoNode].map(|error| error(String::new()));
    of_login().into_iter().chain(with_reasons).chain([GatewayError::Internal, GatewayError::NotReady("")])
}

fn with_errors(mut operation: Value, errors: impl IntoIterator<Item = GatewayError>) -> Value {
    for error in errors {
        let (status, code, title) = error.row();
        let response = &mut operation["responses"][status.to_string()];
        let earlier = response["description"].as_str().map(|text| format!("{text}; ")).unwrap_or_default();
        *response = json!({"description": format!("{earlier}{code} {title}"), "content": content("Error")});
    }
    operation
}

fn content(schema: &str) -> Value {
    json!({"application/json": {"schema": reference(schema)}})
}

fn body(schema: &str, description: &str) -> Value {
    json!({"required": true, "description": description, "content": content(schema)})
}

fn own_schemas() -> Map<String, Value> {
    let (mut requests, mut responses) = (request_schemas(), response_schemas());
    // Mentioning a type defines it.
    let _ = [requests.subschema_for::<WriteRequest>(), requests.subschema_for::<OrderRequest>()];
    let _ = [responses.subschema_for::<Outcome>(), responses.subschema_for::<Identity>()];
    let mut schemas = requests.take_definitions(true);
    schemas.extend(responses.take_definitions(true));
    let with_data = |data: Value| json!({"type": "object", "required": ["data"], "properties": {"data": data}, "additionalProperties": true});
    let object = |description: &str| json!({"type": "object", "description": description, "additionalProperties": true});
    let statement = object(
        "What the proof proves, as `dgt verify-proof -F json` prints it. `valid` is always true. If `unvoted` is present, the proof \
         relies on a committee or a block that nobody voted for, which the setting `accept_unvoted` has accepted.",
    );
    let mut proof = with_data(object("The proof of a row, a state value, a transaction or a receipt."));
    proof["properties"]["receipt"] = object("With the proof of a transaction: the proof of its receipt.");
    let plain = [
        ("IdentityAnswer", with_data(reference("Identity"))),
        ("ProofDocument", proof),
        ("ProofVerdict", with_data(statement)),
    ];
    schemas.extend(plain.map(|(name, schema)| (name.to_owned(), schema)));
    schemas
}

/// The schemas to which `root` refers, directly or through others. Generators make a class of each one that is listed.
fn reachable(root: &Value, schemas: &Map<String, Value>) -> Map<String, Value> {
    let (mut names, mut unvisited) = (BTreeSet::new(), vec![root]);
    while let Some(value) = unvisited.pop() {
        match value {
            Value::Object(fields) => unvisited.extend(fields.values()),
            Value::Array(items) => unvisited.extend(items),
            Value::String(text) => {
                let name = text.strip_prefix(SCHEMA_PREFIX).filter(|name| names.insert(*name));
                unvisited.extend(name.and_then(|name| schemas.get(name)));
            }
            _ => {}
        }
    }
    names.into_iter().filter_map(|name| Some((name.to_owned(), schemas.get(name)?.clone()))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_schema_of_the_gateway_replaces_a_different_one_of_the_node() {
        let node = node_document();
        for (name, own) in own_schemas() {
            let of_node = &node["components"]["schemas"][&name];
            assert!(of_node.is_null() || *of_node == own, "rename the gateway's schema {name}");
        }
    }

    #[test]
    fn every_reference_has_a_schema_and_operation_ids_are_unique() {
        let document = document();
        for reference in document.to_string().split(SCHEMA_PREFIX).skip(1) {
            let name = reference.split('"').next().unwrap();
            assert!(document["components"]["schemas"][name].is_object(), "{name}");
        }
        let mut ids = BTreeSet::new();
        for operation in document["paths"]
            .as_object()
            .unwrap()
            .values()
            .flat_map(|path| path.as_object().unwrap().values())
        {
            assert!(ids.insert(operation["operationId"].as_str().unwrap()), "{operation}");
        }
    }
}
