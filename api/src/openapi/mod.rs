//! The OpenAPI 3.1 description of the interface, built from the routes, the table of errors and the types. Tests
//! compare it with `tests/golden/openapi.json`, and check that every path is served and responds as described.

mod components;
mod dialect;

use std::collections::BTreeMap;

use serde_json::{Map, Value, json};

use crate::http::error::ErrorKind::{self, BodyIncomplete, BodyTooLarge, Busy};
use crate::route_types::{Body, Parameter, Route, Topic, Verb};
pub use dialect::{reference, request_schemas, response_schemas, with_exact_numbers};

const LOGIN: &str = "A client's token or a JWT. A node with `api.login` needs a token for every route except /healthz \
                     and /readyz. A failed login returns error 136 (401), 129 (403) or 137 (503). Private values \
                     always need a token. A token that is limited to containers can use only the operations with \
                     `x-limited-tokens`.";

const OF_CHAIN: &[ErrorKind] = &[
    ErrorKind::PositionUndone,
    ErrorKind::PositionForeign,
    ErrorKind::NodeBehind,
    ErrorKind::FreshUnconfirmed,
    ErrorKind::FreshUnsupported,
    ErrorKind::ConsistencyInvalid,
];

/// The document that a node serves. A gateway describes the routes that it forwards with parts of it.
pub fn node_document() -> Value {
    document(&crate::route_table::routes())
}

pub(crate) fn document(routes: &[Route]) -> Value {
    let mut paths: BTreeMap<&str, Map<String, Value>> = BTreeMap::new();
    for route in routes {
        let method = if route.terms.method == Verb::Get { "get" } else { "post" };
        paths.entry(route.path).or_default().insert(method.to_owned(), describe(route));
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "dgt node",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "The REST interface of a dgt ledger node. Clients of Hyperledger Sawtooth 1.x work \
                            unchanged. \
                            Every GET route also supports HEAD.",
            "license": {"name": "Apache-2.0", "identifier": "Apache-2.0"},
        },
        "servers": [{"url": "/"}],
        "tags": Topic::ALL.map(Topic::describe),
        "paths": paths,
        // The empty requirement stands for a node without a login.
        "security": [{}, {"bearer": []}, {"basic": []}],
        "components": {
            "schemas": components::all(),
            "securitySchemes": {
                "bearer": {"type": "http", "scheme": "bearer", "description": LOGIN},
                "basic": {"type": "http", "scheme": "basic", "description": "Send the same token as the password."},
            },
        },
    })
}

fn describe(operation: &Route) -> Value {
    let of_body = operation.body.into_iter().flat_map(|_| &[BodyTooLarge, BodyIncomplete, Busy]);
    let (chain_parameters, of_chain): (&[Parameter], &[ErrorKind]) = if operation.terms.reads_chain {
        (&[Parameter::Seen, Parameter::Fresh, Parameter::Stale], OF_CHAIN)
    } else {
        (&[], &[])
    };
    let of_block = operation.parameters.iter().flat_map(Parameter::errors_of_block);
    let of_query: &[ErrorKind] =
        if operation.refuses_unknown_parameters() { &[ErrorKind::ParameterUnknown] } else { &[] };
    let mut responses: Map<String, Value> =
        errors(operation.errors.iter().chain(of_body).chain(of_chain).chain(of_block).chain(of_query));
    let media = operation.answer.media;
    let content = match operation.answer.schema {
        "" => json!({media: {"schema": {"type": "string"}}}),
        schema => json!({media: {"schema": reference(schema)}}),
    };
    let answer = match media {
        "" => json!({"description": operation.answer.description}),
        _ => json!({"description": operation.answer.description, "content": content}),
    };
    responses.insert(operation.answer.status.to_string(), answer);
    if operation.parameters.iter().any(|parameter| matches!(parameter, Parameter::WaitForBlock)) {
        responses.insert("204".to_owned(), json!({"description": "The node does not have the block yet."}));
    }
    let mut parameters: Vec<Value> =
        operation.parameters.iter().chain(chain_parameters).map(Parameter::describe).collect();
    for parameter in &mut parameters {
        parameter["schema"] = with_exact_numbers(parameter["schema"].take());
    }
    let mut described = json!({
        "operationId": operation.id,
        "summary": operation.summary,
        "tags": [operation.topic.name()],
        "parameters": parameters,
        "responses": responses,
    });
    if let Some(Body { media, schema, description }) = operation.body {
        let content = json!({media: {"schema": components::body(schema)}});
        described["requestBody"] = json!({"required": true, "description": description, "content": content});
    }
    if let Some(limited) = operation.limited {
        let in_query = parameters.iter().filter(|parameter| parameter["in"] == "query");
        let names = in_query.filter_map(|parameter| parameter["name"].as_str());
        let closed = Vec::from_iter(names.filter(|name| !limited.opens(name)));
        described["x-limited-tokens"] =
            json!({"description": limited.rule.describe(), "closedParameters": closed});
    }
    described
}

/// The error responses, by HTTP status. Error 10 is always included, because any operation can hit an internal error.
fn errors(kinds: impl Iterator<Item = &'static ErrorKind>) -> Map<String, Value> {
    let mut by_status: BTreeMap<u16, Vec<String>> = BTreeMap::new();
    for kind in kinds.chain([&ErrorKind::UnknownValidatorError]) {
        let (code, status, title, _) = kind.row();
        let (listed, line) = (by_status.entry(status).or_default(), format!("{code} {title}"));
        if !listed.contains(&line) {
            listed.push(line);
        }
    }
    let describe = |codes: Vec<String>| {
        let content = json!({"application/json": {"schema": reference("Error")}});
        json!({"description": codes.join("; "), "content": content})
    };
    by_status.into_iter().map(|(status, codes)| (status.to_string(), describe(codes))).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::document;
    use crate::route_table::routes;

    #[test]
    fn every_reference_has_a_schema_and_every_schema_is_used() {
        let document = document(&routes());
        let text = document.to_string();
        let defined: BTreeSet<&str> =
            document["components"]["schemas"].as_object().unwrap().keys().map(String::as_str).collect();
        let used: BTreeSet<&str> = text
            .split("\"$ref\":\"#/components/schemas/")
            .skip(1)
            .map(|rest| rest.split('"').next().unwrap())
            .collect();
        assert_eq!(used, defined);
    }

    #[test]
    fn every_route_has_a_declared_tag_and_every_tag_is_used() {
        let routes = routes();
        let document = document(&routes);
        let tags = document["tags"].as_array().unwrap();
        let declared: BTreeSet<&str> = tags.iter().map(|tag| tag["name"].as_str().unwrap()).collect();
        assert_eq!(declared.len(), tags.len());
        assert_eq!(declared, routes.iter().map(|route| route.topic.name()).collect());
    }

    #[test]
    fn operation_ids_are_unique_and_path_parameters_are_declared() {
        let document = document(&routes());
        let mut ids = BTreeSet::new();
        for (path, item) in document["paths"].as_object().unwrap() {
            for operation in item.as_object().unwrap().values() {
                assert!(ids.insert(operation["operationId"].as_str().unwrap().to_owned()), "{path}");
                let declared = operation["parameters"].as_array().unwrap().iter();
                let declared = declared.filter(|parameter| parameter["in"] == "path").count();
                assert_eq!(declared, path.matches('{').count(), "{path}");
            }
        }
    }
}
