//! The guards against slips see the whole ledger, or the command fails.

use serde_json::json;
use tests::front::{response, serve};
use tests::money::{Payer, batches, commit_everywhere, payout};
use tests::notes::{self, NOTES};
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, AccountOptions, Command, Order, RecordName, Signers, Ticket};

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
    user.ok(&format!(
        "dgt dec emission coin.toml {ADMIN}; dgt dec payout sale 1000 --to alice.pub --tid first {ADMIN}"
    ));
}

fn account(user: &User, name: &str) -> String {
    user.ok(&format!("dgt dec account id {name}")).trim().to_owned()
}

/// The error of a command that must require a flag or another name, and send nothing.
#[track_caller]
fn usage_error(user: &User, command: &str) -> String {
    let ran = user.run(command);
    assert_eq!(ran.stdout, "", "{command}");
    ran.failed(2)
}

fn approve(user: &User, tid: &str, signer: &str) {
    let pending = user.json(&format!("dgt dec approvals {tid}"));
    let transaction = pending[0]["transaction"].as_str().unwrap();
    user.ok(&format!("dgt dec approve {tid} --transaction {transaction} {signer}"));
}

/// A user behind a proxy that answers the requests which begin with `route` itself.
fn behind_front(network: &Testnet, route: &'static str, status: &'static str) -> User {
    let url = network.client(0).url().to_owned();
    let front =
        serve(
            move |request| {
                if request.target().starts_with(route) { response(status) } else { request.pass_to(&url) }
            },
        );
    network.user().with("DGT_API_URL", front)
}

/// Opens accounts that name `owner`, and that have the id `pending` pending and the id `paid` used.
fn open_strangers_accounts(network: &Testnet, owner: AccountId, count: usize) {
    let strangers: Vec<Payer> = (0..count).map(Payer::numbered).collect();
    let accomplice = Payer::numbered(count);
    let order = |signer: &Payer, by: AccountId, tid: &str| {
        let options = Order::Options(AccountOptions { is_on: Some(true), ..AccountOptions::default() });
        let ticket = Ticket { by: Some(by), tid: tid.parse().ok(), ..Ticket::new(options, now_ms()) };
        ticket.transaction(signer.account)
    };
    let mut transactions = Vec::new();
    for stranger in &strangers {
        let owners = Signers { needed: 2, members: vec![stranger.account, accomplice.account, owner] };
        transactions.extend([
            stranger.gives(Command::Open { options: AccountOptions::default(), owners: Some(owners) }),
            (stranger, order(stranger, stranger.account, "pending")),
            (stranger, order(stranger, stranger.account, "paid")),
            (&accomplice, order(&accomplice, stranger.account, "paid")),
        ]);
    }
    for batch in batches(transactions) {
        network.client(0).commit(&batch);
    }
}

#[test]
fn w6_an_order_without_by_is_refused_only_for_an_account_that_the_key_has_signed_for() {
    let (mut network, user) = with_keys("alice bob carol firm");
    issue(&user);
    let [firm, carol] = ["firm.pub", "carol.pub"].map(|name| account(&user, name));
    let slip = |tid: &str| format!("dgt dec send bob.pub 10 --tid {tid} --key carol.priv");
    user.ok("dgt dec account open --owners 2 alice.pub carol.pub --key firm.priv
        for name in firm carol; do dgt dec send $name.pub 100 --tid fund-$name --key alice.priv; done");

    open_strangers_accounts(&network, carol.parse().unwrap(), 40);
    for tid in ["pending", "paid"] {
        let paid = user.run(&slip(tid));
        assert_eq!((paid.code, paid.stderr.as_str()), (Some(0), ""), "{paid:?}");
    }

    let enter = |tid: &str| {
        user.ok(&format!("dgt dec send bob.pub 1 --by firm.pub --tid {tid} --for-approval --key alice.priv"));
    };
    enter("A");
    approve(&user, "A", "--key carol.priv");
    enter("B");
    enter("paid");
    let flags = [format!("--by {firm}"), format!("--by {carol}")];
    assert_says_all(&usage_error(&user, &slip("A")), &["A is already used by", &flags[0], &flags[1]]);
    assert_says_all(&usage_error(&user, &slip("B")), &["B is pending for", &flags[0], &flags[1]]);
    assert_says(&usage_error(&user, "dgt dec reject B --key carol.priv"), "may belong to 2 payers");
    assert_says(&user.ok(&slip("paid")), "already paid");

    let failed = behind_front(&network, "/dec/payers", "403 Forbidden").run(&slip("C"));
    assert_says(&failed.failed(3), "name the paying account with --by");
    let without_route = behind_front(&network, "/dec/payers", "404 Not Found");
    assert_says(&usage_error(&without_route, &slip("B")), "upgrade the node to 0.7.0");
    without_route.ok("dgt dec send bob.pub 1 --tid C --key alice.priv");
    assert_says(&usage_error(&without_route, "dgt dec send bob.pub 1 --tid B --key alice.priv"), "--by");
    assert_eq!(user.ok("dgt dec balance carol.pub"), "80\n");

    let client = dgt_client::Client::new(network.client(0).url()).unwrap();
    let body = json!({"ids": [], "key": user.read("carol.pub"), "signer": carol});
    let invalid = client.call::<serde_json::Value>(&dgt_client::Request::post("/dec/payers", &body));
    assert!(invalid.unwrap_err().is(dgt_client::api::ErrorKind::PayersRequestInvalid));

    // After a restart, only the record of A shows that carol has signed for the firm.
    network.stop(0);
    network.start_all();
    network.wait_ready();
    let user = network.user();
    assert_says(&usage_error(&user, &slip("B")), "B is pending for");
    user.ok(&format!("{} --by carol.pub", slip("B")));
    assert_eq!(user.ok("dgt dec balance carol.pub"), "70\n");
}

#[test]
fn w6_a_rejection_without_by_finds_the_only_payer_or_is_refused() {
    let (network, user) = with_keys("alice bob carol firm");
    issue(&user);
    user.ok("dgt dec account open --owners 2 alice.pub carol.pub --key firm.priv
        dgt dec send firm.pub 100 --tid fund --key alice.priv
        dgt dec send bob.pub 1 --by firm.pub --tid A --for-approval --key alice.priv");
    for verb in ["reject", "cancel"] {
        let error = usage_error(&user, &format!("dgt dec {verb} fund --key bob.priv"));
        assert_says(&error, "the key's own account has never had coins");
    }
    user.ok("dgt dec reject A --key carol.priv");
    assert_eq!(user.json("dgt dec approvals"), json!([]));
    // The firm may still get an order with this id.
    assert_says(
        &user.run("dgt dec reject later --key alice.priv").failed(5),
        "does not stop an order later of",
    );
    user.ok("dgt dec reject later --by alice.pub --key alice.priv");

    open_strangers_accounts(&network, account(&user, "alice.pub").parse().unwrap(), 1);
    assert_says(
        &user.run("dgt dec cancel pending --key alice.priv").failed(5),
        "does not stop an order pending of",
    );
    assert_eq!(user.json("dgt dec approvals").as_array().unwrap().len(), 1);
}

#[test]
fn w9_a_removed_user_and_a_former_member_are_paid_only_by_their_account_ids() {
    let (_network, user) = with_keys("alice ann ben chair");
    issue(&user);
    user.ok(&format!(
        "dgt member set alpha --no-nodes {ADMIN}
        dgt member enrol ann.priv ben.priv --role desk {ADMIN}
        dgt dec alias ann@example.org ann.pub {ADMIN}
        dgt dec send member:alpha:desk 1 --tid desk --key alice.priv
        dgt dec send ann.pub 1 --tid ann --key alice.priv
        printf 'to,amount,id\\nann.pub,1,wage\\n' > wages.csv
        dgt dec run wages.csv --tid may --key alice.priv
        dgt member remove ann {ADMIN}"
    ));
    assert_says(&user.ok("dgt dec send ann.pub 1 --tid ann --key alice.priv"), "already paid at");
    assert_says(&user.ok("dgt dec run wages.csv --tid may --key alice.priv"), "already paid may at");
    let next_month = user.run("dgt dec run wages.csv --tid june --id-prefix june- --key alice.priv");
    assert_says(&next_month.failed(1), "line 2: the payee \"ann.pub\" is the key of");
    let [ann, ben, alpha, desk] =
        ["ann.pub", "ben.pub", "member:alpha", "member:alpha:desk"].map(|name| account(&user, name));
    let assert_refused = |name: &str, owner: &str, id: &str| {
        let error = usage_error(&user, &format!("dgt dec send {name} 1 --tid T --key alice.priv"));
        assert_says_all(&error, &[owner, &format!("write its id {id}")]);
    };
    for name in ["ann.pub", &user.read("ann.pub"), "ann@example.org"] {
        assert_refused(name, "ann, a user who has been removed", &ann);
    }

    user.ok(&format!(
        "dgt member replace-key next.priv {ADMIN}
        dgt proposal create sawtooth.settings.vote.authorized_keys=$(cat chair.pub) --key next.priv"
    ));
    for name in ["member:alpha", "net/keys/admin.pub", "next.pub", "member:net/keys/admin.pub"] {
        assert_refused(name, "a member that has left", &alpha);
    }
    assert_refused("member:alpha:desk", "a member that has left", &desk);
    assert_refused("ben.pub", "ben, a user of a member that has left", &ben);
    assert_eq!(user.ok("dgt dec balance alice.pub"), "997\n");

    user.ok(&format!("for id in {ann} {alpha}; do dgt dec send $id 1 --tid $id --key alice.priv; done"));
    assert_eq!(user.ok("dgt dec balance alice.pub"), "995\n");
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
fn w9_coins_and_tokens_for_a_contract_need_without_call() {
    let (network, user) = with_keys("alice");
    issue(&user);
    user.save("notes.wasm", notes::module(NOTES));
    user.ok(&format!(
        "dgt contract deploy notes.wasm --name notes --calls dec {ADMIN}
        dgt dec token define BOND {ADMIN}; dgt dec token mint BOND 100 --tid mint {ADMIN}"
    ));
    let contract = account(&user, "contract:notes");
    for command in [
        "send contract:notes 1 --tid A --key alice.priv".to_owned(),
        format!("send {contract} 2 --tid B --key alice.priv"),
        format!("token transfer BOND 40 --to contract:notes --tid C {ADMIN}"),
        format!("token mint BOND 40 --to contract:notes --tid D {ADMIN}"),
        format!("payout sale 40 --to contract:notes --tid E {ADMIN}"),
    ] {
        let error = usage_error(&user, &format!("dgt dec {command}"));
        assert_says_all(&error, &["this pays the contract notes without a call", "add --without-call"]);
        assert!(!user.ok(&format!("dgt dec {command} --without-call")).contains("already"), "{command}");
    }

    let without_contracts = behind_front(&network, "/state?", "403 Forbidden");
    let failed = without_contracts.run(&format!("dgt dec send {contract} 1 --tid F --key alice.priv"));
    assert_says(&failed.failed(3), "403");
    assert_eq!(user.ok("dgt dec balance contract:notes"), "43\n");
}

#[test]
#[ignore = "slow"]
fn no_list_in_csv_has_a_formula() {
    let (_network, user) = with_keys("alice bob");
    issue(&user);
    user.ok("dgt dec send bob.pub 1 --tid 'x;=2+3;y' --key alice.priv
        dgt dec token define DEED --unique --key alice.priv
        dgt dec token mint DEED --item==1+1 --to bob.pub --tid deed --key alice.priv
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
        assert_eq!(user.ok(&format!("dgt {rows}")), "text\n'=1;'=2\n");
    }
}

#[test]
fn an_error_names_its_cause_and_advises_only_what_works() {
    let (_network, user) = with_keys("");
    let locked = serve(|_| response("401 Unauthorized"));
    let error = user.run(&format!("dgt dec emission coin.toml {ADMIN} --url {locked}")).failed(3);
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
            for name in {firm} carol; do dgt dec payout sale 100 --to $name.pub --tid $name {ADMIN}; done
            for id in pending paid; do
                dgt dec send bob.pub 10 --by {firm}.pub --tid $id --for-approval --key alice.priv
            done"
        ));
        approve(&user, "paid", "--key carol.priv");
        let slip = |id: &str| format!("dgt dec send bob.pub 10 --tid {id} --key carol.priv");
        assert_says(&usage_error(&user, &slip("pending")), "pending is pending for");
        assert_says(&usage_error(&user, &slip("paid")), "paid is already used by");
        assert_eq!(user.ok("dgt dec balance carol.pub"), "100\n");

        user.ok(&slip("own"));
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
        for to in member:alpha:desk joint.pub; do dgt dec send $to 100 --tid $to --key alice.priv; done
        dgt dec trade offer BOND 5000 --price 0.01 --to alice.pub --until 365d --tid cheap {desk}
        dgt dec trade offer BOND 7 --price 1 --to alice.pub --until 1d --tid private --key dealer.priv
        dgt dec hold deposit alice.pub 5 --until 1d --tid deposit {desk}
        dgt dec send alice.pub 9 --by joint.pub --tid half-approved --for-approval {desk}"
        ));
        let open = [
            "note: member:alpha:desk still approves the pending order half-approved",
            "gets the coins of the hold deposit back",
            "offers 5000 of BOND for 0.01 coins",
            "under the id cheap",
            "users.md#what-a-key-leaves-open",
        ];
        let incomplete = |command: &str| user.run(command).failed(5);
        let lost_role = incomplete(&format!("dgt member change successor --no-roles {ADMIN}"));
        assert_says_all(&lost_role, &open);
        user.ok(&format!("dgt member change successor --role desk {ADMIN}"));

        let removal = incomplete(&format!("dgt member remove dealer {ADMIN}"));
        assert_says_all(&removal, &open);
        assert_says(&removal, "the key of alpha/dealer still offers 7 of BOND");
        assert!(!removal.contains("95 coins"), "the role keeps a user: {removal}");

        // The second run only repeats the list.
        for _ in 0..2 {
            assert_says_all(&incomplete(&format!("dgt member replace-key next.priv {ADMIN}")), &open);
        }
        user.ok("dgt dec cancel cheap --as desk --key successor.priv");
        let closed = incomplete("dgt member remove successor --key next.priv");
        assert!(closed.contains("has 95 coins") && !closed.contains("cheap"), "{closed}");
    }
}
