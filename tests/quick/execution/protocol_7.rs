//! The results of protocol 7, which release 0.6.0 has.

use super::vectors::{chains, check_steps};

chains!(7: executor, first_families, settings, topology, identity, xcert, dec, dec_legacy, container);
chains!(7: nonces, governance, work, values, private, contracts, external, users, tables, block_info);
chains!(7: rounds, conditions, admin_keys, roles, unlisted);
chains!(7: transfer_ids, trades, claims, calls, exempt, payloads);
chains!(7: from_6, from_6_probe, from_5_to_7, rejections, payouts, runs, run_payloads, requests);
chains!(7: approvals, cancels, budgets, contract_orders);

#[test]
fn the_steps_for_a_running_network_need_no_particular_admin_or_time() {
    check_steps(7);
}

mod long {
    #[test]
    #[ignore = "needs the previous release"]
    fn the_previous_release_executes_the_chains_with_the_same_results() {
        super::super::vectors::check_with_previous_release();
    }
}
