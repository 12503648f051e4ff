//! A company with four nodes replaces them while a client writes.

use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};

use tests::docker::Release;
use tests::kubernetes::Kubernetes;
use tests::user::assert_says;
use tests::wait::wait;

use crate::operate::kubernetes::company::Company;
use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

/// Submits a batch until it is committed. Returns its id, and how many attempts failed.
fn write(company: &Company<'_>, url: &str, number: u32) -> (String, u32) {
    let id = company.save_batch(number);
    let mut failures = 0;
    wait("the write is committed", || {
        match company.verbatim(&format!("dgt batch submit ~/batch --wait 10 --url {url}")) {
            ran if ran.code == Some(0) => Ok(()),
            ran => {
                failures += 1;
                Err(ran.stderr)
            }
        }
    });
    (id, failures)
}

fn upgrade(company: &Company<'_>, written: &AtomicU32) {
    for node in &company.nodes {
        let before = written.load(Ordering::Relaxed);
        company.add_values(node, "image: {tag: next}");
        company.try_on(node, &pages::kubernetes("upgrade")).ok();
        let printed =
            company.try_on(node, "kubectl get pod a1-0 -o jsonpath={.spec.containers[0].image}").ok();
        assert_says(&printed, ":next");
        assert!(written.load(Ordering::Relaxed) > before, "nothing was written while {node} was replaced");
    }
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn two_clusters_of_four_lose_no_write_in_an_upgrade_and_refuse_a_second_eviction() {
    let cluster = Kubernetes::start();
    cluster.import(Release::Next, "next");
    let network = Consortium::found(&cluster, &["alpha", "beta"], 4);
    network.pay();
    let (alpha, beta) = (&network.companies[0], &network.companies[1]);
    let url = "https://alpha-ready:8108";
    let (written, is_done) = (AtomicU32::new(0), AtomicBool::new(false));
    let writes = std::thread::scope(|scope| {
        let client = scope.spawn(|| {
            let next = || write(alpha, url, written.fetch_add(1, Ordering::Relaxed));
            Vec::from_iter(std::iter::from_fn(|| (!is_done.load(Ordering::Relaxed)).then(next)))
        });
        // The client must also end if the upgrade fails.
        let upgraded = scope.spawn(|| upgrade(alpha, &written)).join();
        is_done.store(true, Ordering::Relaxed);
        upgraded.and(client.join()).unwrap()
    });
    println!(
        "{} writes, {} failed attempts",
        writes.len(),
        writes.iter().map(|(_, failed)| failed).sum::<u32>()
    );
    for part in writes.chunks(40) {
        let ids = Vec::from_iter(part.iter().map(|(id, _)| id.as_str())).join(",");
        let statuses = beta.run(&format!("dgt batch status {ids} --wait 30 -F json"));
        assert_eq!(statuses.matches("COMMITTED").count(), part.len(), "{statuses}");
    }

    // As in `kubectl drain`, the evicted pod cannot return to the machine.
    alpha.run("kubectl wait pdb/alpha --for jsonpath={.status.disruptionsAllowed}=1 --timeout 2m; kubectl cordon machine");
    let evict = r#"echo '{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "a1-0"}}' |
        kubectl create --raw /api/v1/namespaces/alpha/pods/a1-0/eviction -f -"#;
    alpha.try_on("a1", evict).ok();
    assert_says(&alpha.try_on("a2", evict).failed(1), "disruption budget");
    alpha.run("kubectl uncordon machine");
    cluster.stop();
}
