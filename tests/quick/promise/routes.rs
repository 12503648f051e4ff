//! Lists the routes of both ports, and what is sent to them and back.

use dgt_client::api;
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde_json::Value;
use tests::node::{Home, Start};
use tests::testnet::free_ports;

use super::schema::{Read, Use, Written, field, fields};
use super::{Lines, literals};

pub(super) fn served() -> Lines {
    let admin = format!("127.0.0.1:{}", free_ports(1));
    let node = Start::new(&Home::new()).arg("--admin").arg(&admin).serve();
    let description = tests::schema::as_sent(node.client().get("/openapi.json"));

    let mut lines = Lines::new();
    let mut paths = vec!["/dashboard/".to_owned()];
    for (path, operations) in members(&description["paths"]) {
        paths.extend([path.clone(), format!("/legacy{path}")]);
        for (method, operation) in members(operations) {
            lines.extend(described(&description, operation, &format!("{path} {}", method.to_uppercase())));
        }
    }
    // The description lacks some routes, and all of the admin port. So these are guesses, which the node confirms.
    lines.extend(paths.iter().flat_map(|path| routes(node.client().url(), path)));
    for path in literals("api/src/admin", |_| true).iter().filter(|text| text.starts_with('/')) {
        lines.extend(routes(&format!("http://{admin}"), path).iter().map(|route| format!("admin {route}")));
    }
    lines
}

pub(super) fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// A port lists the methods of a path when it refuses another one.
fn routes(url: &str, path: &str) -> Vec<String> {
    let request = ureq::options(format!("{url}{}", path.replace(['{', '}'], "")));
    let answer = request.config().http_status_as_error(false).proxy(None).build().call().unwrap();
    let methods = answer.headers().get("allow").into_iter().flat_map(|it| it.to_str().unwrap().split(','));
    methods.map(|method| format!("{path} {method}")).collect()
}

/// An operation's parameters, its body, and its answers except errors.
pub(super) fn described(root: &Value, operation: &Value, route: &str) -> Lines {
    let mut lines = Lines::new();
    for parameter in operation["parameters"].as_array().into_iter().flatten() {
        let [place, name] = ["in", "name"].map(|key| parameter[key].as_str().unwrap());
        let guarantee = Written.guarantee(parameter["required"] == true);
        lines.extend(field(
            root,
            &parameter["schema"],
            Written,
            &format!("{route} {place} {name}"),
            guarantee,
        ));
    }
    for (media, body) in members(&operation["requestBody"]["content"]) {
        lines.extend(fields(root, &body["schema"], Written, &format!("{route} body {media} ")));
    }
    for (status, answer) in members(&operation["responses"]).filter(|(status, _)| status.as_str() < "400") {
        lines.insert(format!("{route} {status}"));
        for (media, body) in members(&answer["content"]) {
            lines.extend(fields(root, &body["schema"], Read, &format!("{route} {status} {media} ")));
        }
    }
    lines
}

/// The fields of errors, and of the messages that the description lacks.
pub(super) fn messages() -> Lines {
    fn of<T: JsonSchema>(usage: Use) -> Lines {
        let settings = match usage {
            Read => SchemaSettings::default().for_serialize(),
            Written => SchemaSettings::default().for_deserialize(),
        };
        let schema = settings.into_generator().into_root_schema_for::<T>().to_value();
        fields(&schema, &schema, usage, &T::schema_name())
    }
    let all = [
        of::<api::BackupProgress>(Read),
        of::<api::BackupRequest>(Written),
        of::<api::BackupSummary>(Read),
        of::<api::BlockCommit>(Read),
        of::<api::CreatedBackup>(Read),
        of::<api::ErrorAnswer>(Read),
        of::<api::EventBlock>(Read),
        of::<api::EventRequest>(Written),
        of::<api::LogFilter>(Read),
        of::<api::OperatorAccount>(Read),
        of::<api::OperatorToken>(Read),
        of::<api::Purged>(Read),
        of::<api::SubscriptionMessage>(Read),
        of::<api::SubscriptionRequest>(Written),
    ];
    all.into_iter().flatten().collect()
}
