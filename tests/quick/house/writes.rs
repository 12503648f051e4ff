//! A command posts a batch, and learns its outcome, only through the writing calls of the Rust client.

use std::path::Path;

use super::doubts::sources;

/// What posts a batch without the client's retries and its log of batches.
const POSTS: [&str; 5] =
    ["deliver(", "Client::deliver", "Request::batches", "Request::with_bodies", "post(\"/batches"];
/// What reads the status of a batch.
const POLLS: [&str; 5] = [".statuses(", ".statuses::<", "statuses_as", "Client::statuses", "batch_statuses"];
/// The files that may read statuses, because the batches are not the command's own.
const READERS: [&str; 1] = ["cli/src/commands/batch/status.rs"];

/// Returns the forbidden words in a file's code. Line breaks and comments do not count.
fn violations(path: &Path, code: &str) -> Vec<&'static str> {
    let lines = code.lines().map(str::trim).filter(|line| !line.starts_with("//"));
    let code: String = lines.collect();
    let mut forbidden = POSTS.to_vec();
    if !READERS.iter().any(|reader| path == Path::new(reader)) {
        forbidden.extend(POLLS);
    }
    forbidden.retain(|words| code.contains(words));
    forbidden
}

#[test]
fn commands_post_and_wait_only_through_the_writing_calls_of_the_client() {
    let sources = sources();
    for reader in READERS {
        assert!(sources.iter().any(|(path, _)| path == Path::new(reader)), "{reader} is gone");
    }
    let mut found = Vec::new();
    for (path, code) in &sources {
        found.extend(violations(path, code).iter().map(|words| format!("{}: {words}", path.display())));
    }
    assert!(
        found.is_empty(),
        "use the client's verdict, commit, pipeline, submit_list or wallet: {found:#?}"
    );
}

#[test]
fn the_search_for_posts_and_polls_finds_them() {
    let (command, reader) = (Path::new("cli/src/commands/bgt.rs"), Path::new(READERS[0]));
    for code in
        ["node.deliver(&request)", "Request::batches(&list)", "Request::post(\n    \"/batches\", &body)"]
    {
        assert!(!violations(command, code).is_empty() && !violations(reader, code).is_empty(), "{code}");
    }
    for code in ["node\n    .statuses(&ids, wait)", "node.data(\"/batch_statuses\", &[])"] {
        assert!(!violations(command, code).is_empty() && violations(reader, code).is_empty(), "{code}");
    }
    for code in
        ["// node.statuses(&ids)", "client.verdict(batch, &[], wait)", "read_list(node, \"/batches\")"]
    {
        assert!(violations(command, code).is_empty(), "{code}");
    }
}
