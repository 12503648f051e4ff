//! Adds machines to a test network, with the commands of docs/operate/membership.md.

use crate::node::{Home, Node, Start};
use crate::page::Page;
use crate::testnet::{Testnet, free_ports};
use crate::user::{assert_says, assert_says_all};

/// Lets a command of [`Testnet::user`] sign with the network's admin key.
pub const ADMIN: &str = "--key net/keys/admin.priv";

/// A machine that is not in the network file.
pub struct Newcomer {
    pub home: Home,
    pub address: String,
    /// The `dgt join` command for this machine.
    pub join: String,
}

impl Newcomer {
    pub fn new(network: &Testnet, name: &str, folder: &str) -> Self {
        let url = network.client(network.running()[0]).url();
        let id = network.lineage(0).current();
        let address = format!("127.0.0.1:{}", free_ports(1));
        let join = format!(
            "dgt join {url} --network-id {id} --name {name} --address {address} --api 127.0.0.1:0 --home {folder}"
        );
        Self { home: network.home(0).beside(folder), address, join }
    }

    pub fn start(&self) -> Node {
        Start::as_settled(&self.home, &[]).serve()
    }
}

/// Grows a single-node network to four nodes.
pub fn grow(network: &Testnet) -> [(Node, Newcomer); 3] {
    let user = network.user();
    let nodes = [2, 3, 4].map(|number| {
        let newcomer = Newcomer::new(network, &format!("c1-{number}"), &format!("node{number}"));
        user.ok(&newcomer.join);
        (newcomer.start(), newcomer)
    });
    let [change] = Page::read("docs/operate/membership.md").commands("grow");
    let change = format!("{change} {ADMIN}");
    let refusal = user.fails(&change.replace("--force", ""));
    assert_says_all(
        &refusal,
        &["would have 4 validators and need 3 votes, but has 1 without them", "--force"],
    );
    assert_says(&user.ok(&change), "delete all older copies");
    network.wait_votes_in(1);
    nodes.iter().for_each(|(node, _)| node.client().wait_votes_in(1));
    nodes
}

impl Testnet {
    /// Waits until all running nodes vote in this epoch.
    pub fn wait_votes_in(&self, epoch: u64) {
        self.running().into_iter().for_each(|index| self.client(index).wait_votes_in(epoch));
    }
}
