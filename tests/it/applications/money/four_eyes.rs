//! O4: an auditor can check that the approvals of an order came from different people.

use serde_json::{Value, json};
use tests::page::Page;
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};

const ADMIN: &str = "--key net/keys/admin.priv";
const TREASURY: &str = "--by member:alpha:treasury";

const FUNDS: &str = r#"$ for name in alice spare; do dgt keygen $name --key-dir .; done
$ dgt member enrol alice.priv --key net/keys/admin.priv
$ dgt dec emission --name Coin --total 1000 --key net/keys/admin.priv
$ dgt dec send alice.pub 100 --tid funds --key net/keys/admin.priv
"#;

/// The manual's treasury, which a maker and a checker own.
fn company() -> (Testnet, User) {
    let network = Testnet::start_closed();
    let (user, page) = (network.user(), Page::read("docs/build/money.md"));
    user.follow(&[&page.block("users"), FUNDS, &page.block("company")].concat());
    (network, user)
}

fn transfer(network: &Testnet, user: &User, account: &str, id: &str) -> Value {
    let account = user.ok(&format!("dgt dec account id {account}"));
    network.client(0).get(&format!("/dec/accounts/{}/transfer?id={id}", account.trim()))["data"].take()
}

/// The names of the users who signed, sorted.
fn signers(order: &Value) -> Vec<&str> {
    let signers = order["signers"].as_array().expect("the field signers");
    let mut users = Vec::from_iter(signers.iter().map(|signer| signer["user"].as_str().unwrap()));
    users.sort_unstable();
    users
}

#[test]
#[ignore = "slow"]
fn o4_a_key_that_is_maker_and_checker_is_refused_listed_and_named() {
    let (network, user) = company();
    let enrol = format!("dgt member enrol spare.priv --role maker,checker {ADMIN}");
    let refusal = user.run(&enrol).failed(2);
    assert_says_all(
        &refusal,
        &["alpha/spare can give all the approvals", "member:alpha:treasury", "add --allow-sole-approval"],
    );
    let change = user.run(&format!("dgt member change maker-1 --role maker,checker {ADMIN}"));
    assert_says(&change.failed(2), "alpha/maker-1 can give all");
    user.ok(&format!("dgt member change maker-1 --role maker,treasury {ADMIN} --strict"));
    assert_eq!(user.run("dgt member users alpha --strict").stderr, "");

    // A key that already has the roles can still be limited.
    user.ok(&format!("{enrol} --allow-sole-approval"));
    user.ok(&format!("dgt member change spare --expires 1d {ADMIN} --strict"));
    let review = user.run("dgt member users alpha --strict -F csv");
    assert!(review.stdout.starts_with("NAME,STATUS,ROLES,EXPIRES,KEY\n"), "{}", review.stdout);
    assert_eq!(review.stderr.lines().count(), 1, "{}", review.stderr);
    assert_says(&review.stderr, "alpha/spare can give all the approvals");
    let (users, treasury) =
        (user.json("dgt member users alpha"), user.ok("dgt dec account id member:alpha:treasury"));
    for listed in users.as_array().unwrap() {
        let expected = if listed["name"] == "alpha/spare" { json!([treasury.trim()]) } else { json!([]) };
        assert_eq!(listed["approves_alone"], expected, "{listed}");
    }

    for role in ["maker", "checker"] {
        user.ok(&format!(
            "dgt dec send alice.pub 1 --tid T1 --for-approval {TREASURY} --as {role} --key spare.priv"
        ));
    }
    assert_eq!(signers(&transfer(&network, &user, "member:alpha:treasury", "T1")), ["alpha/spare"; 2]);
    assert_says(&user.ok(&format!("dgt dec transfer T1 {TREASURY}")), "alpha/spare");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn o4_new_signers_that_one_key_controls_are_refused() {
        let network = Testnet::start_closed();
        let user = network.user();
        user.follow(&Page::read("docs/build/money.md").block("users"));
        user.ok(&format!(
            "dgt keygen spare --key-dir . && dgt member enrol spare.priv --role maker,checker {ADMIN}"
        ));
        let warning = |noun: &str| format!("one key can give all the approvals of these {noun}");
        let refused = |command: &str, noun: &str| {
            assert_says_all(&user.run(command).failed(2), &[&warning(noun), "(alpha/spare)"]);
        };
        let roles = r#"{ needed = 2, members = ["member:alpha:maker", "member:alpha:checker"] }"#;
        let terms = format!(
            "name = \"Coin\"\ntotal = 1000\ndecimals = 2\nfoundation_share = 20\nminting_share = 70\nburns = 0\nlimit = 0\n\
         spend_period = 0\nadmin = \"maker-1.pub\"\nconsortium = \"checker-1.pub\"\nissuers = {roles}\nsigners = {roles}\n"
        );
        user.save("coin.toml", terms);
        for noun in ["issuers", "signers"] {
            refused(&format!("dgt dec emission coin.toml {ADMIN}"), noun);
        }
        user.ok(&format!("dgt dec emission --name Coin --total 1000 {ADMIN}"));

        let both = "member:alpha:maker member:alpha:checker";
        for noun in ["issuers", "signers"] {
            refused(&format!("dgt dec appoint --{noun} 2 {both} {ADMIN}"), noun);
        }
        user.ok(&format!("dgt dec appoint --issuers 3 {both} member:alpha {ADMIN} --strict"));

        let open = format!("dgt dec account open --owners 2 {both} --as treasury --key treasury-1.priv");
        refused(&open, "owners");
        user.ok(&format!("{open} --allow-sole-approval"));
        refused(
            &format!(
                "dgt dec account claim member:alpha:treasury --owners 2 spare.pub member:alpha:maker {ADMIN}"
            ),
            "owners",
        );

        user.ok(&format!("dgt member remove spare {ADMIN}"));
        user.ok(&format!("dgt dec appoint --signers 2 {both} {ADMIN} --strict"));
    }

    #[test]
    #[ignore = "slow"]
    fn o4_the_signers_are_those_of_the_approvals_that_count() {
        let (network, user) = company();
        user.ok(&format!(
            "dgt member enrol spare.priv --role maker {ADMIN} && dgt keygen fund --key-dir . && \
         dgt member enrol fund.priv {ADMIN} && \
         dgt dec account open --owners 3 member:alpha:maker member:alpha:checker member:alpha --key fund.priv && \
         dgt dec send fund.pub 5 --tid fund --key alice.priv"
        ));
        let send = |signer: &str| {
            user.ok(&format!("dgt dec send alice.pub 1 --tid T2 --by fund.pub --for-approval {signer}"))
        };
        let status = || transfer(&network, &user, "fund.pub", "T2");
        send("--as maker --key maker-1.priv");
        assert_eq!(signers(&status()["pending"]), ["alpha/maker-1"]);
        send("--as checker --key checker-1.priv");
        user.ok("dgt dec cancel T2 --withdraw --by fund.pub --as maker --key maker-1.priv");
        assert_eq!(signers(&status()), ["alpha/checker-1"]);
        send("--as maker --key spare.priv");
        assert_eq!(signers(&status()), ["alpha/checker-1", "alpha/spare"]);
        send(ADMIN);

        // Later writes to the id's record and a removal do not change who signed.
        let late = user.run("dgt dec reject T2 --by fund.pub --as maker --key maker-1.priv");
        assert_says(&late.failed(5), "too late");
        user.ok(&format!("dgt member remove spare {ADMIN}"));
        assert_eq!(status()["status"], "done");
        assert_eq!(signers(&status()), ["alpha", "alpha/checker-1", "alpha/spare"]);
        assert_eq!(signers(&transfer(&network, &user, "alice.pub", "alpha-funding")), ["alpha/alice"]);

        // The key of a user counts beside its roles.
        user.ok(
            "dgt dec account open --owners 2 alice.pub member:alpha:checker --as checker --key checker-1.priv",
        );
        let change = user.run(&format!("dgt member change alice --role checker {ADMIN}"));
        assert_says(&change.failed(2), "alpha/alice can give all");
    }
}
