//! A node of protocol 5 with a coin. The network's admin key signs alone for its account, and the account of `firm`
//! needs `maker` and `checker`. All payments go to `bob`.

use std::ffi::OsString;

use ledger_types::setting::PROTOCOL;
use serde_json::Value;
use tests::client::Client;
use tests::load::fresh;
use tests::money::{Payer, emission, pay, payout};
use tests::network_file;
use tests::testnet::Testnet;
use tests::user::User;
use tests::wait::now_ms;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{AccountId, Command, Payload, Reuse};
use txfamilies::settings::propose;

pub(super) const SEND: &str = "dgt dec send bob.pub 1 --key net/keys/admin.priv";
/// The maker's approval of the firm's payment.
pub(super) const BEGIN: &str = "dgt dec send bob.pub 1 --by firm.pub --key maker.priv";

/// The route for a transfer id, with every byte of it escaped.
pub(super) fn route(account: AccountId, tid: &str) -> String {
    let escaped = Vec::from_iter(tid.bytes().map(|byte| format!("%{byte:02X}"))).concat();
    format!("/dec/accounts/{account}/transfer?id={escaped}")
}

pub(super) struct Bank {
    pub(super) network: Testnet,
    pub(super) admin: Payer,
}

impl Bank {
    pub(super) fn start() -> Self {
        Self::on(Testnet::create(1, 1))
    }

    /// Starts a network that has not run yet.
    pub(super) fn on(mut network: Testnet) -> Self {
        network_file::begin_with(&network.home(0).path().join("etc/network.toml"), 5);
        network.start_all();
        network.wait_ready();
        let bank = Self { admin: Payer::voter_of(&network), network };
        bank.user().ok("for name in bob firm maker checker; do dgt keygen $name --key-dir .; done");
        let admin = bank.admin.account;
        let commands = [emission(admin), payout(admin, 1_000), payout(bank.account("firm"), 1_000)];
        bank.commit(commands.map(|command| Payload::new(command, now_ms()).transaction(admin)));
        bank.user().ok("dgt dec account open --owners 2 maker.pub checker.pub --key firm.priv");
        bank
    }

    pub(super) fn restart_under(&mut self, wrapper: Vec<OsString>) {
        self.network.stop(0);
        self.network.run_under(0, wrapper);
        self.network.start_node(0);
        self.network.wait_ready();
    }

    pub(super) fn client(&self) -> &Client {
        self.network.client(0)
    }

    pub(super) fn user(&self) -> User {
        self.network.user()
    }

    pub(super) fn account(&self, name: &str) -> AccountId {
        AccountId::of_text(&self.user().read(&format!("{name}.pub")))
    }

    /// Commits a batch of the admin key, and returns the ids of its transactions.
    pub(super) fn commit(&self, transactions: impl IntoIterator<Item = UnsignedTransaction>) -> Vec<String> {
        let batch = fresh(&self.admin.key, transactions);
        self.client().commit(&batch);
        batch.transactions.into_iter().map(|transaction| transaction.header_signature).collect()
    }

    pub(super) fn vote_for_protocol_6(&self) {
        self.commit([propose(PROTOCOL, "6", "")]);
    }

    /// What a wallet with the admin key would sign.
    pub(super) fn transaction(&self, command: Command, tid: &str) -> UnsignedTransaction {
        let payload = Payload { tid: Some(tid.parse().unwrap()), ..Payload::new(command, now_ms()) };
        payload.recorded_transaction(self.admin.account, Reuse::AfterAWeek)
    }

    pub(super) fn payment(&self, tid: &str) -> UnsignedTransaction {
        self.transaction(pay(self.account("bob"), 100), tid)
    }

    pub(super) fn transfer(&self, account: AccountId, tid: &str) -> Value {
        self.client().get(&route(account, tid))["data"].take()
    }

    /// How many coins Bob has.
    pub(super) fn paid(&self) -> u64 {
        self.user().ok("dgt dec balance bob.pub").trim().parse().unwrap()
    }
}
