//! A leader's pool and ledger with the real engine, on a simulated clock.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use genesis::NetworkFile;
use ledger::backup::{VerifyOptions, verify};
use ledger::execute::{BlockTemplate, Executed, Pace, ProposedEntry, Unhurried};
use ledger::pool::{LeaderTurn, QueuedFamilies};
use ledger::store::StoreError;
use ledger::{BatchSource, GenesisBlock, Ledger, LedgerError, OpenOptions, Pool};
use ledger_types::contract::{self, Contract, ContractEngine, ContractModule, LoadError, MAX_FUEL, sabre};
use ledger_types::family::{FamilyDescription, FamilyRegistry, TransactionFamily};
use ledger_types::processor::NoProcessors;
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use ledger_types::topology::NetKey;
use ledger_types::{Batch, BatchId, BlockHeader, Hash, PrivateKey, ValidatorId, Verified, setting};
use parking_lot::Mutex;
use tempfile::TempDir;
use tests::load::{fresh, key, set};
use tests::notes::{NOTES, call, definition, module, note};
use tests::processors::address;
use txfamilies::{UnsignedTransaction, code, settings};

use super::batch;

const NAME: &str = "notes";
/// Uses all its fuel in no time.
const GREEDY: &str = r#"(module (memory 1) (func (export "apply") (drop (memory.grow (i32.const 60000)))))"#;

struct Leader {
    ledger: Ledger,
    pool: Pool,
    options: OpenOptions,
    _folder: TempDir,
}

/// Each batch that needs a contract takes the same time, and others take none.
struct Clock<'a> {
    pool: &'a Pool,
    call_ms: u64,
    elapsed_ms: AtomicU64,
    took_ms: Mutex<Vec<(BatchId, u64)>>,
}

impl Pace for Clock<'_> {
    fn elapsed_ms(&self) -> u64 {
        self.elapsed_ms.load(Ordering::Relaxed)
    }

    fn is_abandoned(&self) -> bool {
        false
    }

    fn executed(&self, batch: &BatchId, _: u64) {
        if !self.pool.is_built_in(&self.pool.get(batch).unwrap()) {
            self.elapsed_ms.fetch_add(self.call_ms, Ordering::Relaxed);
            self.took_ms.lock().push((*batch, self.call_ms));
        }
    }
}

fn admin() -> PrivateKey {
    key(Curve::Ed25519, "admin")
}

fn vote(key: &str, value: &str) -> proto::Batch {
    fresh(&admin(), [settings::propose(key, value, "")])
}

fn define(contract: &Contract) -> proto::Batch {
    vote(&contract::key(NAME), &contract.to_json())
}

fn messages(executed: &Executed) -> Vec<&str> {
    executed.block().entries.iter().map(|entry| entry.rejection().map_or("", |it| &*it.message)).collect()
}

impl Leader {
    /// The chain has the module, but no definition.
    fn with_code(module: &[u8]) -> Self {
        let vote_key = key(Curve::Ed25519, "vote").public_key().to_string().parse().unwrap();
        let file = NetworkFile::lone(vote_key, NetKey([2; 32]), admin().public_key(), 1).unwrap();
        let (made, folder) = (file.genesis().unwrap(), TempDir::new().unwrap());
        let options = OpenOptions {
            directory: folder.path().to_owned(),
            map_bytes: 1 << 28,
            rebuild: false,
            file_bytes: 0,
            check_bytes: u64::MAX,
            genesis: GenesisBlock {
                lineage: made.lineage,
                cfg_hash: made.cfg_hash,
                time_ms: made.time_ms,
                batches: made.batches,
            },
            registry: Arc::new(contracts::Families::default()),
        };
        let leader =
            Self { ledger: Ledger::open(&options).unwrap(), pool: Pool::new(), options, _folder: folder };
        leader.decide(batch(code::parts(module).into_iter().map(|(_, part)| part)));
        leader
    }

    fn with(text: &str, change: impl FnOnce(Contract) -> Contract) -> (Self, Contract) {
        let module = module(text);
        let (leader, contract) = (Self::with_code(&module), change(definition(NAME, &module)));
        leader.decide(define(&contract));
        (leader, contract)
    }

    fn post(&self, batches: impl IntoIterator<Item = proto::Batch>) {
        let trusted = |batch| Verified::of_final_block(Batch::from_proto(batch).unwrap());
        let batches = batches.into_iter().map(trusted).collect();
        self.pool.admit(batches, BatchSource::Client, &self.ledger.reader(), 0).unwrap();
    }

    /// Posts copies of a batch that is going to be rejected. Signing thousands would take seconds.
    fn flood(&self, transaction: UnsignedTransaction, count: u32) {
        let original = batch([transaction]);
        self.post((0..count).map(|number| proto::Batch {
            header_signature: format!("{number:08x}{}", &original.header_signature[8..]),
            ..original.clone()
        }));
    }

    fn build_on(&self, parent: &BlockHeader, call_ms: u64) -> Arc<Executed> {
        let slot = BlockTemplate {
            view: parent.view + 1,
            proposer: ValidatorId { cluster: 0, node: 0 },
            time_ms: parent.time_ms + 1,
            ..parent.into()
        };
        let turn = LeaderTurn { open_views: 0, lost_views: 0, is_parent_final: true, limit: 4_000 };
        let selection = self.pool.draw(turn, 0);
        let clock = Clock { pool: &self.pool, call_ms, elapsed_ms: 0.into(), took_ms: Mutex::default() };
        let built = self.ledger.propose(&parent.id(), &slot, &selection, 2_000, &clock, &NoProcessors);
        self.pool.note_times(&clock.took_ms.lock(), 0);
        built.unwrap().executed
    }

    fn head(&self) -> BlockHeader {
        self.ledger.reader().header(self.ledger.head().height).unwrap().unwrap()
    }

    fn commit(&self, executed: &Arc<Executed>) {
        self.ledger.commit(std::slice::from_ref(executed)).unwrap();
        self.pool.remove_decided(executed.block());
        self.pool.set_families(&QueuedFamilies::at_head(&self.ledger.reader()).unwrap(), &NoProcessors, 0);
    }

    fn next_block(&self, call_ms: u64) -> Arc<Executed> {
        let executed = self.build_on(&self.head(), call_ms);
        self.commit(&executed);
        executed
    }

    fn decide(&self, batch: proto::Batch) {
        self.post([batch]);
        assert_eq!(messages(&self.next_block(0)), [""]);
    }
}

#[test]
fn a_vote_to_pause_enters_the_next_block_although_5000_endless_calls_wait() {
    const OUT_OF_FUEL: &str = "Contract notes ran out of fuel";
    let endless = note(NAME, b'l', address(NAME, "a"), "");
    let execution = sabre::Execution {
        name: NAME.to_owned(),
        version: "1.0".to_owned(),
        payload: endless.payload.clone(),
    };
    let through_sabre = UnsignedTransaction::new(sabre::FAMILY, "1", &[], execution.into_payload());
    // Ordinary code, and the slowest that is known. The number is that of the calls in one turn.
    for (endless, call_ms, calls) in [(endless.clone(), 14, 8), (through_sabre, 70, 2), (endless, 900, 1)] {
        let (leader, contract) = Leader::with(NOTES, |it| Contract { fuel: 100_000, sabre: true, ..it });
        leader.flood(endless, 5_000);
        assert_eq!(messages(&leader.next_block(call_ms)), vec![OUT_OF_FUEL; calls]);
        // Another leader would not know that the last turn was this contract's.
        leader.pool.draw(LeaderTurn { open_views: 9, lost_views: 0, is_parent_final: false, limit: 0 }, 0);
        leader.post([define(&Contract { paused: true, ..contract })]);
        let before = if call_ms > 100 { 0 } else { calls };
        assert_eq!(messages(&leader.next_block(call_ms)), [vec![OUT_OF_FUEL; before], vec![""]].concat());
        assert_eq!(messages(&leader.next_block(call_ms)), ["Contract notes is paused"; 2_000]);
    }
}

#[test]
fn a_contract_fills_half_of_each_limit_and_leaves_the_rest_to_the_main_queue() {
    let (leader, _) = Leader::with(GREEDY, |it| Contract { fuel: MAX_FUEL, ..it });
    leader.flood(call(NAME, ""), 200);
    leader.post([batch([set("a", 1)])]);
    let out_of_fuel = vec!["Contract notes ran out of fuel"; 3];
    assert_eq!(messages(&leader.next_block(0)), [out_of_fuel, vec![""]].concat());

    for (key, limit, side, all) in
        [(setting::MAX_BATCHES_PER_BLOCK, 10, 5, 10), (setting::BLOCK_MAX_BYTES, 1 << 20, 17, 27)]
    {
        let (leader, _) = Leader::with(NOTES, |it| it);
        leader.decide(vote(key, &limit.to_string()));
        let text = "x".repeat(29_500);
        leader.post((0..40).map(|_| batch([note(NAME, b's', address(NAME, "a"), &text)])));
        leader.post((0..10).map(|number| batch([set(&number.to_string(), 1)])));
        // A quiet pool would keep the order of arrival.
        leader.pool.expire(1_000);
        let executed = leader.next_block(0);
        let calls = executed.block().batches().filter(|it| it.transactions[0].header.family_name == NAME);
        assert_eq!((calls.count(), messages(&executed)), (side, vec![""; all]), "{key}");
    }
}

#[test]
fn a_steady_load_fills_every_turn_also_on_a_parent_that_is_not_committed() {
    let (leader, _) = Leader::with(NOTES, |it| it);
    let write = |number: u32| note(NAME, b's', address(NAME, &number.to_string()), "x");
    leader.post((0..60).map(|first| batch((0..10).map(|number| write(10 * first + number)))));
    let mut parent = leader.head();
    for _ in 0..3 {
        let executed = leader.build_on(&parent, 5);
        assert_eq!(messages(&executed), [""; 20]);
        parent = executed.header().clone();
    }
}

#[test]
fn calls_run_right_after_the_vote_and_move_to_their_queue_with_its_commit() {
    let module = module(NOTES);
    let leader = Leader::with_code(&module);
    leader.post([define(&definition(NAME, &module))]);
    let voted = leader.build_on(&leader.head(), 0);
    leader.post([batch([note(NAME, b's', address(NAME, "a"), "x")])]);
    assert_eq!(messages(&leader.build_on(voted.header(), 0)), [""]);
    assert_eq!(leader.pool.contracts(), []);
    leader.commit(&voted);
    assert_eq!(Vec::from_iter(leader.pool.contracts().iter().map(|it| (&*it.name, it.waiting))), [(NAME, 1)]);
}

/// The families of a node whose engine lacks memory.
struct Exhausted(contracts::Families);

impl FamilyRegistry for Exhausted {
    fn find(&self, name: &str, version: &str) -> Option<&dyn TransactionFamily> {
        self.0.find(name, version)
    }

    fn describe_all(&self) -> Vec<FamilyDescription> {
        self.0.describe_all()
    }

    fn contracts(&self) -> Option<&dyn ContractEngine> {
        Some(self)
    }
}

impl ContractEngine for Exhausted {
    fn load(
        &self,
        _: &[Hash],
        _: &mut dyn FnMut(&Hash) -> Option<Bytes>,
    ) -> Result<Arc<dyn ContractModule>, LoadError> {
        Err(LoadError::Fault("out of memory".to_owned()))
    }
}

#[test]
fn a_fault_of_the_engine_is_neither_damage_nor_an_invalid_block() {
    let assert_fault = |error: Option<LedgerError>| match error {
        Some(LedgerError::Store(error @ StoreError::Contract { .. })) => {
            assert!(error.to_string().contains("notes cannot run on this node: out of memory"), "{error}");
        }
        other => panic!("{other:?}"),
    };
    let (leader, _) = Leader::with(NOTES, |it| it);
    leader.post([batch([note(NAME, b's', address(NAME, "a"), "x")])]);
    let executed = leader.build_on(&leader.head(), 0);
    let batch = leader.pool.get(&executed.block().entries[0].batch_id()).unwrap();
    let Leader { ledger, pool, options, _folder } = leader;
    let registry: Arc<dyn FamilyRegistry> = Arc::new(Exhausted(contracts::Families::default()));
    let exhausted = OpenOptions {
        registry: registry.clone(),
        genesis: options.genesis.clone(),
        directory: options.directory.clone(),
        ..options
    };
    drop(ledger);

    let ledger = Ledger::open(&exhausted).unwrap();
    let entries = [ProposedEntry { batch, rejection: None, record: None }];
    let checked = ledger.check(executed.header(), &entries, &Unhurried, &NoProcessors).err();
    assert!(matches!(checked, Some(LedgerError::Processor(_))), "a voter only abstains: {checked:?}");
    // A leader leaves the call out, so the members can still vote.
    let leader = Leader { ledger, pool, options, _folder };
    assert!(messages(&leader.build_on(&leader.head(), 0)).is_empty());
    leader.post([vote(&contract::key(NAME), "")]);
    assert_eq!(messages(&leader.build_on(&leader.head(), 0)), [""]);
    let Leader { ledger, options, _folder, .. } = leader;
    assert_fault(ledger.append(std::slice::from_ref(executed.block()), |_| {}).err());
    ledger.commit(std::slice::from_ref(&executed)).unwrap();
    ledger.sync().unwrap();
    drop(ledger);

    let directory = options.directory.clone();
    let verifying = VerifyOptions { directory, genesis: None, certificates: None, registry: Some(registry) };
    assert_fault(verify(&verifying, &mut |_, _, _| {}).err());
    assert_fault(Ledger::open(&OpenOptions { rebuild: true, ..exhausted }).err());
    assert_eq!(Ledger::open(&options).unwrap().head().id, executed.id(), "nothing is lost");
}
