//! Tests how roles and policies are enforced when blocks are executed.

use ledger_types::block::RejectionReason as Reason;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::client as proto;
use ledger_types::proto::families::policy::EntryType::{DenyKey, PermitKey};
use ledger_types::signature::Curve;
use ledger_types::{PrivateKey, setting};
use tests::load::{alice, key, set, signed_by};
use tests::probe::probe;
use txfamilies::identity::Payload;
use txfamilies::settings::propose;
use txfamilies::{UnsignedTransaction, batch_of};

use crate::execution::chain::Chain;
use crate::execution::{id_of, one, rejected};

fn named(name: &str) -> PrivateKey {
    key(Curve::Ed25519, name)
}

/// A policy called `name` that permits only the test key derived from `name`.
fn policy(name: &str) -> UnsignedTransaction {
    Payload::policy(name, [(PermitKey, named(name).public_key())]).transaction()
}

fn role(name: &str, policy: &str) -> UnsignedTransaction {
    Payload::role(name, policy).transaction()
}

fn deny_all() -> UnsignedTransaction {
    Payload::policy("default", [(DenyKey, "*")]).transaction()
}

fn of_family(name: &str) -> UnsignedTransaction {
    UnsignedTransaction { family_name: name.into(), ..propose("a.b", "c", "") }
}

fn commit(chain: &mut Chain, batch: &proto::Batch) {
    chain.commit(std::slice::from_ref(batch));
    assert!(chain.is_committed(batch), "{:?}", chain.rejection(batch));
}

fn govern(chain: &mut Chain, transactions: &[UnsignedTransaction]) {
    commit(chain, &signed_by("admin", transactions));
}

fn chain_with(transactions: &[UnsignedTransaction]) -> Chain {
    let mut chain = Chain::new();
    let authorize = propose(ALLOWED_KEYS, &named("admin").public_key().to_string(), "");
    govern(&mut chain, &[&[authorize], transactions].concat());
    chain
}

/// Builds a batch signed by `batcher`. `transactions` pairs each transaction with the name of the key that signs it.
fn batch(batcher: &str, transactions: &[(&str, UnsignedTransaction)]) -> proto::Batch {
    let batcher = named(batcher);
    let signed =
        transactions.iter().map(|(signer, unsigned)| unsigned.sign(&named(signer), &batcher.public_key()));
    batch_of(&batcher, signed.collect())
}

#[test]
fn the_most_specific_role_decides() {
    let mut chain = chain_with(&["default", "a", "b", "c", "d"].map(policy));
    let mut previous = ("default", "default");
    commit(&mut chain, &batch("default", &[("default", set("first", 1))]));
    for (name, policy, permitted) in [
        ("transactor", "a", ("a", "a")),
        ("transactor.batch_signer", "b", ("b", "a")),
        ("transactor.transaction_signer", "c", ("b", "c")),
        ("transactor.transaction_signer.intkey", "d", ("b", "d")),
    ] {
        govern(&mut chain, &[role(name, policy)]);
        let signed_by = |(batcher, signer)| batch(batcher, &[(signer, set(policy, 1))]);
        let (kind, denied) =
            if previous.0 == permitted.0 { ("transaction", previous.1) } else { ("batch", previous.0) };
        let key = named(denied).public_key();
        assert_eq!(
            rejected(&mut chain, &signed_by(previous), Reason::SignerNotPermitted),
            format!("The {kind} signer {key} is not permitted by policy \"{policy}\" of role \"{name}\"")
        );
        commit(&mut chain, &signed_by(permitted));
        previous = permitted;
    }
    let two_families = |signer| batch("b", &[("d", set("last", 1)), (signer, probe("delete"))]);
    rejected(&mut chain, &two_families("d"), Reason::SignerNotPermitted);
    commit(&mut chain, &two_families("c"));
}

#[test]
fn other_roles_restrict_nobody() {
    // The role "transactor." (with a trailing dot) has the same address as the role "transactor".
    let roles = ["network", "transactor.", "transactor.transaction_signer.xo"].map(|name| role(name, "a"));
    let mut chain = chain_with(&[policy("a")]);
    govern(&mut chain, &roles);
    commit(&mut chain, &one(&set("a", 1)));
}

#[test]
fn a_policy_applies_from_the_next_block() {
    let mut chain = chain_with(&[]);
    chain.commit(&[signed_by("admin", &[deny_all()]), one(&set("a", 1))]);
    assert_eq!(chain.value("a"), Some(1));
    assert_eq!(
        rejected(&mut chain, &one(&set("b", 1)), Reason::SignerNotPermitted),
        format!("The batch signer {} is not permitted by policy \"default\"", alice().public_key())
    );
    rejected(&mut chain, &batch("alice", &[]), Reason::SignerNotPermitted);
}

#[test]
fn members_cannot_lock_themselves_out() {
    let only_xo = propose(setting::TRANSACTION_FAMILIES, r#"[{"family":"xo","version":"1.0"}]"#, "");
    let mut chain = chain_with(&[deny_all(), only_xo]);
    govern(&mut chain, &[policy("a"), of_family("sawtooth_settings"), of_family("dgt_settings")]);
    for family in ["sawtooth_settings", "sawtooth_identity", "dgt_topology"] {
        let unauthorized = one(&of_family(family));
        chain.commit(std::slice::from_ref(&unauthorized));
        let reason = chain.rejection(&unauthorized).unwrap().reason;
        assert!(![Reason::SignerNotPermitted, Reason::FamilyNotPermitted].contains(&reason), "{family}");
    }
    rejected(&mut chain, &one(&of_family("other_settings")), Reason::SignerNotPermitted);
}

#[test]
fn governance_does_not_exempt_the_rest_of_its_batch() {
    let mut chain = chain_with(&[policy("alice"), role("transactor", "alice")]);
    let mixed = |batcher, signer| {
        batch(batcher, &[("admin", propose("a.b", "c", "")), (signer, set("a", 1)), ("admin", policy("a"))])
    };
    for denied in [mixed("admin", "alice"), mixed("alice", "admin")] {
        rejected(&mut chain, &denied, Reason::SignerNotPermitted);
        assert_eq!(chain.rejection(&denied).unwrap().transaction.to_string(), id_of(&denied, 1));
    }
    commit(&mut chain, &mixed("alice", "alice"));
}

#[test]
fn a_block_that_is_executed_in_parallel_has_the_same_denials_and_can_be_replayed() {
    let mut chain = chain_with(&[policy("alice"), role("transactor", "alice")]);
    let signers = ["alice", "stranger"].repeat(40);
    let batches = signers.iter().enumerate().map(|(number, signer)| {
        batch("alice", &[("alice", set(&format!("a{number}"), 1)), (signer, set(&format!("b{number}"), 1))])
    });
    let batches: Vec<_> = batches.collect();
    chain.commit(&batches);
    let reasons: Vec<_> = batches.iter().map(|batch| Some(chain.rejection(batch)?.reason)).collect();
    assert_eq!(reasons, [None, Some(Reason::SignerNotPermitted)].repeat(40));
    let digests = chain.digests();
    chain.rebuild();
    assert_eq!(chain.digests(), digests);
}

#[test]
fn protocol_1_neither_knows_nor_exempts_the_new_families() {
    let mut chain = Chain::with_first_protocol();
    for family in ["sawtooth_identity", "xcert"] {
        rejected(&mut chain, &one(&of_family(family)), Reason::UnknownFamily);
    }
    let only_settings = r#"[{"family":"sawtooth_settings","version":"1.0","namespaces":["000000"]}]"#;
    govern(&mut chain, &[propose(setting::TRANSACTION_FAMILIES, only_settings, "")]);
    for transaction in [deny_all(), of_family("dgt_topology")] {
        rejected(&mut chain, &one(&transaction), Reason::FamilyNotPermitted);
    }
}
