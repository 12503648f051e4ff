//! The network of docs/operate/four-companies.md in plain folders, and its relaunch by two of the four companies.
//!
//! All companies share one working directory:
//!
//! | file | content |
//! |---|---|
//! | `a1`, `b1`, `g1`, `d1` | the nodes' folders |
//! | `alpha/admin.priv`, `alpha/a1.keys`, `alpha.pub` | what `dgt member init` wrote, and likewise for the other companies |
//! | `network.toml` | the founders' network file. A relaunch changes only the nodes' own `etc/network.toml` |

use std::path::PathBuf;

use genesis::{Founder, NetworkFile};

use crate::binary::Ran;
use crate::client::{Client, HeadBlock};
use crate::epochs::{network_file, network_id};
use crate::load::batch;
use crate::node::{self, Home, Node, Start};
use crate::testnet::free_ports;
use crate::user::User;
use crate::wait::{until, wait};

/// The flags with which alpha and beta continue alone.
pub const TWO_STAY: &str = "--validators a1,b1 --members alpha,beta --threshold 2";

/// The flags of a network in which any key may write, without a limit.
pub const OPEN: &str = "--open --budget none";

/// A company and its node.
pub struct Partner {
    // Dropped before the folder that it uses.
    node: Option<Node>,
    pub name: &'static str,
    pub node_name: &'static str,
    pub home: Home,
    /// Where the other nodes reach this one.
    pub address: String,
}

/// Four companies. Three admin keys must accept a proposal.
pub struct Consortium {
    pub alpha: Partner,
    pub beta: Partner,
    pub gamma: Partner,
    pub delta: Partner,
}

/// What the companies agreed on, and what came of it.
pub struct Relaunch {
    /// The last block of the old committee. The relaunch block follows it.
    pub agreed: HeadBlock,
    pub old_id: String,
    pub new_id: String,
}

impl Partner {
    fn new(home: Home, name: &'static str, node_name: &'static str, port: u16) -> Self {
        let address = format!("127.0.0.1:{port}");
        let user = home.user();
        user.ok(&format!(
            "dgt member init {name} --node {node_name}={address}
             dgt keys import {name}/{node_name}.keys --home {node_name}"
        ));
        home.configure("network.address", format!("'{address}'"));
        home.configure("api.address", format!("'127.0.0.1:{}'", port + 1));
        home.configure("admin.address", format!("'127.0.0.1:{}'", port + 2));
        Self { node: None, name, node_name, home, address }
    }

    /// Starts the node unless it runs. It may not be ready yet.
    pub fn start(&mut self) {
        self.node.get_or_insert_with(|| Start::as_settled(&self.home, &[]).serve());
    }

    /// Stops the node if it runs, and returns its log.
    pub fn stop(&mut self) -> String {
        self.node.take().map(Node::stop).unwrap_or_default()
    }

    pub fn is_running(&self) -> bool {
        self.node.is_some()
    }

    pub fn client(&self) -> &Client {
        self.node.as_ref().unwrap_or_else(|| panic!("{} is not running", self.node_name)).client()
    }

    /// The administrator. `DGT_HOME` is the node's folder, and commands go to the node if it runs.
    pub fn user(&self) -> User {
        self.node.as_ref().map_or_else(|| self.home.user().with("DGT_HOME", self.home.path()), Node::operator)
    }

    /// Runs a command with the company's admin key, and returns its standard output.
    #[track_caller]
    pub fn as_admin(&self, command: &str) -> String {
        self.user().ok(&format!("{command} --key {}/admin.priv", self.name))
    }

    /// The node's own network file.
    pub fn network_file(&self) -> PathBuf {
        network_file(&self.home)
    }

    pub fn wait_ready(&self) {
        wait(&format!("{} is ready", self.node_name), || {
            let answer = self.client().try_get("/readyz").map_err(|error| error.to_string())?;
            if answer.status == 200 { Ok(()) } else { Err(answer.text) }
        });
    }

    /// Rolls the stopped node back to a block, and relaunches it with these flags. Returns the new network id.
    pub fn relaunch_from(&self, agreed: &HeadBlock, flags: &str) -> String {
        self.home.on_folder(&agreed.rollback()).ok();
        relaunch(&self.home, flags)
    }
}

impl Consortium {
    /// Founds a network in which anybody may write, and waits until all four nodes are ready.
    pub fn start() -> Self {
        Self::start_with(OPEN)
    }

    /// Like [`Self::start`], with these flags for `dgt genesis new`. Without any, the network is closed.
    pub fn start_with(flags: &str) -> Self {
        let mut consortium = Self::create(flags);
        consortium.start_all();
        consortium
    }

    /// Founds a network without starting a node.
    pub fn create(flags: &str) -> Self {
        let (folder, first) = (node::folder(), free_ports(12));
        let companies = [("alpha", "a1", 0), ("beta", "b1", 3), ("gamma", "g1", 6), ("delta", "d1", 9)];
        let [alpha, beta, gamma, delta] = companies
            .map(|(name, node, step)| Partner::new(Home::within(&folder, node), name, node, first + step));
        let user = alpha.home.user();
        user.ok(&format!(
            "dgt genesis new --name banks {flags} --member alpha.pub beta.pub gamma.pub delta.pub"
        ));
        // The command records the members' names only in a closed network.
        let founder = |partner: &Partner| Founder {
            name: partner.name.to_owned(),
            admin_key: user.read(&format!("{}/admin.pub", partner.name)).parse().expect("a public key"),
            nodes: vec![partner.node_name.to_owned()],
        };
        let file = NetworkFile::parse(&user.read("network.toml")).expect("a network file");
        if file.members().is_empty() {
            let founders = [&alpha, &beta, &gamma, &delta].map(founder).into();
            user.save("network.toml", file.with_members(founders, false).expect("valid members").to_toml());
        }
        user.ok("for node in a1 b1 g1 d1; do cp network.toml $node/etc/; done");
        Self { alpha, beta, gamma, delta }
    }

    /// A network that committed a batch, lost gamma and delta, and was relaunched with [`TWO_STAY`]. Alpha's and beta's
    /// nodes are ready, and their newest block is the relaunch block. The other two are stopped, with their old files.
    pub fn relaunched() -> (Self, Relaunch) {
        let mut consortium = Self::start();
        consortium.alpha.client().commit(&batch("before the relaunch"));
        let relaunch = consortium.relaunch();
        (consortium, relaunch)
    }

    /// Stops all nodes, relaunches alpha's and beta's from the newest block, and waits until those two are ready.
    pub fn relaunch(&mut self) -> Relaunch {
        let old_id = network_id(self.alpha.client());
        let agreed = self.stop_all();
        let [new_id, at_beta] =
            [&self.alpha, &self.beta].map(|partner| partner.relaunch_from(&agreed, TWO_STAY));
        assert_eq!(new_id, at_beta);
        start_together([&mut self.alpha, &mut self.beta]);
        Relaunch { agreed, old_id, new_id }
    }

    pub fn partners(&self) -> [&Partner; 4] {
        [&self.alpha, &self.beta, &self.gamma, &self.delta]
    }

    fn partners_mut(&mut self) -> [&mut Partner; 4] {
        [&mut self.alpha, &mut self.beta, &mut self.gamma, &mut self.delta]
    }

    /// The founders' network file, which a relaunch does not change.
    pub fn old_network_file(&self) -> PathBuf {
        self.alpha.home.scratch("network.toml")
    }

    pub fn start_all(&mut self) {
        start_together(self.partners_mut());
    }

    /// Waits until the running nodes have the same newest block, and returns that block.
    pub fn wait_same_head(&self) -> HeadBlock {
        let running = Vec::from_iter(self.partners().into_iter().filter(|partner| partner.is_running()));
        let heads = || Vec::from_iter(running.iter().map(|partner| partner.client().head()));
        let are_same = |heads: &Vec<HeadBlock>| heads.iter().all(|head| *head == heads[0]);
        until("all nodes are at the same block", heads, are_same).remove(0)
    }

    /// Stops the running nodes once they have the same newest block, and returns that block.
    pub fn stop_all(&mut self) -> HeadBlock {
        let head = self.wait_same_head();
        for partner in self.partners_mut() {
            partner.stop();
        }
        head
    }
}

/// Starts nodes, and waits until they are ready.
pub fn start_together<const N: usize>(mut partners: [&mut Partner; N]) {
    partners.iter_mut().for_each(|partner| partner.start());
    partners.iter().for_each(|partner| partner.wait_ready());
}

/// The dry run of a relaunch in a stopped node's folder.
pub fn dry_run(home: &Home, flags: &str) -> Ran {
    home.on_folder(&format!("relaunch {flags} --dry-run"))
}

/// Relaunches a stopped node or replica that was rolled back, and returns the new network id.
pub fn relaunch(home: &Home, flags: &str) -> String {
    let id = shown(&dry_run(home, flags).ok(), "network");
    home.on_folder(&format!("relaunch {flags} --to-network {id}")).ok();
    id
}

/// The value in the line of a report that begins with this label.
#[track_caller]
pub fn shown(report: &str, label: &str) -> String {
    let mut found = report.lines().filter_map(|line| line.strip_prefix(label)?.strip_prefix("  "));
    found.next().unwrap_or_else(|| panic!("no {label} in {report}")).trim().to_owned()
}
