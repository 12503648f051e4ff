//! Chooses the segments to merge. Every lookup asks each segment, and every merge writes its keys again.

use std::ops::Range;

/// The fewest segments in a merge.
const MERGED: usize = 8;
/// Segments are merged if the result is this many times as large as the largest of them. So a key is written again
/// only a few times, however long the log grows.
const GROWTH: usize = 6;

/// The smallest run of neighbours that is worth merging, given the size of each segment. A run may have any length,
/// because small segments can end up between large ones, and would otherwise keep these apart for ever.
pub(super) fn next_merge(sizes: &[usize]) -> Option<Range<usize>> {
    let shortest_from = |first: usize| {
        let (mut sum, mut largest) = (0, 0);
        sizes[first..].iter().zip(1..).find_map(|(size, count)| {
            (sum, largest) = (sum + size, largest.max(*size));
            (count >= MERGED && largest * GROWTH <= sum).then_some((sum, first..first + count))
        })
    };
    (0..sizes.len()).filter_map(shortest_from).min_by_key(|(sum, _)| *sum).map(|(_, run)| run)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn small_segments_do_not_keep_large_ones_apart() {
        assert_eq!(next_merge(&[64, 64, 64, 8, 8, 8, 64, 64]), None);
        assert_eq!(next_merge(&[64, 64, 64, 8, 8, 8, 64, 64, 64, 1]), Some(0..9));
    }

    /// Tables queue up during a long merge, and while the log is computed from the blocks.
    #[test]
    fn segments_stay_few_and_keys_are_rarely_rewritten_however_tables_queue_up() {
        for queued in [1, 13, 100] {
            let (mut sizes, mut written) = (Vec::new(), 0);
            for table in 1..=10_000 {
                sizes.push(1_000 + table * table % 17);
                while table % queued == 0
                    && let Some(run) = next_merge(&sizes)
                {
                    let merged = sizes.drain(run.clone()).sum();
                    sizes.insert(run.start, merged);
                    written += merged;
                }
            }
            assert!(sizes.len() <= 40, "{queued}: {} segments", sizes.len());
            assert!(written <= 5 * sizes.iter().sum::<usize>(), "{queued}: {written}");
        }
    }
}
