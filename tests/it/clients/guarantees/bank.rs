//! The stage for payments: a node with a coin, and a shop whose account has a past.

use std::ffi::OsString;

use ledger_types::contract::{Callee, Contract};
use serde_json::{Value, json};
use tests::client::Client;
use tests::epochs::network_file;
use tests::load::{set, signed_by};
use tests::membership::ADMIN;
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::network_file::begin_with;
use tests::node::{Node, Start};
use tests::notes::{NOTES, define, definition, module, store};
use tests::pairs::close_at_every_mib;
use tests::pruning::{KEPT_BLOCKS, PRUNE_ALL, add_blocks, base_of, close_pair};
use tests::released::PREVIOUS;
use tests::testnet::Testnet;
use tests::tools::at_another_time;
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, Command, Order, Payload};

use super::customer::Customer;
use super::stage::stale_replica;

/// What each customer begins with.
const COINS: u64 = 100;

pub(super) struct Bank {
    network: Testnet,
    /// A replica that was cut off before any account had coins.
    stale: Node,
    is_released: bool,
    /// It has paid 10 with the id `old rent` under protocol 5, and 10 with `rent` after the votes.
    pub(super) shop: Customer,
}

impl Bank {
    pub(super) fn under_protocol_6() -> Self {
        Self::after_votes_for(&[6], &[])
    }

    pub(super) fn under_protocol_7() -> Self {
        Self::after_votes_for(&[6, 7], &[])
    }

    /// Its nodes run the previous release, under protocol 7.
    pub(super) fn released() -> Self {
        Self { is_released: true, ..Self::after_votes_for(&[6, 7], &PREVIOUS.instead()) }
    }

    fn after_votes_for(protocols: &[u64], wrapper: &[OsString]) -> Self {
        let bank = Self::open(network_of_protocol_5(), wrapper);
        for protocol in protocols {
            bank.network.user().ok(&format!("dgt proposal create dgt.protocol={protocol} {ADMIN}"));
        }
        bank.pay_for_shop("rent");
        bank
    }

    fn open(mut network: Testnet, wrapper: &[OsString]) -> Self {
        close_at_every_mib(network.home(0));
        network.run_under(0, wrapper.to_vec());
        network.start_all();
        let admin = Payer::voter_of(&network);
        commit_everywhere(&network, &batches([admin.gives(emission(admin.account))]));
        let (home, client) = (network.home(0), network.client(0));
        let stale = stale_replica(Start::under(&home.beside("stale"), wrapper), home, client);
        let bank = Self { shop: Customer::at(client), stale, is_released: false, network };
        bank.as_admin([payout(bank.shop.payer.account, COINS)]);
        bank.pay_for_shop("old rent");
        bank
    }

    /// The commands do not pay under an old protocol, so this signs the batch itself.
    fn pay_for_shop(&self, id: &str) {
        let (shop, order) = (&self.shop.payer, Order::Pay { to: payee(), amount: 10.into(), purchase: None });
        let payment = Payload { tid: Some(id.parse().unwrap()), ..Payload::new(order, now_ms()) };
        commit_everywhere(&self.network, &batches([(shop, payment.transaction(shop.account))]));
    }

    fn as_admin(&self, commands: impl IntoIterator<Item = Command>) {
        let admin = Payer::voter_of(&self.network);
        commit_everywhere(&self.network, &batches(commands.into_iter().map(|command| admin.gives(command))));
    }

    /// The shop receives so many payments, and is then frozen.
    pub(super) fn freeze_shop_after(&self, payments: usize) {
        let account = self.shop.payer.account;
        self.as_admin(std::iter::repeat_n(payout(account, 1), payments));
        self.as_admin([Order::Govern { account, limit: None, frozen: Some(true) }.into()]);
    }

    /// Deploys the contract `notes`, and makes the voter the member alpha. Its admin key becomes `later.priv`, beside the
    /// first one, because JavaScript signs only with ed25519. No new customer gets coins afterwards.
    pub(super) fn become_member(&self) {
        let code = module(NOTES);
        store(&self.network, &code);
        define(&self.network, "notes", &Contract { calls: vec![Callee::Dec], ..definition("notes", &code) });
        self.network.user().ok(&format!(
            "dgt member set alpha --no-nodes {ADMIN}
            dgt keygen later --key-dir net/keys
            dgt member replace-key net/keys/later.priv {ADMIN}"
        ));
    }

    /// Removes all blocks with payments.
    pub(super) fn prune(&mut self) {
        let base = close_pair(self.client());
        add_blocks(self.client(), KEPT_BLOCKS);
        self.network.stop(0);
        self.network.home(0).on_folder(PRUNE_ALL).ok();
        self.network.start_node(0);
        self.network.wait_ready();
        assert_eq!(base_of(self.client()), Some(base));
    }

    /// Restarts the node with a clock that is 8 days ahead, and adds a block of that time.
    pub(super) fn jump_8_days(&mut self) {
        self.network.stop(0);
        self.network.run_under(0, at_another_time("+8d"));
        self.network.start_node(0);
        self.network.wait_ready();
        self.network.commit(0, &signed_by("clock", &[set("day", 8)]));
    }

    /// Their shells have the variables `PAYEE` and `ADMIN_KEY`.
    pub(super) fn new_customers(&self, count: usize) -> Vec<Customer> {
        let admin_key = self.network.path().join("keys/admin.priv");
        let new_customer = |_| {
            let Customer { user, payer } = Customer::at(self.client());
            Customer { user: user.with("PAYEE", payee().to_string()).with("ADMIN_KEY", &admin_key), payer }
        };
        let customers = Vec::from_iter((0..count).map(new_customer));
        self.as_admin(customers.iter().map(|customer| payout(customer.payer.account, COINS)));
        customers
    }

    pub(super) fn client(&self) -> &Client {
        self.network.client(0)
    }

    /// The URLs of the nodes, and the account that all pay.
    pub(super) fn names(&self) -> Value {
        json!({
            "current": self.client().url(),
            "stale": self.stale.client().url(),
            "is_released": self.is_released,
            "payee": payee().to_string(),
        })
    }
}

fn network_of_protocol_5() -> Testnet {
    let network = Testnet::create(1, 1);
    begin_with(&network_file(network.home(0)), 5);
    network
}

fn payee() -> AccountId {
    Payer::numbered(0).account
}
