//! D8: a payment run moves all its lines or none, and D1 holds for each line.

use data_encoding::HEXLOWER;
use ledger_types::receipt::Event;
use serde_json::{Value, json};
use txfamilies::dec::Violation as Rule;
use txfamilies::dec::{
    Account, AccountOptions, Command, Instruction, Order, Payload, RecordName, Reject, Reuse, Run, RunLine,
    Ticket, TransferStatus,
};
use txfamilies::{UnsignedTransaction, describe};

use super::run_world::{CHECKER, DEPUTY, FIRM, MAKER, RunWorld, invoices, line, salaries, single, whole};
use super::vectors::{bytes, list, text};
use super::world::IdUse::{self, Listed};
use super::world::{ALICE, BOB, DAY_MS, World, id, label, pay, public};

const UNPAID: [&str; 3] = ["1000", "100", "0"];
const PAID: [&str; 3] = ["993.5", "102.5", "4"];

fn broken(rule: &Rule) -> Result<(), String> {
    Err(rule.to_string())
}

fn in_line(number: usize, cause: Rule) -> Result<(), String> {
    broken(&Rule::InLine { number, cause: cause.into() })
}

fn vector() -> Value {
    serde_json::from_str(include_str!("../../../../tests/vectors/run.json")).unwrap()
}

#[test]
fn a_run_is_encoded_as_its_vector() {
    let vector = vector();
    let payload = bytes(&vector["payload_hex"]);
    let ticket = Ticket::decode("dgt_run", "1.0", &payload).unwrap();
    let summary = ticket.instruction.run().unwrap().summary();
    assert_eq!(HEXLOWER.encode(&summary.digest), vector["digest"]);
    let transaction = ticket.transaction(id(ALICE));
    assert_eq!(transaction.payload, payload);
    assert_eq!(
        [json!(transaction.inputs), json!(transaction.outputs)],
        ["inputs", "outputs"].map(|key| vector[key].clone())
    );
    assert_eq!(list(&vector["fields"]["lines"]).len(), summary.count);
    assert_eq!(
        describe::transaction("dgt_run", "1.0", &payload).unwrap(),
        format!(
            "dec: pay 2100.5 in a run of 2 payments, part 2 of 3, by {}, transfer id payroll.2, once",
            text(&vector["fields"]["by"])
        )
    );
    let recorded = Instruction::from_bytes(&ticket.instruction.to_bytes()).unwrap();
    assert_eq!((&recorded, recorded.run().unwrap().lines()), (&ticket.instruction, None));
}

#[test]
fn a_malformed_run_is_rejected_with_its_cause() {
    let valid = text(&vector()["payload_hex"]).to_owned();
    let hex = |text: &str| HEXLOWER.encode(text.as_bytes());
    let changed = |old: &str, new: &str| {
        assert_eq!(valid.matches(old).count(), 1, "{old}");
        HEXLOWER.decode(valid.replace(old, new).as_bytes()).unwrap()
    };
    let invalid = |field, expected| Rule::InvalidField { field, expected };
    let part = |number: &str| changed(&format!("64{}02", hex("part")), &format!("64{}{number}", hex("part")));
    for (payload, expected) in [
        (vec![0x80], broken(&Rule::RunMalformed)),
        (changed(&hex("März-2"), &format!("{}00", hex("März-2"))), broken(&Rule::RunMalformed)),
        (changed(&hex("run"), &hex("ran")), broken(&invalid("verb", "run"))),
        (changed(&hex("valid"), &hex("vapid")), broken(&Rule::UnknownField)),
        (changed(&hex("lines"), &hex("lanes")), broken(&Rule::MissingField { field: "lines" })),
        (changed(&hex("payroll.2"), &hex("payroll.3")), broken(&Rule::PartId { part: 2 })),
        (
            changed(&format!("69{}", hex("payroll.2")), &format!("62{}", hex(".2"))),
            broken(&Rule::PartId { part: 2 }),
        ),
        (part("00"), broken(&Rule::RunParts)),
        (part("04"), broken(&Rule::RunParts)),
        (part("1865"), broken(&invalid("part", "an integer from 1 to 100"))),
        (changed(&hex("0x7393"), &hex("0x7394")), in_line(2, Rule::InvalidAccount)),
        (changed(&hex("1200.5"), &hex("1200,5")), in_line(1, Rule::NotANumber)),
        (changed("190384", "390384"), in_line(2, Rule::OutOfRange)),
        (changed(&format!("69{}", hex("salary-17")), "60"), in_line(1, Rule::InvalidLabel)),
    ] {
        let transaction = UnsignedTransaction::new("dgt_run", "1.0", &[], payload);
        assert_eq!(World::funded_under(7).apply(public(ALICE), transaction), expected);
    }
    assert_eq!(Run::new(Vec::new(), 1, 1), Err(Rule::RunLength));
    assert_eq!(Run::new(salaries(0..501), 1, 1), Err(Rule::RunLength));
    let most = u64::MAX.to_string();
    let too_much = Run::new(vec![line(BOB, &most, "a"), line(BOB, &most, "b")], 1, 1);
    assert_eq!(too_much.map(drop).map_err(|rule| rule.to_string()), in_line(2, Rule::OutOfRange));
}

#[test]
fn d8_the_last_approval_pays_every_line_like_a_send_with_once() {
    let mut run = RunWorld::new();
    run.sign(MAKER, "run", whole(invoices())).unwrap();
    assert_eq!(run.balances(), UNPAID);
    assert_eq!(run.transfer("a").status(), TransferStatus::Free);
    let events_before = run.world.context.events().len();
    run.sign(CHECKER, "run", whole(invoices())).unwrap();
    assert_eq!(run.balances(), PAID);

    let mut singly = RunWorld::new();
    let mut sent = Vec::new();
    for invoice in invoices() {
        let approve = |world: &mut World, owner| {
            world.key(owner, single(&invoice)).by(FIRM).tid(invoice.tid.as_str()).with(IdUse::Once).commits();
        };
        approve(&mut singly.world, MAKER);
        approve(&mut singly.world, CHECKER);
        sent.extend_from_slice(singly.world.context.events().last_chunk::<2>().unwrap());
        let [in_run, alone] = [&run, &singly].map(|world| {
            let transfer = world.transfer(invoice.tid.as_str());
            let execution = transfer.execution.unwrap();
            (transfer.free_ms, execution.instruction, execution.approved_by)
        });
        assert_eq!(in_run, alone);
    }
    let without_link =
        |event: &Event| Vec::from_iter(event.attributes.iter().filter(|(key, _)| key != "previous").cloned());
    let in_run = |event| [without_link(event), vec![("run".to_owned(), "run".to_owned())]].concat();
    let emitted = run.world.context.events().last_chunk::<6>().unwrap();
    assert_eq!(Vec::from_iter(emitted.iter().map(without_link)), Vec::from_iter(sent.iter().map(in_run)));
    assert!(run.world.context.events().len() <= events_before + 6);
}

#[test]
fn d8_one_bad_line_stops_all_lines_at_either_approval() {
    type Spoil = fn(&mut RunWorld);
    let used = || Rule::LineUsed { tid: label("c") };
    let cases: [(Spoil, Rule); 7] = [
        (|run| run.order("c", pay(FIRM, 1)).unwrap(), used()),
        (|run| run.order("c", Order::Options(AccountOptions::default())).unwrap(), used()),
        (|run| run.sign(DEPUTY, "c", Reject::order()).unwrap(), used()),
        (|run| run.sign(DEPUTY, "c", Reject::order().used()).unwrap(), used()),
        (|run| run.sign(DEPUTY, "c", pay(BOB, 3)).unwrap(), Rule::LinePending { tid: label("c") }),
        (|run| run.sign(DEPUTY, "c", whole(salaries(0..1))).unwrap(), Rule::LinePending { tid: label("c") }),
        (
            |run| {
                for owner in [MAKER, DEPUTY] {
                    run.world.key(owner, pay(FIRM, 1)).by(FIRM).tid("c").with(Listed).commits();
                }
            },
            used(),
        ),
    ];
    for (spoil, cause) in cases {
        let mut first = RunWorld::new();
        let mut last = first.clone();
        last.sign(MAKER, "run", whole(invoices())).unwrap();
        for (run, owner) in [(&mut first, MAKER), (&mut last, CHECKER)] {
            spoil(run);
            let before = run.world.context.state().clone();
            assert_eq!(run.sign(owner, "run", whole(invoices())), in_line(3, cause.clone()));
            assert_eq!(*run.world.context.state(), before);
            assert_eq!(run.balances(), UNPAID);
        }
    }
}

#[test]
fn d8_a_rejection_names_the_first_bad_line() {
    for (bad, cause) in [
        (line(BOB, "1", "a"), Rule::LineRepeated { tid: label("a") }),
        (line(BOB, "1", "run"), Rule::LineHasRunId { tid: label("run") }),
        (line(BOB, "1", "run.2"), Rule::LineHasRunId { tid: label("run.2") }),
        (line(BOB, "1", "run.3"), Rule::LineHasRunId { tid: label("run.3") }),
        (line(FIRM, "1", "x"), Rule::LineToPayer),
        (line(BOB, "0", "x"), Rule::Zero),
        (line(BOB, "0.001", "x"), Rule::TooFine { decimals: 2 }),
    ] {
        let lines = vec![line(BOB, "1", "a"), line(BOB, "1", "run.4"), bad, line(FIRM, "0", "a")];
        assert_eq!(RunWorld::new().sign(MAKER, "run.2", Run::new(lines, 2, 3).unwrap()), in_line(3, cause));
    }
}

#[test]
fn d8_a_paid_line_never_pays_again() {
    let mut run = RunWorld::new();
    run.order("run", whole(invoices())).unwrap();
    for wait_ms in [0, 8 * DAY_MS, 3_650 * DAY_MS] {
        run.world.now_ms += wait_ms;
        assert_eq!(run.sign(MAKER, "run", whole(invoices())), broken(&Rule::TidUsed { tid: label("run") }));
        assert_eq!(
            run.sign(MAKER, "next", whole(invoices())),
            in_line(1, Rule::LineUsed { tid: label("a") })
        );
        for repeat in IdUse::ALL {
            let again = run.world.key(MAKER, pay(BOB, 1)).by(FIRM).tid("a").with(repeat);
            again.breaks(&Rule::TidUsed { tid: label("a") });
        }
    }
    assert_eq!(run.balances(), PAID);
}

#[test]
fn d8_an_id_that_paid_singly_more_than_a_week_ago_stops_a_run() {
    let mut run = RunWorld::new();
    run.order("a", pay(BOB, 1)).unwrap();
    run.world.now_ms += 30 * DAY_MS;
    assert_eq!(run.sign(MAKER, "run", whole(invoices())), in_line(1, Rule::LineUsed { tid: label("a") }));
}

#[test]
fn d8_an_id_that_only_the_old_list_has_stops_a_run() {
    let mut run = RunWorld::under(5);
    run.order("a", pay(BOB, 1)).unwrap();
    run.world.adopt(7);
    assert_eq!(run.sign(MAKER, "run", whole(invoices())), in_line(1, Rule::LineUsed { tid: label("a") }));
}

#[test]
fn d8_an_id_in_two_pending_runs_or_in_a_run_and_an_order_pays_once() {
    let other = || whole(vec![line(ALICE, "7", "d"), line(BOB, "3", "c")]);
    let mut run = RunWorld::new();
    run.sign(MAKER, "first", whole(invoices())).unwrap();
    run.sign(MAKER, "second", other()).unwrap();
    let mut with_order = run.clone();
    run.sign(CHECKER, "first", whole(invoices())).unwrap();
    assert_eq!(run.sign(CHECKER, "second", other()), in_line(2, Rule::LineUsed { tid: label("c") }));
    assert_eq!(run.balances(), PAID);

    with_order.order("c", pay(BOB, 3)).unwrap();
    assert_eq!(
        with_order.sign(CHECKER, "first", whole(invoices())),
        in_line(3, Rule::LineUsed { tid: label("c") })
    );
    assert_eq!(with_order.balances(), ["997", "100", "3"]);
}

#[test]
fn an_approval_with_a_changed_or_reordered_line_is_rejected() {
    let mut run = RunWorld::new();
    run.sign(MAKER, "run", whole(invoices())).unwrap();
    let changes: [fn(&mut Vec<RunLine>); 6] = [
        |lines| lines.swap(0, 2),
        |lines| lines[0].to = id(ALICE),
        |lines| lines[0].tid = label("z"),
        |lines| (lines[0].amount, lines[2].amount) = (lines[2].amount, lines[0].amount),
        |lines| lines.truncate(2),
        |lines| lines.push(line(BOB, "1", "d")),
    ];
    let changed = changes.map(|change| {
        let mut lines = invoices();
        change(&mut lines);
        whole(lines)
    });
    for other in changed.into_iter().chain([Run::new(invoices(), 1, 2).unwrap()]) {
        assert_eq!(run.sign(CHECKER, "run", other), broken(&Rule::DifferentCommand { tid: label("run") }));
    }
    assert_eq!(run.balances(), UNPAID);
}

#[test]
fn d8_nothing_moves_if_the_payer_is_frozen_emptied_or_switched_off_between_the_approvals() {
    type Spoil = fn(&mut RunWorld);
    let cases: [(Spoil, Rule); 3] = [
        (|run| run.freeze(true), Rule::Frozen { account: id(FIRM) }),
        (
            |run| run.order("out", pay(ALICE, 994)).unwrap(),
            Rule::BalanceTooLow { has: 6.into(), needs: "6.5".parse().unwrap() },
        ),
        (
            |run| run.set(AccountOptions { is_on: Some(false), ..AccountOptions::default() }),
            Rule::SwitchedOff,
        ),
    ];
    for (spoil, rule) in cases {
        let mut run = RunWorld::new();
        run.sign(MAKER, "run", whole(invoices())).unwrap();
        spoil(&mut run);
        let before = run.world.context.state().clone();
        assert_eq!(run.sign(CHECKER, "run", whole(invoices())), broken(&rule));
        assert_eq!(*run.world.context.state(), before);
    }
}

#[test]
fn the_limit_applies_to_the_sum_and_the_spend_period_once() {
    let mut run = RunWorld::new();
    run.set(AccountOptions { limit: Some(6.into()), spend_period: Some(60), is_on: None });
    assert_eq!(run.sign(MAKER, "run", whole(invoices())), broken(&Rule::AboveLimit { limit: 6.into() }));
    run.order("run", whole(invoices()[..2].to_vec())).unwrap();
    assert_eq!(run.order("rest", whole(invoices()[2..].to_vec())), broken(&Rule::TooSoon { period: 60 }));
    run.world.now_ms += 60_000;
    run.order("rest", whole(invoices()[2..].to_vec())).unwrap();
    assert_eq!(run.balances(), PAID);
}

#[test]
fn o3_a_run_takes_one_of_the_makers_places_and_none_of_the_accounts_list() {
    let mut run = RunWorld::new();
    run.sign(MAKER, "payroll", whole(salaries(0..500))).unwrap();
    for number in 1..100 {
        run.sign(MAKER, &format!("order-{number}"), pay(BOB, 1)).unwrap();
    }
    assert_eq!(run.sign(MAKER, "run", whole(invoices())), broken(&Rule::TooManyPending));
    run.sign(CHECKER, "payroll", whole(salaries(0..500))).unwrap();
    assert!(salaries(0..500).iter().all(|salary| run.balance(salary.to) == "0.01"));
    let firm = run.world.record::<Account>(&RecordName::Account(id(FIRM)));
    assert_eq!(firm.unwrap().approvals.tids_left(run.world.now_ms), 1_000);
}

#[test]
fn a_rejected_or_withdrawn_run_leaves_its_lines_free() {
    let mut run = RunWorld::new();
    run.sign(MAKER, "run", whole(invoices())).unwrap();
    let withdrawal = Payload {
        by: Some(id(FIRM)),
        tid: Some(label("run")),
        ..Payload::new(Command::Cancel, run.world.now_ms)
    };
    run.world.apply(public(MAKER), withdrawal.recorded_transaction(id(MAKER), Reuse::AfterAWeek)).unwrap();
    run.sign(MAKER, "run", whole(invoices())).unwrap();
    run.sign(MAKER, "run", Reject::order()).unwrap();
    assert_eq!(run.sign(CHECKER, "run", whole(invoices())), broken(&Rule::TidUsed { tid: label("run") }));
    assert_eq!(run.transfer("run").run(), Some(&whole(invoices())));
    run.order("again", whole(invoices())).unwrap();
    assert_eq!(run.balances(), PAID);
}

#[test]
fn a_cancellation_does_not_pass_for_the_end_of_a_split_run() {
    let mut run = RunWorld::new();
    assert_eq!(run.follow_plan(MAKER, "run", &salaries(0..501), 2), 2);
    for tid in ["run", "run.2"] {
        let withdrawal = Payload {
            by: Some(id(FIRM)),
            tid: Some(label(tid)),
            ..Payload::new(Command::Cancel, run.world.now_ms)
        };
        let withdrawal = withdrawal.recorded_transaction(id(MAKER), Reuse::AfterAWeek);
        assert_eq!(run.world.apply(public(MAKER), withdrawal), broken(&Rule::CancelOfPart));
        assert_eq!(run.transfer(tid).status(), TransferStatus::Pending);
        run.sign(MAKER, tid, Reject::order()).unwrap();
        assert!(run.transfer(tid).is_void());
    }
}

#[test]
fn only_owners_approve_a_run_and_now_needs_all_of_them() {
    let mut run = RunWorld::new();
    assert_eq!(run.sign(BOB, "run", whole(invoices())), broken(&Rule::NotASigner));
    let ticket = Ticket {
        tid: Some(label("run")),
        now: true,
        ..Ticket::new(whole(vec![line(BOB, "3", "c")]), run.world.now_ms)
    };
    let of_firm = Ticket { by: Some(id(FIRM)), ..ticket.clone() }.transaction(id(MAKER));
    assert_eq!(run.world.apply(public(MAKER), of_firm), broken(&Rule::NotNow { approvals: 1, needed: 2 }));
    run.world.apply(public(ALICE), ticket.transaction(id(ALICE))).unwrap();
    assert_eq!(run.balances(), ["1000", "97", "3"]);
    assert_eq!(run.world.transfer(id(ALICE), "c").unwrap().execution.unwrap().approved_by, []);
}

#[test]
fn d6_closing_the_id_of_a_list_stops_its_later_parts() {
    let part = |number: u8| Run::new(vec![invoices().remove(usize::from(number) - 1)], number, 3).unwrap();
    let closed = Err(Rule::RunClosed { id: label("pay") }.to_string());
    for reject in [Reject::order(), Reject::order().used()] {
        let mut firm = RunWorld::new();
        firm.sign(MAKER, "pay.2", part(2)).unwrap();
        firm.sign(CHECKER, "pay", reject).unwrap();
        assert_eq!(firm.sign(DEPUTY, "pay.2", part(2)), closed);
        assert_eq!(firm.sign(MAKER, "pay.3", part(3)), closed);
        assert!(!firm.plan(DEPUTY, "pay", &invoices()).is_payable());
        assert_eq!(firm.balances(), UNPAID);
    }

    // The parts pay in any order, and a rejection that comes after the first has paid does not close the list.
    let mut firm = RunWorld::new();
    firm.order("pay.2", part(2)).unwrap();
    firm.order("pay", part(1)).unwrap();
    firm.sign(CHECKER, "pay", Reject::order()).unwrap();
    firm.order("pay.3", part(3)).unwrap();
    assert_eq!(firm.balances(), PAID);
}

#[test]
fn a_later_part_does_not_pay_after_another_run_has_used_the_lists_id() {
    let part = |number: u8, parts| {
        Run::new(vec![invoices().remove(usize::from(number) - 1)], number, parts).unwrap()
    };
    let mut firm = RunWorld::new();
    firm.sign(MAKER, "pay.2", part(2, 2)).unwrap();
    firm.order("pay", part(1, 1)).unwrap();
    let closed = |id| Err(Rule::RunClosed { id: label(id) }.to_string());
    assert_eq!(firm.sign(CHECKER, "pay.2", part(2, 2)), closed("pay"));

    // The id of one list's later part is not the first part of another list.
    firm.order("other.2", part(2, 3)).unwrap();
    assert_eq!(firm.sign(MAKER, "other.2.3", part(3, 3)), closed("other.2"));
}

#[test]
fn a_cancellation_cannot_pass_for_the_end_of_a_line_that_its_signer_has_approved() {
    let mut firm = RunWorld::new();
    firm.sign(MAKER, "single", pay(BOB, 1)).unwrap();
    firm.sign(MAKER, "run", whole(invoices())).unwrap();
    let refusal = firm.sign(MAKER, "a", Command::Cancel).unwrap_err();
    assert!(refusal.contains("Reject the id or the run instead"), "{refusal}");

    // These cancellations withdraw an approval, or come from an owner who has given none.
    for (owner, tid) in [(CHECKER, "a"), (MAKER, "single"), (MAKER, "run"), (MAKER, "a")] {
        assert_eq!(firm.sign(owner, tid, Command::Cancel), Ok(()), "{tid}");
    }
}
