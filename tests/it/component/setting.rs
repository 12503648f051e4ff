//! `component.address` on the command line.

use std::fs::read_to_string;

use component::proto::{MessageType, PlainResponse};
use tests::node::{Home, Start};
use tests::zmtp;

use super::common::Peer;

#[test]
fn the_flag_opens_the_port_and_the_logs_show_its_use() {
    let home = Home::new();
    let node =
        Start::new(&home).arg("--component=tcp://127.0.0.1:0").arg("--log-level=info,audit=debug").serve();
    let address =
        node.greeting().iter().find_map(|line| line.split_once("ZeroMQ   tcp://")).unwrap().1.to_owned();
    let mut peer = Peer::silent(address.parse().unwrap());
    peer.write(&zmtp::opening(0));
    peer.expect_opening();
    for kind in [MessageType::PeersGet, MessageType::PeersGet, MessageType::Submit] {
        peer.call::<PlainResponse>(kind, &());
    }
    let log = node.stop();
    assert!(log.lines().any(|line| line.contains("component port") && line.contains(&address)), "{log}");
    assert_eq!(log.matches("refused a request").count(), 1, "{log}");
    assert!(log.contains(r#""method":"ZMTP","path":"submit","status":400"#), "{log}");
}

#[test]
fn a_test_network_gets_component_ports_on_request() {
    let home = Home::new();
    let create = |name: &str, flags: &[&str], file: &str| {
        let folder = home.scratch(name);
        home.dgt(["testnet", "create", "--nodes=2", "--out", folder.to_str().unwrap()].iter().chain(flags))
            .ok();
        read_to_string(folder.join(file)).unwrap()
    };
    let second = "dgt_clust/c1/dgt2/etc/dgt.toml";
    assert!(!create("closed", &[], second).contains("component"));
    assert!(create("usual", &["--component"], second).contains("[component]\naddress = \"127.0.0.1:4005\""));
    let based = create("based", &["--component", "--port-base=9000"], second);
    assert!(based.contains("[component]\naddress = \"127.0.0.1:9007\""), "{based}");
    let compose = create("compose", &["--component", "--compose"], "docker-compose.yml");
    assert_eq!(compose.matches("DGT_COMPONENT_ADDRESS: 0.0.0.0:4004\n").count(), 2, "{compose}");
    assert!(compose.contains("- \"127.0.0.1:4005:4004\"\n"), "{compose}");
}
