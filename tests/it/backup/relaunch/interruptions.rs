//! A relaunch that is killed, or whose disk fails, at each of its writes.

use tests::epochs::{network_file, network_id};
use tests::faults::mount::Mount;
use tests::faults::{Action, Faults, Operation, Rule};
use tests::lmdb::{FILES, IDS};
use tests::load::batch;
use tests::node::{Home, Start};
use tests::relaunched::{Consortium, TWO_STAY, dry_run, relaunch, shown, start_together};
use tests::user::assert_says;

use super::common::{contents, stopped};

/// Interrupts alpha's relaunch at each of these operations on each store, always from the same files. Beta's is
/// interrupted again and again instead. Both nodes must then work together.
fn check_interruptions(action: Action, operations: &[Operation]) {
    let (mut consortium, agreed) = stopped();
    let Consortium { alpha, beta, .. } = &mut consortium;
    let user = alpha.user();
    [&*alpha, &*beta].into_iter().for_each(|partner| drop(partner.home.on_folder(&agreed.rollback()).ok()));
    user.copy("a1", "kept");
    let id = relaunch(&alpha.home, TWO_STAY);
    let command = format!("dgt relaunch {TWO_STAY} --to-network {id}");
    let (done, done_file) = contents(&alpha.home);
    let faults = Faults::of(&alpha.home);
    let mut stages = [0; 3];
    for file in FILES.into_iter().chain([IDS]) {
        for operation in operations {
            for skip in 0.. {
                let rule = Rule::new(file, *operation, action).after(skip);
                faults.set(&[rule]);
                user.copy("kept", "a1");
                let ran = user.clone().under(faults.wrapper()).run(&command);
                if ran.code == Some(0) {
                    break;
                }
                assert!(!ran.stderr.contains("panicked"), "{rule}: {ran:?}");
                stages[stage(&alpha.home, &id, agreed.height)] += 1;
                assert_eq!(shown(&user.ok(&command), "network"), id, "{rule}");
                let (digests, network_file) = contents(&alpha.home);
                assert_eq!((&digests[..3], &network_file), (&done[..3], &done_file), "{rule}");
                beta.user().under(faults.wrapper()).run(&command);
            }
        }
    }
    eprintln!("interrupted relaunches [no effect, incomplete, complete]: {stages:?}");
    assert!(stages[1] >= 5, "{stages:?}");

    beta.user().ok(&command);
    start_together([&mut *alpha, &mut *beta]);
    beta.client().commit(&batch("afterwards"));
    consortium.stop_all();
    consortium.beta.home.on_relaunched_folder("verify").ok();
}

/// 0 if an interrupted relaunch had no effect, 1 if the node refuses to start, and 2 if the relaunch is complete.
fn stage(home: &Home, id: &str, agreed: u64) -> usize {
    match Start::new(home).spawn().serving() {
        Err(refused) => {
            assert_says(&refused.failed(1), "dgt relaunch");
            // Another id must not complete it.
            let before = std::fs::read(network_file(home)).unwrap();
            home.on_folder(&format!("relaunch {TWO_STAY} --to-network {}", "1".repeat(64))).failed(1);
            assert_eq!(shown(&dry_run(home, TWO_STAY).ok(), "network"), id);
            assert_eq!(std::fs::read(network_file(home)).unwrap(), before);
            1
        }
        Ok(node) => {
            let is_relaunched = network_id(node.client()) == id;
            assert_eq!(node.client().head().height, agreed + u64::from(is_relaunched));
            node.stop();
            if is_relaunched { 2 } else { 0 }
        }
    }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_relaunch_that_is_killed_at_any_write_or_sync_can_be_completed() {
        check_interruptions(Action::Kill, &[Operation::Write, Operation::Sync]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_relaunch_whose_disk_fills_up_at_any_write_can_be_completed() {
        check_interruptions(Action::Full, &[Operation::Write, Operation::Through, Operation::Sync]);
    }

    #[test]
    #[ignore = "slow"]
    fn a_relaunch_that_is_killed_before_any_commit_can_be_completed() {
        check_interruptions(Action::Kill, &[Operation::Through]);
    }

    #[test]
    #[ignore = "needs root"]
    fn a_relaunch_on_a_full_disk_changes_nothing_and_may_use_the_reserve() {
        let (consortium, agreed) = stopped();
        let (home, user) = (&consortium.alpha.home, consortium.alpha.user());
        home.on_folder(&agreed.rollback()).ok();
        let command = format!(
            "dgt relaunch {TWO_STAY} --to-network {}",
            shown(&dry_run(home, TWO_STAY).ok(), "network")
        );
        let before = contents(home);
        user.ok("mv a1/data data; mv a1/etc etc");
        let [data, etc] = ["data", "etc"].map(|folder| Mount::small_disk(&home.path().join(folder)));
        user.ok("cp -a data etc a1");

        for (disk, pages, words) in [(&data, 4, "free some space"), (&etc, 0, "the ledger was not changed")] {
            disk.fill_but(pages);
            user.refused(&command, words);
            disk.make_room();
            assert_eq!(contents(home), before);
        }
        // What a kill leaves while the network file is being written.
        user.ok("head -c 100 a1/etc/network.toml > a1/etc/network.toml.tmp");
        data.fill_but(256);
        assert_says(&user.ok(&command), "relaunched at height");
        data.make_room();
        home.on_relaunched_folder("verify").ok();
    }
}
