//! A closed network stays closed, unless its members mean to open it.

use tests::page::Page;
use tests::user::assert_says_all;

use super::common::{ALPHA, accept, closed};

#[test]
#[ignore = "slow"]
fn opening_a_closed_network_needs_a_flag_and_the_recipe_for_a_flood_keeps_it_closed() {
    let (_network, user) = closed(1);
    user.ok(&format!(
        "for name in job clerk stranger; do dgt keygen $name --key-dir .; done
        dgt member enrol job.priv clerk.priv {ALPHA}
        dgt proposal create sawtooth.identity.allowed_keys=$(cat alpha/admin.pub) {ALPHA}"
    ));
    accept(&user, "allowed_keys");
    let identity = |words: &str| format!("dgt identity {words} {ALPHA}");
    user.ok(&identity("policy create all \"DENY_KEY $(cat job.pub)\" 'PERMIT_KEY *'"));
    for opening in [
        "role create transactor all",
        "role create transactor.batch_signer all",
        "role create transactor.transaction_signer.bgt all",
        "policy create members 'PERMIT_KEY member:*' 'PERMIT_KEY *'",
    ] {
        let refusal = user.run(&identity(opening)).failed(2);
        assert_says_all(&refusal, &["this opens the network to strangers", "add --open"]);
    }
    // The role transactor comes before this policy.
    user.ok(&identity("policy create default 'PERMIT_KEY *'"));

    let recipe = Page::read("docs/build/permissions.md").block("deny-in-closed");
    user.ok(&format!("cd alpha\n{}", recipe.replace("DENY_KEY KEY", "DENY_KEY $(cat ../job.pub)")));
    user.ok("dgt bgt set a 1 --key clerk.priv");
    for name in ["job", "stranger"] {
        user.refused(&format!("dgt bgt set b 1 --key {name}.priv"), "not permitted");
    }

    user.ok(&identity("role create transactor all --open"));
    user.ok("dgt bgt set b 1 --key stranger.priv");
}
