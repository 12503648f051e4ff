//! Clients that commit many batches at once. The libraries coalesce them into shared requests, and `dgt batch submit`
//! posts them as one list. Either exceeds the limit on bodies, under which each batch fits alone.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use dgt_client::{Client, Error};
use ledger_types::proto::client::{Batch, BatchList};
use parking_lot::Mutex;
use prost::Message as _;
use tests::client::Outcome;
use tests::random::Random;
use tests::user::User;
use tests::{load, tools, workspace};

use super::surroundings::{Entrance, Trouble};
use crate::clients::guarantees::drivers::Kind;

const BATCHES: usize = 12;
/// A library shares no request of a call that is nearly out of time.
const PATIENCE: Duration = Duration::from_secs(8);
/// Between a client's bursts, once it has met the limit.
const PAUSE: Duration = Duration::from_secs(20);

#[derive(Clone, Copy, Debug, PartialEq)]
enum Told {
    Committed,
    /// The call has had no effect.
    Failed,
    Undecided,
}

#[derive(Default)]
pub(super) struct Bursts {
    told: Mutex<Vec<(Kind, String, Told)>>,
}

impl Bursts {
    /// Each burst has a new client, because a library remembers the size that works.
    pub(super) fn work(
        &self,
        kind: Kind,
        user: &User,
        entrance: &Entrance<'_>,
        mut random: Random,
        is_over: &AtomicBool,
    ) {
        let mut last = Instant::now();
        while !is_over.load(Ordering::Relaxed) {
            std::thread::sleep(Duration::from_millis(random.below(200..1_000)));
            if !entrance.is_owed(Trouble::TooLarge) && last.elapsed() < PAUSE {
                continue;
            }
            let batches = Vec::from_iter((0..BATCHES).map(|_| load::batch(&format!("{:x}", random.draw()))));
            let refused_before = entrance.gateway.too_large();
            let told = commit_together(kind, user, &entrance.url, &batches);
            let has_coped = told.iter().all(|it| *it == Told::Committed);
            if has_coped && entrance.gateway.too_large() > refused_before {
                entrance.note(Trouble::TooLarge);
            }
            let ids = batches.into_iter().map(|batch| batch.header_signature);
            self.told.lock().extend(ids.zip(told).map(|(id, told)| (kind, id, told)));
            last = Instant::now();
        }
    }

    /// Compares what the clients were told with a node that has all blocks.
    pub(super) fn audit(&self, node: &tests::client::Client) {
        let told = self.told.lock();
        let ids = Vec::from_iter(told.iter().map(|(_, id, _)| id.clone()));
        for ((kind, id, told), outcome) in told.iter().zip(node.try_outcomes(&ids, 0).unwrap()) {
            let is_true =
                *told == Told::Undecided || (*told == Told::Committed) == (outcome == Outcome::Committed);
            assert!(is_true, "{kind:?} was told {told:?} of the batch {id}, which is {outcome:?}");
        }
        println!("{} batches in bursts", told.len());
    }
}

fn commit_together(kind: Kind, user: &User, url: &str, batches: &[Batch]) -> Vec<Told> {
    let root = workspace::root();
    let (program, script) = match kind {
        Kind::Rust => return by_rust(url, batches),
        Kind::Commands => return by_command(user, url, batches),
        Kind::Python => (tools::installed("python-client/bin/python"), "burst.py"),
        Kind::JavaScript => ("node".into(), "burst.mjs"),
    };
    let script = root.join("tests/it/clients/guarantees/judge").join(script);
    let encoded =
        batches.iter().map(|batch| data_encoding::HEXLOWER.encode(&list_of(std::slice::from_ref(batch))));
    let user = user
        .clone()
        .with("PYTHONPATH", root.join("api/python/src"))
        .with("PYTHONPYCACHEPREFIX", tools::python_cache());
    let seconds = PATIENCE.as_secs();
    let printed =
        user.ok(&format!("{program:?} {script:?} {url} {seconds} {}", Vec::from_iter(encoded).join(" ")));
    let told = printed.lines().map(|word| match word {
        "committed" => Told::Committed,
        "failed" => Told::Failed,
        "undecided" => Told::Undecided,
        _ => panic!("{script:?} has printed {printed}"),
    });
    told.collect()
}

fn by_rust(url: &str, batches: &[Batch]) -> Vec<Told> {
    let client = &Client::builder(url).no_proxy().timeout(PATIENCE).gathering().build().unwrap();
    let commit = |batch| match client.commit(batch, PATIENCE) {
        Ok(_) => Told::Committed,
        Err(Error::Undecided { .. }) => Told::Undecided,
        Err(_) => Told::Failed,
    };
    std::thread::scope(|scope| {
        let calls = Vec::from_iter(batches.iter().map(|batch| scope.spawn(move || commit(batch))));
        calls.into_iter().map(|call| call.join().unwrap()).collect()
    })
}

fn by_command(user: &User, url: &str, batches: &[Batch]) -> Vec<Told> {
    user.save("burst", list_of(batches));
    let ran = user.run(&format!("dgt batch submit burst --url {url} --wait {}", PATIENCE.as_secs()));
    let told = |batch: &Batch| match ran.code {
        Some(0) => Told::Committed,
        Some(1) => Told::Failed,
        Some(3 | 5) if ran.stdout.contains(&format!("COMMITTED {}", batch.header_signature)) => {
            Told::Committed
        }
        Some(3 | 5) => Told::Undecided,
        _ => panic!("{ran:?}"),
    };
    batches.iter().map(told).collect()
}

fn list_of(batches: &[Batch]) -> Vec<u8> {
    BatchList { batches: batches.to_vec(), ..BatchList::default() }.encode_to_vec()
}
