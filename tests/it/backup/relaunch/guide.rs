//! Two of four companies continue alone, with the commands of docs/operate/relaunch.md.

use tests::epochs::network_id;
use tests::page::Page;
use tests::relaunched::{Consortium, shown, start_together};
use tests::user::{assert_says, assert_says_all};

use super::common::contents;

/// A closed network with a coin, in which gamma and delta own things and gamma has a proposal open.
fn in_business() -> Consortium {
    let consortium = Consortium::start_with("--closed");
    let Consortium { alpha, beta, gamma, delta } = &consortium;
    alpha.user().save("coin.toml", Page::read("docs/operate/four-companies.md").block("terms"));
    gamma.user().ok("dgt member request gamma teller-7 > teller.request");
    for (partner, command) in [
        (alpha, "dgt dec emission coin.toml"),
        (beta, "dgt dec emission coin.toml"),
        (gamma, "dgt dec emission coin.toml"),
        (alpha, "dgt dec payout sale 100 --to member:alpha --tid alpha"),
        (alpha, "dgt dec payout sale 40 --to member:gamma --tid gamma"),
        (gamma, "dgt member enrol teller.request --role teller"),
        (alpha, "dgt dec payout sale 5 --to member:gamma:teller --tid teller"),
        (delta, "dgt container create orders 'id LONG PRIMARY KEY'"),
        (
            delta,
            "dgt container create secrets 'id LONG PRIMARY KEY, terms STRING PRIVATE' --holder gamma.pub",
        ),
        (gamma, "dgt proposal create sawtooth.publisher.max_batches_per_block=7"),
    ] {
        partner.as_admin(command);
        consortium.wait_same_head();
    }
    consortium
}

#[test]
#[ignore = "slow"]
fn two_companies_continue_by_the_guide() {
    let page = Page::read("docs/operate/relaunch.md");
    let mut consortium = in_business();
    consortium.gamma.stop();
    consortium.delta.stop();
    let old_id = network_id(consortium.alpha.client());
    let newest = consortium.alpha.user().run(&page.block("newest-block"));
    assert_says_all(&newest.stderr, &["note: the node's blocks are final", "2 of 4 validators are heard"]);
    let agreed = consortium.stop_all();
    assert_says(&newest.ok(), &format!("{},{}", agreed.height, agreed.id));

    let Consortium { alpha, beta, .. } = &mut consortium;
    let roll_back =
        page.block("roll-back").replace("HEIGHT", &agreed.height.to_string()).replace("BLOCK", &agreed.id);
    let [at_alpha, at_beta] = [&*alpha, &*beta].map(|partner| {
        partner.user().ok(&roll_back);
        let before = contents(&partner.home);
        let tried = partner.user().run(&page.block("dry-run"));
        assert_eq!(contents(&partner.home), before, "a dry run must change nothing");
        assert_says_all(
            &tried.stdout,
            &[
                "gamma still has 40 coins; holds the private values of secrets",
                "member:gamma:teller still has 5 coins",
                "delta still owns the container orders; owns the container secrets",
                "no member that stays holds the private values of secrets",
            ],
        );
        assert!(
            !tried.stdout.contains("are a quorum") && !tried.stdout.contains("alpha still"),
            "{}",
            tried.stdout
        );
        tried.ok()
    });
    let shared =
        |report: &str| String::from_iter(report.lines().filter(|line| !line.starts_with("this node")));
    assert_eq!(shared(&at_alpha), shared(&at_beta));
    for (label, value) in [
        ("committee", "a1 (place c1-1), b1 (place c1-2)"),
        ("may be down", "0 of 2 validators"),
        ("removed nodes", "g1, d1"),
        ("threshold", "2 of 2, was 3"),
        ("dropped", "1 open proposals, 0 waiting changes of the committee"),
    ] {
        assert_eq!(shown(&at_alpha, label), value);
    }

    let id = shown(&at_alpha, "network");
    assert_ne!(id, old_id);
    for partner in [&*alpha, &*beta] {
        let done = partner.user().ok(&page.block("relaunch").replace("ID", &id));
        assert_eq!(shown(&done, "network"), id);
    }
    start_together([&mut *alpha, &mut *beta]);
    for partner in [&*alpha, &*beta] {
        partner.user().wait_for(&page.block("check"), "ready");
        assert_eq!(network_id(partner.client()), id);
    }

    // The two pay and govern. What gamma owns is untouched, but gamma may no longer write.
    alpha.as_admin("dgt dec send member:beta 30 --tid rent");
    beta.user().wait_for("dgt dec balance member:beta", "30");
    assert_says(&alpha.user().ok("dgt dec balance gamma/admin.pub"), "40");
    alpha.user().fails("dgt dec send member:beta 1 --tid late --key gamma/admin.priv");
    assert_eq!(alpha.user().json("dgt proposal list"), serde_json::json!([]));
    let setting = "dgt proposal create sawtooth.publisher.max_batches_per_block=9";
    alpha.as_admin(setting);
    let proposal = beta.user().wait_for("dgt proposal list -F csv | tail -n +2", "max_batches");
    let proposal = proposal.split(',').next().unwrap();
    assert_says(&beta.as_admin(&format!("dgt proposal vote {proposal} accept")), "applied");

    consortium.stop_all();
    let [of_alpha, of_beta] = [&consortium.alpha, &consortium.beta].map(|partner| {
        let accept = page.block("accept").replace("=ID", &format!("={id}"));
        partner.user().ok(&format!("{accept}\ndgt verify --strict"));
        partner.home.digests()
    });
    assert_eq!(of_alpha[..3], of_beta[..3]);
}

mod long {
    use tests::relaunched::Partner;
    use tests::user::{assert_says, suggested};

    /// Alpha proposes, and beta accepts.
    fn agree(alpha: &Partner, beta: &Partner, proposal: &str) {
        alpha.as_admin(proposal);
        let open = beta.user().wait_for("dgt proposal list -F csv | tail -n +2", ",");
        let id = open.split(',').next().unwrap();
        assert_says(&beta.as_admin(&format!("dgt proposal vote {id} accept")), "applied");
        alpha.client().wait_same_head(beta.client());
    }

    #[test]
    #[ignore = "slow"]
    fn those_who_stay_can_take_over_the_coins_of_a_departed_founder() {
        let mut consortium = super::in_business();
        consortium.relaunch();
        let (alpha, beta) = (&consortium.alpha, &consortium.beta);
        let keys = "$(cat alpha/admin.pub),$(cat beta/admin.pub),$(cat gamma/admin.pub)";
        agree(alpha, beta, &format!("dgt proposal create sawtooth.settings.vote.authorized_keys={keys}"));
        let printed = alpha.user().ok("dgt member replace-key trustee.priv --lost gamma");
        agree(alpha, beta, suggested(&printed, "dgt proposal create"));
        alpha.user().ok("dgt dec send member:beta 40 --tid estate --key trustee.priv");
        assert_says(&alpha.user().ok("dgt dec balance member:beta"), "40");
    }
}
