//! Lists the fields of a JSON schema. The lines have no names of schemas, because clients never see those.

use serde_json::Value;

use super::Lines;

pub(super) use Use::{Read, Written};

/// What a user does with a document. A reader relies on the fields that are required, and a writer on the others.
#[derive(Clone, Copy)]
pub(super) enum Use {
    Read,
    Written,
}

/// One line for each field and for each of its fixed values. They begin with `path`. References lead into `root`.
pub(super) fn fields(root: &Value, schema: &Value, usage: Use, path: &str) -> Lines {
    field(root, schema, usage, path, "")
}

pub(super) fn field(root: &Value, schema: &Value, usage: Use, path: &str, guarantee: &str) -> Lines {
    if let Some(reference) = schema["$ref"].as_str() {
        return field(root, root.pointer(&reference[1..]).unwrap(), usage, path, guarantee);
    }
    let list = |key: &str| schema[key].as_array().into_iter().flatten();
    let choices = list("oneOf").chain(list("anyOf"));
    let mut lines = Lines::from_iter(choices.flat_map(|choice| field(root, choice, usage, path, guarantee)));
    if lines.is_empty() {
        let kinds = Vec::from_iter(list("type").chain([&schema["type"]]).filter_map(Value::as_str));
        let kinds = if kinds.is_empty() { "any".to_owned() } else { kinds.join(" or ") };
        lines.insert(format!("{path}: {kinds}{guarantee}"));
    }
    lines.extend(list("enum").chain(schema.get("const")).map(|value| format!("{path} = {value}")));
    for (key, step) in [("items", "[]"), ("additionalProperties", ".*")] {
        if schema[key].is_object() {
            lines.extend(fields(root, &schema[key], usage, &format!("{path}{step}")));
        }
    }
    for (name, property) in schema["properties"].as_object().into_iter().flatten() {
        let guarantee = usage.guarantee(list("required").any(|it| it == name));
        lines.extend(field(root, property, usage, &format!("{path}.{name}"), guarantee));
    }
    lines
}

impl Use {
    pub(super) fn guarantee(self, is_required: bool) -> &'static str {
        match (self, is_required) {
            (Read, true) => ", always",
            (Written, false) => ", optional",
            _ => "",
        }
    }
}
