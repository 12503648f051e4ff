//! An approval names what was checked, and a cancellation succeeds only if the order can never pay.

use dgt_client::{Approval, PaymentError};
use tests::user::{assert_says, assert_says_all};

use super::wallet_of;
use crate::applications::money::bank::Bank;

fn order(tid: &str, amount: u64) -> String {
    format!("dgt dec send bob.pub {amount} --by joint.pub --tid {tid} --for-approval --key bank1.priv")
}

#[test]
fn w4_a_script_approves_only_the_order_and_the_issuer_that_it_names() {
    let bank = Bank::new();
    bank.open_joint("joint");
    bank.says(&order("T", 10));
    let checked = bank.approval("T --by joint.pub");
    bank.says(&format!("dgt dec cancel T --withdraw --by joint.pub --key bank1.priv; {}", order("T", 99)));
    assert_says_all(
        &bank.exits(2, "dgt dec approve T --key bank2.priv"),
        &["nothing was approved", "add --transaction"],
    );
    assert_says(&bank.refuses(&format!("{checked} --key bank2.priv")), "T now belongs to another order");
    assert_eq!(bank.balance("joint"), "100");
    assert_says(&bank.approve("T --by joint.pub", "bank2"), "paid 99 from <joint> to <bob>");

    bank.says(
        "dgt dec token define GOLD --key bob.priv
        dgt dec token mint GOLD 4 --tid mint --key bob.priv
        dgt dec trade offer GOLD 4 --to alice.pub --price 40 --until 1d --tid sale --key bob.priv",
    );
    let accept = "dgt dec trade accept bob.pub sale GOLD 4 --price 40 --key alice.priv";
    assert_says_all(&bank.exits(2, accept), &["nothing was sent", "--issuer"]);
    assert_says(&bank.refuses(&format!("{accept} --issuer bank1.pub")), "the issuer of GOLD is <bob>");
    assert_eq!(bank.balance("alice"), "900");
    bank.says(&format!("{accept} --issuer bob.pub"));
    assert_eq!(bank.balance("alice"), "860");
}

#[test]
fn w5_cancel_succeeds_only_if_the_id_is_void_for_ever() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let cancel =
        |words: &str, signer: &str| format!("dgt dec cancel {words} --by joint.pub --key {signer}.priv");
    bank.says(&["A", "B", "C"].map(|tid| order(tid, 10)).join("; "));

    // The maker and the third owner are still enough.
    let approval = bank.approval("A --by joint.pub");
    assert_says(&bank.exits(5, &cancel("A", "bank2")), "A is still pending, 1 of 2");
    assert_says(&bank.prints(&cancel("A", "bank3")), "A is void for ever for <joint>");
    assert_says(&bank.refuses(&format!("{approval} --key bank2.priv")), "rejected for ever");
    assert_says(&bank.prints(&cancel("B", "bank1")), "B is void for ever for <joint>");
    assert_says(&bank.refuses(&order("B", 10)), "rejected for ever");
    assert_eq!(bank.balance("bob"), "0");

    assert_says_all(&bank.prints(&cancel("C --withdraw", "bank2")), &["C is still pending", "can still pay"]);
    bank.approve("C --by joint.pub", "bank3");
    assert_says(&bank.exits(5, &cancel("C", "bank1")), "too late to reject: already paid");
    assert_says(&bank.exits(5, &cancel("C --withdraw", "bank1")), "too late to withdraw");
    assert_eq!(bank.balance("bob"), "10");
}

#[test]
fn w4_w5_the_library_approves_what_was_listed_and_cancels_for_ever() {
    let bank = Bank::new();
    bank.open_joint("joint");
    let (joint, bob) = (bank.account("joint"), bank.account("bob"));
    let [maker, checker] = ["bank1", "bank2"].map(|name| wallet_of(&bank, name).of_account(joint));
    assert!(matches!(maker.approve(bob, 10.into(), "T"), Ok(Approval::Pending(_))));
    let checked = checker.pending().next().unwrap().unwrap();
    assert_eq!(maker.withdraw("T").unwrap().pending, None);
    let withdrawn = checker.approve_pending(&checked);
    assert!(matches!(withdrawn, Err(PaymentError::NotPending(_))), "{withdrawn:?}");
    assert!(matches!(maker.approve(bob, 99.into(), "T"), Ok(Approval::Pending(_))));
    let replaced = checker.approve_pending(&checked);
    assert!(matches!(replaced, Err(PaymentError::StillPending { .. })), "{replaced:?}");

    let outvoted = checker.cancel("T");
    assert!(matches!(outvoted, Err(PaymentError::StillPending { .. })), "{outvoted:?}");
    assert!(maker.cancel("T").unwrap().is_void());
    let again = maker.approve(bob, 99.into(), "T");
    assert!(matches!(again, Err(PaymentError::TransferIdUsed(_))), "{again:?}");
    assert_eq!(bank.balance("joint"), "100");
}
