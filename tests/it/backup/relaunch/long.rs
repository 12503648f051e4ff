//! Rarer relaunches: of the site with every feature, after a start without a quorum, and a second time.

use tests::full_site::{DEALS, Form, FullSite};
use tests::load::batch;
use tests::relaunched::{Consortium, TWO_STAY, relaunch, shown, start_together};
use tests::user::assert_says;
use tests::wait::until;

use super::common::stopped;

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
        assert_says(&tried.stdout, "alpha still owns the container deals");
        assert!(!tried.stdout.contains("no member that stays"), "{}", tried.stdout);
        company.on_node(&format!("relaunch {flags} --to-network {}", shown(&tried.ok(), "network"))).ok();
        company.start();
    }
    site.beta.wait_ready();
    site.delta.wait_ready();
    site.delta.user().ok("dgt contract call board '\"relaunched\"' --no-key");
    for (_, terms) in DEALS {
        site.beta.user().wait_for("dgt container rows deals --private", terms);
    }
    for company in [&site.beta, &site.delta] {
        company.stop();
        company.on_node(&format!("verify {}", tests::epochs::accept_unvoted(company.home()))).ok();
    }
}

#[test]
#[ignore = "slow"]
fn a_rollback_alone_leaves_two_of_four_without_a_quorum_and_can_still_be_followed_by_a_relaunch() {
    let (mut consortium, agreed) = stopped();
    let Consortium { alpha, beta, .. } = &mut consortium;
    for partner in [&mut *alpha, &mut *beta] {
        partner.home.on_folder(&agreed.rollback()).ok();
        partner.start();
    }
    alpha.client().wait_refusal("2 of 4");
    let refused = until(
        "writes are refused",
        || alpha.client().try_submit(&[batch("no quorum")]).unwrap(),
        |answer| answer.status == 503,
    );
    assert_eq!(alpha.client().head(), agreed, "{refused:?}");

    for partner in [&mut *alpha, &mut *beta] {
        partner.stop();
        relaunch(&partner.home, TWO_STAY);
    }
    start_together([&mut *alpha, &mut *beta]);
    beta.client().commit(&batch("with a quorum"));
}

#[test]
#[ignore = "slow"]
fn one_company_continues_alone_even_after_an_earlier_relaunch() {
    let (mut consortium, first) = Consortium::relaunched();
    consortium.stop_all();
    // Beta gives up before a single block was committed, so no further rollback is needed.
    let alpha = &mut consortium.alpha;
    let id = relaunch(&alpha.home, "--validators a1 --members alpha --threshold 1");
    assert_ne!(id, first.new_id);
    start_together([&mut *alpha]);
    alpha.client().commit(&batch("alone"));
    assert_says(&alpha.as_admin("dgt proposal create sawtooth.publisher.max_batches_per_block=9"), "applied");
    alpha.stop();
    alpha.home.on_relaunched_folder("verify").ok();
}
