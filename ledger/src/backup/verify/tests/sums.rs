//! Tests that the sums of scattered records find what looking up each of them finds.

use super::sample::Sample;
use crate::backup::verify::Summary;
use crate::backup::verify::audit::Scattered;
use crate::backup::verify::files::Files;
use crate::backup::verify::run::walk_chain;
use crate::state::presence;
use crate::store::{FileKind, FileLock, schema};
use crate::testing::{address, chain_of, history, keep_versions, several};

/// The sample has 69 heights, and keeps 64 of them.
const OLDEST: u64 = 5;

fn pruned() -> Sample {
    let many: Vec<(u32, &[u8])> = (20..32).map(|number| (number, &b"old"[..])).collect();
    let first = [vec![keep_versions(64)], vec![several(&many)]];
    let empty = std::iter::repeat_n(Vec::new(), 61);
    Sample::of(&first.into_iter().chain(history()).chain(empty).collect::<Vec<_>>())
}

fn walk(sample: &Sample, scattered: Scattered) -> Result<Option<Summary>, String> {
    let lock = FileLock::take(&sample.directory().join("node.lock")).unwrap();
    let files = Files::open(lock, &sample.directory(), None).unwrap();
    let walked = walk_chain(&files, None, scattered, &mut |_, _, _| {});
    walked.map(|checked| checked.map(|(summary, _)| summary)).map_err(|error| error.to_string())
}

#[test]
fn an_intact_ledger_needs_no_lookups() {
    let several_pairs = Sample { folder: chain_of(80, 1 << 16) };
    for (sample, oldest) in [(several_pairs, 0), (pruned(), OLDEST)] {
        let summary = walk(&sample, Scattered::LookedUp).unwrap().unwrap();
        assert_eq!(summary.state_oldest, oldest);
        assert_eq!(walk(&sample, Scattered::Summed), Ok(Some(summary)));
    }
}

#[test]
fn sums_find_the_damage_that_lookups_find_in_a_pruned_state() {
    let sample = pruned();
    // Without receipts, nothing but the tree vouches for the values.
    let records = sample.records(FileKind::Receipts);
    for (key, _) in records.iter().filter(|(key, _)| key != schema::META) {
        sample.write(FileKind::Receipts, key, None);
    }
    let assert_found = |key: &[u8], value: Option<&[u8]>| {
        sample.write(FileKind::Merkle, key, value);
        let named = walk(&sample, Scattered::LookedUp).expect_err("the lookups should find the damage");
        let summed = walk(&sample, Scattered::Summed);
        assert!(summed == Ok(None) || summed == Err(named), "{key:02x?}, {value:02x?}: {summed:?}");
    };
    let records = sample.records(FileKind::Merkle);
    let keys = &[schema::STATE_PRESENCE][..]..&*schema::state_version(OLDEST + 2);
    for (number, (key, value)) in records.iter().filter(|(key, _)| keys.contains(&&key[..])).enumerate() {
        let mut changed = value.clone();
        changed[7 * number % value.len()] ^= 1;
        assert_found(key, Some(&changed));
        assert_found(key, None);
        sample.write(FileKind::Merkle, key, Some(value));
    }
    let present = presence::encode(true);
    for (number, height) in [(20, 1), (77, 1), (77, OLDEST + 1)] {
        let marked = schema::state_presence(&presence::key(&address(number), height));
        for key in [marked, schema::state_value(height, &address(number))] {
            assert_found(&key, Some(&present));
            sample.write(FileKind::Merkle, &key, None);
        }
    }
    assert!(matches!(walk(&sample, Scattered::Summed), Ok(Some(_))));
}
