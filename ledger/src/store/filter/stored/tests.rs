use std::fs;
use std::ops::Range;
use std::path::Path;

use ledger_types::Hash;

use super::{FilterWriter, Fingerprint, HEADER_BYTES, PAGE_BYTES, SEALED_PAGE_BYTES, StoredFilter};

const IDENTITY: Hash = Hash([1; 32]);
/// Enough ids to fill three pages.
const IDS: usize = 4_000;

fn ids(numbers: Range<usize>) -> impl Iterator<Item = Fingerprint> {
    numbers.map(|number| Fingerprint::of(&number.to_be_bytes()))
}

/// Writes a filter in two passes and returns its bytes.
fn write(path: &Path) -> Vec<u8> {
    let mut next = Some(FilterWriter::create(path, IDENTITY, IDS, 2 * PAGE_BYTES).unwrap());
    while let Some(mut writer) = next {
        ids(0..IDS).for_each(|id| writer.add(id));
        next = writer.end_pass().unwrap();
    }
    fs::read(path).unwrap()
}

#[test]
fn all_ids_are_found_and_few_others_whatever_fits_into_memory() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("filter");
    write(&path);
    for cache_bytes in [PAGE_BYTES, usize::MAX] {
        let filter = StoredFilter::open(&path, IDENTITY, cache_bytes).unwrap();
        assert!(filter.cache_bytes() <= cache_bytes);
        assert!(ids(0..IDS).all(|id| filter.may_have(id)));
        assert!(ids(IDS..IDS + 10_000).filter(|id| filter.may_have(*id)).count() < 20);
    }
    assert!(StoredFilter::open(&path, Hash([2; 32]), 0).is_none(), "another file's filter was accepted");
}

#[test]
fn damage_is_noticed_and_hides_no_id() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("filter");
    let other = write(&path);
    let intact = write(&path);
    let check = |damage: &dyn Fn(&mut Vec<u8>)| {
        let mut bytes = intact.clone();
        damage(&mut bytes);
        fs::write(&path, bytes).unwrap();
        if let Some(filter) = StoredFilter::open(&path, IDENTITY, usize::MAX) {
            assert!(ids(0..IDS).all(|id| filter.may_have(id)));
            assert!(filter.is_damaged());
        }
    };
    for at in (0..HEADER_BYTES).chain((HEADER_BYTES..intact.len()).step_by(683)) {
        check(&|bytes| bytes[at] ^= 0xff);
        check(&|bytes| bytes.truncate(at));
    }
    check(&|bytes| bytes[HEADER_BYTES..].fill(0));
    check(&|bytes| bytes[HEADER_BYTES..].rotate_left(SEALED_PAGE_BYTES));
    check(&|bytes| bytes[HEADER_BYTES..].copy_from_slice(&other[HEADER_BYTES..]));
}
