//! The commands that free space work on a full disk.

use tests::faults::mount::Mount;
use tests::load::batch;
use tests::pruning::{PRUNE_ALL, base_of, prunable};
use tests::user::assert_says;

#[test]
#[ignore = "needs root"]
fn pruning_and_a_rollback_may_use_the_reserve() {
    let (mut network, _, end) = prunable();
    let home = network.home(0).clone();
    let (user, data) = (home.user(), home.data());
    user.ok(&format!("mv {data:?} moved"));
    let disk = Mount::small_disk(&data);
    user.ok(&format!("cp -a moved/. {data:?}; cp moved/merkle-01.lmdb state"));
    network.start_with(0, &["--trust-vote-store"]);
    let client = network.client(0).clone();
    let agreed = client.head();
    client.commit(&batch("last"));
    network.stop(0);
    // A full disk can stop a commit after the block, and before the state.
    user.ok(&format!("cp state {data:?}/merkle-01.lmdb"));

    for command in [PRUNE_ALL, &agreed.rollback()] {
        disk.fill_but(4);
        assert_says(&home.on_folder(command).failed(1), "free some space");
        disk.fill_but(256);
        home.on_folder(command).ok();
        disk.make_room();
    }
    network.start_node(0);
    assert_eq!((base_of(&client), client.head()), (Some(end), agreed));
    client.commit(&batch("again"));
}
