//! Follows docs/build/sawtooth.md on networks of one.

use std::process::Command;

use tests::binary::{self, run};
use tests::node::{self, Home, Node, Start};
use tests::processors::{Processor, TALLY, address, wait_registered};
use tests::testnet::free_ports;
use tests::{tools, workspace};

use super::common::value;

/// A node in the default folder, with the processor of the page beside it.
struct Reader {
    _processor: Processor,
    site: Site,
}

struct Site {
    node: Node,
    home: Home,
    component: String,
}

/// The page's first command that begins with these words, in a code block or in the text.
fn line(beginning: &str) -> String {
    let page = std::fs::read_to_string(workspace::root().join("docs/build/sawtooth.md")).unwrap();
    let line = page.split(['\n', '`']).find(|line| line.starts_with(beginning));
    line.unwrap_or_else(|| panic!("the page has no command {beginning}")).replace("NAME", TALLY)
}

impl Site {
    /// A command of the page, with this node's addresses.
    fn command(&self, line: &str) -> Command {
        let url = self.node.client().url();
        let line =
            line.replace("tcp://127.0.0.1:4004", &self.component).replace("http://127.0.0.1:8108", url);
        let mut words = line.split(' ').map(|word| match word {
            "dgt" => binary::dgt().to_owned(),
            "python" => tools::python_with_sdk(),
            _ if word.starts_with("docs/") => workspace::root().join(word),
            _ => word.into(),
        });
        let mut command = self.home.at_home(words.next().unwrap());
        command.args(words).env("DGT_API_URL", url).env("no_proxy", "*");
        command
    }

    fn run(&self, beginning: &str) -> binary::Ran {
        run(&mut self.command(&line(beginning)))
    }
}

impl Reader {
    fn new() -> Self {
        let home = Home::within(&node::folder(), "dgt_clust/c1/dgt1");
        let component = format!("tcp://127.0.0.1:{}", free_ports(1));
        let start = line("dgt start").replace("tcp://127.0.0.1:4004", &component);
        let node = start.split(' ').skip(2).fold(Start::new(&home), Start::arg).serve();
        let site = Site { node, home, component };
        let processor = Processor::start(&mut site.command(&line("python docs/examples/tally_processor.py")));
        wait_registered(site.node.client(), TALLY, true);
        site.run("dgt processor enable").ok();
        Self { _processor: processor, site }
    }
}

#[test]
#[ignore = "needs Sawtooth's SDK"]
fn a_reader_commits_pauses_and_carries_data_over() {
    const CLIENT: &str = "python docs/examples/tally_client.py";
    let readers = [Reader::new(), Reader::new()];
    let [old, new] = readers.each_ref().map(|reader| &reader.site);
    assert_eq!(old.run(CLIENT).ok(), "alice has 1\n");

    old.run("dgt processor pause").ok();
    let refusal = old.run(CLIENT).failed(1);
    assert!(refusal.contains("INVALID") && refusal.contains("paused"), "{refusal}");
    old.run("dgt processor resume").ok();
    assert_eq!(old.run(CLIENT).ok(), "alice has 2\n");

    // The second run finds everything committed, and changes nothing.
    let carry =
        line("python docs/examples/carry_over.py").replace("tcp://old-validator:4004", &old.component);
    for _ in 0..2 {
        let report = run(&mut new.command(&carry)).ok();
        assert!(report.starts_with("2 batches are committed"), "{report}");
        assert_eq!(value(new.node.client(), address(TALLY, "alice")).unwrap(), "2");
    }
}
