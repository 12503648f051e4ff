//! A member regains an account whose owners are gone, but one admin key does not undo four eyes at once.

use ledger_types::setting::APPROVAL_THRESHOLD;
use tests::money::pay;
use tests::user::assert_says;
use txfamilies::UnsignedTransaction;
use txfamilies::dec::{AccountOptions, ClaimPayload, ClaimVerb, Command};
use txfamilies::settings::propose;
use txfamilies::user::Verb;

use super::world::{CHECKER, COINS, DAY_MS, DESK, MAKER, Party, TREASURY, VAULT, World, account, signers};
use crate::execution::members::{OK, change, public};

/// The payload about one of beta's accounts.
pub(super) fn about(party: Party, verb: ClaimVerb) -> UnsignedTransaction {
    let role = party.strip_prefix("beta:").map(str::to_owned);
    ClaimPayload { member: public("beta"), role, verb }.transaction()
}

fn claim(party: Party) -> UnsignedTransaction {
    about(party, ClaimVerb::Claim(None))
}

/// Whether the role or member can pay alone from its account.
fn is_regained(world: &mut World, party: Party) -> bool {
    let tid = world.site.now_ms.to_string();
    world.approve(party, (party, &tid), pay(account(DESK), 100)) == OK
}

#[test]
fn a_second_members_vote_returns_an_account_whose_owners_have_left() {
    let mut world = World::under(6);
    for owner in ["ann", "bob"] {
        world.site.ok("beta", change(owner, 2, Verb::Remove));
    }
    assert_says(&world.send("admin", claim(VAULT)), "has made no such claim");
    assert_says(&world.send("operator", claim(VAULT)), "not one of the network's voters");
    assert_says(&world.send(VAULT, claim(VAULT)), "takes no transactions for a role");
    for _ in 0..2 {
        assert_eq!(world.send("beta", claim(VAULT)), OK);
        assert_eq!(world.events(&["status", "votes"]), ["dec/claim pending 1"]);
    }
    assert!(!is_regained(&mut world, VAULT));
    let for_itself = about(VAULT, ClaimVerb::Claim(Some(signers(1, &["admin"]))));
    assert_says(&world.send("admin", for_itself), "has made no such claim");

    assert_eq!(world.send("admin", claim(VAULT)), OK);
    assert_eq!(world.events(&["status", "votes"]), ["dec/claim done 2"]);
    assert!(is_regained(&mut world, VAULT));
    assert_eq!(world.coins(VAULT), COINS - 1);
    assert_says(&world.send("beta", claim(VAULT)), "already has these owners");
}

#[test]
fn a_member_alone_waits_a_week_for_the_owners_that_it_named() {
    let mut world = World::under(6);
    let owners = Some(signers(2, &["ann", "bob"]));
    world.command("beta", Command::Open { options: AccountOptions::default(), owners });
    assert_eq!(world.send("beta", about("beta", ClaimVerb::Claim(Some(signers(1, &["ann"]))))), OK);
    world.site.now_ms += 6 * DAY_MS;
    // Other owners make another claim, whose week begins now.
    let made_ms = world.site.now_ms;
    for time_ms in [made_ms, made_ms + 2 * DAY_MS, made_ms + 7 * DAY_MS - 1] {
        world.site.now_ms = time_ms;
        assert_eq!(world.send("beta", claim("beta")), OK);
        assert_eq!(world.events(&["status"]), ["dec/claim pending"]);
    }
    assert_eq!(world.send("beta", claim("beta")), OK);
    assert!(is_regained(&mut world, "beta"));
}

#[test]
fn no_wait_replaces_the_votes_that_a_setting_needs() {
    let mut world = World::under(6);
    world.site.vote_for(&["admin", "beta", "gamma"]);
    world.site.ok("admin", propose(APPROVAL_THRESHOLD, "3", ""));
    let votes = |world: &mut World, members: &[Party]| {
        members.iter().for_each(|member| assert_eq!(world.send(*member, claim(TREASURY)), OK));
        world.events(&["status", "votes"]).concat()
    };
    assert_eq!(votes(&mut world, &["beta", "admin"]), "dec/claim pending 2");
    world.site.now_ms += 29 * DAY_MS;
    assert_eq!(votes(&mut world, &["beta"]), "dec/claim pending 2");
    assert_eq!(world.send("admin", about(TREASURY, ClaimVerb::Withdraw)), OK);
    assert_eq!(votes(&mut world, &["gamma"]), "dec/claim pending 2");
    world.site.now_ms += DAY_MS;
    assert_says(&world.send("admin", claim(TREASURY)), "has made no such claim");

    assert_eq!(votes(&mut world, &["beta", "gamma"]), "dec/claim pending 2");
    assert_eq!(world.send("beta", about(TREASURY, ClaimVerb::Withdraw)), OK);
    assert_says(&world.send("admin", claim(TREASURY)), "has made no such claim");
    assert_eq!(votes(&mut world, &["beta", "gamma", "admin"]), "dec/claim done 3");
}

#[test]
fn a_claim_ends_with_its_membership() {
    let mut world = World::under(6);
    world.site.vote_for(&["admin", "beta", "gamma"]);
    assert_eq!(world.send("beta", claim(TREASURY)), OK);
    world.site.vote_for(&["admin", "gamma"]);
    assert_says(&world.send("admin", claim(TREASURY)), "has made no such claim");
}

#[test]
fn the_old_owners_approvals_do_not_count_for_the_new_ones() {
    let mut world = World::under(6);
    let payment = pay(account("ann"), 100);
    assert_eq!(world.approve(MAKER, (TREASURY, "old"), payment.clone()), OK);
    for member in ["beta", "admin"] {
        assert_eq!(
            world.send(member, about(TREASURY, ClaimVerb::Claim(Some(signers(2, &[MAKER, DESK]))))),
            OK
        );
    }
    assert_says(&world.approve(CHECKER, (TREASURY, "old"), payment.clone()), "not authorized");
    assert_eq!(world.approve(DESK, (TREASURY, "old"), payment), OK);
    assert_eq!(world.coins(TREASURY), COINS);
}

#[test]
fn an_account_that_is_in_use_can_get_four_eyes() {
    let mut world = World::under(6);
    assert!(is_regained(&mut world, DESK));
    for member in ["beta", "admin"] {
        assert_eq!(
            world.send(member, about(DESK, ClaimVerb::Claim(Some(signers(2, &[MAKER, CHECKER]))))),
            OK
        );
    }
    let owners = format!("dec/claim {} {},{} 2", account("beta"), account(MAKER), account(CHECKER));
    assert_eq!(world.events(&["claimant", "owners", "owners_needed"]), [owners]);
    assert!(!is_regained(&mut world, DESK));
}

#[test]
fn only_an_existing_account_gets_valid_owners() {
    let mut world = World::under(6);
    let to = |party, needed| about(party, ClaimVerb::Claim(Some(signers(needed, &["ann"]))));
    assert_says(&world.send("beta", to("beta:nobody", 1)), "does not exist");
    assert_says(&world.send("beta", to(VAULT, 2)), "1 to 16 distinct signers");
    assert_says(&world.send("beta", to("beta:No Role", 1)), "the name of a role");
    assert_says(&World::under(5).send("beta", claim(VAULT)), "no transaction family dgt_claim");
}
