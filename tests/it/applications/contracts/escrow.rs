//! Coins reach a contract only on terms that their owners have approved, and only if it could pay them out.

use std::io;
use std::process::Stdio;
use std::sync::mpsc::channel;

use dgt_client::{Client, Wallet, parse_key};
use ledger_types::proto::client as proto;
use ledger_types::signature::Curve;
use prost::Message as _;
use rustix::process::{Pid, Signal, kill_process};
use tests::binary::Ran;
use tests::front::serve_at;
use tests::notes::module;
use tests::testnet::Testnet;
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::{PATIENCE, now_ms};
use tests::{wasm, workspace};
use txfamilies::dec::ContractCall;

/// The role `treasury` has 250,000 coins, for which only a maker and a checker can sign.
const COMPANY: &str = r#"for name in bank consortium beta treasury maker checker; do dgt keygen $name --key-dir .; done
for role in treasury maker checker; do dgt member enrol $role.priv --role $role --key net/keys/admin.priv; done
dgt dec emission coin.toml --key net/keys/admin.priv
alpha=member:$(cat net/keys/admin.pub)
dgt dec account open --owners 2 $alpha:maker $alpha:checker --as treasury --key treasury.priv
dgt dec payout sale 250000 --to $alpha:treasury --tid alpha --key bank.priv
dgt dec payout sale 250000 --to beta.pub --tid beta --key bank.priv
dgt dec account id $alpha:treasury >account
"#;

/// `terms ID AMOUNT SECONDS BENEFICIARY [APPLICANT]` opens a credit whose beneficiary is also its examiner.
const WORDS: &str = r#"$ treasury=$(cat account) maker='--as maker --key maker.priv' checker='--as checker --key checker.priv'
$ terms() { to=$(dgt dec account id $4); echo '{"open":{"id":"'$1'","amount":"'$2'","seconds":'$3',"beneficiary":"'$to'",'\
    '"examiner":"'$to'"'${5:+',"applicant":"'$5'"'}'}}' | tr -d ' '; }
"#;

/// `bounds` replace those of the examples' coin, which has none.
fn company(bounds: &str) -> (Testnet, User) {
    let network = Testnet::start(1, 1);
    let user = network.user_of(0);
    let coin = include_str!("../../../../txfamilies/contracts/examples/spare-parts/coin.toml");
    user.save("coin.toml", coin.replace(NO_BOUNDS, bounds));
    user.ok(COMPANY);
    (network, user)
}

const NO_BOUNDS: &str = "limit = 0\nspend_period = 0";

/// Deploys the letter of credit as `lc`. A build takes longer than these tests, so they share one.
fn deploy_letter_of_credit(user: &User) {
    wasm::equip(user.clone()).with("contracts", workspace::root().join("txfamilies/contracts")).ok(
        r#"export example=$contracts/examples/letter-of-credit
        hash=$(find "$contracts"/sdk/{src,derive/src} "$example"/{src,Cargo.*} -type f -print0 | sort -z | xargs -0 cat | sha256sum)
        export module=$CARGO_TARGET_DIR/letter-of-credit-${hash:0:16}.wasm
        mkdir -p "$CARGO_TARGET_DIR"
        flock "$CARGO_TARGET_DIR/letter-of-credit.lock" bash -c '[ -f "$module" ] ||
            { dgt contract build "$example" --output built.wasm && mv built.wasm "$module"; }'
        dgt contract deploy "$module" --name lc --roles --key net/keys/admin.priv"#,
    );
}

/// Deploys a contract that may call dec as `lc`, and returns the warnings. It accepts `{}`, and leaves its hold.
fn deploy_relay(user: &User, options: &str) -> String {
    user.save("relay.wasm", module(include_str!("relay.wat")));
    user.ok(&format!("dgt contract deploy relay.wasm --name lc {options} --key net/keys/admin.priv 2>&1"))
}

const MAKER_AND_CHECKER: &str = r#"$ open() { dgt contract call lc "$(terms $1 $2 1 beta.pub $treasury)" --by $treasury --tid $1 "${@:3}"; }
$ open LC-1 1000 --pay 1000 --for-approval $maker
1 of 2 have approved LC-1, nothing paid yet...
  dgt dec approve LC-1 --by 0x...
$ open LC-1 1000 --pay 1000 --for-approval $maker
1 of 2 have approved LC-1, nothing paid yet...
$ dgt contract call lc "$(terms LC-1 1000 1 checker.pub $treasury)" --pay 1000 --by $treasury --tid LC-1 $checker
error: ...
this command differs from the pending order...
$ open LC-1 1000 --pay 1000 $checker
lc paid 1000 from 0x...
$ open LC-1 1000 --pay 1000 $maker
already paid at ...
$ open LC-2 500 --pay 500 --for-approval $maker
$ dgt dec approve LC-2 --transaction $(dgt dec transfer LC-2 --by $treasury -F json | jq -r .pending.transaction) $checker
..."id":"LC-2"...
lc paid 500 from 0x...
$ open LC-3 500 --pay 499 --for-approval $maker
$ open LC-3 500 --pay 499 $checker
error: ...LC-3 needs a cover of 500, not 499...
LC-3 is still pending, 1 of 2...
$ dgt dec balance $treasury
248500
$ dgt contract call lc "$(terms LC-4 7 600 maker.pub $(dgt dec account id beta.pub))" --pay 7 --by beta.pub --tid LC-4 --key beta.priv
lc paid 7 from 0x...
"#;

#[test]
fn deploy_warns_of_limits_and_of_roles_that_lose_their_escrow() {
    let (_network, user) = company("limit = 10000\nspend_period = 60");
    let [limit, period, roles] =
        ["lc has a limit of 10000", "lc has a spend period of 60 s", "lc no longer takes calls for roles"];
    let told = |options| {
        let said = deploy_relay(&user, options);
        ([limit, period, roles].map(|words| said.contains(words)), said)
    };
    assert_eq!(told("--calls container").0, [false, false, false]);
    let (warnings, said) = told("--calls dec --roles");
    assert_eq!(warnings, [true, true, false], "{said}");
    let advice = said.split('`').find(|it| it.starts_with("dgt dec govern")).unwrap();
    user.ok(&format!("{advice} --key bank.priv"));
    assert_eq!(told("--roles=false").0, [false, true, true]);
    assert_eq!(told("--roles=false").0, [false, true, false]);
}

const APPROVE: &str = "dgt contract call lc '{}' --pay 10 --by $(cat account) --tid T";
const MAKER: &str = "--as maker --key maker.priv";
const CHECKER: &str = "--as checker --key checker.priv";

#[test]
fn a_shared_account_pays_a_call_only_with_by_and_tid() {
    let (_network, user) = company(NO_BOUNDS);
    deploy_relay(&user, "--calls dec --roles");
    let alone = "dgt contract call lc '{}' --pay 10 --hold H --idempotency-key H";
    let advice = format!("`--by {} --tid ID` in place of --hold", user.read("account"));
    user.refused(&format!("{alone} --as treasury --key treasury.priv"), &advice);
    assert!(!user.fails(&format!("{alone} --key maker.priv")).contains("--by"));
    for flags in [
        "--pay 1",
        "--pay 1 --by beta.pub",
        "--pay 1 --tid T",
        "--by beta.pub --tid T",
        "--pay 1 --hold H --by beta.pub --tid T",
        "--pay 1 --hold H --once",
        "--pay 1 --by beta.pub --tid 'T '",
        "--pay 1 --by beta.pub --tid T --dry-run",
    ] {
        user.run(&format!("dgt contract call lc '{{}}' {flags} --key beta.priv")).failed(2);
    }
    user.save("large.json", format!("\"{}\"", "x".repeat(ContractCall::PAYLOAD_BYTES)));
    for (command, words) in [
        (APPROVE.replace("'{}'", "--file large.json"), "at most 30720 bytes"),
        (format!("{APPROVE} --until soon"), "invalid --until: expected a time"),
    ] {
        assert_says(&user.run(&format!("{command} {MAKER}")).failed(2), words);
    }

    let counted = user.json(&format!("{APPROVE} --until 2h --for-approval {MAKER}"));
    assert_eq!([&counted["status"], &counted["outcome"]], ["COMMITTED", "awaiting_approval"]);
    // The checker allows less time than the maker has asked for.
    user.refused(&format!("{APPROVE} --until 1h {CHECKER}"), "still pending, 1 of 2");
    let paid = user.ok(&format!("{APPROVE} {CHECKER} 2>&1"));
    assert_says_all(&paid, &["held 10 from", "transfer id T\n", "the coins stay in the hold"]);
}

#[test]
fn an_interrupted_approval_of_a_call_is_reported_and_pays_once() {
    let (network, user) = company(NO_BOUNDS);
    deploy_relay(&user, "--calls dec");
    user.ok(&format!("{APPROVE} --for-approval {MAKER}"));

    let (node, (keep, kept)) = (network.client(0).url().to_owned(), channel());
    let stalling = serve_at("127.0.0.1:0", move |request, client| match request.posts_batches() {
        true => keep.send((client, request.body)).map_err(io::Error::other),
        false => request.pipe(&node, client),
    });
    let line = format!("exec {APPROVE} {CHECKER}");
    let mut command = user.clone().with("DGT_API_URL", stalling).command(&line);
    let command = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let (_connection, body) = kept.recv_timeout(PATIENCE).unwrap();
    kill_process(Pid::from_child(&command), Signal::TERM).unwrap();
    let output = command.wait_with_output().unwrap();
    let advice = Ran::from(output).failed(3);
    assert_says_all(&advice, &["it may have taken effect", "Run the same command again"]);
    let batch = proto::BatchList::decode(&body[..]).unwrap().batches.remove(0);

    assert_eq!(batch.transactions.len(), 2);
    network.commit(0, &batch);
    // This contract leaves the coins in the hold, but its call was made.
    assert_says(&user.ok(&format!("{APPROVE} {CHECKER}")), "already paid");
    assert_eq!(user.ok("dgt dec balance $(cat account)"), "249990\n");
}

mod long {
    use super::*;

    /// The treasury and beta each hold 1,000 coins for a call, without making it. The commands refuse that.
    fn hold_without_call(network: &Testnet, user: &User, call: &ContractCall) {
        let client = Client::builder(network.client(0).url()).no_proxy().build().unwrap();
        let key = |name: &str| parse_key(Curve::Ed25519, &user.read(&format!("{name}.priv"))).unwrap();
        let (alpha, treasury) =
            (network.admin_key().public_key().to_string(), user.read("account").parse().unwrap());
        let hold = call.hold(1_000.into(), now_ms() + 86_400_000);
        for role in ["maker", "checker"] {
            let owner = Wallet::new(client.act_as(&key(role), &alpha, role).unwrap());
            _ = owner.of_account(treasury).approve_order(hold.clone(), "T2").unwrap();
        }
        _ = Wallet::new(client.signer(&key("beta")).unwrap()).execute(hold, "T2").unwrap();
    }

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn a_credit_above_the_limit_of_the_contracts_account_is_not_opened() {
        let (_network, user) = company("limit = 10000\nspend_period = 0");
        deploy_letter_of_credit(&user);
        let transcript = r#"$ dgt dec govern beta.pub --limit 1000000 --key bank.priv
$ open() { dgt contract call lc "$(terms $1 $2 600 maker.pub)" --pay $2 --hold $1 --idempotency-key $1 --key beta.priv; }
$ open LC-1 10000.01
error: ...could not pay out 10000.01: its account has a limit of 10000...
$ open LC-1 10000
$ open LC-2 240000
error: ...could not pay out 240000...
$ dgt dec govern contract:lc --limit 0 --key bank.priv && open LC-2 240000
$ dgt contract call lc '{"present":{"id":"LC-2","documents":"bill 1"}}' --no-key --key maker.priv
$ dgt dec balance maker.pub
240000
"#;
        user.follow(&format!("{WORDS}{transcript}"));
    }

    #[test]
    #[ignore = "needs the WebAssembly target"]
    fn a_user_who_is_no_owner_cannot_choose_the_terms() {
        let (network, user) = company(NO_BOUNDS);
        deploy_letter_of_credit(&user);
        let approved = user.follow(&format!("{WORDS}$ terms LC-2 1000 600 beta.pub $treasury\n"));
        let payload = approved.last().unwrap().printed.trim().into();
        let call = ContractCall { contract: "lc".into(), version: "1.0".into(), payload };
        hold_without_call(&network, &user, &call);
        let attempts = r#"$ thief='--no-key --as treasury --key treasury.priv' end=$(date -u -d tomorrow +%FT%TZ)
$ hold() { dgt dec hold LC-1 contract:lc 200000 --arbiter contract:lc --until $end --by $treasury --tid T1 --without-call "$@"; }
$ hold --for-approval $maker && hold $checker
$ dgt contract call lc "$(terms LC-1 200000 600 treasury.pub)" $thief
error: ...The signer alone cannot spend from 0x...--by ACCOUNT --tid ID...
$ dgt contract call lc "$(terms LC-1 200000 600 treasury.pub $treasury)" $thief
error: ...have approved no coins for exactly this call...
$ dgt contract call lc "$(terms $name 1000 600 treasury.pub)" $thief
error: ...The signer alone cannot spend...
$ dgt contract call lc "$(terms LC-2 1000 600 treasury.pub $treasury)" $thief
error: ...have approved no coins for exactly this call...
$ dgt contract call lc "$(terms $name 1000 600 beta.pub)" --no-key --key beta.priv
error: ...lc: The hold call-... is for another call...
$ dgt dec balance contract:lc
0
$ dgt contract call lc "$(terms LC-2 1000 600 beta.pub $treasury)" --no-key --key consortium.priv
$ dgt query -F csv "SELECT id, amount FROM credits WHERE applicant = '$treasury'"
LC-2,1000.00
"#;
        user.with("name", call.hold_name().as_str()).follow(&format!("{WORDS}{attempts}"));
    }

    #[test]
    #[ignore = "needs the WebAssembly target and jq"]
    fn maker_and_checker_open_a_credit_and_get_its_refund() {
        let (_network, user) = company(NO_BOUNDS);
        deploy_letter_of_credit(&user);
        user.follow(&format!("{WORDS}{MAKER_AND_CHECKER}"));
        user.wait_for(
            r#"dgt contract call lc '{"refund":{"id":"LC-1"}}' --no-key --key beta.priv"#,
            "called lc",
        );
        assert_eq!(user.ok("dgt dec balance $(cat account)"), "249500\n");
    }
}
