//! Under protocol 6, a lagging node fetches compact runs from several peers at once (SPEC 3.11).

use std::ops::Range;

use bytes::Bytes;
use consensus::{Effect, Input, Message, Recipients, RunRequest, Timing};
use ledger_types::certificate::Certified;
use ledger_types::{BlockHeader, ValidatorId};

use crate::catch_up::{execute_all, node, with_bodies};
use crate::common::{Subject, candidate};

type Fetch = (ValidatorId, Range<u64>);

struct Lagging {
    node: Subject,
    chain: Vec<BlockHeader>,
}

impl Lagging {
    /// Returns the node and its first requests.
    fn by(blocks: u64) -> (Self, Vec<Fetch>) {
        let mut node = node();
        node.feed(Input::Timing(Timing { compacts: true, ..Timing::LAN }));
        let chain = node.chain(&node.tip, 1, blocks);
        node.hear(node.certificate(Certified::Finalization(candidate(chain.last().unwrap()))));
        for peer in node.others() {
            node.hear(node.heartbeat(peer, blocks + 1, blocks, blocks));
        }
        node.wait(250);
        let mut lagging = Self { node, chain };
        let fetches = lagging.fetches();
        (lagging, fetches)
    }

    /// Takes the requests for compact runs.
    fn fetches(&mut self) -> Vec<Fetch> {
        let taken = self.node.effects.extract_if(.., |effect| matches!(effect, Effect::Fetch { .. }));
        let fetch = |effect| match effect {
            Effect::Fetch { to, from_height, count } => (to, from_height..from_height + count as u64),
            _ => unreachable!(),
        };
        taken.map(fetch).collect()
    }

    fn run(&self, heights: &Range<u64>) -> Message {
        let end = (heights.end as usize - 1).min(self.chain.len());
        self.node.run(&self.chain[heights.start as usize - 1..end])
    }

    fn answer(&mut self, (peer, heights): &Fetch) {
        self.node.hear_from(*peer, self.run(heights));
    }
}

fn heights(fetches: &[Fetch]) -> Vec<Range<u64>> {
    fetches.iter().map(|(_, heights)| heights.clone()).collect()
}

#[test]
fn three_peers_send_different_blocks_and_their_runs_are_committed_in_order() {
    let (mut lagging, first) = Lagging::by(25);
    assert_eq!(heights(&first), [1..9, 9..17, 17..25]);
    let mut peers = Vec::from_iter(first.iter().map(|(peer, _)| *peer));
    peers.sort_unstable();
    assert_eq!(peers, lagging.node.others());

    lagging.answer(&first[2]);
    lagging.answer(&first[1]);
    assert_eq!(execute_all(&mut lagging.node), [0_u64; 0]);
    lagging.answer(&first[0]);
    assert_eq!(execute_all(&mut lagging.node), Vec::from_iter(1..=24));
}

#[test]
fn a_node_that_lacks_few_blocks_asks_one_peer() {
    assert_eq!(Lagging::by(5).1.len(), 1);
}

#[test]
fn each_block_of_a_long_lag_is_requested_once() {
    let (mut lagging, mut open) = Lagging::by(1_000);
    let (mut requested, mut committed) = (Vec::new(), Vec::new());
    while let Some(fetch) = open.pop() {
        requested.extend(fetch.1.clone().filter(|height| *height <= 1_000));
        lagging.answer(&fetch);
        open.extend(lagging.fetches());
        committed.extend(execute_all(&mut lagging.node));
        open.extend(lagging.fetches());
    }
    requested.sort_unstable();
    assert_eq!(requested, Vec::from_iter(1..=1_000));
    assert_eq!(committed, requested);
}

#[test]
fn few_runs_wait_behind_one_that_is_still_arriving() {
    let (mut lagging, mut open) = Lagging::by(1_000);
    open.remove(0);
    let mut waiting = 0;
    while let Some(fetch) = open.pop() {
        lagging.answer(&fetch);
        waiting += 1;
        open.extend(lagging.fetches());
    }
    assert_eq!(waiting, 5);
}

#[test]
fn the_rest_of_a_short_answer_is_requested_without_the_blocks_behind_it() {
    let (mut lagging, first) = Lagging::by(100);
    lagging.answer(&(first[1].0, 9..15));
    assert_eq!(lagging.fetches(), [(first[1].0, 15..17)]);
}

#[test]
fn the_blocks_of_a_silent_peer_go_to_another() {
    let (mut lagging, first) = Lagging::by(25);
    lagging.answer(&first[0]);
    lagging.answer(&first[2]);
    assert_eq!(execute_all(&mut lagging.node), Vec::from_iter(1..=8));
    lagging.node.wait(400);
    let again = lagging.fetches();
    assert_eq!(heights(&again)[0], 9..17);
    assert_ne!(again[0].0, first[1].0);
    lagging.answer(&again[0]);
    assert_eq!(execute_all(&mut lagging.node), Vec::from_iter(9..=24));
}

#[test]
fn a_peer_that_answers_slowly_gets_fewer_blocks() {
    let (mut lagging, first) = Lagging::by(1_000);
    for _ in 0..40 {
        lagging.node.feed(Input::Answering(lagging.node.others()));
        lagging.node.wait(100);
    }
    assert_eq!(lagging.fetches(), [], "nobody is asked for what is arriving");
    lagging.answer(&first[2]);
    assert_eq!(lagging.fetches(), [(first[2].0, 25..29)]);
}

#[test]
fn a_run_for_other_heights_is_dropped_and_the_request_stays_open() {
    let (mut lagging, first) = Lagging::by(25);
    lagging.answer(&(first[1].0, 20..25));
    assert_eq!(lagging.fetches(), []);
    first[..2].iter().for_each(|fetch| lagging.answer(fetch));
    assert_eq!(execute_all(&mut lagging.node), Vec::from_iter(1..=16));
}

#[test]
fn a_peer_with_invalid_bodies_loses_its_share() {
    for liar in node().others() {
        let (mut lagging, mut open) = Lagging::by(1_000);
        let (mut lies, mut whole, mut committed) = (0, 0, 0);
        while !open.is_empty() {
            // The liar is the quickest.
            let (peer, heights) = open.remove(open.iter().position(|(peer, _)| *peer == liar).unwrap_or(0));
            let invalid = vec![Bytes::from_static(b"invalid")];
            let run = if peer == liar {
                with_bodies(lagging.run(&heights), invalid)
            } else {
                lagging.run(&heights)
            };
            lies += usize::from(peer == liar);
            lagging.node.hear_from(peer, run);
            committed += execute_all(&mut lagging.node).len();
            open.extend(lagging.fetches());
            for (to, message) in lagging.node.take_messages() {
                if let (Recipients::One(to), Message::Fetch(wanted)) = (to, message) {
                    whole += wanted.count;
                    open.push((to, wanted.from_height..wanted.from_height + wanted.count as u64));
                }
            }
        }
        // It is still asked for the next block while both others are busy.
        assert!(committed == 1_000 && whole <= lies && lies <= 10, "{committed}, {whole}, {lies}");
    }
}

#[test]
fn a_block_that_could_not_be_filled_in_is_requested_whole() {
    let (mut lagging, first) = Lagging::by(5);
    let (peer, heights) = &first[0];
    let run = with_bodies(lagging.run(heights), vec![Bytes::from_static(b"names an absent batch")]);
    lagging.node.hear_from(*peer, run);
    assert_eq!(execute_all(&mut lagging.node), [0_u64; 0]);
    let is_whole = |(to, message): &(Recipients, Message)| {
        matches!(message, Message::Fetch(RunRequest { from_height: 1, inventory, .. }) if inventory.is_empty())
            && *to != Recipients::One(*peer)
    };
    assert!(lagging.node.take_messages().iter().any(is_whole));
}

#[test]
fn a_peer_gets_four_compact_runs_per_delta() {
    let mut node = node();
    let peer = node.others()[0];
    (0..40).for_each(|_| _ = node.hear_from(peer, Message::Fetch(RunRequest::whole(0))));
    let is_answer = |effect: &&Effect| matches!(effect, Effect::SendRun { to, .. } if *to == peer);
    assert_eq!(node.take_effects().iter().filter(is_answer).count(), 4);
}
