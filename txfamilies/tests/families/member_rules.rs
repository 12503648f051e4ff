//! Who can change a member's record.

use ledger_types::setting::PROTOCOL;
use txfamilies::member::{MemberRecord, address};
use txfamilies::settings::propose;

use crate::{apply, key, public, under_protocol_2};

#[test]
fn only_the_member_changes_its_record_and_no_change_can_be_replayed() {
    let member = key(2).public_key();
    let record = |sequence, name: &str| MemberRecord {
        key: member,
        name: name.to_owned(),
        sequence,
        nodes: [public(5).parse().unwrap()].into(),
    };
    let mut context = under_protocol_2();
    let first = record(1, "alpha").transaction();
    assert!(apply(&mut context, 2, &first).is_err());
    apply(&mut context, 1, &propose(PROTOCOL, "3", "")).unwrap();
    context.begin_block().unwrap();

    assert_eq!(apply(&mut context, 1, &first), Err(format!("only {member} can change its record")));
    assert_eq!(apply(&mut context, 2, &first), Ok(()));
    assert_eq!(apply(&mut context, 2, &record(2, "beta").transaction()), Ok(()));
    assert_eq!(apply(&mut context, 2, &first), Err("the next Sequence of this member is 3".to_owned()));
    for name in ["", "аlpha", "<b>", &"a".repeat(65)] {
        let refusal = apply(&mut context, 2, &record(3, name).transaction()).unwrap_err();
        assert!(refusal.contains("use 1 to 64 characters"), "{refusal}");
    }
    assert_eq!(MemberRecord::decode(&context.state()[&address(&member)]), Ok(record(2, "beta")));
}
