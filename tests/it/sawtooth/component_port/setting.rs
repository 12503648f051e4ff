//! `component.address` on the command line.

use component::proto::{MessageType, PlainResponse};
use tests::node::{Home, Start};
use tests::user::assert_says;
use tests::zmtp;
use tests::zmtp::Peer;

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
    for kind in
        [MessageType::StateCurrent, MessageType::StateCurrent, MessageType::BlockList, MessageType::Submit]
    {
        peer.call::<PlainResponse>(kind, &());
    }
    let log = node.stop();
    assert!(log.lines().any(|line| line.contains("component port") && line.contains(&address)), "{log}");
    assert_eq!(log.matches("refused a request").count(), 1, "{log}");
    assert!(log.contains(r#""method":"ZMTP","path":"submit","status":400"#), "{log}");
    assert!(log.contains(r#""method":"ZMTP","path":"block list","status":200"#), "{log}");
}

#[test]
fn a_test_network_gets_component_ports_on_request() {
    let user = Home::new().user();
    let create = |name: &str, flags: &str, file: &str| {
        user.ok(&format!("dgt testnet create --nodes=2 --out {name} {flags} >&2; cat {name}/{file}"))
    };
    let second = "dgt_clust/c1/dgt2/etc/dgt.toml";
    assert!(!create("closed", "", second).contains("component"));
    assert!(create("usual", "--component", second).contains("[component]\naddress = \"127.0.0.1:4005\""));
    let based = create("based", "--component --port-base=9000", second);
    assert_says(&based, "[component]\naddress = \"127.0.0.1:9007\"");
    let compose = create("compose", "--component --compose", "docker-compose.yml");
    assert_eq!(compose.matches("DGT_COMPONENT_ADDRESS: 0.0.0.0:4004\n").count(), 2, "{compose}");
    assert_says(&compose, "- \"127.0.0.1:4005:4004\"\n");
}
