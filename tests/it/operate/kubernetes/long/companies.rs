//! From nothing to five companies.

use tests::kubernetes::Kubernetes;
use tests::sites::{secrets_of, texts_in};
use tests::user::assert_says;

use crate::operate::kubernetes::company::Company;
use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

/// No values file, manifest or log has a private key, and no volume or Secret has the admin key.
fn check_secrets(company: &Company<'_>) {
    let admin = company.run("cat ../alpha/admin.priv").trim().to_owned();
    let own = secrets_of(&company.run("cat ../alpha/a1.keys"));
    let public = company.run(
        "cat a1.yaml; helm get all a1; kubectl get all,configmap,events -o yaml; kubectl logs a1-0 --all-containers",
    );
    assert_says(&public, "imported the keys");
    let token = company.run("cat a1-admin/backup.token").trim().to_owned();
    assert!(own.iter().chain([&admin, &token]).all(|key| !public.contains(key)));
    assert!(!public.contains("PRIVATE KEY"));

    let secret =
        company.run("kubectl get secret a1 -o 'go-template={{range .data}}{{base64decode .}}{{end}}'");
    let folders = [company.claim("a1-keys"), company.claim("a1-data").join("etc")];
    let volumes = String::from_iter(folders.iter().flat_map(|folder| texts_in(folder)).map(|(_, text)| text));
    for inside in [secret, volumes] {
        assert!(own.iter().all(|key| inside.contains(key)) && !inside.contains(&admin));
    }
    let import =
        company.try_on(&company.nodes[0], "kubectl exec a1-0 -- dgt keys import /etc/dgt/bundle/node.keys");
    assert_says(&import.failed(1), "No such file");
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn four_namespaces_commit_a_payment_and_a_fifth_company_joins() {
    let cluster = Kubernetes::start();
    let mut network = Consortium::of_four(&cluster);
    network.pay();
    network.each(check_secrets);
    network.each(Company::check_health);

    // The restart also shows that the new operator counts.
    let alpha = &network.companies[0];
    alpha.run(&pages::kubernetes("add-operator"));
    alpha.run(&pages::runbook("replace-secret"));
    alpha.run("kubectl rollout restart statefulset/a1");
    network.each(Company::wait_ready);
    alpha.wait_for("dgt status", "4 of 4 heard");
    alpha.check_health();
    alpha.run("SSL_CERT_FILE=a1-admin/admin.crt dgt log debug --url https://a1:8115 --token-file root.token");

    alpha.add_own_values("api: {type: LoadBalancer}");
    alpha.run("start");
    cluster.expose("alpha", "a1-api", "dgt.alpha.example");
    alpha.wait_for("curl -sS --cacert nodes.crt https://dgt.alpha.example:8108/readyz", "\"ready\"");
    let epsilon = Company::new(&cluster, "epsilon", 1);
    let token = alpha.run("kubectl exec a1-0 -- dgt client add epsilon --role read");
    std::fs::write(epsilon.file("source.token"), token).unwrap();
    std::fs::copy(alpha.file("site/nodes.crt"), epsilon.file("source.crt")).unwrap();
    epsilon.run(pages::runbook("join").lines().next().unwrap());
    let join = pages::kubernetes("join").replace("--network-id ID", &format!("--network-id {}", network.id));
    epsilon.verbatim(&join).ok();
    epsilon.add_own_values(&pages::kubernetes("join-values"));
    epsilon.install(&network.id);
    epsilon.wait_for(&pages::companies("balance"), "30\n");
    std::fs::copy(epsilon.file("site/change.json"), alpha.file("site/change.json")).unwrap();
    alpha.run(&pages::runbook("propose-node"));
    let proposal = alpha.run("dgt proposal list -F csv | tail -n 1 | cut -d, -f1");
    for company in &network.companies[1..3] {
        company.wait_for("dgt proposal list -F csv", proposal.trim());
        company.run(&pages::runbook("vote").replace("PROPOSAL", proposal.trim()));
    }
    epsilon.wait_for("dgt status", "5 of 5 heard");
    // Five validators need four votes.
    // Only a founder has a user, so the first company stays first.
    network.companies.insert(1, epsilon);
    network.commit_without_last("fifth");
    drop(network);
    cluster.stop();
}
