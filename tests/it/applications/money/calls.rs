//! Owners who hold coins for a contract see what the coins are for.

use ledger_types::contract::{Callee, Contract};
use tests::load::fresh;
use tests::money::pay;
use tests::notes::{self, NOTES};
use tests::processors::address;
use tests::user::{assert_says, assert_says_all};
use tests::wait::now_ms;
use txfamilies::dec::{ContractCall, Ticket};

use crate::applications::money::bank::Bank;

impl Bank {
    fn with_notes(self) -> Self {
        let module = notes::module(NOTES);
        notes::store(&self.0, &module);
        let contract = Contract { calls: vec![Callee::Dec], ..notes::definition("notes", &module) };
        notes::define(&self.0, "notes", &contract);
        self.open_joint("joint");
        self
    }

    /// Bank 1 gives the first approval of a hold of 5 coins for a call, and shows the others the call `shown`.
    fn begin_hold(&self, (account, tid): (&str, &str), call: &ContractCall, shown: &ContractCall) {
        let hold = Ticket::new(call.hold(5.into(), now_ms() + 3_600_000), now_ms());
        let mut ticket = Ticket {
            by: Some(self.account(account)),
            tid: tid.parse().ok(),
            call: Some(shown.clone()),
            ..hold
        };
        let signed =
            |ticket: &Ticket| fresh(&self.private_key("bank1"), [ticket.transaction(self.account("bank1"))]);
        if !shown.is_for(ticket.instruction.order().unwrap()) {
            // Only a faulty validator would admit this call, and the decoder would drop it.
            assert_says(&self.0.client(0).try_submit(&[signed(&ticket)]).unwrap().text, "val.Value.call");
            ticket.call = None;
        }
        self.0.commit(0, &signed(&ticket));
    }

    fn has_note(&self, name: &str) -> bool {
        self.run(&format!("dgt state show {}", address("notes", name))).code == Some(0)
    }
}

fn call(payload: impl Into<Vec<u8>>) -> ContractCall {
    ContractCall { contract: "notes".into(), version: "1.0".into(), payload: payload.into() }
}

fn storing(name: &str) -> ContractCall {
    call(notes::note("notes", b's', address("notes", name), "for the bicycle").payload)
}

#[test]
#[ignore = "needs script"]
fn an_owner_sees_the_call_and_the_last_approval_makes_it() {
    let bank = Bank::new().with_notes();
    let rejected = call(format!("r{}\u{1b}[2K\nthe end", "x".repeat(20_000)));
    bank.begin_hold(("joint", "R"), &rejected, &rejected);
    let escaped = format!("r{}\\u{{1b}}[2K\\nthe end", "x".repeat(20_000));
    assert_eq!(bank.0.user().json("dgt dec approvals R")[0]["call"]["text"], escaped);
    let failed = bank.fails(&format!("{} --key bank2.priv", bank.approval("R --by joint.pub")));
    assert_says_all(&failed, &["the contract notes, version 1.0", &escaped, "R is still pending, 1 of 2"]);
    assert!(!failed.contains('\u{1b}'));

    bank.begin_hold(("joint", "L"), &storing("meant"), &storing("shown"));
    assert_says(
        &bank.refuses("dgt dec approve L --key bank2.priv"),
        "a contract call that dgt cannot show you",
    );
    assert_says(&failed, "reject the order:\n  dgt dec reject R");
    // Bank 2's key would sign these.
    let theft = Ticket::new(pay(bank.account("bank1"), 9_000), now_ms());
    let theft = Ticket { by: Some(bank.account("joint")), tid: "T".parse().ok(), ..theft };
    bank.0.commit(0, &fresh(&bank.private_key("bank1"), [theft.transaction(bank.account("bank1"))]));
    for (family, refusal) in
        [("dec", "a contract call that dgt cannot show you"), ("processor", "is not a contract")]
    {
        let payload = theft.transaction(bank.account("bank2")).payload.to_vec();
        let disguised = ContractCall { contract: family.into(), ..call(payload) };
        bank.begin_hold(("joint", family), &disguised, &disguised);
        let approval = bank.approval(&format!("{family} --by joint.pub"));
        assert_says(&bank.refuses(&format!("{approval} --key bank2.priv")), refusal);
    }
    assert_eq!(bank.balance("joint"), "100");

    bank.begin_hold(("joint", "S"), &storing("one"), &storing("one"));
    assert_says_all(&bank.approve("S --by joint.pub", "bank2"), &["for the bicycle'", "held 5 from <joint>"]);
    assert!(bank.has_note("one") && bank.balance("joint") == "95");

    // Bank 3 approves while bank 2 reads the call, so bank 2 gives the last approval without knowing it.
    bank.says(
        "dgt keygen all --key-dir .; dgt dec account open --owners 3 bank1.pub bank2.pub bank3.pub --key all.priv
        dgt dec send all.pub 5 --tid opening-all --key alice.priv",
    );
    bank.begin_hold(("all", "A"), &storing("two"), &storing("two"));
    let approval = bank.approval("A --by all.pub");
    let meanwhile = format!("{approval} --key bank3.priv; ! dgt state show {}", address("notes", "two"));
    assert_says(&bank.asked("dgt dec approve A --key bank2.priv", &meanwhile, "y").ok(), "held 5 from <all>");
    assert!(bank.has_note("two"));
}

#[test]
#[ignore = "needs script"]
fn a_hold_that_leaves_the_call_open_and_a_release_without_a_call_are_refused() {
    let bank = Bank::new().with_notes();
    let warning = ["could then call the contract and choose the terms", "--pay AMOUNT --by <joint> --tid ID"];
    let hold = |name: &str, parties: &str| {
        format!(
            "dgt dec hold {name} {parties} --until 1d --by joint.pub --tid {name} --for-approval --key bank1.priv"
        )
    };
    assert_says_all(&bank.asked(&hold("H", "contract:notes 5"), "true", "n").stdout, &warning);
    let refusal = bank.exits(2, &hold("H", "contract:notes 5"));
    assert_says_all(&refusal, &warning);
    assert_says_all(&refusal, &["If the hold is meant to allow any call, add --without-call"]);
    assert!(!bank.says(&hold("H", "contract:notes 5 --without-call")).contains("warning"));
    let approval = format!("{} --key bank2.priv", bank.approval("H --by joint.pub"));
    assert_says_all(&bank.exits(2, &approval), &warning);
    bank.exits(0, &format!("{approval} --without-call"));
    assert_says_all(&bank.exits(2, &hold("I", "bob.pub 5 --arbiter contract:notes")), &warning);
    bank.says(&hold("I", "bob.pub 5 --arbiter contract:notes --without-call"));
    let release = "dgt dec release H --by joint.pub --tid H2 --key bank1.priv";
    for gift in [release, "dgt dec send contract:notes 1 --tid gift --key alice.priv"] {
        assert_says_all(&bank.exits(2, gift), &["pays the contract notes without a call", "--without-call"]);
    }
    bank.exits(4, &format!("{release} --without-call"));
    assert_says(&bank.approve("H2 --by joint.pub", "bank2"), "paid 5 of the hold H from <joint>");
    let typo = bank.asked("dgt dec cancel i --by joint.pub --key bank1.priv", "true", "n").stdout;
    assert_says(
        &typo,
        "no pending order and no open offer under i, so this rejection stops no order or offer. These transfer ids are pending or open: I",
    );
    assert!(!bank.says("dgt dec cancel I --by joint.pub --key bank1.priv").contains("warning"));
    let harmless = [
        hold("J", "bob.pub 5"),
        "dgt dec hold K contract:notes 5 --until 1d --tid K --key alice.priv".to_owned(),
    ];
    let said = bank.says(&harmless.join("\n"));
    assert!(!said.contains("warning"), "{said}");
}
