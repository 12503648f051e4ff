//! The results of protocol 3, which release 0.2.0 has.

use super::vectors::{chains, check_steps};

chains!(3: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(3: upgraded, nonces, governance, work, values, private, contracts, external);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(3);
}
