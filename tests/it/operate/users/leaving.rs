//! Follows "Leaving" in docs/operate/runbook.md.

use tests::page::Page;
use tests::user::{User, assert_says, assert_says_all};

use super::common::{ALPHA, accept, closed, closed_with_holders, issue_coin};

const BETA: &str = "--key beta/admin.priv";
const DEALS: &str = "'id STRING PRIMARY KEY, price LONG PRIVATE'";

/// Runs a transcript of the page in the folder `site`.
fn follow(user: &User, name: &str) {
    let keys = ["beta", "gamma", "delta"].map(|it| user.read(&format!("{it}/admin.pub"))).join(",");
    let block = Page::read("docs/operate/runbook.md").block(name).replace("KEYS", &keys);
    user.follow(&format!("$ mkdir -p site && cd site\n{block}"));
}

#[test]
#[ignore = "slow"]
fn the_others_take_over_from_a_company_that_is_gone() {
    let (network, user) = closed_with_holders(1, &["beta"]);
    let user = user.with("DGT_HOME", network.home(0).path());
    let printed = user.ok(&format!(
        "dgt member set beta --node a1 --force {BETA}
         dgt container create deals {DEALS} --holder beta --key delta/admin.priv
         eval \"$(dgt member replace-key heir.priv --lost delta) {ALPHA}\""
    ));
    assert_says(&printed, "dgt proposal vote");
    accept(&user, "admin_keys");
    user.ok(&format!(
        "dgt container alter deals --owner beta --key heir.priv; dgt container put deals id=D-1 price=5 {BETA}"
    ));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_company_hands_everything_over_and_leaves() {
        let (mut network, _) = closed_with_holders(4, &["alpha", "beta"]);
        let [alpha, beta] =
            [0, 1].map(|node| network.user_of(node).with("DGT_HOME", network.home(node).path()));
        issue_coin(&alpha);
        alpha.ok(&format!(
            "dgt member set beta --node c1-2 {BETA}
         dgt member request alpha ann | dgt member enrol - --role treasurer {ALPHA}
         dgt keygen bob --key-dir .; dgt member enrol bob.priv --role treasurer {BETA}
         dgt dec payout sale 40 --to member:alpha --tid member --key gamma/admin.priv
         dgt dec payout sale 250000 --to member:alpha:treasurer --tid role --key gamma/admin.priv
         dgt container create payments {DEALS} --insert-only --holder alpha --holder beta --as treasurer
         dgt container create deals {DEALS} --holder beta {ALPHA}
         dgt container put deals id=D-1 price=950 --copies 2 {ALPHA}"
        ));
        follow(&alpha, "leave");
        follow(&alpha, "hand-over");
        let id = alpha.json("dgt proposal list")[0]["proposal_id"].take();
        let shown = alpha.run(&format!("dgt proposal show {id}")).stderr;
        assert_says(&shown, "note: alpha still holds the private values of payments\n");
        assert_eq!(
            shown.matches("note: alpha still").count() + shown.matches("owns the").count(),
            1,
            "{shown}"
        );

        follow(&alpha, "remove-node");
        accept(&alpha, "dgt.topology");
        alpha.wait_for("dgt status", "leaving    done");
        network.stop(0);
        network.wait_votes_in(1);
        accept(&beta, "authorized_keys");
        beta.refused("dgt bgt set a 1", "no longer a member");
        beta.refused(&format!("dgt proposal create a.b=c {ALPHA}"), "not authorized");

        assert_eq!(beta.ok("dgt container export deals --private"), "id,price\nD-1,950\n");
        beta.ok(&format!(
            "dgt container put deals id=D-2 price=7 {BETA}; dgt container delete deals D-1 --force {BETA}
         dgt container put payments id=P-1 price=3 --copies 1 --as treasurer --key bob.priv
         dgt dec send member:beta 250000 --tid estate --as treasurer --key bob.priv"
        ));
        assert_eq!(beta.ok("dgt container export deals --private"), "id,price\nD-2,7\n");
        assert_eq!(beta.ok("dgt dec balance member:beta"), "250040\n");
    }

    #[test]
    #[ignore = "slow"]
    fn a_former_member_acts_for_its_roles_once_the_policy_permits_it() {
        let (_network, user) = closed(1);
        issue_coin(&user);
        user.ok(&format!(
            "dgt member request alpha ann | dgt member enrol - --role treasurer {ALPHA}
         dgt dec payout sale 9 --to member:alpha:treasurer --tid role --key gamma/admin.priv
         dgt proposal create sawtooth.identity.allowed_keys=$(cat beta/admin.pub) {ALPHA}"
        ));
        accept(&user, "allowed_keys");
        let warned = user.ok(&format!(
            "dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat {{beta,gamma,delta}}/admin.pub | paste -sd,) {ALPHA} 2>&1"
        ));
        assert_says_all(&warned, &["member:alpha:treasurer still has 9 coins", "runbook.md#leaving"]);
        accept(&user, "authorized_keys");
        let pay = format!("dgt dec send member:beta 9 --tid estate --as treasurer {ALPHA}");
        user.refused(&pay, "is not permitted");
        user.ok(&format!(
            "dgt identity policy create members 'PERMIT_KEY member:*' \"PERMIT_KEY $(cat alpha/admin.pub)\" {BETA}; {pay}"
        ));
        assert_eq!(user.ok("dgt dec balance member:beta"), "9\n");
    }
}
