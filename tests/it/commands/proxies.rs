//! Forward proxies. `127.1` is this machine, but the commands do not know that.

use std::io::{self, Read as _, Write as _};
use std::net::{Shutdown, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use parking_lot::Mutex;
use tests::binary::{Ran, run};
use tests::front::{response, serve, serve_at};
use tests::node::{Home, Node, Start};
use tests::user::{assert_says, assert_says_all};

/// The proxy's `ann:s@fe`.
const LOGIN: &str = "basic yw5uonnazmu=";

/// A proxy that passes all plain requests to one node, and ends each tunnel after its first byte.
struct Proxy {
    url: String,
    heads: Arc<Mutex<Vec<String>>>,
}

impl Proxy {
    fn to(node: &Node) -> Self {
        let heads = Arc::<Mutex<Vec<String>>>::default();
        let (seen, node) = (heads.clone(), node.client().url().to_owned());
        let url = serve_at("127.0.0.1:0", move |request, mut client| {
            let head = request.head.to_lowercase();
            if !head.starts_with("connect ") {
                seen.lock().push(head);
                return request.pipe(&node, client);
            }
            let mut first = [0];
            client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
            client.read_exact(&mut first)?;
            seen.lock().push(format!("{head}first byte {}", first[0]));
            Ok(())
        });
        Self { url: url.replace("://", "://ann:s%40fe@"), heads }
    }

    fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.heads.lock())
    }
}

/// A proxy that answers plain requests with `plain`, and allows `CONNECT` to the server at `url`.
fn tunnelling(url: &str, plain: &'static str) -> String {
    let address = url.replace("http://", "");
    serve_at("127.0.0.1:0", move |request, mut client| {
        if !request.head.starts_with("CONNECT ") {
            return client.write_all(&response(plain));
        }
        let mut server = TcpStream::connect(&address)?;
        client.write_all(b"HTTP/1.1 200 OK\r\n\r\n")?;
        let (mut near, mut far) = (client.try_clone()?, server.try_clone()?);
        std::thread::spawn(move || io::copy(&mut near, &mut far).and(far.shutdown(Shutdown::Write)));
        io::copy(&mut server, &mut client).and(client.shutdown(Shutdown::Write))
    })
}

fn dgt(node: &Node, variables: &[(&str, &str)], words: &str) -> Ran {
    let mut command = node.home().command();
    command.env_clear().env("HOME", node.home().scratch("")).envs(variables.iter().copied());
    run(command.args(words.split(' ')))
}

#[test]
fn plain_http_is_forwarded_and_https_is_tunnelled() {
    let node = Start::new(&Home::new()).set(&["api.hosts=node.corp.test"]).serve();
    let [plain, secure] = [(); 2].map(|()| Proxy::to(&node));
    let variables = [("http_proxy", &*plain.url), ("https_proxy", &*secure.url)];
    dgt(&node, &variables, "bgt set alice 7 --url http://node.corp.test:8108 --home c1/dgt1").ok();
    let heads = plain.take();
    assert!(
        heads.iter().any(|head| head.starts_with("post http://node.corp.test:8108/batches")),
        "{heads:?}"
    );
    for head in &heads {
        assert_says_all(head, &[" http://node.corp.test:8108/", "host: node.corp.test:8108\r\n", LOGIN]);
    }
    assert_eq!(node.user().ok("dgt bgt show alice"), "alice 7\n");

    dgt(&node, &variables, "block list --url https://node.corp.test").failed(1);
    // A TLS handshake begins with 22.
    assert_says_all(&secure.take()[0], &["connect node.corp.test:443 ", LOGIN, "first byte 22"]);
    assert_eq!(plain.take(), [""; 0]);
}

#[test]
fn plain_http_takes_a_tunnel_if_only_that_reaches_the_node() {
    let node = Home::new().start();
    let (url, posts) = (node.client().url().to_owned(), Arc::<AtomicUsize>::default());
    let counted = posts.clone();
    let front = serve(move |request| {
        counted.fetch_add(request.posts_batches().into(), Ordering::Relaxed);
        request.pass_to(&url)
    });
    let only_connect = |plain| tunnelling(&front, plain);
    let answering = |status| serve(move |_| response(status));
    let both = |plain| vec![("HTTP_PROXY", plain), ("HTTPS_PROXY", only_connect("405 Not Allowed"))];
    let cases = [
        vec![("http_proxy", only_connect("403 Forbidden"))],
        vec![("https_proxy", only_connect("405 Not Allowed"))],
        vec![("ALL_PROXY", only_connect("501 Not Implemented"))],
        both(answering("502 Bad Gateway")),
        both(answering("200 This site is blocked")),
        both(serve(|_| Vec::new())),
        both("socks5://127.0.0.1:1".to_owned()),
    ];
    for (at, variables) in cases.iter().enumerate() {
        let variables = Vec::from_iter(variables.iter().map(|(name, value)| (*name, value.as_str())));
        dgt(&node, &variables, &format!("bgt set w{at} 7 --url http://127.1:1 --home c1/dgt1")).ok();
        assert_eq!(node.user().ok(&format!("dgt bgt show w{at}")), format!("w{at} 7\n"));
        assert_eq!(posts.swap(0, Ordering::Relaxed), 1, "{variables:?}");
    }

    // While the node is down, the refusal of a plain request must not make a failure look final.
    let down =
        serve(|it| response(if it.head.starts_with("CONNECT ") { "503 Down" } else { "403 Forbidden" }));
    let words = format!("block list --url {}", front.replace("127.0.0.1", "127.1"));
    assert_says(&dgt(&node, &[("ALL_PROXY", &down)], &words).failed(1), "503");
    let url = node.client().url().to_owned();
    let gateway = serve(move |it| match it.target().ends_with("/healthz") {
        true => response("404 Not Found"),
        false => it.pass_to(&url),
    });
    dgt(&node, &[("HTTP_PROXY", &gateway), ("HTTPS_PROXY", &down)], &words).ok();
    // The node could be reached directly.
    assert_says(&dgt(&node, &[("ALL_PROXY", &answering("403 Forbidden"))], &words).failed(1), "403");
}

#[test]
fn no_proxy_applies_to_each_host_and_port_that_a_command_reaches() {
    let node = Home::new().start();
    let proxy = Proxy::to(&node);
    let is_direct = |url: &str, list: &str| {
        let variables = [("http_proxy", &*proxy.url), ("no_proxy", list)];
        dgt(&node, &variables, &format!("block list --url {}", url.replace("127.0.0.1", "127.1"))).ok();
        proxy.take().is_empty()
    };
    let entry = |url: &str| url.replace("http://127.0.0.1", "127.1");
    let url = node.client().url();
    // As a name, the host is in the domain `1`.
    let lists = ["other.test, 1", ".1", "*", &entry(url), "127.1:1", "27.1"];
    assert_eq!(lists.map(|list| is_direct(url, list)), [true, true, true, true, false, false]);

    let target = url.replace("127.0.0.1", "127.1");
    let moved = serve(move |it| response(&format!("301 Moved\r\nlocation: {target}{}", it.target())));
    assert!(!is_direct(&moved, &entry(&moved)));
}
