//! A company regains an account whose owners have left, and is warned before it comes to that.

use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all, suggested};

use crate::applications::money::network::COIN;

const ALPHA: &str = "--key net/keys/admin.priv";
const CLAIM: &str = "dgt dec account claim member:alpha:treasurer";
/// Needs two of its owners, which are plain keys.
const OPEN: &str = "dgt dec account open --owners 2 first.pub second.pub --as treasurer --key first.priv";

/// Alpha has the treasurers `first` and `second`, a `maker` and a `checker`, and its treasury has 250 coins. Beta and
/// gamma are members too, and one vote changes a setting.
fn company() -> (Testnet, User) {
    let network = Testnet::start(1, 1);
    let user = network.user();
    user.save("coin.toml", COIN);
    user.ok(&format!(
        "for it in bank1 bank2 bank3 admin consortium beta gamma first second maker checker; do
            dgt keygen $it --key-dir .
        done
        dgt dec emission coin.toml {ALPHA}; dgt member set alpha --no-nodes {ALPHA}
        dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat net/keys/admin.pub beta.pub gamma.pub | paste -sd,) {ALPHA}
        dgt member enrol first.priv second.priv --role treasurer {ALPHA}
        for it in maker checker; do dgt member enrol $it.priv --role $it {ALPHA}; done
        for it in bank1 bank2; do
            dgt dec payout sale 250 --to member:alpha:treasurer --tid P --for-approval --key $it.priv
        done"
    ));
    (network, user)
}

fn said(user: &User, script: &str) -> String {
    user.ok(&format!("exec 2>&1; {script}"))
}

#[test]
#[ignore = "needs script"]
fn a_company_regains_the_account_that_left_with_an_employee() {
    let (_network, user) = company();
    let account = user.ok("dgt dec account id member:alpha:treasurer").trim().to_owned();
    assert!(!said(&user, OPEN).contains("warning"));
    let removal = said(&user, &format!("dgt member remove first {ALPHA}"));
    assert_says(&removal, &format!("{account} is the account of member:alpha:treasurer"));
    assert_says(&removal, &format!("dgt dec account claim {account} --owners"));

    let owners = "--owners 2 member:alpha:maker member:alpha:checker";
    user.refused(&format!("{CLAIM} {owners} --key second.priv"), "only a member's admin key");
    user.refused(&format!("{CLAIM} {owners} --key beta.priv"), "only the account's own member can make one");
    user.refused(&format!("dgt dec account claim bank1.pub {ALPHA}"), "only such accounts can be claimed");
    let claimed = said(&user, &format!("dgt dec account claim {account} {owners} --for-approval {ALPHA}"));
    assert_says_all(&claimed, &["1 of 2 have voted", "belongs to can complete the claim alone"]);
    assert!(!claimed.contains("warning"), "{claimed}");
    for command in [
        "account show member:alpha:treasurer",
        "approvals",
        "approvals --key second.priv",
        "send second.pub 1 --by member:alpha:treasurer --tid S --for-approval --key second.priv",
    ] {
        let warned = said(&user, &format!("dgt dec {command}"));
        assert_says_all(
            &warned,
            &["(member:alpha:treasurer) is claimed by its member", "(member:alpha:maker)"],
        );
    }
    assert_eq!(said(&user, "dgt dec approvals --key bank1.priv"), "[]\n");
    assert_eq!(user.json("dgt dec approvals").as_array().unwrap().len(), 1);

    let vote = format!("{} --key beta.priv", suggested(&claimed, "dgt dec account claim"));
    user.refused(&format!("{CLAIM} --key beta.priv"), "the pending claim is for other owners");
    let declined = user.at_terminal(&vote, "n\n");
    assert_says_all(
        &declined.stdout,
        &["has 250 coins", "(alpha/second)", "(member:alpha:checker)", "Vote for"],
    );
    assert_eq!(declined.code, Some(1));
    assert_says(
        &said(&user, &format!("{CLAIM} --withdraw {ALPHA}")),
        "no claim is pending, and the owners are",
    );
    user.refused(&vote, "no claim to this account is pending");

    // The voter may name the owners in another order.
    user.run(&format!("{CLAIM} --owners 2 member:alpha:checker member:alpha:maker {ALPHA}")).failed(4);
    assert_says(&said(&user, &format!("{vote} --strict")), "the claim has taken effect");
    assert_says(&user.ok(&vote), "already has these owners");
    let order = "dgt dec send member:alpha 250 --by member:alpha:treasurer --tid out";
    user.ok(&format!("{order} --for-approval --as maker --key maker.priv"));
    let transaction = user.json("dgt dec approvals out")[0]["transaction"].take();
    user.ok(&format!("dgt dec approve out --transaction {transaction} --as checker --key checker.priv"));
    assert_eq!(user.ok("dgt dec balance member:alpha"), "250\n");
}

#[test]
#[ignore = "slow"]
fn a_role_for_trades_or_claims_is_said_to_have_no_effect() {
    let network = Testnet::start(1, 1);
    let user = network.user();
    user.ok(&format!(
        "dgt proposal create sawtooth.identity.allowed_keys=$(cat net/keys/admin.pub) {ALPHA}
        dgt identity policy create all 'PERMIT_KEY *' {ALPHA}"
    ));
    for family in ["dgt_trade", "dgt_claim"] {
        let create = format!("dgt identity role create transactor.transaction_signer.{family} all {ALPHA}");
        assert_says(
            &user.run(&create).failed(2),
            "are checked against the role transactor.transaction_signer.dec instead",
        );
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_reviews_name_accounts_and_roles_without_users() {
        let (_network, user) = company();
        let opened = said(
            &user,
            "dgt dec account open --owners 2 member:alpha:maker member:alpha:checker --as treasurer --key first.priv",
        );
        assert!(!opened.contains("warning"), "{opened}");
        let account = user.ok("dgt dec account id member:alpha:treasurer").trim().to_owned();
        let removal = said(&user, &format!("dgt member remove checker first {ALPHA}"));
        assert_says(
            &removal,
            &format!("checker, which has no user left, still is an owner of the account {account}"),
        );
        assert!(!removal.contains("250 coins"), "{removal}");
        let change = said(&user, &format!("dgt member change second --no-roles {ALPHA}"));
        assert_says(&change, "member:alpha:treasurer, which has no user left, still has 250 coins");

        // No record has this role any more.
        let leaving = said(
            &user,
            &format!(
                "dgt member change maker --no-roles {ALPHA} 2> /dev/null
            keys=sawtooth.settings.vote.authorized_keys
            dgt proposal create $keys=$(cat beta.pub),$(cat gamma.pub) --key beta.priv
            dgt proposal create $keys=$(cat net/keys/admin.pub beta.pub gamma.pub | paste -sd,) --key beta.priv 2> /dev/null"
            ),
        );
        assert_says(&leaving, &format!("member:alpha:maker still is an owner of the account {account}"));

        user.ok(&format!("dgt member replace-key --open {ALPHA}"));
        let replaced = said(
            &user,
            r#"eval "$(dgt member replace-key new.priv --lost alpha) --key beta.priv"
        dgt proposal vote $(dgt proposal list -F csv | tail -n 1 | cut -d, -f1) accept --key gamma.priv"#,
        );
        let history = format!("dgt dec history {account}");
        assert_says_all(
            &replaced,
            &["the account of member:alpha:treasurer, whose owners are 2 of", &history],
        );
    }

    #[test]
    #[ignore = "slow"]
    fn a_claim_warns_of_the_offers_that_the_earlier_owners_have_made() {
        let (_network, user) = company();
        user.ok("dgt dec token define BOND --key bank1.priv
        dgt dec trade offer BOND 9 --price 1 --to first.pub --until 300d --tid gift --as treasurer --key first.priv");
        let claim = format!("{CLAIM} --owners 2 member:alpha:maker member:alpha:checker");
        let done = said(&user, &format!("{claim} --for-approval {ALPHA}; {claim} --key beta.priv"));
        assert_says_all(
            &done,
            &["the claim has taken effect", "still offers 9 of BOND", "under the id gift"],
        );
    }
}
