//! The Helm chart: as text, and on a real Kubernetes with the commands of the manual.

mod chart;
mod company;
mod consortium;
mod long;
mod pages;

use tests::kubernetes::Kubernetes;

use self::consortium::Consortium;

#[test]
#[ignore = "needs Kubernetes"]
fn the_chart_commits_a_payment() {
    let cluster = Kubernetes::start();
    let network = Consortium::found(&cluster, &["alpha"], 1);
    network.pay();
    network.companies[0].check_health();
    cluster.stop();
}
