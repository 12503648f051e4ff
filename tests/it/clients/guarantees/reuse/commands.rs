//! How the commands perform the orders of a back office, and those that only they can give.

use serde_json::{Value, json};
use tests::user::User;
use txfamilies::dec::is_hold_name;

use crate::clients::guarantees::drivers::Driver;

pub(super) fn start(user: User) -> Driver {
    Box::new(move |order| {
        let key = order["as"].as_str().unwrap_or("m0");
        let ran =
            user.run(&format!("dgt {} --tid {} --key {key}.priv -F json", words_of(order), order["id"]));
        let printed: Value = serde_json::from_str(&ran.stdout).unwrap_or_else(|_| panic!("{order}: {ran:?}"));
        match (ran.code, printed["outcome"].as_str().unwrap()) {
            (Some(0), outcome) => json!({"ok": "paid", "is_repeat": outcome != "committed"}),
            (Some(1), "rejected") => json!({"error": "id used", "text": ran.stderr}),
            (Some(5), "incomplete") => json!({"error": "held", "text": ran.stderr}),
            (code, outcome) => json!({"error": outcome, "exit_code": code, "text": ran.stderr}),
        }
    })
}

fn words_of(order: &Value) -> String {
    // JSON's quotes also suit the shell.
    let word = |name: &str| order.get(name).map(Value::to_string).unwrap_or_default();
    let flags = |names: &[&str]| {
        let given = names.iter().filter(|name| order.get(**name).is_some());
        String::from_iter(given.map(|name| format!(" --{} {}", name.replace('_', "-"), word(name))))
    };
    let [to, amount, token, contract, payload] = ["to", "amount", "token", "contract", "payload"].map(word);
    let tokens = format!("{token} {amount}{}", flags(&["item", "price"]));
    let until = order["lasts_ms"].as_u64().map_or_else(|| flags(&["until"]), |ms| format!(" --until {ms}ms"));
    match order["do"].as_str().unwrap() {
        "pay" => format!("dec send {to} {amount}"),
        "define_token" if order.get("decimals").is_none() => {
            format!("dec token define {token} --unique{}", flags(&["cap"]))
        }
        "define_token" => format!("dec token define {token}{}", flags(&["decimals", "cap"])),
        "mint_token" => format!("dec token mint {tokens} --to {to}"),
        "transfer_token" => format!("dec token transfer {tokens} --to {to}"),
        "burn_token" => format!("dec token burn {tokens}"),
        "offer" => format!("dec trade offer {tokens} --to {to}{until}"),
        "accept" => format!("dec trade accept {to} {} {tokens} --issuer m0.pub", word("offer")),
        "hold_for" => {
            let name = order.get("name").unwrap_or(&order["id"]);
            format!("dec hold {name} {to} {amount}{until}{}", flags(&["arbiter"]))
        }
        "release" if is_hold_name(&order["name"].as_str().unwrap().parse().unwrap()) => {
            format!("dec release {}{} --without-call", word("name"), flags(&["payer"]))
        }
        verb @ ("release" | "refund") => format!("dec {verb} {}{}", word("name"), flags(&["payer"])),
        "hold" => format!(
            "dec hold {} contract:{contract} {amount}{until} --arbiter contract:{contract} --call {payload}",
            word("id")
        ),
        "approve_call" => format!(
            "contract call {contract} {payload} --family-version {} --pay {amount}{until} --by m0.pub",
            word("version")
        ),
        "buy" => format!("dec buy {} {amount}{}", word("target"), flags(&["invoice"])),
        "set" => format!("dec account set{}", flags(&["limit", "spend_period", "status"])),
        "govern" => {
            let freeze = if order["frozen"] == true { "--freeze" } else { "--unfreeze" };
            format!("dec govern {to} {freeze}{}", flags(&["limit"]))
        }
        "burn" => format!("dec burn {amount}"),
        "payout" => format!("dec payout {} {amount} --to {to}", word("pool")),
        _ => panic!("unknown order {order}"),
    }
}
