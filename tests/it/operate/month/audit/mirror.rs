//! The mirror in PostgreSQL: every movement since the founding, the balances at the end of a period, and the rows.

use tests::feed::MIRROR;

use super::{Period, assert_same_lines, day_of};
use crate::operate::month::model::Asset;
use crate::operate::month::player::Player;
use crate::operate::month::request::{Company, decimal};

pub(super) fn check(player: &Player, period: &Period) {
    let (model, names, postgres) = (&player.model, &player.clients.names, &player.site.postgres);
    let height = player.site.client(Company::Alpha).head().height;
    postgres.await_answer(MIRROR, &format!("SELECT height >= {height} FROM ledger.cursor"), "t");
    let compare = |query: &str, booked: Vec<String>| {
        let reported = Vec::from_iter(postgres.psql(MIRROR, query).lines().map(str::to_owned));
        assert_same_lines(query, &reported, &booked);
    };
    let views = [
        (Asset::Coins, "payments", "concat(hold, run)", "NULL"),
        (Asset::Bonds, "token_moves", "''", "'BOND'"),
    ];
    for (asset, view, reference, token) in views {
        let movements = model.movements.iter().filter(|moved| moved.asset == asset).map(|moved| {
            let (day, payer, payee) = (day_of(moved.at), &names[&moved.payer], &names[&moved.payee]);
            let amount = decimal(moved.hundredths);
            format!("{day}|{payer}|{payee}|{amount}|{}|{}|{}", moved.verb, moved.id, moved.reference)
        });
        let query = format!(
            "SELECT (time AT TIME ZONE 'UTC')::date, payer, payee, trim_scale(amount), verb, transfer_id, {reference}
             FROM ledger.{view} ORDER BY height, position, number"
        );
        compare(&query, movements.collect());

        let accounts = names.iter().filter(|(account, _)| account.is_real());
        let balances = accounts.map(|(account, id)| (id, model.balance(asset, *account, period.end())));
        let balances = balances.filter(|(_, balance)| *balance != 0);
        let mut balances = Vec::from_iter(balances.map(|(id, balance)| format!("{id}|{}", decimal(balance))));
        balances.sort();
        let query = format!(
            "SELECT account, trim_scale(balance) FROM ledger.balances_at('{}[{}]')
             WHERE token IS NOT DISTINCT FROM {token} AND balance <> 0 ORDER BY account COLLATE \"C\"",
            period.last, period.zone
        );
        compare(&query, balances);
    }
    let prices = model.prices.iter().map(|(item, cents)| format!("{item}|{cents}"));
    compare("SELECT item, cents FROM containers.prices ORDER BY item", prices.collect());
    compare("SELECT id FROM containers.deals ORDER BY id", model.deals.keys().cloned().collect());
    compare(
        "SELECT count(*) FROM containers.readings",
        vec![model.runaway_rows.values().sum::<u64>().to_string()],
    );
}
