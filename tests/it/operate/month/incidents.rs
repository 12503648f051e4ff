//! What goes wrong during the month, apart from the runaway job.

use serde_json::json;
use tests::user::assert_says;

use super::business::{self, clerk, maker, new_call, new_payment};
use super::clients::Via;
use super::founding;
use super::player::{Player, Victim};
use super::request::{Action, COMPANIES, Company, Job, Outcome, Person, Request};
use super::runaway::{self, WILD};

const VANISHING: [Company; 2] = [Company::Gamma, Company::Delta];

/// A new payment or call of a company's clerk.
fn new_request(player: &mut Player, company: Company) -> Request {
    if player.random.once_in(2) {
        new_payment(player, clerk(company))
    } else {
        new_call(player, company, false)
    }
}

/// Kills a node while its company's clerk uses it. The node stays down.
pub(super) fn kill_node(player: &mut Player, company: Company) {
    player.site.wait_all_vote();
    let request = new_request(player, company);
    let via = player.pick(Via::all_for(&request));
    player.ask_and_kill(via, &request, Victim::Node(company));
    player.keep(request.kind(), &request);
    player.coverage.note("a node is killed");
}

pub(super) fn kill_gateway(player: &mut Player, company: Company) {
    let request = new_request(player, company);
    player.ask_and_kill(Via::Gateway, &request, Victim::Gateway);
    player.coverage.note("a gateway is killed");
}

/// The node's backup is older than a private row, which the node must fetch again.
pub(super) fn lose_disk(player: &mut Player, company: Company) {
    business::private_row(player, company);
    kill_node(player, company);
    player.site.restore(company);
    player.coverage.note("a node is restored");
}

/// The key service fails once for each library. The retry pays.
pub(super) fn fail_key_service(player: &mut Player) {
    for (via, by) in [(Via::Python, clerk(Company::Alpha)), (Via::JavaScript, maker(Company::Alpha))] {
        let request = new_payment(player, by);
        let signature = player.random.below(1..3);
        player.clients.key_service.begin_step(&json!({"failing": [signature]}));
        player.ask_in_vain(via, &request, Outcome::NotSigned);
        player.ask_via(via, &request);
    }
    player.coverage.note("the key service fails");
}

/// The others suspend the member whose job runs wild. It can no longer pay, but it can still stop its orders.
pub(super) fn suspend(player: &mut Player) {
    let (invoice, payment) = (new_payment(player, maker(WILD)), new_payment(player, clerk(WILD)));
    player.ask(&invoice);
    vote_for_budget(player, "0");
    player.model.suspended.insert(WILD);
    let approval = Request { by: player.checker(WILD), ..invoice };
    player.ask_via(Via::Command, &approval);
    player.ask(&Request { action: Action::Reject, ..approval.clone() });
    player.ask(&Request { action: Action::Withdraw, ..payment.clone() });
    vote_for_budget(player, &runaway::budget());
    player.model.suspended.remove(&WILD);
    player.ask(&approval);
    player.ask(&payment);
    player.coverage.note("a member is suspended");
}

fn vote_for_budget(player: &mut Player, budget: &str) {
    for voter in COMPANIES.into_iter().filter(|company| *company != WILD) {
        let vote = format!(
            "dgt member budget set {} '{budget}' --key {}/admin.priv --for-approval",
            WILD.name(),
            voter.name()
        );
        player.site.user(voter).ok(&vote);
        player.model.count_batch(voter, 1);
        player.site.wait_level();
    }
}

/// A checker is removed while three orders are open. The checker has approved two of them, and those approvals still
/// count.
pub(super) fn replace_checker(player: &mut Player, company: Company) {
    let [leaver, successor] = [Job::Checker, Job::Successor].map(|job| Person { company, job });
    let [kept, withdrawn, waiting] = [leaver, leaver, maker(company)].map(|by| new_payment(player, by));
    for request in [&kept, &withdrawn, &waiting] {
        player.ask(request);
    }
    let removal = format!("dgt member remove {} --key {}/admin.priv", leaver.name(), company.name());
    let printed = player.site.user(company).run(&removal).failed(5);
    player.model.leavers.insert(leaver);
    player.model.count_batch(company, 1);
    player.site.wait_level();
    for request in [&kept, &withdrawn] {
        assert_says(&printed, &request.id);
    }
    let too_late = Request { by: leaver, ..waiting.clone() };
    for &via in Via::all_for(&too_late) {
        player.ask_via(via, &too_late);
    }

    founding::enrol(&player.site, successor);
    player.model.count_batch(company, 1);
    player.site.wait_level();
    player.clients.add_checker(&player.site, successor);
    player.ask(&Request { by: successor, action: Action::Approve, ..waiting });
    player.ask(&Request { by: successor, action: Action::Reject, ..withdrawn.clone() });
    player.ask_and_keep("rejected invoice", &Request { by: maker(company), ..withdrawn });
    player.ask_and_keep("invoice", &Request { by: maker(company), ..kept });
    player.coverage.note("a checker leaves");
}

/// Two companies vanish. Returns an invoice that awaits its checker, and a payment whose outcome is unknown.
pub(super) fn vanish(player: &mut Player) -> [Request; 2] {
    let invoice = new_payment(player, maker(Company::Beta));
    player.ask(&invoice);
    player.model.agreed_day = player.model.today();
    for company in VANISHING {
        player.site.nodes.remove(&company).unwrap().kill();
    }
    let payment = new_payment(player, clerk(Company::Alpha));
    let via = player.pick(&[Via::Command, Via::Python, Via::JavaScript]);
    player.ask_in_vain(via, &payment, Outcome::Unknown);
    [invoice, payment]
}

/// The survivors relaunch, and finish what [`vanish`] has left open. The staff of the others can no longer write.
pub(super) fn relaunch(player: &mut Player, [invoice, payment]: [Request; 2]) {
    player.site.relaunch();
    player.model.departed.extend(VANISHING);
    player.ask(&payment);
    player.ask(&Request { by: player.checker(invoice.by.company), action: Action::Approve, ..invoice });
    let departed = player.pick(&VANISHING);
    let request = new_payment(player, clerk(departed));
    player.ask(&request);
    player.coverage.note("two companies relaunch");
}
