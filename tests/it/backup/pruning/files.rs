//! The operator's tools on the files of a pruned node.

use ledger::store::{FileKind, FileName};
use tests::lmdb::{self, MERKLE};
use tests::node::{Home, Start, copy_files};
use tests::pruning::{PRUNE_ALL, add_blocks, base_of, prunable};
use tests::user::assert_says;

#[test]
#[ignore = "slow"]
fn a_pruned_node_can_be_rolled_back_to_its_base() {
    let (mut network, past, base) = prunable();
    let blocks = network.home(0).on_folder(&format!("export blocks --from {base}")).ok();
    let block: serde_json::Value = serde_json::from_str(blocks.lines().next().unwrap()).unwrap();
    let id = block["header_signature"].as_str().unwrap();
    network.home(0).on_folder(PRUNE_ALL).ok();
    network.home(0).on_folder(&format!("rollback --to-height {base} --to-block {id} --undo-safeguards")).ok();
    network.home(0).on_folder("verify").ok();
    network.start_node(0);
    add_blocks(network.client(0), 2);
    assert_eq!(network.client(0).head().height, base + 2);
    past.assert_remembered(network.client(0));
    network.stop(0);
    network.home(0).on_folder("verify").ok();
}

#[test]
#[ignore = "needs the LMDB tools"]
fn the_stock_tools_dump_and_load_a_pruned_node_which_needs_its_id_store() {
    let (mut network, past, base) = prunable();
    let home = network.home(0);
    home.on_folder(PRUNE_ALL).ok();
    let names = FileName::all_in(&home.data()).unwrap();
    let dumps = Vec::from_iter(names.into_iter().map(|name| (name, lmdb::dump(&name.path_in(&home.data())))));
    let (ids, others): (Vec<_>, Vec<_>) = dumps.into_iter().partition(|(name, _)| name.kind == FileKind::Ids);
    assert_eq!((ids.len(), others.len()), (1, 4));
    std::fs::remove_dir_all(home.data()).unwrap();
    std::fs::create_dir(home.data()).unwrap();
    let load = |(name, dump): &(FileName, String)| lmdb::load_new(dump, &name.path_in(&home.data()));
    others.iter().for_each(load);
    assert_says(&Start::as_settled(home, &[]).refusal(), FileKind::Ids.file_name());
    assert!(!home.file(FileKind::Ids.file_name()).exists(), "an empty file would be in the way of the dump");
    ids.iter().for_each(load);
    home.on_folder("verify").ok();
    network.start_with(0, &["--trust-vote-store"]);
    assert_eq!(base_of(network.client(0)), Some(base));
    past.assert_remembered(network.client(0));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_pruned_node_is_compared_verified_and_restored_but_not_rebuilt() {
        let (mut network, past, base) = prunable();
        let home = network.home(0);
        let whole = home.beside("whole");
        copy_files(&home.data(), &whole.data());
        home.on_folder(PRUNE_ALL).ok();

        let digest = |home: &Home, flags: &str| {
            let printed = home.user().ok(&format!("dgt digest {} {flags}", home.data().display()));
            printed.replace(home.data().to_str().unwrap(), "")
        };
        for flags in [&format!("--from {}", base + 1), "--state"] {
            assert_eq!(digest(home, flags), digest(&whole, flags), "{flags}");
        }
        let verified = home.on_folder("verify").ok();
        assert!(
            verified.lines().any(|it| it.trim_start().starts_with("base") && it.contains(&base.to_string())),
            "{verified}"
        );
        assert_eq!(home.on_folder("doctor").code, Some(0));
        let rollback = format!("rollback --to-height {} --to-block {}", past.height, past.block);
        assert_says(&home.on_folder(&rollback).failed(1), &format!("its horizon is block {base}"));
        assert_says(
            &Start::as_settled(home, &[]).arg("--rebuild").refusal(),
            "dgt snapshot install --replace",
        );
        assert!(home.file(MERKLE).exists(), "a refused rebuild must delete nothing");

        home.on_folder("keys export rotated.keys").ok();
        home.on_folder("backup create full").ok();
        network.start_node(0);
        add_blocks(network.client(0), 2);
        let head = network.client(0).head();
        network.stop(0);
        let home = network.home(0);
        home.on_folder("backup create more --since full").ok();
        home.on_folder("backup restore more --replace").ok();
        home.on_folder("verify").ok();
        network.start_with(0, &["--trust-vote-store"]);
        let client = network.client(0);
        assert_eq!((client.head(), base_of(client)), (head.clone(), Some(base)));
        past.assert_remembered(client);

        // A rollback above the base works as ever.
        network.stop(0);
        network.home(0).on_folder(&head.rollback()).ok();
        network.start_node(0);
        past.assert_remembered(network.client(0));
    }
}
