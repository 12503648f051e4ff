//! A network in which the member `mN` runs the node N.

use std::path::{Path, PathBuf};

use dgt_client::api::{BatchState, BodyCounts};
use dgt_client::{Client, Credentials, SealedPut};
use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use ledger_types::{BatchId, PrivateKey};
use tests::load::fresh;
use tests::testnet::Testnet;
use tests::user::User;
use tests::wait::{PATIENCE, now_ms, wait};
use txfamilies::container::{Definition, Value};

pub(super) const STORE: &str = "private-01.lmdb";
pub(super) const PURGE: &str = "dgt private purge --home $DGT_HOME";
/// A private value. It is long enough to be in no file by chance.
pub(super) const MARKER: &str = "Zanzibar-Quokka-7719";

pub(super) struct Members {
    pub(super) network: Testnet,
    /// Also of the nodes that are stopped.
    users: Vec<User>,
}

impl Members {
    pub(super) fn start(nodes: u16) -> Self {
        Self::on(Testnet::create(1, nodes))
    }

    fn on(mut network: Testnet) -> Self {
        let user = network.user();
        for node in 0..network.len() {
            user.ok(&format!("dgt keygen m{node} --key-dir ."));
            let member = format!("DGT_PRIVATE_MEMBER={}", user.read(&format!("m{node}.pub")));
            let wrapper = ["env", "DGT_QUERY_WAIT_MS=60000", "DGT_QUERY_TIMEOUT_MS=120000", &member];
            network.run_under(node, wrapper.map(Into::into).into());
        }
        network.start_all();
        network.wait_ready();
        let user = |node| network.user_of(node).with("DGT_HOME", network.home(node).path());
        let members = Self { users: (0..network.len()).map(user).collect(), network };
        for node in 0..members.network.len() {
            let name = members.network.name(node);
            members.at(0).ok(&format!("dgt member set m{node} --node {name} --key m{node}.priv"));
        }
        members
    }

    /// The members also vote on settings, so their names stand for them.
    pub(super) fn voting(nodes: u16) -> Self {
        let members = Self::on(Testnet::create(1, nodes));
        let keys = "sawtooth.settings.vote.authorized_keys=$(cat net/keys/admin.pub m?.pub | paste -sd,)";
        members.at(0).ok(&format!("dgt proposal create {keys} --key net/keys/admin.priv"));
        members
    }

    /// With the container `deals`, which `m0` owns. `more` are options of `dgt container create`.
    pub(super) fn with_deals(nodes: u16, more: &str) -> Self {
        let members = Self::start(nodes);
        members.create("deals", 0, more);
        members
    }

    pub(super) fn create(&self, name: &str, owner: usize, more: &str) {
        let columns = "id STRING PRIMARY KEY, note STRING PRIVATE, contract BLOB PRIVATE";
        self.at(owner).ok(&format!("dgt container create {name} '{columns}' --key m{owner}.priv {more}"));
        self.network.wait_same_head();
    }

    /// A user whose commands go to a node, with that node's own token.
    pub(super) fn at(&self, node: usize) -> &User {
        &self.users[node]
    }

    pub(super) fn client(&self, node: usize) -> Client {
        let token = Credentials::file(self.network.home(node).path().join("keys/own-token"));
        Client::builder(self.network.client(node).url())
            .credentials(token)
            .no_proxy()
            .build()
            .unwrap()
            .lenient()
    }

    pub(super) fn admin_url(&self, node: usize) -> String {
        let settings = std::fs::read_to_string(self.network.home(node).path().join("etc/dgt.toml")).unwrap();
        format!("http://{}", settings.split("[admin]").nth(1).unwrap().split('"').nth(1).unwrap())
    }

    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.network.home(0).scratch(name)
    }

    pub(super) fn key(&self, member: usize) -> PrivateKey {
        dgt_client::parse_key(Curve::Ed25519, &self.at(0).read(&format!("m{member}.priv"))).unwrap()
    }

    pub(super) fn definition(&self, node: usize, name: &str) -> Definition {
        self.client(node).definition(&name.parse().unwrap()).unwrap().unwrap()
    }

    pub(super) fn sign(&self, member: usize, put: &SealedPut) -> Batch {
        fresh(&self.key(member), [put.payload.transaction()])
    }

    /// Writes a row of `deals` through the owner's node.
    pub(super) fn put(&self, id: &str, note: &str) -> BatchId {
        self.commit(&sealed(&self.definition(0, "deals"), [(id.to_owned(), note.to_owned())]))
    }

    /// It waits for no second copy, because many tests stop the other holders.
    pub(super) fn commit(&self, put: &SealedPut) -> BatchId {
        let status = self.client(0).verdict(&self.sign(0, put), &put.bodies, PATIENCE).unwrap();
        assert_eq!(status.status, BatchState::Committed, "{status:?}");
        status.id
    }

    /// Waits until a node's store has so many rows that are ok, missing but not declined, and invalid.
    #[track_caller]
    pub(super) fn wait_counts(&self, node: usize, [ok, missing, invalid]: [u64; 3]) {
        wait(&format!("node {node} has {ok}, {missing} and {invalid} rows"), || {
            let state = self.client(node).status().map_err(|error| error.to_string())?.node.private.unwrap();
            let missing = missing + state.declined;
            let is_there = state.member.is_some() && state.counts == BodyCounts { ok, missing, invalid };
            is_there.then_some(()).ok_or_else(|| format!("{state:?}"))
        });
    }

    /// The note and the status of a row of `deals`.
    pub(super) fn note(&self, node: usize, id: &str) -> (serde_json::Value, serde_json::Value) {
        let values = self.client(node).private_row("deals", id).unwrap().unwrap().values;
        (values[2].clone(), values[4].clone())
    }

    /// The files in a node's folder that have the marker.
    pub(super) fn marked_files(&self, node: usize) -> Vec<String> {
        marked_files(&self.network.home(node).path())
    }
}

pub(super) fn sealed(container: &Definition, notes: impl IntoIterator<Item = (String, String)>) -> SealedPut {
    let rows = notes.into_iter().map(|(id, note)| vec![Value::Text(id), Value::Text(note)]);
    SealedPut::new(container, rows.collect(), now_ms()).unwrap()
}

/// A dump has the marker in hex.
pub(super) fn marked_files(folder: &Path) -> Vec<String> {
    let hex = data_encoding::HEXLOWER.encode(MARKER.as_bytes());
    let mut grep = std::process::Command::new("grep");
    let found = tests::binary::run(grep.args(["-rlsF", "-e", MARKER, "-e", &hex]).arg(folder));
    found.stdout.lines().map(|path| path.rsplit('/').next().unwrap().to_owned()).collect()
}
