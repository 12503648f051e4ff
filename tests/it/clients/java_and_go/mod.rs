//! The clients in Java and Go of docs/examples. Both have the same commands, which a test knows as `$client`.

mod vectors;

use std::io::{self, Write as _};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use ledger_types::nonce::expiry_ms;
use ledger_types::proto::client as proto;
use prost::Message as _;
use serde_json::{Value, json};
use tests::admin::exchange;
use tests::front::{self, Request, response, response_with};
use tests::login::Closed;
use tests::node::{Home, Start};
use tests::page::Page;
use tests::released::{PREVIOUS, Released};
use tests::user::{User, assert_says, assert_says_all};
use tests::wait::now_ms;
use tests::{tools, wasm, workspace};

/// Neither this nor the balances in the tests fit into a float.
const OPENING_BALANCE: u64 = (1 << 60) + 1;
const PAYEE: &str = "1111111111111111111111111111111111111111111111111111111111111111";
const HOUR_MS: u64 = 3_600_000;

/// Returns a user who has the client.
fn check_java() -> (Closed, User) {
    tools::require("javac");
    let site = Closed::start(&[]);
    let user = site.user().with("root", workspace::root());
    user.ok(
        r#"javac -Xlint:all -Werror -d . "$root"/{docs/examples/TokenClient,tests/it/clients/java_and_go/Vectors}.java"#,
    );
    vectors::assert_reproduced_by(&user, "java -cp . Vectors");
    let user = user.with("client", "java -XX:TieredStopAtLevel=1 -cp . TokenClient");
    check(&site, &user, "java");
    (site, user)
}

/// Compiling Go's standard library takes a minute of CPU.
mod long {
    use tests::released::THIRD;

    use super::*;

    fn works_with_the_third_release(user: &User) {
        pays_on(THIRD, user, |user| user.refused("$client $DGT_API_URL follow", "version 0.3.0"));
    }

    #[test]
    #[ignore = "needs a JDK, the WebAssembly target, and the third and the previous release"]
    fn the_java_client_works_with_the_third_release() {
        let (_site, user) = check_java();
        works_with_the_third_release(&user);
    }

    #[test]
    #[ignore = "needs Go, the WebAssembly target, and the third and the previous release"]
    fn the_go_client_pays_queries_and_follows() {
        let site = Closed::start(&[]);
        let user = site.user().with_programs(tools::installed("go/bin")).with("root", workspace::root());
        let user = user.with("GOCACHE", workspace::target_dir().join("tools/go-cache"));
        user.ok(r#"cp "$root"/{docs/examples/token_client,tests/it/clients/java_and_go/vectors}.go ."#);
        assert_eq!(user.ok("gofmt -d *.go"), "");
        user.ok("go build -o client token_client.go; go build -o vectors *.go");
        vectors::assert_reproduced_by(&user, "./vectors");
        let user = user.with("client", "./client");
        check(&site, &user, "go");
        works_with_the_third_release(&user);
    }

    #[test]
    #[ignore = "needs a JDK, the WebAssembly target and the previous release"]
    fn the_java_client_pays_queries_and_follows() {
        check_java();
    }
}

/// `block` names the program's command in the manual. The parts share one contract, because building it takes longest.
fn check(site: &Closed, user: &User, block: &str) {
    deploy(site);
    user.refused(&format!("$client $DGT_API_URL balance {PAYEE}"), "error: HTTP 401, code 136: ");
    let token = site.add("teller", "write");
    let user = &user.clone().with("API_TOKEN", &token).with("payee", PAYEE);
    pays_with_one_post_on_one_connection(site, user);
    follows_events_across_streams(site, user);
    posts_the_same_batch_until_it_is_decided(site, user);
    counts_from_the_chains_time(site, user, &token);
    says_what_is_wrong(site, user);
    pays_on(PREVIOUS, user, |_| ());

    let [line] = Page::read("docs/build/clients.md").commands(block);
    let line = line.replace("http://127.0.0.1:8108", &site.url);
    assert_says(&user.ok(&format!(r#"ln -s "$root/docs"; PAYEE=$payee; {line}"#)), "COMMITTED");
}

/// The tutorial's token, with its event.
fn deploy(site: &Closed) {
    let developer = wasm::equip(site.user().with("DGT_HOME", site.site.home.path()));
    developer.ok("dgt contract new token");
    let [_, added, _] = Page::read("docs/start/first-contract.md").commands("emit");
    let emit = added.strip_prefix('+').unwrap();
    let last = "    Wallet { balance: payee";
    let source = developer.read("token/src/lib.rs").replace(last, &format!("{emit}\n{last}"));
    developer.save("token/src/lib.rs", source.replace("1_000_000", &OPENING_BALANCE.to_string()));
    developer.ok("dgt contract build token -o token.wasm; dgt contract deploy token.wasm --name token");
}

/// The requests that a server has had.
type Log = Arc<Mutex<Vec<Request>>>;

/// A server in front of the node. `answer` also gets the number of earlier requests to the same route. If it returns
/// `None`, the node answers.
fn in_front(
    site: &Closed,
    answer: impl Fn(&Request, usize) -> Option<Vec<u8>> + Send + Sync + 'static,
) -> (String, Log) {
    let (node, log) = (site.url.clone(), Log::default());
    let written = Arc::clone(&log);
    let url = front::serve(move |request| {
        let mut log = written.lock().unwrap();
        let earlier = log.iter().filter(|it| route(it) == route(&request)).count();
        let answered = answer(&request, earlier).unwrap_or_else(|| request.pass_to(&node));
        log.push(request);
        answered
    });
    (url, log)
}

fn route(request: &Request) -> &str {
    request.target().split('?').next().unwrap()
}

fn routes(log: &Log) -> String {
    Vec::from_iter(log.lock().unwrap().iter().map(route)).join(" ")
}

fn posts(log: &Log) -> Vec<Vec<u8>> {
    log.lock().unwrap().iter().filter(|it| route(it) == "/batches").map(|it| it.body.clone()).collect()
}

/// Forwards connections to the node, and counts them.
fn counting(site: &Closed) -> (String, Arc<AtomicUsize>) {
    let count = Arc::new(AtomicUsize::new(0));
    let (address, counted) = (site.url.replace("http://", ""), Arc::clone(&count));
    let target = move || {
        counted.fetch_add(1, Ordering::SeqCst);
        address.clone()
    };
    (format!("http://{}", front::forward(target, drop)), count)
}

fn pays_with_one_post_on_one_connection(site: &Closed, user: &User) {
    let (url, connections) = counting(site);
    let printed = user.ok(&format!("$client {url} pay made.priv $payee 25"));
    let left = OPENING_BALANCE - 25;
    assert_says_all(&printed, &["COMMITTED ", &paid(25), &format!("balance {left}\n")]);
    assert_eq!(connections.load(Ordering::SeqCst), 1);
    assert_eq!(user.ok("stat -c %a made.priv"), "600\n");
    let query = r#"dgt contract call token '{"balance": {}}' --dry-run --key made.priv"#;
    assert_says(&user.clone().with("DGT_HOME", site.site.home.path()).ok(query), &left.to_string());

    let (url, log) = in_front(site, |_, _| None);
    let printed = user.ok(&format!("dgt keygen alice --key-dir .; $client {url} pay alice.priv $payee 75"));
    assert_says(&printed, &paid(75));
    assert_eq!(routes(&log), "/status /simulate /batches /simulate");
    assert_says(log.lock().unwrap()[3].target(), "?after=");
    assert_eq!(
        user.ok("$client $DGT_API_URL/ balance $payee"),
        format!("balance {}\n", OPENING_BALANCE + 100)
    );
}

fn paid(amount: u64) -> String {
    format!("event contract/token/paid to={PAYEE} amount={amount}\n")
}

/// The node's stream of events, until the message with this amount is complete.
fn stream_to(amount: u64, request: &Request, node: &str) -> String {
    struct Until(String, String);
    impl io::Write for Until {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.1.push_str(std::str::from_utf8(bytes).unwrap());
            match self.1.contains(&self.0) && self.1.ends_with("\n\n\r\n") {
                true => Err(io::ErrorKind::BrokenPipe.into()),
                false => Ok(bytes.len()),
            }
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }
    let mut until = Until(format!("\"{amount}\""), String::new());
    request.pipe(node, &mut until).unwrap_err();
    until.1
}

fn follows_events_across_streams(site: &Closed, user: &User) {
    // The first stream breaks within a message, and the second one ends. A refusal then ends the program.
    let follow = |position: &str| {
        let node = site.url.clone();
        let (url, _) = in_front(site, move |request, earlier| {
            Some(match earlier {
                0 => stream_to(75, request, &node).split("\"75\"").next().unwrap().into(),
                1 => response("503 Service Unavailable"),
                2 => (stream_to(75, request, &node) + "0\r\n\r\n").into(),
                _ => response("403 Forbidden"),
            })
        });
        let ran = user.run(&format!("$client {url} follow {position}"));
        assert_says(&ran.stderr, "error: HTTP 403\n");
        ran.stdout
    };
    let all = follow("");
    let (_, later) = all.split_once(&paid(25)).unwrap();
    let (position, later) = later.strip_prefix("position ").unwrap().split_once('\n').unwrap();
    assert!(later.starts_with(&paid(75)) && later.lines().count() == 2, "{all}");
    assert_eq!(follow(position), later);
    user.refused("$client $DGT_API_URL follow 1:$payee$payee:$payee", "error: HTTP 409, code 150: ");
}

fn status(status: &str) -> Vec<u8> {
    response_with(
        "202 Accepted",
        json!({"data": [{"status": status, "invalid_transactions": []}]}).to_string(),
    )
}

fn posts_the_same_batch_until_it_is_decided(site: &Closed, user: &User) {
    let node = site.url.clone();
    let (url, log) = in_front(site, move |request, earlier| match (route(request), earlier) {
        ("/batches", 0) => Some(response_with("502 Bad Gateway", "<html>")),
        ("/batches", 1) => Some(status("PENDING")),
        ("/batch_statuses", 0) => Some(status("UNKNOWN")),
        ("/batches", 2) => {
            // The batch commits, and the answer is lost.
            request.pass_to(&node);
            Some(Vec::new())
        }
        ("/batches", 3) => Some(status("COMMITTED")),
        _ => None,
    });
    let printed = user.ok(&format!("$client {url} pay once.priv $payee 3"));
    assert_says_all(&printed, &[&paid(3), &format!("balance {}\n", OPENING_BALANCE - 3)]);
    let expected =
        "/status /simulate /batches /batches /batch_statuses /batches /batches /receipts /simulate";
    assert_eq!(routes(&log), expected);
    let posts = posts(&log);
    assert!(posts.iter().all(|post| *post == posts[0]));

    let (url, _) = in_front(site, |request, earlier| match (route(request), earlier) {
        ("/batches", 0) => Some(Vec::new()),
        ("/batches", _) => Some(response("403 Forbidden")),
        _ => None,
    });
    user.refused(&format!("$client {url} pay once.priv $payee 3"), " is unknown: HTTP 403");
}

fn counts_from_the_chains_time(site: &Closed, user: &User, token: &str) {
    // This node also tells the client to declare no outputs, so the call is rejected.
    let ahead = |time_ms: u64| {
        let (node, login) = (site.url.clone(), format!("Bearer {token}"));
        in_front(site, move |request, _| {
            (route(request) == "/simulate").then(|| {
                let question = std::str::from_utf8(&request.body).unwrap();
                let answer = exchange(&node, "POST /simulate", &[("Authorization", &login)], question);
                let mut answer: Value = serde_json::from_str(answer.body()).unwrap();
                answer["data"]["time_ms"] = json!(time_ms.to_string());
                answer["data"]["outputs"] = json!([]);
                response_with("200 OK", answer.to_string())
            })
        })
    };
    let time_ms = now_ms() + HOUR_MS;
    let (url, log) = ahead(time_ms);
    user.refused(&format!("$client {url} pay made.priv $payee 1"), "error: rejected: Tried to set");
    let list = proto::BatchList::decode(&*posts(&log)[0]).unwrap();
    let header = proto::TransactionHeader::decode(list.batches[0].transactions[0].header.clone()).unwrap();
    assert_eq!(expiry_ms(&header.nonce), Some(time_ms + 300_000));

    let (url, log) = ahead(now_ms() + 73 * HOUR_MS);
    user.refused(&format!("$client {url} pay made.priv $payee 1"), "more than 3 days ahead");
    assert!(posts(&log).is_empty());
}

fn says_what_is_wrong(site: &Closed, user: &User) {
    let reader = user.clone().with("API_TOKEN", site.add("auditor", "read"));
    reader.refused("$client $DGT_API_URL pay made.priv $payee 1", "error: HTTP 403, code 129: ");
    // As a float, this amount would be too large for the contract's type.
    let left = OPENING_BALANCE - 25;
    user.refused(
        &format!("$client $DGT_API_URL pay made.priv $payee {}", u64::MAX),
        &format!("has only {left}"),
    );
    user.refused(r#"$client $DGT_API_URL pay made.priv '", "x": "' 1"#, "the call would be rejected: ");

    user.ok(
        "dgt keygen other --key-dir . --key-type secp256k1; cp made.priv mixed.priv; cp alice.pub mixed.pub",
    );
    for name in ["other", "mixed"] {
        user.refused(&format!("$client $DGT_API_URL pay {name}.priv $payee 1"), "not a pair of ed25519 keys");
    }
    // The programs take this address for another machine's.
    let url = front::serve_at("127.0.0.2:0", |_, mut client| client.write_all(&response("200 OK")));
    user.refused(&format!("$client {url} balance $payee"), "only over https");
}

fn pays_on(release: Released, user: &User, also: fn(&User)) {
    let home = Home::new();
    let node = Start::under(&home, &release.instead()).serve();
    let admin = node.user().using(&release.dgt()).with("DGT_HOME", home.path());
    let module = workspace::root().join("tests/vectors/promise/token.wasm");
    admin.with("module", module).ok(r#"dgt contract deploy "$module" --name token"#);
    let user = user.clone().asking(node.client()).with("API_TOKEN", "").with("payee", PAYEE);
    assert_says(&user.ok("$client $DGT_API_URL pay made.priv $payee 25"), "balance 999975\n");
    also(&user);
    node.stop();
}
