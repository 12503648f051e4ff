//! Helpers that run commands against the nodes of a test network and add machines to that network.

use std::process::Command;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use serde_json::Value;
use tests::binary::{Ran, run};
use tests::client::Client;
use tests::load::{key, set};
use tests::node::{Home, Node, Start};
use tests::testnet::{Testnet, free_ports, wait};
use txfamilies::sign_batch;

pub(crate) const ADMIN: &str = "--key net/keys/admin.priv";
pub(crate) const SECOND_ADMIN: &str = "--key second.priv";

/// Builds a `dgt` command that runs in the parent of the network's folder. Unless `line` contains `--url`, the command
/// talks to the first running node.
pub(crate) fn command(network: &Testnet, line: &str) -> Command {
    let mut command = network.home(0).command();
    command.env("DGT_API_URL", network.client(network.running()[0]).url());
    command.args(line.trim_start_matches("dgt ").split_whitespace());
    command
}

pub(crate) fn dgt(network: &Testnet, line: &str) -> Ran {
    run(&mut command(network, line))
}

/// Finds a suggested command in `printed`: the first line that starts with `beginning`.
#[track_caller]
pub(crate) fn suggested<'a>(printed: &'a str, beginning: &str) -> &'a str {
    let found = printed.lines().map(str::trim).find(|line| line.starts_with(beginning));
    found.unwrap_or_else(|| panic!("no `{beginning}` in:\n{printed}"))
}

#[track_caller]
pub(crate) fn assert_says(printed: &str, words: &str) {
    assert!(printed.contains(words), "no {words:?} in:\n{printed}");
}

/// Repeats a command until its output contains `words`.
pub(crate) fn wait_for_words(network: &Testnet, line: &str, words: &str) -> String {
    wait(&format!("`{line}` says {words:?}"), || {
        let printed = dgt(network, line).ok();
        if printed.contains(words) { Ok(printed) } else { Err(printed) }
    })
}

pub(crate) fn status(node: &Client) -> Value {
    node.get("/status")["data"]["node"].take()
}

pub(crate) fn wait_votes_in(node: &Client, epoch: u64) {
    wait(&format!("{} votes in epoch {epoch}", node.url()), || {
        let status = status(node);
        let votes = status["epoch"].as_str() == Some(&epoch.to_string()) && status["duty"] == "votes";
        if votes && status["is_quorum_heard"] == true { Ok(()) } else { Err(status.to_string()) }
    });
}

pub(crate) fn wait_all_vote_in(network: &Testnet, epoch: u64) {
    network.running().into_iter().for_each(|index| wait_votes_in(network.client(index), epoch));
}

pub(crate) fn batch(name: &str) -> proto::Batch {
    sign_batch(&key(Curve::Ed25519, "alice"), &[set(name, 1)])
}

/// Raises the approval threshold, so that every change also needs the vote of [`SECOND_ADMIN`].
pub(crate) fn require_two_votes(network: &Testnet) {
    dgt(network, "keygen second --key-dir .").ok();
    let public = |file| std::fs::read_to_string(network.home(0).scratch(file)).unwrap().trim().to_owned();
    let keys = ["net/keys/admin.pub", "second.pub"].map(public).join(",");
    for setting in [format!("authorized_keys={keys}"), "approval_threshold=2".to_owned()] {
        dgt(network, &format!("proposal create sawtooth.settings.vote.{setting} {ADMIN}")).ok();
    }
}

/// A machine that is not in the network file.
pub(crate) struct Newcomer {
    pub(crate) home: Home,
    pub(crate) address: String,
    /// The `dgt join` command for this machine.
    pub(crate) join: String,
}

impl Newcomer {
    pub(crate) fn new(network: &Testnet, name: &str, folder: &str) -> Self {
        let url = network.client(network.running()[0]).url();
        let id = network.lineage(0).current();
        let address = format!("127.0.0.1:{}", free_ports(1));
        let join = format!(
            "join {url} --network-id {id} --name {name} --address {address} --api 127.0.0.1:0 --home {folder}"
        );
        Self { home: network.home(0).beside(folder), address, join }
    }

    pub(crate) fn start(&self) -> Node {
        Start::as_settled(&self.home, &[]).serve()
    }
}
