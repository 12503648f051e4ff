//! Relays that keep a command from learning the outcome of its batch.

use std::io;
use std::net::TcpStream;
use std::os::unix::process::CommandExt as _;
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};

use ledger_types::proto::client as proto;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use tests::binary::Ran;
use tests::client::Client;
use tests::front::{Request, serve, serve_at};
use tests::wait::PATIENCE;

use crate::applications::money::bank::Bank;

fn batch_in(post: &Request) -> proto::Batch {
    proto::BatchList::decode(&post.body[..]).unwrap().batches.remove(0)
}

impl Bank {
    /// The URL of a relay that lets the node decide the first batch, and responds to nothing from then on.
    pub(super) fn relay_that_loses_responses(&self) -> String {
        let (node, has_posted) = (self.0.client(0).url().to_owned(), AtomicBool::new(false));
        serve(move |request| {
            if has_posted.load(Ordering::SeqCst) {
                return Vec::new();
            }
            if !request.posts_batches() {
                return request.pass_to(&node);
            }
            has_posted.store(true, Ordering::SeqCst);
            Client::new(&node).decide(&batch_in(&request));
            Vec::new()
        })
    }

    /// The URL of a relay that passes no batch on. The receiver gets each one, with the connection that awaits a response.
    pub(super) fn relay_that_holds_batches(&self) -> (String, Receiver<(proto::Batch, TcpStream)>) {
        let (node, (hold, held)) = (self.0.client(0).url().to_owned(), channel());
        let url = serve_at("127.0.0.1:0", move |request, client| {
            if request.posts_batches() {
                return hold.send((batch_in(&request), client)).map_err(io::Error::other);
            }
            request.pipe(&node, client)
        });
        (url, held)
    }

    /// Sends a signal to a command that has posted its batch. Also returns that batch, which the node has not seen.
    pub(super) fn interrupt(&self, line: &str, signal: Signal) -> (Ran, proto::Batch) {
        let (url, held) = self.relay_that_holds_batches();
        let user = self.0.user().with("DGT_API_URL", url);
        let mut command = user.command(&format!("exec env --default-signal=INT {line}"));
        // In the foreground of a developer's terminal, it would take the signal for Ctrl-C.
        let child = command.process_group(0).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let (batch, _connection) = held.recv_timeout(PATIENCE).unwrap();
        kill_process(Pid::from_child(&child), signal).unwrap();
        (child.wait_with_output().unwrap().into(), batch)
    }
}
