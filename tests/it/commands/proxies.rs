//! Forward proxies. `127.1` is this machine, but the commands do not know that.

use std::io::{Read as _, Write as _};
use std::sync::Arc;

use parking_lot::Mutex;
use tests::binary::{Ran, run};
use tests::front::{response, serve, serve_at};
use tests::node::{Home, Node};
use tests::user::assert_says_all;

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

fn dgt(node: &Node, variables: &[(&str, &str)], words: &str) -> Ran {
    let mut command = node.home().command();
    command.env_clear().env("HOME", node.home().scratch("")).envs(variables.iter().copied());
    run(command.args(words.split(' ')))
}

#[test]
fn plain_http_is_forwarded_and_https_is_tunnelled() {
    let node = Home::new().start();
    let [plain, secure] = [(); 2].map(|()| Proxy::to(&node));
    let variables = [("http_proxy", &*plain.url), ("https_proxy", &*secure.url)];
    dgt(&node, &variables, "bgt set alice 7 --url http://node.corp.test:8108").ok();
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
