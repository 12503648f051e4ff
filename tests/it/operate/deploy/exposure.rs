//! Who reaches a node that has the variables of a generated Compose file.

use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use tests::node::{Home, Node};
use tests::page::Page;
use tests::sites::start_as_in_compose;
use tests::user::assert_says;

use super::{found, text};

/// A member's Compose file and a test network's, each with the name of its node.
fn compose_files(home: &Home) -> [(String, &'static str); 2] {
    home.user().ok("dgt member init alpha --node a1=a.example:8101");
    let id = found(home, "alpha.pub");
    home.user().ok(&format!("dgt deploy compose alpha --network network.toml --network-id {id} --out site"));
    [
        (text(home, "site/docker-compose.yml"), "a1"),
        (Page::read("docker/1x1/docker-compose.yml").text, "c1-1"),
    ]
}

fn serves_host(node: &Node, host: &str) -> bool {
    let (_, port) = node.client().url().rsplit_once(':').unwrap();
    let mut stream = TcpStream::connect(format!("127.0.0.1:{port}")).unwrap();
    let request = format!("GET /blocks HTTP/1.1\r\nHost: {host}:8108\r\n\r\n");
    stream.write_all(request.as_bytes()).unwrap();
    let mut status = String::new();
    BufReader::new(stream).read_line(&mut status).unwrap();
    status.starts_with("HTTP/1.1 200")
}

#[test]
fn a_port_on_the_hosts_loopback_needs_no_setting_and_serves_only_the_services_name() {
    let home = Home::new();
    for ((file, service), bind) in compose_files(&home).into_iter().zip(["127.0.0.1", "[::1]"]) {
        let node = start_as_in_compose(&home, &file, bind).serve();
        assert!(serves_host(&node, service));
        assert!(!serves_host(&node, "other.example"));
        node.stop();
    }
}

#[test]
fn a_port_beyond_the_hosts_loopback_stops_the_node_until_the_login_is_decided() {
    let home = Home::new();
    for (file, _) in compose_files(&home) {
        let start = || start_as_in_compose(&home, &file, "0.0.0.0");
        assert_says(&start().refusal(), "api.login is not set");
        start().set(&["api.login=false"]).serve().stop();
    }
}
