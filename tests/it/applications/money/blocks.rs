//! Executes commands on a real ledger, with block times chosen by the test.

use std::collections::HashSet;
use std::sync::Arc;
use std::thread::ThreadId;
use std::time::Duration;

use bytes::Bytes;
use genesis::NetworkFile;
use ledger::execute::{BlockTemplate, PendingBatch};
use ledger::reader::StateQuery;
use ledger::{GenesisBlock, Ledger, OpenOptions};
use ledger_types::family::{FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::proto::client as proto;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, Transaction, ValidatorId, VoteKey};
use parking_lot::{Condvar, Mutex};
use tempfile::TempDir;
use tests::money::{Payer, emission, pay, payout};
use txfamilies::dec::{
    Account, AccountOptions, Command, DecRecord, NAMESPACE, Offer, Order, Payload, Quantity, RecordName,
    Signers, TokenKind,
};
use txfamilies::{Registry, batch_of, settings, sign_batch};

use crate::applications::money::vectors::{self, VECTORS, check_balances, list, private_key, steps, text};

/// Wraps the node's family registry to detect parallel execution. While `threads` is `Some`, the first thread to
/// execute a transaction waits until a second thread also executes one.
#[derive(Default)]
struct Rendezvous {
    threads: Mutex<Option<HashSet<ThreadId>>>,
    arrived: Condvar,
}

impl FamilyRegistry for Rendezvous {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        let mut threads = self.threads.lock();
        if threads.as_mut().is_some_and(|threads| threads.insert(std::thread::current().id())) {
            self.arrived.notify_all();
            self.arrived.wait_while_for(
                &mut threads,
                |it| it.as_ref().unwrap().len() < 2,
                Duration::from_secs(60),
            );
        }
        Registry.find(name, version)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        Registry.describe_all()
    }
}

struct Chain {
    ledger: Ledger,
    next: BlockTemplate,
    families: Arc<Rendezvous>,
    _folder: TempDir,
}

impl Chain {
    fn new(voter: &Payer) -> Self {
        let network =
            NetworkFile::lone(VoteKey([1; 32]), NetKey([2; 32]), voter.key.public_key(), 1).unwrap();
        let genesis::Genesis { lineage, cfg_hash, time_ms, batches, .. } = network.genesis().unwrap();
        let proposer = ValidatorId { cluster: 0, node: 0 };
        let next = BlockTemplate {
            network_id: lineage.current(),
            cfg_hash,
            epoch: 0,
            view: 1,
            proposer,
            time_ms: 2,
        };
        let folder = TempDir::new().unwrap();
        let families = Arc::<Rendezvous>::default();
        let options = OpenOptions {
            directory: folder.path().to_owned(),
            map_bytes: 1 << 30,
            rebuild: false,
            file_bytes: 0,
            check_bytes: 0,
            genesis: GenesisBlock { lineage, cfg_hash, time_ms, batches },
            registry: families.clone(),
        };
        Self { ledger: Ledger::open(&options).unwrap(), next, families, _folder: folder }
    }

    /// A chain on which each payer has 100 coins.
    fn funded<const N: usize>() -> (Self, [Payer; N]) {
        let payers: [Payer; N] = std::array::from_fn(Payer::numbered);
        let mut chain = Self::new(&payers[0]);
        let payouts = payers.iter().map(|payer| payout(payer.account, 100));
        assert_eq!(
            chain.commit(&[batch(&payers[0], [emission(payers[0].account)].into_iter().chain(payouts))]),
            [""; 0]
        );
        (chain, payers)
    }

    /// Commits a block with these batches, and returns the error message of each rejected batch.
    fn commit(&mut self, batches: &[proto::Batch]) -> Vec<String> {
        let head = self.ledger.head();
        let pending = batches.iter().map(|batch| PendingBatch {
            batch: Arc::new(Batch::from_proto(batch.clone()).unwrap().verify().unwrap()),
            waited_enough: true,
            since_height: head.height,
        });
        let (executed, deferred) =
            self.ledger.build(&head.id, &self.next, &Vec::from_iter(pending), usize::MAX).unwrap();
        assert!(deferred.is_empty());
        let rejections =
            executed.block().rejections().map(|rejection| rejection.message.to_string()).collect();
        self.ledger.commit(&[executed]).unwrap();
        self.next.view += 1;
        self.next.time_ms += 1;
        rejections
    }

    #[track_caller]
    fn rejects(&mut self, batch: proto::Batch, words: &str) {
        let before = self.values();
        let messages = self.commit(&[batch]);
        assert!(messages.concat().contains(words), "{messages:?}");
        assert_eq!(self.values(), before);
    }

    fn values(&self) -> Vec<Bytes> {
        let prefix = NAMESPACE.parse().unwrap();
        let height = self.ledger.head().height;
        let query = StateQuery { prefix, height, start: None, reverse: false, limit: 1_000 };
        self.ledger.reader().state_range(&query).unwrap().into_iter().map(|(_, value)| value).collect()
    }

    fn balance(&self, payer: &Payer) -> String {
        let value = self
            .ledger
            .reader()
            .state(&RecordName::Account(payer.account).address(), self.ledger.head().height);
        let account: Account = DecRecord::decode_as(&value.unwrap().unwrap()).unwrap();
        account.amount(account.balance).to_string()
    }
}

fn batch(payer: &Payer, commands: impl IntoIterator<Item = Command>) -> proto::Batch {
    let transactions =
        commands.into_iter().map(|command| Payload::new(command, 0).transaction(payer.account));
    sign_batch(&payer.key, &Vec::from_iter(transactions))
}

#[test]
#[ignore = "slow"]
fn every_scenario_has_its_results_in_blocks() {
    let voter = Payer::of(private_key("corp"));
    for scenario in list(&VECTORS["scenarios"]) {
        let mut chain = Chain::new(&voter);
        chain.commit(&[sign_batch(
            &voter.key,
            &vectors::settings().map(|(key, value)| settings::propose(key, value, "")),
        )]);
        let steps = steps(text(&scenario["name"]));
        for (index, step) in steps.iter().enumerate() {
            chain.next.time_ms = step.time_ms();
            step.check_outcome(chain.commit(&[batch_of(&step.key(), vec![step.signed()])]).pop().as_deref());
            check_balances(&steps[..=index], chain.values());
        }
    }
}

#[test]
fn a_transaction_again_or_signed_anew() {
    let (mut chain, [alice, bob]) = Chain::funded();
    let first = batch(&alice, [pay(bob.account, 100)]);
    chain.commit(std::slice::from_ref(&first));
    chain.commit(&[first]);
    chain.rejects(batch(&alice, [pay(bob.account, 1), pay(bob.account, 100)]), "already");
    let with_tid = Payload { tid: "t".parse().ok(), ..Payload::new(pay(bob.account, 100), 0) };
    let signed = |nonce| sign_batch(&alice.key, &[with_tid.transaction(alice.account).with_nonce(nonce)]);
    assert_eq!(chain.commit(&[signed("1"), signed("2")]), ["The transfer id t has already been used"]);
    assert_eq!(chain.balance(&bob), "102");
}

#[test]
fn two_payments_in_one_block() {
    let (mut chain, payers) = Chain::funded::<60>();
    let twice = payers.chunks(3).flat_map(|it| {
        [1, 2].map(|to| batch(&it[0], [pay(it[to].account, 5_000), pay(it[to].account, 1_000)]))
    });
    assert_eq!(chain.commit(&Vec::from_iter(twice)), ["The account has 40, not 50"; 20]);
    assert_eq!(
        Vec::from_iter(payers.iter().map(|payer| chain.balance(payer))),
        ["40", "160", "100"].repeat(20)
    );
}

#[test]
fn payments_between_different_accounts_are_executed_in_parallel() {
    let (mut chain, payers) = Chain::funded::<200>();
    let payments = payers.chunks(2).map(|pair| batch(&pair[0], [pay(pair[1].account, 1)]));
    *chain.families.threads.lock() = Some(HashSet::new());
    assert_eq!(chain.commit(&Vec::from_iter(payments)), [""; 0]);
    let cores = std::thread::available_parallelism().unwrap().get();
    assert!(chain.families.threads.lock().take().unwrap().len() >= cores.min(2));
}

/// A sale of an item to the buyer. The selling account is owned jointly by the seller and a partner, and requires
/// `needed` of their signatures.
struct Exchange {
    chain: Chain,
    seller: Payer,
    buyer: Payer,
    transfer: proto::Transaction,
    offer: Offer,
}

impl Exchange {
    fn new(needed: usize, price: u64) -> Self {
        let (mut chain, [partner, seller, buyer]) = Chain::funded();
        let token = || "ART".parse().unwrap();
        let item = || Quantity::Item("vase".parse().unwrap());
        let define = Order::TokenDefine { token: token(), kind: TokenKind::Unique, cap: None };
        let mint = Order::TokenMint { token: token(), to: seller.account, quantity: item() };
        let owners = Some(Signers { needed, members: vec![seller.account, partner.account] });
        let open = Command::Open { options: AccountOptions::default(), owners };
        assert_eq!(
            chain.commit(&[batch(&partner, [define.into(), mint.into()]), batch(&seller, [open])]),
            [""; 0]
        );
        let order = Order::TokenTransfer {
            token: token(),
            to: buyer.account,
            quantity: item(),
            price: Some(price.into()),
        };
        let network = chain.next.network_id;
        let payload =
            Payload { now: true, tid: "t".parse().ok(), network: Some(network), ..Payload::new(order, 0) };
        let transfer = payload.transaction(seller.account).sign(&seller.key, &seller.key.public_key());
        let offer = Offer::read(Transaction::from_proto(transfer.clone()).unwrap(), network, 0).unwrap();
        Self { chain, seller, buyer, transfer, offer }
    }

    fn payment(&self, nonce: &str) -> proto::Transaction {
        self.offer.payment().with_nonce(nonce).sign(&self.buyer.key, &self.seller.key.public_key())
    }

    fn whole(&self) -> proto::Batch {
        batch_of(&self.seller.key, vec![self.transfer.clone(), self.payment("")])
    }
}

#[test]
fn the_payment_of_an_exchange_posted_without_its_transfer() {
    let mut deal = Exchange::new(1, 30);
    deal.chain.rejects(batch_of(&deal.seller.key, vec![deal.payment("")]), "depend");
}

#[test]
fn the_payment_of_an_exchange_posted_twice() {
    let mut deal = Exchange::new(1, 30);
    assert_eq!(deal.chain.commit(&[deal.whole()]), [""; 0]);
    deal.chain
        .rejects(batch_of(&deal.seller.key, vec![deal.payment("accepted again")]), "has already been used");
    assert_eq!(deal.chain.balance(&deal.seller), "130");
}

#[test]
fn the_payment_of_an_exchange_posted_after_a_mere_approval() {
    let mut deal = Exchange::new(2, 30);
    deal.chain.rejects(deal.whole(), "only 1 of 2 approvals");
}

#[test]
fn the_transfer_of_an_exchange_posted_without_payment() {
    let mut deal = Exchange::new(1, 101);
    deal.chain.rejects(deal.whole(), "The account has 100, not 101");
    assert!(
        Batch::from_proto(batch_of(&deal.buyer.key, vec![deal.transfer])).and_then(Batch::verify).is_err()
    );
}
