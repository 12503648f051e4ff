//! Builds signed batches that change a test network's committee. Tests use these instead of `dgt` commands, because a
//! batch can safely be posted again if a node dies, whereas a command cannot safely be repeated.

use std::path::Path;

use data_encoding::HEXLOWER;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, PublicKey, ValidatorId, nonce, setting};
use txfamilies::topology::{ChangeStep, Declaration, TopologyChange};
use txfamilies::{UnsignedTransaction, settings, sign_batch};

use super::{FOLDER, PORTS_PER_NODE, Seat, Testnet, free_ports};
use crate::load::key;
use crate::node::Home;

impl Testnet {
    /// Starts a new node that follows node 0, and returns the change step that adds it to the committee. Clusters are
    /// numbered from 0.
    pub fn start_newcomer(&mut self, cluster: u16) -> ChangeStep {
        let index = self.len();
        let node = u16::try_from(self.cluster(cluster).len()).expect("the cluster size should fit in u16");
        let validator = ValidatorId { cluster, node };
        let home = Home::within(&self.folder, format!("{FOLDER}/{validator}"));
        let port = free_ports(PORTS_PER_NODE);
        let [api, admin, address] = [0, 1, 2].map(|offset| format!("127.0.0.1:{}", port + offset));
        let source = self.client(0).url();
        let etc = home.path().join("etc");
        std::fs::create_dir_all(&etc).expect("creating the etc folder");
        std::fs::copy(self.path().join("network.toml"), etc.join("network.toml"))
            .expect("copying the network file");
        let text = format!(
            "[api]\naddress = '{api}'\n[admin]\naddress = '{admin}'\n[network]\naddress = '{address}'\njoin = '{source}'"
        );
        std::fs::write(etc.join("dgt.toml"), text).expect("writing the settings");
        self.seats.push(Seat { validator, home, node: None, wrapper: Vec::new() });
        let step = ChangeStep::Add {
            name: validator.to_string(),
            cluster: format!("c{}", cluster + 1),
            vote_key: public(&self.make_key(index, "vote")),
            net_key: public(&self.make_key(index, "net")),
            address,
            delegate: true,
        };
        self.start_node(index);
        step
    }

    /// The key that can change the network's settings.
    pub fn admin_key(&self) -> PrivateKey {
        read_key(&self.path().join("keys/admin"))
    }

    /// Returns a batch that proposes the change, signed with the network's admin key.
    pub fn proposal(&self, steps: Vec<ChangeStep>, force: bool) -> proto::Batch {
        let change = TopologyChange { steps, force }.to_json();
        let nonce = self.epoch(0).to_string();
        self.sign_named(0, &self.admin_key(), settings::propose(setting::TOPOLOGY, &change, &nonce))
    }

    /// Creates a node's next vote key, and returns a batch that switches the node to that key.
    pub fn rotation(&self, index: usize) -> proto::Batch {
        let old = read_key(&self.home(index).path().join("keys/vote"));
        let new = self.make_key(index, "vote.next");
        let proof = new.sign(&Declaration::rotation_bytes(self.lineage(index).current(), public(&old)));
        self.sign_named(index, &old, Declaration::Rotate { vote_key: public(&new), proof }.transaction())
    }

    /// Signs a transaction that names a node's network, as governance must after a rollback.
    fn sign_named(&self, index: usize, key: &PrivateKey, transaction: UnsignedTransaction) -> proto::Batch {
        sign_batch(key, &[transaction.with_nonce(nonce::naming(self.lineage(index).current(), ""))])
    }

    pub fn epoch(&self, index: usize) -> u64 {
        self.status(index)["epoch"].as_str().and_then(|epoch| epoch.parse().ok()).expect("parsing the epoch")
    }

    fn make_key(&self, index: usize, name: &str) -> PrivateKey {
        let key = key(Curve::Ed25519, &format!("test key {name} of node {index}"));
        let folder = self.home(index).path().join("keys");
        std::fs::create_dir_all(&folder).expect("creating the keys folder");
        for (extension, text) in
            [("priv", HEXLOWER.encode(key.secret_bytes())), ("pub", key.public_key().to_string())]
        {
            std::fs::write(folder.join(format!("{name}.{extension}")), text).expect("cannot write a key");
        }
        key
    }
}

fn read_key(path: &Path) -> PrivateKey {
    let read = |extension| std::fs::read_to_string(path.with_extension(extension)).expect("reading a key");
    let public: PublicKey = read("pub").trim().parse().expect("parsing the public key");
    let secret = HEXLOWER.decode(read("priv").trim().as_bytes()).expect("the key should be valid hex");
    PrivateKey::from_bytes(public.curve(), secret.try_into().expect("the key should be 32 bytes long"))
        .expect("the private key should be valid")
}

/// The public key of `key`, as a vote key or net key.
fn public<K: std::str::FromStr>(key: &PrivateKey) -> K {
    key.public_key().to_string().parse().ok().expect("the key should be an Ed25519 key")
}
