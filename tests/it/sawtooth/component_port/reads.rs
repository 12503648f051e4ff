//! Reading the chain, past states and the node's peers. REST says what is right.

use component::proto::item_response::Status as Item;
use component::proto::list_response::Status as List;
use component::proto::state_change_list::state_change::Kind;
use component::proto::{self, MessageType as T, Paging, Sorting, events_response, state_get_response};
use ledger_types::Address;
use ledger_types::proto::client::Transaction;
use prost::Message as _;
use tests::load::signed;
use tests::pruning::{PRUNE_ALL, prunable, text};
use tests::testnet::{Testnet, free_ports};
use tests::zmtp::Peer;
use txfamilies::intkey;

use super::common::{Port, address, fill};

const LISTS: [(T, &str, &str); 3] = [
    (T::BlockList, "blocks", "block_num"),
    (T::BatchList, "batches", "default"),
    (T::TransactionList, "transactions", "default"),
];

fn owned(texts: &[&str]) -> Vec<String> {
    texts.iter().map(ToString::to_string).collect()
}

fn list(peer: &mut Peer, kind: T, request: &proto::ListRequest) -> proto::ListResponse {
    peer.call(kind, request)
}

fn with_ids(ids: &[&str]) -> proto::ListRequest {
    proto::ListRequest { ids: owned(ids), ..Default::default() }
}

fn starting(start: &str, limit: i32) -> proto::ListRequest {
    proto::ListRequest { paging: Some(Paging { start: start.to_owned(), limit }), ..Default::default() }
}

/// Blocks, batches and transactions all have their id in field 2.
fn ids_of(page: &proto::ListResponse) -> Vec<String> {
    page.items.iter().map(|item| proto::Block::decode(item.clone()).unwrap().header_signature).collect()
}

fn item(peer: &mut Peer, kind: T, id: &str) -> proto::ItemResponse {
    peer.call(kind, &proto::ItemRequest { id: id.to_owned() })
}

fn receipts(peer: &mut Peer, ids: &[&str]) -> proto::ReceiptsResponse {
    peer.call(T::ReceiptGet, &proto::ReceiptsRequest { transaction_ids: owned(ids) })
}

fn events(peer: &mut Peer, types: &[&str], blocks: &[&str]) -> proto::EventsResponse {
    let all_of = |event_type| proto::EventSubscription { event_type, filters: Vec::new() };
    let subscriptions = owned(types).into_iter().map(all_of).collect();
    peer.call(T::EventsGet, &proto::EventsRequest { subscriptions, block_ids: owned(blocks) })
}

fn value(peer: &mut Peer, root: &str, address: Address) -> proto::StateGetResponse {
    peer.call(
        T::StateGet,
        &proto::StateGetRequest { state_root: root.to_owned(), address: address.to_string() },
    )
}

/// Starts the first node of a network with its port open.
fn start_first(network: &mut Testnet) -> Peer {
    let address = format!("127.0.0.1:{}", free_ports(1));
    network.start_with(0, &["--component", &format!("tcp://{address}")]);
    Peer::connect(address.parse().unwrap())
}

#[test]
fn lists_have_the_pages_of_rest() {
    let port = Port::open(&[]);
    let commit = |number| port.rest.commit(&signed(&[fill(number, 1), fill(number, 2)]));
    (0..4).for_each(commit);
    let head = port.rest.head().id;
    commit(4);
    let (mut peer, unknown) = (port.connect(), "a".repeat(128));
    for (kind, route, key) in LISTS {
        for reverse in [false, true] {
            let (mut start, mut all) = (String::new(), Vec::new());
            while all.is_empty() || !start.is_empty() {
                let sorting = vec![Sorting { keys: owned(&[key]), reverse }];
                let request = proto::ListRequest { head_id: head.clone(), sorting, ..starting(&start, 3) };
                let page = list(&mut peer, kind, &request);
                let order = if reverse { key } else { "false" };
                let rest =
                    port.rest.get(&format!("/{route}?head={head}&start={start}&limit=3&reverse={order}"));
                let expected =
                    rest["data"].as_array().unwrap().iter().map(|it| text(&it["header_signature"]));
                assert_eq!((page.status(), &page.head_id), (List::Ok, &head));
                assert_eq!(ids_of(&page), expected.collect::<Vec<_>>());
                all.extend(ids_of(&page));
                start = page.paging.unwrap().next;
                assert_eq!(start, rest["paging"]["next_position"].as_str().unwrap_or_default());
            }
            let chosen = list(&mut peer, kind, &with_ids(&[&all[3], &unknown, &all[1]]));
            assert_eq!(ids_of(&chosen), [&all[3][..], &all[1][..]]);
        }
        let sorting = vec![Sorting { keys: owned(&["size"]), reverse: true }];
        for (request, expected) in [
            (with_ids(&[&unknown]), List::NoResource),
            (with_ids(&["abc"]), List::InvalidId),
            (with_ids(&[&unknown[..]; 1_001]), List::InternalError),
            (starting(&unknown, 0), List::InvalidPaging),
            (starting("", -1), List::InvalidPaging),
            (proto::ListRequest { head_id: unknown.clone(), ..Default::default() }, List::NoRoot),
            (proto::ListRequest { sorting, ..Default::default() }, List::InvalidSort),
        ] {
            assert_eq!(list(&mut peer, kind, &request).status(), expected, "{route}");
        }
    }
}

#[test]
fn items_receipts_and_events_are_found_by_their_ids() {
    let port = Port::open(&[]);
    let batch = signed(&[fill(1, 3), fill(1, 0)]);
    port.rest.commit(&batch);
    let block = port.rest.head().id;
    port.rest.commit(&signed(&[fill(2, 1)]));
    let (mut peer, unknown) = (port.connect(), "a".repeat(128));
    let [first, second] = [0, 1].map(|index| &batch.transactions[index].header_signature[..]);

    let keys = [
        (T::BlockById, &block[..]),
        (T::BlockByBatch, &batch.header_signature),
        (T::BlockByTransaction, second),
    ];
    for (kind, id) in keys {
        let found = proto::Block::decode(item(&mut peer, kind, id).item).unwrap();
        assert_eq!((&found.header_signature, found.batches), (&block, vec![batch.encode_to_vec().into()]));
    }
    assert_eq!(item(&mut peer, T::BatchGet, &batch.header_signature).item, batch.encode_to_vec());
    let found = item(&mut peer, T::TransactionGet, second).item;
    assert_eq!(Transaction::decode(found).unwrap(), batch.transactions[1]);
    for kind in [T::BlockById, T::BlockByBatch, T::BlockByTransaction, T::BatchGet, T::TransactionGet] {
        assert_eq!(item(&mut peer, kind, &unknown).status(), Item::NoResource);
        assert_eq!(item(&mut peer, kind, "abc").status(), Item::InvalidId);
    }

    let found = receipts(&mut peer, &[second, first]).receipts;
    let changes = found.iter().map(|it| {
        let change = &it.state_changes[0];
        (&it.transaction_id[..], change.kind(), change.value.len(), &it.events[0].attributes[0].value[..])
    });
    assert_eq!(changes.collect::<Vec<_>>(), [(second, Kind::Delete, 0, "0"), (first, Kind::Set, 3, "3")]);
    assert_eq!(receipts(&mut peer, &[first, &unknown]).status(), Item::NoResource);

    let (commit, done, delta) = ("sawtooth/block-commit", "fill/done", "sawtooth/state-delta");
    let found = events(&mut peer, &[delta, done, commit], &[&port.rest.head().id, &block]).events;
    let types: Vec<_> = found.iter().map(|event| &event.event_type[..]).collect();
    assert_eq!(types, [commit, done, delta, commit, done, done, delta]);
    assert_eq!(found[3].attributes[0].value, block);
    assert_eq!(
        events(&mut peer, &[done], &[&block, &unknown]).status(),
        events_response::Status::UnknownBlock
    );
    assert_eq!(events(&mut peer, &[done; 65], &[&block]).status(), events_response::Status::InvalidFilter);
}

#[test]
fn an_answer_has_one_item_or_fits_a_page() {
    let port = Port::open(&[("api.limits.page_bytes", "1")]);
    let batch = signed(&[fill(1, 3)]);
    port.rest.commit(&batch);
    let (mut peer, block) = (port.connect(), port.rest.head().id);
    let (block, transaction) = (&block[..], &batch.transactions[0].header_signature[..]);
    for (kind, ..) in LISTS {
        assert_eq!(list(&mut peer, kind, &starting("", i32::MAX)).items.len(), 1);
    }
    for (count, expected) in [(1, proto::Outcome::Ok), (2, proto::Outcome::Refused)] {
        let statuses = [
            list(&mut peer, T::BlockList, &with_ids(&vec![block; count])).status,
            receipts(&mut peer, &vec![transaction; count]).status,
            events(&mut peer, &["fill/done"], &vec![block; count]).status,
        ];
        assert_eq!(statuses, [i32::from(expected); 3]);
    }
}

#[test]
fn a_state_is_found_by_the_root_of_a_new_block_or_of_one_that_the_port_has_shown() {
    // The newest 10 blocks are searched.
    let port = Port::open(&[("api.limits.page_max", "1"), ("api.limits.page_default", "1")]);
    let heads = Vec::from_iter((1..=14).map(|size| {
        port.rest.commit(&signed(&[fill(1, size)]));
        port.rest.head()
    }));
    let mut peer = port.connect();
    let size_at = |index: usize| {
        let found = value(&mut port.connect(), &heads[index].state_root, address(1));
        (found.status() != state_get_response::Status::NoRoot).then_some(found.value.len())
    };
    assert_eq!([0, 1, 2, 3, 4].map(size_at), [None, None, None, None, Some(5)]);

    item(&mut peer, T::BlockById, &heads[0].id);
    events(&mut peer, &[], &[&heads[1].id]);
    let request = proto::StateListRequest {
        state_root: heads[0].state_root.clone(),
        address: "f111ed".to_owned(),
        ..Default::default()
    };
    let page: proto::StateListResponse = peer.call(T::StateList, &request);
    assert_eq!((page.entries[0].data.len(), page.state_root), (1, request.state_root));
    let from =
        proto::SubscribeRequest { last_known_block_ids: vec![heads[2].id.clone()], ..Default::default() };
    peer.call::<proto::SubscribeResponse>(T::Subscribe, &from);
    peer.receive();
    assert_eq!([0, 1, 2, 3].map(size_at), [Some(1), Some(2), None, Some(4)]);
}

#[test]
#[ignore = "slow"]
fn a_pruned_node_serves_what_it_has_and_denies_nothing_in_a_list() {
    let (mut network, past, base) = prunable();
    network.home(0).on_folder(PRUNE_ALL).ok();
    let mut peer = start_first(&mut network);
    let (block, batch, transaction) = (&past.block[..], &past.batch.header_signature[..], past.transaction());
    for ((kind, ..), id) in LISTS.into_iter().zip([block, batch, transaction]) {
        let all = list(&mut peer, kind, &starting("", 1_000));
        assert_eq!(all.items.len() as u64, network.client(0).head().height - base);
        assert_eq!(list(&mut peer, kind, &with_ids(&[id])).status(), List::NoRoot);
    }
    for (kind, id) in [
        (T::BlockById, block),
        (T::BlockByBatch, batch),
        (T::BlockByTransaction, transaction),
        (T::BatchGet, batch),
        (T::TransactionGet, transaction),
    ] {
        assert_eq!(item(&mut peer, kind, id).status(), Item::NoResource);
    }
    assert_eq!(receipts(&mut peer, &[transaction]).status(), Item::NoResource);
    assert_eq!(events(&mut peer, &[], &[block]).status(), events_response::Status::InternalError);

    let oldest = network.client(0).get("/blocks?reverse&limit=1")["data"][0]["header"].take();
    let mut status_at = |root: &str| value(&mut peer, root, intkey::address("old")).status();
    assert_eq!(status_at(text(&oldest["state_root_hash"])), state_get_response::Status::Ok);
    assert_eq!(status_at(&"a".repeat(64)), state_get_response::Status::NoRoot);
}

#[test]
#[ignore = "slow"]
fn peers_and_status_name_the_other_validator() {
    let mut network = Testnet::create(1, 2);
    let mut peer = start_first(&mut network);
    network.start_node(1);
    network.wait_linked();
    let rest = network.client(0).get("/status")["data"].take();
    let other = text(&rest["peers"][0]["endpoint"]);
    assert_eq!(peer.call::<proto::PeersResponse>(T::PeersGet, &()).peers, [other]);
    let status: proto::StatusResponse = peer.call(T::StatusGet, &());
    assert_eq!((&status.peers[0].endpoint[..], &status.endpoint[..]), (other, text(&rest["endpoint"])));
}
