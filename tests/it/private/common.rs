//! A network in which the member `mN` runs the node N.

use std::path::{Path, PathBuf};

use dgt_client::api::BodyCounts;
use dgt_client::{Client, Credentials, SealedPut};
use ledger_types::proto::client::Batch;
use ledger_types::signature::Curve;
use ledger_types::{BatchId, PrivateKey};
use tests::binary::Ran;
use tests::testnet::{PATIENCE, Testnet};
use txfamilies::container::{Definition, Value};

use crate::containers::common::{User, now_ms};

pub(super) const STORE: &str = "private-01.lmdb";
pub(super) const PURGE: &str = "dgt private purge --home $DGT_HOME";
/// A private value. It is long enough to be in no file by chance.
pub(super) const MARKER: &str = "Zanzibar-Quokka-7719";

pub(super) struct Members {
    pub(super) network: Testnet,
    user: User,
}

impl Members {
    pub(super) fn start(nodes: u16) -> Self {
        let mut network = Testnet::create(1, nodes);
        let user = User::new(network.home(0), &tests::client::Client::new("http://127.0.0.1:1"));
        for node in 0..network.len() {
            user.run(&format!("dgt keygen m{node} --key-dir .")).ok();
            let key = std::fs::read_to_string(network.home(0).scratch(&format!("m{node}.pub"))).unwrap();
            let member = format!("DGT_PRIVATE_MEMBER={}", key.trim());
            let wrapper = ["env", "DGT_QUERY_WAIT_MS=60000", "DGT_QUERY_TIMEOUT_MS=120000", &member];
            network.run_under(node, wrapper.map(Into::into).into());
        }
        network.start_all();
        network.wait_ready();
        let members = Self { network, user };
        for node in 0..members.network.len() {
            let name = members.network.name(node);
            members.on(0, &format!("dgt member set m{node} --node {name} --key m{node}.priv")).ok();
        }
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
        self.on(owner, &format!("dgt container create {name} '{columns}' --key m{owner}.priv {more}")).ok();
        self.network.wait_same_head();
    }

    /// Runs a script whose commands go to a node, with that node's own token if it runs.
    pub(super) fn on(&self, node: usize, script: &str) -> Ran {
        let mut command = self.user.command(script);
        command.env("DGT_HOME", self.network.home(node).path());
        if self.network.running().contains(&node) {
            command.env("DGT_API_URL", self.network.client(node).url());
        }
        tests::binary::run(&mut command)
    }

    pub(super) fn client(&self, node: usize) -> Client {
        let token = Credentials::file(self.network.home(node).path().join("keys/own-token"));
        Client::builder(self.network.client(node).url()).credentials(token).no_proxy().build().unwrap()
    }

    pub(super) fn admin_url(&self, node: usize) -> String {
        let settings = std::fs::read_to_string(self.network.home(node).path().join("etc/dgt.toml")).unwrap();
        format!("http://{}", settings.split("[admin]").nth(1).unwrap().split('"').nth(1).unwrap())
    }

    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.network.home(0).scratch(name)
    }

    pub(super) fn key(&self, member: usize) -> PrivateKey {
        let text = std::fs::read_to_string(self.file(&format!("m{member}.priv"))).unwrap();
        dgt_client::parse_key(Curve::Ed25519, &text).unwrap()
    }

    pub(super) fn definition(&self, node: usize, name: &str) -> Definition {
        self.client(node).definition(&name.parse().unwrap()).unwrap().unwrap()
    }

    pub(super) fn sign(&self, member: usize, put: &SealedPut) -> Batch {
        dgt_client::sign(&self.key(member), [put.payload.transaction()]).unwrap()
    }

    /// Writes a row of `deals` through the owner's node.
    pub(super) fn put(&self, id: &str, note: &str) -> BatchId {
        let put = sealed(&self.definition(0, "deals"), [(id.to_owned(), note.to_owned())]);
        self.client(0).commit_private(&self.sign(0, &put), &put.bodies, PATIENCE).unwrap()
    }

    /// Waits until a node's store has so many rows that are ok, missing and invalid.
    #[track_caller]
    pub(super) fn wait_counts(&self, node: usize, [ok, missing, invalid]: [u64; 3]) {
        self.network.wait(&format!("node {node} has {ok}, {missing} and {invalid} rows"), || {
            let state = self.client(node).status().map_err(|error| error.to_string())?.node.private.unwrap();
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
    SealedPut::new(container, rows.collect(), now_ms().cast_unsigned()).unwrap()
}

/// A dump has the marker in hex.
pub(super) fn marked_files(folder: &Path) -> Vec<String> {
    let hex = data_encoding::HEXLOWER.encode(MARKER.as_bytes());
    let mut grep = std::process::Command::new("grep");
    let found = tests::binary::run(grep.args(["-rlsF", "-e", MARKER, "-e", &hex]).arg(folder));
    found.stdout.lines().map(|path| path.rsplit('/').next().unwrap().to_owned()).collect()
}
