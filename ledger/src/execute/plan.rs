//! Plans which batches of a block may be executed at the same time.
//!
//! Two batches conflict, and must keep their order, if one can see the other's effects. That is the case if:
//!
//! - a declared output of one and a declared input of the other share an address,
//! - they share a transaction (by id or by content), or
//! - one depends on a transaction of the other.
//!
//! A batch cannot observe the block's other batches in any other way. A [`Context`](ledger_types::family::Context)
//! reads only declared inputs and writes only declared outputs. Rules and settings come from the parent block's state.
//!
//! Batches whose outputs overlap are kept in order as well, although they need not be. This lets the planner make a
//! single pass over the sorted prefixes. It costs little parallelism, since outputs are nearly always declared as
//! inputs too.

use std::collections::HashMap;

use ledger_types::{AddressPrefix, Batch, Hash, TransactionId};

/// Planning is not worthwhile if the average transaction declares more than this many inputs, outputs and dependencies
/// in total.
const DECLARED_PER_TRANSACTION: usize = 16;

/// A group of batches, as ascending indices into the batch list. Batches in different groups do not conflict.
pub(super) type Group = Vec<usize>;

/// Splits batches into groups. The order of the groups is unspecified.
pub(super) fn groups(batches: &[&Batch]) -> Vec<Group> {
    match is_worth_it(batches) {
        true => Declared::of(batches).groups(batches.len()),
        false => vec![(0..batches.len()).collect()],
    }
}

fn is_worth_it(batches: &[&Batch]) -> bool {
    let headers = || batches.iter().flat_map(|batch| batch.transactions.iter()).map(|one| &one.header);
    let declared = headers().map(|it| it.inputs.len() + it.outputs.len() + it.dependencies.len());
    declared.sum::<usize>() <= DECLARED_PER_TRANSACTION * headers().count()
}

/// An input or output of a batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Access {
    pub(super) prefix: AddressPrefix,
    pub(super) is_output: bool,
    pub(super) batch: usize,
}

/// Everything that can make batches conflict. Each item is paired with the index of its batch.
#[derive(Default)]
pub(super) struct Declared {
    pub(super) accesses: Vec<Access>,
    pub(super) ids: Vec<(TransactionId, usize)>,
    pub(super) contents: Vec<(Hash, usize)>,
    pub(super) dependencies: Vec<(TransactionId, usize)>,
}

impl Declared {
    pub(super) fn of(batches: &[&Batch]) -> Self {
        let mut declared = Self::default();
        for (batch, transaction) in (0..)
            .zip(batches)
            .flat_map(|(place, batch)| batch.transactions.iter().map(move |one| (place, one)))
        {
            let header = &transaction.header;
            // Invalid prefixes can be skipped, because a transaction that declares one is rejected before it can access
            // any state.
            for (texts, is_output) in [(&header.inputs, false), (&header.outputs, true)] {
                let prefixes = texts.iter().filter_map(|text| text.parse().ok());
                declared.accesses.extend(prefixes.map(|prefix| Access { prefix, is_output, batch }));
            }
            declared.ids.push((transaction.id, batch));
            declared.contents.push((transaction.content_hash(), batch));
            // A dependency that is not a valid id can be skipped: no earlier batch can satisfy it.
            let dependencies = header.dependencies.iter().filter_map(|text| text.parse().ok());
            declared.dependencies.extend(dependencies.map(|id| (id, batch)));
        }
        declared
    }

    /// Partitions the batch indices `0..batches` into groups.
    pub(super) fn groups(mut self, batches: usize) -> Vec<Group> {
        let mut sets = Sets::new(batches);
        let mut at = HashMap::with_capacity(self.ids.len());
        self.ids.iter().for_each(|(id, batch)| sets.join(*batch, *at.entry(id).or_insert(*batch)));
        for (dependency, batch) in &self.dependencies {
            at.get(dependency).into_iter().for_each(|other| sets.join(*batch, *other));
        }
        let mut at = HashMap::with_capacity(self.contents.len());
        self.contents.iter().for_each(|(hash, batch)| sets.join(*batch, *at.entry(hash).or_insert(*batch)));
        self.accesses.sort_unstable();
        overlaps(&self.accesses, |a, b| sets.join(a, b));
        sets.groups()
    }
}

/// Calls `join` with pairs of batches. Two batches end up connected, directly or indirectly, if an output of one
/// overlaps an input or output of the other. Makes at most two calls per access. The accesses must be sorted.
pub(super) fn overlaps(accesses: &[Access], mut join: impl FnMut(usize, usize)) {
    // The inputs that cover the current access, widest first.
    let mut inputs: Vec<&Access> = Vec::new();
    let mut output: Option<&Access> = None;
    for access in accesses {
        match output {
            Some(output) if output.prefix.covers_all_of(&access.prefix) => join(output.batch, access.batch),
            _ => {
                while inputs.pop_if(|input| !input.prefix.covers_all_of(&access.prefix)).is_some() {}
                if access.is_output {
                    inputs.iter().for_each(|input| join(input.batch, access.batch));
                    // The batches of these inputs are now connected. Keep only the widest input: it covers the rest.
                    inputs.truncate(1);
                    output = Some(access);
                } else {
                    inputs.push(access);
                }
            }
        }
    }
}

/// A union-find structure over batches. Each set is represented by its first batch.
struct Sets(Vec<usize>);

impl Sets {
    fn new(batches: usize) -> Self {
        Self((0..batches).collect())
    }

    fn join(&mut self, a: usize, b: usize) {
        let a = self.first(a);
        let b = self.first(b);
        self.0[a.max(b)] = a.min(b);
    }

    fn first(&mut self, mut batch: usize) -> usize {
        while self.0[batch] != batch {
            let above = self.0[self.0[batch]];
            self.0[batch] = above;
            batch = above;
        }
        batch
    }

    fn groups(mut self) -> Vec<Group> {
        let mut groups = vec![Group::new(); self.0.len()];
        for batch in 0..self.0.len() {
            groups[self.first(batch)].push(batch);
        }
        groups.retain(|group| !group.is_empty());
        groups
    }
}
