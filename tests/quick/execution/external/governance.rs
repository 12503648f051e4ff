//! Which families are external.

use ledger_types::block::RejectionReason as Reason;
use ledger_types::external::ExternalFamily;
use ledger_types::setting::{PROCESSOR_MS, PROTOCOL, TRANSACTION_FAMILIES};
use txfamilies::UnsignedTransaction;

use super::site::{JAR, Node, call, chain, decide, jar, rejected, vote};
use crate::execution::chain::{Chain, network_with};
use crate::execution::one;

const KEY: &str = "dgt.processor.jar";
const UNKNOWN: &str = "There is no transaction family jar 1.0";

fn enact(chain: &Chain, key: &str, value: &str) {
    let batch = vote(chain, key, value);
    decide(chain, std::slice::from_ref(&batch));
    assert!(chain.is_committed(&batch), "{:?}", chain.rejection(&batch));
}

fn names(chain: &Chain) -> Vec<String> {
    chain.reader().external_families().unwrap().into_keys().collect()
}

#[test]
fn votes_enable_pause_and_remove_a_family_with_the_next_block() {
    let chain = Chain::new();
    let [early, timely] = [jar(""), jar("")];
    decide(&chain, &[vote(&chain, KEY, JAR), early.clone()]);
    assert_eq!(chain.rejection(&early).unwrap().message, UNKNOWN);
    decide(&chain, std::slice::from_ref(&timely));
    assert!(chain.is_committed(&timely));
    assert_eq!(names(&chain), ["jar"]);
    let definition = chain.reader().external_family("jar").unwrap().unwrap();
    assert_eq!(definition.to_json(), JAR);

    enact(&chain, KEY, &ExternalFamily { paused: true, ..definition }.to_json());
    let newer = one(&UnsignedTransaction { family_version: "2.0".into(), ..call("jar", "") });
    let leader = Node::named("leader");
    let built = leader.propose(&chain, &[jar(""), newer]);
    let rejections: Vec<_> =
        built.executed.block().rejections().map(|it| (it.reason, &*it.message)).collect();
    let unlisted = (Reason::UnknownFamily, "There is no transaction family jar 2.0");
    assert_eq!(rejections, [(Reason::FamilyNotPermitted, "Family jar is paused"), unlisted]);
    assert_eq!(leader.asked(), 0);

    enact(&chain, KEY, "");
    assert_eq!(rejected(&chain, &jar(""), Reason::UnknownFamily), UNKNOWN);
    assert!(names(&chain).is_empty());
}

#[test]
fn a_definition_from_an_earlier_protocol_never_takes_effect() {
    let chain = Chain::of(&network_with(None, &[("dgt.processor.box", JAR)]).unwrap());
    for next in ["2", "3"] {
        for (key, value) in [(KEY, JAR), ("dgt.processor.dec", "?"), (PROCESSOR_MS, "1")] {
            enact(&chain, key, value);
        }
        assert_eq!(rejected(&chain, &jar(""), Reason::UnknownFamily), UNKNOWN);
        enact(&chain, PROTOCOL, next);
    }
    assert_eq!(rejected(&chain, &jar(""), Reason::UnknownFamily), UNKNOWN);
    assert_eq!((names(&chain).len(), chain.reader().processor_ms().unwrap()), (0, 500));
    enact(&chain, KEY, JAR);
    assert_eq!(names(&chain), ["jar"]);
}

#[test]
fn protocol_3_checks_the_settings_of_votes_and_of_network_files() {
    let chain = Chain::new();
    for (key, value, cause) in [
        (KEY, r#"{"versions":["1.0"],"writes":["c2939e"]}"#, "dgt.processor.jar: writes must avoid c2939e"),
        (KEY, r#"{"versions":["1.0"],"writes":["000000"]}"#, "writes must avoid 00,"),
        ("dgt.processor.dec", JAR, "reserved for built-in families"),
        ("dgt.processor.jar.", JAR, "a family's name must have"),
        (PROCESSOR_MS, "499", "must be an integer from 500 to 10000"),
    ] {
        let message = rejected(&chain, &vote(&chain, key, value), Reason::Family);
        assert!(message.contains(cause), "{message}");
        let refusal = network_with(Some(3), &[(key, value)]).unwrap_err().to_string();
        assert!(refusal.contains(cause), "{refusal}");
    }
    let id = |ms| network_with(Some(3), &[(PROCESSOR_MS, ms)]).unwrap().network_id();
    assert_ne!(id("600"), id("700"));
}

#[test]
fn a_definition_replaces_a_family_that_a_program_has_added() {
    let chain = Chain::new();
    let probe = || one(&call("probe", "reject external"));
    assert_eq!(rejected(&chain, &probe(), Reason::Family), "no such command");
    enact(&chain, "dgt.processor.probe", JAR);
    assert_eq!(rejected(&chain, &probe(), Reason::Family), "external");
}

#[test]
fn the_list_of_permitted_families_applies() {
    let chain = chain();
    enact(&chain, TRANSACTION_FAMILIES, r#"[{"family":"box","version":"1.0"}]"#);
    assert!(rejected(&chain, &jar(""), Reason::FamilyNotPermitted).contains("do not permit family jar"));
}
