//! `dgt member usage`. The model knows the committed batches and transactions of each member and day. It bounds the
//! rejected batches, since a client need not post a request that it knows to be futile, and the wild member's cost.

use std::collections::BTreeMap;

use jiff::civil::Date;
use serde_json::Value;
use tests::wait::until;

use crate::operate::month::player::Player;
use crate::operate::month::request::{COMPANIES, Company, SURVIVORS};
use crate::operate::month::runaway::{self, WILD};

/// A node that was killed or restored counts some blocks again, so both survivors' reports are checked.
pub(in crate::operate::month) fn check_usage(player: &Player, first: Date, last: Date) {
    for node in SURVIVORS {
        let path = format!("/usage?from={first}&to={last}");
        let coverage = || player.site.client(node).get(&path)["data"]["coverage"].clone();
        until("the node has counted all blocks", coverage, |coverage| {
            coverage["gaps"] == Value::Array(Vec::new())
        });
        check_report(player, node, first, last);
    }
}

fn number(row: &Value, field: &str) -> u64 {
    row[field].as_u64().unwrap_or_else(|| panic!("no {field} in {row}"))
}

fn check_report(player: &Player, node: Company, first: Date, last: Date) {
    let (user, model) = (player.site.user(node), &player.model);
    let report = |flags: &str| {
        let rows = user.json(&format!("dgt member usage --from {first} --to {last} --strict=false {flags}"));
        rows.as_array().unwrap().clone()
    };
    let members = COMPANIES.map(|company| (user.read(&format!("{}/admin.pub", company.name())), company));
    let member_of =
        |row: &Value| members.iter().find(|(id, _)| row["member_id"] == *id).map(|(_, company)| *company);

    let mut booked = model.traffic.clone();
    booked.retain(|(day, _), _| (first..=last).contains(day));
    let mut costs = BTreeMap::<Company, u64>::new();
    let mut differences = Vec::new();
    for row in report("--by day") {
        let Some(company) = member_of(&row) else {
            // The relaunch block has the agreed block's time, and one transaction that no member has signed.
            let is_relaunch = row["kind"] == "shared" && row["from"] == model.agreed_day.to_string();
            if row["kind"] != "validators" && number(&row, "transactions") != u64::from(is_relaunch) {
                differences.push(format!("{row}, but only members have written"));
            }
            continue;
        };
        let key = (row["from"].as_str().unwrap().parse::<Date>().unwrap(), company);
        let traffic = booked.remove(&key).unwrap_or_default();
        let (rejected, cost) = (number(&row, "rejected_batches"), number(&row, "cost"));
        let is_wild = model.runaway_rows.contains_key(&key);
        let costs_of_a_day = runaway::cost_of_a_day();
        let agrees = traffic.batches().contains(&number(&row, "batches"))
            && traffic.transactions().contains(&number(&row, "transactions"))
            && rejected <= traffic.attempts
            && if is_wild { costs_of_a_day.contains(&cost) } else { cost < *costs_of_a_day.start() };
        if !agrees {
            differences.push(format!("{row}, but the books have {traffic:?}, and a runaway job: {is_wild}"));
        }
        *costs.entry(company).or_default() += cost;
    }
    assert!(differences.is_empty(), "{node:?} reports:\n{}", differences.join("\n"));
    booked.retain(|_, traffic| !traffic.batches().contains(&0));
    assert!(booked.is_empty(), "the report of {node:?} omits {booked:?}");

    let totals = report("--by member");
    let totals_by_member = totals.iter().filter_map(|row| Some((member_of(row)?, number(row, "cost"))));
    assert_eq!(BTreeMap::from_iter(totals_by_member), costs, "the month is the sum of its days");
    assert_eq!(member_of(&totals[0]), Some(WILD), "the heaviest member comes first: {totals:?}");
    assert_eq!(report(&format!("{} --by signer", WILD.name()))[0]["label"], "meter");
}
