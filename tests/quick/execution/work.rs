//! Tests the limits on work that apply to all families, and the memory that a follower needs for large blocks.

use ledger::LedgerError;
use ledger_types::block::RejectionReason;
use ledger_types::identity::ALLOWED_KEYS;
use ledger_types::proto::families::policy::EntryType;
use ledger_types::signature::Curve;
use ledger_types::{Batch, Block};
use tests::load::{key, signed};
use tests::probe::probe;
use txfamilies::settings::propose;
use txfamilies::{identity, sign_batch};

use super::chain::Chain;
use super::{one, rejected};

#[test]
fn small_transactions_cannot_decode_a_large_value_again_and_again() {
    let admin = key(Curve::Ed25519, "admin");
    let keys = std::iter::repeat_n((EntryType::PermitKey, admin.public_key()), 10_000);
    let setup = [
        propose(ALLOWED_KEYS, &admin.public_key().to_string(), ""),
        identity::Payload::policy("large", keys).transaction(),
    ];
    let roles: Vec<_> =
        (0..30).map(|index| identity::Payload::role(&format!("r{index}"), "large").transaction()).collect();
    let [mut old, mut new] = [2, 3].map(|protocol| Chain::with_protocol(Some(protocol)));
    let [setup, all] = [&setup[..], &roles].map(|transactions| sign_batch(&admin, transactions));
    old.commit(&[setup.clone(), all.clone()]);
    assert!(old.is_committed(&all));

    new.commit(&[setup]);
    let message = rejected(&mut new, &all, RejectionReason::Limit);
    assert_eq!(message, "The batch takes more than 250000000 steps to execute");
    // Each role reads the policy's 700,000 bytes at 16 steps each, so the 23rd passes the limit.
    assert_eq!(new.rejection(&all).unwrap().transaction.to_string(), all.transactions[22].header_signature);
    let singles: Vec<_> = roles.chunks(1).map(|role| sign_batch(&admin, role)).collect();
    let refusal = new.check_proposal(&singles).unwrap_err().to_string();
    assert!(refusal.contains("entry 23: exceeds the block's limits"), "{refusal}");
    new.commit(&singles);
    assert_eq!(new.header().entry_count, 23);
}

#[test]
fn receipts_count_as_writes_from_protocol_3_on() {
    let notes: Vec<_> = (0..5).map(|index| probe("note").with_nonce(index.to_string())).collect();
    let [three, five] = [&notes[..3], &notes].map(signed);
    let mut old = Chain::with_protocol(Some(2));
    old.commit(std::slice::from_ref(&five));
    assert!(old.is_committed(&five));

    let mut new = Chain::new();
    let allowed = (2 << 20) + 16 * Batch::from_proto(five.clone()).unwrap().encoded_len();
    let message = rejected(&mut new, &five, RejectionReason::Limit);
    assert_eq!(message, format!("The batch writes more than the {allowed} bytes that its size allows"));
    new.commit(std::slice::from_ref(&three));
    assert!(new.is_committed(&three));
}

#[test]
fn small_blocks_with_large_receipts_are_committed_a_few_at_a_time() {
    let mut source = Chain::new();
    // Each block has a body of less than 20 KB, and 12 MiB of receipts.
    for block in 0..5 {
        let note = |index| one(&probe("note").with_nonce(format!("{block} {index}")));
        source.commit_at(source.header().time_ms + 1, &(0..24).map(note).collect::<Vec<_>>());
    }
    let mut blocks: Vec<Block> =
        (1..=5).map(|height| source.reader().block(height).unwrap().unwrap()).collect();
    blocks[4].header.state_root.0[0] ^= 1;
    let follower = Chain::new();
    let mut groups = Vec::new();
    let appended =
        follower.ledger().append(&blocks, |group| groups.push((group.len(), follower.head().height)));
    assert!(matches!(appended, Err(LedgerError::Check(_))), "{appended:?}");
    assert_eq!(groups, [(3, 3), (1, 4)], "the blocks before the damaged one must be committed");
}
