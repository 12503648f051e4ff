//! A release whose certificate is replaced.

use tests::kubernetes::Kubernetes;
use tests::user::assert_says;

use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

#[test]
#[ignore = "needs Kubernetes; timed"]
fn an_own_certificate_replaces_the_generated_one_and_the_login_stays_on() {
    let cluster = Kubernetes::start();
    let network = Consortium::found(&cluster, &["alpha"], 1);
    let alpha = &network.companies[0];
    alpha.run(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout api.key -out api.crt -subj /CN=test \
           -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:a1-api.alpha.svc.cluster.local",
    );
    alpha.run(&pages::kubernetes("own-certificate"));
    alpha.add_own_values(&pages::kubernetes("own-certificate-values"));
    alpha.run("start");
    alpha.wait_ready();
    let blocks = "curl -sS --cacert api.crt https://a1-api.alpha.svc.cluster.local:8108/blocks";
    alpha.wait_for(&format!(r#"{blocks} -H "Authorization: Bearer $(cat admin.token)""#), "header_signature");

    assert_says(&alpha.run(&pages::backup("helm-back-up")), ": created");
    alpha.check_health();
    alpha.run("kubectl exec a1-0 -- dgt rotate");

    for commands in
        ["stop; job backup,list,/backups; start", "helm upgrade a1 ./chart -f a1.yaml -f own.yaml --wait"]
    {
        alpha.run(commands);
        alpha.wait_ready();
        alpha.wait_for(blocks, "Login Required");
    }
    cluster.stop();
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn a_newly_generated_certificate_stops_no_pod_until_the_secret_is_replaced() {
    let cluster = Kubernetes::start();
    let network = Consortium::found(&cluster, &["alpha"], 1);
    let alpha = &network.companies[0];
    let revision = || alpha.run("kubectl get statefulset a1 -o jsonpath={.metadata.generation}");
    let before = revision();

    alpha.run("mv a1-admin ../a1-admin.old");
    let upgrade =
        pages::runbook("upgrade-helm").replace("--network-id ID", &format!("--network-id {}", network.id));
    assert_says(&alpha.try_on("a1", &upgrade).failed(1), "the Secret a1 does not contain the certificate");
    assert_eq!(revision(), before);

    alpha.run(&pages::runbook("replace-secret"));
    alpha.run(&upgrade);
    alpha.wait_ready();
    alpha.wait_for("dgt status -F json", &network.id);
    assert_says(&alpha.run(&pages::backup("helm-back-up")), ": created");
    cluster.stop();
}
