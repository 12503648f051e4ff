//! Runs nginx with the manual's configuration, `docs/examples/nginx.conf`.

use std::net::TcpStream;
use std::process::Command;

use crate::node::Home;
use crate::processors::Processor;
use crate::testnet::free_ports;
use crate::wait::wait;
use crate::{tools, workspace};

/// The manual's file as it is.
pub fn example() -> String {
    std::fs::read_to_string(workspace::root().join("docs/examples/nginx.conf")).expect("reading nginx.conf")
}

/// The [`example`], with what a reader must change in it.
pub struct Configuration {
    home: Home,
    text: String,
    port: u16,
    scheme: &'static str,
}

impl Configuration {
    /// It uses the [certificates](crate::tls::certificate) `proxy` and `nodes` of this home.
    pub fn new(home: &Home, node_urls: &[String]) -> Self {
        let (text, port) = (example(), free_ports(1));
        let line_of = |address| {
            let line = text.lines().find(|line| line.contains(address));
            line.expect("the example should name two nodes").to_owned()
        };
        let (first, second) = (line_of("10.0.0.1:8108"), line_of("10.0.0.2:8108"));
        let addresses = node_urls.iter().map(|url| url.split_once("://").expect("a URL has a scheme").1);
        let servers = String::from_iter(addresses.map(|address| first.replace("10.0.0.1:8108", address)));
        Self { home: home.clone(), text, port, scheme: "https" }
            .with(&first, &servers)
            .with(&second, "")
            .with("listen 443", &format!("listen 127.0.0.1:{port}"))
            .with("/etc/nginx/dgt/", "")
            .with("nodes.example", "dgt-test")
    }

    /// Replaces a text, which must be there.
    #[must_use]
    pub fn with(mut self, old: &str, new: &str) -> Self {
        assert!(self.text.contains(old), "{old:?} is missing from:\n{}", self.text);
        self.text = self.text.replace(old, new);
        self
    }

    /// Speaks plain HTTP on both sides, and needs no certificates.
    #[must_use]
    pub fn without_tls(self) -> Self {
        let text = String::from_iter(self.text.split_inclusive('\n').filter(|line| !line.contains("ssl_")));
        Self { text, scheme: "http", ..self }.with(" ssl;", ";").with("https://", "http://")
    }

    /// Any user can run it: all its files are in the test's folder.
    pub fn start(self) -> Nginx {
        tools::require("nginx");
        let folders =
            ["client_body", "fastcgi", "proxy", "scgi", "uwsgi"].map(|it| format!("{it}_temp_path {it};"));
        let Self { home, text, port, scheme } =
            self.with("\nhttp {", &format!("\nhttp {{ access_log off; {}", folders.concat()));
        let user = home.user();
        user.save("nginx.conf", text);
        let mut command = Command::new(tools::find("nginx").expect("invariant: required above"));
        command.arg("-p").arg(user.file("")).args(["-c", "nginx.conf", "-e", "nginx.log"]);
        let process =
            Processor::start(command.args(["-g", "daemon off; master_process off; pid nginx.pid;"]));
        wait("nginx listens", || {
            let log = std::fs::read_to_string(user.file("nginx.log")).unwrap_or_default();
            assert!(!log.contains("[emerg]"), "{log}");
            TcpStream::connect(("127.0.0.1", port)).map_err(|error| error.to_string())
        });
        Nginx { url: format!("{scheme}://127.0.0.1:{port}"), _process: process }
    }
}

/// Dropping it kills the process.
pub struct Nginx {
    pub url: String,
    _process: Processor,
}
