//! Tests that a node keeps voting in unusual situations, without help from its operator.

use std::time::Duration;

use bytes::Bytes;
use consensus::guard::{Host, Standing};
use consensus::store::{Operator, begin};
use consensus::{Input, RecordKey, Scrutiny};
use ledger_types::BlockId;

use super::entries::propose;
use super::{Bench, BlockSizer, EngineEvent, Task};
use crate::testing::{batch, rejected_batch};
use crate::votes::LedgerVotes;

/// Scenario: while the build task was queued, the other validators abandoned the view and finalized a sibling of the
/// task's parent block.
#[test]
fn a_request_to_build_on_an_abandoned_block_proposes_nothing() {
    let bench = Bench::new(4);
    let build = Task::Build {
        lost_views: 0,
        view: 3,
        final_view: 0,
        parent: BlockId([9; 64]),
        time_ms: 5,
        allow_empty: false,
    };
    let heard = bench.execute(build);
    let [EngineEvent::Input(input)] = heard.as_slice() else { panic!("{} answers", heard.len()) };
    assert!(matches!(**input, Input::NothingToPropose { view: 3 }), "{input:?}");
}

#[test]
fn after_a_slow_block_the_next_leader_proposes_a_smaller_one() {
    let batches = [rejected_batch(1), batch(1), batch(2)];
    let (header, refs) = propose(&Bench::new(4), &batches);
    for (budget, entries) in [(Duration::MAX, 3), (Duration::ZERO, 1)] {
        let bench = Bench::new(4);
        bench.admit(&batches);
        let check = Task::Check {
            header: header.clone(),
            scrutiny: Scrutiny::Check,
            refs: refs.clone(),
            entries: Bytes::new(),
        };
        let build = Task::Build {
            lost_views: 0,
            view: 2,
            final_view: 0,
            parent: header.parent,
            time_ms: header.time_ms,
            allow_empty: false,
        };
        let heard = bench.execute_all(BlockSizer::new(budget), [check, build]);
        let Some(EngineEvent::Input(input)) = heard.last() else { panic!("no answer") };
        let Input::ProposalBuilt { header: built, .. } = &**input else { panic!("{input:?}") };
        assert_eq!(built.entry_count, entries, "wrong entry count with a budget of {budget:?}");
    }
}

#[test]
fn damage_that_the_operator_has_acknowledged_is_not_reported_again() {
    for operator in [Operator::Restored, Operator::Trusts] {
        let bench = Bench::new(4);
        // Damage a record in the finalization archive, which is not needed at startup.
        let key = RecordKey::FinalizedAt { height: 1 }.encode();
        let mut writer = bench.ledger.consensus().file().write().unwrap();
        writer.put_stored(&key, &[7; 200]).unwrap();
        writer.commit().unwrap();
        let mut file = None;
        let mut standing = |operator| {
            let host = Host {
                epoch: 0,
                file,
                is_file_copy: false,
                store_id: [1; 8],
                random: [1; 8],
                has_peers: true,
            };
            let (start, _) = begin(&mut LedgerVotes(bench.ledger.clone()), &host, operator).unwrap();
            file = Some(start.current);
            start.standing
        };
        assert_eq!(standing(Operator::Silent), Standing::Observer);
        assert_ne!(standing(operator), Standing::Observer);
        assert_eq!(standing(Operator::Silent), Standing::Current, "after {operator:?}");
    }
}

#[test]
fn a_copy_of_the_vote_store_is_recognised() {
    let bench = Bench::new(4);
    let file = bench.ledger.consensus();
    let id = file.id().unwrap();
    assert_eq!(file.id().unwrap(), id);
    let path = file.file().path();
    let folder = tempfile::tempdir().unwrap();
    std::fs::copy(path, folder.path().join("copy")).unwrap();
    std::fs::copy(folder.path().join("copy"), path.with_extension("new")).unwrap();
    std::fs::rename(path.with_extension("new"), path).unwrap();
    assert_ne!(file.id().unwrap(), id, "a restored copy must have a different id");
}
