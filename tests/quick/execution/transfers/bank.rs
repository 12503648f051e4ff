//! A chain with a coin. Alice, Carol and a contract have 1,000 each, and all payments go to Bob.

use std::cell::Cell;
use std::sync::Arc;

use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::{Address, PublicKey, contract, nonce};
use tests::contract_runs::{Recorder, deployment};
use tests::contract_vectors::parse;
use tests::load::{key, signed_by};
use tests::money::{emission, pay, payout};
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{
    Account, AccountId, Command, DecRecord, NAMESPACE, Payload, RecordName, Reuse, TransferRecord,
};
use txfamilies::settings::propose;

use crate::execution::chain::{Chain, network_with};
use crate::execution::external::site::Node;

pub(super) const CONTRACT: &str = "teller";

/// In the notation of `tests/vectors/contracts/common.txt`.
const MODULE: &str = r#"
a contract that runs `first`, passes its payload to dec, and returns the events
  define ,"calls":["dec"]
  call_dec (call $call %dec #300 (local.get 0))
  x %call_dec
  run %take_payload %first %echo
  - first
"#;

pub(super) fn public(name: &str) -> PublicKey {
    if name == CONTRACT { contract::signer(name) } else { key(Curve::Ed25519, name).public_key() }
}

pub(super) fn account(name: &str) -> AccountId {
    AccountId::of_key(&public(name))
}

pub(super) fn record_address(payer: &str, tid: &str) -> Address {
    TransferRecord::address(account(payer), &tid.parse().unwrap())
}

/// Calls the contract. Like a client from before protocol 6, it declares only dec's namespace.
pub(super) fn call(payload: &[u8]) -> UnsignedTransaction {
    let transaction = UnsignedTransaction::new(CONTRACT, "1.0", &[], payload.to_vec());
    UnsignedTransaction { inputs: vec![NAMESPACE.into()], outputs: vec![NAMESPACE.into()], ..transaction }
}

pub(super) struct Bank {
    pub(super) chain: Chain,
    pub(super) families: Arc<Recorder>,
    /// Nonces are counted, so that the same steps give the same blocks.
    next_nonce: Cell<u64>,
}

impl Bank {
    pub(super) fn under(protocol: u64) -> Self {
        let families = Arc::new(Recorder::default());
        let chain = Chain::with_families(&network_with(Some(protocol), &[]).unwrap(), families.clone());
        let bank = Self { chain, families, next_nonce: Cell::new(0) };
        let admin = account("admin");
        let payouts = ["alice", "carol", CONTRACT].map(|name| payout(account(name), 1_000));
        let commands = [emission(admin)].into_iter().chain(payouts);
        let now_ms = bank.chain.header().time_ms;
        bank.commit("admin", commands.map(|command| Payload::new(command, now_ms).transaction(admin)));
        bank
    }

    pub(super) fn set(&self, setting: &str, value: &str) {
        let nonce = nonce::naming(self.chain.slot(0).network_id, "");
        let vote = signed_by("admin", &[propose(setting, value, "").with_nonce(nonce)]);
        assert_eq!(self.decide(&vote), Ok(()));
    }

    /// Deploys the contract, with these values for keys of its vector.
    pub(super) fn deploy(&self, keys: &[(&str, &str)]) -> Result<(), String> {
        let mut vector = parse(MODULE).remove(0);
        vector.set("name", CONTRACT);
        keys.iter().for_each(|(key, value)| vector.set(key, value));
        self.decide(&self.sign("admin", deployment(&mut vector, 0).1))
    }

    /// A command for the present network and time.
    pub(super) fn payload(&self, command: Command, tid: &str) -> Payload {
        Payload {
            tid: Some(tid.parse().unwrap()),
            network: Some(self.chain.slot(0).network_id),
            ..Payload::new(command, self.chain.header().time_ms)
        }
    }

    /// A wallet's payment of one coin.
    pub(super) fn payment(&self, payer: &str, tid: &str, reuse: Reuse) -> UnsignedTransaction {
        self.payload(pay(account("bob"), 100), tid).recorded_transaction(account(payer), reuse)
    }

    /// The same payment without `record_only`.
    pub(super) fn listed_payment(&self, payer: &str, tid: &str) -> UnsignedTransaction {
        self.payload(pay(account("bob"), 100), tid).transaction(account(payer))
    }

    pub(super) fn cancellation(&self, payer: &str, tid: &str) -> UnsignedTransaction {
        self.payload(Command::Cancel, tid).recorded_transaction(account(payer), Reuse::AfterAWeek)
    }

    pub(super) fn sign(
        &self,
        signer: &str,
        transactions: impl IntoIterator<Item = UnsignedTransaction>,
    ) -> proto::Batch {
        let nonce = || self.next_nonce.replace(self.next_nonce.get() + 1).to_string();
        signed_by(signer, &Vec::from_iter(transactions.into_iter().map(|it| it.with_nonce(nonce()))))
    }

    /// Commits a block for this batch alone. The error is the message of its rejection.
    pub(super) fn decide(&self, batch: &proto::Batch) -> Result<(), String> {
        let time_ms = self.chain.header().time_ms + 1;
        let built = Node::named("leader").propose_at(&self.chain, time_ms, std::slice::from_ref(batch));
        self.chain.ledger().commit(&[built.executed]).unwrap();
        match self.chain.is_committed(batch) {
            true => Ok(()),
            false => Err(self.chain.rejection(batch).unwrap().message),
        }
    }

    #[track_caller]
    pub(super) fn commit(&self, signer: &str, transactions: impl IntoIterator<Item = UnsignedTransaction>) {
        assert_eq!(self.decide(&self.sign(signer, transactions)), Ok(()));
    }

    #[track_caller]
    pub(super) fn rejection(
        &self,
        signer: &str,
        transactions: impl IntoIterator<Item = UnsignedTransaction>,
    ) -> String {
        self.decide(&self.sign(signer, transactions)).unwrap_err()
    }

    pub(super) fn record(&self, payer: &str, tid: &str) -> Option<TransferRecord> {
        let value = self.chain.state(&record_address(payer, tid).to_string())?;
        Some(TransferRecord::decode(&value).unwrap())
    }

    /// How many coins Bob has.
    pub(super) fn paid(&self) -> u64 {
        let value = self.chain.state(&RecordName::Account(account("bob")).address().to_string());
        let bob = value.map(|value| DecRecord::decode_as::<Account>(&value).unwrap());
        bob.map_or(0, |bob| bob.amount(bob.balance).units(0).unwrap())
    }
}
