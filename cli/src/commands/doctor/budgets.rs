//! Checks what the members cost each other: whether budgets are set and obeyed, and who is heavy now.
//!
//! Only a consortium without a budget is an error. The thresholds of the warnings are those of the alerts in
//! docker/monitoring/alerts.yml.

use anyhow::Result;
use dgt_client::api::{PayerKind, PayerUsage, Usage};
use ledger_types::budget::{self, Budget};
use ledger_types::{PublicKey, setting};

use super::report::{Finding, Report};
use super::running::PATIENCE;
use crate::connection::client::Connection;

/// A lower cost in one minute is a quiet network, whoever causes it. It adds up to 14 GB a day.
pub(super) const BUSY_COST: u64 = 10_000_000;
const PAGE: &str = "see docs/operate/budgets.md";

/// Today's usage.
pub(super) fn read_usage(node: &Connection, node_time_ms: u64) -> Result<Usage> {
    let now = dgt::clock::utc(node_time_ms);
    let today = now.split('T').next();
    node.probe(PATIENCE, |node| node.usage(today, today))
}

/// Adds the check `budgets`.
pub(super) fn examine(
    report: &mut Report,
    node: &Connection,
    usage: &Result<Usage>,
    is_closed: bool,
    is_consortium: bool,
) {
    let usage = match usage {
        Ok(usage) => usage,
        Err(error) => {
            return report.add(
                "budgets",
                "not checked",
                vec![Finding::unchecked("the members' usage", error)],
            );
        }
    };
    let mut findings = of_settings(node, usage, is_closed, is_consortium)
        .unwrap_or_else(|error| vec![Finding::unchecked("the budgets' settings", &error)]);
    findings.extend(usage.payers.iter().filter_map(|payer| of_payer(payer, usage.recent_cost.0)));
    report.add("budgets", "no member is heavy or over its budget", findings);
}

fn of_settings(
    node: &Connection,
    usage: &Usage,
    is_closed: bool,
    is_consortium: bool,
) -> Result<Vec<Finding>> {
    let value = |key: &str| {
        let stored = node.probe(PATIENCE, |node| node.state(&setting::address(key)))?;
        anyhow::Ok(stored.and_then(|stored| setting::value_of(key, &stored)).filter(|text| !text.is_empty()))
    };
    let members = Vec::from_iter(usage.payers.iter().filter(|payer| payer.kind == PayerKind::Member));
    let ids = members.iter().filter_map(|payer| payer.member.as_ref()?.parse::<PublicKey>().ok());
    let shared = [budget::DEFAULT_KEY.to_owned(), budget::key_of(None)];
    let (mut findings, mut readable) = (Vec::new(), Vec::new());
    for key in shared.iter().cloned().chain(ids.map(|id| budget::key_of(Some(&id)))) {
        match value(&key)?.map(|text| text.parse::<Budget>()) {
            None => {}
            Some(Ok(_)) => readable.push(key),
            Some(Err(error)) => findings.push(Finding::warning(
                format!("the setting {key} has no effect, because its value is unreadable: {error}"),
                format!("propose a valid value with `dgt member budget set`; {PAGE}"),
            )),
        }
    }
    let own_budgets = readable.iter().filter(|key| !shared.contains(key)).count();
    let covers_all_members = readable.contains(&shared[0]) || own_budgets == members.len();
    if is_consortium && !covers_all_members {
        findings.push(Finding::error(
            "the network has no budget for some or all members, so one member's runaway job can fill every member's \
             disk and stop all payments",
            format!(
                "vote with `dgt member budget set --default 10GB/day`, or with `unlimited` to decide against a limit; \
                 {PAGE}"
            ),
        ));
        return Ok(findings);
    }
    let is_any_limited = members.iter().any(|payer| payer.budget.is_some());
    if is_any_limited && value(&shared[0])?.is_none() && value(&shared[1])?.is_none() {
        findings.push(Finding::warning(
            "there is no default budget, so a member can evade its own by repeating rejected batches, or on an open \
             network with new keys",
            format!("propose one with `dgt member budget set --default BUDGET`; {PAGE}"),
        ));
    }
    // A vote for `unlimited` is a decision, and ends this warning.
    if is_closed && readable.is_empty() && findings.is_empty() {
        findings.push(Finding::warning(
            "the network has no budget, so one member's runaway job can fill every member's disk",
            format!("propose one with `dgt member budget set --default BUDGET`; {PAGE}"),
        ));
    }
    Ok(findings)
}

/// The most serious finding about one payer.
fn of_payer(payer: &PayerUsage, network_cost: u64) -> Option<Finding> {
    let (name, cost) = (payer.title(), payer.recent_cost.0);
    let find_job = format!("find the job with `dgt member usage --by signer`; {PAGE}");
    if let Some(budget) = &payer.budget {
        if budget.overdraft > 0 {
            return Some(Finding::warning(
                format!(
                    "{name} exceeds its budget of {} by {}: some node probably ignores budgets",
                    budget.text,
                    megabytes(budget.overdraft)
                ),
                format!("contact that member; {PAGE}"),
            ));
        }
        // Suspending the keys without a member is a lasting policy, not an incident.
        if payer.kind == PayerKind::Member && matches!(budget.text.parse(), Ok(Budget::Suspended)) {
            return Some(Finding::warning(
                format!("{name} is suspended, so the nodes refuse all its batches except governance"),
                format!("once the cause is fixed, propose `dgt member budget resume MEMBER`; {PAGE}"),
            ));
        }
        if cost > 0 && budget.burst > 0 && budget.level < (budget.burst / 10).cast_signed() {
            let what = format!("{name} is heavy: its budget of {} is nearly or fully used up", budget.text);
            return Some(Finding::warning(what, find_job));
        }
        // A debt can outlast the job that caused it by days.
        if budget.burst > 0 && budget.level <= 0 {
            return Some(Finding::warning(format!("{name} is over its budget of {}", budget.text), find_job));
        }
    }
    (cost > BUSY_COST && cost > network_cost / 2).then(|| {
        let (cost, all) = (megabytes(cost), megabytes(network_cost));
        Finding::warning(
            format!("{name} is heavy: it caused {cost} of the last minute's cost of {all}"),
            find_job,
        )
    })
}

fn megabytes(bytes: u64) -> String {
    format!("{:.1} MB", bytes as f64 / 1e6)
}

#[cfg(test)]
mod tests {
    use dgt_client::api::{BudgetStatus, PayerKind, PayerUsage, U64, UsageTotals};

    use super::of_payer;

    /// Beta's finding, by the costs of the last minute and its level and overdraft, all in MB.
    fn found(cost: u64, network_cost: u64, budget: Option<(i64, u64)>) -> String {
        let budget = budget.map(|(level, overdraft)| BudgetStatus {
            burst: 100_000_000,
            is_default: true,
            level: level * 1_000_000,
            overdraft: overdraft * 1_000_000,
            payment_level: 0,
            per_day: 1_000_000_000,
            refusals: 0,
            text: "1GB/day 100MB".to_owned(),
            wait_ms: Some(0),
        });
        let payer = PayerUsage {
            budget,
            days: Vec::new(),
            kind: PayerKind::Member,
            member: None,
            name: Some("beta".to_owned()),
            recent_cost: U64(cost * 1_000_000),
            signers: Vec::new(),
            total: UsageTotals::default(),
        };
        of_payer(&payer, network_cost * 1_000_000).map(|finding| finding.what).unwrap_or_default()
    }

    #[test]
    fn a_member_is_named_for_its_share_or_its_budget_but_not_on_a_quiet_network() {
        assert_eq!(found(9, 9, None), "");
        assert_eq!(found(900, 2_000, None), "");
        assert_eq!(found(1, 1, Some((50, 0))), "");
        assert_eq!(found(0, 0, Some((-1, 0))), "beta is over its budget of 1GB/day 100MB");
        assert!(found(900, 1_000, None).starts_with("beta is heavy: it caused 900.0 MB of"));
        assert!(found(1, 5, Some((-1, 0))).starts_with("beta is heavy: its budget of 1GB/day 100MB"));
        assert!(
            found(900, 900, Some((-800, 600))).starts_with("beta exceeds its budget of 1GB/day 100MB by 600")
        );
    }
}
