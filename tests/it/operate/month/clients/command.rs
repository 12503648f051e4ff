//! Requests as commands with `-F json`.

use serde_json::Value;

use super::{Attempt, OFFER_DAYS, Reply, call_of, outcome_of};
use crate::operate::month::founding::Names;
use crate::operate::month::request::{Action, End, Job, Order, Outcome, Request, Write, decimal};

pub(super) fn send(names: &Names, attempt: &Attempt<'_>) -> Reply {
    let by = attempt.request.by;
    let key = match by.job {
        Job::Issuer => format!("--key {}/admin.priv", by.company.name()),
        _ => format!("--key {}.priv --as {}", by.name(), by.role()),
    };
    let command = format!("dgt {} {key} --wait {} -F json", words(names, attempt), attempt.timeout_seconds);
    let ran = attempt.user.run(&command);
    let report: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{command}: {ran:?}"));
    let text = format!("{command}: {report} {}", ran.stderr);
    let output = report["output"][0].as_str().map(|text| text.parse().unwrap());
    // A script that needs the output repeats the call with its key.
    let is_unknown = report["output_unknown"] == true;
    let outcome = if is_unknown { Outcome::Unknown } else { outcome_of(attempt.request, &report) };
    Reply { outcome, output, text }
}

fn words(names: &Names, attempt: &Attempt<'_>) -> String {
    let request @ Request { by, id, action } = attempt.request;
    let account = match by.job {
        Job::Issuer => "--payout".to_owned(),
        _ => format!("--by {}", names[&by.account()]),
    };
    match action {
        Action::Give(Order::Send { to, cents, .. }) if by.job == Job::Issuer => {
            format!("dec payout minting {} --to {} --tid {id} --once", decimal(*cents), names[to])
        }
        Action::Give(order) => format!("dec {} --tid {id} {account}", order_words(names, attempt, order)),
        Action::Approve => format!("dec approve {id} {account}"),
        Action::Reject => format!("dec reject {id} {account} --reason disputed"),
        Action::Cancel => format!("dec cancel {id} {account}"),
        Action::CancelKey => format!("batch cancel-key {id}"),
        Action::Write(write) => {
            let words = match *write {
                Write::Price { item, cents } => format!("container put prices item={item} cents={cents}"),
                Write::Deal { cents } => format!("container put deals id={id} cents={cents}"),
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
            format!("send {} {} {}", names[to], decimal(*cents), if *once { "--once" } else { "" })
        }
        Order::Run(lines) => {
            let lines =
                lines.iter().map(|line| format!("{},{},{}\n", names[&line.to], decimal(line.cents), line.id));
            attempt.user.save("payroll.csv", format!("to,amount,id\n{}", Vec::from_iter(lines).concat()));
            "run payroll.csv".to_owned()
        }
        Order::Offer { buyer, bonds, cents } => {
            format!(
                "trade offer BOND {bonds} --price {} --to {} --until {OFFER_DAYS}d",
                decimal(*cents),
                names[buyer]
            )
        }
        Order::Accept { seller, offer, bonds, cents } => {
            format!("trade accept {} {offer} BOND {bonds} --price {}", names[seller], decimal(*cents))
        }
        Order::Hold { to, cents, end } => {
            let until = match end {
                End::AfterDays(days) => format!("{days}d"),
                End::At(time) => time.to_string(),
            };
            format!("hold {id} {} {} --until {until} --once", names[to], decimal(*cents))
        }
        Order::Release { hold, .. } => format!("release {hold} --once"),
        Order::Purchase { item, cents, days } => format!(
            "hold {id} contract:shop {} --until {days}d --arbiter contract:shop --call '{}' --once",
            decimal(*cents),
            call_of(names, attempt.request, *item, true)
        ),
    }
}
