//! Four companies that found a closed network as docs/operate/four-companies.md shows, with their nodes on loopback.

use genesis::NetworkFile;
use ledger_types::signature::Curve;
use ledger_types::{NetworkId, PrivateKey};
use tests::client::Client;
use tests::load::key_in;
use tests::node::{Home, Node, Start};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::User;
use tests::wait::until;

const NAMES: [&str; 4] = ["alpha", "beta", "gamma", "delta"];
/// The companies whose votes decide against beta.
const MAJORITY: &str = "alpha gamma delta";

pub(super) struct Companies {
    pub(super) alpha: Node,
    pub(super) beta: Node,
    pub(super) gamma: Node,
    pub(super) delta: Node,
}

impl Companies {
    pub(super) fn found() -> Self {
        Self::found_with(&[])
    }

    /// All nodes get `settings`.
    pub(super) fn found_with(settings: &[&str]) -> Self {
        let (folder, page) = (Home::new(), Page::read("docs/operate/four-companies.md"));
        let (user, first_port) = (folder.user(), free_ports(4));
        let nodes = Vec::from_iter(NAMES.iter().zip(first_port..).map(|(name, port)| {
            let (node, address) = (format!("{name:.1}1"), format!("127.0.0.1:{port}"));
            user.ok(&format!(
                "dgt member init {name} --node {node}={address}
                 dgt keys import {name}/{node}.keys --home {node}"
            ));
            let home = folder.beside(&node);
            home.configure("network.address", format!("{address:?}"));
            Start::new(&home).set(settings)
        }));
        user.ok(&page.block("genesis"));
        user.save("coin.toml", page.block("terms"));
        let mut nodes = nodes.into_iter().map(|start| start.arg("--network").arg("network.toml").serve());
        let [alpha, beta, gamma, delta] = std::array::from_fn(|_| nodes.next().unwrap());
        let companies = Self { alpha, beta, gamma, delta };
        companies.clients().into_iter().for_each(Client::wait_ready);
        companies
    }

    pub(super) fn clients(&self) -> [&Client; 4] {
        [&self.alpha, &self.beta, &self.gamma, &self.delta].map(Node::client)
    }

    pub(super) fn network_id(&self) -> NetworkId {
        NetworkFile::parse(&self.alpha.user().read("network.toml")).unwrap().network_id()
    }

    /// The key in the files `NAME.priv` and `NAME.pub`.
    pub(super) fn key(&self, name: &str) -> PrivateKey {
        let user = self.alpha.user();
        let public = user.read(&format!("{name}.pub"));
        let keys = [Curve::Ed25519, Curve::Secp256k1]
            .map(|curve| key_in(curve, &user.file(&format!("{name}.priv"))));
        keys.into_iter().find(|key| key.public_key().to_string() == public).unwrap()
    }

    /// Alpha, gamma and delta each run a command that is a vote.
    pub(super) fn agree(&self, command: &str) {
        let vote = format!("{command} --for-approval --key $name/admin.priv");
        self.alpha.user().ok(&format!("for name in {MAJORITY}; do {vote}; done"));
        self.wait_for_alphas_blocks();
    }

    /// Waits until every node has the blocks that alpha's node has now.
    pub(super) fn wait_for_alphas_blocks(&self) {
        let height = self.alpha.client().head().height;
        for client in self.clients() {
            until("a node has alpha's blocks", || client.head().height, |own| *own >= height);
        }
    }
}

/// Gamma and delta accept every open proposal.
pub(super) fn accept_proposals(user: &User) {
    user.ok("for id in $(dgt proposal list -F csv | tail -n +2 | cut -d, -f1); do
             for name in gamma delta; do dgt proposal vote $id accept --key $name/admin.priv; done
         done");
}
