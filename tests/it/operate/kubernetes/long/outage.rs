//! Networks that cannot commit.

use tests::binary::run;
use tests::kubernetes::Kubernetes;
use tests::node::copy_files;
use tests::user::assert_says;
use tests::wait::wait;

use crate::operate::kubernetes::company::Company;
use crate::operate::kubernetes::consortium::{Consortium, together};
use crate::operate::kubernetes::pages;

/// How many liveness probes of the first node had this result, as kubelet counts them.
fn probes(company: &Company<'_>, result: &str) -> u32 {
    let metrics = company.run("kubectl get --raw /api/v1/nodes/machine/proxy/metrics/probes");
    let parts = ["prober_probe_total{", "\"a1-0\"", "\"Liveness\"", result];
    let line = metrics.lines().find(|line| parts.iter().all(|part| line.contains(part)));
    line.map_or(0, |line| line.rsplit(' ').next().unwrap().parse().unwrap())
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn without_a_quorum_reads_and_backups_work_and_no_pod_restarts() {
    let cluster = Kubernetes::start();
    let network = Consortium::of_four(&cluster);
    network.fill_wallets();
    let [alpha, beta, gamma, delta] = &network.companies[..] else { unreachable!() };
    delta.run("stop");
    alpha.wait_for("kubectl exec a1-0 -- dgt healthcheck --spare", "cannot spare");
    gamma.run("stop");
    alpha.wait_not_ready();
    let before = probes(alpha, "successful");

    assert_says(&alpha.run("dgt bgt show bob --strict=false"), "bob 30");
    assert_says(&alpha.try_on("a1", "dgt bgt inc bob 1 --wait 0").failed(3), "2 of 4 validators");
    assert_says(&alpha.run(&pages::backup("helm-back-up")), ": created");
    wait("two more liveness probes", || {
        (probes(alpha, "successful") >= before + 2).then_some(()).ok_or_else(String::new)
    });
    assert_eq!(probes(alpha, "failed"), 0);
    for company in [alpha, beta] {
        assert_eq!(
            company.run("kubectl get pod a1-0 -o jsonpath={.status.containerStatuses[0].restartCount}"),
            "0"
        );
    }

    // A pod that is not ready can still be changed.
    beta.add_values("b1", "settings: {log.format: json}");
    beta.run("start");
    beta.wait_for("kubectl logs a1-0", "\"level\"");
    together(&network.companies[2..], |company| drop(company.run("start")));
    network.commit_without_last("again");
    cluster.stop();
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn three_reverted_data_claims_commit_nothing_until_a_rollback() {
    let cluster = Kubernetes::start();
    let network = Consortium::of_four(&cluster);
    network.fill_wallets();
    let (three, alpha, delta) = (&network.companies[..3], &network.companies[0], &network.companies[3]);
    let old = alpha.status();
    together(three, |company| {
        company.run("stop");
        copy_files(&company.claim("a1-data").join("data"), &company.file("snapshot"));
        company.run("start");
    });
    network.each(Company::wait_ready);
    alpha.run("dgt bgt trans alice bob 70");
    network.each(|company| company.wait_for("dgt bgt show bob", "bob 100"));
    network.each(|company| drop(company.run("stop")));

    // Like a snapshot of the disk, this keeps the inodes.
    together(three, |company| {
        let data = company.claim("a1-data").join("data");
        run(std::process::Command::new("cp").arg("-rT").arg(company.file("snapshot")).arg(data)).ok();
        company.run("start");
    });
    together(three, |company| company.wait_for("kubectl exec a1-0 -- dgt healthcheck", "Missing: d1"));
    alpha.wait_for("dgt status", "3 of 4 heard");
    alpha.try_on("a1", "dgt bgt trans alice bob 69 --wait 5").failed(3);
    together(three, |company| {
        company.wait_not_ready();
        assert_eq!(company.status()["head"], old["head"]);
    });
    delta.run("start");
    delta.wait_for("kubectl exec a1-0 -- dgt healthcheck", "too many nodes were restored");
    delta.try_on("d1", "dgt bgt set carol 1 --wait 5").failed(3);

    let text = |field: &str| old[field].as_str().unwrap();
    let [rollback] = pages::jobs("roll-back");
    let rollback = rollback.replace("HEIGHT", text("height")).replace("ID", text("head"));
    network.each(|company| drop(company.run(&format!("stop\n{rollback}"))));
    network.each(|company| drop(company.run("start")));
    network.each(Company::pin_new_id);
    network.commit_without_last("again");
    delta.wait_for("dgt bgt show bob", "bob 30");
    cluster.stop();
}
