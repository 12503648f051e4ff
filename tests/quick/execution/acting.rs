//! For whom a signer acts. A1 to A10 are the invariants in ledger/types/src/acting.rs. A6 is tested on the full site.

use ledger::execute::{Draft, Simulator};
use ledger_types::acting::{Actor, role_key};
use ledger_types::admin_keys::{AdminKeys, Step, UNVOTED, consent, consent_to_vote};
use ledger_types::contract::{self, ContractSetting};
use ledger_types::identity::{ALLOWED_KEYS, BATCH_SIGNER};
use ledger_types::proto::client as proto;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::receipt::Receipt;
use ledger_types::setting::{
    self, ADMIN_KEYS, APPROVAL_THRESHOLD, AUTHORIZED_KEYS, PROTOCOL, TRANSACTION_FAMILIES,
};
use ledger_types::{NetworkId, Protocol, PublicKey, nonce};
use tests::load::fresh;
use tests::notes::{call, definition, module};
use tests::tables::{create, index, put, put_texts};
use tests::users::terms;
use txfamilies::settings::{proposal_id, propose, vote};
use txfamilies::user::{Payload, Verb};
use txfamilies::{UnsignedTransaction, batch_of, bgt, identity};

use crate::execution::members::{OK, Site, change, named, public, write};

const RETIRED: &str = "was replaced, and signs nothing";
const USED: &str = "is or was an admin key";
const MEMBERS: [&str; 4] = ["admin", "beta", "gamma", "delta"];

type Consent = fn(NetworkId, &PublicKey, &PublicKey) -> String;

impl Site {
    /// A closed network of [`MEMBERS`], in which two votes decide. All but `delta` have opened their lines.
    fn consortium() -> Self {
        let mut site = Self::closed(5);
        site.deploy();
        site.define_who(true);
        site.vote_for(&MEMBERS);
        MEMBERS[..3].iter().for_each(|id| site.ok(id, propose(ADMIN_KEYS, &public(id).to_string(), "")));
        site.ok("admin", propose(APPROVAL_THRESHOLD, "2", ""));
        site
    }

    fn define_who(&mut self, roles: bool) {
        let code = module(include_str!("../../vectors/protocol-4/user.wat"));
        let mut who = ContractSetting::from(definition("who", &code));
        who.roles = roles;
        self.ok("admin", propose(&contract::key("who"), &who.to_json(), ""));
    }

    fn step(&self, id: &str, new: &str, consent: Consent) -> String {
        let (id, key) = (public(id), public(new));
        let signature = named(new).sign(consent(self.chain.slot(0).network_id, &id, &key).as_bytes());
        Step { id, new: Some((key, signature)) }.to_string()
    }

    fn replacement(&self, id: &str, new: &str) -> UnsignedTransaction {
        propose(ADMIN_KEYS, &self.step(id, new, consent), "")
    }

    /// Another member's proposal.
    fn motion(&self, id: &str, new: &str) -> UnsignedTransaction {
        propose(ADMIN_KEYS, &self.step(id, new, consent_to_vote), "")
    }

    fn vote_on(&self, id: &str, new: &str, accept: bool) -> UnsignedTransaction {
        vote(ADMIN_KEYS, &proposal_id(ADMIN_KEYS, &self.step(id, new, consent_to_vote), ""), accept)
    }

    /// `gamma` and `delta` make these the members.
    fn elect(&mut self, members: &[&str]) {
        let keys = Vec::from_iter(members.iter().map(|name| public(name).to_string())).join(",");
        self.ok("gamma", propose(AUTHORIZED_KEYS, &keys, ""));
        self.ok("delta", vote(AUTHORIZED_KEYS, &proposal_id(AUTHORIZED_KEYS, &keys, ""), true));
    }

    #[track_caller]
    fn assert_present(&self, id: &str, key: &str) {
        let value = self.chain.state(&setting::address(ADMIN_KEYS).to_string());
        assert_eq!(AdminKeys::read(value.as_deref()).present(&public(id)), public(key));
    }

    fn acting(&self, actor: &Actor, transaction: UnsignedTransaction) -> UnsignedTransaction {
        transaction.with_nonce(nonce::acting_as(
            self.chain.slot(0).network_id,
            actor,
            &self.now_ms.to_string(),
        ))
    }

    fn as_teller(&self, transaction: UnsignedTransaction) -> UnsignedTransaction {
        self.acting(&teller(), transaction)
    }

    #[track_caller]
    fn receipt(&mut self, signer: &str, transaction: UnsignedTransaction) -> Receipt {
        let batch = by(signer, transaction);
        assert_eq!(self.block(std::slice::from_ref(&batch)), [OK]);
        self.chain
            .reader()
            .receipt(&batch.transactions[0].header_signature.parse().unwrap())
            .unwrap()
            .unwrap()
    }
}

fn by(signer: &str, transaction: UnsignedTransaction) -> proto::Batch {
    fresh(&named(signer), [transaction])
}

fn teller() -> Actor {
    Actor::Role { member: public("beta"), role: "teller".into() }
}

/// It declares only the wallet's address, and only its owner can change it.
fn wallet(verb: bgt::Verb) -> UnsignedTransaction {
    bgt::Payload { verb, name: "till".into(), value: 1 }.transaction()
}

fn spend() -> UnsignedTransaction {
    wallet(bgt::Verb::Inc)
}

#[test]
fn a1_each_present_key_has_all_that_the_id_had() {
    let mut site = Site::consortium();
    site.ok("beta", wallet(bgt::Verb::Set));
    site.ok("beta", create("t", "k LONG"));
    site.enrol("beta", "ann", &["teller"], None);
    for (sequence, (old, new)) in (2..).zip([("beta", "second"), ("second", "third")]) {
        site.ok(old, site.replacement("beta", new));
        for owned in
            [spend(), put("t", &[&[1]]), change("ann", sequence, Verb::Change(terms("ann", &[], None)))]
        {
            site.refuses(old, owned.clone(), RETIRED);
            site.ok(new, owned);
        }
        assert_eq!(site.receipt(new, call("who", "")).data, [public("beta").to_string()]);
        site.ok("ann", write());
    }
    let head = site.chain.head();
    site.chain.rebuild();
    assert_eq!(site.chain.head(), head);
}

#[test]
fn a1_policies_and_identity_keys_see_the_id() {
    let mut site = Site::open(5);
    site.ok("admin", site.replacement("admin", "second"));
    site.ok("second", identity::Payload::policy("default", [(PermitKey, public("admin"))]).transaction());
    site.ok("second", write());
    site.refuses("beta", write(), "is not permitted");
}

#[test]
fn a2_a_retired_key_signs_nothing_and_never_returns() {
    let mut site = Site::consortium();
    assert_eq!(site.block(&[by("beta", site.replacement("beta", "second")), by("beta", write())]), [OK, OK]);
    site.ok("second", site.replacement("beta", "third"));
    for old in ["beta", "second"] {
        for transaction in [write(), propose("colour", "red", ""), site.replacement("beta", "fourth")] {
            site.refuses(old, transaction, RETIRED);
        }
        let carried = |signer: &str, batcher: &str| {
            batch_of(&named(batcher), vec![write().sign(&named(signer), &public(batcher))])
        };
        let outcomes = site.block(&[carried(old, "admin"), carried("admin", old)]);
        assert!(outcomes.iter().all(|it| it.contains(RETIRED)), "{outcomes:?}");
        site.refuses("third", site.replacement("beta", old), USED);
        site.refuses("admin", site.replacement("admin", old), USED);
    }
    let seats = [public("admin"), public("second"), public("gamma")].map(|key| key.to_string()).join(",");
    site.refuses("admin", propose(AUTHORIZED_KEYS, &seats, ""), "is a later key");

    // Nor can another member bring it back once its own is voted out.
    site.elect(&["admin", "gamma", "delta"]);
    for key in ["beta", "second", "third"] {
        site.refuses("admin", site.enrolment("admin", key, 1, terms("old", &[], None)), USED);
    }
}

#[test]
fn a3_a_replacement_changes_only_its_setting_and_the_open_proposals() {
    let mut site = Site::consortium();
    let changed = |receipt: Receipt| Vec::from_iter(receipt.state_changes.iter().map(|it| it.address));
    assert_eq!(
        changed(site.receipt("beta", site.replacement("beta", "second"))),
        [setting::address(ADMIN_KEYS)]
    );
    site.ok("admin", site.motion("beta", "voted"));
    let mut expected = [ADMIN_KEYS, setting::PROPOSALS].map(setting::address);
    expected.sort();
    assert_eq!(changed(site.receipt("gamma", site.vote_on("beta", "voted", true))), expected);
}

#[test]
fn a4_a_key_acts_only_by_its_consent() {
    let mut site = Site::consortium();
    let (network, id, key) = (site.chain.slot(0).network_id, public("beta"), public("second"));
    for (signer, text) in [
        ("beta", consent(network, &id, &key)),
        ("second", consent(network, &public("admin"), &key)),
        ("second", consent(NetworkId::ZERO, &id, &key)),
    ] {
        let step = Step { id, new: Some((key, named(signer).sign(text.as_bytes()))) }.to_string();
        for proposer in ["beta", "admin"] {
            site.refuses(proposer, propose(ADMIN_KEYS, &step, ""), "The consent is not");
        }
    }
    site.refuses("beta", propose(ADMIN_KEYS, "beta second", ""), "is ID or ID KEY CONSENT");
}

#[test]
fn a4_a_majority_cannot_take_a_key_that_has_not_opened_its_line() {
    let mut site = Site::consortium();
    site.refuses("admin", site.motion("rich", "loot"), "is no member");
    site.elect(&["admin", "beta", "gamma", "delta", "rich"]);
    for victim in ["rich", "delta"] {
        for step in [site.step(victim, "loot", consent_to_vote), public(victim).to_string()] {
            site.refuses("admin", propose(ADMIN_KEYS, &step, ""), "itself can open its line");
        }
    }
}

#[test]
fn a4_a_vote_needs_two_others_whatever_the_threshold() {
    let mut site = Site::open(5);
    site.ok("beta", site.replacement("beta", "second"));
    site.refuses("admin", site.motion("beta", "voted"), "needs two other members");
    site.vote_for(&["admin", "beta", "gamma"]);
    site.ok("admin", site.motion("beta", "voted"));
    site.assert_present("beta", "second");
    site.ok("gamma", site.vote_on("beta", "voted", true));
    site.assert_present("beta", "voted");

    // Nor does it need the member's own, if the threshold is all of them.
    site.ok("admin", propose(APPROVAL_THRESHOLD, "3", ""));
    site.ok("admin", site.motion("beta", "again"));
    site.ok("gamma", site.vote_on("beta", "again", true));
    site.assert_present("beta", "again");
}

#[test]
fn a5_a_thief_cannot_lock_out_one_of_two_members_who_decide_together() {
    let mut site = Site::open(5);
    site.ok("admin", propose(APPROVAL_THRESHOLD, "2", ""));
    let answer = |site: &Site, new, accept| {
        vote(ADMIN_KEYS, &proposal_id(ADMIN_KEYS, &site.step("beta", new, consent), ""), accept)
    };
    for new in ["thief", "thief-2", "second"] {
        site.ok("beta", site.replacement("beta", new));
    }
    site.refuses("beta", answer(&site, "thief", true), "already has voted");
    site.ok("admin", answer(&site, "thief-2", false));
    site.assert_present("beta", "beta");
    site.ok("admin", answer(&site, "second", true));
    site.assert_present("beta", "second");
    site.refuses("admin", answer(&site, "thief", true), "does not exist");
    site.refuses("admin", site.motion("beta", "loot"), "needs two other members");

    site.ok("second", site.replacement("beta", "third"));
    site.ok("second", propose(APPROVAL_THRESHOLD, "1", ""));
    site.ok("admin", vote(APPROVAL_THRESHOLD, &proposal_id(APPROVAL_THRESHOLD, "1", ""), true));
    site.refuses("admin", answer(&site, "third", true), "does not exist");
}

#[test]
fn a5_a_thief_can_neither_close_nor_outrun_the_vote_but_its_other_deeds_stay() {
    let mut site = Site::consortium();
    site.ok("beta", site.replacement("beta", "thief"));
    site.ok("thief", site.enrolment("beta", "accomplice", 1, terms("friend", &[], None)));
    for (id, new) in [("beta", "voted"), ("beta", "rival"), ("gamma", "other")] {
        site.ok("admin", site.motion(id, new));
    }
    site.refuses("thief", site.motion("beta", "voted"), "The consent is not");
    site.ok("thief", site.replacement("beta", "thief-2"));
    for accept in [false, true] {
        site.refuses("thief-2", site.vote_on("beta", "voted", accept), "has no vote on the replacement");
    }
    site.ok("gamma", site.vote_on("beta", "voted", true));
    site.assert_present("beta", "voted");
    site.refuses("thief-2", write(), RETIRED);
    site.ok("accomplice", write());

    // That has closed the other proposals for this member, and no others.
    site.refuses("gamma", site.vote_on("beta", "rival", true), "does not exist");
    site.ok("voted", site.vote_on("gamma", "other", true));
    site.assert_present("gamma", "other");
}

#[test]
fn a5_of_two_replacements_in_a_block_only_the_vote_can_come_second() {
    for is_vote_first in [false, true] {
        let mut site = Site::consortium();
        site.ok("admin", site.motion("beta", "voted"));
        let mut batches =
            [by("beta", site.replacement("beta", "thief")), by("gamma", site.vote_on("beta", "voted", true))];
        batches.rotate_left(is_vote_first.into());
        let outcomes = site.block(&batches);
        assert_eq!(outcomes[1].ends_with("has already changed in this block"), is_vote_first, "{outcomes:?}");
        site.assert_present("beta", "voted");
    }
}

#[test]
fn a_member_cannot_grow_its_line_without_bound() {
    let mut site = Site::consortium();
    let mut present = "beta".to_owned();
    for new in (0..UNVOTED).map(|number| format!("key-{number}")) {
        site.ok(&present, site.replacement("beta", &new));
        present = new;
    }
    site.refuses(&present, site.replacement("beta", "voted"), "another member must propose the next");
    site.ok("admin", site.motion("beta", "voted"));
    site.ok("gamma", site.vote_on("beta", "voted", true));
    site.ok("voted", site.replacement("beta", "own"));
}

#[test]
fn a_vote_is_neither_lost_nor_doubled_by_a_replacement() {
    let mut site = Site::consortium();
    let accept = || vote("colour", &proposal_id("colour", "red", ""), true);
    site.ok("beta", propose("colour", "red", ""));
    site.ok("beta", site.replacement("beta", "second"));
    site.refuses("second", accept(), "already has voted");
    site.ok("gamma", accept());
    assert!(site.chain.state(&setting::address("colour").to_string()).is_some());
}

#[test]
fn a_member_that_is_voted_out_keeps_its_roles_money_and_can_return() {
    let mut site = Site::consortium();
    site.enrol("beta", "ann", &["teller"], None);
    site.ok("ann", site.as_teller(wallet(bgt::Verb::Set)));
    site.ok("beta", site.replacement("beta", "second"));
    site.refuses("second", site.as_teller(spend()), "is no user of");
    // Otherwise the closed network would refuse the former member.
    let keys = public("admin").to_string();
    site.ok("admin", propose(ALLOWED_KEYS, &keys, ""));
    site.ok("gamma", vote(ALLOWED_KEYS, &proposal_id(ALLOWED_KEYS, &keys, ""), true));
    site.ok("admin", identity::Payload::policy("members", [(PermitKey, "*")]).transaction());

    site.elect(&["admin", "gamma", "delta"]);
    site.refuses("ann", site.as_teller(spend()), "is no user of");
    site.refuses("beta", site.as_teller(spend()), RETIRED);
    site.refuses("admin", site.motion("beta", "loot"), "is no member");
    site.ok("second", site.as_teller(spend()));

    site.elect(&MEMBERS);
    site.ok("ann", site.as_teller(spend()));
    site.ok("second", propose("colour", "red", ""));
}

#[test]
fn a_rollback_names_the_keys_that_it_undoes_and_voids_their_consents() {
    let mut site = Site::consortium();
    site.ok("admin", site.replacement("admin", "kept"));
    let (head, old_step) = (site.chain.head(), site.replacement("beta", "second"));
    site.ok("beta", old_step.clone());
    site.chain.ledger().sync().unwrap();
    assert_eq!(site.chain.roll_back_to(head).admin_keys, [(public("beta"), public("second"))]);
    let network = site.chain.slot(0).network_id;
    site.refuses("beta", old_step.with_nonce(nonce::naming(network, 1)), "The consent is not");
    site.ok("beta", site.replacement("beta", "second").with_nonce(nonce::naming(network, 2)));
}

#[test]
fn a_user_does_not_become_an_admin_key() {
    let mut site = Site::consortium();
    site.enrol("admin", "ann", &[], None);
    site.refuses("beta", site.replacement("beta", "ann"), "or is a user");

    let enrol = by("admin", site.enrolment("admin", "second", 1, terms("spy", &["teller"], None)));
    assert_eq!(site.block(&[enrol, by("beta", site.replacement("beta", "second"))]), [OK, OK]);
    assert_eq!(site.receipt("second", call("who", "")).data, [public("beta").to_string()]);
    site.refuses("ann", call("who", public("second").to_string()), "nobody");
    let role = Actor::Role { member: public("admin"), role: "teller".into() };
    site.refuses("second", site.acting(&role, wallet(bgt::Verb::Set)), "is no user of");
}

#[test]
fn what_a_later_key_was_given_by_mistake_is_its_members() {
    let mut site = Site::open(5);
    site.ok("second", wallet(bgt::Verb::Set));
    site.ok("beta", site.replacement("beta", "second"));
    site.refuses("second", spend(), "does not own");
    site.ok("second", site.replacement("beta", "third"));
    let second = Actor::LaterKey(public("second"));
    site.refuses("admin", site.acting(&second, spend()), "is no later admin key of the signer's member");
    site.ok("third", site.acting(&second, spend()));
}

#[test]
fn a7_only_a_present_user_with_the_role_acts_for_it() {
    let mut site = Site::open(5);
    let expires_ms = site.now_ms + 100;
    for (member, user, role, expiry) in [
        ("beta", "ann", "teller", None),
        ("beta", "bob", "teller", None),
        ("beta", "temp", "teller", Some(expires_ms)),
        ("beta", "clerk", "clerk", None),
        ("admin", "rival", "teller", None),
    ] {
        site.enrol(member, user, &[role], expiry);
    }
    site.ok("ann", site.as_teller(wallet(bgt::Verb::Set)));
    site.refuses("ann", spend(), "does not own");
    site.ok("temp", site.as_teller(spend()));
    site.ok("beta", change("ann", 2, Verb::Remove));
    site.now_ms = expires_ms + 1;
    for other in ["ann", "temp", "clerk", "rival", "beta", "stranger"] {
        site.refuses(other, site.as_teller(spend()), "is no user of");
    }
    site.ok("bob", site.as_teller(spend()));
    let own = Actor::Role { member: public("bob"), role: "teller".into() };
    site.refuses("bob", site.acting(&own, spend()), "is no user of");
    for actor in ["", "beta.teller", &format!("{}.Teller", public("beta"))] {
        let nonce = format!("dgt-network:{}@{actor}:", site.chain.slot(0).network_id);
        site.refuses("bob", spend().with_nonce(nonce), "To act for another");
    }
}

#[test]
fn a_later_denial_of_a_role_does_not_cancel_an_earlier_one_of_its_user() {
    let mut site = Site::open(5);
    ["ann", "bob"].into_iter().for_each(|user| site.enrol("beta", user, &["teller"], None));
    let entries = [
        (DenyKey, public("bob").to_string()),
        (PermitKey, format!("member:{}:teller", public("beta"))),
        (DenyKey, teller().key().to_string()),
    ];
    site.ok("admin", identity::Payload::policy("default", entries).transaction());
    site.ok("ann", site.as_teller(wallet(bgt::Verb::Set)));
    site.refuses("bob", site.as_teller(spend()), "is not permitted");
}

#[test]
fn a_role_governs_nothing_and_calls_only_contracts_that_allow_it() {
    let mut site = Site::open(5);
    site.deploy();
    site.enrol("beta", "ann", &["teller", "auditor"], None);
    let policy = identity::Payload::policy("p", [(PermitKey, "*")]).transaction();
    for transaction in [propose("colour", "red", ""), policy, change("ann", 2, Verb::Remove)] {
        site.refuses("ann", site.as_teller(transaction), "takes no transactions for a role");
    }
    site.refuses("ann", site.as_teller(call("who", "")), "takes no calls for a role");
    site.define_who(true);
    assert_eq!(
        site.receipt("ann", site.as_teller(call("who", ""))).data,
        [format!("{} ann teller", public("beta"))]
    );
    site.refuses("ann", call("who", role_key(&public("beta"), "teller").to_string()), "nobody");
}

#[test]
fn a8_resolving_reads_the_parents_state_and_costs_no_fuel() {
    let mut site = Site::open(5);
    site.deploy();
    site.enrol("beta", "ann", &[], None);
    let (grant, act) =
        (change("ann", 2, Verb::Change(terms("ann", &["teller"], None))), wallet(bgt::Verb::Set));
    let outcomes = site.block(&[by("beta", grant), by("ann", site.as_teller(act.clone()))]);
    assert!(outcomes[0] == OK && outcomes[1].contains("is no user of"), "{outcomes:?}");
    let removal = by("beta", change("ann", 3, Verb::Remove));
    assert_eq!(site.block(&[removal, by("ann", site.as_teller(act))]), [OK, OK]);

    let cost = |site: &Site, signer: &str| {
        let (reader, network_id) = (site.chain.reader(), site.chain.slot(0).network_id);
        let simulator =
            Simulator { reader: &reader, registry: &contracts::Families::default(), network_id, now_ms: 0 };
        let (family, version, signer) = ("who".into(), "1.0".into(), public(signer));
        let done =
            simulator.run(&Draft { family, version, payload: "".into(), signer, actor: None }).unwrap();
        (done.verdict.ok().unwrap().data, done.fuel, done.reads)
    };
    let before = cost(&site, "beta");
    site.ok("beta", site.replacement("beta", "second"));
    assert_eq!(cost(&site, "second"), before);
}

#[test]
fn a9_neither_a_policy_nor_a_list_of_families_blocks_a_removal() {
    let gateway = identity::Payload::policy("gateway", [(PermitKey, public("gateway"))]).transaction();
    let role = identity::Payload::role(BATCH_SIGNER, "gateway").transaction();
    let list = propose(TRANSACTION_FAMILIES, r#"[{"family":"probe","version":"1.0"}]"#, "");
    for obstacle in [vec![gateway, role], vec![list]] {
        let mut site = Site::open(5);
        site.enrol("beta", "ann", &[], None);
        let enrolment = site.enrolment("beta", "bob", 1, terms("bob", &[], None));
        obstacle.into_iter().for_each(|transaction| site.ok("admin", transaction));
        site.refuses("beta", change("ann", 2, Verb::Remove), "permit");
        site.refuses("beta", enrolment.clone(), "permit");
        site.refuses(
            "beta",
            UnsignedTransaction { family_version: "1.1".into(), ..enrolment },
            "only removes",
        );
        let removal = Payload { key: public("ann"), sequence: 2, verb: Verb::Remove };
        site.refuses("admin", removal.transaction_under(Protocol::V5), "is no user of");
        site.ok("beta", removal.transaction_under(Protocol::V5));
    }
}

#[test]
fn a10_a_new_index_freezes_no_row() {
    const COLUMNS: &str = "k LONG, note STRING, n LONG";
    let row = |key: u8, letter: &str, n: u8| {
        put_texts("t", COLUMNS, &[&format!("{key},{},{n}", letter.repeat(2_000))])
    };
    let mut site = Site::open(4);
    for transaction in [create("t", COLUMNS), row(1, "a", 1), index("t", &["note"])] {
        site.ok("admin", transaction);
    }
    let frozen = site.send("admin", row(1, "a", 2));
    assert_ne!(frozen, OK);
    site.ok("admin", propose(PROTOCOL, "5", ""));
    site.ok("admin", row(1, "a", 2));
    assert_eq!([row(1, "b", 2), row(2, "a", 2)].map(|other| site.send("admin", other)), [&*frozen; 2]);
}

#[test]
fn what_protocol_4_has_stored_or_signed_acts_for_nobody() {
    let mut site = Site::open(4);
    site.enrol("beta", "ann", &["teller"], None);
    site.refuses("ann", site.as_teller(wallet(bgt::Verb::Set)), "signed for another network");
    site.ok("beta", wallet(bgt::Verb::Set));
    site.ok("admin", propose(ADMIN_KEYS, &format!("{} {}", public("beta"), public("thief")), ""));
    site.ok("admin", propose(PROTOCOL, "5", ""));
    site.ok("admin", site.replacement("admin", "second"));
    site.refuses("thief", spend(), "does not own");
    site.ok("beta", spend());
}

#[test]
fn no_member_brings_back_a_removed_or_denied_key_by_making_it_its_own() {
    let mut site = Site::open(5);
    site.enrol("admin", "ann", &[], None);
    site.ok("ann", wallet(bgt::Verb::Set));
    site.ok("admin", change("ann", 2, Verb::Remove));
    site.ok("beta", site.replacement("beta", "ann"));
    site.refuses("ann", site.acting(&Actor::LaterKey(public("ann")), spend()), "has been a user");

    let entries = [(DenyKey, public("denied").to_string()), (PermitKey, "*".into())];
    site.ok("admin", identity::Payload::policy("default", entries).transaction());
    site.ok("ann", site.replacement("beta", "denied"));
    site.refuses("denied", write(), "is not permitted");
    site.ok("denied", site.replacement("beta", "clean"));
    site.ok("clean", write());
    site.refuses("clean", site.acting(&Actor::LaterKey(public("denied")), spend()), "is not permitted");
}
