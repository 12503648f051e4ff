//! `mdb_load` takes the size of its map from the dump, and fills pages only half. So each file must record a map with room
//! for that.

use ledger_types::proto::client::Batch;
use tests::client::Client;
use tests::lmdb::{self, IDS};
use tests::load::{alice, batch, fresh, inc};
use tests::node::Home;

/// Commits so many hundred transactions, which enlarge the id store but not the state.
fn add_ids(client: &Client, hundreds: usize) {
    client.commit(&batch("counter"));
    let hundred = |_| fresh(&alice(), vec![inc("counter", 1); 100]);
    for batches in Vec::<Batch>::from_iter((0..hundreds).map(hundred)).chunks(20) {
        client.submit(batches);
        batches.iter().for_each(|batch| client.commit(batch));
    }
}

#[test]
#[ignore = "needs the LMDB tools"]
fn a_file_that_was_loaded_into_a_tight_map_goes_through_the_stock_tools() {
    let home = Home::new();
    // The map has 256 pages, and two of these records fill one.
    for (name, keys) in [("all", 0..400), ("first", 0..160), ("more", 160..280)] {
        let records = String::from_iter(keys.map(|key| format!(" {key:04x}\n {}\n", "ab".repeat(1_900))));
        let header = "VERSION=3\nformat=bytevalue\ntype=btree\nmapsize=1048576\nHEADER=END";
        home.user().save(name, format!("{header}\n{records}DATA=END\n"));
    }
    home.user().ok("dgt load -f all loaded; dgt load -f first merged; dgt mdb load -n -f more merged");
    for file in ["loaded", "merged"].map(|name| home.scratch(name)) {
        lmdb::load(&lmdb::dump(&file), &file);
    }
}

mod long {
    use std::os::unix::fs::FileExt as _;

    use super::*;

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn a_start_enlarges_a_map_that_was_left_too_small() {
        let home = Home::new();
        let node = home.start();
        add_ids(node.client(), 30);
        node.stop();
        let ids = home.file(IDS);
        home.user().ok(&format!("dgt dump {ids:?} > dump; dgt load -f dump {ids:?} --replace"));
        // Each of the two meta pages has the map's size at byte 32. The first has the page size at byte 40.
        let file = std::fs::File::options().read(true).write(true).open(&ids).unwrap();
        let mut page_size = [0; 4];
        file.read_exact_at(&mut page_size, 40).unwrap();
        for page in [0, u32::from_ne_bytes(page_size)] {
            file.write_all_at(&32_768_u64.to_ne_bytes(), u64::from(page) + 32).unwrap();
        }
        home.user().refused(&format!("mdb_dump -n {ids:?} > dump; mdb_load -n -f dump copy"), "MDB_MAP_FULL");
        home.start().stop();
        lmdb::load(&lmdb::dump(&ids), &ids);
        home.on_folder("verify --quick").ok();
    }

    #[test]
    #[ignore = "needs the LMDB tools"]
    fn an_id_store_that_was_installed_in_one_write_goes_through_the_stock_tools() {
        let home = Home::new();
        let node = home.start();
        add_ids(node.client(), 1_800);
        let (url, block) = (node.client().url(), node.client().head().id);
        let installed = home.beside("installed");
        let network = tests::epochs::network_file(&home);
        installed.on_folder(&format!("snapshot install {url} --network {network:?} --block {block}")).ok();
        lmdb::load(&lmdb::dump(&installed.file(IDS)), &installed.file(IDS));
    }
}
