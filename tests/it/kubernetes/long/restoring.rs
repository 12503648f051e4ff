//! A node that loses its release or its claims.

use tests::kubernetes::Kubernetes;

use crate::kubernetes::consortium::Consortium;
use crate::kubernetes::pages;
use crate::membership::common::assert_says;

#[test]
#[ignore = "needs Kubernetes"]
fn a_node_votes_after_rotation_reinstallation_and_the_loss_of_its_claims() {
    let cluster = Kubernetes::start();
    let network = Consortium::of_four(&cluster);
    network.pay();
    let alpha = &network.companies[0];
    alpha.run(
        &pages::companies("Key bundles", 0).replace("docker compose exec -T a1", "kubectl exec a1-0 --"),
    );
    network.commit_without_last("rotated");

    alpha.run("helm uninstall a1; kubectl wait --for delete pod/a1-0 --timeout 2m; helm install a1 ./chart -f a1.yaml");
    alpha.connect();
    alpha.wait_ready();
    assert_says(&alpha.run("kubectl logs a1-0 -c keys"), "the bundle is outdated");
    network.commit_without_last("reinstalled");

    let lose_claims = pages::kubernetes("Restoring", 1);
    alpha.run(&lose_claims);
    alpha.wait_for("kubectl exec a1-0 -- dgt bgt show reinstalled", "reinstalled 1");
    alpha.wait_for("kubectl exec a1-0 -- dgt healthcheck", "vote key");
    alpha.wait_not_ready();

    alpha.run(&pages::companies("Key bundles", 1));
    alpha.run(&lose_claims);
    network.commit_without_last("restored");
    assert_says(&alpha.run("kubectl exec a1-0 -- dgt next-start"), "nothing is declared");
    cluster.stop();
}
