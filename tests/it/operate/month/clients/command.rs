//! Requests as the commands of a script, which sets no option for safety, and whose home folder changes with each command.
//! The exit code decides, and the object of `-F json` only gives the reason.

use serde_json::Value;
use tests::homes::ChangingHomes;

use super::{Attempt, OFFER_DAYS, Reply, call_of, outcome_of};
use crate::operate::month::founding::Names;
use crate::operate::month::request::{Action, End, Job, Order, Outcome, Request, Write, decimal};

pub(super) fn send(homes: &mut ChangingHomes, names: &Names, attempt: &Attempt<'_>) -> Reply {
    let by = attempt.request.by;
    let key = match by.job {
        Job::Issuer => format!("--key {}/admin.priv", by.company.name()),
        _ => format!("--key {}.priv --as {}", by.name(), by.role()),
    };
    let command = format!("dgt {} {key} --wait {} -F json", words(names, attempt), attempt.timeout_seconds);
    let ran = homes.run(&attempt.user, &command);
    let report: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
    let text = format!("{command}: {report} {}", ran.stderr);
    let output = report["output"][0].as_str().map(|text| text.parse().unwrap());
    let outcome = match (ran.code, outcome_of(attempt.request, &report)) {
        // A script that needs the output repeats the call with its key.
        (Some(0), _) if report["output_unknown"] == true => Outcome::Unknown,
        (Some(0), Some(outcome @ (Outcome::Done | Outcome::Repeat | Outcome::Closed)))
        | (Some(1), Some(outcome @ (Outcome::Used | Outcome::NoFunds)))
        // These have the code 3 if they pass, or come before the id's status is read.
        | (Some(1 | 3), Some(outcome @ (Outcome::Denied | Outcome::OverBudget)))
        | (Some(4), Some(outcome @ Outcome::Pending))
        | (Some(5), Some(outcome @ Outcome::Lapsed)) => outcome,
        (Some(1), Some(Outcome::TooLate)) if attempt.request.action == Action::CancelKey => Outcome::TooLate,
        (Some(5), Some(Outcome::TooLate)) if attempt.request.is_stop() => Outcome::TooLate,
        (Some(3), None | Some(Outcome::Unknown)) => Outcome::Unknown,
        (code, outcome) => panic!("the model never predicts {outcome:?} with the exit code {code:?}: {text}"),
    };
    Reply { outcome, output, text }
}

fn words(names: &Names, attempt: &Attempt<'_>) -> String {
    let request @ Request { by, id, action } = attempt.request;
    let account = match by.job {
        Job::Issuer => "--payout".to_owned(),
        Job::Clerk => String::new(),
        _ => format!("--by {}", names[&by.account()]),
    };
    match action {
        Action::Give(Order::Send { to, cents, .. }) if by.job == Job::Issuer => {
            format!("dec payout minting {} --to {} --tid {id}", decimal(*cents), names[to])
        }
        Action::Give(order) => format!("dec {} --tid {id} {account}", order_words(names, attempt, order)),
        Action::Approve => {
            let checked = attempt.user.json(&format!("dgt dec transfer {id} {account}"));
            format!("dec approve {id} {account} --transaction {}", checked["pending"]["transaction"])
        }
        Action::Reject => format!("dec reject {id} {account} --reason disputed"),
        Action::Cancel => format!("dec cancel {id} {account}"),
        Action::Withdraw => format!("dec cancel {id} {account} --withdraw"),
        Action::CancelKey => format!("batch cancel-key {id}"),
        Action::Write(write) => {
            let words = match *write {
                Write::Price { item, cents } => format!("container put prices item={item} cents={cents}"),
                // The other holders may be down, or have departed.
                Write::Deal { cents } => format!("container put deals id={id} cents={cents} --copies 1"),
                Write::Call { item, cents } => {
                    let pay = cents.map(|cents| format!("--pay {} --hold {id}", decimal(cents)));
                    let call = call_of(names, request, item, pay.is_some());
                    format!("contract call shop '{call}' {}", pay.unwrap_or_default())
                }
            };
            format!("{words} --idempotency-key {id}")
        }
    }
}

fn order_words(names: &Names, attempt: &Attempt<'_>, order: &Order) -> String {
    let id = &attempt.request.id;
    match order {
        Order::Send { to, cents, once } => {
            format!("send {} {} {}", names[to], decimal(*cents), if *once { "" } else { "--once=false" })
        }
        Order::Run(lines) => {
            let lines =
                lines.iter().map(|line| format!("{},{},{}\n", names[&line.to], decimal(line.cents), line.id));
            attempt.user.save("payroll.csv", format!("to,amount,id\n{}", Vec::from_iter(lines).concat()));
            "run payroll.csv --skip-paid".to_owned()
        }
        Order::Offer { buyer, bonds, cents } => {
            format!(
                "trade offer BOND {bonds} --price {} --to {} --until {OFFER_DAYS}d",
                decimal(*cents),
                names[buyer]
            )
        }
        Order::Accept { seller, offer, bonds, cents } => {
            let (seller, price) = (&names[seller], decimal(*cents));
            format!("trade accept {seller} {offer} BOND {bonds} --price {price} --issuer alpha/admin.pub")
        }
        Order::Hold { to, cents, end } => {
            let until = match end {
                End::AfterDays(days) => format!("{days}d"),
                End::At(time) => time.to_string(),
            };
            format!("hold {id} {} {} --until {until}", names[to], decimal(*cents))
        }
        Order::Release { hold, .. } => format!("release {hold}"),
        Order::Purchase { item, cents, days } => format!(
            "hold {id} contract:shop {} --until {days}d --arbiter contract:shop --call '{}'",
            decimal(*cents),
            call_of(names, attempt.request, *item, true)
        ),
    }
}
