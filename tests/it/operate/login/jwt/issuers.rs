//! Several issuers, with the settings of docs/operate/identity-providers.md.

use std::io::Write as _;
use std::net::TcpListener;

use serde_json::{Value, json};
use tests::admin::exchange;
use tests::front::{response, response_with, serve};
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::page::Page;
use tests::user::{assert_says, assert_says_all};
use tests::wait::until;

use super::{AUDIENCE, ISSUER, TestKey, merged, serve_with_tls};
use crate::operate::login::streams::open;

/// The statuses of a read and of an empty write.
const WRITES: [u16; 2] = [200, 400];
const READS: [u16; 2] = [200, 403];
const NO_ROLE: [u16; 2] = [403, 403];
const REFUSED: [u16; 2] = [401, 401];

fn recipe(name: &str) -> String {
    Page::read("docs/operate/identity-providers.md").block(name)
}

/// Replaces the value of `keys`, so that no test contacts a real provider.
fn with_keys_at(settings: &str, source: &str) -> String {
    let (before, rest) = settings.split_once("keys = \"").unwrap();
    format!("{before}keys = \"{source}\"{}", rest.split_once('"').unwrap().1)
}

/// Saves a key set, and returns the file's name.
fn key_file(home: &Home, name: &str, key: &TestKey) -> String {
    home.user().save(&format!("{name}.json"), json!({"keys": [key.jwk]}).to_string());
    format!("{name}.json")
}

/// An issuer whose `iss` is `https://NAME.example`, and whose group `NAME-readers` may read.
fn issuer(name: &str, keys: &str) -> String {
    format!(
        r#"[api.jwt.issuers.{name}]
issuer = "https://{name}.example"
audience = "dgt"
keys = "{keys}"
roles_claim = "groups"
grants = [{{ value = "{name}-readers", role = "read" }}]
"#
    )
}

fn reader_of(name: &str) -> Value {
    json!({"iss": format!("https://{name}.example"), "groups": [format!("{name}-readers")]})
}

fn configure(home: &Home, settings: &str) {
    std::fs::create_dir_all(home.path().join("etc")).unwrap();
    std::fs::write(home.path().join("etc/dgt.toml"), settings).unwrap();
}

fn start(home: &Home, settings: &str) -> Closed {
    configure(home, settings);
    Closed::start_in(home.clone(), &["log.level=info,audit=debug"])
}

fn rights(node: &Closed, token: &str) -> [u16; 2] {
    ["GET /status", "POST /batches"].map(|route| node.send(route, token).status)
}

fn doctor(home: &Home) -> String {
    home.on_folder("doctor --api 127.0.0.1:0 --admin 127.0.0.1:0 --set api.login=true").stdout
}

fn google_claims() -> Value {
    json!({
        "iss": "https://accounts.google.com", "aud": "https://dgt.bank.example", "azp": "1071", "sub": "1071",
        "email": "payments@bank-prod.iam.gserviceaccount.com", "email_verified": true, "roles": null,
    })
}

#[test]
#[ignore = "needs openssl"]
fn the_usual_providers_log_in_side_by_side_with_the_manuals_settings() {
    let home = Home::new();
    let key = TestKey::rsa(&home, "rsa", 2048);
    let keys = key_file(&home, "keys", &key);
    let tables = ["keycloak", "entra", "google", "cognito"].map(|name| with_keys_at(&recipe(name), &keys));
    let without_table = with_keys_at(&Page::read("docs/reference/node.md").block("literal"), &keys);
    let node = start(&home, &(tables.concat() + &without_table));

    let keycloak = json!({
        "iss": "https://id.bank.example/realms/staff", "aud": ["dgt", "account"], "sub": "f3a1", "typ": "Bearer",
        "azp": "desk", "preferred_username": "ann", "realm_access": {"roles": ["offline_access", "teller"]},
    });
    let entra = json!({
        "iss": "https://login.microsoftonline.com/TENANT/v2.0", "aud": "CLIENT", "sub": "pseudonym", "ver": "2.0",
        "oid": "0b1d", "azp": "a99e", "preferred_username": "bob@bank.example", "roles": ["Ledger.Read"],
    });
    let cognito = json!({
        "iss": "https://cognito-idp.REGION.amazonaws.com/POOL", "aud": null, "sub": "PAYMENTS_CLIENT", "version": 2,
        "client_id": "PAYMENTS_CLIENT", "token_use": "access", "scope": "ledger/read ledger/write", "roles": null,
    });
    let google = google_claims();
    let partner =
        json!({"iss": "https://id.bank.example/realms/partners", "realm_access": {"roles": ["dgt.read"]}});
    for (claims, changes, expected, name) in [
        (&keycloak, json!({}), WRITES, "jwt/staff:ann"),
        (&keycloak, json!({"realm_access": {"roles": ["analyst"]}}), READS, ""),
        (&keycloak, json!({"realm_access": {"roles": ["dgt.write", "Teller", "Ledger.Write"]}}), NO_ROLE, ""),
        (&keycloak, json!({"realm_access": {"roles": "friend of teller"}}), NO_ROLE, ""),
        (&keycloak, json!({"aud": "account"}), REFUSED, ""),
        (&keycloak, json!({"preferred_username": null}), REFUSED, ""),
        (&keycloak, json!({"cnf": {"jkt": "dGVzdA"}}), REFUSED, ""),
        (&keycloak, json!({"exp": 17}), REFUSED, ""),
        (&partner, json!({}), READS, "jwt:f3a1"),
        (&partner, json!({"realm_access": {"roles": ["teller"]}}), NO_ROLE, ""),
        (&entra, json!({}), READS, "jwt/entra:bob@bank.example"),
        (&entra, json!({"preferred_username": null, "roles": ["Ledger.Write"]}), WRITES, "jwt/entra:0b1d"),
        // All tenants share Entra ID's keys.
        (&entra, json!({"iss": "https://login.microsoftonline.com/OTHER/v2.0"}), REFUSED, ""),
        (&google, json!({}), WRITES, "jwt/google:payments@bank-prod.iam.gserviceaccount.com"),
        (&google, json!({"email": "payments@other.iam.gserviceaccount.com"}), NO_ROLE, ""),
        (&google, json!({"email_verified": false}), REFUSED, ""),
        (&google, json!({"email_verified": "false"}), REFUSED, ""),
        (&google, json!({"email_verified": null}), REFUSED, ""),
        (&cognito, json!({}), WRITES, "jwt/cognito:PAYMENTS_CLIENT"),
        (
            &cognito,
            json!({"client_id": "REPORTS_CLIENT", "sub": "c7e0", "username": "PAYMENTS_CLIENT", "scope": "ledger/read"}),
            READS,
            "jwt/cognito:c7e0",
        ),
        (&cognito, json!({"scope": "other/write"}), NO_ROLE, ""),
        (&cognito, json!({"client_id": "OTHER_CLIENT"}), REFUSED, ""),
        (&cognito, json!({"client_id": null, "aud": "PAYMENTS_CLIENT", "token_use": "id"}), REFUSED, ""),
    ] {
        // Unlike `merged`, this keeps each null, with which `sign` removes one of its usual claims.
        let mut all = json!({"sub": "f3a1"});
        for part in [claims, &changes] {
            all.as_object_mut().unwrap().extend(part.as_object().unwrap().clone());
        }
        assert_eq!(rights(&node, &key.sign(&all)), expected, "{all}");
        if !name.is_empty() {
            node.site.audited(&json!({"path": "/status", "status": 200, "client": name}));
        }
    }
    let stranger = key.sign(&merged(keycloak, &json!({"realm_access": {"roles": ["guest"]}})));
    let refusal = node.send("GET /status", &stranger).text;
    assert_says_all(&refusal, &["api.jwt.issuers.staff.roles_claim", "guest"]);
    assert!(!refusal.contains("dgt.read"), "{refusal}");
}

#[test]
#[ignore = "needs openssl"]
fn an_email_address_grants_no_role_unless_it_is_verified_whatever_names_the_client() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let settings = with_keys_at(&recipe("google"), &key_file(&home, "keys", &key))
        .replace("name_claim = \"email\"", "")
        .replace("roles_claim = \"email\"", "roles_claim = \"/email\"");
    let node = start(&home, &settings);
    let token = |verified: Value| key.sign(&merged(google_claims(), &json!({"email_verified": verified})));
    assert_eq!(rights(&node, &token(json!("true"))), WRITES);
    assert_says(&node.send("GET /status", &token(json!(false))).text, "has not verified");
}

#[test]
#[ignore = "needs openssl"]
fn a_refusal_shows_how_to_write_a_nested_claim() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let settings = issuer("staff", &key_file(&home, "keys", &key)).replace("\"groups\"", "\"access.roles\"");
    let token = key.sign(&merged(reader_of("staff"), &json!({"access": {"roles": ["staff-readers"]}})));
    assert_says(&start(&home, &settings).send("GET /status", &token).text, "a nested claim as /access/roles");
}

#[test]
#[ignore = "needs openssl"]
fn no_issuer_gets_the_keys_roles_or_names_of_another() {
    let home = Home::new();
    let [one, two, twin, unnamed] = ["one", "two", "twin", "unnamed"].map(|name| {
        let mut key = TestKey::p256(&home, name);
        key.jwk["kid"] = "same".into();
        key_file(&home, name, &key);
        key
    });
    // Like a second Kubernetes cluster, the twin has the `iss` of another issuer.
    let twin_settings =
        issuer("twin", "twin.json").replace("twin.example", "one.example").replace("\"dgt\"", "\"dgt-twin\"");
    configure(&home, &[issuer("one", "one.json"), issuer("two", "two.json"), twin_settings].concat());
    let node = Closed::start_in(
        home,
        &[ISSUER, AUDIENCE, "api.jwt.keys=unnamed.json", "log.level=info,audit=debug"],
    );
    let parties = [
        (&one, json!({"iss": "https://one.example"}), "one-readers", "jwt/one:ann"),
        (&two, json!({"iss": "https://two.example"}), "two-readers", "jwt/two:ann"),
        (&twin, json!({"iss": "https://one.example", "aud": "dgt-twin"}), "twin-readers", "jwt/twin:ann"),
        (&unnamed, json!({"iss": "https://id.example"}), "dgt.read", "jwt:ann"),
    ];
    for (key, _, _, signer) in &parties {
        for (_, origin, _, claimed) in &parties {
            for (_, _, group, owner) in &parties {
                let token = key.sign(&merged(origin.clone(), &json!({"groups": [group], "roles": [group]})));
                let expected = match (signer == claimed, signer == owner) {
                    (true, true) => READS,
                    (true, false) => NO_ROLE,
                    (false, _) => REFUSED,
                };
                assert_eq!(rights(&node, &token), expected, "{signer} as {claimed} with {group}");
            }
        }
        node.site.audited(&json!({"path": "/status", "status": 200, "client": signer}));
    }
    let both = json!({"iss": "https://one.example", "aud": ["dgt-twin", "dgt"], "groups": ["one-readers"]});
    assert_eq!(rights(&node, &twin.sign(&both)), REFUSED);
    let unknown = node.send("GET /status", &one.sign(&json!({"iss": "https://three.example"})));
    assert_says_all(&unknown.text, &["is not from an issuer in api.jwt.issuers", "three.example"]);
}

#[test]
#[ignore = "needs openssl"]
fn several_rows_allow_nothing_that_no_single_row_allows() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let node = start(&home, &with_keys_at(&recipe("keycloak"), &key_file(&home, "keys", &key)));
    let operator = node.site.node.operator();
    for name in ["trades", "salaries"] {
        operator.ok(&format!("dgt container create {name} 'id LONG PRIMARY KEY'"));
    }
    let allowed = |roles: &[&str]| {
        let token = key.sign(&json!({
            "iss": "https://id.bank.example/realms/staff", "preferred_username": "ann", "realm_access": {"roles": roles},
        }));
        let routes = [
            "GET /containers/trades/rows",
            "GET /containers/salaries/rows",
            "POST /batches",
            "POST /private/batches",
            "GET /private/usage",
        ];
        routes.map(|route| node.send(route, &token).status != 403)
    };
    assert_eq!(allowed(&["auditor"]), [true, false, false, false, false]);
    assert_eq!(allowed(&["auditor", "analyst"]), [true, true, false, false, false]);
    assert_eq!(allowed(&["auditor", "teller"]), [true, true, true, false, false]);
}

#[test]
#[ignore = "needs openssl"]
fn a_silent_issuer_delays_no_other_and_the_log_the_metric_and_doctor_report_it() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let set = json!({"keys": [key.jwk]}).to_string();
    let (silent, working) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), serve(move |_| response_with("200 OK", &set)));
    let silent_url = format!("http://{}/certs", silent.local_addr().unwrap());
    let mut node =
        start(&home, &(issuer("silent", &silent_url) + &issuer("working", &format!("{working}/certs"))));
    let tokens =
        (0..8).map(|subject| key.sign(&merged(reader_of("silent"), &json!({"sub": subject.to_string()}))));
    let (tokens, other) = (Vec::from_iter(tokens), key.sign(&reader_of("working")));
    let waiting = Vec::from_iter(tokens.iter().map(|token| open(&node, "/status", token)));
    let (mut fetch, _) = silent.accept().unwrap();
    assert_eq!(node.send("GET /status", &other).status, 200);
    for request in &waiting {
        request.set_nonblocking(true).unwrap();
        assert!(request.peek(&mut [0]).is_err(), "the other issuer's token must not wait for this request");
    }

    fetch.write_all(&response("500 Internal Server Error")).unwrap();
    drop(silent);
    node.site.node.await_warning("cannot load api.jwt.issuers.silent.keys");
    let metrics = || node.send("GET /metrics", &other).text;
    until("the metric", metrics, |text| text.contains("\ndgt_jwt_keys_reload_failed 1\n"));
    node.site.node.stop();
    let working = format!("working: {working}/certs, usable keys: 1");
    assert_says_all(&doctor(&home), &["cannot be checked with api.jwt.issuers.silent.keys", &working]);
}

#[test]
#[ignore = "needs openssl"]
fn the_token_for_the_keys_is_read_at_each_fetch_and_never_shown() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let set = json!({"keys": [key.jwk]}).to_string();
    let url = serve(move |request| {
        if request.header("authorization") == Some("Bearer test-secret-rotated") {
            response_with("200 OK", &set)
        } else {
            response_with("401 Unauthorized", &request.head)
        }
    });
    home.user().save("token", "test-secret-expired\n");
    let node = start(&home, &(issuer("cluster", &format!("{url}/jwks")) + "keys_token_file = \"token\""));
    let token = key.sign(&reader_of("cluster"));
    assert_eq!(node.send("GET /status", &token).status, 503);
    let report = doctor(&home);
    assert_says_all(&report, &["401 Unauthorized", "set keys_token_file"]);

    // As Notepad saves it.
    home.user().save("token", "\u{feff}test-secret-rotated\r\n");
    until("the node has the keys", || node.send("GET /status", &token), |response| response.status == 200);
    let log = node.site.node.stop();
    home.user().save("token", "test-secret-one\ntest-secret-two\n");
    let refusal = Start::new(&home).set(&["api.login=true"]).refusal();
    assert_says(&refusal, "keys_token_file: token must contain one token");
    assert!(![report, log, refusal].concat().contains("test-secret"));
}

#[test]
fn the_token_for_the_keys_follows_no_redirect() {
    let home = Home::new();
    let elsewhere = TcpListener::bind("127.0.0.1:0").unwrap();
    let redirect = format!("302 Found\r\nLocation: http://{}/?test-secret", elsewhere.local_addr().unwrap());
    let url = serve(move |_| response(&redirect));
    home.on_folder("init").ok();
    home.user().save("token", "test-secret");
    configure(&home, &(issuer("cluster", &format!("{url}/jwks")) + "keys_token_file = \"token\""));
    let report = doctor(&home);
    assert!(report.contains("it redirects to") && !report.contains("test-secret"), "{report}");
    elsewhere.set_nonblocking(true).unwrap();
    assert!(elsewhere.accept().is_err());
}

#[test]
#[ignore = "needs openssl"]
fn an_issuers_authority_is_trusted_for_that_issuer_alone() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let keys = key_file(&home, "keys", &key);
    tests::tls::certificate(&home, "provider");
    let (_provider, url) = serve_with_tls(&home, "provider");
    let [one, two] = ["one", "two"].map(|name| issuer(name, &format!("{url}/{keys}")));
    let settings = format!("{one}keys_authorities = \"provider.pem\"\n{two}");
    let node = start(&home, &settings);
    let status = |name| node.send("GET /status", &key.sign(&reader_of(name))).status;
    assert_eq!(["one", "two"].map(status), [200, 503]);
    node.site.node.stop();

    let report = doctor(&home);
    let advice = report.lines().find(|line| line.contains("set keys_authorities")).unwrap();
    home.user().ok(&advice.split('`').nth(1).unwrap().replace("FILE", "provider.pem"));
    let line = advice.split(", set ").nth(1).unwrap().split(" for this").next().unwrap();
    configure(&home, &format!("{settings}{line}"));
    assert_eq!(doctor(&home).matches("usable keys: 1").count(), 2);
    configure(&home, &settings.replace("provider.pem", "provider.key"));
    assert_says(&doctor(&home), "provider.key contains no certificate");
}

#[test]
fn mistakes_in_an_issuer_are_refused_with_their_line() {
    let home = Home::new();
    let valid = issuer("staff", "http://127.0.0.1:1/certs");
    let refusal = |settings: &str| {
        configure(&home, settings);
        home.on_folder("config validate --set api.login=true").failed(1)
    };
    let row = r#"role = "read""#;
    for (old, new, words) in [
        ("audience", "audiance", &["dgt.toml:3", "unknown field `audiance`"][..]),
        ("audience = \"dgt\"", "", &["dgt.toml:1", "\"staff\"", "missing field `audience`"]),
        ("\"dgt\"", "[]", &["audience must not be empty"]),
        ("\"dgt\"", "7", &["dgt.toml:3", "a string or a list of strings"]),
        ("roles_claim", "roles", &["unknown field `roles`", "roles_claim"]),
        ("roles_claim", "label = \"other\"\nroles_claim", &["unknown field `label`"]),
        (row, r#"role = "read", container = ["trades"]"#, &["dgt.toml:6", "unknown field `container`"]),
        (row, r#"role = "read", containers = []"#, &["dgt.toml:6", "list of containers is empty"]),
        (row, r#"role = "write", containers = ["trades"]"#, &["requires the role read"]),
        (row, "private = true", &["missing field `role`"]),
        (row, r#"role = "admin""#, &["expected read or write"]),
        ("\"staff-readers\"", "\"\"", &["empty value"]),
        ("[{", "[] # [{", &["grants needs at least one row"]),
        (".staff]", ".\"staff:ann\"]", &["its name must be"]),
        ("[{", "[\"ann@bank.example\", {", &["\"staff\"", "\"ann@bank.example\", expected a row"]),
        ("[{", "[\"https://ann:test-password@bank.example\", {", &["expected a row"]),
        ("/certs", "/jwk/payments@bank.example", &["write @ as %40"]),
        (".staff]", "]", &["under a name of your choice"]),
        ("[api.jwt.issuers.staff]", "[[api.jwt.issuers]]", &["[api.jwt.issuers.NAME]"]),
        ("http://", "http://ann:test-password@", &["must not contain a password"]),
        (
            "\"http://127.0.0.1:1/certs\"",
            "\"keys.json\"\nkeys_token_file = \"token\"",
            &["unless keys is a URL"],
        ),
    ] {
        let message = refusal(&valid.replacen(old, new, 1));
        assert_says_all(&message, words);
        assert!(!message.contains("test-password"), "{message}");
    }
    assert_says(&refusal(&(valid.clone() + &valid.replace(".staff]", ".copy]"))), "would match both");
    let many = String::from_iter((0..33).map(|number| issuer(&number.to_string(), "keys.json")));
    assert_says(&refusal(&many), "up to 32 issuers");
    configure(&home, &valid);
    assert_says(
        &home.on_folder("config validate").failed(1),
        "api.jwt.issuers has no effect without api.login",
    );
}

/// The value of the manual's variable for Compose, with local keys. YAML keeps the line breaks of indented lines.
fn variable(keys: &str) -> String {
    with_keys_at(recipe("compose").split_once(">-").unwrap().1, keys)
}

#[test]
#[ignore = "needs openssl"]
fn the_variable_replaces_the_files_issuers_and_a_restore_reports_its_loss() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let keys = key_file(&home, "keys", &key);
    configure(&home, &format!("api.login = true\n{}", issuer("staff", &keys)));
    let node =
        Start::under(&home, &["env".into(), format!("DGT_API_JWT_ISSUERS={}", variable(&keys)).into()])
            .serve();
    let statuses = [google_claims(), reader_of("staff")]
        .map(|claims| status_at(node.client().url(), &key.sign(&claims)));
    assert_eq!(statuses, [200, 401]);
    node.stop();

    let user = home.user().with("DGT_HOME", home.path());
    user.ok("dgt keys export node.keys; cp $DGT_HOME/etc/network.toml .; dgt backup create set");
    let restored = user
        .with("DGT_HOME", home.scratch("new"))
        .ok("dgt keys import node.keys; dgt backup restore set --network network.toml");
    assert_says_all(&restored, &["api.jwt.issuers was", "payments@bank-prod", "staff-readers"]);
}

fn status_at(url: &str, token: &str) -> u16 {
    exchange(url, "GET /status", &[("Authorization", &format!("Bearer {token}"))], "").status().as_u16()
}

mod long {
    use tests::node::Home;
    use tests::testnet::free_ports;
    use tests::tools;
    use tests::user::assert_says_all;
    use tests::wait::until;

    use super::super::Server;
    use super::{NO_ROLE, REFUSED, WRITES, configure, doctor, json, recipe, rights, start, with_keys_at};

    /// The API server runs alone, so the test provides the two files that Kubernetes mounts into a pod.
    #[test]
    #[ignore = "needs Kubernetes"]
    fn a_service_account_of_a_real_kubernetes_logs_in() {
        let home = Home::new();
        let [client, peer, api] = [(); 3].map(|()| free_ports(1));
        let user = home
            .user()
            .with_programs(tools::installed("kubernetes/bin"))
            .with("KUBECONFIG", home.scratch("kubeconfig"));
        user.ok("openssl genrsa -out accounts.key 2048; echo test-token,admin,1,system:masters > users.csv");
        user.save(
            "kubeconfig",
            format!(
                r#"current-context: test
clusters: [{{name: test, cluster: {{server: "https://127.0.0.1:{api}", certificate-authority: pki/apiserver.crt}}}}]
users: [{{name: admin, user: {{token: test-token}}}}]
contexts: [{{name: test, context: {{cluster: test, user: admin}}}}]
"#
            ),
        );
        let (client, peer) = (format!("http://127.0.0.1:{client}"), format!("http://127.0.0.1:{peer}"));
        let _servers = [
            format!(
                "exec etcd --data-dir etcd --listen-client-urls {client} --advertise-client-urls {client} \
                 --listen-peer-urls {peer} --initial-advertise-peer-urls {peer} --initial-cluster default={peer}"
            ),
            format!(
                "exec kube-apiserver --etcd-servers {client} --bind-address 127.0.0.1 --secure-port {api} \
                 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --cert-dir pki \
                 --token-auth-file users.csv --authorization-mode RBAC --service-cluster-ip-range 10.96.0.0/24 \
                 --service-account-issuer https://kubernetes.default.svc.cluster.local \
                 --service-account-key-file accounts.key --service-account-signing-key-file accounts.key"
            ),
        ]
        .map(|command| Server(user.command(&command).spawn().unwrap()));
        user.wait_for("kubectl get --raw /readyz > /dev/null && echo 'is serving'", "is serving");
        user.ok("kubectl create namespace bank
             for name in node payments stranger; do kubectl create serviceaccount $name --namespace bank; done
             mkdir pod; cp pki/apiserver.crt pod/ca.crt");
        let settings =
            with_keys_at(&recipe("kubernetes"), &format!("https://127.0.0.1:{api}/openid/v1/jwks"))
                .replace("/var/run/secrets/kubernetes.io/serviceaccount", "pod");
        let create = recipe("create-token");
        let [payments, stranger, for_the_cluster] =
            [create.clone(), create.replace("payments", "stranger"), create.replace("--audience dgt", "")]
                .map(|command| user.ok(&command).trim().to_owned());

        // The API server refuses this token as it would an expired one, until the file is rotated.
        user.ok("kubectl create token node --namespace bank --audience other > pod/token");
        let node = start(&home, &settings);
        assert_eq!(rights(&node, &payments), [503, 503]);
        user.ok("kubectl create token node --namespace bank > pod/new; mv pod/new pod/token");
        until("the node has the keys", || rights(&node, &payments), |statuses| *statuses == WRITES);
        node.site
            .audited(&json!({"status": 200, "client": "jwt/cluster:system:serviceaccount:bank:payments"}));
        assert_eq!(rights(&node, &stranger), NO_ROLE);
        assert_eq!(rights(&node, &for_the_cluster), REFUSED);
        node.site.node.stop();

        for (key, cause) in
            [("keys_authorities", "no trusted authority"), ("keys_token_file", "403 Forbidden")]
        {
            configure(&home, &settings.replace(key, "# "));
            assert_says_all(&doctor(&home), &[cause, &format!("set {key}")]);
        }
    }
}
