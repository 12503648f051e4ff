//! Members follow the manual without any value or flag for security, and a client without a token tries their ports.

use serde_json::Value;
use tests::kubernetes::Kubernetes;
use tests::user::assert_says;

use crate::operate::kubernetes::company::Company;
use crate::operate::kubernetes::consortium::Consortium;
use crate::operate::kubernetes::pages;

/// A path, and further arguments of curl.
type Request = (&'static str, &'static str);

const PEER_REQUESTS: &[Request] = &[("/blocks", "")];
const REST_REQUESTS: &[Request] = &[
    ("/blocks", ""),
    ("/", ""),
    ("/state", ""),
    ("/network", ""),
    ("/status", ""),
    ("/metrics", ""),
    ("/query", r#"-H 'Content-Type: application/json' -d '{"sql": "SELECT 1"}'"#),
    ("/batches", r#"-H 'Content-Type: application/octet-stream' --data-binary "@$HOME/batch""#),
];
const ADMIN_REQUESTS: &[Request] = &[
    ("/backups", ""),
    ("/operators", ""),
    ("/log", "-X PUT -d trace"),
    ("/backups", r#"-H 'Content-Type: application/json' -d '{"name": "stranger"}'"#),
    ("/operators", r#"-H 'Content-Type: application/json' -d '{"name": "stranger", "role": "admin"}'"#),
];

/// The name and the `HOST:PORT` of each port of the company's node and of its Services.
fn ports(company: &Company<'_>) -> Vec<(String, String)> {
    let get = |objects: &str| -> Value {
        serde_json::from_str(&company.run(&format!("kubectl get {objects} -o json"))).unwrap()
    };
    let mut found = Vec::new();
    let mut add = |host: &Value, ports: &Value, number: &str| {
        for port in ports.as_array().unwrap() {
            let address = format!("{}:{}", host.as_str().unwrap(), port[number]);
            found.push((port["name"].as_str().unwrap().to_owned(), address));
        }
    };
    let (pod, services) = (get("pod a1-0"), get("services"));
    add(&pod["status"]["podIP"], &pod["spec"]["containers"][0]["ports"], "containerPort");
    for service in services["items"].as_array().unwrap() {
        add(&service["spec"]["clusterIP"], &service["spec"]["ports"], "port");
    }
    found
}

/// The HTTP status of a request without a token, or `000` if no HTTP response arrives.
fn status(company: &Company<'_>, url: &str, (path, arguments): Request) -> String {
    let curl = "curl --silent --insecure --max-time 10 --output /dev/null --write-out '%{http_code}'";
    company.verbatim(&format!("{curl} {arguments} {url}{path}")).stdout
}

fn check_that_no_port_serves_a_stranger(company: &Company<'_>) {
    let batch = company.save_batch(1);
    let ports = ports(company);
    assert_eq!(ports.len(), 6, "{ports:?}");
    for (name, address) in ports {
        let (requests, refusal) = match name.as_str() {
            "api" => (REST_REQUESTS, "401"),
            "admin" => (ADMIN_REQUESTS, "401"),
            "peers" => (PEER_REQUESTS, "000"),
            _ => panic!("the port {name} is not checked"),
        };
        for &request in requests {
            assert_eq!(
                status(company, &format!("https://{address}"), request),
                refusal,
                "{address} {request:?}"
            );
            let plain = status(company, &format!("http://{address}"), request);
            assert!(plain == "000" || plain.starts_with('4'), "{address} {request:?}: {plain}");
        }
    }

    assert_says(&company.run(&format!("dgt batch status {batch} -F json")), "UNKNOWN");
    // So only the token was missing.
    company.run("dgt batch submit ~/batch --wait 30");
}

#[test]
#[ignore = "needs Kubernetes; timed"]
fn the_manual_runs_without_a_warning_and_a_stranger_reads_and_writes_nothing() {
    let cluster = Kubernetes::start();
    let network = Consortium::of_four(&cluster);
    network.pay();
    network.each(Company::check_health);

    let alpha = &network.companies[0];
    let forwarded = format!(
        "{} > forward.log 2>&1 &
         trap \"kill $!\" EXIT
         until grep -qs Forwarding forward.log; do sleep 0.1; done
         {}{}",
        pages::kubernetes("forward").trim_end(),
        pages::kubernetes("log-in"),
        pages::companies("balance")
    );
    assert_says(&alpha.run(&forwarded), "30\n");
    assert_says(&alpha.run(&pages::backup("helm-back-up")), ": created");
    alpha.run(&format!("stop\n{}start", pages::kubernetes("sets")));
    alpha.wait_ready();
    alpha.run(&pages::kubernetes("upgrade"));
    alpha.run(&pages::kubernetes("log-filter"));
    network.each(Company::assert_no_warning);

    // The Services' rules follow the new pod after a moment.
    alpha.wait_for(&pages::companies("balance"), "30\n");
    check_that_no_port_serves_a_stranger(alpha);
    cluster.stop();
}
