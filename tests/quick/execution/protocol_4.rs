//! The results of protocol 4, which release 69ff6575 has.

use tests::released::PREVIOUS;

use super::vectors::{chains, check_steps, check_with_release};

chains!(4: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(4: nonces, governance, work, values, private, contracts, external);
chains!(4: from_3, users, tables, block_info);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(4);
}

#[test]
#[ignore = "needs the previous release"]
fn the_previous_release_executes_the_chains_with_the_same_results() {
    check_with_release(4, PREVIOUS);
}
