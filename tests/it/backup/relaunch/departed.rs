//! What a node refuses after a relaunch: links of removed validators, and positions from before it (SPEC 3.21 R5).

use serde_json::Value;
use tests::client::{Client, HeadBlock};
use tests::epochs::{network_file, network_id};
use tests::full_site::{Company, DEALS, Form, FullSite};
use tests::relaunched::{TWO_STAY, shown};
use tests::testnet::Testnet;
use tests::user::assert_says;
use tests::wait::until;

use super::crossing::{advance, keep, start};

fn position(client: &Client, block: &HeadBlock) -> String {
    format!("{}:{}:{}", block.height, block.id, network_id(client))
}

/// The error codes of the routes that take a position. `None` where the position is accepted.
fn codes(client: &Client, position: &str) -> [Option<u64>; 2] {
    [
        format!("/blocks?limit=1&seen={position}"),
        format!("/events/json?select=settings/update&position={position}"),
    ]
    .map(|path| client.try_get(&path).unwrap().json()["error"]["code"].as_u64())
}

#[test]
#[ignore = "slow"]
fn a_position_from_before_a_relaunch_is_foreign_at_any_height() {
    const UNDONE: Option<u64> = Some(149);
    const FOREIGN: Option<u64> = Some(150);
    let mut network = Testnet::start(1, 2);
    let roll_back = |network: &mut Testnet, to: &HeadBlock, nodes: &[usize]| {
        network.stop_all();
        nodes.iter().for_each(|index| drop(network.home(*index).on_folder(&to.rollback()).ok()));
        start(network, nodes);
    };
    let [first, undone] = ["first", "undone"].map(|name| advance(&network, name));
    let [at_first, at_undone] = [&first, &undone].map(|block| position(network.client(0), block));

    // Two plain rollbacks leave records of the same shape as a relaunch.
    roll_back(&mut network, &first, &[0, 1]);
    let second = advance(&network, "second");
    assert_eq!(second.height, first.height + 1);
    roll_back(&mut network, &second, &[0, 1]);
    assert_eq!(codes(network.client(0), &at_first), [None; 2]);
    assert_eq!(codes(network.client(0), &at_undone), [UNDONE; 2]);

    let [agreed, above] = ["agreed", "above"].map(|name| advance(&network, name));
    let [at_agreed, at_above] = [&agreed, &above].map(|block| position(network.client(0), block));
    network.stop_all();
    keep(&network, &[0], &agreed);
    start(&mut network, &[0]);
    for older in [&at_first, &at_undone, &at_agreed, &at_above] {
        assert_eq!(codes(network.client(0), older), [FOREIGN; 2], "{older}");
    }
    // A client that has accepted the new id resumes from a block that both networks have.
    assert_eq!(codes(network.client(0), &position(network.client(0), &agreed)), [None; 2]);
    let later = advance(&network, "later");
    let at_later = position(network.client(0), &later);
    roll_back(&mut network, &later, &[0]);
    assert_eq!(codes(network.client(0), &at_later), [None; 2]);
    assert_eq!(codes(network.client(0), &at_agreed), [FOREIGN; 2]);
}

/// Gamma takes the new network file, and so dials the others as a validator of the old committee that is catching up.
#[test]
#[ignore = "needs openssl and ssh-agent"]
fn a_removed_holder_with_the_new_file_gets_no_link_and_the_rest_of_the_full_site_goes_on() {
    let site = FullSite::start(Form::Folders);
    let FullSite { alpha, beta, gamma, .. } = &site;
    site.wait_same_head();
    let head = alpha.client().head().unwrap();
    site.stop_all();
    let rollback = format!("rollback --to-height {} --to-block {}", head.block_num.0, head.id);
    for company in [alpha, beta] {
        company.on_node(&rollback).ok();
        let id = shown(&company.on_node(&format!("relaunch {TWO_STAY} --dry-run")).ok(), "network");
        company.on_node(&format!("relaunch {TWO_STAY} --to-network {id}")).ok();
        company.start();
    }
    std::fs::copy(network_file(alpha.home()), network_file(gamma.home())).unwrap();
    gamma.user().ok("find node/data -mindepth 1 ! -name private-01.lmdb -delete");
    gamma.start();
    [alpha, beta].into_iter().for_each(Company::wait_ready);

    alpha.user().ok("dgt container put deals id=D-20 terms=only-for-two --copies 2 --key alpha/admin.priv");
    let values = beta.user().wait_for("dgt query --private 'SELECT terms FROM deals'", "only-for-two");
    assert_says(&values, DEALS[0].1);
    assert_says(&beta.user().ok("dgt member usage"), "alpha");
    alpha.user().copy(gamma.user().file("gamma/admin.priv"), "departed.priv");
    alpha.user().refused("dgt proposal create a.b=c --key departed.priv", "authorized");

    let links =
        |company: &Company| Client::insecure(&company.url(), Some(&company.token())).status()["links"].take();
    let is_refused = |link: &Value| link["trouble"].to_string().contains("does not know this node's net key");
    until("gamma is refused", || links(gamma), |links| links.as_array().unwrap().iter().any(is_refused));
    assert_eq!(gamma.client().head().unwrap().block_num.0, 0, "gamma must get no block");
    assert_eq!(links(alpha).as_array().unwrap().len(), 1, "{}", links(alpha));

    site.stop_all();
    gamma.user().ok("! grep -ra only-for-two node/data");
    for company in [alpha, beta] {
        company.on_node(&format!("verify {}", tests::epochs::accept_unvoted(company.home()))).ok();
    }
}
