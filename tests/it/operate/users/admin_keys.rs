//! A member of the full site outlives three admin keys, while its users write.

use std::sync::atomic::{AtomicBool, Ordering};

use tests::full_site::{Company, DEALS, Form, FullSite};
use tests::node::{Home, Start};
use tests::user::{assert_says, assert_says_all};

const COIN: &str = r#"name = "DEC"
total = 1000
decimals = 2
foundation_share = 0
minting_share = 0
burns = 0
limit = 0
spend_period = 0
admin = "id.pub"
consortium = "consortium.pub"
issuers = { needed = 1, members = ["id.pub"] }
signers = { needed = 1, members = ["id.pub"] }
"#;
const PROPOSAL: &str = "$(dgt proposal list --filter dgt.admin_keys -F csv | tail -n 1 | cut -d, -f1)";

#[test]
fn block_0_does_not_let_two_replace_a_key_where_all_three_must_agree() {
    for (threshold, is_open) in [(2, true), (3, false)] {
        let home = Home::new();
        home.user().with("DGT_HOME", home.path()).ok(&format!(
            "for name in a b c; do dgt keygen $name --key-dir .; done
             dgt genesis new --approval-threshold {threshold} $(sed 's/^/--authorized-key /' a.pub b.pub c.pub)"
        ));
        let node = Start::new(&home).arg("--network").arg("network.toml").serve();
        let settings = node.user().ok("dgt settings list");
        assert_eq!(settings.contains("dgt.admin_keys"), is_open, "{settings}");
    }
}

#[test]
fn one_of_two_members_who_decide_together_needs_the_others_vote() {
    let home = Home::new();
    home.user().with("DGT_HOME", home.path()).ok("for name in a b; do dgt keygen $name --key-dir .; done
         dgt genesis new --approval-threshold 2 $(sed 's/^/--authorized-key /' a.pub b.pub)");
    let node = Start::new(&home).arg("--network").arg("network.toml").serve();
    let (user, replace) = (node.user(), "dgt member replace-key new.priv --key a.priv");
    assert_says_all(
        &user.ok(&format!("{replace} --for-approval 2>&1")),
        &["1 of 2", "The old key signs until"],
    );
    let repeated = user.run(replace);
    assert_says(&repeated.stdout, "already accepted");
    repeated.failed(4);
    assert_says(
        &user.ok(&format!("dgt proposal vote {PROPOSAL} accept --key b.priv")),
        "applied the admin key",
    );
    assert_says(&user.ok(replace), "unchanged");
    user.refused("dgt member replace-key heir.priv --lost a.pub", "needs two other members");
}

#[test]
fn a_later_admin_key_is_listed_in_allowed_keys_only_with_force() {
    let node = Home::new().start();
    let user = node.operator();
    user.ok("dgt member replace-key new.priv --key $DGT_HOME/keys/admin.priv");
    let propose =
        "dgt proposal create sawtooth.identity.allowed_keys=$(sed 's/.*://' new.pub) --key new.priv";
    assert_says_all(&user.run(propose).failed(2), &["has no effect here", "add --force"]);
    assert_says(&user.ok(&format!("{propose} --force")), "applied");
}

fn as_admin(company: &Company, command: &str) -> String {
    company.user().ok(&format!("{command} --key {}/admin.priv", company.name()))
}

/// Gives alpha coins, a user, a role's container, a contract's row and an open proposal.
fn endow(site: &FullSite) {
    let alpha = site.alpha.user();
    // This board has an address for each signer.
    let by_signer = "(local $length i32) (drop (call $input (i32.const 1))) (call $take (i32.const 3))";
    let board = include_str!("../../../src/full_site/board.wat").replace("(local $length i32)", by_signer);
    alpha.ok("dgt keygen consortium --key-dir .");
    for company in site.companies() {
        company.user().save("board.wasm", tests::notes::module(&board));
        company.user().save("coin.toml", COIN);
        company.user().save("id.pub", alpha.read("alpha/admin.pub"));
        company.user().save("consortium.pub", alpha.read("consortium.pub"));
    }
    for company in &site.companies()[..3] {
        as_admin(company, "dgt contract deploy board.wasm --name board --for-approval");
        as_admin(company, "dgt dec emission coin.toml");
    }
    for command in [
        "dgt dec payout sale 100 --to id.pub --tid first",
        "dgt contract call board '\"of-alpha\"' --no-key",
        "dgt member request alpha teller-7 > request; dgt member enrol request --role teller",
        "dgt proposal create colour=red",
    ] {
        as_admin(&site.alpha, command);
    }
    alpha.ok("dgt container create tills 'id LONG PRIMARY KEY' --as teller");
    alpha.refused("dgt container alter tills --owner member:alpha:teler --as teller", "has no user");
    as_admin(&site.alpha, "dgt container create own 'id LONG PRIMARY KEY'");
}

/// At this company's node, each command fails with alpha's `old` key, and works with its `new` one.
fn owns_everything(at: &Company, old: &str, new: &str) {
    let payment = format!("dgt dec send consortium.pub 1 --tid {old}-{new}-{}", at.name());
    for (command, words) in [
        (payment.as_str(), "paid 1 "),
        ("dgt container put own id=1", "wrote 1 row to own"),
        ("dgt contract call board '\"of-alpha\"' --no-key", "of-alpha"),
        (&format!("dgt member change teller-7 --role teller,{old}-{new}-{}", at.name()), "teller-7"),
        ("dgt proposal create size=1", "1 of 3"),
    ] {
        at.user().refused(&format!("{command} --key alpha/{old}.priv"), "was replaced");
        assert_says(&at.user().ok(&format!("{command} --key alpha/{new}.priv")), words);
    }
}

/// Returns all that the command prints, also if it gets too few copies.
fn put_deal(alpha: &Company, key: &str, wait: u32) -> String {
    let put = format!("dgt container put deals id={key} terms=of-{key} --copies 3 --wait {wait}");
    alpha.user().run(&format!("{put} --key alpha/{key}.priv 2>&1")).stdout
}

fn a6_values_wait_for_the_operators(site: &FullSite) {
    let FullSite { alpha, beta, gamma, .. } = site;
    let read = "dgt container rows deals --private --strict=false";
    put_deal(alpha, "voted", 3);
    assert_says_all(&alpha.user().wait_for(read, "of-voted"), &[DEALS[0].1, "of-third"]);
    assert!(!beta.user().wait_for(read, "missing").contains("of-voted"));
    assert_says(&alpha.user().run("dgt status").stdout, "dgt private accept");
    alpha.user().wait_for("dgt private status deals 2>&1", "dgt private accept");

    let key = alpha.user().read("alpha/voted.pub");
    for holder in [alpha, beta, gamma] {
        let accept =
            |key: &str| holder.on_node(&format!("private accept {key} --url {}", holder.admin_url()));
        assert_says(
            &accept(&alpha.user().read("consortium.pub")).failed(1),
            "no record of that key replacing",
        );
        assert_says(&accept(&alpha.user().read("alpha/third.pub")).failed(1), "that key was replaced");
        accept(&key).ok();
    }
    beta.user().wait_for(read, "of-voted");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs OpenSSL and ssh-agent"]
    fn a_member_keeps_everything_through_two_replacements_and_a_vote() {
        let site = FullSite::start(Form::Folders);
        let FullSite { alpha, beta, gamma, delta, .. } = &site;
        endow(&site);
        let is_done = AtomicBool::new(false);
        std::thread::scope(|scope| {
            let writer = scope.spawn(|| {
                let rounds = (0..).take_while(|_| !is_done.load(Ordering::Relaxed));
                rounds
                    .map(|id| alpha.user().ok(&format!("dgt container put tills id={id} --as teller")))
                    .count()
            });
            let replacing = scope.spawn(|| {
                for (old, new) in [("admin", "second"), ("second", "third")] {
                    let replace = format!("dgt member replace-key alpha/{new}.priv --key alpha/{old}.priv");
                    assert_says(&alpha.user().ok(&replace), "applied the admin key");
                    assert_says(&alpha.user().ok(&replace), "unchanged");
                    owns_everything(alpha, old, new);
                }
                assert_says(&put_deal(alpha, "third", 120), "wrote 1 row to deals");

                let proposal = alpha.user().ok("dgt member replace-key alpha/voted.priv --lost alpha");
                as_admin(beta, proposal.trim());
                as_admin(gamma, &format!("dgt proposal vote {PROPOSAL} accept"));
                let last = as_admin(delta, &format!("dgt proposal vote {PROPOSAL} accept 2>&1"));
                assert_says_all(
                    &last,
                    &["applied", "dgt member users alpha", "dgt member list", "dgt private accept"],
                );
                owns_everything(alpha, "third", "voted");
                a6_values_wait_for_the_operators(&site);
            });
            let replaced = replacing.join();
            is_done.store(true, Ordering::Relaxed);
            assert!(writer.join().unwrap() > 0 && replaced.is_ok());
        });

        site.wait_same_head();
        let head = alpha.client().head().unwrap().id;
        delta.stop();
        delta.user().ok(&format!("dgt snapshot install {} --block {head} --replace", alpha.url()));
        site.start_all();
        delta.user().copy(alpha.user().file("alpha"), "alpha");
        for old in ["admin", "second", "third"] {
            owns_everything(delta, old, "voted");
        }
        // The first key has cast one of the three votes.
        as_admin(
            beta,
            "dgt proposal vote $(dgt proposal list --filter colour -F csv | tail -n 1 | cut -d, -f1) accept",
        );
        assert_says(
            &as_admin(
                gamma,
                "dgt proposal vote $(dgt proposal list --filter colour -F csv | tail -n 1 | cut -d, -f1) accept",
            ),
            "applied colour",
        );
    }
}
