//! Delivery against payment through the commands, and the exchange by files beside it.

use serde_json::json;
use tests::load::fresh;
use tests::user::{assert_says, assert_says_all, suggested};
use tests::wait::now_ms;
use txfamilies::dec::{Label, Order, Quantity, Ticket};

use crate::applications::money::bank::Bank;

const OFFER: &str = "dgt dec trade offer BOND 40 --price 90 --to buyer.pub";
const ACCEPT: &str = "dgt dec trade accept joint.pub T BOND 40 --price 90 --issuer admin.pub";

impl Bank {
    /// The account `joint` has 100 of BOND. The account `buyer` has 100 coins, and needs both alice and bob.
    fn with_bonds(self) -> Self {
        self.open_joint("joint");
        self.says(
            "dgt dec token define BOND --key admin.priv
            dgt dec token mint BOND 100 --to joint.pub --tid issue --key admin.priv
            dgt keygen buyer --key-dir .; dgt dec account open --owners 2 alice.pub bob.pub --key buyer.priv
            dgt dec send buyer.pub 100 --tid opening --key alice.priv",
        );
        self
    }

    /// The seller's bonds and coins.
    fn of_seller(&self) -> [String; 2] {
        let account = self.0.user().json("dgt dec account show joint.pub");
        [&account["tokens"][0]["amount"], &account["balance"]].map(|it| it.as_str().unwrap().to_owned())
    }
}

#[track_caller]
fn assert_unpaid(text: &str, words: &str) {
    assert_says(text, words);
    assert!(!text.contains("paid") && !text.contains("sold"), "{text}");
}

#[test]
#[ignore = "slow"]
fn each_step_of_a_trade_says_how_it_stands() {
    let bank = Bank::new().with_bonds();
    let (user, offer) = (bank.0.user(), format!("{OFFER} --by joint.pub --tid T"));
    let status = |account: &str| user.json(&format!("dgt dec transfer T --by {account}.pub"));
    let accept = format!("{ACCEPT} --by buyer.pub --key alice.priv");
    assert_says(&bank.refuses(&accept), "has opened no offer T");
    let first = format!("{offer} --until 1d --key bank1.priv");
    let pending = "1 of 2 have approved T, nothing offered yet: offer 40 of BOND for 90 coins";
    assert_unpaid(&bank.exits(4, &first), pending);
    assert_unpaid(&bank.exits(4, &first), pending);
    assert_says(&bank.refuses(&accept), "still awaits the approval of the seller's owners");
    let shorter = bank.fails(&format!("{offer} --until 1h --key bank2.priv"));
    assert_says_all(
        &shorter,
        &[
            "has a different end time than the pending order, and was not counted",
            "dgt dec approve T --by <joint>",
        ],
    );

    let opened = user.run(&format!("{offer} --until 1d --key bank2.priv"));
    assert_eq!(opened.code, Some(0), "{opened:?}");
    assert_unpaid(&opened.stdout, "the offer is open");
    let is_open = "the offer T has been open since 2";
    assert_unpaid(&bank.exits(0, &first), is_open);
    assert_unpaid(&bank.exits(0, "dgt dec approve T --by joint.pub --key bank3.priv"), is_open);
    assert_unpaid(&bank.exits(5, "dgt dec approve T --key bank3.priv"), is_open);
    assert_unpaid(&bank.fails(&first.replace("90", "91")), "NOT executed, and needs another transfer id");
    assert_says(&bank.refuses("dgt dec transfer T --by joint.pub --proof"), "is offered");
    let open = status("joint");
    assert_eq!([&open["status"], &open["execution"]], [&json!("offered"), &json!(null)]);
    let until = &open["offer"]["order"]["until"];
    assert_says(&opened.stdout, &format!(" until {}", until.as_str().unwrap()));
    assert_eq!(open["offer"]["approved_by"].as_array().unwrap().len(), 2);
    let proof = format!("dgt transaction proof {}", open["offer"]["transaction"].as_str().unwrap());
    assert_says(&bank.says(&proof), "proves only that an offer was opened");
    let listed = user.json("dgt dec trade list buyer.pub");
    assert_eq!([&listed[0]["id"], &listed[0]["issuer"]], ["T", &bank.account("admin").to_string()]);
    assert_eq!(user.json("dgt dec trade list alice.pub"), json!([]));

    let cheaper = bank.fails(&accept.replace("90", "9"));
    assert_says_all(&cheaper, &["The offer is 40 of BOND for 90 coins", "nothing was paid"]);
    let advised = format!("{} --key alice.priv", suggested(&opened.stderr, "dgt dec trade accept"));
    assert_says_all(&bank.exits(2, &advised), &["--issuer ACCOUNT", "The issuer of BOND is <admin>"]);
    let approved = bank.exits(4, &format!("{advised} --issuer admin.pub"));
    assert_says(&approved, "1 of 2 have approved T, nothing paid yet: buy");
    assert_eq!(bank.of_seller(), ["100", "100"]);
    let bought = ["the issuer of BOND is <admin>", "bought 40 of BOND for 90 coins from <joint> for <buyer>"];
    assert_says_all(&bank.approve("T --by buyer.pub", "bob"), &bought);

    assert_says(&bank.exits(0, &accept), "already paid at 2");
    assert_says(&bank.fails(&format!("{accept} --tid other")), "paid for under another transfer id");
    assert_says_all(&bank.exits(0, &first), &["the offer was accepted and paid at 2", "sold 40 of BOND"]);
    assert_says(&bank.exits(5, "dgt dec cancel T --by joint.pub --key bank3.priv"), "too late to reject");
    assert_eq!([&status("joint")["status"], &status("buyer")["status"]], ["done", "done"]);
    assert_eq!(bank.of_seller(), ["60", "190"]);
    user.ok("dgt dec transfer T --by joint.pub --proof > sold.json");
    assert_says(&user.ok("dgt verify-proof sold.json --network net/network.toml"), "outcome: paid");
}

#[test]
#[ignore = "slow"]
fn an_exchange_by_files_is_refused_for_an_account_with_several_signers() {
    let bank = Bank::new().with_bonds();
    let offer =
        "dgt dec exchange offer BOND 40 --to alice.pub --by joint.pub --tid X --price 90 --key bank2.priv";
    assert_says_all(&bank.exits(2, offer), &["<joint> needs 2 approvals", "use `dgt dec trade`"]);

    // Only a program can leave a transfer with a price pending.
    let (quantity, price) = (Quantity::Amount(40.into()), Some(90.into()));
    let order =
        Order::TokenTransfer { token: "BOND".parse().unwrap(), to: bank.account("bob"), quantity, price };
    let (by, tid) = (Some(bank.account("joint")), "P".parse::<Label>().ok());
    let transaction = Ticket { by, tid, ..Ticket::new(order, now_ms()) }.transaction(bank.account("bank1"));
    bank.0.commit(0, &fresh(&bank.private_key("bank1"), [transaction]));
    assert_says(&bank.says("dgt dec approvals P"), "nobody has to pay that price");
    let refusal = bank.refuses(&format!("{} --key bank2.priv", bank.approval("P --by joint.pub")));
    assert_says(&refusal, "names a price of 90, but nobody has to pay that price");
    assert_eq!(bank.of_seller(), ["100", "100"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn an_offer_that_has_ended_says_so_to_both_sides() {
        let bank = Bank::new().with_bonds();
        bank.says(&format!(
            "for key in bank1 bank2; do {OFFER} --until 1d --by joint.pub --tid T --for-approval --key $key.priv; done"
        ));
        bank.says(&format!("{ACCEPT} --by buyer.pub --for-approval --key alice.priv"));
        let cancel = "dgt dec cancel T --by joint.pub";
        assert_unpaid(&bank.fails(&format!("{cancel} --key alice.priv")), "T is not confirmed as closed");
        assert_eq!(bank.0.user().json("dgt dec transfer T --by joint.pub")["status"], "offered");
        bank.says("dgt dec govern joint.pub --freeze --key admin.priv");
        let cancelled = bank.exits(0, &format!("{cancel} --key bank3.priv"));
        assert_says_all(&cancelled, &["T is void for ever for <joint>", "the offer T was cancelled at 2"]);
        bank.says("dgt dec govern joint.pub --unfreeze --key admin.priv");
        let late = bank.fails(&format!("{} --key bob.priv", bank.approval("T --by buyer.pub")));
        assert_says(&late, "this order can no longer pay, because the offer that it accepts is cancelled");
        assert!(!late.contains("dgt dec approve"), "{late}");
        let again = format!("{OFFER} --until 1d --by joint.pub --tid T --key bank1.priv");
        assert_unpaid(&bank.fails(&again), "a new offer needs another");

        // The token's issuer needs no co-signer, and has none of its tokens.
        let short = format!("{OFFER} --until 2s --tid=-E --key admin.priv");
        assert_says(&bank.says(&short), " -- <admin> -E BOND 40");
        let ask = "dgt dec send bob.pub 0.01 --tid $(date +%s%N) --key alice.priv
            dgt dec transfer --by admin.pub -- -E";
        bank.0.user().wait_for(ask, "status: expired");
        assert_unpaid(&bank.fails(&short), "the offer -E has expired");
        assert_unpaid(
            &bank.fails(&format!("{OFFER} --until 400d --tid L --key admin.priv")),
            "nothing was offered",
        );
        assert_eq!(bank.0.user().json("dgt dec trade list"), json!([]));
        assert_eq!(bank.of_seller(), ["100", "100"]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_co_signer_who_forgets_the_account_trades_nothing() {
        let bank = Bank::new().with_bonds();
        // Only an account for which a key has signed can cause a refusal.
        bank.says(
            "for key in bank1 bank2; do dgt dec send bob.pub 1 --by joint.pub --tid S --for-approval --key $key.priv; done",
        );
        bank.says(&format!("{OFFER} --until 1d --by joint.pub --tid T --for-approval --key bank1.priv"));
        let slip = format!("{OFFER} --until 1d --tid T --key bank2.priv");
        assert_says_all(
            &bank.exits(2, &slip),
            &["--by may be missing", "pending for <joint>", "dgt dec approve T"],
        );
        bank.approve("T --by joint.pub", "bank3");
        assert_says_all(&bank.exits(2, &slip), &["--by may be missing", "already used by <joint>"]);
        assert_says(
            &bank.refuses(&format!("{ACCEPT} --key alice.priv")),
            "add --by <buyer>, or name the buyer's role with --as",
        );
        assert_eq!(bank.0.user().json("dgt dec trade list").as_array().unwrap().len(), 1);

        // The buyer has used the offer's id for a payment.
        bank.says(
            "for key in alice bob; do dgt dec send bob.pub 1 --by buyer.pub --tid T --for-approval --key $key.priv; done",
        );
        assert_says(
            &bank.fails(&format!("{ACCEPT} --by buyer.pub --key alice.priv")),
            "needs another id in --tid",
        );
        bank.says(&format!(
            "for key in alice bob; do {ACCEPT} --by buyer.pub --tid T2 --for-approval --key $key.priv; done"
        ));
        assert_eq!(bank.of_seller(), ["60", "189"]);
        // This finds the seller's order, and does not close the id of the key's own account instead.
        assert_says(&bank.exits(5, "dgt dec cancel T --key bank1.priv"), "too late to reject");
    }
}
