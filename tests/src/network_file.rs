//! Edits a network file, as a founder may do before the first start.

use std::path::Path;

/// Lets the network of a new `file` begin with an older protocol. A release may have written the file.
pub fn begin_with(file: &Path, protocol: u64) {
    let text = std::fs::read_to_string(file).expect("the network file should be readable");
    let line = text.lines().find(|line| line.starts_with("protocol = "));
    let newest = format!("{}\n", line.expect("the network file should name its protocol"));
    let older = if protocol == 1 { String::new() } else { format!("protocol = {protocol}\n") };
    std::fs::write(file, text.replace(&newest, &older)).expect("the network file should be writable");
}
