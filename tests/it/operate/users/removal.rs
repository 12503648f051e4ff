//! Nothing blocks `dgt member remove`, and it names what the key keeps.

use ledger_types::Rule;
use tests::load;
use tests::user::{User, assert_says, assert_says_all};
use tests::users::{enrolment, terms};

use super::common::{ALPHA, accept, closed, closed_under, issue_coin, key_of};

fn enrol(user: &User, names: &str) {
    user.ok(&format!(
        "for it in {names}; do dgt keygen $it --key-dir .; done; dgt member enrol *.priv {ALPHA}"
    ));
}

#[test]
#[ignore = "slow"]
fn a_removal_names_what_the_key_still_has() {
    let (_network, user) = closed(1);
    enrol(&user, "ann bob joint idle");
    issue_coin(&user);
    user.ok(&format!(
        "dgt dec payout sale 250007 --to ann.pub --tid funding --key gamma/admin.priv
         dgt dec hold credit-1 bob.pub 250000 --until 1h --tid credit --key ann.priv
         dgt dec account open --owners 1 ann.pub bob.pub --key joint.priv
         dgt container create own 'k LONG PRIMARY KEY' --key ann.priv
         dgt container create other 'k LONG PRIMARY KEY' --writer alpha/ann {ALPHA}"
    ));
    let joint = user.ok("dgt dec account id joint.pub");
    let removed = user.run(&format!("dgt member remove ann idle {ALPHA}"));
    let expected = format!(
        "note: the key of alpha/ann still gets the coins of the hold credit-1 back if the hold is refunded; has \
         7 coins; is an owner \
         of the account {}; owns the container own; writes the container other\n",
        joint.trim()
    );
    assert_says_all(&removed.stderr, &[&expected, "users.md#what-a-role-owns"]);
    assert_eq!(removed.stderr.matches("note: the key of").count(), 1, "{removed:?}");
    assert_eq!((removed.code, removed.stdout.lines().count()), (Some(5), 2));
}

#[test]
fn a_gateway_as_the_only_batch_signer_blocks_no_removal() {
    let (_network, user) = closed(1);
    enrol(&user, "ann gateway");
    user.ok(&format!("dgt proposal create sawtooth.identity.allowed_keys=$(cat alpha/admin.pub) {ALPHA}"));
    accept(&user, "allowed_keys");
    user.ok(&format!(
        "dgt identity policy create gate \"PERMIT_KEY $(cat gateway.pub)\" {ALPHA}
         dgt identity role create transactor.batch_signer gate {ALPHA}
         dgt member remove ann {ALPHA}"
    ));
    assert_says(
        &user.ok("dgt status"),
        "closed     only the keys that the policy \"gate\" permits may write\n",
    );
    user.ok(&format!("dgt identity role create transactor.batch_signer members {ALPHA}"));
    user.refused("dgt bgt set a 1 --key ann.priv", "its member has removed it");
}

#[test]
fn a_list_of_families_blocks_no_removal() {
    let (_network, user) = closed(1);
    enrol(&user, "ann");
    user.ok(&format!(
        r#"dgt proposal create 'sawtooth.validator.transaction_families=[{{"family":"bgt","version":"1.0"}}]' {ALPHA}"#
    ));
    accept(&user, "transaction_families");
    user.ok(&format!("dgt bgt set a 1 --key ann.priv; dgt member remove ann {ALPHA}"));
    user.refused("dgt bgt set b 1 --key ann.priv", "its member has removed it");
}

#[test]
fn under_an_old_protocol_a_user_can_be_removed_but_not_enrolled_or_changed() {
    for protocol in [Rule::Users.since(), Rule::UnblockedRemovals.since()] {
        let (network, user) = closed_under(protocol, 1);
        user.ok("dgt keygen ann --key-dir .; dgt keygen bob --key-dir .");
        let (alpha, ann) = (key_of(&user, "alpha/admin"), key_of(&user, "ann"));
        let network_id = network.status(0)["network_id"].as_str().unwrap().parse().unwrap();
        let payload = enrolment((network_id, alpha.public_key()), &ann, 1, terms("ann", &[], None));
        network.commit(0, &load::fresh(&alpha, [payload.transaction()]));

        let next_vote = format!("dgt proposal create dgt.protocol={}", protocol.number() + 1);
        for write in ["enrol bob.priv", "change ann --role teller"] {
            let refusal = user.fails(&format!("dgt member {write} {ALPHA}"));
            assert_says_all(&refusal, &["nothing was sent", &next_vote]);
        }
        assert_says(&user.ok(&format!("dgt member remove ann {ALPHA}")), "removed alpha/ann");
        let refusal = network.client(0).try_submit(&[load::fresh(&ann, [load::set("a", 1)])]).unwrap().json();
        assert_says(refusal["error"]["message"].as_str().unwrap(), "removed it");
    }
}
