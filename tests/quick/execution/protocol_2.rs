//! The results of protocol 2, which the second release has.

use super::vectors::{chains, check_steps};

chains!(2: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(2);
}
