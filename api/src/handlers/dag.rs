//! `/dag`, `/dag/{id}` and `/graph`: the chain as a graph of blocks. All blocks are final, so the graph has no forks.

use std::fmt::Write as _;
use std::sync::Arc;

use axum::extract::State;
use axum::http::header::{CONTENT_TYPE, HeaderValue};
use axum::response::IntoResponse as _;
use dgt_api_types::{U64, Vertex};
use ledger::reader::ReadError;
use ledger_types::{BlockHeader, BlockId};

use crate::http::call::Call;
use crate::http::envelope;
use crate::http::error::{ApiResult, ErrorKind};
use crate::http::paging::{Listed, Page};
use crate::http::query::PageRequest;
use crate::reading::committed::{ensure_header_kept, header_at, oldest_header};
use crate::reading::heights::page_of_heights;
use crate::reading::shared::{ApiContext, Pin};

/// How many characters of the block id a vertex label shows.
const LABEL_CHARS: usize = 8;

/// `GET /dag`.
pub(crate) async fn list(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let pin = shared.pin(call.query.head()?, ErrorKind::HeadNotFound)?;
            let page = vertices(shared, &call, pin, &request)?;
            page.respond(&call, &request, pin.id, Ok)
        })
        .await
}

/// `GET /dag/{id}`.
pub(crate) async fn fetch(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    let id = call.path_id()?;
    let pin = shared.pin(call.query.head()?, ErrorKind::HeadNotFound)?;
    let height = shared.api.reader.height_of(&id)?.filter(|height| *height <= pin.height);
    let vertex = vertex_at(&shared, height.ok_or(ErrorKind::BlockNotFound)?, pin)?;
    Ok(envelope::pinned(vertex, &call, pin.id))
}

/// `GET /graph`: a page of the chain as Graphviz text.
pub(crate) async fn graph(State(shared): State<Arc<ApiContext>>, call: Call) -> ApiResult {
    shared
        .heavy(move |shared| {
            let request = call.query.page(&shared.limits)?;
            let pin = shared.pin(call.query.head()?, ErrorKind::HeadNotFound)?;
            let page = vertices(shared, &call, pin, &request)?;
            let content_type = HeaderValue::from_static("text/vnd.graphviz; charset=utf-8");
            Ok(([(CONTENT_TYPE, content_type)], graphviz(&page)).into_response())
        })
        .await
}

/// A vertex needs only a header, so the list includes the base. It is therefore never empty, and always tells the head.
fn vertices(shared: &ApiContext, call: &Call, pin: Pin, request: &PageRequest) -> ApiResult<Page<Vertex>> {
    let (reader, order) = (&shared.api.reader, call.query.order("block_num")?);
    page_of_heights(reader, oldest_header(reader), pin, order, request, |height| {
        vertex_at(shared, height, pin)
    })
}

fn graphviz(page: &Page<Vertex>) -> String {
    let mut text = String::from("digraph chain {\n  rankdir=RL;\n  node [shape=box, fontname=monospace];\n");
    let label = |id: &BlockId| id.to_string().chars().take(LABEL_CHARS).collect::<String>();
    for vertex in page.items() {
        let height = vertex.block_num;
        let id = &vertex.id;
        // Writing to a string cannot fail.
        let _ = writeln!(text, "  \"{id}\" [label=\"{height}\\n{}\"];", label(id));
        for parent in &vertex.parents {
            let _ = writeln!(text, "  \"{id}\" -> \"{parent}\";");
        }
    }
    text.push_str("}\n");
    text
}

pub(crate) fn vertex_at(shared: &ApiContext, height: u64, pin: Pin) -> Result<Vertex, ReadError> {
    let reader = &shared.api.reader;
    ensure_header_kept(reader, height)?;
    let header = header_at(reader, height)?;
    let child = if height < pin.height { reader.block_id(height + 1)? } else { None };
    let epoch = shared.api.description.epochs.get(header.epoch)?;
    Ok(Vertex {
        block_num: U64(header.height),
        children: child.into_iter().collect(),
        entries: header.entry_count,
        id: header.id(),
        parents: if header.height == 0 { Vec::new() } else { vec![header.parent] },
        proposer: header.proposer.to_string(),
        proposer_name: epoch.topology.validator(header.proposer).map(|validator| validator.name.clone()),
        state_root_hash: header.state_root,
        time_ms: U64(header.time_ms),
        transactions: header.receipt_count,
        view: U64(header.view),
    })
}

impl Listed for Vertex {
    fn position(&self) -> String {
        format!("{:#018x}", self.block_num.0)
    }

    fn content_bytes(&self) -> usize {
        // This decides where a page ends, so it must not grow with the fields of a vertex.
        size_of::<(BlockId, BlockHeader, Option<BlockId>)>()
    }
}
