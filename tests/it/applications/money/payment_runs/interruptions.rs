//! What a command reports when a run stops halfway. Each text must be true of all parts.

use std::io::Write as _;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::channel;
use std::thread;

use tests::front::{response, serve, serve_at};
use tests::user::{assert_says, assert_says_all};
use tests::wait::PATIENCE;

use super::{CHECKER, MAKER, assert_paid_once, employee, firm, outcome, payroll, printed_commands, received};

#[test]
fn an_approval_that_a_rejection_overtakes_reports_the_paid_and_the_void_parts() {
    let bank = firm(10_000);
    bank.0.user().save("list.csv", payroll(0..501));
    bank.says(&format!("dgt dec run list.csv --tid may --for-approval {MAKER}"));
    let (node, posts, (stall, stalled)) = (bank.0.client(0).url().to_owned(), AtomicUsize::new(0), channel());
    let url = serve_at("127.0.0.1:0", move |request, mut client| {
        if request.posts_batches() && posts.fetch_add(1, Ordering::Relaxed) == 1 {
            let (resume, resumed) = channel::<()>();
            stall.send(resume).unwrap();
            let _ = resumed.recv();
        }
        client.write_all(&request.pass_to(&node))
    });
    let mut approve =
        bank.0.user().command(&format!("dgt dec approve may --file list.csv {CHECKER} --url {url}"));
    let approval = thread::spawn(move || approve.output().unwrap());
    let resume = stalled.recv_timeout(4 * PATIENCE).unwrap();
    for owner in ["bank3", "bank1"] {
        bank.run(&format!("dgt dec reject may --reason 'wrong month' --by firm.pub --key {owner}.priv"));
    }
    drop(resume);
    let overtaken = bank.named(&String::from_utf8(approval.join().unwrap().stderr).unwrap());
    let later = [
        format!("approve may --file list.csv {CHECKER}"),
        format!("run list.csv --tid may --for-approval {MAKER}"),
    ];
    for text in
        later.map(|command| bank.exits(5, &format!("dgt dec {command}"))).into_iter().chain([overtaken])
    {
        assert_says_all(
            &text,
            &[
                "has 2 parts: 1 paid (1), 1 void (2)",
                "rejected by <bank3>: \"wrong month\"",
                "a new --tid and --skip-paid",
            ],
        );
        assert!(!text.contains("pending") && !text.contains("same command"), "{text}");
    }

    let refusal = bank.run(&format!("dgt dec run list.csv --tid rest --for-approval {MAKER}")).failed(2);
    assert_says_all(&refusal, &["500 lines that other orders have already paid", "by part 1 of the run may"]);
    let again = bank.says(printed_commands(&refusal)[0]);
    assert_says_all(&again, &["line 2 (L-0) and 499 later lines, paid at 20", "by part 1 of the run may"]);
    assert!(again.lines().count() < 15, "{again}");
    assert_eq!(received(&bank, 500), "0");
    let approve = format!("approve rest --file list.csv --skip-paid {CHECKER}");
    assert_eq!([outcome(&bank, &approve).0, outcome(&bank, &approve).0], ["0 committed", "0 already_done"]);
    assert_paid_once(&bank, 501);
}

#[test]
fn a_maker_who_is_stopped_halfway_learns_that_parts_are_missing() {
    let bank = firm(10_000);
    bank.0.user().save("list.csv", payroll(0..501));
    let (node, posts) = (bank.0.client(0).url().to_owned(), AtomicUsize::new(0));
    let url = serve(move |request| {
        let is_refused = request.posts_batches() && posts.fetch_add(1, Ordering::Relaxed) > 0;
        if is_refused { response("403 Forbidden") } else { request.pass_to(&node) }
    });
    // The proxy's refusal does not show that the node lacks the batch, so the maker's outcome is unknown.
    let run = format!("run list.csv --tid may --for-approval {MAKER} --url {url}");
    for (code, command) in [(3, run), (1, format!("approve may --file list.csv {CHECKER}"))] {
        let text = bank.exits(code, &format!("dgt dec {command}"));
        assert_says_all(&text, &["1 pending (1), 1 missing (2)", "only 1 of 2 parts are entered"]);
        assert!(!text.contains("further approvals"), "{text}");
    }
}

#[test]
fn a_line_that_stops_a_pending_run_is_named_by_its_row_and_id() {
    let bank = firm(100);
    bank.0.user().save("list.csv", payroll(0..3));
    let single = format!("{} 1.01 --tid L-1 --by firm.pub --for-approval", employee(1));
    bank.says(&format!(
        "dgt dec run list.csv --tid may --for-approval {MAKER}; for bank in 1 2; do dgt dec send {single} --key bank$bank.priv; done"
    ));
    let approve = format!("approve may {CHECKER}");
    assert_says(&bank.refuses(&format!("dgt dec {approve}")), "line 3 (L-1), paid at 20");
    assert_eq!(outcome(&bank, &approve).0, "1 refused invalid");
}
