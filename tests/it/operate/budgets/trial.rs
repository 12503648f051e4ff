//! Measures what one of beta's jobs costs alpha, while beta has a small budget.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt as _;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use serde_json::Value;
use tests::client::Client;
use tests::load::fresh;
use tests::money::{Payer, pay};
use tests::pruning::number;
use tests::user::assert_says;
use tests::wait::until;

use super::companies::Companies;
use super::job::{Job, Load};
use super::prometheus::Prometheus;

const BYTES_PER_SECOND: u64 = 100_000;
const BURST: u64 = 2_000_000;
/// B1's term for what was underestimated. None of the loads should cost more than its estimate.
const UNDERESTIMATED: u64 = 1_000_000;
const IDLE_PAYMENTS: usize = 20;
const BETWEEN_PAYMENTS: Duration = Duration::from_millis(500);
const BETWEEN_DIAGNOSES: Duration = Duration::from_secs(5);
pub(super) const MINUTE: Duration = Duration::from_secs(60);

/// What happened while the job ran. Sizes are in bytes, and concern alpha's node.
#[derive(Debug)]
pub(super) struct Figures {
    load: Load,
    elapsed: Duration,
    admitted_lists: u64,
    refusals: u64,
    growth_by_file: BTreeMap<String, i64>,
    beta: Reported,
    /// Includes alpha's payments, as the files do.
    everybody: Reported,
    pub(super) idle_payment: Duration,
    pub(super) loaded_payment: Duration,
    pub(super) lost_views: f64,
    doctor_after: Option<Duration>,
    pub(super) alert_after: Option<Duration>,
}

#[derive(Clone, Copy, Debug)]
struct Reported {
    cost: u64,
    stored: u64,
}

impl Reported {
    /// The sums of beta and of all payers. The period begins yesterday, in case a month ends during the test.
    fn read(node: &Client) -> [Self; 2] {
        let yesterday = dgt::clock::utc(tests::wait::now_ms() - 86_400_000);
        let usage = node.get(&format!("/usage?from={yesterday:.10}"))["data"].take();
        let beta = usage["payers"].as_array().unwrap().iter().find(|payer| payer["name"] == "beta").unwrap();
        let of = |sums: &Value| Self { cost: number(&sums["cost"]), stored: number(&sums["stored_bytes"]) };
        [of(&beta["total"]), of(&usage["total"])]
    }

    fn since(self, before: Self) -> Self {
        Self { cost: self.cost - before.cost, stored: self.stored - before.stored }
    }
}

/// The space that each file of alpha's node occupies.
fn occupied(companies: &Companies) -> BTreeMap<String, i64> {
    let entries = std::fs::read_dir(companies.alpha.home().data()).unwrap().map(Result::unwrap);
    // A temporary file can vanish meanwhile.
    let size = |entry: std::fs::DirEntry| {
        Some((entry.file_name().into_string().ok()?, 512 * entry.metadata().ok()?.blocks().cast_signed()))
    };
    entries.filter_map(size).collect()
}

fn lost_views(companies: &Companies) -> f64 {
    companies.alpha.client().metric(r#"dgt_views_ended_total{outcome="nullified"}"#)
}

/// The median time of alpha's payments, which go on until `is_enough` accepts their count.
fn median_payment(companies: &Companies, is_enough: impl Fn(usize) -> bool) -> Duration {
    let (alpha, payee) = (Payer::of(companies.key("teller")), Payer::numbered(1).account);
    let mut times = Vec::new();
    while !is_enough(times.len()) {
        let (payment, began) = (fresh(&alpha.key, [alpha.gives(pay(payee, 1)).1]), Instant::now());
        companies.alpha.client().commit(&payment);
        times.push(began.elapsed());
        std::thread::sleep(BETWEEN_PAYMENTS);
    }
    times.sort();
    times[times.len() / 2]
}

/// The time from `began` until `is_named` holds, unless that takes more than a minute.
fn named_after(began: Instant, pause: Duration, is_named: impl Fn() -> bool) -> Option<Duration> {
    while !is_named() {
        if began.elapsed() > MINUTE {
            return None;
        }
        std::thread::sleep(pause);
    }
    Some(began.elapsed())
}

fn assert_beta_pays_and_votes(companies: &Companies) {
    let user = companies.beta.user();
    user.ok("dgt dec send member:gamma 7 --tid invoice --key beta/admin.priv");
    assert_says(&user.ok("dgt dec balance member:gamma"), "7");
    let proposal = "dgt member budget set delta 20GB/day --key";
    for name in ["alpha", "gamma"] {
        user.run(&format!("{proposal} {name}/admin.priv")).failed(4);
    }
    assert_says(&user.ok(&format!("{proposal} beta/admin.priv")), "applied");
}

/// Runs the job for `duration`, and beyond that until beta is named. Meanwhile beta must be able to pay and vote.
pub(super) fn run(load: Load, duration: Duration, has_prometheus: bool) -> Figures {
    let companies = &Companies::found();
    let (node, user) = (companies.alpha.client(), companies.alpha.user());
    companies.agree("dgt dec emission coin.toml");
    user.ok(
        "dgt keygen teller --key-dir .
         dgt member enrol teller.priv --key alpha/admin.priv
         for payee in teller.pub member:beta; do dgt dec payout sale 1000 --to $payee --tid $payee --key alpha/admin.priv; done",
    );
    let job = Job::prepare(companies, load);
    let prometheus = has_prometheus.then(|| Prometheus::watching(node));
    companies.agree(&format!("dgt member budget set beta '{BYTES_PER_SECOND}B/second {BURST}B'"));
    let idle_payment = median_payment(companies, |count| count == IDLE_PAYMENTS);
    let doctor_names_beta = || user.run("dgt doctor --home a1").stdout.contains("beta is heavy");
    assert!(!doctor_names_beta());

    let (files, [beta, everybody], views) =
        (occupied(companies), Reported::read(node), lost_views(companies));
    let began = Instant::now();
    let (loaded_payment, doctor_after, alert_after) =
        job.run_during(companies.beta.client(), Duration::ZERO, || {
            let measured = std::thread::scope(|scope| {
                let doctor = scope.spawn(|| named_after(began, BETWEEN_DIAGNOSES, doctor_names_beta));
                let alert = scope.spawn(|| {
                    let prometheus = prometheus.as_ref()?;
                    named_after(began, BETWEEN_PAYMENTS, || {
                        prometheus.members_named_by("DgtHeavyMember") == ["beta"]
                    })
                });
                let is_over = |_| began.elapsed() >= duration && doctor.is_finished() && alert.is_finished();
                (median_payment(companies, is_over), doctor.join().unwrap(), alert.join().unwrap())
            });
            assert_beta_pays_and_votes(companies);
            measured
        });
    let elapsed = began.elapsed();
    until(
        "beta's pool is empty",
        || companies.beta.client().metric("dgt_pool_batches"),
        |count| *count == 0.0,
    );
    node.wait_same_head(companies.beta.client());

    let [beta_now, everybody_now] = Reported::read(node);
    let mut growth_by_file = occupied(companies);
    growth_by_file.iter_mut().for_each(|(name, size)| *size -= files.get(name).unwrap_or(&0));
    growth_by_file.retain(|_, growth| *growth != 0);
    let figures = Figures {
        load,
        elapsed,
        admitted_lists: job.admitted_lists.load(Ordering::Relaxed),
        refusals: job.refusals.load(Ordering::Relaxed),
        growth_by_file,
        beta: beta_now.since(beta),
        everybody: everybody_now.since(everybody),
        idle_payment,
        loaded_payment,
        lost_views: lost_views(companies) - views,
        doctor_after,
        alert_after,
    };
    figures.print();
    figures
}

impl Figures {
    fn growth(&self) -> f64 {
        self.growth_by_file.values().sum::<i64>() as f64
    }

    /// What B1 allows. The job posts to one node, so only one list counts.
    fn allowed(&self) -> f64 {
        let one_list = self.beta.cost / self.admitted_lists;
        (2 * BURST + one_list + UNDERESTIMATED) as f64 + BYTES_PER_SECOND as f64 * self.elapsed.as_secs_f64()
    }

    fn print(&self) {
        let (growth, allowed) = (self.growth(), self.allowed());
        println!(
            "{:?}: growth / B1 {:.2}, beta's cost / B1 {:.2}, cost / growth {:.2}, stored bytes / growth {:.2}, \
             payments {:.2} times as long\n{self:?}",
            self.load,
            growth / allowed,
            self.beta.cost as f64 / allowed,
            self.everybody.cost as f64 / growth,
            self.everybody.stored as f64 / growth,
            self.loaded_payment.as_secs_f64() / self.idle_payment.as_secs_f64(),
        );
    }

    /// The checks that hold on a busy machine, too.
    pub(super) fn assert_job_was_limited_and_named(&self) {
        assert!(self.refusals > 0 && self.beta.cost > BURST, "the job should have used up its budget");
        assert!(self.beta.cost as f64 <= self.allowed(), "beta's cost exceeds B1");
        assert!(self.growth() <= 1.5 * self.allowed(), "alpha's files grew by more than 1.5 times B1");
        // The cost may be higher still, but only by its computation.
        assert!(self.everybody.stored as f64 <= 2.0 * self.growth(), "the reported cost is too high");
        assert!(self.everybody.cost as f64 >= self.growth() / 2.0, "the reported cost is too low");
        assert!(self.doctor_after.is_some_and(|after| after <= MINUTE), "doctor did not name beta in time");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_job_that_rewrites_large_rows_gets_only_its_budget() {
        run(Load::LargeRows, Duration::from_secs(10), false).assert_job_was_limited_and_named();
    }
}
