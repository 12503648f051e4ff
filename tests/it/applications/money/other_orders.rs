//! A transfer id is used again for an order that differs from the first only in what the id's record does not show.

use std::time::Duration;

use dgt_client::{Approval, PaymentError, Wallet};
use ledger_types::contract::{self, Callee, Contract};
use tests::front::{response, serve};
use tests::notes;
use tests::user::assert_says;
use tests::wait::now_ms;
use txfamilies::dec::{AccountId, ContractCall, Order, Payload, Settlement};

use crate::applications::money::bank::Bank;

const HOUR: Duration = Duration::from_secs(3_600);
const DONE: &str = "1 already_done";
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

/// Alice holds 5 coins for a call, without making it.
fn hold_without(call: &ContractCall, tid: &str, until: &str) -> String {
    let name = call.hold_name();
    format!(
        "dgt dec hold {name} contract:shop 5 --arbiter contract:shop --until {until} --tid {tid} --key alice.priv"
    )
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
    let release =
        |payer: &str| format!("dgt dec release H --payer {payer}.pub --tid R --once --key bank3.priv");
    bank.says(
        &["dgt dec token define BOND --key alice.priv".into(), hold("1d"), offer(&late), shared(&late)]
            .join("\n"),
    );
    bank.expect_outcomes(&[
        (&hold("1d"), DONE),
        (&hold("2d"), ID_USED),
        (&hold("1h"), ID_USED),
        (&hold("1h --valid 86400"), ID_USED),
        (&hold(&soon), ID_USED),
        (&offer(&late), DONE),
        (&offer(&soon), ID_USED),
        (&shared(&late), "1 awaiting_approval"),
        (&shared(&soon), "1 rejected transfer_id_pending"),
        (&release("alice"), "0 committed"),
        (&release("alice"), DONE),
        (&release("bob"), "1 refused invalid"),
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
    bank.says(&format!(
        "{}; dgt contract call shop 7 --key bob.priv\n{}; dgt dec release {} --key alice.priv",
        hold_without(&call, "taken", "7d"),
        hold_without(&call, "released", "7d"),
        call.hold_name()
    ));
    bank.expect_outcomes(&[(&approved("taken"), DONE), (&approved("released"), ID_USED)]);
}

#[test]
#[ignore = "slow"]
fn the_rust_wallet_returns_no_payment_for_another_end_or_call() {
    let bank = Bank::new();
    bank.deploy_shop(None);
    let client = dgt_client::Client::new(bank.0.client(0).url()).unwrap();
    let wallet = Wallet::new(client.signer(&bank.private_key("alice")).unwrap());
    let hold = |lasts, payload: &str| wallet.hold(5.into(), "T", lasts, ("shop", "1.0", payload));
    assert!(!hold(HOUR, "1").unwrap().is_repeat);
    assert!(hold(HOUR, "1").unwrap().is_repeat);
    let call = shop_call("7");
    bank.says(&format!(
        "{}; dgt dec release {} --key alice.priv",
        hold_without(&call, "A", "1h"),
        call.hold_name()
    ));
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
fn a_strict_retry_of_a_purchase_is_already_done() {
    let bank = Bank::new();
    let user = bank.0.user();
    user.ok("dgt dec sell bicycle 12.5 --key bob.priv | tail -1 > target");
    let buy = |tid: &str| {
        let ran = user.run(&format!(
            "dgt dec buy $(cat target) 12.5 --tid {tid} --once --strict --key alice.priv -F json"
        ));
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
        let without_blocks = serve(move |request| {
            if request.target().starts_with("/blocks/") {
                response("400 Bad Request")
            } else {
                request.pass_to(&node)
            }
        });
        // On a busy machine, the hold's end may come before its block.
        bank.0.user().wait_for(&hold_without(&shop_call("7"), "A", "2s"), "COMMITTED");
        bank.expect_outcomes(&[
            (&typed("1"), "0 committed"),
            (&typed("1"), DONE),
            (&typed("2"), ID_USED),
            (&format!("{} --url {without_blocks}", typed("1")), "1 unknown transfer_id_used"),
            (approved, "1 incomplete transfer_id_used"),
            ("dgt dec approve A --key alice.priv", "1 incomplete"),
            ("dgt dec cancel A --key alice.priv", "1 incomplete transfer_id_used"),
        ]);
        bank.0.user().wait_for(
            &format!("dgt dec refund {} --key alice.priv", shop_call("7").hold_name()),
            "COMMITTED",
        );
        bank.expect_outcomes(&[(approved, ID_USED)]);
        assert_says(&bank.fails(approved), "to create the same hold, but without this contract call");
    }
}
