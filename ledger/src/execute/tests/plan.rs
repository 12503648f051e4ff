//! Checks the planner against a reference that tests every pair of batches for a conflict.

use bytes::Bytes;
use ledger_types::{AddressPrefix, Batch};

use super::load::{Load, Random, declaring};
use crate::execute::plan::{Access, Declared, Group, groups, overlaps};

/// The inputs, outputs, ids and dependencies of a batch's transactions as text, plus their headers.
struct Said {
    inputs: Vec<String>,
    outputs: Vec<String>,
    ids: Vec<String>,
    dependencies: Vec<String>,
    headers: Vec<Bytes>,
}

impl Said {
    fn of(batch: &Batch) -> Self {
        let headers = || batch.transactions.iter().map(|transaction| &transaction.header);
        let is_prefix = |text: &&String| text.parse::<AddressPrefix>().is_ok();
        Self {
            inputs: headers().flat_map(|it| &it.inputs).filter(is_prefix).cloned().collect(),
            outputs: headers().flat_map(|it| &it.outputs).filter(is_prefix).cloned().collect(),
            ids: batch.transactions.iter().map(|transaction| transaction.id.to_string()).collect(),
            dependencies: headers().flat_map(|it| &it.dependencies).cloned().collect(),
            headers: batch.transactions.iter().map(|transaction| transaction.header_bytes.clone()).collect(),
        }
    }

    /// Whether the two batches conflict. This is a direct implementation of the planner's definition of a conflict.
    fn conflicts_with(&self, other: &Self) -> bool {
        fn any<T>(a: &[T], b: &[T], meet: impl Fn(&T, &T) -> bool) -> bool {
            a.iter().any(|a| b.iter().any(|b| meet(a, b)))
        }
        let overlap = |a: &String, b: &String| a.starts_with(b) || b.starts_with(a);
        any(&self.outputs, &other.inputs, overlap)
            || any(&self.inputs, &other.outputs, overlap)
            || any(&self.dependencies, &other.ids, String::eq)
            || any(&self.ids, &other.dependencies, String::eq)
            || any(&self.ids, &other.ids, String::eq)
            || any(&self.headers, &other.headers, Bytes::eq)
    }
}

/// The smallest groups that keep conflicting batches together. Unlike the planner, this function does not join batches
/// just because their outputs overlap.
pub(super) fn by_definition(batches: &[&Batch]) -> Vec<Group> {
    let said: Vec<Said> = batches.iter().map(|batch| Said::of(batch)).collect();
    let mut groups: Vec<Group> = Vec::new();
    for place in 0..said.len() {
        let conflicts = |group: &Group| group.iter().any(|other| said[*other].conflicts_with(&said[place]));
        let (joined, mut apart): (Vec<Group>, Vec<Group>) = groups.into_iter().partition(conflicts);
        let mut group = joined.concat();
        group.sort_unstable();
        group.push(place);
        apart.push(group);
        groups = apart;
    }
    groups
}

#[test]
fn conflicting_batches_are_in_one_group() {
    let mut apart = 0;
    for seed in 0..1_000 {
        let candidates = Load::new(seed).candidates(0);
        let batches: Vec<&Batch> = candidates.iter().map(|candidate| &**candidate.batch).collect();
        let groups = Declared::of(&batches).groups(batches.len());
        let mut places = groups.concat();
        places.sort_unstable();
        assert_eq!(
            places,
            (0..batches.len()).collect::<Vec<_>>(),
            "every batch must be in exactly one group"
        );
        assert!(groups.iter().all(|group| group.is_sorted()));
        for needed in by_definition(&batches) {
            let is_within = |group: &Group| needed.iter().all(|place| group.contains(place));
            assert!(groups.iter().any(is_within), "seed {seed}: {needed:?} was split across {groups:?}");
        }
        apart += usize::from(groups.len() > 1);
    }
    assert!(apart > 500, "only {apart} of 1,000 workloads had more than one group");
}

#[test]
fn only_conflicting_batches_share_a_group() {
    let whole = "ab".repeat(35);
    let cases: [([&[&str]; 4], bool); 9] = [
        ([&["aa"], &["aa"], &["ab"], &["ab"]], false),
        ([&["aa"], &["ab"], &["aa"], &["ac"]], false),
        ([&[""], &[], &[""], &[]], false),
        ([&[], &["aa"], &["aabb"], &[]], true),
        ([&[], &["aabb"], &["aa"], &[]], true),
        ([&[], &[""], &[&whole], &[]], true),
        ([&[""], &[], &[], &[&whole]], true),
        ([&["aa"], &[], &[], &["aa"]], true),
        ([&["zz", "a"], &["AA"], &[], &["aa"]], false),
    ];
    for (number, ([inputs, outputs, other_inputs, other_outputs], meet)) in (1..).zip(cases) {
        let a = declaring(2 * number, inputs, outputs);
        let b = declaring(2 * number + 1, other_inputs, other_outputs);
        for pair in [[&*a, &*b], [&*b, &*a]] {
            assert_eq!(groups(&pair).len(), if meet { 1 } else { 2 }, "case {number}");
        }
    }
}

/// For any set of prefixes, the number of times that `overlaps` calls `join` is at most twice the number of accesses.
#[test]
fn the_number_of_joins_is_bounded_by_the_declarations() {
    let mut random = Random(7);
    let mut loads: Vec<Vec<Access>> = Vec::new();
    let access = |text: &str, is_output, batch| Access { prefix: text.parse().unwrap(), is_output, batch };
    // Many batches read prefixes of the same address, with every prefix length represented. Other batches then write
    // addresses that all these prefixes cover.
    let mut nested: Vec<Access> =
        (0..2_000).map(|batch| access(&"00".repeat(batch % 35), false, batch)).collect();
    nested.extend((0..256).map(|end| access(&format!("{}{end:02x}", "00".repeat(34)), true, 2_000 + end)));
    loads.push(nested.clone());
    // The same accesses, plus an output that covers all of them.
    nested.push(access("", true, 5_000));
    loads.push(nested);
    loads.push((0..4_000).map(|batch| access("", batch % 2 == 0, batch)).collect());
    for _ in 0..200 {
        let prefix = |random: &mut Random| "00".repeat(random.below(8)) + ["", "01", "02"][random.below(3)];
        let count = random.below(400);
        let some = (0..count).map(|batch| access(&prefix(&mut random), batch % 3 == 0, batch));
        loads.push(some.collect());
    }
    for mut load in loads {
        load.sort_unstable();
        let mut joins = 0;
        overlaps(&load, |_, _| joins += 1);
        assert!(joins <= 2 * load.len(), "{joins} joins for {} accesses", load.len());
    }
}

#[test]
fn batches_with_too_many_declarations_are_not_planned() {
    let many: Vec<String> = (0..40).map(|number| format!("{number:02x}")).collect();
    let many: Vec<&str> = many.iter().map(String::as_str).collect();
    let batches = [declaring(1, &many, &[]), declaring(2, &["ff"], &["ff"])];
    let batches: Vec<&Batch> = batches.iter().map(|batch| &**batch).collect();
    assert_eq!(groups(&batches), [vec![0, 1]]);
    assert_eq!(Declared::of(&batches).groups(2).len(), 2, "these batches must not conflict");
}
