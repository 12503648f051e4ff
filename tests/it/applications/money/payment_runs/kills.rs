//! A maker and a checker who are killed, and start again on another machine.

use std::io::{self, Write as _};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use tests::front::{Request, serve_at};
use tests::user::assert_says;
use tests::wait::PATIENCE;

use super::{CHECKER, MAKER, assert_paid_once, firm, outcome, payroll};
use crate::applications::money::bank::Bank;

/// When a command is killed, relative to one of its requests.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Moment {
    /// Before the node has the request. A batch then arrives late, just before the next command's first batch.
    Before,
    /// When the node has handled the request, but the command has no response.
    After,
}

struct Killer<'a> {
    bank: &'a Bank,
    /// Which requests are counted.
    is_counted: fn(&Request) -> bool,
    delayed: Arc<Mutex<Option<Request>>>,
    homes: usize,
}

impl<'a> Killer<'a> {
    fn new(bank: &'a Bank, is_counted: fn(&Request) -> bool) -> Self {
        Self { bank, is_counted, delayed: Arc::default(), homes: 0 }
    }

    /// Runs `dgt dec` with a new home folder, and sends SIGKILL at its `nth` request. Returns `false` if it ends before.
    fn kills(&mut self, command: &str, nth: usize, moment: Moment) -> bool {
        let (node, delayed) = (self.bank.0.client(0).url().to_owned(), Arc::clone(&self.delayed));
        let ((stall, stalled), count, is_counted) = (channel(), AtomicUsize::new(0), self.is_counted);
        let url = serve_at("127.0.0.1:0", move |request, mut client| {
            let is_last = is_counted(&request) && count.fetch_add(1, Ordering::Relaxed) == nth;
            if request.posts_batches()
                && let Some(late) = delayed.lock().take()
            {
                late.pass_to(&node);
            }
            match moment {
                _ if !is_last => return client.write_all(&request.pass_to(&node)),
                Moment::After => drop(request.pass_to(&node)),
                Moment::Before if request.posts_batches() => *delayed.lock() = Some(request),
                Moment::Before => {}
            }
            stall.send(client).map_err(io::Error::other)
        });
        self.homes += 1;
        let line = format!("HOME=$PWD/home-{} exec dgt dec {command} --url {url}", self.homes);
        let mut child =
            self.bank.0.user().command(&line).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        let start = Instant::now();
        while child.try_wait().unwrap().is_none() {
            assert!(start.elapsed() < 4 * PATIENCE, "{command} neither ends nor reaches its request {nth}");
            match stalled.recv_timeout(Duration::from_millis(20)) {
                Ok(_connection) => {
                    child.kill().unwrap();
                    child.wait().unwrap();
                    return true;
                }
                Err(error) => assert_eq!(error, RecvTimeoutError::Timeout),
            }
        }
        false
    }
}

#[test]
#[ignore = "slow"]
fn d8_killed_between_its_parts_a_run_pays_everybody_once() {
    let bank = firm(10_000);
    bank.0.user().save("list.csv", payroll(0..1_001));
    let run = format!("run list.csv --tid may --for-approval {MAKER}");
    let approve = format!("approve may --file list.csv {CHECKER}");
    let mut killer = Killer::new(&bank, Request::posts_batches);
    // The second process finds its first part rejected, because the first process's batch has overtaken it.
    assert!(killer.kills(&run, 0, Moment::Before) && killer.kills(&run, 1, Moment::After));
    assert_says(&bank.refuses(&format!("dgt dec {approve}")), "2 pending (1-2), 1 missing (3)");
    assert_eq!(outcome(&bank, &run).0, "0 awaiting_approval");
    assert_says(
        &bank.refuses(&format!("dgt dec approve may.2 {CHECKER}")),
        "dgt dec approve may --by <firm>",
    );
    assert_paid_once(&bank, 0);

    assert!(killer.kills(&approve, 0, Moment::Before) && killer.kills(&approve, 1, Moment::After));
    // The rest no longer fits, and that must not read as if nothing was paid.
    let drain = "dgt dec send alice.pub 4000 --tid drain --by firm.pub --for-approval";
    bank.says(&format!("{drain} --key bank1.priv; {drain} --key bank2.priv"));
    assert_eq!(outcome(&bank, &approve).0, "5 incomplete");
    bank.says("dgt dec send firm.pub 4000 --tid refill --key alice.priv");
    assert_eq!([outcome(&bank, &approve).0, outcome(&bank, &run).0], ["0 committed", "0 already_done"]);
    assert_eq!(bank.balance("firm"), "3994");
    assert_paid_once(&bank, 1_001);
}

mod long {
    use super::{CHECKER, Killer, MAKER, Moment, assert_paid_once, firm, outcome};
    use crate::applications::money::payment_runs::{IGNORED, german_workbook};

    #[test]
    #[ignore = "slow"]
    fn d8_killed_at_one_request_after_another_a_payroll_of_2000_pays_everybody_once() {
        let bank = firm(30_000);
        bank.0.user().save("list.xlsx", german_workbook(2_000));
        let mut killer = Killer::new(&bank, |_| true);
        let run = format!("run list.xlsx {IGNORED} --tid may --for-approval {MAKER}");
        let approve = format!("approve may --file list.xlsx {IGNORED} {CHECKER}");
        for (command, repeated) in [(&run, "0 awaiting_approval"), (&approve, "0 already_done")] {
            let points = (0..).flat_map(|nth| [(nth, Moment::Before), (nth, Moment::After)]);
            let kills = points.take_while(|(nth, moment)| killer.kills(command, *nth, *moment)).count();
            assert!(kills > 20, "{command} was killed only {kills} times");
            assert_eq!(outcome(&bank, command).0, repeated);
        }
        assert_eq!(bank.balance("firm"), "8010");
        assert_paid_once(&bank, 2_000);
    }
}
