//! A release with a gateway.

use tests::kubernetes::Kubernetes;
use tests::user::assert_says;

use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

#[test]
#[ignore = "needs Kubernetes; timed"]
fn new_pods_of_a_gateway_recognise_a_retry_and_a_new_caller() {
    let cluster = Kubernetes::start();
    let network = Consortium::found(&cluster, &["alpha"], 1);
    let alpha = &network.companies[0];
    alpha.run(
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout gateway.key -out gateway.crt \
           -subj /CN=test -addext basicConstraints=CA:FALSE -addext subjectAltName=DNS:a1-gateway",
    );
    let install = pages::kubernetes("gateway").replace("--order send", "--container notes");
    alpha.run(&format!(
        "{install}echo $TOKEN > app.token
         dgt member enrol ../gateway/app.priv --key ../alpha/admin.priv
         dgt container create notes 'id LONG PRIMARY KEY' --key ../gateway/app.priv"
    ));
    alpha.add_own_values(&pages::kubernetes("gateway-values"));
    alpha.run(&pages::kubernetes("gateway-start"));
    assert_eq!(alpha.run("kubectl get deployment a1-gateway -o jsonpath={.status.readyReplicas}"), "2");

    let address = alpha.run("kubectl get service a1-gateway -o jsonpath={.spec.clusterIP}");
    let request = |caller: &str, path: &str| {
        format!(
            r#"curl -sS --cacert gateway.crt --resolve a1-gateway:8090:{address} \
                 -H "Authorization: Bearer $(cat {caller}.token)" 'https://a1-gateway:8090{path}'"#
        )
    };
    let body = r#"{"steps": [{"put": {"container": "notes", "rows": [{"id": 1}], "if_absent": true}}]}"#;
    let write = |caller: &str| format!("{} -X PUT -d '{body}'", request(caller, "/writes?key=first"));
    // The Service's rules follow the pods after a moment.
    alpha.wait_for(&request("app", "/readyz"), "ready");
    assert_says(&alpha.run(&write("app")), "committed");

    alpha.run(&format!("{}echo $REPORTS > reports.token", pages::kubernetes("gateway-callers")));
    alpha.wait_for(&write("app"), "already_done");
    alpha.wait_for(&write("reports"), "not_allowed");
    alpha.wait_for(&request("reports", "/metrics"), "# TYPE");
    alpha.assert_no_warning();
    cluster.stop();
}
