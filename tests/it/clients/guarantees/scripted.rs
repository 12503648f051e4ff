//! A server that plays a role: one of a stage's real nodes, or the current one with a fault. It can also be a
//! [gateway](super::gateway) or a [firewall](super::firewall).

use std::io::{self, Write as _};
use std::net::TcpStream;
use std::sync::Arc;

use dgt_client::api::READY_HEADER;
use ledger_types::proto::client::{Batch, BatchList};
use parking_lot::Mutex;
use prost::Message as _;
use serde_json::Value;
use tests::front::{Request, response};

use super::firewall::Firewall;
use super::gateway::Gateway;

#[derive(Default)]
pub(super) struct Scripted {
    role: String,
    pub(super) received: String,
    /// The batches that it has accepted, and not passed on.
    pub(super) held_back: Vec<Batch>,
    /// The connections that get no answer.
    unanswered: Vec<TcpStream>,
    /// Whether it has been sent a batch in this role.
    has_batch: bool,
    gateway: Arc<Gateway>,
    pub(super) firewall: Arc<Firewall>,
}

impl Scripted {
    pub(super) fn take_role(&mut self, role: &Value) {
        role.as_str().unwrap().clone_into(&mut self.role);
        self.has_batch = false;
    }
}

/// `urls` has the stage's nodes by their names.
pub(super) fn play(
    node: &Mutex<Scripted>,
    urls: &Value,
    mut request: Request,
    mut client: TcpStream,
) -> io::Result<()> {
    let mut node = node.lock();
    node.received += &request.head;
    let (role, is_post) = (node.role.clone(), request.head.starts_with("POST"));
    let is_batch = request.head.starts_with("POST /batches");
    let is_status = request.target().starts_with("/batch_statuses");
    node.has_batch |= is_batch;
    // By whichever route a client asks what its rejection means.
    let is_lookup = node.has_batch && !is_batch && !is_status;
    let backend = match role.as_str() {
        "dead" => return Ok(()),
        "dies at a post" if is_post => {
            "dead".clone_into(&mut node.role);
            return Ok(());
        }
        "frozen" | "silent after a post" if is_post || role == "frozen" => {
            node.unanswered.push(client);
            return Ok(());
        }
        "failing" => return client.write_all(&response("500 Internal Server Error")),
        "busy once" => {
            node.role = "current".to_owned();
            return client.write_all(&response("429 Too Many Requests\r\nretry-after: 2"));
        }
        "balancer" if !request.target().starts_with("/events") => "stale",
        "holds batches back" if is_batch => {
            node.held_back.extend(BatchList::decode(request.body.as_slice())?.batches);
            return client.write_all(&response("202 Accepted"));
        }
        // Clients give up at once after this, so the scenario needs no short timeout that its other steps could miss.
        "holds batches back" if is_status && node.has_batch => {
            return client.write_all(&response("400 Bad Request"));
        }
        "lookups fail" if is_lookup => return client.write_all(&response("500 Internal Server Error")),
        "lookups are not found" if is_lookup => return client.write_all(&response("404 Not Found")),
        "lookups are empty" if is_lookup => return client.write_all(&response("200 OK")),
        "lookups lag" if is_lookup => "stale",
        "lookups lag and lose the position" if is_lookup => {
            drop_position(&mut request);
            "stale"
        }
        "lacks the route for transfers" if request.target().contains("/transfer?") => {
            return client.write_all(&response("404 Not Found"));
        }
        "lacks the route for verdicts" if request.target().contains("/verdict") => {
            return client.write_all(&response("404 Not Found"));
        }
        role => role,
    };
    if let Some(status) = role.strip_prefix("dies after a post with ").filter(|_| is_batch) {
        node.role = format!("down with {status}");
    }
    let (gateway, firewall) = (node.gateway.clone(), node.firewall.clone());
    drop(node);
    let url = urls.get(backend).unwrap_or(&urls["current"]).as_str().unwrap();
    if role.contains("firewall") {
        return firewall.carry(&role, url, &request, &client);
    }
    if let Some(played) = gateway.play(&role, urls, &request, &client) {
        return played;
    }
    let hidden = match backend {
        "drops the headers of dgt" => "\r\ndgt-".to_owned(),
        // When it notices that it is cut off must not decide a scenario.
        "stale" if !request.target().starts_with("/events") => {
            request = request.accepting_stale();
            format!("\r\n{READY_HEADER}")
        }
        _ => return request.pipe(url, client),
    };
    let mut answer = request.pass_to(url);
    while let Some(header) = answer.windows(hidden.len()).position(|it| it == hidden.as_bytes()) {
        answer[header + 2] = b'x';
    }
    client.write_all(&answer)
}

fn drop_position(request: &mut Request) {
    let Some((_, query)) = request.target().split_once('?') else { return };
    let others = Vec::from_iter(query.split('&').filter(|parameter| !parameter.starts_with("seen=")));
    request.head = request.head.replacen(query, &others.join("&"), 1);
}
