//! One account pays its invoices as an application does: `cargo bench --bench payments`.
//!
//! Many threads share a wallet with `once` ids, on a gathering client of one of four nodes. After each thousand invoices,
//! a second account makes the same payments without ids. These meet the same state and the same load of the machine, so
//! they show both what an id costs and whether a change is noise.
//!
//! `DGT_BENCH_INVOICES` is the number of invoices.
#![allow(
    clippy::print_stdout,
    clippy::unwrap_used,
    reason = "a benchmark prints its results and panics on failure"
)]

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use dgt_client::{Client, Signer, Wallet};
use ledger::store::{File, FileKind, FileName};
use tests::measure::{CpuTimes, calibrate, number_from_env};
use tests::money::{Payer, batches, commit_everywhere, emission, payout};
use tests::testnet::Testnet;
use tests::wait::PATIENCE;
use txfamilies::dec::{AccountId, Order, Ticket};

const INVOICES: usize = 50_000;
/// So many payments are measured together.
const ROUND: usize = 1_000;
const THREADS: usize = 64;
const PAYEES: usize = 100;
const PRICE: u64 = 3;
/// What each payer has left at the end. Without it, a payment too many would be rejected and go unnoticed.
const RESERVE: u64 = 1_000;
/// A node syncs most of its stores 0.2 s after the last block. That work belongs to the round.
const LAZY_SYNC: Duration = Duration::from_millis(300);

fn main() {
    let invoices = number_from_env("DGT_BENCH_INVOICES", INVOICES);
    assert!(invoices >= 3 * ROUND && invoices.is_multiple_of(ROUND), "expected whole thousands, at least 3");
    println!("calibration, this run");
    calibrate();
    let mut network = Testnet::start(1, 4);
    let client = Client::builder(network.client(0).url()).no_proxy().gathering().build().unwrap();
    let [payer, plain_payer] = [0, 1].map(|number| client.signer(&Payer::numbered(number).key).unwrap());
    fund(&network, [payer.account(), plain_payer.account()], invoices as u64 * PRICE + RESERVE);
    let wallet = Wallet::new(payer).once();

    println!("1x4, {invoices} invoices from one account to {PAYEES} payees, by {THREADS} threads");
    println!("per payment: the CPU time of all nodes, and the growth of one node's used pages and files");
    println!("{:16} {:>42} | {:>42}", "", "with an id", "without");
    println!("{:16} {} | {}", "thousand", Cost::heading(), Cost::heading());
    let (mut with_id, mut without_id) = (Vec::new(), Vec::new());
    for round in 0..invoices / ROUND {
        with_id.push(measure(&network, |number| pay_invoice(&wallet, round * ROUND + number)));
        without_id.push(measure(&network, |number| pay_without_id(&client, &plain_payer, number)));
        print_row(&(round + 1).to_string(), with_id[round], without_id[round]);
    }

    for wallet in [&wallet, &Wallet::new(plain_payer)] {
        assert_eq!(wallet.fresh().balance().unwrap().to_string(), RESERVE.to_string());
    }
    assert!(wallet.pay(payee(0), PRICE.into(), "invoice-0").unwrap().is_repeat);
    // The first round creates the payees' accounts, and warms the nodes up.
    print_summary(&with_id[1..], &without_id[1..]);
    network.stop_all();
}

fn fund(network: &Testnet, accounts: [AccountId; 2], coins: u64) {
    let issuer = Payer::voter_of(network);
    commit_everywhere(network, &batches([issuer.gives(emission(issuer.account))]));
    commit_everywhere(network, &batches(accounts.map(|account| issuer.gives(payout(account, coins)))));
}

fn payee(invoice: usize) -> AccountId {
    AccountId::of_text(&format!("payee {}", invoice % PAYEES))
}

fn pay_invoice(wallet: &Wallet, invoice: usize) {
    let payment = wallet.pay(payee(invoice), PRICE.into(), &format!("invoice-{invoice}")).unwrap();
    assert!(!payment.is_repeat);
}

/// A wallet demands an id, so this makes its two requests: one for the chain's time, and a post that returns the receipt.
fn pay_without_id(client: &Client, signer: &Signer, invoice: usize) {
    let order = Order::Pay { to: payee(invoice), amount: PRICE.into(), purchase: None };
    let ticket = Wallet::new(signer.clone()).ticket(order.into(), None, client.now_ms().unwrap()).unwrap();
    let batch = signer.sign([Ticket { now: true, ..ticket }.transaction(signer.account())]).unwrap();
    client.commit_for_receipts(&batch, PATIENCE).unwrap();
}

/// Makes one round of payments.
fn measure(network: &Testnet, pay: impl Fn(usize) + Sync) -> Cost {
    let (disk_before, height_before) = (DiskUse::of(network), network.client(0).head().height);
    let (cpu_before, began) = (CpuTimes::of_all(&network.pids()), Instant::now());
    let next = AtomicUsize::new(0);
    std::thread::scope(|scope| {
        for _ in 0..THREADS {
            scope.spawn(|| {
                while let number @ ..ROUND = next.fetch_add(1, Ordering::Relaxed) {
                    pay(number);
                }
            });
        }
    });
    let seconds = began.elapsed().as_secs_f64();
    let height = network.wait_same_head().height;
    std::thread::sleep(LAZY_SYNC);
    let cpu = CpuTimes::of_all(&network.pids()).since(&cpu_before);
    let disk = DiskUse::of(network);
    let payments = ROUND as f64;
    Cost {
        seconds: seconds / payments,
        cpu_seconds: cpu.total() / payments,
        used_bytes: (disk.used_bytes - disk_before.used_bytes) / payments,
        file_bytes: (disk.file_bytes - disk_before.file_bytes) / payments,
        blocks: (height - height_before) as f64 / payments,
    }
}

/// The size of a node's stores, as the mean of all nodes.
#[derive(Default)]
struct DiskUse {
    /// The pages that have records.
    used_bytes: f64,
    /// This includes free pages, so it grows in leaps.
    file_bytes: f64,
}

impl DiskUse {
    fn of(network: &Testnet) -> Self {
        let (mut mean, nodes) = (Self::default(), network.len() as f64);
        for folder in (0..network.len()).map(|node| network.home(node).data()) {
            for name in FileName::all_in(&folder).unwrap() {
                let path = name.path_in(&folder);
                mean.file_bytes += path.metadata().unwrap().len() as f64 / nodes;
                // Most of the vote store is recent blocks, which it drops again at times of its own.
                if name.kind != FileKind::Consensus {
                    let stats = File::open_existing(&path).unwrap().read().unwrap().stats().unwrap();
                    let pages = stats.branch_pages + stats.leaf_pages + stats.overflow_pages;
                    mean.used_bytes += pages as f64 * f64::from(stats.page_bytes) / nodes;
                }
            }
        }
        mean
    }
}

/// One payment's share of a round.
#[derive(Clone, Copy)]
struct Cost {
    seconds: f64,
    cpu_seconds: f64,
    used_bytes: f64,
    file_bytes: f64,
    /// Payments in smaller blocks cost more, because fewer of them share the votes and the top of the state tree.
    blocks: f64,
}

impl Cost {
    fn mean(rounds: &[Self]) -> Self {
        let mean = |figure: fn(&Self) -> f64| rounds.iter().map(figure).sum::<f64>() / rounds.len() as f64;
        Self {
            seconds: mean(|it| it.seconds),
            cpu_seconds: mean(|it| it.cpu_seconds),
            used_bytes: mean(|it| it.used_bytes),
            file_bytes: mean(|it| it.file_bytes),
            blocks: mean(|it| it.blocks),
        }
    }

    fn heading() -> String {
        format!("{:>7}{:>8}{:>8}{:>8}{:>11}", "per s", "CPU µs", "used B", "file B", "per block")
    }

    fn cells(self) -> String {
        let Self { used_bytes, file_bytes, .. } = self;
        let (rate, cpu_us, per_block) = (self.seconds.recip(), self.cpu_seconds * 1e6, self.blocks.recip());
        format!("{rate:7.0}{cpu_us:8.0}{used_bytes:8.0}{file_bytes:8.0}{per_block:11.0}")
    }

    fn relative_to(self, base: Self) -> String {
        let (cpu, disk) = (self.cpu_seconds / base.cpu_seconds, self.used_bytes / base.used_bytes);
        format!("CPU {cpu:.2}, used disk {disk:.2}, files {:.2}", self.file_bytes / base.file_bytes)
    }
}

fn print_row(name: &str, with_id: Cost, without_id: Cost) {
    println!("{name:16} {} | {}", with_id.cells(), without_id.cells());
}

/// Both series begin with the second thousand.
fn print_summary(with_id: &[Cost], without_id: &[Cost]) {
    let last = with_id.len() - 1;
    let (mean_with, mean_without) = (Cost::mean(with_id), Cost::mean(without_id));
    println!();
    print_row("second", with_id[0], without_id[0]);
    print_row("last", with_id[last], without_id[last]);
    print_row("mean from second", mean_with, mean_without);
    println!("the last thousand relative to the second");
    println!("  with an id: {} (goal: at most 1.3)", with_id[last].relative_to(with_id[0]));
    println!("  without:    {}", without_id[last].relative_to(without_id[0]));
    println!("with an id relative to without: {} (goal: at most 1.5)", mean_with.relative_to(mean_without));
}
