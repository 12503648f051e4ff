//! The guards against slips see the whole ledger, or `--strict` refuses.

use tests::front::{response, serve};
use tests::money::{Payer, batches, commit_everywhere, payout};
use tests::notes::{self, NOTES};
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};
use txfamilies::dec::{AccountId, RecordName};

const ADMIN: &str = "--key net/keys/admin.priv";
const COIN: &str = r#"name = "DEC"
    total = 500_000
    decimals = 2
    foundation_share = 0
    minting_share = 0
    burns = 0
    limit = 0
    spend_period = 0
    admin = "net/keys/admin.pub"
    consortium = "consortium.pub"
    issuers = { needed = 1, members = ["net/keys/admin.pub"] }
    signers = { needed = 1, members = ["net/keys/admin.pub"] }"#;

fn with_keys(names: &str) -> (Testnet, User) {
    let network = Testnet::start(1, 1);
    let user = network.user();
    user.save("coin.toml", COIN);
    user.ok(&format!("for name in consortium {names}; do dgt keygen $name --key-dir .; done"));
    (network, user)
}

/// Issues the coin, and gives alice 1,000.
fn issue(user: &User) {
    user.ok(&format!("dgt dec emission coin.toml {ADMIN}; dgt dec payout sale 1000 --to alice.pub {ADMIN}"));
}

fn said(user: &User, script: &str) -> String {
    user.ok(&format!("exec 2>&1; {script}"))
}

/// A user behind a proxy that does not pass the route for an account's records.
fn without_records(network: &Testnet) -> User {
    let url = network.client(0).url().to_owned();
    let front = serve(move |request| {
        if request.target().contains("/records?") { response("404 Not Found") } else { request.pass_to(&url) }
    });
    network.user().with("DGT_API_URL", front)
}

#[test]
#[ignore = "slow"]
fn an_amount_whose_dot_may_separate_thousands_is_refused() {
    let (_network, user) = with_keys("alice bob");
    let refusal = "the amount 25.000 can be read in two ways; write 25 or 25000";
    for (term, typed) in [
        ("total = 500_000", "total = 25.000"),
        ("total = 500_000", "total = '25.000'"),
        ("limit = 0", "limit = 25.000"),
    ] {
        user.save("dotted.toml", COIN.replace(term, typed));
        user.refused(&format!("dgt dec emission dotted.toml {ADMIN}"), refusal);
    }
    issue(&user);
    let bob = user.ok("dgt dec account id bob.pub").trim().to_owned();
    user.ok(
        "dgt dec token define BOND --key alice.priv; dgt dec token define GOLD --decimals 3 --key alice.priv",
    );
    for command in [
        "send bob.pub 25.000",
        "hold H bob.pub 25.000 --until 1d",
        "faucet bob.pub 25.000",
        "payout sale 25.000 --to bob.pub",
        "burn 25.000 --tid T",
        "govern alice.pub --limit 25.000",
        "account set --limit 25.000",
        "account open --limit 25.000",
        "sell chair 25.000",
        "token define NEW --cap 25.000",
        "token mint BOND 25.000",
        "token transfer BOND 25.000 --to bob.pub",
        "token burn BOND 25.000",
        &format!("trade offer BOND 25 --price 25.000 --to {bob} --until 1d --tid T"),
        "exchange offer BOND 25 --price 25.000 --to bob.pub",
    ] {
        user.refused(&format!("dgt dec {command} --key alice.priv"), refusal);
    }
    for command in
        ["send bob.pub 25.00 --tid T", "send bob.pub 0.500 --tid U", "token mint GOLD 25.000 --tid V"]
    {
        user.ok(&format!("dgt dec {command} --key alice.priv"));
    }
    let with_comma = user.run("dgt dec send bob.pub 1,000 --tid T --key alice.priv");
    assert_says(&with_comma.failed(2), "write 1 or 1000");
    assert_eq!(user.ok("dgt dec balance bob.pub"), "25.5\n");
}

#[test]
#[ignore = "slow"]
fn tokens_and_payouts_for_a_contract_get_the_warning_of_coins() {
    let (network, user) = with_keys("alice");
    issue(&user);
    user.save("notes.wasm", notes::module(NOTES));
    user.ok(&format!(
        "dgt contract deploy notes.wasm --name notes --calls dec {ADMIN}
        dgt dec token define BOND {ADMIN}; dgt dec token mint BOND 100 {ADMIN}"
    ));
    for command in ["token transfer BOND 40", "token mint BOND 40", "payout sale 40"] {
        let line = format!("dgt dec {command} --to contract:notes {ADMIN}");
        user.refused(&format!("{line} --strict"), "pays the contract notes without a call");
        assert_says(&said(&user, &line), "pays the contract notes without a call");
    }

    // The guard cannot read the contracts.
    let url = network.client(0).url().to_owned();
    let front = serve(move |request| {
        if request.target().starts_with("/state?") {
            response("403 Forbidden")
        } else {
            request.pass_to(&url)
        }
    });
    let contract = user.ok("dgt dec account id contract:notes").trim().to_owned();
    let send = format!("dgt dec send {contract} 1 --key alice.priv --url {front}");
    user.refused(&format!("{send} --strict"), "cannot check whether");
    assert_says(&said(&user, &send), "cannot check whether");
}

#[test]
#[ignore = "slow"]
fn no_list_in_csv_has_a_formula_but_rows_keep_their_bytes() {
    let (_network, user) = with_keys("alice bob");
    issue(&user);
    user.ok("dgt dec send bob.pub 1 --tid 'x;=2+3;y' --key alice.priv
        dgt dec token define DEED --unique --key alice.priv
        dgt dec token mint DEED --item==1+1 --to bob.pub --key alice.priv
        dgt bgt set =1+1 5 --key alice.priv
        dgt container create notes 'text STRING PRIMARY KEY' --key alice.priv
        dgt container put notes 'text==1;=2' --key alice.priv");
    for list in [
        "dec token list DEED -F csv",
        "dec statement bob.pub -F csv",
        "dec history bob.pub --ids -F csv",
        "bgt list -F csv",
        "transaction list -F csv",
        "state list -F csv",
        "export transactions --format csv",
    ] {
        let csv = user.ok(&format!("dgt {list}"));
        let mut cells = csv.split([',', ';', '\n']).map(|cell| cell.trim_start_matches('"'));
        assert!(!cells.any(|cell| cell.starts_with('=')), "{list}: {csv}");
    }
    assert_says(&user.ok("dgt dec history alice.pub -F csv"), ",-1,999,");
    for rows in ["container export notes", "query -F csv 'SELECT text FROM notes'"] {
        assert_eq!(user.ok(&format!("dgt {rows}")), "text\n=1;=2\n");
    }
}

#[test]
fn an_error_names_its_cause_and_advises_only_what_works() {
    let (_network, user) = with_keys("");
    let locked = serve(|_| response("401 Unauthorized"));
    let error = user.fails(&format!("dgt dec emission coin.toml {ADMIN} --url {locked}"));
    assert!(error.contains("401") && !error.contains("coin.toml"), "{error}");

    let error = user.fails(&format!("dgt proposal create dgt.protocol=99 {ADMIN}"));
    assert!(error.contains("can only be raised to") && !error.contains("--force"), "{error}");

    user.save(
        "proof.json",
        r#"{"error": {"code": 72, "title": "Not Found", "message": "There is no such transaction"}}"#,
    );
    for command in ["verify-proof", "verify-certificate"] {
        let line = format!("dgt {command} proof.json --network net/network.toml");
        user.refused(&line, "proof.json contains the node's error 72: There is no such transaction");
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_forgotten_by_is_noticed_behind_5000_other_accounts() {
        let (network, user) = with_keys("alice bob carol dave a b c d");
        issue(&user);
        let address = |account| RecordName::Account(account).address();
        let address_of = |name: &str| address(AccountId::of_text(user.read(&format!("{name}.pub")).trim()));
        let firm = ["a", "b", "c", "d"].into_iter().max_by_key(|name| address_of(name)).unwrap();
        let (admin, last) = (Payer::voter_of(&network), address_of(firm));
        let others = (0..).map(|number| AccountId::of_text(&format!("customer {number}")));
        let earlier = others.filter(|account| address(*account) < last).take(5_000);
        commit_everywhere(&network, &batches(earlier.map(|account| admin.gives(payout(account, 1)))));
        user.ok(&format!(
        "dgt dec account open --owners 2 alice.pub carol.pub dave.pub --key {firm}.priv
        for name in {firm} carol; do dgt dec payout sale 100 --to $name.pub {ADMIN}; done
        for id in pending paid; do dgt dec send bob.pub 10 --by {firm}.pub --tid $id --once --key alice.priv; done
        dgt dec approve paid --by {firm}.pub --key dave.priv"
    ));
        let slip = |id: &str| format!("dgt dec send bob.pub 10 --tid {id} --once --key carol.priv");
        let strict = |id: &str| slip(id) + " --strict";
        user.refused(&strict("pending"), "this key is a signer of a pending command");
        user.refused(&strict("paid"), "The other account has already executed this order");

        without_records(&network).refused(&slip("paid"), "not found");
        assert_eq!(user.ok("dgt dec balance carol.pub"), "100\n");

        user.ok(&strict("own"));
        assert_eq!(user.ok("dgt dec balance carol.pub"), "90\n");
    }

    #[test]
    #[ignore = "slow"]
    fn every_revocation_lists_what_the_key_has_left_open() {
        let (_network, user) = with_keys("alice dealer successor joint");
        issue(&user);
        let desk = "--as desk --key dealer.priv";
        user.ok(&format!(
            "dgt member set alpha --no-nodes {ADMIN}
        dgt member enrol dealer.priv successor.priv --role desk {ADMIN}
        dgt dec token define BOND --key alice.priv
        dgt dec account open --owners 2 member:alpha:desk alice.pub --key joint.priv
        for to in member:alpha:desk joint.pub; do dgt dec send $to 100 --key alice.priv; done
        dgt dec trade offer BOND 5000 --price 0.01 --to alice.pub --until 365d --tid cheap {desk}
        dgt dec trade offer BOND 7 --price 1 --to alice.pub --until 1d --tid private --key dealer.priv
        dgt dec hold deposit alice.pub 5 --until 1d {desk}
        dgt dec send alice.pub 9 --by joint.pub --tid half-approved {desk}"
        ));
        let open = [
            "warning: member:alpha:desk still approves the pending order half-approved",
            "gets the coins of the hold deposit back",
            "offers 5000 of BOND for 0.01 coins",
            "under the id cheap",
            "users.md#what-a-key-leaves-open",
        ];
        let lost_role = said(&user, &format!("dgt member change successor --no-roles {ADMIN}"));
        assert_says_all(&lost_role, &open);
        user.ok(&format!("dgt member change successor --role desk {ADMIN}"));

        let removal = said(&user, &format!("dgt member remove dealer --strict {ADMIN}"));
        assert_says_all(&removal, &open);
        assert_says(&removal, "the key of alpha/dealer still offers 7 of BOND");
        assert!(!removal.contains("95 coins"), "the role keeps a user: {removal}");

        assert_says_all(&said(&user, &format!("dgt member replace-key next.priv {ADMIN}")), &open);
        user.ok("dgt dec cancel cheap --as desk --key successor.priv");
        let closed = said(&user, "dgt member remove successor --key next.priv");
        assert!(closed.contains("has 95 coins") && !closed.contains("cheap"), "{closed}");
    }
}
