//! A node with two containers and a contract, all for the key `ann`.

use dgt_client::{Call, Client, Credentials, Put, Signer, Step, WriteError, Written};
use ledger_types::PrivateKey;
use ledger_types::contract::{self, Callee, Contract, ContractSetting};
use ledger_types::signature::Curve;
use tests::load::{fresh, key_in};
use tests::notes::{self, NOTES};
use tests::processors::address;
use tests::testnet::Testnet;
use tests::user::User;
use txfamilies::container::{Definition, Row, Value};
use txfamilies::settings;

pub(super) struct Shop {
    pub(super) network: Testnet,
    /// Has the node's own token.
    pub(super) user: User,
    pub(super) client: Client,
    pub(super) ann: Signer,
}

impl Shop {
    /// The node is registered for `ann`, and so holds the private values of her containers.
    pub(super) fn open() -> Self {
        let mut network = Testnet::create(1, 1);
        network.user().ok("dgt keygen ann --key-dir .");
        let member = format!("DGT_PRIVATE_MEMBER={}", network.user().read("ann.pub"));
        network.run_under(0, vec!["env".into(), member.into()]);
        network.start_all();
        network.wait_ready();
        let user = network.user_of(0).with("DGT_HOME", network.home(0).path());
        user.ok(&format!(
            "dgt member set ann --node {} --key ann.priv
             dgt container create orders 'id LONG PRIMARY KEY, item STRING' --key ann.priv
             dgt container create deals 'id LONG PRIMARY KEY, item STRING, terms STRING PRIVATE' --key ann.priv",
            network.name(0)
        ));
        let module = notes::module(NOTES);
        notes::store(&network, &module);
        let contract = Contract { calls: vec![Callee::Dec], ..notes::definition("notes", &module) };
        let mut setting = ContractSetting::from(contract);
        setting.roles = true;
        let proposal = settings::propose(&contract::key("notes"), &setting.to_json(), "");
        network.commit(0, &fresh(&network.admin_key(), [proposal]));
        let token = Credentials::file(network.home(0).path().join("keys/own-token"));
        let client = Client::builder(network.client(0).url()).credentials(token).build().unwrap();
        let ann = client.signer(&key_in(Curve::Ed25519, &user.file("ann.priv"))).unwrap();
        Self { network, user, client, ann }
    }

    pub(super) fn url(&self) -> String {
        self.network.client(0).url().to_owned()
    }

    pub(super) fn key(&self, name: &str) -> PrivateKey {
        key_in(Curve::Ed25519, &self.user.file(&format!("{name}.priv")))
    }

    /// `ann`, at other nodes and without a token.
    pub(super) fn ann_at(&self, urls: &[&str]) -> Signer {
        let builder = urls[1..].iter().fold(Client::builder(urls[0]), |builder, url| builder.fallback(url));
        builder.build().unwrap().signer(&self.key("ann")).unwrap()
    }

    /// How often [`count`] has run.
    pub(super) fn counted(&self) -> usize {
        let note = self.client.fresh().state(&address("notes", "counter")).unwrap();
        note.map_or(0, |note| note.len() / "1.0".len())
    }

    pub(super) fn item(&self, container: &str, id: i64) -> Option<String> {
        let row = self.client.fresh().row(container, &id.to_string()).unwrap()?;
        Some(row.values[1].as_str().unwrap().to_owned())
    }

    pub(super) fn definition(&self, name: &str) -> Definition {
        self.client.fresh().definition(&name.parse().unwrap()).unwrap().unwrap()
    }

    pub(super) fn deal(&self, id: i64, terms: &str) -> Step {
        Put::new(self.definition("deals"), vec![row(id, &["tea", terms])]).into()
    }

    /// Issues a coin, and gives `ann` 100.
    pub(super) fn issue_coins(&self) {
        self.user.ok("dgt dec emission --name Credit --total 1000 --key net/keys/admin.priv
             dgt dec send $(dgt dec account id ann.pub) 100 --tid funding --key net/keys/admin.priv");
    }

    pub(super) fn balance(&self, name: &str) -> String {
        self.user.ok(&format!("dgt dec balance {name}.pub")).trim().to_owned()
    }
}

/// The payload of a call that `tests/src/notes.wat` explains.
pub(super) fn payload(letter: u8, text: &str) -> Vec<u8> {
    notes::note("notes", letter, address("notes", "counter"), text).payload.to_vec()
}

pub(super) fn count() -> Call {
    Call::new("notes", payload(b'a', ""))
}

/// Outputs `1.0` for each earlier [`count`].
pub(super) fn read_counter() -> Call {
    Call::new("notes", payload(b'g', ""))
}

pub(super) fn row(id: i64, texts: &[&str]) -> Row {
    [Value::Integer(id)].into_iter().chain(texts.iter().map(|text| Value::Text((*text).to_owned()))).collect()
}

pub(super) fn order(id: i64, item: &str) -> Put {
    Put::new("orders", vec![row(id, &[item])])
}

/// A result in the words of `-F json`.
pub(super) fn outcome(result: &Result<Written, WriteError>) -> String {
    match result {
        Ok(written) if written.is_repeat => "already_done".to_owned(),
        Ok(_) => "committed".to_owned(),
        Err(WriteError::Rejected { code, .. }) => format!("rejected {}", code.name()),
        Err(WriteError::Unknown { .. }) => "unknown".to_owned(),
        Err(error) => error.key_code().map_or_else(|| format!("refused: {error}"), str::to_owned),
    }
}

#[track_caller]
pub(super) fn assert_writes(
    signer: &Signer,
    key: &str,
    steps: impl IntoIterator<Item = Step>,
    expected: &str,
) {
    let result = signer.write(key, steps.into_iter().collect());
    assert!(outcome(&result).starts_with(expected), "expected {expected}, but got {result:?}");
}
