//! What a bank's people and programs read: holders, the history of a token, and what awaits their approval.

use serde_json::{Value, json};
use tests::user::{assert_says, assert_says_all};

use crate::applications::money::bank::Bank;

fn column(list: &Value, name: &str) -> Vec<String> {
    let mut texts =
        Vec::from_iter(list.as_array().unwrap().iter().map(|it| it[name].as_str().unwrap().to_owned()));
    texts.sort();
    texts
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_token_has_holders_and_a_history() {
        let bank = Bank::new();
        let user = bank.0.user();
        bank.says(
            "dgt dec token define BOND27 --decimals 1 --key bank1.priv
        dgt dec token mint BOND27 100 --tid issue --key bank1.priv
        dgt dec token transfer BOND27 40.5 --to alice.pub --tid '=1+1' --key bank1.priv
        dgt dec token define DEED --unique --key bank2.priv
        dgt dec token mint DEED --item @plot --to alice.pub --tid plot --key bank2.priv",
        );
        for command in ["holders", "list"] {
            let holders = user.json(&format!("dgt dec token {command} BOND27"));
            assert_eq!(column(&holders, "amount"), ["40.5", "59.5"]);
            assert!(column(&holders, "holder").contains(&bank.account("alice").to_string()));
            assert_eq!(user.ok(&format!("dgt dec token {command} BOND27")).lines().count(), 3);
        }
        assert!(user.ok("dgt dec token list BOND27 -F csv").starts_with("ITEM,HOLDER,AMOUNT\n,0x"));
        assert_eq!(column(&user.json("dgt dec token list DEED"), "item"), ["@plot"]);
        assert_says(&bank.says("dgt dec token holders BOND27 -n 1"), "more items: use --start");
        assert_says(&bank.refuses("dgt dec token holders GOLD"), "there is no token GOLD");

        let history = |rest: &str| bank.named(&user.ok(&format!("dgt dec history alice.pub {rest} -F csv")));
        assert_says_all(&history("--token BOND27"), &[",40.5,40.5,token_transfer,<bank1>,", ",'=1+1,\n"]);
        assert_says_all(&history("--token DEED"), &[",1,1,token_mint,supply,", ",'@plot\n"]);
        assert!(history("").starts_with("TIME,CHANGE,BALANCE,VERB,WITH,TRANSACTION\n"));
        assert_eq!(user.json("dgt dec history alice.pub")[0].get("item"), None);
    }

    #[test]
    #[ignore = "needs script"]
    fn a_checker_reads_fields_and_a_person_reads_names() {
        let bank = Bank::new();
        let user = bank.0.user();
        bank.open_joint("joint");
        bank.says(
            "dgt member set alpha --no-nodes --key net/keys/admin.priv
        dgt member enrol bank1.priv --role maker --key net/keys/admin.priv
        dgt dec send member:alpha:maker 7.5 --by joint.pub --tid A --for-approval --key bank1.priv
        dgt dec payout sale 9 --to bob.pub --tid B --once=false --for-approval --key bank2.priv
        dgt dec send member:alpha:maker 1 --tid C --key alice.priv",
        );
        let (listed, maker) =
            (user.json("dgt dec approvals"), user.ok("dgt dec account id member:alpha:maker"));
        assert_eq!(
            listed[0]["order"],
            json!({"amount": "9", "to": bank.account("bob").to_string(), "verb": "send"})
        );
        assert_eq!(listed[1]["order"], json!({"amount": "7.5", "to": maker.trim(), "verb": "send"}));
        assert_eq!(listed[1]["command"], format!("pay 7.5 to {}", maker.trim()));
        assert_eq!([&listed[0]["once"], &listed[1]["once"]], [false, true]);
        for (who, tids) in [
            ("--key bank1.priv", &["B"][..]),
            ("--owner bank2.pub", &["A"]),
            ("--key bank3.priv", &["A", "B"]),
            ("--key bank3.priv --by joint.pub", &["A"]),
            ("--key bank1.priv --as maker", &[]),
        ] {
            assert_eq!(column(&user.json(&format!("dgt dec approvals {who}")), "tid"), tids, "{who}");
        }
        user.ok("cp bank2.priv .dgt/keys/default.priv; cp bank2.pub .dgt/keys/default.pub");
        assert_eq!(column(&user.json("dgt dec approvals --mine"), "tid"), ["A"]);

        for (command, names) in [
            ("dgt dec approvals A", &["(alpha/bank1)", "(member:alpha:maker)"][..]),
            ("dgt dec history alice.pub", &["member:alpha:maker"]),
        ] {
            let at_terminal =
                |format: &str| user.at_terminal(&format!("stty cols 200; {command} {format}"), "").ok();
            assert_says_all(&at_terminal(""), names);
            // A script gets bare accounts. Only the signer's name has a field of its own.
            let for_scripts = user.ok(command) + &at_terminal("-F json");
            assert!(
                for_scripts.lines().all(|line| !line.contains("alpha") || line.contains("user")),
                "{for_scripts}"
            );
        }
        assert_eq!(listed[1]["signers"][0]["user"], "alpha/bank1");
    }
}
