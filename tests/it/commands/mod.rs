//! Tests the `dgt` commands that query a node, verify its responses or manage settings. Runs them as a user would from
//! a shell.

mod basics;
mod batches;
mod budgets;
mod config;
mod examples;
mod export;
mod file_limits;
mod gateways;
mod help;
mod homes;
mod key_files;
mod lost_batches;
mod newer_protocol;
mod outcomes;
mod outputs;
mod over_budget;
mod own_node;
mod permissions;
mod pinning;
mod processors;
mod proofs;
mod proxies;
mod reads;
mod shell;
mod terminal;
mod urls;

use serde_json::Value;
use tests::load::{set, signed};
use tests::node::{Home, Node};
use tests::user::User;

/// Starts a node and commits `count` blocks. Block n contains one batch of n transactions.
fn with_blocks(count: u32) -> Node {
    let node = Home::new().start();
    for block in 1..=count {
        let transactions: Vec<_> = (0..block).map(|n| set(&format!("b{block}-{n}"), n)).collect();
        node.client().commit(&signed(&transactions));
    }
    node
}

/// Runs a command with CSV output, and splits the output into rows and cells.
fn csv(user: &User, command: &str) -> Vec<Vec<String>> {
    let text = user.ok(&format!("{command} -F csv"));
    text.lines().map(|line| line.split(',').map(str::to_owned).collect()).collect()
}

/// Runs a command that prints a table, and splits each line into words.
fn table(user: &User, command: &str) -> Vec<Vec<String>> {
    user.ok(command).lines().map(|line| line.split_whitespace().map(str::to_owned).collect()).collect()
}

/// The string at a JSON pointer.
fn text<'a>(document: &'a Value, pointer: &str) -> &'a str {
    let found = document.pointer(pointer).and_then(Value::as_str);
    found.unwrap_or_else(|| panic!("no string at {pointer} in {document}"))
}
