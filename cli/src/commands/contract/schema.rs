//! Writes the payloads that a JSON Schema allows in the form in which they are typed. The schema is whatever a module's
//! author wrote, so it may be cyclic or no schema at all.

use serde_json::Value;

/// How many parts of the schema are visited, and how deep.
const STEPS: usize = 2_000;
const DEPTH: usize = 8;
/// The most entries that are read of a list or an object.
const ENTRIES: usize = 200;
/// Of a form or a description.
const CHARACTERS: usize = 500;

pub(super) struct Command {
    /// Such as `{"add": {"amount": integer, "note"?: string}}`.
    pub(super) form: String,
    pub(super) description: Option<String>,
}

pub(super) fn commands(schema: &Value) -> Vec<Command> {
    let variants = alternatives(schema).unwrap_or(std::slice::from_ref(schema));
    let mut forms = Forms { root: schema, steps: STEPS };
    let command = |variant: &Value| Command {
        form: shortened(&forms.of(variant, DEPTH)),
        description: variant["description"].as_str().map(|text| shortened(&text.replace('\n', " "))),
    };
    variants.iter().take(ENTRIES).map(command).collect()
}

fn alternatives(schema: &Value) -> Option<&[Value]> {
    schema["oneOf"].as_array().or(schema["anyOf"].as_array()).map(Vec::as_slice)
}

fn shortened(text: &str) -> String {
    text.char_indices()
        .nth(CHARACTERS)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{}...", &text[..end]))
}

struct Forms<'a> {
    root: &'a Value,
    steps: usize,
}

impl Forms<'_> {
    fn of(&mut self, schema: &Value, depth: usize) -> String {
        if depth == 0 || self.steps == 0 {
            return "...".to_owned();
        }
        self.steps -= 1;
        let root = self.root;
        let mut inner = |schema: &Value| self.of(schema, depth - 1);
        let either = |forms: Vec<String>| shortened(&forms.join(" | "));
        if let Some(target) = schema["$ref"].as_str().and_then(|it| root.pointer(it.strip_prefix('#')?)) {
            inner(target)
        } else if let Some(constant) = schema.get("const") {
            constant.to_string()
        } else if let Some(values) = schema["enum"].as_array() {
            either(values.iter().take(ENTRIES).map(Value::to_string).collect())
        } else if let Some(variants) = alternatives(schema) {
            either(variants.iter().take(ENTRIES).map(inner).collect())
        } else if let Some(fields) = schema["properties"].as_object() {
            let required = schema["required"].as_array().map(Vec::as_slice).unwrap_or_default();
            let field = |(name, schema): (&String, &Value)| {
                let name = Value::from(name.as_str());
                format!("{name}{}: {}", if required.contains(&name) { "" } else { "?" }, inner(schema))
            };
            format!("{{{}}}", Vec::from_iter(fields.iter().take(ENTRIES).map(field)).join(", "))
        } else if let Some(items) = schema["prefixItems"].as_array() {
            format!("[{}]", Vec::from_iter(items.iter().take(ENTRIES).map(inner)).join(", "))
        } else if let Some(item) = schema.get("items") {
            format!("[{}, ...]", inner(item))
        } else {
            match &schema["type"] {
                Value::String(kind) => kind.clone(),
                Value::Array(kinds) => {
                    either(kinds.iter().filter_map(Value::as_str).map(str::to_owned).collect())
                }
                _ => "any".to_owned(),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{CHARACTERS, commands};

    fn forms(schema: &Value) -> Vec<String> {
        commands(schema).into_iter().map(|it| it.form).collect()
    }

    #[test]
    fn each_variant_is_shown_as_it_is_typed() {
        let fields = json!({"ids": {"items": {"$ref": "#/$defs/Id"}}, "note": {"type": ["string", "null"]}});
        let add =
            json!({"properties": {"add": {"properties": fields, "required": ["ids"]}}, "required": ["add"]});
        let schema =
            json!({"oneOf": [{"enum": ["count", "reset"]}, add], "$defs": {"Id": {"type": "integer"}}});
        assert_eq!(
            forms(&schema),
            [r#""count" | "reset""#, r#"{"add": {"ids": [integer, ...], "note"?: string | null}}"#]
        );
    }

    #[test]
    fn a_cyclic_or_senseless_schema_gives_a_short_text() {
        let cyclic = json!({"prefixItems": vec![json!({"$ref": "#"}); 1_000]});
        assert_eq!(forms(&cyclic)[0].len(), CHARACTERS + 3);
        assert_eq!(forms(&json!(7)), ["any"]);
    }
}
