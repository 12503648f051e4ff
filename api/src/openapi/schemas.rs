//! The schemas of the responses. A property is always present unless its schema leaves it out of the `required` list.

#![allow(clippy::needless_pass_by_value, reason = "passing schemas by value keeps the tables readable")]

use serde_json::{Map, Value, json};

use crate::obstacle::ObstacleKind;

pub(super) fn all() -> Map<String, Value> {
    let groups = [envelopes(), chain(), activity(), finality(), money(), containers(), node()];
    groups.into_iter().flatten().map(|(name, schema)| (name.to_owned(), schema)).collect()
}

/// The schema of a request's body. An empty name means a binary body.
pub(super) fn body(name: &str) -> Value {
    match name {
        "Ids" => json!({"type": "array", "items": id(), "minItems": 1, "maxItems": 1000}),
        "Sql" => with_optional(json!({"parameters": array(json!({})), "sql": text()}), &["parameters"]),
        _ => json!({"type": "string", "format": "binary"}),
    }
}

pub(super) fn reference(schema: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{schema}")})
}

#[rustfmt::skip]
fn envelopes() -> Vec<(&'static str, Value)> {
    let error = object(json!({"code": {"type": "integer"}, "message": text(), "title": text()}));
    let value = |data| with_optional(json!({"data": data, "head": id(), "link": text()}), &[]);
    vec![
        ("Any", json!({"type": "object"})),
        ("BatchAnswer", answer(reference("Batch"))),
        ("BatchList", list("Batch")),
        ("BatchStatuses", with_optional(json!({"data": array(reference("BatchStatus")), "link": text()}), &["link"])),
        ("BlockAnswer", answer(reference("Block"))),
        ("BlockList", list("Block")),
        ("CertificateAnswer", answer(reference("Certificate"))),
        ("Error", object(json!({"error": error}))),
        ("Families", answer(array(reference("Family")))),
        ("Gates", answer(array(object(json!({"cluster": text(), "gate": reference("Validator")}))))),
        ("Health", object(json!({"status": text()}))),
        ("HistoryAnswer", answer(reference("History"))),
        ("InclusionAnswer", answer(reference("Inclusion"))),
        ("Link", object(json!({"link": text()}))),
        ("Outcomes", answer(array(reference("Outcome")))),
        ("Paging", with_optional(
            json!({"limit": nullable("integer"), "next": text(), "next_position": text(), "start": nullable("string")}),
            &["next", "next_position"],
        )),
        ("Peers", answer(array(text()))),
        ("Receipts", with_optional(json!({"data": array(reference("Receipt")), "link": text()}), &["link"])),
        ("ResultSet", object(json!({
            "columns": array(text()), "head": id(), "height": {"type": "integer"},
            "rows": array(array(json!({"type": ["boolean", "null", "number", "string"]}))),
        }))),
        ("StateList", list("Value")),
        ("Status", answer(reference("Node"))),
        ("TopologyAnswer", answer(reference("Network"))),
        ("TransactionAnswer", answer(reference("Transaction"))),
        ("TransactionList", list("Transaction")),
        ("ValueAnswer", json!({"oneOf": [value(base64()), value(reference("StateProof"))]})),
        ("VertexAnswer", value(reference("Vertex"))),
        ("VertexList", list("Vertex")),
        ("Votes", answer(array(reference("CastVote")))),
    ]
}

#[rustfmt::skip]
fn money() -> Vec<(&'static str, Value)> {
    let amount = json!({"type": "string", "pattern": r"^-?[0-9]+(\.[0-9]+)?$"});
    let account = json!({"type": "string", "pattern": "^0x[0-9a-f]{44}$"});
    let flag = json!({"type": "boolean"});
    let integer = json!({"type": "integer"});
    let summary = json!({
        "account": account, "address": address(), "balance": amount, "frozen": flag, "limit": amount, "on": flag,
        "spend_period": integer,
    });
    let mut whole = summary.clone();
    whole["holds"] = array(object(json!({
        "amount": amount, "arbiter": nullable("string"), "name": text(), "payee": account, "until_ms": number(),
    })));
    whole["owners"] = reference("Signers");
    whole["tokens"] = array(object(json!({
        "amount": amount, "kind": {"type": "string", "enum": ["fungible", "unique"]}, "token": text(),
    })));
    whole["truncated"] = flag.clone();
    let gate = with_optional(
        json!({"addr": text(), "cluster": text(), "gate": reference("Validator"), "this": flag}),
        &["cluster", "gate", "this"],
    );
    vec![
        ("Account", object(whole)),
        ("AccountAnswer", pinned("Account")),
        ("AccountList", list("AccountSummary")),
        ("AccountSummary", object(summary)),
        ("Aliases", object(json!({
            "data": array(object(json!({"account": account, "id": account, "name": nullable("string")}))),
            "head": id(), "link": text(), "truncated": flag,
        }))),
        ("BalanceChange", object(json!({
            "balance": amount, "block_num": number(), "change": amount, "tid": nullable("string"), "time_ms": number(),
            "transaction_id": id(), "verb": text(), "with": text(),
        }))),
        ("BalanceChangeList", list("BalanceChange")),
        ("Coin", object(json!({
            "admin": account, "burns_left": integer, "burnt": amount, "circulating": amount, "consortium": account,
            "decimals": integer, "issued_ms": number(), "issuers": reference("Signers"), "limit": amount, "name": text(),
            "pools": object(json!({"foundation": amount, "minting": amount, "sale": amount})),
            "signers": reference("Signers"), "spend_period": integer, "supply": amount, "symbol": nullable("string"),
            "total": amount,
        }))),
        ("CoinAnswer", pinned("Coin")),
        ("LegacyGates", answer(json!({"type": "object", "additionalProperties": gate}))),
        ("Signers", object(json!({"members": array(account), "needed": integer}))),
    ]
}

#[rustfmt::skip]
fn containers() -> Vec<(&'static str, Value)> {
    let flag = json!({"type": "boolean"});
    let one_of = |texts: &[&str]| json!({"type": "string", "enum": texts});
    let types = r"^(BOOL|BYTE|SHORT|INTEGER|LONG|FLOAT|DOUBLE|DECIMAL\([0-9]+,[0-9]+\)|STRING|BLOB|TIMESTAMP)$";
    vec![
        ("Cell", json!({
            "type": ["boolean", "number", "string", "null"],
            "description": "A TIMESTAMP is ISO 8601 text, a BLOB is hex, and a DECIMAL or an integer beyond 2^53 is decimal text.",
        })),
        ("Column", object(json!({"indexed": flag, "name": text(), "not_null": flag, "type": {"type": "string", "pattern": types}}))),
        ("Container", object(json!({
            "address": address(), "columns": array(reference("Column")), "id": id(), "insert_only": flag,
            "keep_ms": nullable("integer"), "key": array(text()), "kind": one_of(&["COLLECTION", "TIME_SERIES"]),
            "name": text(), "owner": text(), "writers": array(text()),
        }))),
        ("ContainerAnswer", pinned("Container")),
        ("ContainerList", list("Container")),
        ("Row", object(json!({"address": address(), "values": array(reference("Cell"))}))),
        ("RowList", list("Row")),
        ("RowProof", object(json!({
            "block": reference("FinalBlock"), "columns": array(text()), "container": text(), "key": text(),
            "state": array(object(json!({"address": address(), "proof": base64(), "value": nullable("string")}))),
            "status": one_of(&["PRESENT", "ABSENT", "EXPIRED", "NO_CONTAINER"]),
            "values": {"type": ["array", "null"], "items": reference("Cell")},
        }))),
        ("RowsAnswer", json!({"oneOf": [reference("RowList"), pinned("RowProof")]})),
    ]
}

#[rustfmt::skip]
fn chain() -> Vec<(&'static str, Value)> {
    let invalid = with_optional(json!({"id": id(), "message": text()}), &["message"]);
    let state_change = with_optional(
        json!({"address": address(), "type": {"type": "string", "enum": ["SET", "DELETE"]}, "value": base64()}),
        &["value"],
    );
    let attribute = with_optional(json!({"key": text(), "value": text()}), &["key", "value"]);
    let event = with_optional(
        json!({"attributes": array(attribute), "data": base64(), "event_type": text()}),
        &["data", "event_type"],
    );
    let status = json!({"type": "string", "enum": ["COMMITTED", "INVALID", "PENDING", "UNKNOWN"]});
    vec![
        ("Batch", object(json!({
            "header": object(json!({"signer_public_key": text(), "transaction_ids": array(id())})),
            "header_signature": id(),
            "trace": {"type": "boolean"},
            "transactions": array(reference("Transaction")),
        }))),
        ("BatchStatus", with_optional(
            json!({"id": id(), "invalid_transactions": array(invalid), "reason": text(), "status": status}), &["reason"],
        )),
        ("Block", object(json!({
            "batches": array(reference("Batch")),
            "header": object(json!({
                "batch_ids": array(id()), "block_num": number(), "consensus": base64(), "previous_block_id": text(),
                "signer_public_key": text(), "state_root_hash": hash(),
            })),
            "header_signature": id(), "time_ms": number(),
        }))),
        ("Outcome", object(json!({
            "block_num": number(), "events": array(event.clone()), "id": id(), "time_ms": number(),
        }))),
        ("Receipt", object(json!({
            "data": array(base64()), "events": array(event), "id": id(), "state_changes": array(state_change),
        }))),
        ("Transaction", object(json!({
            "header": object(json!({
                "batcher_public_key": text(), "dependencies": array(text()), "family_name": text(),
                "family_version": text(), "inputs": array(text()), "nonce": text(), "outputs": array(text()),
                "payload_sha512": text(), "signer_public_key": text(),
            })),
            "header_signature": id(),
            "payload": base64(),
        }))),
        ("Value", object(json!({"address": address(), "data": base64()}))),
        ("Vertex", object(vertex())),
    ]
}

fn vertex() -> Value {
    json!({
        "block_num": number(), "children": array(id()), "entries": {"type": "integer"}, "id": id(),
        "parents": array(id()), "proposer": text(), "proposer_name": nullable("string"), "state_root_hash": hash(),
        "time_ms": number(), "transactions": {"type": "integer"}, "view": number(),
    })
}

/// The schemas of searches, histories and consensus activity.
#[rustfmt::skip]
fn activity() -> Vec<(&'static str, Value)> {
    let time = || nullable("number");
    let mut timed_vertex = vertex();
    timed_vertex["final_ms"] = time();
    vec![
        ("LiveBlocks", object(json!({
            "blocks": array(object(timed_vertex)), "finality_ms": object(json!({"p50": time(), "p99": time()})),
            "transactions_total": number(),
        }))),
        ("LiveEvent", json!({"oneOf": [reference("Node"), reference("LiveBlocks"), reference("View")]})),
        ("Matches", answer(array(object(json!({
            "block_id": nullable("string"), "block_num": nullable("string"), "id": id(),
            "kind": {"type": "string", "enum": ["block", "batch", "transaction", "rejected", "pending"]},
        }))))),
        ("Rejections", answer(array(object(json!({
            "batch_id": id(), "message": text(), "reason": {"type": "integer"}, "transaction_id": id(),
        }))))),
        ("Revision", object(json!({
            "block_id": id(), "block_num": number(), "time_ms": number(), "transactions": array(id()),
            "value": nullable("string"),
        }))),
        ("RevisionList", object(json!({
            "data": array(reference("Revision")), "head": id(), "link": text(), "oldest_state": number(),
            "paging": reference("Paging"),
        }))),
        ("Speed", answer(object(json!({
            "interval_seconds": {"type": "integer"},
            "intervals": array(object(json!({
                "longest_ms": time(), "mean_ms": time(), "transactions": {"type": "integer"},
            }))),
        })))),
        ("View", object(json!({
            "block_id": nullable("string"), "block_num": nullable("string"), "certified_ms": time(), "epoch": number(),
            "final_ms": time(), "leader": text(), "notarized_ms": time(), "nullified_ms": time(),
            "outcome": {"type": "string", "enum": ["OPEN", "NOTARIZED", "FINAL", "NULLIFIED"]}, "view": number(),
            "votes": {"type": "object", "additionalProperties": array(time())},
        }))),
        ("Views", answer(array(reference("View")))),
    ]
}

#[rustfmt::skip]
fn finality() -> Vec<(&'static str, Value)> {
    let kind = || json!({"type": "string", "enum": ["FINALIZE", "NOTARIZE", "NULLIFY"]});
    vec![
        ("CastVote", object(json!({
            "block_id": id(), "block_num": number(), "cluster": text(), "from_view": number(), "kind": kind(), "name": text(),
            "signature": text(), "validator": text(), "view": number(), "vote_key": hash(),
        }))),
        ("Certificate", with_optional(json!({
            "certificate": base64(), "epoch": number(), "epochs": array(reference("Epoch")), "headers": array(base64()),
            "sections": array(object(json!({
                "cluster": {"type": "integer"}, "name": text(), "signers": array(reference("Vote")),
            }))),
            "statement": object(json!({"block_id": id(), "block_num": number(), "kind": kind(), "view": number()})),
        }), &["epochs"])),
        ("Committee", with_optional(json!({
            "clusters": array(object(json!({"name": text(), "validators": array(object(json!({
                "delegate": {"type": "boolean"}, "name": text(), "net_key": hash(), "vote_key": hash(),
            })))}))),
            "quorum": {"const": "nodes"},
        }), &["quorum"])),
        ("Epoch", object(json!({
            "certificate": nullable("string"), "epoch": number(), "header": base64(), "topology": reference("Committee"),
        }))),
        ("FinalBlock", with_optional(json!({
            "block_num": number(), "certificate": nullable("string"), "epochs": array(reference("Epoch")),
            "headers": array(base64()), "id": id(),
        }), &["epochs"])),
        ("History", object(json!({
            "addresses": {"type": "object", "additionalProperties": text()}, "cfg_hash": hash(), "epoch": number(),
            "epochs": array(reference("Epoch")), "first_network_id": hash(), "network_file": text(), "network_id": hash(),
            "rollbacks": array(object(json!({"block_id": id(), "height": number(), "network_id": hash()}))),
            "topology": reference("Committee"),
        }))),
        ("Inclusion", object(json!({
            "block": reference("FinalBlock"), "content": base64(), "domain": text(), "id": id(),
            "leaf_count": {"type": "integer"}, "leaf_index": {"type": "integer"}, "path": array(hash()),
            "root": {"type": "string", "enum": ["entries_root", "receipts_root"]},
            "transaction_index": {"type": "integer"},
        }))),
        ("StateProof", object(json!({
            "address": address(), "block": reference("FinalBlock"), "proof": base64(), "value": nullable("string"),
        }))),
        ("Vote", object(json!({
            "from_view": number(), "kind": kind(), "name": text(), "signature": text(), "validator": text(),
            "vote_key": hash(),
        }))),
    ]
}

#[rustfmt::skip]
fn node() -> Vec<(&'static str, Value)> {
    let transition = |stages: &[&str]| object(json!({"detail": text(), "stage": {"type": "string", "enum": stages}}));
    let children = |schema: &str| json!({"type": "object", "additionalProperties": reference(schema)});
    vec![
        ("Cluster", object(json!({
            "children": children("Validator"), "maxpeer": {"type": "integer"}, "name": text(), "segment": text(),
            "type": {"const": "cluster"},
        }))),
        ("Family", object(json!({
            "commands": array(text()), "name": text(), "names": array(text()), "namespaces": array(text()),
            "version": text(),
        }))),
        ("Network", object(json!({
            "cfg_hash": hash(), "children": children("Cluster"), "type": {"const": "network"},
        }))),
        ("Node", object(json!({
            "endpoint": text(),
            "node": with_optional(json!({
                "catching_up": json!({"oneOf": [{"type": "null"}, object(json!({
                    "blocks_per_second": {"type": "integer"}, "remaining_seconds": nullable("integer"),
                }))]}),
                "change": text(), "disk_free_bytes": nullable("string"), "epoch": number(),
                "joining": transition(&["waits", "follows", "ready"]), "leaving": transition(&["serves", "done"]),
                "duty": {"type": "string", "enum": ["votes", "asks", "forgot", "silent", "follows", "observes"]},
                "fault": nullable("string"), "final_height": number(), "head": id(), "heard": {"type": "integer"}, "height": number(),
                "following": object(json!({
                    "behind_ms": {"type": "integer"},
                    "sources": array(object(json!({"source": text(), "trouble": nullable("string")}))),
                })),
                "is_quorum_heard": {"type": "boolean"}, "is_ready": {"type": "boolean"}, "lag": number(),
                "leader": text(), "leader_name": nullable("string"),
                "links": array(object(json!({
                    "clock_offset_ms": nullable("integer"), "endpoint": text(), "is_up": {"type": "boolean"},
                    "final_height": nullable("string"), "trouble": nullable("string"), "validator": text(),
                    "is_voting": nullable("boolean"), "name": nullable("string"), "version": nullable("string"),
                    "disk_free_bytes": nullable("string"), "uptime_seconds": nullable("integer"),
                }))),
                "may_fail": nullable("integer"), "name": text(), "network_id": hash(),
                "network_state": {"type": ["string", "null"], "enum": ["INIT_WAIT", "STABLE", "UNSTABLE", "WAIT", null]},
                "obstacle": json!({"oneOf": [{"type": "null"}, object(json!({
                    "detail": text(), "kind": {"type": "string", "enum": ObstacleKind::ALL},
                }))]}),
                "uptime_seconds": {"type": "integer"}, "validator_name": nullable("string"), "voting": {"type": "integer"},
                "offenders": array(object(json!({
                    "epoch": number(), "evidence": text(), "name": text(), "validator": text(), "view": number(),
                }))),
                "pool_batches": {"type": "integer"}, "quorum": {"type": "integer"},
                "role": {"type": "string", "enum": ["leader", "validator", "observer"]},
                "time_ms": number(), "validators": {"type": "integer"}, "version": text(), "view": number(),
            }), &["change", "following", "joining", "leaving"]),
            "peers": array(object(json!({"endpoint": text()}))),
        }))),
        ("Validator", object(json!({
            "delegate": {"type": "boolean"}, "mnemonic": text(), "name": text(), "net_key": hash(),
            "node_state": {"type": "string", "enum": ["active", "inactive"]},
            "role": {"type": "string", "enum": ["leader", "plink"]}, "type": {"const": "peer"}, "validator": text(),
            "vote_key": hash(),
        }))),
    ]
}

/// An envelope with `data` and a link.
fn answer(data: Value) -> Value {
    object(json!({"data": data, "link": text()}))
}

/// An envelope with one item, and the id of the block (`head`) at which the item was read.
fn pinned(item: &str) -> Value {
    object(json!({"data": reference(item), "head": id(), "link": text()}))
}

/// The schema of a response envelope that holds one page of items.
fn list(item: &str) -> Value {
    object(
        json!({"data": array(reference(item)), "head": id(), "link": text(), "paging": reference("Paging")}),
    )
}

fn object(properties: Value) -> Value {
    with_optional(properties, &[])
}

/// An object with only these properties. Those named in `optional` may be omitted.
fn with_optional(properties: Value, optional: &[&str]) -> Value {
    let names = properties.as_object().into_iter().flat_map(Map::keys);
    let required: Vec<_> = names.filter(|name| !optional.contains(&name.as_str())).collect();
    json!({"type": "object", "required": required, "additionalProperties": false, "properties": properties})
}

fn array(items: Value) -> Value {
    json!({"type": "array", "items": items})
}

fn nullable(kind: &str) -> Value {
    json!({"type": [kind, "null"]})
}

fn text() -> Value {
    json!({"type": "string"})
}

fn base64() -> Value {
    json!({"type": "string", "contentEncoding": "base64"})
}

/// A 64-bit number. It is a string, because many JSON parsers lose precision above 2^53.
fn number() -> Value {
    json!({"type": "string", "pattern": "^[0-9]+$"})
}

fn id() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-f]{128}$"})
}

fn hash() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-f]{64}$"})
}

fn address() -> Value {
    json!({"type": "string", "pattern": "^[0-9a-f]{70}$"})
}
