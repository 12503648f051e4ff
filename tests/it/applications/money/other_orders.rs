//! A transfer id is used again for an order that differs from the first only in what the id's record does not show.

use std::time::Duration;

use dgt_client::{Approval, PaymentError, Wallet};
use ledger_types::contract::{self, Callee, Contract};
use tests::front::{response, serve};
use tests::notes;
use tests::user::assert_says;
use tests::wait::{now_ms, wait};
use txfamilies::dec::{AccountId, ContractCall, Order, Payload, Settlement};

use crate::applications::money::bank::Bank;

const HOUR: Duration = Duration::from_secs(3_600);
const WEEK: Duration = Duration::from_hours(7 * 24);
const DONE: &str = "0 already_done";
const ID_USED: &str = "1 rejected transfer_id_used";

impl Bank {
    /// Deploys the contract `shop`. Each call gives dec this command, if there is one.
    pub(super) fn deploy_shop(&self, command: Option<Order>) {
        let shop = AccountId::of_key(&contract::signer("shop"));
        let payload =
            command.map(|order| Payload::new(order, now_ms()).transaction(shop).payload).unwrap_or_default();
        let data = String::from_iter(payload.iter().map(|byte| format!("\\{byte:02x}")));
        let module = notes::module(&format!(
            r#"(module
                (import "dgt1" "call" (func $call (param i32 i32 i32 i32) (result i32)))
                (memory 1)
                (data (i32.const 0) "dec{data}")
                (func (export "apply")
                  (if (i32.const {length})
                    (then (drop (call $call (i32.const 0) (i32.const 3) (i32.const 3) (i32.const {length})))))))"#,
            length = payload.len()
        ));
        notes::store(&self.0, &module);
        notes::define(
            &self.0,
            "shop",
            &Contract { calls: vec![Callee::Dec], ..notes::definition("shop", &module) },
        );
    }

    /// Runs each command, and compares its exit code, its outcome and the outcome's code.
    pub(super) fn expect_outcomes(&self, cases: &[(&str, &str)]) {
        let wrong = Vec::from_iter(cases.iter().filter_map(|(command, expected)| {
            let ran = self.run(&format!("{command} -F json"));
            let object: serde_json::Value = serde_json::from_str(&ran.stdout).unwrap();
            let words = ["outcome", "code"].map(|field| object[field].as_str().unwrap_or_default()).join(" ");
            let found = format!("{} {}", ran.code.unwrap(), words.trim());
            (found != *expected).then(|| format!("{command}: {found}, not {expected}: {}", ran.stderr))
        }));
        assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    }
}

fn shop_call(payload: &str) -> ContractCall {
    ContractCall { contract: "shop".into(), version: "1.0".into(), payload: payload.into() }
}

fn alices_wallet(bank: &Bank) -> Wallet {
    let client = dgt_client::Client::new(bank.0.client(0).url()).unwrap();
    Wallet::new(client.signer(&bank.private_key("alice")).unwrap())
}

/// Alice holds 5 coins for a call, without making it. The commands refuse that.
fn hold_without(bank: &Bank, call: &ContractCall, tid: &str, lasts: Duration) {
    let (wallet, lasts_ms) = (alices_wallet(bank), u64::try_from(lasts.as_millis()).unwrap());
    // On a busy machine, the end of a short hold may come before its block.
    wait("the hold is made", || {
        wallet
            .execute(call.hold(5.into(), now_ms() + lasts_ms), tid)
            .map(drop)
            .map_err(|error| error.to_string())
    });
}

/// Alice releases the hold of a call, without making the call.
fn release_without(bank: &Bank, call: &ContractCall) {
    bank.says(&format!("dgt dec release {} --without-call --tid R --key alice.priv", call.hold_name()));
}

#[test]
#[ignore = "slow"]
fn a_command_is_not_done_if_its_id_has_another_end_or_another_payers_hold() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let [soon, late] =
        [2, 300].map(|days| format!("$(date -u -d @{} +%FT%TZ)", now_ms() / 1_000 + days * 86_400));
    let hold = |until: &str| {
        format!("dgt dec hold H bob.pub 4 --arbiter bank3.pub --until {until} --tid H --key alice.priv")
    };
    let offer = |until: &str| {
        format!("dgt dec trade offer BOND 1 --price 5 --to bob.pub --until {until} --tid O --key alice.priv")
    };
    let shared = |until: &str| {
        format!("dgt dec hold J bob.pub 4 --until {until} --by joint.pub --tid J --key bank1.priv")
    };
    let release = |payer: &str| format!("dgt dec release H --payer {payer}.pub --tid R --key bank3.priv");
    bank.says(&["dgt dec token define BOND --key alice.priv".into(), hold("1d"), offer(&late)].join("\n"));
    bank.exits(4, &shared(&late));
    bank.expect_outcomes(&[
        (&hold("1d"), DONE),
        (&hold("2d"), ID_USED),
        (&hold("1h"), ID_USED),
        (&hold("1h --valid 86400"), ID_USED),
        (&hold(&soon), ID_USED),
        (&offer(&late), DONE),
        (&offer(&soon), ID_USED),
        (&shared(&late), "4 awaiting_approval"),
        (&shared(&soon), "1 rejected transfer_id_pending"),
        (&release("alice"), "0 committed"),
        (&release("alice"), DONE),
        (&release("bob"), ID_USED),
    ]);
    assert_says(&bank.refuses(&release("bob")), "this command was NOT executed");
}

#[test]
#[ignore = "slow"]
fn a_hold_that_its_call_has_taken_later_is_done() {
    let (bank, call) = (Bank::new(), shop_call("7"));
    let (payer, payee) = (bank.account("alice"), AccountId::of_key(&contract::signer("shop")));
    bank.deploy_shop(Some(Order::Settle {
        how: Settlement::Release,
        name: call.hold_name(),
        payer,
        payee,
        made_by: None,
    }));
    let approved =
        |tid: &str| format!("dgt contract call shop 7 --pay 5 --by alice.pub --tid {tid} --key alice.priv");
    hold_without(&bank, &call, "taken", WEEK);
    bank.says("dgt contract call shop 7 --no-key --key bob.priv");
    hold_without(&bank, &call, "released", WEEK);
    release_without(&bank, &call);
    bank.expect_outcomes(&[(&approved("taken"), DONE), (&approved("released"), ID_USED)]);
}

#[test]
#[ignore = "slow"]
fn the_rust_wallet_returns_no_payment_for_another_end_or_call() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    let wallet = alices_wallet(&bank);
    let hold = |lasts, payload: &str| wallet.hold(5.into(), "T", lasts, ("shop", "1.0", payload));
    assert!(!hold(HOUR, "1").unwrap().is_repeat);
    assert!(hold(HOUR, "1").unwrap().is_repeat);
    let call = shop_call("7");
    hold_without(&bank, &call, "A", HOUR);
    release_without(&bank, &call);
    for other in [
        hold(HOUR, "2").map(Approval::Paid),
        hold(2 * HOUR, "1").map(Approval::Paid),
        hold(HOUR / 2, "1").map(Approval::Paid),
        wallet.approve_call(5.into(), "A", HOUR, &call),
    ] {
        assert!(matches!(other, Err(PaymentError::TransferIdUsed(_))), "{other:?}");
    }
}

#[test]
fn a_retry_of_a_purchase_is_already_done() {
    let bank = Bank::new();
    let user = bank.0.user();
    user.ok("dgt dec sell bicycle 12.5 --key bob.priv | tail -1 > target");
    let buy = |tid: &str| {
        let ran = user.run(&format!("dgt dec buy $(cat target) 12.5 --tid {tid} --key alice.priv -F json"));
        serde_json::from_str::<serde_json::Value>(&ran.stdout).unwrap()["outcome"].clone()
    };
    assert_eq!([buy("a"), buy("a"), buy("b")], ["committed", "already_done", "refused"]);
    assert_eq!(bank.balance("bob"), "12.5");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_hold_is_done_only_with_its_call() {
        let bank = Bank::new();
        bank.deploy_shop(None);
        let typed = |json: &str| {
            format!(
                "dgt dec hold T contract:shop 5 --arbiter contract:shop --call {json} --until 1d --tid T --key alice.priv"
            )
        };
        let approved = "dgt contract call shop 7 --pay 5 --by alice.pub --tid A --until 2s --key alice.priv";
        let node = bank.0.client(0).url().to_owned();
        let without_verdicts = serve(move |request| {
            if request.target().contains("/verdict") {
                response("400 Bad Request")
            } else {
                request.pass_to(&node)
            }
        });
        hold_without(&bank, &shop_call("7"), "A", Duration::from_secs(2));
        bank.expect_outcomes(&[
            (&typed("1"), "0 committed"),
            (&typed("1"), DONE),
            (&typed("2"), ID_USED),
            (&format!("{} --url {without_verdicts}", typed("1")), "3 unknown transfer_id_used"),
            (approved, "5 incomplete transfer_id_used"),
            ("dgt dec approve A --by alice.pub --key alice.priv", "5 incomplete"),
            ("dgt dec cancel A --withdraw --key alice.priv", "5 incomplete transfer_id_used"),
        ]);
        bank.0.user().wait_for(
            &format!("dgt dec refund {} --tid R --key alice.priv", shop_call("7").hold_name()),
            "refunded",
        );
        bank.expect_outcomes(&[(approved, ID_USED)]);
        assert_says(
            &bank.fails(approved),
            "to create the same hold, but with another end or without this contract call",
        );
    }
}
