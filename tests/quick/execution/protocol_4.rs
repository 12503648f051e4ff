//! The results of protocol 4, which release 0.3.0 has.

use super::vectors::{chains, check_steps};

chains!(4: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(4: nonces, governance, work, values, private, contracts, external);
chains!(4: from_3, users, tables, block_info);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(4);
}
