//! JWTs of an identity provider. OpenSSL makes its keys and signatures.

mod algorithms;
mod issuers;

use std::ffi::OsString;
use std::io::{Read as _, Write as _};
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, mpsc};

use data_encoding::{BASE64URL_NOPAD as BASE64, HEXUPPER};
use serde_json::{Value, json};
use tests::admin::Administered;
use tests::front::{response, response_with, serve, serve_at};
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::testnet::free_ports;
use tests::tools;
use tests::user::{assert_says, assert_says_all};
use tests::wait::{now_ms, until};

use crate::operate::login::streams::{LIMIT, open};

const ISSUER: &str = "api.jwt.issuer=https://id.example";
const AUDIENCE: &str = "api.jwt.audience=dgt";

fn openssl(words: &str, file: &PathBuf, others: &[&PathBuf]) -> Vec<u8> {
    tools::require("openssl");
    let output = Command::new("openssl").args(words.split(' ')).arg(file).args(others).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    output.stdout
}

fn now() -> u64 {
    now_ms() / 1_000
}

fn merged(mut base: Value, changes: &Value) -> Value {
    let fields = base.as_object_mut().unwrap();
    fields.extend(changes.as_object().unwrap().clone());
    fields.retain(|_, value| !value.is_null());
    base
}

/// Header and claims, changed as given. `null` removes a field.
fn unsigned(header: &Value, claims: &Value) -> String {
    let usual = json!({"iss": "https://id.example", "aud": "dgt", "sub": "ann", "exp": now() + 600, "roles": ["dgt.read"]});
    [header, &merged(usual, claims)].map(|part| BASE64.encode(part.to_string().as_bytes())).join(".")
}

/// A test key of the provider.
struct TestKey {
    file: PathBuf,
    jwk: Value,
}

impl TestKey {
    fn rsa(home: &Home, id: &str, bits: u32) -> Self {
        let file = home.scratch(id);
        openssl(&format!("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:{bits} -out"), &file, &[]);
        let printed = openssl("rsa -noout -modulus -in", &file, &[]);
        let modulus = HEXUPPER.decode(printed.trim_ascii().strip_prefix(b"Modulus=").unwrap()).unwrap();
        Self {
            file,
            jwk: json!({"kty": "RSA", "kid": id, "alg": "RS256", "n": BASE64.encode(&modulus), "e": "AQAB"}),
        }
    }

    fn p256(home: &Home, id: &str) -> Self {
        let file = home.scratch(id);
        openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out", &file, &[]);
        Self::p256_in(file, id)
    }

    /// The secret 379 is the smallest whose point has an x that begins with a zero byte.
    fn p256_with_short_x(home: &Home, id: &str) -> Self {
        let (der, file) = (home.scratch("short.der"), home.scratch(id));
        let key = format!("30310201010420{:064X}A00A06082A8648CE3D030107", 379);
        std::fs::write(&der, HEXUPPER.decode(key.as_bytes()).unwrap()).unwrap();
        std::fs::write(&file, openssl("ec -inform DER -in", &der, &[])).unwrap();
        Self::p256_in(file, id)
    }

    fn p256_in(file: PathBuf, id: &str) -> Self {
        let public = openssl("pkey -pubout -outform DER -in", &file, &[]);
        let (x, y) = public[public.len() - 64..].split_at(32);
        let [x, y] = [x, y].map(|part| BASE64.encode(part));
        Self { file, jwk: json!({"kty": "EC", "kid": id, "alg": "ES256", "crv": "P-256", "x": x, "y": y}) }
    }

    fn sign(&self, claims: &Value) -> String {
        self.sign_with(&json!({}), claims)
    }

    fn sign_with(&self, header: &Value, claims: &Value) -> String {
        let header = merged(json!({"alg": self.jwk["alg"], "kid": self.jwk["kid"]}), header);
        let signed = unsigned(&header, claims);
        let input = self.file.with_extension("input");
        std::fs::write(&input, &signed).unwrap();
        let signature = self.signature(header["alg"].as_str().unwrap(), &input);
        format!("{signed}.{}", BASE64.encode(&signature))
    }

    /// The key decides the kind of signature, and `algorithm` its hash and padding.
    fn signature(&self, algorithm: &str, input: &PathBuf) -> Vec<u8> {
        if self.jwk["kty"] == "OKP" {
            return openssl("pkeyutl -sign -rawin -in", input, &[&PathBuf::from("-inkey"), &self.file]);
        }
        let bits = if algorithm.starts_with("Ed") { "256" } else { &algorithm[2..] };
        let is_pss = algorithm.starts_with("PS") && self.jwk["kty"] == "RSA";
        let padding =
            if is_pss { " -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest" } else { "" };
        let signature = openssl(&format!("dgst -sha{bits}{padding} -sign"), &self.file, &[input]);
        if self.jwk["kty"] == "RSA" {
            return signature;
        }
        // From DER to two numbers of the curve's size.
        let length = if self.jwk["crv"] == "P-384" { 48 } else { 32 };
        let (r, rest) = signature[4..].split_at(signature[3].into());
        let fixed = |number: &[u8]| [vec![0; length], number.to_vec()].concat()[number.len()..].to_vec();
        [fixed(r), fixed(&rest[2..])].concat()
    }
}

fn with_keys(home: Home, keys: &[&Value], settings: &[&str]) -> Closed {
    std::fs::write(home.scratch("jwks.json"), json!({"keys": keys}).to_string()).unwrap();
    Closed::start_in(home, &[&[ISSUER, AUDIENCE, "api.jwt.keys=jwks.json"], settings].concat())
}

#[test]
#[ignore = "needs openssl"]
fn only_current_tokens_of_the_provider_for_this_audience_are_accepted() {
    let home = Home::new();
    let (rsa, p256) = (TestKey::rsa(&home, "rsa", 2048), TestKey::p256(&home, "p256"));
    let (weak, stranger) = (TestKey::rsa(&home, "weak", 1024), TestKey::p256(&home, "stranger"));
    let encrypting = merged(stranger.jwk.clone(), &json!({"use": "enc"}));
    let secret = json!({"kty": "oct", "kid": "secret", "k": BASE64.encode(b"test-secret")});
    let node =
        with_keys(home, &[&secret, &weak.jwk, &encrypting, &rsa.jwk, &p256.jwk], &["log.level=audit=debug"]);
    let refuses = |token: &str, reason: &str| {
        let answer = node.send("GET /status", token);
        assert_eq!(answer.status, 401, "{reason}: {answer:?}");
        assert_says(&answer.text, reason);
    };
    let none = json!({});
    for key in [&rsa, &p256] {
        for claims in
            [json!({}), json!({"aud": ["mail", "dgt"], "nbf": now() + 30, "exp": now() as f64 + 99.5})]
        {
            assert_eq!(node.send("GET /status", &key.sign(&claims)).status, 200, "{claims}");
        }
        assert_eq!(node.send("GET /status", &key.sign_with(&json!({"kid": null}), &none)).status, 200);
        for (claims, reason) in [
            (json!({"exp": now()}), "has expired"),
            (json!({"exp": null}), "has no expiry"),
            (json!({"exp": "9999999999"}), "has no expiry"),
            (json!({"nbf": now() + 600}), "not valid yet"),
            (json!({"iss": "https://id.example/"}), "api.jwt.issuer"),
            (json!({"iss": null}), "api.jwt.issuer"),
            (json!({"aud": "mail dgt"}), "api.jwt.audience"),
            (json!({"aud": null}), "api.jwt.audience"),
            (json!({"sub": null}), "has no subject"),
        ] {
            refuses(&key.sign(&claims), reason);
        }
        refuses(&key.sign_with(&json!({"crit": ["b64"]}), &none), "critical");
        let (reader, writer) = (key.sign(&none), key.sign(&json!({"roles": ["dgt.write"]})));
        let forged = format!("{}.{}", writer.rsplit_once('.').unwrap().0, reader.rsplit_once('.').unwrap().1);
        refuses(&forged, "invalid signature");
    }
    node.site.audited(&json!({"path": "/status", "status": 200, "client": "jwt:ann"}));
    refuses(&weak.sign(&none), "names no key");
    refuses(&stranger.sign(&none), "names no key");
    refuses(&stranger.sign_with(&json!({"kid": "p256", "jwk": stranger.jwk}), &none), "invalid signature");
    refuses(&p256.sign_with(&json!({"alg": "RS256"}), &none), "names no key");
    refuses(&format!("{}.", unsigned(&json!({"alg": "none"}), &none)), "must use one of RS256");
    refuses(&format!("{}.", unsigned(&json!({"alg": "ES256"}), &none)), "invalid signature");
    let (signed, input) =
        (unsigned(&json!({"alg": "HS256", "kid": "secret"}), &none), node.site.home.scratch("hs"));
    std::fs::write(&input, &signed).unwrap();
    let mac = openssl("dgst -sha256 -binary -hmac test-secret", &input, &[]);
    refuses(&format!("{signed}.{}", BASE64.encode(&mac)), "must use one of RS256");
    for garbage in ["a", "..", "a.b.c.d", &format!("{}..", BASE64.encode(&[b'['; 5000]))] {
        refuses(garbage, "malformed");
    }
    assert_eq!(node.send("GET /status", &node.add("teller", "read")).status, 200);
}

#[test]
#[ignore = "needs openssl"]
fn roles_come_from_the_named_claim_and_a_stream_ends_with_its_token_or_key() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let node = with_keys(home, &[&key.jwk], &["api.jwt.roles=/realm/roles"]);
    for (roles, expected) in [
        (json!(["staff", "dgt.write", "dgt.read"]), [200, 400]),
        (json!("openid dgt.read"), [200, 403]),
        (json!(["friends of dgt.write", "DGT.READ", "dgt.reader"]), [403, 403]),
        (json!(null), [403, 403]),
    ] {
        let token = key.sign(&json!({"realm": {"roles": roles}}));
        assert_eq!(
            ["GET /status", "POST /batches"].map(|route| node.send(route, &token).status),
            expected,
            "{roles}"
        );
    }
    let expiry = now() + 3;
    let mut events = String::new();
    let token = key.sign(&json!({"realm": {"roles": "dgt.read"}, "exp": expiry}));
    open(&node, "/events", &token).read_to_string(&mut events).unwrap();
    assert!(
        events.starts_with("HTTP/1.1 200") && (expiry..expiry + LIMIT.as_secs()).contains(&now()),
        "{events}"
    );

    let mut stream = open(&node, "/events", &key.sign(&json!({"realm": {"roles": "dgt.read"}})));
    stream.read_exact(&mut [0]).unwrap();
    std::fs::write(node.site.home.scratch("jwks.json"), r#"{"keys": []}"#).unwrap();
    stream.read_to_end(&mut Vec::new()).unwrap();
}

#[test]
#[ignore = "needs openssl"]
fn a_long_poll_gets_its_response_when_its_jwt_expires() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let node = with_keys(home, &[&key.jwk], &[]);
    let expiry = now() + 3;
    let token = key.sign(&json!({"exp": expiry}));
    let poll = "GET /events/json?select=dec/balance&wait=60";
    let response = node.send(poll, &token);
    assert!((expiry..expiry + LIMIT.as_secs()).contains(&now()), "{response:?}");
    assert_eq!((response.status, &response.json()["data"]), (200, &json!([])));
    assert!(response.json()["position"].is_string());
    let next = node.send(poll, &token);
    assert_eq!(next.status, 401);
    assert_says(&next.text, "has expired");
}

#[test]
#[ignore = "needs openssl"]
fn a_provider_may_be_down_at_the_start_and_unknown_keys_cause_no_flood() {
    let home = Home::new();
    let (key, stranger) = (TestKey::p256(&home, "p256"), TestKey::p256(&home, "stranger"));
    let address = format!("127.0.0.1:{}", free_ports(1));
    let node =
        Closed::start_in(home, &[ISSUER, AUDIENCE, &format!("api.jwt.keys=http://{address}/certs?app=1")]);
    let token = key.sign(&json!({}));
    assert_eq!(node.send("GET /status", &token).status, 503);

    let requests = Arc::new(AtomicUsize::new(0));
    let (set, counter) = (json!({"keys": [key.jwk]}).to_string(), requests.clone());
    serve_at(&address, move |request, mut client| {
        assert_eq!(request.head.lines().next(), Some("GET /certs?app=1 HTTP/1.1"));
        counter.fetch_add(1, Ordering::SeqCst);
        client.write_all(&response_with("200 OK", &set))
    });
    until("the node has the keys", || node.send("GET /status", &token), |answer| answer.status == 200);
    for id in 0..10 {
        let token = stranger.sign_with(&json!({"kid": id.to_string()}), &json!({}));
        assert_eq!(node.send("GET /status", &token).status, 401);
    }
    assert_eq!(requests.load(Ordering::SeqCst), 1);
    assert_says(&node.site.node.stop(), "cannot load api.jwt.keys");
}

#[test]
#[ignore = "needs openssl"]
fn access_tokens_of_the_usual_providers_are_accepted_and_their_other_tokens_are_not() {
    let home = Home::new();
    let (rsa, short) = (TestKey::rsa(&home, "rsa", 2048), TestKey::p256_with_short_x(&home, "short"));
    let encrypting = TestKey::p256(&home, "encrypting");
    let [x, y] = ["x", "y"].map(|name| BASE64.decode(short.jwk[name].as_str().unwrap().as_bytes()).unwrap());
    assert_eq!(x[0], 0);
    let uneven = json!({"x": BASE64.encode(&x[1..]), "y": BASE64.encode(&[&[0], &y[..]].concat())});
    let keys = [
        merged(rsa.jwk.clone(), &json!({"alg": null, "key_ops": ["verify"]})),
        merged(rsa.jwk.clone(), &json!({"kid": "only RS256", "key_ops": []})),
        merged(short.jwk.clone(), &uneven),
        merged(encrypting.jwk.clone(), &json!({"key_ops": ["encrypt"]})),
    ];
    let node = with_keys(home, &keys.each_ref(), &[]);
    let none = json!({});
    for (key, header, claims) in [
        (&short, json!({"typ": "Bearer"}), json!({"typ": "Bearer"})),
        (&rsa, json!({"typ": "JWT", "kid": "only RS256"}), json!({"typ": "ID"})),
        (&rsa, json!({"typ": "at+JWT", "alg": "PS256"}), json!({})),
        (&rsa, json!({"typ": "application/okta-internal-at+jwt"}), json!({})),
    ] {
        let answer = node.send("GET /status", &key.sign_with(&header, &claims));
        assert_eq!(answer.status, 200, "{header}: {answer:?}");
    }
    let logout = json!({"events": {"http://schemas.openid.net/event/backchannel-logout": {}}});
    for (token, reason) in [
        (rsa.sign_with(&json!({"typ": "logout+jwt"}), &none), "not an access token"),
        (rsa.sign(&logout), "not an access token"),
        (rsa.sign(&json!({"typ": "Refresh"})), "not an access token"),
        (rsa.sign_with(&json!({"alg": "PS256", "kid": "only RS256"}), &none), "names no key"),
        (encrypting.sign(&none), "names no key"),
        ("a..b.c.d".to_owned(), "is encrypted"),
    ] {
        let answer = node.send("GET /status", &token);
        assert!(answer.status == 401 && answer.text.contains(reason), "{reason}: {answer:?}");
    }
}

#[test]
#[ignore = "needs openssl"]
fn a_claim_may_be_named_by_a_url_and_a_refusal_says_what_the_token_had() {
    const CLAIM: &str = "https://bank.example/roles";
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let node = with_keys(home, &[&key.jwk], &[&format!("api.jwt.roles={CLAIM}")]);
    let reader = key.sign(&json!({CLAIM: ["dgt.read"]}));
    assert_eq!(node.send("GET /status", &reader).status, 200);
    let unruly = "\u{1b}[2J\u{202e}".repeat(500);
    for (route, token, words) in [
        ("POST /batches", reader.clone(), r#"finds ["dgt.read"]"#),
        ("POST /private/bodies", reader, "require dgt.private"),
        (
            "GET /status",
            key.sign(&json!({})),
            r#"nothing among the claims ["aud","exp","iss","roles","sub"]"#,
        ),
        ("GET /status", key.sign(&json!({"iss": "https://id.example/"})), r#"iss "https://id.example/""#),
        ("GET /status", key.sign(&json!({"aud": ["account"]})), r#"aud ["account"]"#),
        ("GET /status", key.sign(&json!({"exp": 17})), "exp 17"),
        ("GET /status", key.sign_with(&json!({"alg": "HS256"}), &json!({})), r#"alg "HS256""#),
        ("GET /status", key.sign_with(&json!({"kid": unruly}), &json!({})), r#"kid "\u001b[2J\u{202e}"#),
    ] {
        let answer: Value = serde_json::from_str(&node.send(route, &token).text).unwrap();
        let message = answer["error"]["message"].as_str().unwrap();
        assert_says(message, words);
        let is_tame = message.len() < 600 && message.bytes().all(|byte| (b' '..=b'~').contains(&byte));
        assert!(is_tame && token.split('.').all(|part| !message.contains(part)), "{message}");
    }
}

#[test]
#[ignore = "needs openssl"]
fn jwts_wait_for_the_keys_and_delay_no_other_client() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let (fetches, fetched) = mpsc::channel();
    let url = serve_at("127.0.0.1:0", move |_, client| fetches.send(client).map_err(std::io::Error::other));
    let node = Closed::start_in(home, &[ISSUER, AUDIENCE, &format!("api.jwt.keys={url}/certs")]);
    let teller = node.add("teller", "read");
    let tokens = Vec::from_iter((0..8).map(|at| key.sign(&json!({"sub": at.to_string()}))));
    let waiting = Vec::from_iter(tokens.iter().map(|token| open(&node, "/status", token)));
    let mut fetch = fetched.recv_timeout(LIMIT).unwrap();
    assert_eq!(node.send("GET /status", &teller).status, 200);
    fetch.write_all(&response_with("200 OK", json!({"keys": [key.jwk]}).to_string())).unwrap();
    for mut request in waiting {
        let mut status = [0; 12];
        request.read_exact(&mut status).unwrap();
        assert_eq!(str::from_utf8(&status), Ok("HTTP/1.1 200"));
    }
    assert!(fetched.try_recv().is_err(), "one fetch must serve all");
}

#[test]
#[ignore = "slow"]
fn a_silent_provider_ends_the_wait_with_503() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let keys = format!("api.jwt.keys=http://{}/certs", silent.local_addr().unwrap());
    let token = format!("{}.AAAA", unsigned(&json!({"alg": "RS256"}), &json!({})));
    assert_eq!(Closed::start(&[ISSUER, AUDIENCE, &keys]).send("GET /status", &token).status, 503);
}

#[test]
#[ignore = "needs openssl"]
fn bound_tokens_are_refused_unless_a_setting_accepts_them() {
    let home = Home::new();
    let key = TestKey::p256(&home, "p256");
    let tokens = ["x5t#S256", "jkt"].map(|method| key.sign(&json!({"cnf": {method: "dGVzdA"}})));
    let node = with_keys(home.clone(), &[&key.jwk], &["api.jwt.refuse_bound=false"]);
    assert_eq!(tokens.each_ref().map(|token| node.send("GET /status", token).status), [200, 200]);
    assert!(!node.site.node.stop().contains("refuse_bound"));

    let node = with_keys(home, &[&key.jwk], &[]);
    for token in &tokens {
        let answer = node.send("GET /status", token);
        assert!(answer.status == 401 && answer.text.contains("is bound to"), "{answer:?}");
    }
    assert_eq!(node.send("GET /status", &key.sign(&json!({}))).status, 200);
}

/// A node whose wall clock is ahead by the hours that [`set_clock`] was last given.
fn with_movable_clock(home: Home, settings: &[&str]) -> Closed {
    set_clock(&home, 0);
    let file = format!("FAKETIME_TIMESTAMP_FILE={}", home.scratch("clock").display());
    let from_file = ["env", "-u", "FAKETIME", "FAKETIME_NO_CACHE=1", &file].map(OsString::from);
    let mut wrapper = tools::at_another_time("+0");
    // Only this variant of the library may read the file from several threads.
    wrapper.insert(wrapper.len() - 2, "-m".into());
    wrapper.extend(from_file);
    let node = Start::under(&home, &wrapper).set(&["api.login=true"]).set(settings).serve();
    Closed { url: node.client().url().to_owned(), site: Administered { node, home, admin: String::new() } }
}

fn set_clock(home: &Home, hours: u64) {
    std::fs::write(home.scratch("clock.new"), format!("+{hours}h\n")).unwrap();
    std::fs::rename(home.scratch("clock.new"), home.scratch("clock")).unwrap();
}

/// Each has its own subject, because the node remembers a valid token for a second.
fn lasting_token(key: &TestKey, subject: &str) -> String {
    key.sign(&json!({"sub": subject, "exp": now() + 30 * 86_400}))
}

#[test]
#[ignore = "needs openssl and faketime"]
fn the_first_request_after_an_idle_time_waits_for_the_keys_so_a_withdrawn_one_is_refused() {
    let home = Home::new();
    let (old, new) = (TestKey::p256(&home, "old"), TestKey::p256(&home, "new"));
    let [before, after] = ["before", "after"].map(|subject| lasting_token(&old, subject));
    let (sets, fetches) =
        ([&old, &new].map(|key| json!({"keys": [key.jwk]}).to_string()), AtomicUsize::new(0));
    let url = serve(move |_| response_with("200 OK", &sets[fetches.fetch_add(1, Ordering::SeqCst).min(1)]));
    let node = with_movable_clock(home.clone(), &[ISSUER, AUDIENCE, &format!("api.jwt.keys={url}/certs")]);
    assert_eq!(node.send("GET /status", &before).status, 200);
    set_clock(&home, 2);
    let answer = node.send("GET /status", &after);
    assert!(answer.status == 401 && answer.text.contains("names no key"), "{answer:?}");
    assert_eq!(node.send("GET /status", &lasting_token(&new, "new")).status, 200);
}

#[test]
#[ignore = "needs openssl and faketime"]
fn keys_that_cannot_be_reloaded_show_in_a_metric_and_expire() {
    for (setting, max_hours) in [(None, 24), (Some("api.jwt.keys_max_age_hours=3"), 3)] {
        let home = Home::new();
        let key = TestKey::p256(&home, "p256");
        let (set, served) = (json!({"keys": [key.jwk]}).to_string(), home.scratch("certs"));
        std::fs::write(&served, &set).unwrap();
        let url = serve(move |_| {
            std::fs::read(&served)
                .map_or_else(|_| response("404 Not Found"), |set| response_with("200 OK", set))
        });
        let keys = format!("api.jwt.keys={url}/certs");
        let node =
            with_movable_clock(home.clone(), &[&[ISSUER, AUDIENCE, &keys], setting.as_slice()].concat());
        let status_after = |hours: u64| {
            set_clock(&home, hours);
            node.send("GET /status", &lasting_token(&key, &hours.to_string())).status
        };
        let prometheus = node.add("prometheus", "read");
        let await_metric = |value: u8| {
            let line = format!("\ndgt_jwt_keys_reload_failed {value}\n");
            until("the metric", || node.send("GET /metrics", &prometheus).text, |text| text.contains(&line));
        };
        assert_eq!(status_after(0), 200);
        std::fs::remove_file(home.scratch("certs")).unwrap();
        assert_eq!([status_after(max_hours - 1), status_after(max_hours)], [200, 503]);
        await_metric(1);

        // The node tries again without any JWT.
        std::fs::write(home.scratch("certs"), &set).unwrap();
        set_clock(&home, max_hours + 1);
        await_metric(0);
        assert_eq!(status_after(max_hours + 2), 200);
    }
}

fn doctor(keys: &str) -> String {
    let node = "--home node --api 127.0.0.1:0 --admin 127.0.0.1:0 --set api.login=true";
    format!("dgt doctor {node} --set {ISSUER} --set {AUDIENCE} --set api.jwt.keys={keys}")
}

#[test]
fn doctor_says_why_the_keys_cannot_be_loaded() {
    let url = serve(|request| match request.target() {
        "/moved" => response("302 Found\r\nlocation: /sign-in"),
        "/page" => response_with("200 OK", "<html>"),
        "/discovery" => response("200 OK"),
        "/empty" => response_with("200 OK", r#"{"keys": []}"#),
        "/closed" => Vec::new(),
        _ => response("404 Not Found"),
    });
    let user = Home::new().user();
    user.ok("dgt init --home node");
    for (path, cause) in [
        ("typo", "the server returned 404"),
        ("moved", "redirects to /sign-in (302 Found)\n"),
        ("page", "is not JSON"),
        ("discovery", "no list `keys`"),
        ("empty", "has no usable key"),
        ("closed", "no answer"),
    ] {
        let ran = user.run(&doctor(&format!("{}/{path}", url.replace("//", "//ann:test-password@"))));
        assert_says_all(&ran.stdout, &["error    jwt", cause]);
        assert!(ran.code == Some(1) && !ran.stdout.contains("test-password"), "{ran:?}");
    }
}

#[test]
#[ignore = "needs openssl"]
fn doctors_advice_makes_the_provider_trusted() {
    let home = Home::new();
    let user = home.user();
    user.save("certs", json!({"keys": [TestKey::p256(&home, "p256").jwk]}).to_string());
    tests::tls::certificate(&home, "provider");
    let (_provider, url) = serve_with_tls(&home, "provider");
    user.ok("dgt init --home node");
    let doctor = doctor(&format!("{url}/certs"));
    // As in the image, there is no authority.
    let user = user.with("SSL_CERT_FILE", "/dev/null");
    let found = user.run(&doctor).stdout;
    assert_says(&found, "no trusted authority");
    let advice = found.lines().find(|line| line.contains("SSL_CERT_FILE")).unwrap();
    user.ok(&advice.split('`').nth(1).unwrap().replace("FILE", "provider.pem"));
    let variable = advice.split(' ').find(|word| word.starts_with("SSL_CERT_FILE=")).unwrap();
    assert_says(&user.run(&format!("{variable} {doctor}")).stdout, "ok       jwt");
}

#[test]
#[ignore = "needs openssl"]
fn an_authority_that_signs_with_a_short_hash_is_named_as_the_cause() {
    const CAUSE: &str = "an algorithm that dgt cannot verify, such as SHA-1";
    for (curve, digest, is_supported) in
        [("P-384", "sha512", true), ("P-521", "sha384", true), ("P-384", "sha224", false)]
    {
        let home = Home::new();
        let (user, key) = (home.user().with("SSL_CERT_FILE", "ca.pem"), TestKey::p256(&home, "p256"));
        user.save("certs", json!({"keys": [key.jwk]}).to_string());
        let request = format!("openssl req -x509 -{digest} -nodes -newkey ec -pkeyopt ec_paramgen_curve");
        user.ok(&format!(
            "{request}:{curve} -subj /CN=test-authority -keyout ca.key -out ca.pem
             {request}:P-256 -subj /CN=test -CA ca.pem -CAkey ca.key -keyout provider.key -out provider.pem \
               -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE"
        ));
        let (_provider, url) = serve_with_tls(&home, "provider");
        user.ok("dgt init --home node");
        let found = user.run(&doctor(&format!("{url}/certs"))).stdout;
        if is_supported {
            assert_says(&found, "ok       jwt");
            continue;
        }
        assert_says_all(&found, &[CAUSE, "SHA-256, SHA-384 or SHA-512"]);
        let keys = format!("api.jwt.keys={url}/certs");
        let mut node = Start::under(&home, &["env".into(), "SSL_CERT_FILE=ca.pem".into()])
            .set(&["api.login=true", ISSUER, AUDIENCE, &keys])
            .serve();
        let bearer = format!("Bearer {}", key.sign(&json!({})));
        let response =
            tests::admin::exchange(node.client().url(), "GET /status", &[("Authorization", &bearer)], "");
        assert_eq!(response.status(), 503);
        node.await_warning(CAUSE);
    }
}

/// Serves the test's files with the certificate `NAME.pem`, and returns the server's URL.
fn serve_with_tls(home: &Home, name: &str) -> (Server, String) {
    let address = format!("127.0.0.1:{}", free_ports(1));
    let serve = format!("openssl s_server -quiet -WWW -accept {address} -cert {name}.pem -key {name}.key");
    let server = Server(home.user().command(&serve).spawn().unwrap());
    until("the provider listens", || std::net::TcpStream::connect(&address), Result::is_ok).unwrap();
    (server, format!("https://{address}"))
}

struct Server(std::process::Child);

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn incomplete_settings_are_refused() {
    let home = Home::new();
    std::fs::write(home.scratch("discovery.json"), r#"{"jwks_uri": "https://id.example/certs"}"#).unwrap();
    std::fs::write(home.scratch("empty.json"), r#"{"keys": []}"#).unwrap();
    let login = "api.login=true";
    for (settings, reason) in [
        (
            &[ISSUER, AUDIENCE, "api.jwt.keys=empty.json"][..],
            "api.jwt.issuer has no effect without api.login = true",
        ),
        (&[login, ISSUER, "api.jwt.keys=empty.json"], "without api.jwt.audience"),
        (
            &[login, ISSUER, AUDIENCE, "api.jwt.keys=http://id.example/certs"],
            "expected a file or an https URL",
        ),
        (&[login, ISSUER, AUDIENCE, "api.jwt.keys=missing.json"], "reading missing.json"),
        (&[login, ISSUER, AUDIENCE, "api.jwt.keys=discovery.json"], "jwks_uri"),
        (&[login, ISSUER, AUDIENCE, "api.jwt.keys=empty.json"], "has no usable key"),
        (&[login, ISSUER, AUDIENCE, "api.jwt.keys=empty.json", "api.jwt.roles="], "JSON pointer"),
    ] {
        assert_says(&Start::new(&home).set(settings).refusal(), reason);
    }
}

mod long {
    use std::time::Instant;

    use tests::firewall::{Firewall, assert_soon, port_of};

    use super::{AUDIENCE, Closed, Home, ISSUER, TestKey, json, response_with, serve, until};

    #[test]
    #[ignore = "needs openssl and root"]
    fn a_provider_vanishes_and_returns() {
        Firewall::around(|firewall| {
            let home = Home::new();
            let key = TestKey::p256(&home, "p256");
            let set = json!({"keys": [key.jwk]}).to_string();
            let url = serve(move |_| response_with("200 OK", &set));
            let mut node = Closed::start_in(home, &[ISSUER, AUDIENCE, &format!("api.jwt.keys={url}/certs")]);
            let token = key.sign(&json!({}));
            firewall.unplug(port_of(&url));
            let vanished = Instant::now();
            assert_eq!(node.send("GET /status", &token).status, 503);
            node.site.node.await_warning("cannot load api.jwt.keys");
            assert_soon("the node cannot load the keys", vanished);
            firewall.heal();
            let healed = Instant::now();
            until(
                "the node has the keys",
                || node.send("GET /status", &token),
                |answer| answer.status == 200,
            );
            assert_soon("healed: the node has the keys", healed);
        });
    }
}
