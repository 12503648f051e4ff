//! An import crosses each link once, and other clients' writes commit meanwhile. No test bounds a time, since times
//! depend on the machine.

use tests::lab::{Import, Imported, Links};

/// Runs an import, of which the nodes together must send at least `needed` copies and may send `allowed`.
fn check(import: &Import, needed: f64, allowed: f64) -> Imported {
    let imported = import.run();
    eprintln!("{imported:.1?}");
    assert!((needed..=allowed).contains(&imported.all_copies()), "{imported:.1?}");
    assert_eq!(imported.failed_writes(), 0, "{imported:.1?}");
    imported
}

mod long {
    use tests::measure::Shape;
    use tests::released::PREVIOUS;

    use super::*;

    fn assert_few_views_lost(imported: &Imported) {
        assert!(imported.views_without_block <= 2, "{imported:.1?}");
    }

    #[test]
    #[ignore = "needs iproute2, root and the previous release; timed"]
    fn the_previous_release_receives_an_import() {
        let import = Import { other: Some((3, PREVIOUS.dgt())), ..Import::of(10.0, Links::SLOW) };
        assert_few_views_lost(&check(&import, 3.0, 4.5));
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn lost_packets_cost_no_further_copies() {
        let links = Links { loss_percent: 0.5, ..Links::SLOW };
        // The unluckiest peer may be left out. It then gives up its own views at once, which delays nobody.
        let imported = check(&Import::of(10.0, links), 3.0, 4.5);
        assert!(imported.failed_proposals <= 2, "{imported:.1?}");
    }

    #[test]
    #[ignore = "needs iproute2 and root; timed"]
    fn an_import_in_a_network_that_relays_reaches_each_far_node_once() {
        let links = Links { mbit: 20.0, is_per_cluster: true, ..Links::SLOW };
        let import =
            Import { shape: Shape { clusters: 2, nodes: 4 }, is_relayed: true, ..Import::of(10.0, links) };
        assert_few_views_lost(&check(&import, 4.0, 6.0));
    }

    #[test]
    #[ignore = "needs iproute2 and root"]
    fn an_import_reaches_each_peer_once_while_other_writes_commit() {
        check(&Import::of(1.5, Links { mbit: 8.0, ..Links::SLOW }), 3.0, 4.5);
    }
}
