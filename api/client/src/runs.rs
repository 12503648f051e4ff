//! `GET /runs`, with which followers copy the chain.

use std::io::Read;
use std::time::Duration;

use dgt_api_types::run_headers;
use ledger_types::BlockId;
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::Result;
use crate::request::{Request, TimeLimit};

/// Consecutive final blocks with their receipts, in the encoding that a node reads. Nothing here is verified.
pub struct Run {
    /// `None` if the node does not have the first block yet. The reader must limit how much it reads.
    pub body: Option<Box<dyn Read + Send>>,
    /// The height and id of the node's newest block.
    pub head: Option<(u64, BlockId)>,
    /// How far the node is behind the network, or `None` if it does not know.
    pub behind: Option<Duration>,
}

impl Client {
    /// Requests the run that starts at `height`, once, from the node in use. The node waits up to `wait` for that
    /// block, which counts towards the client's timeout. `limit` is for the whole request.
    #[doc(hidden)]
    pub fn run(&self, height: u64, wait: Duration, limit: Duration) -> Result<Run> {
        let mut request = Request::get(format!("/runs/{height}")).query("wait", wait.as_secs());
        request.time = TimeLimit::AtMost(limit);
        let opened = self.node().open(&request, &[], None)?;
        let head = opened.header(run_headers::HEIGHT).zip(opened.header(run_headers::HEAD));
        let behind = opened.header(run_headers::BEHIND_MS).map(Duration::from_millis);
        let body: Option<Box<dyn Read + Send>> = match opened.response.status() {
            StatusCode::OK => Some(Box::new(opened.response.into_body().into_reader())),
            StatusCode::NO_CONTENT => None,
            _ => return Err(opened.refuse("200 OK")),
        };
        Ok(Run { body, head, behind })
    }
}
