//! Follows the pages in docs/start from top to bottom. `contracts::tutorial` follows first-contract.md.

use tests::node::Home;
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::User;
use tests::{tools, workspace};

/// How many commands a newcomer may need from the checkout to a payment that a program has retried.
const MOST_COMMANDS: usize = 14;

fn page(name: &str) -> Page {
    Page::read(format!("docs/start/{name}.md"))
}

/// The commands in the blocks of a page before a heading.
fn commands_before(name: &str, heading: &str) -> Vec<String> {
    let text = page(name).text;
    let steps = Page { text: text.split_once(&format!("\n## {heading}")).unwrap().0.to_owned() };
    let commands = steps.blocks().flat_map(|(language, text)| {
        text.lines().filter_map(move |line| match language {
            "sh" => Some(line),
            "console" => line.strip_prefix("$ "),
            _ => None,
        })
    });
    commands.map(str::to_owned).collect()
}

#[test]
fn a_program_retries_a_payment_within_fourteen_commands() {
    let commands = [
        commands_before("install", "Systems"),
        commands_before("first-table", "Next"),
        commands_before("first-payment", "Next"),
        commands_before("first-program", "The same in JavaScript"),
    ]
    .concat();
    assert!(commands.len() <= MOST_COMMANDS, "{commands:#?}");
    assert!(commands.last().unwrap().ends_with("pay.py"), "{commands:#?}");
    assert!(!commands.iter().any(|command| command.contains(['|', ';', '&'])), "{commands:#?}");
}

#[test]
#[ignore = "needs Python, the wheels of the Python client's dependencies, Node.js and npm"]
fn a_table_a_payment_and_both_programs_work_in_order() {
    ["python3", "node", "npm"].into_iter().for_each(tools::require);
    // Where `dgt start` puts it.
    let node = Home::of_newcomer("dgt_clust/c1/dgt1").start();
    let user = node
        .user()
        .with("PIP_FIND_LINKS", tools::installed("python-client/wheels"))
        .with("PIP_NO_INDEX", "1")
        .with("npm_config_offline", "true")
        .with("npm_config_audit", "false")
        .with("npm_config_update_notifier", "false");
    // The folder stands for the checkout.
    user.ok("mkdir api");
    for library in ["api/python", "api/javascript"] {
        user.copy(workspace::root().join(library), library);
    }
    for name in ["first-table", "first-payment", "first-program"] {
        for (language, text) in page(name).blocks() {
            let program = || text.replace("http://127.0.0.1:8108", node.client().url());
            match language {
                "console" => drop(user.follow(text)),
                "python" => user.save("pay.py", program()),
                "js" => user.save("pay.mjs", program()),
                _ => assert_eq!(text, "dgt start\n"),
            }
        }
    }
    for program in [".venv/bin/python pay.py", "node pay.mjs"] {
        let cause = if program.contains("python") { "DGT_NETWORK_ID" } else { "networkId is undefined" };
        user.refused(program, cause);
    }
    // Three invoices were paid once each, and running the programs again pays none of them.
    let again = user.ok("export DGT_NETWORK_ID=$(dgt genesis id); .venv/bin/python pay.py; node pay.mjs");
    assert_eq!(again.matches("already paid").count(), 4, "{again}");
    assert_eq!(user.ok("dgt dec balance ~/.dgt/keys/default.pub"), "999839.75\n");
}

/// Stops the nodes of the test network, even if the test fails.
struct Stopper<'a>(&'a User);

impl Drop for Stopper<'_> {
    fn drop(&mut self) {
        self.0.kill_testnet();
    }
}

#[test]
#[ignore = "slow"]
fn the_first_network_survives_a_stopped_node_and_votes() {
    // The page's ports may be taken. With --port-base, each of the eight nodes takes three consecutive ones.
    let base = free_ports(24);
    let url = |node: u16| format!("http://127.0.0.1:{}", base + 3 * node + 1);
    let user = Home::of_newcomer("unused").user().with("DGT_API_URL", url(0));
    let _stopper = Stopper(&user);
    let transcript = page("first-network")
        .all("console")
        .replace("--out net", &format!("--out net --port-base {base}"))
        .replace("http://127.0.0.1:8109", &url(1))
        .replace("http://127.0.0.1:8208", &url(4));
    let (before, after) = transcript.split_once("$ dgt proposal vote ID").unwrap();
    user.follow(before);
    let id = user.json("dgt proposal list")[0]["proposal_id"].take();
    user.follow(&format!("$ dgt proposal vote {id}{after}"));
}
