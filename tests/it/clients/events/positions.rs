//! Invariant T5: a subscriber that resumes from its last position gets each event exactly once, or an error if that
//! block was pruned or undone.

use dgt_client::api::{ErrorKind, EventSelector, Position};
use dgt_client::{Client, EventSubscription};
use tests::node::Home;
use tests::pruning::{add_blocks, installed};
use tests::replicas::follow;
use tests::testnet::{Testnet, free_ports};
use tests::user::assert_says;
use tests::wait::until;

use super::common::{emitting, with_notes};

fn subscribe(urls: &[&str]) -> EventSubscription {
    let nodes = urls[1..].iter().fold(Client::builder(urls[0]), |nodes, url| nodes.fallback(url));
    nodes.build().unwrap().events([EventSelector::of_contract("notes", "*")])
}

/// The position of the node's newest block.
fn position_of(url: &str) -> Position {
    subscribe(&[url]).next().unwrap().unwrap().position
}

/// A subscriber that has missed a block, or should have been refused, may wait for ever.
#[track_caller]
fn in_time<T: Send + 'static>(read: impl FnOnce() -> T + Send + 'static) -> T {
    let reading = std::thread::spawn(read);
    until("the subscriber is served", || reading.is_finished(), |is_finished| *is_finished);
    reading.join().unwrap()
}

/// The data of the events up to the network's head, joined.
#[track_caller]
fn texts(mut events: EventSubscription, network: &Testnet) -> String {
    let head = network.client(0).head().height;
    in_time(move || {
        let mut texts = String::new();
        loop {
            let block = events.next().unwrap().unwrap();
            texts.extend(block.events.iter().map(|it| str::from_utf8(&it.event.data.0).unwrap()));
            if block.position.height >= head {
                return texts;
            }
        }
    })
}

#[track_caller]
fn refusal(mut events: EventSubscription, kind: ErrorKind) -> String {
    let (error, has_ended) = in_time(move || (events.next().unwrap().unwrap_err(), events.next().is_none()));
    assert!(error.is(kind) && has_ended, "{error}");
    error.to_string()
}

#[test]
#[ignore = "slow"]
fn a_position_outlasts_a_rollback_unless_its_block_was_undone() {
    let mut network = with_notes(1);
    let url = &network.client(0).url().to_owned();
    network.commit(0, &emitting(&["a", "b"]));
    let (target, kept) = (network.client(0).head(), position_of(url));
    network.commit(0, &emitting(&["c"]));
    let undone = position_of(url);
    assert_eq!(texts(subscribe(&[url]).starting_at(0), &network), "abc");
    assert_eq!(texts(subscribe(&[url]).starting_at(0).after(kept), &network), "c");
    assert_eq!(texts(subscribe(&[url]).after(undone), &network), "");

    network.stop(0);
    network.home(0).on_folder(&target.rollback()).ok();
    network.start_node(0);
    // The node is below the position, as one that is merely behind would be.
    let reason = refusal(subscribe(&[url]).after(undone), ErrorKind::PositionUndone);
    assert_says(&reason, &format!("undone by a rollback to block {}", kept.height));

    network.commit(0, &emitting(&["d"]));
    network.commit(0, &emitting(&["e"]));
    for network in [undone.network, None] {
        refusal(subscribe(&[url]).after(Position { network, ..undone }), ErrorKind::PositionUndone);
    }
    assert_eq!(texts(subscribe(&[url]).after(kept), &network), "de");

    let other = Home::new().start();
    refusal(subscribe(&[other.client().url()]).after(kept), ErrorKind::PositionForeign);
}

#[test]
#[ignore = "slow"]
fn a_node_that_is_pruned_behind_or_down_is_left_for_one_that_has_the_blocks() {
    let network = with_notes(1);
    let full = network.client(0).url();
    network.commit(0, &emitting(&["a"]));
    let old = position_of(full);
    network.commit(0, &emitting(&["b"]));
    add_blocks(network.client(0), 1);
    let base = position_of(full);
    let pruned = installed(&Home::new(), &network);
    let down = &format!("http://127.0.0.1:{}", free_ports(1));
    let behind = follow(&Home::new(), network.home(0), down).serve();
    network.commit(0, &emitting(&["c"]));
    let (pruned, behind) = (pruned.client().url(), behind.client().url());

    assert_eq!(texts(subscribe(&[pruned]).after(base), &network), "c");
    refusal(subscribe(&[pruned]).after(old), ErrorKind::HistoryNotKept);
    refusal(subscribe(&[pruned, pruned]).starting_at(0), ErrorKind::HistoryNotKept);
    assert!(subscribe(&[pruned, down]).after(old).next().unwrap().unwrap_err().is_temporary());
    assert_eq!(texts(subscribe(&[pruned, behind, down, full]).after(old), &network), "bc");
}
