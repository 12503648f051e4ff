//! The parameters of routes.

use serde_json::{Value, json};

use crate::http::error::ErrorKind;

#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Parameter {
    PathId,
    /// The same for a block, which has other names, too.
    PathBlock,
    PathAccount,
    PathAddress,
    PathChunk,
    /// A height with this description.
    PathHeight(&'static str),
    PathName,
    PathToken,
    /// A text parameter with this name and description.
    Text(&'static str, &'static str),
    RowKey,
    TransferId,
    IdempotencyKey,
    KeyOwner,
    Head,
    /// The `head` of a route that reads only the newest block. The text says where the past can be had.
    NewestHead(&'static str),
    /// The beginning of a period, with this description.
    FirstBlock(&'static str),
    LastBlock,
    Start,
    Resumable,
    Limit,
    /// A `limit` parameter with a route-specific default and maximum. The string is its description, which must state
    /// both values.
    OwnLimit(&'static str),
    IdPrefix,
    Keys,
    Signer,
    Family,
    Reverse(&'static str),
    Ids,
    IdsRequired,
    Wait,
    Verdict,
    Receipts,
    WaitForBlock,
    Prefix,
    Prefixes,
    Private,
    Complete,
    WithUsage,
    AsObjects,
    /// The position of a route that follows blocks.
    Bookmark,
    WaitForItems,
    Selectors,
    Dropped,
    WantedCopies,
    WaitForCopies,
    Proof,
    Height,
    FromEpoch,
    LastEventId,
    LastBookmark,
    After,
    Seen,
    Fresh,
    Stale,
}

use Parameter::*;

/// An id, a height, a day or an instant.
const MOMENT: &str = "^([0-9a-f]{128}|[0-9]+|[0-9]{4}-.+)$";

impl Parameter {
    pub(crate) fn chooses_block(&self) -> bool {
        self.block_name().is_some() || *self == PathBlock
    }

    /// The name of a query parameter that chooses a block.
    pub(crate) fn block_name(&self) -> Option<&'static str> {
        match self {
            Head | NewestHead(_) => Some("head"),
            FirstBlock(_) => Some("from"),
            LastBlock => Some("to"),
            Height => Some("height"),
            _ => None,
        }
    }

    /// What choosing a block by this parameter can fail with.
    pub(crate) fn errors_of_block(&self) -> impl Iterator<Item = &'static ErrorKind> + use<> {
        use ErrorKind::*;
        let of_any: &[ErrorKind] = match self.chooses_block() {
            true => &[HeightInvalid, HistoryNotKept, InstantInvalid, InstantOpen, InstantTooEarly],
            false => &[],
        };
        let own: &[ErrorKind] = match self {
            NewestHead(_) => &[InvalidResourceId, PastNotServed],
            FirstBlock(_) | Height => &[BlockNotFound],
            _ => &[],
        };
        of_any.iter().chain(own)
    }

    pub(crate) fn past_elsewhere(&self) -> Option<&'static str> {
        if let NewestHead(advice) = self { Some(advice) } else { None }
    }

    pub(crate) fn describe(&self) -> Value {
        let id = json!({"type": "string", "pattern": "^[0-9a-f]{128}$"});
        let text = |pattern: &str| json!({"type": "string", "pattern": pattern});
        let (place, name, required, schema, description) = match self {
            PathId => ("path", "id", true, id, "The id: 128 lower-case hex characters."),
            PathAccount => {
                let description = "The account: `0x` and 44 lower-case hex characters.";
                ("path", "account", true, text("^0x[0-9a-f]{44}$"), description)
            }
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
            PathToken => ("path", "token", true, text("^[A-Z0-9]{3,12}$"), "The token's id."),
            Text(name, description) => ("query", *name, false, json!({"type": "string"}), *description),
            TransferId => {
                let schema = json!({"type": "string", "minLength": 1, "maxLength": 64});
                ("query", "id", true, schema, "The transfer id, of up to 64 bytes. Write a `+` as `%2B`.")
            }
            IdempotencyKey => {
                let schema = json!({"type": "string", "minLength": 1, "maxLength": 255});
                (
                    "query",
                    "key",
                    true,
                    schema,
                    "The idempotency key, of up to 255 bytes. Write a `+` as `%2B`.",
                )
            }
            KeyOwner => {
                let description =
                    "The key that families see as the signer: a role's, a member's id or a plain key.";
                ("query", "signer", true, text("^([0-9a-f]{64}|0[23][0-9a-f]{64})$"), description)
            }
            RowKey => {
                let description = "The row's key. Give a composite key as a JSON array, any other as text.";
                ("query", "key", true, json!({"type": "string"}), description)
            }
            WaitForBlock => {
                let schema = json!({"type": "integer", "minimum": 0});
                ("query", "wait", false, schema, "How many seconds to wait for the block. The default is 0.")
            }
            PathBlock => ("path", "id", true, text(MOMENT), "The block's id or height, or a day or instant."),
            Head => {
                let description = "Read as of this block. Give a block id, a height, an instant, or a day, which \
                                   means the end of that day. Times are in UTC unless they name a zone. Defaults to \
                                   the newest block.";
                ("query", "head", false, text(MOMENT), description)
            }
            NewestHead(_) => {
                let description = "Must be the newest block, because this route cannot read the past.";
                ("query", "head", false, text(MOMENT), description)
            }
            FirstBlock(description) => ("query", "from", false, text(MOMENT), *description),
            LastBlock => {
                let description = "The period's last day, instant or block. Defaults to the newest block.";
                ("query", "to", false, text(MOMENT), description)
            }
            Start => (
                "query",
                "start",
                false,
                json!({"type": "string"}),
                "Where the page begins: `paging.next_position` of the previous page.",
            ),
            Resumable => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                let description = "Use paging positions that stay valid at newer blocks, even if their item is \
                                   deleted. After error 113, you can then continue the list without `head`.";
                ("query", "resumable", false, schema, description)
            }
            Limit => {
                let schema = json!({"type": "integer", "minimum": 1, "maximum": i64::MAX});
                (
                    "query",
                    "limit",
                    false,
                    schema,
                    "The maximum number of items on a page. The default is 100, the maximum 1,000.",
                )
            }
            OwnLimit(description) => {
                let schema = json!({"type": "integer", "minimum": 1, "maximum": i64::MAX});
                ("query", "limit", false, schema, *description)
            }
            IdPrefix => {
                ("query", "id", true, text("^[0-9a-f]{8,128}$"), "An id, or at least its first 8 characters.")
            }
            Keys => {
                let schema =
                    text("^(([0-9a-f]{2}){32,33}|0x[0-9a-f]{44})(,(([0-9a-f]{2}){32,33}|0x[0-9a-f]{44}))*$");
                ("query", "key", true, schema, "Public keys or accounts, separated by commas.")
            }
            Signer => {
                let description = "Return only transactions signed by this key. The search stops after 100 ms, so \
                                   follow `paging.next` even if the page is short or empty.";
                ("query", "signer", false, text("^[0-9a-fA-F]{64}([0-9a-fA-F]{2})?$"), description)
            }
            Family => {
                let description = "Return only transactions of this family. Paging works as for `signer`.";
                ("query", "family", false, json!({"type": "string"}), description)
            }
            Reverse(key) => {
                let schema = json!({"type": "string", "enum": ["", "false", key]});
                ("query", "reverse", false, schema, "Reverse the order of the list.")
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
                    "How many seconds to wait until PENDING batches are committed or rejected. The node limits the \
                     wait, and waits at most 3 s for UNKNOWN batches.",
                )
            }
            Verdict => {
                let description = "How many seconds to wait until the batches are committed or rejected. The response \
                                   then contains their statuses in `data`. The node limits the wait.";
                ("query", "verdict", false, json!({"type": "integer", "minimum": 0}), description)
            }
            Receipts => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                (
                    "query",
                    "receipts",
                    false,
                    schema,
                    "Add the receipts to the status of each COMMITTED batch.",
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
                let description = "Add the private columns, and their status as `_private` or `private_status`. The \
                                   request needs a token with the right to private values.";
                ("query", "private", false, schema, description)
            }
            WithUsage => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                ("query", "usage", false, schema, "Add each container's size and its owner's member.")
            }
            AsObjects => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                ("query", "objects", false, schema, "Add `row` to each item: an object by column names.")
            }
            Selectors => {
                let description = "The event types, separated by commas. A final `*` matches any text. To filter by \
                                   attributes, give a JSON array of objects with `event_type` and `filters`.";
                ("query", "select", true, json!({"type": "string"}), description)
            }
            Bookmark => {
                let description = "Continue after this `position` of an earlier response.";
                ("query", "position", false, json!({"type": "string"}), description)
            }
            LastBookmark => {
                let description = "The same as `position`, over which it takes precedence.";
                ("header", "Last-Event-ID", false, json!({"type": "string"}), description)
            }
            WaitForItems => {
                let description = "If there are no items, wait up to this many seconds for one. The default is 0. The \
                                   node limits the wait.";
                ("query", "wait", false, json!({"type": "integer", "minimum": 0}), description)
            }
            Complete => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                let description = "Whether to return an error if any private values are missing or invalid. The default \
                                   is `true` for a query, and `false` for rows, which each have a status.";
                ("query", "complete", false, schema, description)
            }
            WantedCopies => {
                let description = "How many holders must store the rows. The default is two holders, or two nodes if \
                                   only one holder has nodes. If the holders have only one node, that is enough.";
                ("query", "copies", false, json!({"type": "integer", "minimum": 0}), description)
            }
            WaitForCopies => {
                let description = "How many seconds to wait for enough copies, at most 5. The response comes as soon as \
                                   `copies.is_final`, without the remaining nodes' reports. `dropped` is then ignored.";
                ("query", "wait", false, json!({"type": "integer", "minimum": 0}), description)
            }
            Dropped => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                let description = "Also report the nodes of former holders that have not yet erased the values. \
                                   Each such report contains `trouble`.";
                ("query", "dropped", false, schema, description)
            }
            Proof => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                ("query", "proof", false, schema, "Return a proof, even if there is no value.")
            }
            Height => {
                let description =
                    "The block's height or id, or a day or instant. The default is the newest block.";
                ("query", "height", false, text(MOMENT), description)
            }
            FromEpoch => {
                let description =
                    "Omit the proofs of epochs before this one. A long list of epochs is truncated.";
                ("query", "from_epoch", false, text("^[0-9]+$"), description)
            }
            After => {
                let description = "A batch id. The node first waits up to 10 s for that batch to commit.";
                ("query", "after", false, id, description)
            }
            Seen => {
                let description = "The header `dgt-position` of an earlier response. The node waits up to 2 s for \
                                   that block, so the read never returns older data.";
                ("query", "seen", false, text("^[0-9]{1,19}:[0-9a-f]{128}(:[0-9a-f]{64})?$"), description)
            }
            Fresh => {
                let description = "With `true`, the node first waits up to 5 s for every block that is final now, \
                                   so the read is current. A number sets another limit in seconds. Needs protocol 5.";
                ("query", "fresh", false, text("^(true|false|[0-9]{1,9})$"), description)
            }
            Stale => {
                let schema = json!({"type": "string", "enum": ["true", "false"]});
                let description = "With `true`, a node that is not ready serves its newest containers, accounts and \
                                   query results, which may be out of date, instead of returning error 153.";
                ("query", "stale", false, schema, description)
            }
            LastEventId => {
                let schema = text("^[0-9]+(:[0-9a-f]{128}(:[0-9a-f]{64})?)?$");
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
