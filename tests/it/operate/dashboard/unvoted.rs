//! The dashboard of a relaunched network.

use tests::load::batch;
use tests::relaunched::Consortium;

use crate::operate::dashboard::browser::Browser;

mod long {
    use super::*;

    #[test]
    #[ignore = "needs Chromium"]
    fn a_committee_that_nobody_voted_for_is_shown_and_the_old_file_proves_nothing() {
        let (consortium, relaunch) = Consortium::relaunched();
        let (user, node) = (consortium.alpha.user(), consortium.alpha.client());
        node.commit(&batch("later"));
        let head = node.head();
        let certificate = tests::epochs::certificate(node, &head.id).to_string();
        let mut browser = Browser::start();
        browser.open(node.url());
        browser.go(&format!("block/{}", head.height)).see("No committee voted for these validators.");

        browser.trust(&user.ok("dgt genesis show network.toml"));
        browser.choose_file(certificate.as_bytes()).see("Invalid. This node’s network does not match");
        browser.click("Forget it");
        let shown = user.ok("dgt genesis show a1/etc/network.toml");
        browser.trust(&shown);
        browser.choose_file(certificate.as_bytes()).see("Invalid. No committee voted");
        browser.click("Forget it");
        browser.fill("[name=unvoted]", &relaunch.new_id).fill("textarea", &shown);
        browser.click("Trust this network").see("checked against this network");
        let height = relaunch.agreed.height + 1;
        browser.choose_file(certificate.as_bytes()).see(&format!(
            "No committee voted for block {height}, or for any validators that it appoints: a1, b1"
        ));
        browser.screenshots("check-unvoted");
    }
}
