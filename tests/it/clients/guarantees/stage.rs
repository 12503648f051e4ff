//! Real nodes in the states in which a client may find one. All but the foreign one have the containers `plain` and
//! `secret`, and in `plain` the row 1.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use tests::client::Client;
use tests::epochs::network_file;
use tests::front;
use tests::node::{Home, Node, Start};
use tests::replicas::follow;
use tests::user::User;

pub(super) struct Stage {
    /// The network's only validator, and the holder of `secret`. Its row has 2.
    pub(super) current: Node,
    /// A replica that follows it, and holds no private values.
    pub(super) stranger: Node,
    /// A replica that was cut off while the row had 1.
    pub(super) stale: Node,
    /// The validator, restored from a backup of that time.
    pub(super) restored: Node,
    pub(super) foreign: Node,
}

impl Stage {
    pub(super) fn new() -> Self {
        let home = Home::new();
        home.user().ok("dgt keygen m0 --key-dir .");
        let member = format!("private.member={}", home.user().read("m0.pub"));
        let start = || Start::new(&home).set(&[&member]).serve();
        let first = start();
        first.user().ok(&format!(
            "dgt member set m0 --node {} --key m0.priv
            dgt container create plain 'id LONG PRIMARY KEY, v LONG' --key m0.priv
            dgt container create secret 'id LONG PRIMARY KEY, v LONG PRIVATE' --key m0.priv
            dgt container put plain id=1 v=1 --key m0.priv",
            first.client().status()["name"]
        ));
        first.stop();
        let backup = home.beside("restored");
        home.user().copy(home.path(), backup.path());
        backup.on_folder("next-start --trust-vote-store").ok();
        let (current, restored) = (start(), backup.start());

        let stranger = follow(&home.beside("stranger"), &home, current.client().url()).serve();
        let stale = stale_replica(Start::new(&home.beside("stale")), &home, current.client());
        current.user().ok("dgt container put plain id=1 v=2 --key m0.priv");
        Self { current, stranger, stale, restored, foreign: home.beside("foreign").start() }
    }

    pub(super) fn user(&self) -> User {
        self.current.operator()
    }

    pub(super) fn position(&self) -> String {
        let client = dgt_client::Client::builder(self.current.client().url()).no_proxy().build().unwrap();
        client.confirm().unwrap().to_string()
    }
}

/// Starts a replica of a validator, and cuts it off once it has the newest block.
pub(super) fn stale_replica(start: Start, validator: &Home, source: &Client) -> Node {
    let (url, is_cut) = (source.url().to_owned(), Arc::new(AtomicBool::new(false)));
    let seen_cut = is_cut.clone();
    let link = front::serve(move |request| {
        let response = request.pass_to(&url);
        if seen_cut.load(Ordering::SeqCst) { Default::default() } else { response }
    });
    let stale = start.arg("--network").arg(network_file(validator)).arg("--follow").arg(link).serve();
    stale.client().wait_same_head(source);
    stale.client().wait_ready();
    is_cut.store(true, Ordering::SeqCst);
    stale
}
