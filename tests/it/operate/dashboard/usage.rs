//! Tests the page on what the members cost each other.

use serde_json::{Value, json};
use tests::user::{assert_says, assert_says_all};

use crate::operate::dashboard::lone::lone;
use crate::operate::dashboard::proxy::{Proxy, Reply};

fn totals(cost: u64) -> Value {
    let [cost, stored, computation, batches] =
        [cost, cost / 10 * 9, cost / 10, cost / 9_000].map(|sum| sum.to_string());
    json!({"cost": cost, "stored_bytes": stored, "computation": computation, "batches": batches,
           "transactions": batches, "rejected_batches": "0", "unmeasured_batches": "0"})
}

/// A report of January, in which beta's job runs away on the 20th.
fn january(mut report: Value) -> Value {
    let payer = |(place, (name, usual)): (usize, (&str, u64))| {
        let cost_on = |day: u64| match day {
            20..23 if name == "beta" => 1_000_000_000,
            _ if day % 7 == 2 || day % 7 == 3 => usual / 8,
            _ => usual + usual * ((day + place as u64) * 7 % 5) / 10,
        };
        let days = Vec::from_iter(
            (1..=31).map(|day| json!({"day": format!("2027-01-{day:02}"), "total": totals(cost_on(day))})),
        );
        let (cost, key) =
            ((1..=31).map(cost_on).sum::<u64>(), format!("02{}", format!("{place}a").repeat(32)));
        let (level, wait_ms) = if name == "beta" { (-3_200_000, 276_000) } else { (98_000_000, 0) };
        json!({
            "kind": "member", "member": key, "name": name, "days": days, "total": totals(cost), "recent_cost": "0",
            "signers": [{"signer": key.replace('a', "b"), "label": "meter-0", "cost": (cost / 10 * 8).to_string()}],
            "budget": {"text": "1GB/day 100MB", "per_day": 1_000_000_000, "burst": 100_000_000, "is_default": true,
                       "level": level, "payment_level": 0, "overdraft": 0, "refusals": 0, "wait_ms": wait_ms},
        })
    };
    let members =
        [("beta", 120_000_000), ("alpha", 210_000_000), ("gamma", 90_000_000), ("delta", 30_000_000)];
    let payers = Vec::from_iter(members.into_iter().enumerate().map(payer));
    let service = |day: u64, name: &str| {
        let outage = u64::from(name == "d1" && day == 12);
        json!({"day": format!("2027-01-{day:02}"), "name": name, "service": {
            "led_views": 5_000, "lost_views": 310 * outage, "missed_views": 4_900 * outage, "observed_views": 20_000,
            "observed_ms": 86_400_000, "unlinked_ms": 21_000_000 * outage}})
    };
    let usage = &mut report["data"];
    usage["total"] = totals(payers.iter().map(|payer| tests::pruning::number(&payer["total"]["cost"])).sum());
    (usage["from"], usage["to"], usage["payers"]) = (json!("2027-01-01"), json!("2027-01-31"), json!(payers));
    usage["validators"] =
        (1..=31).flat_map(|day| ["a1", "b1", "d1", "g1"].map(|name| service(day, name))).collect();
    (usage["coverage"]["is_period_over"], usage["coverage"]["time_ms"]) =
        (json!(true), json!("1801500000000"));
    report
}

#[test]
#[ignore = "needs Chromium"]
fn a_month_has_charts_a_gap_is_announced_and_names_stay_text() {
    const MARKUP: &str = "=<img src=x onerror=console.error(1)>";
    let (mut browser, node) = lone();
    let proxy = Proxy::to(node.client().url());
    let mut report = january(node.client().get("/usage"));
    proxy.answer("/usage", Reply::Json(report.clone()));
    browser.open(&proxy.url);
    browser.go("usage").see("over budget");
    assert_eq!((browser.count(".chart"), browser.count(".notice")), (4, 0));
    assert_says(
        browser.eval("document.querySelector('.chart svg').ariaLabel").as_str().unwrap(),
        "at most 1 GB",
    );
    browser.screenshots("usage");
    browser.click("d1").see("2027-01-12 d1");

    let usage = &mut report["data"];
    usage["coverage"]["is_complete"] = false.into();
    usage["coverage"]["gaps"] = json!([{"first_day": "2027-01-03", "first_height": "1", "last_day": "2027-01-05", "last_height": "9"}]);
    (usage["payers"][0]["name"], usage["validators"][0]["name"]) = (MARKUP.into(), MARKUP.into());
    proxy.answer("/usage", Reply::Json(report));
    browser.go("usage?to=2027-01-31").see("covers the period only in part");
    browser.see("from 2027-01-03 to 2027-01-05");
    browser.see(MARKUP);
    assert_eq!(browser.count("img"), 0);
    browser.screenshots("usage-partial");
    browser.click("Save as CSV");
    assert_says_all(&browser.downloaded("usage_2027-01-01_2027-01-31.csv"), &["\"'=<img", "\"partial\""]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn the_page_shows_a_real_nodes_usage_and_saves_the_csv_of_the_command() {
        let (mut browser, node) = lone();
        let operator = node.operator();
        operator.ok(r#"
        cp "$DGT_HOME"/keys/admin.{priv,pub} .
        dgt keygen job --key-dir .
        dgt member set alpha --no-nodes --key admin.priv
        dgt member enrol job.priv --key admin.priv
        dgt member budget set alpha "10GB/day 1GB" --key admin.priv
        dgt container create readings "id LONG PRIMARY KEY" --key job.priv
    "#);
        operator.wait_for("dgt member usage --validators", "c1-1");
        let usage = node.client().get("/usage")["data"].take();
        browser.click("Usage").see("so far");
        for text in ["10GB/day 1GB", "alpha/job", "c1-1"] {
            browser.see(text);
        }
        assert_eq!(browser.count(".notice"), 0);
        browser.click("Save as CSV");
        let name = format!("usage_{}_{}.csv", usage["from"].as_str().unwrap(), usage["to"].as_str().unwrap());
        let saved = browser.downloaded(&name).replace(['"', '\r'], "");
        assert_eq!(saved, operator.ok("dgt member usage -F csv").replace('\r', ""));

        browser.click("Previous month").see("No cost in this period");
        browser.eval("document.querySelector('[name=from]').value = '2024-02-28'");
        browser.eval("document.querySelector('[name=to]').value = '2024-03-01'");
        browser.click("Go").see("2024-02-28 to 2024-03-01");
        browser.requests_may_fail = true;
        browser.go("usage?from=2024-03-01&to=2024-02-01").until("document.querySelector('.notice.bad')");
    }
}
