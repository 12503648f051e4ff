//! The scenarios that `.ci/long` runs. Each has a cluster of its own.

mod companies;
mod defaults;
mod gateway;
mod login;
mod outage;
mod restoring;
mod upgrade;

use tests::kubernetes::Kubernetes;

use super::consortium::Consortium;

#[test]
#[ignore = "needs Kubernetes; timed"]
fn the_chart_commits_a_payment() {
    let cluster = Kubernetes::start();
    let network = Consortium::found(&cluster, &["alpha"], 1);
    network.pay();
    network.companies[0].check_health();
    cluster.stop();
}
