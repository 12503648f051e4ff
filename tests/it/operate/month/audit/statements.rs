//! `dgt dec statement`, line by line.

use jiff::Timestamp;
use serde_json::Value;

use super::{Period, assert_same_lines, day_of};
use crate::operate::month::model::Asset;
use crate::operate::month::player::Player;
use crate::operate::month::request::{Account, COMPANIES, EMPLOYEES, decimal};

/// Each statement comes from another node.
pub(super) fn check(player: &mut Player, period: &Period) {
    let employee = Account::Employee(player.random.index(EMPLOYEES.into()) as u8);
    let mut accounts =
        Vec::from([Account::Shop, Account::Employee(0), employee].map(|account| (Asset::Coins, account)));
    for company in COMPANIES {
        let treasury = Account::Treasury(company);
        accounts.extend([
            (Asset::Coins, treasury),
            (Asset::Bonds, treasury),
            (Asset::Coins, Account::PettyCash(company)),
        ]);
    }
    for ((asset, account), node) in accounts.into_iter().zip(player.site.running().into_iter().cycle()) {
        let Period { first, last, zone } = period;
        let token = if asset == Asset::Bonds { "--token BOND" } else { "" };
        let id = &player.clients.names[&account];
        let command =
            format!("dgt dec statement {id} {token} --from '{first}[{zone}]' --to '{last}[{zone}]'");
        let reported = reported(&player.site.user(node).json(&command));
        let what = format!("the statement of {asset:?} of {account:?} ({command})");
        assert_same_lines(&what, &reported, &booked(player, period, asset, account));
    }
}

fn reported(statement: &Value) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    let mut lines = vec![text(&statement["opening_balance"])];
    for line in statement["lines"].as_array().unwrap() {
        let day = day_of(Timestamp::from_millisecond(text(&line["time_ms"]).parse().unwrap()).unwrap());
        let [change, balance, verb, with, id, hold, run] =
            ["change", "balance", "verb", "with", "tid", "hold", "run"].map(|field| text(&line[field]));
        // The books do not name the party at the other end of a hold.
        let with = if hold.is_empty() { &with } else { "hold" };
        lines.push(format!("{day} {change} {balance} {verb} {with} {id} {hold}{run}"));
    }
    lines.push(text(&statement["closing_balance"]));
    lines
}

fn booked(player: &Player, period: &Period, asset: Asset, account: Account) -> Vec<String> {
    let model = &player.model;
    let mut balance = model.balance(asset, account, period.begin());
    let mut lines = vec![decimal(balance)];
    let times = period.begin()..period.end();
    for moved in model.movements.iter().filter(|moved| moved.asset == asset && times.contains(&moved.at)) {
        let change = moved.change_of(account);
        if change != 0 {
            balance += change;
            let (day, change, balance) = (day_of(moved.at), decimal(change), decimal(balance));
            let with =
                &player.clients.names[if moved.payer == account { &moved.payee } else { &moved.payer }];
            lines.push(format!(
                "{day} {change} {balance} {} {with} {} {}",
                moved.verb, moved.id, moved.reference
            ));
        }
    }
    lines.push(decimal(balance));
    lines
}
