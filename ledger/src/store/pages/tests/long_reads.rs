//! Reading large files: in few requests, by ranges, and beside a writer.

use std::cell::Cell;
use std::io;

use proptest::prelude::*;

use super::{Records, Sample, open, random};
use crate::store::pages::{PageCheck, PageSource, Pages};
use crate::store::{Durability, File, FileKind, StoreError, schema};
use crate::testing::{NETWORK, page_bytes};

struct Counting {
    bytes: Vec<u8>,
    requests: Cell<u64>,
    read_bytes: Cell<usize>,
}

impl PageSource for Counting {
    fn len(&self) -> io::Result<u64> {
        PageSource::len(&self.bytes)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        self.requests.set(self.requests.get() + 1);
        self.read_bytes.set(self.read_bytes.get() + buffer.len());
        self.bytes.read_exact_at(buffer, offset)
    }
}

fn key(number: u32) -> Vec<u8> {
    [&[5][..], &number.to_be_bytes()].concat()
}

/// A file with so many records, three in a page.
fn filled(records: u32) -> (tempfile::TempDir, File) {
    let folder = tempfile::tempdir().unwrap();
    let file = File::open_growing(&folder.path().join("some.lmdb"), Durability::OnlySync, 0).unwrap();
    schema::check_meta(&file, FileKind::Merkle, NETWORK).unwrap();
    file.change(|writer| (0..records).try_for_each(|number| writer.append(&key(number), &value(0)))).unwrap();
    (folder, file)
}

fn value(byte: u8) -> Vec<u8> {
    vec![byte; page_bytes() * 3 / 10]
}

fn scanned(file: &File, from: &[u8], until: &[u8]) -> Result<Records, StoreError> {
    let mut records = Records::new();
    file.scan(from..until, |key, value| {
        assert!(records.last_key_value().is_none_or(|(last, _)| **last < *key));
        records.insert(key.to_vec(), value.to_vec());
        Ok::<_, StoreError>(())
    })?;
    Ok(records)
}

#[test]
fn scattered_leaves_are_checked_in_few_requests() {
    let (_folder, file) = filled(9_000);
    let mut random = random(1);
    for _ in 0..600 {
        let numbers: Vec<u32> = (0..10).map(|_| random.next_u32() % 9_000).collect();
        file.change(|writer| numbers.iter().try_for_each(|number| writer.put(&key(*number), &value(1))))
            .unwrap();
    }
    let bytes = std::fs::read(file.path()).unwrap();
    let source = Counting { bytes, requests: Cell::new(0), read_bytes: Cell::new(0) };
    let (mut last_page, mut jumps) = (0, 0);
    let count = Pages::of("some.lmdb", &source, None)
        .unwrap()
        .walk(&mut |page, _, _| {
            jumps += u64::from(page.abs_diff(std::mem::replace(&mut last_page, page)) > 16);
            Ok(())
        })
        .unwrap();
    assert!(jumps > count.records / 2, "the leaves should be scattered: {jumps} jumps in {count:?}");
    assert!(source.requests.get() <= count.records / 10, "{:?} requests for {count:?}", source.requests);
    assert!(source.read_bytes.get() <= 4 * source.bytes.len(), "{:?} bytes", source.read_bytes);
}

#[test]
fn a_scan_has_exactly_the_records_of_its_range() {
    let sample = Sample::new(6, 150);
    let file = open(&sample.path);
    let mut ends: Vec<Vec<u8>> = sample.records.keys().step_by(211).cloned().collect();
    ends.extend((0..7).map(|tag| vec![tag]));
    for (from, until) in ends.iter().flat_map(|from| ends.iter().map(move |until| (from, until))) {
        let mut expected = sample.records.clone();
        expected.retain(|key, _| (from..until).contains(&key));
        assert!(scanned(&file, from, until).unwrap() == expected, "{from:?} to {until:?}");
    }
}

#[test]
fn a_scan_beside_a_writer_visits_lasting_records_once_and_frees_old_pages() {
    let (_folder, file) = filled(3_000);
    let first_bytes = file.bytes();
    let mut lasting = Vec::new();
    file.scan(&[5][..]..&[6], |found, _| {
        let number = u32::from_be_bytes(found[1..].try_into().unwrap());
        if number % 2 == 0 {
            lasting.push(number);
            // This splits and merges pages on both sides of the scan.
            let other = key((number * 7 + 1) % 3_000);
            file.change(|writer| match number % 4 {
                0 => writer.delete(&other).map(drop),
                _ => writer.put(&other, &[value(2), value(2)].concat()[..page_bytes() * 4 / 10]),
            })?;
        }
        Ok::<_, StoreError>(())
    })
    .unwrap();
    assert_eq!(lasting, Vec::from_iter((0..3_000).step_by(2)));
    let scanned_bytes = file.bytes();
    file.change(|writer| writer.put(&key(0), &value(3))).unwrap();
    assert!(scanned_bytes > first_bytes && file.bytes() == scanned_bytes);
}

#[test]
fn a_scan_of_a_damaged_file_invents_no_record() {
    use std::os::unix::fs::FileExt as _;
    let sample = Sample::new(7, 40);
    let file = open(&sample.path);
    let raw = std::fs::OpenOptions::new().write(true).open(&sample.path).unwrap();
    let bytes = sample.bytes();
    let mut random = random(8);
    let mut refused = 0;
    for _ in 0..1_500 {
        // A page's header and offsets decide where a walk goes.
        let page = 2 + random.next_u32() as usize % (bytes.len() / page_bytes() - 2);
        let at = page * page_bytes() + random.next_u32() as usize % [40, page_bytes()][refused % 2];
        raw.write_all_at(&[bytes[at] ^ (1 << (random.next_u32() % 8))], at as u64).unwrap();
        let mut is_known = true;
        let scan = file.scan(&[0][..]..&[9], |key, value| {
            is_known &= sample.records.get(key).is_some_and(|known| known == value);
            Ok::<_, StoreError>(())
        });
        assert!(is_known, "byte {at}");
        refused += usize::from(scan.is_err());
        raw.write_all_at(&bytes[at..=at], at as u64).unwrap();
    }
    assert!(refused > 100, "{refused}");
}

/// Makes attempts while each checked record is followed by a commit. Returns the file's growth after each.
fn check_under_load(file: &File, write: impl Fn(u32)) -> Result<Vec<u64>, StoreError> {
    let first_bytes = file.bytes();
    let commits = Cell::new(0);
    let go_on = || {
        write(commits.replace(commits.get() + 1));
        true
    };
    let mut check = PageCheck::of(file);
    let mut growth = Vec::new();
    loop {
        let is_finished = check.attempt(&go_on)?.is_some();
        growth.push(file.bytes() - first_bytes);
        if is_finished {
            return Ok(growth);
        }
        assert!(growth.len() < 12, "the check never finishes: {growth:?}");
    }
}

// N4.
#[test]
fn a_check_under_load_keeps_its_allowance_finishes_and_finds_damage() {
    let (_folder, file) = filled(600);
    let update = |commit: u32| file.change(|writer| writer.put(&key(commit % 500), &value(4))).unwrap();
    let growth = check_under_load(&file, update).unwrap();
    assert!(growth.len() >= 3, "the first attempts should give up: {growth:?}");
    // The check looks at the file after 16 KiB of records, which are 14 commits of up to 10 pages.
    let step = 140 * page_bytes() as u64;
    let mut before = 0;
    for (attempt, after) in growth.iter().enumerate() {
        assert!(after - before <= (1 << (20 + attempt)) + step, "{growth:?}");
        before = *after;
    }

    file.change(|writer| writer.put_stored(&key(599), b"without its seal")).unwrap();
    let error = check_under_load(&file, update).unwrap_err().to_string();
    assert!(error.contains("record 0500000257 is damaged: checksum mismatch"), "{error}");
}

#[test]
fn new_records_do_not_count_as_swelling() {
    let (_folder, file) = filled(20);
    let large = vec![5; 1 << 20];
    let append = |commit: u32| file.change(|writer| writer.put(&key(100 + commit), &large)).unwrap();
    let growth = check_under_load(&file, append).unwrap();
    assert!(matches!(growth[..], [bytes] if bytes > 20 << 20), "{growth:?}");
}
