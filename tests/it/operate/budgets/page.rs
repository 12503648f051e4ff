//! Follows docs/operate/budgets.md from top to bottom, as alpha's administrator.

use tests::load::{fresh, set};
use tests::node::Start;
use tests::page::Page;
use tests::pruning::{KEPT_BLOCKS, base_of};
use tests::user::assert_says;
use tests::wait::until;

use super::companies::{Companies, accept_proposals};
use super::job::{Job, Load};

const PAGE: &str = "docs/operate/budgets.md";

/// Makes enough blocks, and runs the page's commands while alpha's node is stopped.
fn prune(companies: Companies, commands: &str) -> Companies {
    let (admin, height) = (companies.key("alpha/admin"), companies.alpha.client().head().height);
    for number in 0..KEPT_BLOCKS {
        companies.alpha.client().commit(&fresh(&admin, [set(&format!("kept-{number}"), 1)]));
    }
    let (home, url) = (companies.alpha.home().clone(), companies.gamma.client().url().to_owned());
    companies.alpha.stop();
    home.user().ok(&commands.replace("URL", &url).replace("HEIGHT", &height.to_string()));
    let alpha = Start::new(&home).serve();
    alpha.client().wait_ready();
    assert!(base_of(alpha.client()).is_some_and(|base| base > 0));
    Companies { alpha, ..companies }
}

mod long {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn the_committee_follows_the_page_from_top_to_bottom() {
        let mut companies = Companies::found_with(&["store.file_mib=1"]);
        let job = Job::prepare(&companies, Load::LargeRows);
        (0..2).for_each(|number| companies.beta.client().commit(&job.list(number)[0]));
        companies.alpha.client().wait_same_head(companies.beta.client());
        let page = Page::read(PAGE);
        let status_of_job =
            |companies: &Companies| companies.gamma.client().try_submit(&job.list(2)).unwrap().status;

        for (language, text) in page.blocks() {
            let is = |name: &str| text == page.block(name);
            let user = companies.alpha.user();
            if is("prune") {
                companies = prune(companies, text);
                continue;
            }
            if language == "console" {
                user.follow(text);
            } else {
                user.ok(text);
            }
            accept_proposals(&user);
            if is("suspend") {
                until("the job is refused", || status_of_job(&companies), |status| *status == 429);
            } else if is("bill") {
                assert_says(&user.read("usage.csv"), ",beta,");
            } else if is("drop") {
                assert!(!user.ok("dgt container list").contains("meter_"));
            } else if is("remove-validator") {
                companies.alpha.client().wait_votes_in(1);
                assert!(!user.ok("dgt topology show").contains(" b1\n"));
            }
        }
        companies.alpha.client().wait_votes_in(2);
        assert_eq!(companies.alpha.client().metric("dgt_validators"), 3.0);
        companies.gamma.client().commit(&fresh(&companies.key("beta/admin"), [set("resumed", 1)]));
    }
}
