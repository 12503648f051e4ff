//! Members and their users. T4 is the invariant in ledger/types/src/user.rs.

use std::slice::from_ref;

use ledger::permissions::HeadPermissions;
use ledger_types::NetworkId;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::setting::PROTOCOL;
use tests::load::{fresh, raw};
use tests::notes::call;
use tests::tables::{columns, name, put};
use tests::users::{enrolment, terms};
use txfamilies::container::{self, Alteration, Groups, TableOptions, TableSchema, Writers};
use txfamilies::member::{self, MemberRecord};
use txfamilies::settings::propose;
use txfamilies::user::{Payload, Verb};
use txfamilies::{UnsignedTransaction, identity};

use crate::execution::chain::verified;
use crate::execution::members::{OK, Site, change, named, public, write};

fn groups(texts: &[String]) -> Groups {
    texts.iter().map(|text| text.parse().unwrap()).collect()
}

fn create(writers: &[String]) -> UnsignedTransaction {
    let schema = TableSchema::new(columns("k LONG"), &[name("k")]).unwrap();
    let verb = container::Verb::Create(schema, TableOptions::default());
    container::Payload::new(name("t"), verb).transaction_with(&groups(writers))
}

/// `beta` has the users `removed`, `voided` and `expiring`. Each loses the right to `act` as T4 says.
fn check_t4(mut site: Site, act: fn() -> UnsignedTransaction, [removed, expired, voided]: [&str; 3]) {
    let expires_ms = site.now_ms + 100;
    for (user, expiry) in [("removed", None), ("expiring", Some(expires_ms)), ("voided", None)] {
        let enrol =
            fresh(&named("beta"), [site.enrolment("beta", user, 1, terms(user, &["teller"], expiry))]);
        let outcomes = site.block(&[enrol, fresh(&named(user), [act()])]);
        assert!(outcomes[0] == OK && outcomes[1] != OK, "the parent's state decides: {outcomes:?}");
        site.ok(user, act());
    }

    let removal = fresh(&named("beta"), [change("removed", 2, Verb::Remove)]);
    assert_eq!(site.block(&[removal, fresh(&named("removed"), [act()])]), [OK, OK]);
    site.refuses("removed", act(), removed);

    site.now_ms = expires_ms;
    site.ok("expiring", act());
    site.refuses("expiring", act(), expired);
    site.ok("beta", change("expiring", 2, Verb::Change(terms("expiring", &["teller"], None))));
    site.ok("expiring", act());

    site.ok("voided", act());
    site.vote_for(&["admin"]);
    site.refuses("voided", act(), voided);

    let head = site.chain.head();
    site.chain.rebuild();
    assert_eq!(site.chain.head(), head);
}

#[test]
fn t4_holds_in_a_block() {
    let causes = ["its member has removed it", "its enrolment has expired", "is no longer a member"];
    check_t4(Site::closed(4), write, causes);
}

#[test]
fn t4_holds_among_the_writers_of_a_container() {
    let mut site = Site::open(4);
    site.ok("admin", create(&[format!("member:{}:teller", public("beta"))]));
    check_t4(site, || put("t", &[&[1]]), ["is not a writer of t"; 3]);
}

#[test]
fn t4_holds_in_a_contract() {
    let mut site = Site::open(4);
    site.deploy();
    check_t4(site, || call("who", ""), ["nobody"; 3]);
}

#[test]
fn t4_admission_goes_by_the_clock_or_by_a_head_that_is_ahead_of_it() {
    let mut site = Site::closed(4);
    let expires_ms = site.now_ms + 100;
    site.enrol("beta", "temp", &[], Some(expires_ms));
    let (permissions, batch) =
        (HeadPermissions::new(site.chain.reader()), verified(&fresh(&named("temp"), [write()])));
    let is_denied = |now_ms| permissions.denial(&batch, now_ms).unwrap().is_some();
    assert_eq!([0, expires_ms, expires_ms + 1].map(is_denied), [false, false, true]);
    site.now_ms = expires_ms;
    site.ok("admin", write());
    assert!(is_denied(0));
}

#[test]
fn a_contract_gets_the_member_the_label_and_the_roles_of_any_key() {
    let mut site = Site::open(4);
    site.deploy();
    site.enrol("beta", "ann", &["teller", "auditor"], None);
    let beta = public("beta");
    for (of, expected) in [("ann", format!("{beta} ann auditor teller")), ("beta", beta.to_string())] {
        let batch = fresh(&named("stranger"), [call("who", public(of).to_string())]);
        assert_eq!(site.block(from_ref(&batch)), [OK]);
        let receipt = site.chain.reader().receipt(&batch.transactions[0].header_signature.parse().unwrap());
        assert_eq!(receipt.unwrap().unwrap().data, [expected]);
    }
    for no_key in ["beta".to_owned(), "ab".repeat(5_000), beta.to_string().to_uppercase()] {
        site.refuses("ann", call("who", no_key), "Contract who failed");
    }
}

#[test]
fn a_group_has_only_the_users_of_its_member_with_its_role() {
    let mut site = Site::open(4);
    site.enrol("admin", "teller", &["teller"], None);
    site.enrol("admin", "clerk", &["clerk"], None);
    site.enrol("beta", "rival", &["teller"], None);
    site.ok("owner", create(&[]));
    let alpha = public("admin");
    for (group, included) in [
        (format!("member:{alpha}:teller"), &["teller"][..]),
        (format!("member:{alpha}"), &["admin", "teller", "clerk"]),
        ("member:*:teller".to_owned(), &["teller", "rival"]),
        ("member:*".to_owned(), &["admin", "teller", "clerk", "beta", "rival"]),
    ] {
        let alter = |alteration| container::Payload::new(name("t"), container::Verb::Alter(alteration));
        let writers = Alteration { writers: Some(Writers::default()), ..Alteration::default() };
        site.ok("owner", alter(writers).transaction_with(&groups(from_ref(&group))));
        // Another alteration keeps the groups.
        site.ok(
            "owner",
            alter(Alteration { index: Some(Vec::new()), ..Alteration::default() }).transaction(),
        );
        site.ok("admin", identity::Payload::policy("p", [(PermitKey, &group)]).transaction());
        let role = ledger_types::identity::family_role(&write().family_name);
        site.ok("admin", identity::Payload::role(&role, "p").transaction());
        for act in [write(), put("t", &[&[1]])] {
            let all = ["admin", "teller", "clerk", "beta", "rival", "stranger"];
            let admitted = Vec::from_iter(all.into_iter().filter(|key| site.send(key, act.clone()) == OK));
            assert_eq!(admitted, included, "{group}, {}", act.family_name);
        }
    }
    for (entry, words) in [
        ((DenyKey, "member:*"), "a group can only be permitted"),
        ((PermitKey, "member:alpha"), "a group is member:KEY"),
        ((PermitKey, "member:*:Teller"), "a role has 1 to 32"),
    ] {
        site.refuses("admin", identity::Payload::policy("p", [entry]).transaction(), words);
    }
}

#[test]
fn no_member_can_touch_the_user_of_another() {
    let mut site = Site::closed(4);
    let any = || terms("x", &[], None);
    // A consent for another member, sequence, network or key is none.
    let ours = (site.chain.slot(0).network_id, public("beta"));
    for wrong in [
        enrolment((ours.0, public("admin")), &named("ann"), 1, any()),
        Payload { sequence: 1, ..enrolment(ours, &named("ann"), 2, any()) },
        enrolment((NetworkId::ZERO, ours.1), &named("ann"), 1, any()),
        Payload { key: public("ann"), ..enrolment(ours, &named("beta"), 1, any()) },
    ] {
        site.refuses("beta", wrong.transaction(), "Consent is not the key's signature");
    }
    site.refuses("beta", change("ann", 1, Verb::Remove), "is no user of");
    site.refuses("beta", site.enrolment("beta", "admin", 1, any()), "is a member");

    site.enrol("admin", "ann", &["teller"], None);
    site.refuses("ann", site.enrolment("ann", "friend", 1, any()), "is no member");
    site.refuses("ann", change("ann", 2, Verb::Change(terms("ann", &["boss"], None))), "is no member");
    for sequence in [2, 3] {
        site.refuses("beta", change("ann", sequence, Verb::Remove), "is no user of");
        site.refuses("beta", change("ann", sequence, Verb::Change(any())), "is no user of");
        // Not even with the user's own key, which may be stolen.
        site.refuses("beta", site.enrolment("beta", "ann", sequence, any()), "belongs to");
        if sequence == 2 {
            site.ok("ann", write());
            site.ok("admin", change("ann", 2, Verb::Remove));
        }
    }
    // In a closed network nobody can change the policy, or another's record, without a vote.
    let block = identity::Payload::policy("members", [(DenyKey, public("ann"))]);
    site.refuses("beta", block.transaction(), "not authorized");
    let record =
        MemberRecord::decode(&site.chain.state(&member::address(&public("admin")).to_string()).unwrap())
            .unwrap();
    assert_eq!((record.name.as_str(), record.nodes.len()), ("alpha", 1));
    site.refuses("beta", MemberRecord { sequence: 2, ..record }.transaction(), "can change its record");
}

#[test]
fn no_old_transaction_returns_a_removed_user() {
    let mut site = Site::closed(4);
    let ann = || terms("ann", &["teller"], None);
    let by_admin = |transaction| fresh(&named("admin"), [transaction]);
    // These two are rejected, and so not spent.
    let early = by_admin(change("ann", 3, Verb::Change(ann())));
    let twice = by_admin(site.enrolment("admin", "ann", 1, ann()));
    let first = by_admin(site.enrolment("admin", "ann", 1, ann()));
    let outcomes = site.block(&[first, twice.clone(), early.clone()]);
    assert!(
        outcomes[0] == OK && outcomes[1].ends_with("enrolled already") && outcomes[2].ends_with(" is 2"),
        "{outcomes:?}"
    );
    site.ok("admin", change("ann", 2, Verb::Remove));

    let outcomes = site.block(&[twice, early]);
    assert!(outcomes[0].ends_with(" is 3") && outcomes[1].contains("is no user of"), "{outcomes:?}");
    let old_consent = enrolment((site.chain.slot(0).network_id, public("admin")), &named("ann"), 1, ann());
    site.refuses("admin", Payload { sequence: 3, ..old_consent }.transaction(), "Consent is not");
    site.refuses("ann", write(), "its member has removed it");

    site.ok("admin", site.enrolment("admin", "ann", 3, ann()));
    site.ok("ann", write());
}

#[test]
fn a_new_admin_key_takes_over_the_users_that_consent_but_none_that_were_removed() {
    let mut site = Site::closed(4);
    site.enrol("beta", "ann", &[], None);
    site.enrol("beta", "thief", &[], None);
    site.ok("beta", change("thief", 2, Verb::Remove));
    site.refuses("beta", change("ann", 2, Verb::Change(terms("ann", &[], Some(5)))), "is in the past");
    site.vote_for(&["admin", "new"]);
    site.refuses("new", change("ann", 2, Verb::Change(terms("ann", &[], None))), "is no user of");
    site.ok("new", site.enrolment("new", "ann", 2, terms("ann", &[], None)));
    site.ok("ann", write());
    site.refuses("new", site.enrolment("new", "thief", 3, terms("thief", &[], None)), "belongs to");
}

#[test]
fn protocol_3_knows_no_users() {
    let mut site = Site::open(3);
    site.deploy();
    let enrol = site.enrolment("beta", "ann", 1, terms("ann", &[], None));
    assert_eq!(site.send("beta", enrol), "There is no transaction family dgt_user 1.0");
    assert_eq!(site.send("beta", call("who", "")), "Contract who has no valid code");
    assert_eq!(
        site.send("beta", create(&["member:*".into()])),
        r#"invalid payload: "Writers": "member:*" is not a public key"#
    );
    let entries = [(DenyKey, "member:any text"), (PermitKey, "member:*")];
    site.ok("admin", identity::Payload::policy("default", entries).transaction());
    let beta = public("beta");
    assert_eq!(
        site.send("beta", write()),
        format!("The batch signer {beta} is not permitted by policy \"default\"")
    );

    site.ok("admin", propose(PROTOCOL, "4", ""));
    site.ok("beta", call("who", ""));
    site.refuses(
        "beta",
        raw("dgt_user", "1.0", vec![0xa0]),
        "invalid payload: expected Verb, Key and Sequence",
    );
}
