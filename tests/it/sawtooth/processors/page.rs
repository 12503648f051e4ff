//! Follows docs/build/sawtooth.md on networks of one.

use std::process::Command;

use tests::binary::{Ran, run};
use tests::node::{self, Home, Node, Start};
use tests::page::Page;
use tests::processors::{Processor, TALLY, address, wait_registered};
use tests::testnet::free_ports;
use tests::user::assert_says_all;
use tests::{tools, workspace};

const COMPONENT: &str = "tcp://127.0.0.1:4004";

/// A node in the default folder, with the processor of the page beside it.
struct Reader {
    processor: Option<Processor>,
    node: Node,
    component: String,
}

/// The commands of one of the page's blocks.
fn commands<const N: usize>(name: &str) -> [String; N] {
    Page::read("docs/build/sawtooth.md").commands(name)
}

impl Reader {
    fn new() -> Self {
        let home = Home::within(&node::folder(), "dgt_clust/c1/dgt1");
        std::os::unix::fs::symlink(workspace::root().join("docs"), home.scratch("docs")).unwrap();
        let component = format!("tcp://127.0.0.1:{}", free_ports(1));
        let ([start], [processor, enable, _]) = (commands("start"), commands("tally"));
        let start = start.replace(COMPONENT, &component);
        let node = start.split(' ').skip(2).fold(Start::new(&home), Start::arg).serve();
        let mut reader = Self { processor: None, node, component };
        let mut processor = reader.command(&processor);
        reader.processor = Some(Processor::start(&mut processor));
        wait_registered(reader.node.client(), TALLY, true);
        reader.run(&enable).ok();
        reader
    }

    /// A command of the page, with this node's addresses.
    fn command(&self, line: &str) -> Command {
        let line = line
            .replace(COMPONENT, &self.component)
            .replace("http://127.0.0.1:8108", self.node.client().url());
        self.node.user().with_programs(tools::python_with_sdk().parent().unwrap()).command(&line)
    }

    fn run(&self, line: &str) -> Ran {
        run(&mut self.command(line))
    }
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn a_reader_commits_pauses_and_carries_data_over() {
    let ([_, _, client], [pause, resume]) = (commands("tally"), commands("pause"));
    let (old, new) = (Reader::new(), Reader::new());
    assert_eq!(old.run(&client).ok(), "alice has 1\n");

    old.run(&pause).ok();
    let refusal = old.run(&client).failed(1);
    assert_says_all(&refusal, &["INVALID", "paused"]);
    old.run(&resume).ok();
    assert_eq!(old.run(&client).ok(), "alice has 2\n");

    // The second run finds everything committed, and changes nothing.
    let [carry] = commands("carry-over");
    let carry = carry.replace("tcp://old-validator:4004", &old.component);
    for _ in 0..2 {
        let report = run(&mut new.command(&carry)).ok();
        assert!(report.starts_with("2 batches are committed"), "{report}");
        assert_eq!(new.node.client().value(address(TALLY, "alice")).unwrap(), "2");
    }
}
