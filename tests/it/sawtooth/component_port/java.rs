//! A processor on JeroMQ 0.3.6, with which every released Java SDK of Sawtooth connects.

use std::path::Path;
use std::process::Command;

use data_encoding::BASE64;
use tests::load::signed;
use tests::processors::{Processor, address, wait_registered};
use tests::{tools, workspace};
use txfamilies::UnsignedTransaction;

use super::common::separate_node;

/// The version is in the path, because later ones speak ZMTP 3.
const JEROMQ: &str = "/usr/share/java/jeromq-0.3.6.jar";

#[test]
#[ignore = "needs Java and JeroMQ"]
fn a_processor_on_jeromq_decides_transactions() {
    tools::require("java");
    assert!(Path::new(JEROMQ).exists(), "this test needs Debian's libjeromq-java");
    let (node, port) = separate_node();
    let source = workspace::root().join("tests/it/sawtooth/component_port/Diary.java");
    let diary = address("diary", "mine");
    let _processor = Processor::start(
        Command::new("java")
            .args(["-cp", JEROMQ])
            .arg(source)
            .arg(format!("tcp://{port}"))
            .arg(diary.to_string()),
    );
    let client = node.client();
    wait_registered(client, "diary", true);
    node.operator().ok("dgt processor enable diary");

    let entry = |text: &str| signed(&[UnsignedTransaction::new("diary", "1.0", &[diary], text.into())]);
    // A frame of more than 255 bytes has another header.
    let long = "rain ".repeat(100);
    client.commit(&entry("sun "));
    client.commit(&entry(&long));
    assert_eq!(client.rejection(&entry("")), "The entry is empty");
    assert_eq!(
        client.get(&format!("/state/{diary}"))["data"],
        BASE64.encode(format!("sun {long}").as_bytes())
    );
}
