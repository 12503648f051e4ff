//! A relaunch of the site with every feature, and what the members do afterwards.

use tests::full_site::{DEALS, Form, FullSite};
use tests::relaunched::shown;
use tests::user::assert_says;

#[test]
#[ignore = "needs OpenSSL and ssh-agent"]
fn pruned_and_installed_nodes_are_relaunched_and_keep_their_private_values() {
    let site = FullSite::start(Form::Folders);
    site.wait_same_head();
    let head = site.alpha.client().head().unwrap();
    site.stop_all();
    let flags = "--validators b1,d1 --members beta,delta --threshold 2";
    for company in [&site.beta, &site.delta] {
        let below = company.on_node(&format!("rollback --to-height 1 --to-block {}", head.id));
        assert_says(&below.failed(1), "its horizon is block");
        company.on_node(&format!("rollback --to-height {} --to-block {}", head.block_num.0, head.id)).ok();
        let tried = company.on_node(&format!("relaunch {flags} --dry-run"));
        assert_says(&tried.stderr, "alpha still owns the container deals");
        assert!(!tried.stderr.contains("no member that stays"), "{}", tried.stderr);
        company.on_node(&format!("relaunch {flags} --to-network {}", shown(&tried.ok(), "network"))).ok();
        company.start();
    }
    site.beta.wait_ready();
    site.delta.wait_ready();
    site.delta.user().ok("dgt contract call board '\"relaunched\"'");
    for (_, terms) in DEALS {
        site.beta.user().wait_for("dgt container rows deals --private", terms);
    }
    for company in [&site.beta, &site.delta] {
        company.stop();
        company.on_node("verify").ok();
    }
}
