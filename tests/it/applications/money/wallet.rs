//! What `dgt dec` says, and the slips that it stops.

use std::io::{Read as _, Write as _};
use std::process::Stdio;

use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, PublicKey};
use tests::binary::Ran;
use tests::load::key;
use tests::tools;
use tests::user::{assert_says, assert_says_all, suggested};

use crate::applications::money::bank::Bank;

impl Bank {
    /// Runs a command in a terminal. When it asks, runs `meanwhile`, and then answers.
    pub(super) fn asked(&self, line: &str, meanwhile: &str, answer: &str) -> Ran {
        tools::require("script");
        let mut script =
            self.0.user().command(&format!("script --quiet --return --command '{line}' /dev/null"));
        let mut child = script.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let (mut keyboard, mut screen) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
        let mut shown = Vec::new();
        while !shown.ends_with(b"[y/N] ") {
            let read = (&mut screen).take(1).read_to_end(&mut shown).unwrap();
            assert_eq!(read, 1, "no question in {}", String::from_utf8_lossy(&shown));
        }
        self.says(meanwhile);
        writeln!(keyboard, "{answer}").unwrap();
        screen.read_to_end(&mut shown).unwrap();
        let stdout = self.named(&String::from_utf8_lossy(&shown));
        Ran { code: child.wait().unwrap().code(), stdout, stderr: String::new() }
    }
}

#[test]
#[ignore = "slow"]
fn every_command_says_who_paid_whom_how_much() {
    let bank = Bank::new();
    for (command, key, words) in [
        ("send bob.pub 100.5 --tid T", "alice", "paid 100.5 from <alice> to <bob>, transfer id T\n"),
        ("send bob.pub 1 --tid U", "alice", "paid 1 from <alice> to <bob>, transfer id U\n"),
        ("send bob.pub 1 --tid V", "alice", "paid 1 from <alice> to <bob>, transfer id V\n"),
        (
            "hold H bob.pub 7 --until 1d --arbiter bank1.pub --tid H1",
            "alice",
            "held 7 from <alice> for <bob> as H until 2",
        ),
        ("release H --payer alice.pub --tid H2", "bank1", "paid 7 of the hold H from <alice> to <bob>"),
        ("hold H bob.pub 8 --until 1d --tid H3", "alice", "Z, no arbiter"),
        ("refund H --payer alice.pub --tid H4", "bob", "refunded 8 of the hold H for <bob> to <alice>"),
        (
            "buy $(dgt dec sell bike 2 --key bob.priv) 2 --tid bike",
            "alice",
            "paid 2 from <alice> to <bob> for the",
        ),
        ("token define GOLD", "bank1", "done: define fungible token GOLD"),
        (
            "token mint GOLD 9 --to bob.pub --tid G1",
            "bank1",
            "minted 9 of GOLD from its issuer <bank1> to <bob>",
        ),
        ("token transfer GOLD 2 --to alice.pub --tid G2", "bob", "paid 2 of GOLD from <bob> to <alice>"),
        ("token burn GOLD 1 --tid G3", "bob", "burnt 1 of GOLD from <bob>"),
        ("exchange offer GOLD 3 --to alice.pub --price 4 2>&1 > offer", "bob", "nothing was paid yet"),
        ("exchange accept offer GOLD 3 --price 4 2>&1 > deal", "alice", "nothing was paid yet"),
        (
            "exchange settle deal GOLD 3 --price 4",
            "bob",
            "paid 3 of GOLD from <bob> to <alice>\npaid 4 from <alice>",
        ),
        (
            "burn 5 --tid B --for-approval",
            "bank1",
            "1 of 2 have approved B, nothing paid yet: burn 5 from the foundation pool",
        ),
        (
            "payout minting 6 --to bob.pub --tid P --for-approval 2>&1",
            "bank1",
            "\n  dgt dec approve P --payout",
        ),
        (
            "send bank1.pub 1 --tid W --wait 0 2>&1",
            "alice",
            "nothing is paid or changed until the batch is committed",
        ),
    ] {
        assert_says(&bank.prints(&format!("dgt dec {command} --key {key}.priv")), words);
    }
    assert_says(&bank.approve("B --by consortium.pub", "bank2"), "burnt 5 from the foundation pool");
    assert_says(&bank.approve("P --payout", "bank3"), "paid 6 from the minting pool to <bob>, transfer id P");
    assert_eq!(bank.balance("bob"), "121.5");
    assert_says(
        &bank.refuses("dgt dec send alice.pub 1 --tid own --key alice.priv"),
        "<alice> is both payer and payee",
    );
    let too_much = "dgt dec send bob.pub 5000 --tid much --key alice.priv";
    assert_says(&bank.refuses(too_much), "\nnothing was paid from ");
    let bgt = bank.prints("dgt bgt set anna 9; dgt bgt set boris 0; dgt bgt trans anna boris 4");
    assert_says(&bgt, "\npaid 4 from anna to boris\n");
}

#[test]
#[ignore = "slow"]
fn a_co_signer_who_forgets_the_account_pays_nothing() {
    let bank = Bank::new();
    bank.open_joint("joint");
    bank.says(
        "dgt dec send bank2.pub 500 --tid savings --key alice.priv
        for bank in 1 2; do dgt dec payout foundation 5000 --tid P1 --for-approval --key bank$bank.priv; done
        dgt dec payout minting 30 --to bob.pub --tid P2 --for-approval --key bank1.priv",
    );
    for (account, tid) in [("consortium", "S1"), ("joint", "S2")] {
        // With this, bank2 has signed for the account. And the consortium's begins with a spend period of 1 s.
        bank.says(&format!(
            "for bank in 1 2; do
                dgt dec account set --spend-period 0 --by {account}.pub --tid period --for-approval --key bank$bank.priv
            done
            dgt dec send bob.pub 30 --by {account}.pub --tid {tid} --for-approval --key bank1.priv"
        ));
        let slip = format!("dgt dec send bob.pub 30 --tid {tid} --key bank2.priv");
        let hold = format!("dgt dec hold H bob.pub 3 --until 1d --tid {tid} --key bank2.priv");
        for line in [&slip, &hold] {
            assert_says_all(&bank.exits(2, line), &["--by may be missing", &format!("--by <{account}>")]);
        }
        let approve = format!(
            "{} --transaction {} --key bank3.priv",
            suggested(&bank.run(&slip).stderr, "dgt dec approve"),
            bank.pending_transaction(&format!("{tid} --by {account}.pub"))
        );
        assert_says(&bank.prints(&approve), &format!("paid 30 from <{account}> to <bob>"));
        assert_says(&bank.exits(2, &slip), &format!("is already used by <{account}>"));
    }
    assert_says(
        &bank.exits(2, "dgt dec send bob.pub 30 --tid P2 --key bank2.priv"),
        "dgt dec approve P2 --payout",
    );
    assert_eq!([bank.balance("bank2"), bank.balance("bob")], ["500", "60"]);
    // Payers may still share an id.
    bank.says(
        "dgt dec send bob.pub 1 --tid P2 --key alice.priv
        for tid in P2 S1; do dgt dec send bob.pub 1 --tid $tid --by bank2.pub --key bank2.priv; done",
    );
    assert_eq!(bank.balance("bob"), "63");
    assert_says(&bank.exits(2, "dgt dec send bob.pub 7 --tid 's3 ' --key bank2.priv"), "end with a space");
}

#[test]
#[ignore = "needs script"]
fn a_person_approves_only_what_was_shown() {
    let bank = Bank::new();
    bank.open_joint("joint");
    bank.says("dgt dec send bob.pub 1 --by joint.pub --tid S --for-approval --key bank1.priv");
    let approve = "dgt dec approve S --key bank2.priv";
    let declined = bank.asked(approve, "true", "");
    assert!(
        declined.code == Some(1) && declined.stdout.contains("pay 1 from <joint> to <bob>"),
        "{declined:?}"
    );
    let swap = "dgt dec cancel S --withdraw --by joint.pub --key bank1.priv
        dgt dec send bank1.pub 99 --by joint.pub --tid S --for-approval --key bank1.priv";
    let cheated = bank.asked(approve, swap, "y");
    assert!(
        cheated.code == Some(1) && cheated.stdout.contains("differs from the pending order"),
        "{cheated:?}"
    );
    assert_eq!(bank.balance("joint"), "100");
    assert_says(&bank.asked(approve, "true", "y").ok(), "paid 99 from <joint> to <bank1>");

    let pay = format!("dgt dec send {} 1 --key alice.priv", bank.key("bob"));
    assert_says(&bank.asked(&pay, "true", "n").stdout, "has no account yet; it would be <bob>");
    assert_eq!(bank.balance("bob"), "0");
    assert_says(&bank.asked(&pay, "true", "y").ok(), "paid 1 from <alice> to <bob>");
}

/// The keys that differ from `key` in one hex digit.
fn typos(key: &PrivateKey) -> Vec<PublicKey> {
    let right = key.public_key().to_string();
    let typo = |at: usize, digit| format!("{}{digit:x}{}", &right[..at], &right[at + 1..]);
    let all = (0..right.len()).flat_map(|at| (0..16).map(move |digit| typo(at, digit)));
    all.filter(|typo| *typo != right).map(|typo| typo.parse().unwrap()).collect()
}

#[test]
#[ignore = "slow"]
fn what_cannot_be_anybodys_key_is_refused_in_every_role() {
    let bank = Bank::new();
    let [edwards, koblitz] = [Curve::Ed25519, Curve::Secp256k1].map(|curve| typos(&key(curve, "typos")));
    let passing =
        |keys: &[PublicKey]| keys.iter().filter(|key| key.has_private_key()).count() * 100 / keys.len();
    assert!((4..9).contains(&passing(&edwards)) && (42..56).contains(&passing(&koblitz)));
    let no_point = |keys: &[PublicKey]| keys.iter().find(|key| !key.is_usable()).unwrap().to_string();
    let mixed_order =
        edwards.iter().find(|key| key.is_usable() && !key.has_private_key()).unwrap().to_string();
    let small_order = format!("01{}", "00".repeat(31));
    bank.says(&format!("echo {mixed_order} > typo.pub"));
    for wrong in
        [no_point(&edwards), no_point(&koblitz), mixed_order.to_uppercase(), small_order, "typo.pub".into()]
    {
        assert_says(
            &bank.refuses(&format!("dgt dec send {wrong} 1 --tid T --key alice.priv")),
            "this is not a valid",
        );
    }
    assert_says(&bank.refuses("dgt dec account id typo.pub"), "this is not a valid");
    let network = bank.0.status(0)["network_id"].as_str().unwrap().to_owned();
    for command in [
        "send KEY 1 --tid T",
        "hold H KEY 1 --until 1d --tid T",
        "hold H bob.pub 1 --until 1d --arbiter KEY --tid T",
        "faucet KEY 1",
        "payout sale 1 --to KEY --tid T",
        "token mint GOLD 1 --to KEY --tid T",
        "token transfer GOLD 1 --to KEY --tid T",
        "exchange offer GOLD 1 --price 1 --to KEY",
        "sell bike 1 --customer KEY",
        "account open --owners 1 bob.pub KEY",
        "appoint --admin KEY",
        "appoint --signers 1 KEY",
        "alias name KEY",
    ] {
        for (wrong, cause) in [(&mixed_order, "this is not a valid"), (&network, "the network's id")] {
            assert_says(
                &bank.refuses(&format!("dgt dec {} --key alice.priv", command.replace("KEY", wrong))),
                cause,
            );
        }
    }
    let emission =
        "sed s/admin.pub/typo.pub/ coin.toml > typo.toml; dgt dec emission typo.toml --key alice.priv";
    assert_says(&bank.refuses(emission), "this is not a valid");
    assert_eq!(bank.balance("alice"), "1000");

    let (key, account) = (bank.key("bob"), bank.account("bob"));
    let by_key = format!("dgt dec send {} 1 --tid K --key alice.priv", key.trim());
    assert_says(&bank.0.user().run(&by_key).failed(2), &format!("write the account's id, {account}"));
    bank.says(&format!("dgt dec send {account} 1 --tid T --key alice.priv"));
    assert_eq!(bank.says(&by_key), "");
    assert_eq!(bank.balance("bob"), "2");
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn approve_finds_the_one_command_or_says_why_not() {
        let bank = Bank::new();
        bank.open_joint("one");
        bank.open_joint("two");
        let approve = |rest: &str, key: &str| format!("dgt dec approve {rest} --key {key}.priv");
        let enter = |order: &str| bank.run(&format!("dgt dec {order} --for-approval --key bank1.priv"));
        let first = enter("send bob.pub 10 --by one.pub --tid=\"-it's 1\"");
        assert_says(&bank.named(&first.stdout), "nothing paid yet: pay 10 from <one> to <bob>");
        let transaction = bank.0.user().json("dgt dec approvals")[0]["transaction"].take();
        let flags = format!(" --transaction {transaction} --key bank2.priv -- ");
        let odd = suggested(&first.stderr, "dgt dec approve").replace(" -- ", &flags);
        assert_says(&bank.prints(&odd), "paid 10 from <one> to <bob>");

        enter("send bob.pub 1 --by one.pub --tid S").ok();
        assert_says(&bank.prints(&approve("S", "bank1")), "this key has already approved S");
        assert_says(&bank.refuses(&approve("S", "alice")), "is not one of that payer's signers");
        assert_says(&bank.exits(2, &approve("s", "bank2")), "no order with the transfer id s is pending");
        enter("send bob.pub 2 --by two.pub --tid S").ok();
        let both = bank.refuses(&approve("S", "bank2"));
        assert_says_all(&both, &["pay 1 from <one>", "pay 2 from <two>", "approve S --by <two>"]);
        let of_two = bank.approval("S --by two.pub");
        assert_says(&bank.prints(&format!("{of_two} --key bank2.priv")), "paid 2 from <two> to <bob>");
        assert_says(&bank.prints(&format!("{of_two} --key bank3.priv")), "already paid at 2");

        let checked = format!("S --transaction {}", bank.pending_transaction("S --by one.pub"));
        assert_says(
            &bank.prints("dgt dec cancel S --withdraw --by one.pub --key bank1.priv"),
            "S is not pending for <one>",
        );
        assert_says(&bank.refuses(&approve("S --by one.pub", "bank2")), "was withdrawn");
        enter("send bank1.pub 80 --by one.pub --tid S").ok();
        assert_says(&bank.refuses(&approve(&checked, "bank2")), "S now belongs to another order");

        enter("payout minting 1 --to bob.pub --tid P").ok();
        bank.says("dgt dec appoint --issuers 2 bank2.pub bank3.pub --key net/keys/admin.priv");
        assert_says(&bank.refuses(&approve("P", "bank2")), "the approvals of P for the pools have lapsed");

        // Nobody could retype the end of this hold.
        enter("hold H bob.pub 5 --until 14d --by two.pub --tid H1").ok();
        assert_says(&bank.approve("H1 --by two.pub", "bank2"), "held 5 from <two> for <bob>");
        enter("release H --by two.pub --tid H2").ok();
        let shown = bank.says(&format!("{} --key bank2.priv", bank.approval("H2 --by two.pub")));
        assert!(shown.starts_with("pay 5 of the hold H from <two> to <bob>"), "{shown}");
        assert_eq!([bank.balance("bob"), bank.balance("bank1")], ["17", "0"]);
    }
}
