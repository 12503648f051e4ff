//! One key floods all nodes of a network. Another key and the members must still be able to write.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::{Duration, Instant};

use ledger_types::PrivateKey;
use ledger_types::limits::PAYLOAD_BYTES;
use ledger_types::proto::client as proto;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::signature::Curve;
use query::parse_columns;
use tests::client::Client;
use tests::load::{dec, key, raw, set};
use tests::measure::number_from_env;
use tests::memory;
use tests::testnet::Testnet;
use tests::wait::wait;
use txfamilies::container::{Payload, TableOptions, Value, Verb};
use txfamilies::{UnsignedTransaction, identity, settings, sign_batch};

use crate::faults::hostile_clients::victim::MEMORY_CAP;

/// The time limit for a write during a flood. A debug build gets more, since four nodes and the flood may share two slow
/// cores. Without the pool's protection, no write commits at all.
const IN_TIME: Duration = Duration::from_secs(if cfg!(debug_assertions) { 30 } else { 10 });
/// How long a flooding client waits after a refusal.
const RETRY: Duration = Duration::from_millis(200);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Flood {
    /// Chains of batches that begin with a missing dependency.
    Waiting,
    LargeAndWaiting,
    /// Governance batches that wait, of keys that the roles forbid. Each has a new key.
    Forbidden,
    Invalid,
    LargeAndInvalid,
    /// Valid batches of millions of values.
    LargeAndSlow,
}

impl Flood {
    /// The transactions of a batch, without nonces.
    fn transactions(self) -> Vec<UnsignedTransaction> {
        let large = |family| raw(family, "1.0", vec![0; PAYLOAD_BYTES - 10_000]);
        match self {
            Self::Waiting => vec![set("w", 1)],
            Self::LargeAndWaiting | Self::LargeAndInvalid => vec![large("intkey")],
            Self::Forbidden => vec![large("sawtooth_settings")],
            Self::Invalid => vec![dec("nothing", 1)],
            Self::LargeAndSlow => {
                let row = |key| std::iter::once(key).chain([1; 999]).map(Value::Integer).collect();
                (0..400).map(|index| wide(Verb::Put((7 * index..7 * index + 7).map(row).collect()))).collect()
            }
        }
    }

    fn list(self, transactions: &[UnsignedTransaction], number: u64) -> Vec<proto::Batch> {
        let count = match self {
            Self::Waiting | Self::Invalid => 500,
            Self::LargeAndSlow => 1,
            _ => 4,
        };
        let waits = matches!(self, Self::Waiting | Self::LargeAndWaiting | Self::Forbidden);
        let mut dependency = "ab".repeat(64);
        let batch = |index| {
            let nonce = format!("{self:?} {number} {index}");
            let mut transactions: Vec<_> =
                transactions.iter().map(|it| it.clone().with_nonce(nonce.clone())).collect();
            if waits {
                transactions[0] = transactions[0].clone().after(dependency.clone());
            }
            let signer = if self == Self::Forbidden { key(Curve::Ed25519, &nonce) } else { mallory() };
            let batch = sign_batch(&signer, &transactions);
            dependency.clone_from(&batch.transactions[0].header_signature);
            batch
        };
        (0..count).map(batch).collect()
    }

    /// Posts lists to one node until `is_over`. `posted` counts those of all nodes.
    fn pour(self, client: &Client, posted: &AtomicU64, is_over: &AtomicBool) {
        let transactions = self.transactions();
        while !is_over.load(Ordering::Relaxed) {
            let list = self.list(&transactions, posted.fetch_add(1, Ordering::Relaxed));
            // A list that finds no room is posted again, so that signing does not take the cores from the nodes.
            while !is_over.load(Ordering::Relaxed) {
                let answer = client.try_submit(&list).unwrap();
                match (self, answer.status) {
                    (Self::Forbidden, 400) => assert!(answer.text.contains("is not permitted"), "{answer:?}"),
                    (Self::Forbidden, _) => panic!("{answer:?}"),
                    (_, 202) => break,
                    (_, status) => assert_eq!(status, 429, "{answer:?}"),
                }
                posted.fetch_add(1, Ordering::Relaxed);
                std::thread::sleep(RETRY);
            }
        }
    }
}

fn mallory() -> PrivateKey {
    key(Curve::Ed25519, "mallory")
}

fn wide(verb: Verb) -> UnsignedTransaction {
    Payload::new("wide".parse().unwrap(), verb).transaction()
}

/// Ends a flood even if an assertion fails.
struct Ebb<'a>(&'a AtomicBool);

impl Drop for Ebb<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

fn withstand(mut network: Testnet, floods: &[Flood]) {
    network.start_all();
    network.wait_ready();
    let alice = key(Curve::Ed25519, "alice");
    let govern = |node: usize, words: &str| {
        network.user_of(node).ok(&format!("dgt {words} --key net/keys/admin.priv"));
    };
    let identity_keys = network.admin_key().public_key().to_string();
    let allow = settings::propose("sawtooth.identity.allowed_keys", &identity_keys, "");
    network.commit(0, &sign_batch(&network.admin_key(), &[allow]));
    let permit = [&alice, &mallory()].map(|key| (PermitKey, key.public_key().to_string()));
    let policy = identity::Payload::policy("default", permit.into_iter().chain([(DenyKey, "*".to_owned())]));
    network.commit(0, &sign_batch(&network.admin_key(), &[policy.transaction()]));
    let columns: String = (1..1000).map(|index| format!(", c{index:062} LONG")).collect();
    let columns = parse_columns(&format!("k LONG PRIMARY KEY{columns}")).unwrap();
    network.commit(0, &sign_batch(&mallory(), &[wide(Verb::Create(columns, TableOptions::default()))]));

    let least = Duration::from_secs(number_from_env("DGT_FLOOD_SECONDS", 0));
    for flood in floods {
        let (posted, is_over) = (AtomicU64::new(0), AtomicBool::new(false));
        std::thread::scope(|scope| {
            let _ebb = Ebb(&is_over);
            for node in 0..network.len() {
                let (client, posted, is_over) = (network.client(node), &posted, &is_over);
                scope.spawn(move || flood.pour(client, posted, is_over));
            }
            // Enough lists to fill a pool that has no shares.
            let enough = if *flood == Flood::LargeAndSlow { 12 } else { 32 };
            wait("the flood", || match posted.load(Ordering::Relaxed) {
                count if count < enough => Err(format!("{count} lists")),
                _ => Ok(()),
            });
            let began = Instant::now();
            let mut slowest = Duration::ZERO;
            for round in (0..).take_while(|round| *round == 0 || began.elapsed() < least) {
                let name = format!("{}.{round}", *flood as u8);
                let write = || network.client(round % 4).commit(&sign_batch(&alice, &[set(&name, 1)]));
                let propose = || govern((round + 1) % 4, &format!("proposal create flood.round={name}"));
                let timed = |step: &dyn Fn()| {
                    let began = Instant::now();
                    step();
                    began.elapsed()
                };
                slowest = slowest.max(timed(&write)).max(timed(&propose));
                assert!(slowest < IN_TIME, "{flood:?}: a write took {slowest:?}");
            }
            let peak = network.pids().into_iter().map(|pid| memory::of(pid).anonymous).max().unwrap();
            println!(
                "{flood:?}: the slowest write took {slowest:.1?}; the largest node has {} MiB",
                peak >> 20
            );
            assert!(peak < MEMORY_CAP, "{flood:?}: {} MiB", peak >> 20);
        });
    }
    network.kill_all();
}

mod long {
    use tests::epochs::network_file;
    use tests::network_file::begin_with;

    use super::*;

    /// Protocol 2 does not limit the computation of a batch.
    #[test]
    #[ignore = "timed"]
    fn slow_batches_do_not_stop_a_network_on_protocol_2() {
        let network = Testnet::create(1, 4);
        (0..4).for_each(|node| begin_with(&network_file(network.home(node)), 2));
        withstand(network, &[Flood::LargeAndSlow]);
    }

    #[test]
    #[ignore = "timed"]
    fn others_can_write_while_one_key_floods_all_nodes() {
        use Flood::{Forbidden, Invalid, LargeAndInvalid, LargeAndSlow, LargeAndWaiting, Waiting};
        withstand(
            Testnet::create(1, 4),
            &[Forbidden, Waiting, LargeAndWaiting, LargeAndInvalid, Invalid, LargeAndSlow],
        );
    }
}
