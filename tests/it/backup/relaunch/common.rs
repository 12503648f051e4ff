//! What the tests of a relaunch share.

use serde_json::Value;
use tests::client::HeadBlock;
use tests::load::batch;
use tests::node::Home;
use tests::relaunched::{Consortium, Partner};
use tests::wait::until;

/// Four stopped nodes with a committed batch, and their newest block.
pub(super) fn stopped() -> (Consortium, HeadBlock) {
    let mut consortium = Consortium::start();
    consortium.alpha.client().commit(&batch("before the relaunch"));
    let agreed = consortium.stop_all();
    (consortium, agreed)
}

/// All that a relaunch writes: the digests of the stores, and the network file.
pub(super) fn contents(home: &Home) -> ([String; 4], String) {
    (home.digests(), std::fs::read_to_string(tests::epochs::network_file(home)).unwrap())
}

/// Waits until a node has tried a link to another, and found that the other is in a different network.
pub(super) fn wait_refused_link(seen_by: &Partner, other: &Partner) {
    let link = || {
        let links = seen_by.client().status()["links"].as_array().unwrap().clone();
        links.into_iter().find(|link| link["name"] == other.node_name).unwrap_or(Value::Null)
    };
    until("the link is refused", link, |link| {
        link["is_up"] == false && link["trouble"].as_str().is_some_and(|why| why.contains("network"))
    });
}
