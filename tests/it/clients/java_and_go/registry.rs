//! `docs/examples/Registry.java`, on the network that docs/build/registry.md sets up. Proxies in front of the gateways
//! hand each request to the test, which passes it on or kills the program.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::Write as _;
use std::net::TcpStream;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use serde_json::{Value, json};
use tests::client::Client;
use tests::front::{self, Request};
use tests::gateway::Gateway;
use tests::node::{Home, Node, Start};
use tests::page::Page;
use tests::testnet::free_ports;
use tests::user::{User, assert_says, assert_says_all};
use tests::workspace;

use super::{GSON, JAVA, token_module, with_java};

/// The transactions that one certificate takes, by family. The row's condition is a transaction of its own.
const TRANSACTIONS: [(&str, usize); 5] =
    [("container", 2), ("dec", 2), ("dgt_trade", 3), ("dgt_request", 2), ("token", 1)];
/// How often the test checks whether the program has exited.
const POLL: Duration = Duration::from_millis(20);

/// What becomes of the request at which the program is killed.
#[derive(Clone, Copy, Debug)]
enum Fate {
    /// It never arrives. So the program dies after it has handled the previous response.
    Lost,
    /// It takes effect, and the program dies before the response.
    Unanswered,
    /// It arrives much later, together with its retry.
    Delayed,
}

/// A request that waits at a proxy.
struct Waiting {
    request: Request,
    program: TcpStream,
    gateway: String,
}

struct Registry {
    gateways: Vec<Gateway>,
    node: Node,
    /// The variables point to the gateways.
    user: User,
    /// The variables point to the proxies.
    proxied: User,
    requests: Receiver<Waiting>,
    delayed: Option<Request>,
    auditor: Client,
    /// The transactions of the setup.
    earlier: BTreeMap<String, usize>,
}

impl Registry {
    fn start() -> Self {
        let page = Page::read("docs/build/registry.md");
        let home = Home::new().beside("net/dgt_clust/c1/dgt1");
        let user = with_java(home.user());
        user.ok(&page
            .block("create")
            .replace("--closed", &format!("--closed --port-base {}", free_ports(3))));
        assert_says(
            &page.block("start"),
            "--set api.login=true --set private.member=$(cat net/keys/admin.pub) &",
        );
        let member = format!("private.member={}", user.read("net/keys/admin.pub"));
        let node = Start::as_settled(&home, &[]).set(&["api.login=true", &member]).serve();
        let url = node.client().url();

        let mut user = user.asking(node.client()).with("DGT_HOME", home.path());
        user.copy(token_module(), "token.wasm");
        user.copy(workspace::root().join("docs/examples/Registry.java"), "Registry.java");
        user.ok(&page.block("set-up"));
        user.ok(&page.block("logins").replace("http://127.0.0.1:8108", url));
        user.ok(&format!("javac -Xlint:all -Werror -cp {GSON} Registry.java"));
        let auditor = Client::insecure(url, Some(user.ok("dgt client add auditor --role read").trim()));

        let (sender, requests) = channel();
        let (mut gateways, mut proxies) = (Vec::new(), Vec::new());
        for line in page.block("gateways").replace("\\\n", "").lines() {
            let (name, flags) = line.split_once("init ").unwrap().1.split_once(' ').unwrap();
            let gateway = Gateway::start(&user, &[url], flags.trim_end_matches(')'));
            let name = name.to_uppercase();
            user = user.with(&format!("{name}_TOKEN"), gateway.app().token());
            user = user.with(&format!("{name}_URL"), gateway.url());
            let (sender, url) = (sender.clone(), gateway.url());
            let proxy = front::serve_at("127.0.0.1:0", move |request, program| {
                sender.send(Waiting { request, program, gateway: url.clone() }).map_err(std::io::Error::other)
            });
            proxies.push((format!("{name}_URL"), proxy));
            gateways.push(gateway);
        }
        user = user.clone().with("end", user.ok("date -u -d tomorrow +%FT%TZ").trim());
        let proxied = proxies.iter().fold(user.clone(), |user, (name, proxy)| user.with(name, proxy));
        let earlier = transactions(&auditor);
        Self { gateways, node, user, proxied, requests, delayed: None, auditor, earlier }
    }

    /// Runs the program for a certificate, and kills it at the first request for which `fate_of` returns a fate.
    /// Returns the program's output, or `None` if it was killed.
    fn run(&mut self, serial: &str, mut fate_of: impl FnMut(&Request) -> Option<Fate>) -> Option<String> {
        let script = format!(r#"exec {JAVA} -cp {GSON}:. Registry {serial} "Hill Farm" 12.50 $end 2>&1"#);
        let output = File::create(self.user.file("output")).unwrap();
        let mut process = self.proxied.command(&script).stdout(output).spawn().unwrap();
        while process.try_wait().unwrap().is_none() {
            let Ok(Waiting { request, mut program, gateway }) = self.requests.recv_timeout(POLL) else {
                continue;
            };
            let Some(fate) = fate_of(&request) else {
                program.write_all(&self.deliver(&request, &gateway)).unwrap();
                continue;
            };
            process.kill().unwrap();
            process.wait().unwrap();
            match fate {
                Fate::Lost => {}
                Fate::Unanswered => assert_succeeded(&request.pass_to(&gateway)),
                Fate::Delayed => self.delayed = Some(request),
            }
            return None;
        }
        let output = self.user.read("output");
        assert!(process.wait().unwrap().success(), "{output}\n{}", self.gateways[0].log());
        Some(output)
    }

    /// Passes a request on, and at the same time the delayed one, if this is its retry.
    fn deliver(&mut self, request: &Request, gateway: &str) -> Vec<u8> {
        let delayed = self.delayed.take_if(|delayed| identity(delayed) == identity(request));
        std::thread::scope(|scope| {
            if let Some(delayed) = delayed {
                scope.spawn(move || assert_succeeded(&delayed.pass_to(gateway)));
            }
            request.pass_to(gateway)
        })
    }

    /// Checks at the node, without the gateways, that each of these certificates was handled exactly once.
    fn audit(&self, serials: &[String]) {
        let mut expected = self.earlier.clone();
        for (family, each) in TRANSACTIONS {
            *expected.entry(family.to_owned()).or_default() += each * serials.len();
        }
        assert_eq!(transactions(&self.auditor), expected);

        let query = |sql: &str| self.user.ok(&format!(r#"dgt query --private -F csv "{sql}" | tail -n +2"#));
        let rows = String::from_iter(serials.iter().map(|serial| format!("{serial},Hill Farm\n")));
        assert_eq!(query("SELECT serial, producer FROM certificates ORDER BY serial"), rows);
        let bonus = 25 * serials.len();
        let points = format!("{}\n{}\n", 1_000_000 - bonus, 1_000_000 + bonus);
        assert_eq!(query("SELECT balance FROM token_wallets ORDER BY balance"), points);

        let items = self.user.ok("dgt dec account items buyer.pub -F csv | tail -n +2 | cut -d, -f2 | sort");
        assert_eq!(Vec::from_iter(items.lines()), serials);
        let coins: f64 = self.user.ok("dgt dec balance member:alpha:registry").trim().parse().unwrap();
        assert_eq!(coins.to_string(), (12.5 * f64::from(u8::try_from(serials.len()).unwrap())).to_string());

        let journal: Value = serde_json::from_str(&self.user.read("journal.json")).unwrap();
        let puts = journal["changes"].as_array().unwrap().iter().filter(|change| change["kind"] == "put");
        assert_eq!(Value::from_iter(puts.map(|change| change["key"]["serial"].clone())), json!(serials));
    }

    fn stop(mut self) {
        for gateway in &mut self.gateways {
            assert!(!gateway.stop().contains("Hill Farm"));
        }
        self.node.stop();
    }
}

/// The number of transactions on the chain, by family.
fn transactions(node: &Client) -> BTreeMap<String, usize> {
    let page = node.get("/transactions?limit=1000&fresh=true");
    assert!(page["paging"]["next"].is_null());
    let mut counts = BTreeMap::new();
    for transaction in page["data"].as_array().unwrap() {
        *counts.entry(transaction["header"]["family_name"].as_str().unwrap().to_owned()).or_default() += 1;
    }
    counts
}

/// What a retry has in common with its request. Java orders the fields of a body differently in each run.
fn identity(request: &Request) -> String {
    let body: Value = serde_json::from_slice(&request.body).unwrap_or_default();
    format!("{}{} {}", request.head, body["key"], body["id"])
}

fn assert_succeeded(response: &[u8]) {
    assert!(response.starts_with(b"HTTP/1.1 20"), "{}", String::from_utf8_lossy(response));
}

mod long {
    use super::*;

    #[test]
    #[ignore = "needs a JDK and Gson"]
    fn killed_at_any_request_the_program_does_nothing_twice() {
        let mut registry = Registry::start();
        let mut serials = Vec::new();
        for fate in [Fate::Lost, Fate::Unanswered, Fate::Delayed] {
            // Each certificate is interrupted one request later, until the program ends before that.
            for fatal in 0.. {
                let serial = format!("C-{:03}", serials.len());
                let mut numbers = 0..;
                let finished = registry.run(&serial, |_| (numbers.next() == Some(fatal)).then_some(fate));
                assert_says(&registry.run(&serial, |_| None).unwrap(), r#""valid":true"#);
                assert!(registry.delayed.is_none(), "request {fatal} was not retried");
                serials.push(serial);
                registry.audit(&serials);
                if finished.is_some() {
                    assert!(fatal >= 16, "the program made only {fatal} requests");
                    eprintln!("{fate:?}: killed at each of {fatal} requests");
                    break;
                }
            }
        }
        registry.stop();
    }

    #[test]
    #[ignore = "needs a JDK and Gson"]
    fn the_page_runs_and_a_retry_with_other_values_is_refused() {
        let registry = Registry::start();
        let page = Page::read("docs/build/registry.md");
        registry.user.follow(&(page.block("run") + &page.block("again")));
        let other = format!(r#"{JAVA} -cp {GSON}:. Registry C-1 "Dale Farm" 12.50 $end"#);
        registry.user.refused(&other, "key_used");
        registry.audit(&["C-1".to_owned()]);
        registry.stop();
    }

    #[test]
    #[ignore = "needs a JDK and Gson"]
    fn killed_before_the_response_to_each_write_the_program_does_nothing_twice() {
        let mut registry = Registry::start();
        let mut interrupted = BTreeSet::new();
        let output = loop {
            let is_new_write = |request: &Request| {
                (request.head.starts_with("PUT") && interrupted.insert(identity(request)))
                    .then_some(Fate::Unanswered)
            };
            if let Some(output) = registry.run("C-1", is_new_write) {
                break output;
            }
        };
        assert_eq!(interrupted.len(), 7);
        assert_eq!(output.matches(": already_done").count(), 5, "{output}");
        assert_says_all(&output, &[r#""valid":true"#, r#""status":"PRESENT""#]);
        registry.audit(&["C-1".to_owned()]);
        registry.stop();
    }
}
