//! The results of protocol 6, which release 0.5.0 has.

use super::vectors::{chains, check_steps};

chains!(6: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(6: nonces, governance, work, values, private, contracts, external, users, tables, block_info);
chains!(6: rounds, conditions, admin_keys, roles, unlisted);
chains!(6: from_5, from_5_probe, transfer_ids, trades, claims, calls, exempt, payloads);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(6);
}
