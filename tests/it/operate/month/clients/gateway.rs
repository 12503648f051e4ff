//! Requests as JSON for a gateway. Checkers have a gateway of their own, because no gateway may give both approvals.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use tests::gateway::{Caller, Gateway};
use tests::wait::until;

use super::{Reply, call_of, outcome_of};
use crate::operate::month::founding::Names;
use crate::operate::month::request::{
    Action, COMPANIES, Company, End, Job, Order, Outcome, Person, Request, Write, decimal,
};
use crate::operate::month::site::Site;

pub(super) fn start(site: &mut Site, names: &Names) -> BTreeMap<Person, Caller> {
    let urls = COMPANIES.map(|company| site.client(company).url());
    let user = site.user(Company::Alpha);
    site.gateways =
        Vec::from([(); 2].map(|()| Gateway::init(&user, &urls, "--credentials staff.credentials")));
    let staff =
        COMPANIES.map(|company| [Job::Maker, Job::Checker, Job::Clerk].map(|job| Person { company, job }));
    let callers = staff.into_iter().flatten().map(|person| (person, add(site, names, person))).collect();
    site.gateways.iter_mut().for_each(Gateway::restart);
    callers
}

pub(super) fn add(site: &Site, names: &Names, person: Person) -> Caller {
    let rights = match person.job {
        Job::Clerk => {
            "--order hold --order release --order pay_contract --contract shop --container prices --container deals"
        }
        _ => "--order offer --order accept --order run",
    };
    let flags = format!(
        "--key {}.priv --as {} --account {} --credentials staff.credentials --order send --order reject {rights}",
        person.name(),
        person.role(),
        names[&person.account()]
    );
    let caller = site.gateways[usize::from(person.role() == "checker")].add(&person.name(), &flags);
    if person.job == Job::Successor {
        until("the running gateway knows the caller", || caller.get("/me").status, |status| *status == 200);
    }
    caller
}

pub(super) fn send(caller: &Caller, names: &Names, request: &Request) -> Reply {
    let id = &request.id;
    let (method, path, body) = match &request.action {
        Action::Give(order) => {
            ("PUT", format!("/orders?id={id}"), json!({"order": order_of(names, request, order)}))
        }
        Action::Approve => ("PUT", format!("/orders?id={id}"), approval(caller, names, request)),
        Action::Reject => ("DELETE", format!("/orders?id={id}&reason=disputed"), Value::Null),
        Action::Write(write) => {
            ("PUT", format!("/writes?key={id}"), json!({"steps": [step(names, request, write)]}))
        }
        Action::CancelKey => ("DELETE", format!("/writes?key={id}"), Value::Null),
        Action::Cancel | Action::Withdraw => panic!("a gateway can only reject an order"),
    };
    let body = if body.is_null() { String::new() } else { body.to_string() };
    match caller.try_send(method, &path, &body) {
        Err(error) => Reply { outcome: Outcome::Unknown, output: None, text: error.to_string() },
        Ok(response) => {
            let report = response.json();
            let output = report["results"][0]["output"].as_u64();
            let Some(outcome) = outcome_of(request, &report) else {
                panic!("{request:?} has an outcome that the model never predicts: {report}");
            };
            Reply { outcome, output, text: format!("{body}: {response:?}") }
        }
    }
}

fn approval(caller: &Caller, names: &Names, request: &Request) -> Value {
    let list = caller.get(&format!("/dec/pending?account={}", names[&request.by.account()])).json();
    let found = list["data"].as_array().into_iter().flatten().find(|item| item["id"] == request.id);
    let item = found.unwrap_or_else(|| panic!("{request:?} is not pending: {list}"));
    json!({"order": item["order"], "run": item["run"], "approves": item["transaction_id"]})
}

fn order_of(names: &Names, request: &Request, order: &Order) -> Value {
    match order {
        Order::Send { to, cents, .. } => json!({"verb": "send", "to": names[to], "amount": decimal(*cents)}),
        Order::Accept { seller, offer, bonds, cents } => json!({
            "verb": "accept", "token": "BOND", "amount": bonds.to_string(), "price": decimal(*cents),
            "to": names[seller], "offer": offer
        }),
        Order::Hold { to, cents, end: End::At(time) } => json!({
            "verb": "hold", "to": names[to], "amount": decimal(*cents), "until_ms": time.as_millisecond().to_string()
        }),
        Order::Release { hold, to } => {
            json!({"verb": "release", "name": hold, "payer": names[&request.by.account()], "payee": names[to]})
        }
        _ => panic!("a gateway cannot give {order:?}"),
    }
}

fn step(names: &Names, request: &Request, write: &Write) -> Value {
    match *write {
        Write::Price { item, cents } => {
            json!({"put": {"container": "prices", "rows": [{"item": item, "cents": cents}]}})
        }
        Write::Deal { cents } => {
            json!({"put": {"container": "deals", "rows": [{"id": request.id, "cents": cents}], "copies": 1}})
        }
        Write::Call { item, cents } => json!({"call": {
            "contract": "shop",
            "payload": call_of(names, request, item, cents.is_some()),
            "pay": cents.map(|cents| json!({"amount": decimal(cents)}))
        }}),
    }
}
