//! The rows at each node, as staff and the holders of limited tokens read them.

use jiff::civil::Date;
use tests::user::User;
use tests::wait::until;

use super::assert_same_lines;
use crate::operate::month::player::Player;
use crate::operate::month::request::{Account, Company, HOLDERS};
use crate::operate::month::site::END_OF_AUDIT;

fn reader(player: &Player, node: Company, token: &str) -> User {
    player.site.user(node).with("DGT_CREDENTIALS", format!("{token}.credentials"))
}

/// The first two columns of each row.
fn pairs(csv: &str) -> Vec<String> {
    csv.lines().skip(1).map(|line| Vec::from_iter(line.split(',').take(2)).join(",")).collect()
}

/// Waits until every running holder has all private values, and compares them.
pub(in crate::operate::month) fn check_deals(player: &Player, token: &str) {
    let booked = Vec::from_iter(player.model.deals.iter().map(|(id, cents)| format!("{id},{cents}")));
    for holder in HOLDERS.into_iter().filter(|holder| player.site.nodes.contains_key(holder)) {
        let what = format!("the deals at {}", holder.node());
        let read =
            || reader(player, holder, token).run("dgt container rows deals --private --complete -F csv");
        assert_same_lines(&what, &pairs(&until(&what, read, |ran| ran.code == Some(0)).stdout), &booked);
    }
}

/// The auditor reads only `deals`, and only until the token expires. The viewer reads only `prices`.
pub(super) fn check_limited_tokens(player: &mut Player) {
    let is_auditing = player.model.today() < END_OF_AUDIT.parse::<Date>().unwrap();
    check_deals(player, if is_auditing { "auditor" } else { "staff" });
    let prices = Vec::from_iter(player.model.prices.iter().map(|(item, cents)| format!("{item},{cents}")));
    let statement = format!("dgt dec statement {}", player.clients.names[&Account::Treasury(Company::Alpha)]);
    for node in player.site.running() {
        let (auditor, viewer) = (reader(player, node, "auditor"), reader(player, node, "viewer"));
        let what = format!("the prices at {}", node.node());
        assert_same_lines(&what, &pairs(&viewer.ok("dgt container rows prices -F csv")), &prices);
        viewer.refused("dgt container rows deals", "the token is limited");
        if is_auditing {
            auditor.refused(&statement, "the token is limited");
        } else {
            auditor.refused("dgt container rows deals", "expired");
            player.coverage.note("the auditor's token expires");
        }
    }
}
