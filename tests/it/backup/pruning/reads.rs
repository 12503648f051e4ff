//! What clients see of a node with a base: over REST, on the component port and through the command line.

use std::net::TcpStream;
use std::time::Duration;

use component::proto::{self, MessageType};
use dgt_client::api::ErrorKind;
use serde_json::{Value, json};
use tests::client::Client;
use tests::epochs::check_offline;
use tests::membership::ADMIN;
use tests::money::{Payer, batches, emission, payout};
use tests::node::Home;
use tests::pruning::{
    KEPT_BLOCKS, PRUNE_ALL, Past, add_blocks, base_of, close_pair, end_epoch, number, start, text,
};
use tests::schema;
use tests::testnet::{Testnet, free_ports};
use tests::user::{User, assert_says};
use tests::zmtp::Peer;
use tokio_tungstenite::tungstenite;
use txfamilies::dec::AccountId;
use txfamilies::intkey;

/// A running node with a base, and what lies below it.
struct Pruned<'a> {
    home: &'a Home,
    user: User,
    client: &'a Client,
    past: &'a Past,
    base: u64,
}

/// Writes what later reads need from old blocks: a row, an alias, a payment, a settled offer, and a payment that waits
/// for its second approval. Returns the admin's account.
fn fill_state(network: &Testnet) -> AccountId {
    let (client, admin) = (network.client(0), Payer::voter_of(network));
    client.commit(&batches([admin.gives(emission(admin.account))])[0]);
    client.commit(&batches([admin.gives(payout(admin.account, 5))])[0]);
    let (user, account) = (network.user(), admin.account);
    user.ok(&format!(
        "dgt container create parts 'id INTEGER PRIMARY KEY' {ADMIN}
        dgt container put parts id=1 {ADMIN}
        dgt dec alias treasury --listed {account} {ADMIN}
        dgt keygen bob --key-dir .
        dgt keygen joint --key-dir .
        dgt dec send bob.pub 3 --tid bob-1042 --once {ADMIN}
        dgt dec token define GOLD {ADMIN}
        dgt dec token mint GOLD 1 --to {account} --tid gold {ADMIN}
        dgt dec exchange offer GOLD 1 --to bob.pub --price 1 {ADMIN} > offer
        dgt dec exchange accept offer GOLD 1 --price 1 --key bob.priv > accepted
        dgt dec exchange settle accepted GOLD 1 --price 1 {ADMIN}
        dgt dec account open --owners 2 bob.pub {account} --key joint.priv
        dgt dec send joint.pub 1 --tid joint {ADMIN}
        dgt dec send {account} 1 --by joint.pub --tid half --for-approval --key bob.priv"
    ));
    account
}

#[test]
fn what_is_below_the_base_is_gone_and_everything_else_works() {
    let mut network = start(1);
    let client = network.client(0).clone();
    assert_eq!(base_of(&client), None);
    assert_eq!(client.get("/blocks")["paging"]["base"], Value::Null);
    let past = Past::commit(&client);
    let account = fill_state(&network);
    end_epoch(&network);
    // The SQL file stays at the boundary, whose header is kept, and misses the second row.
    let position = format!("\ndgt_query_height {}\n", client.head().height);
    client.wait_for("/metrics", &position);
    network.stop(0);
    network.start_with(0, &["--set", "query.enabled=false"]);
    network.user().ok(&format!("dgt container put parts id=2 {ADMIN}"));
    let base = close_pair(&client);
    let admin = Payer::voter_of(&network);
    client.commit(&batches([admin.gives(payout(account, 7))])[0]);
    add_blocks(&client, KEPT_BLOCKS);
    network.stop(0);
    network.home(0).on_folder(PRUNE_ALL).ok();
    assert_says(&network.home(0).on_folder("export blocks").failed(1), "add --strict=false");
    let exported = network.home(0).on_folder("export blocks --strict=false");
    let component = format!("127.0.0.1:{}", free_ports(1));
    network.start_with(0, &["--component", &format!("tcp://{component}")]);

    let node = Pruned { home: network.home(0), user: network.user(), client: &client, past: &past, base };
    node.check_status();
    node.check_items();
    node.check_lists();
    node.check_histories(account);
    node.check_current_values();
    node.check_streams();
    node.check_component_port(Peer::connect(component.parse().unwrap()));
    node.check_commands(account);
    assert_says(
        &exported.stderr,
        &format!("no longer has the blocks up to {base}, so the export begins after"),
    );
    assert!(exported.ok() == node.user.ok("dgt export blocks --url $DGT_API_URL --strict=false"));
    node.check_payments(account);
    past.assert_remembered(&client);
    let log = network.stop(0);
    assert!(!log.contains("ERROR"), "{log}");
}

impl Pruned<'_> {
    fn base_id(&self) -> String {
        text(&self.client.get("/dag?reverse&limit=1")["data"][0]["id"]).to_owned()
    }

    fn gone(&self, height: u64) -> String {
        format!(
            "the item is at height {height}, but this node stores only the blocks above height {}",
            self.base
        )
    }

    fn check_status(&self) {
        let status = self.client.get("/status");
        let node = &status["data"]["node"];
        assert_eq!((number(&node["base"]), &node["ids_height"]), (self.base, &node["height"]));
        let document = self.client.get("/openapi.json");
        schema::check(&document, &json!({"$ref": "#/components/schemas/Status"}), &status, "/status");
        let metrics = self.client.metrics();
        assert_says(&metrics, &format!("\ndgt_base_height {}\n", self.base));
        assert_says(&metrics, &format!("\ndgt_ids_height {}\n", text(&node["height"])));
        let lines = format!(
            "base       {}: this node has only the blocks above this height\nid log     complete\n",
            self.base
        );
        assert_says(&self.user.ok("dgt status"), &lines);
    }

    fn check_items(&self) {
        let Past { block, height, .. } = self.past;
        let (batch, transaction) = (&self.past.batch.header_signature, self.past.transaction());
        let address = intkey::address("old");
        let document = self.client.get("/openapi.json");
        for (route, id, query) in [
            ("/blocks/{id}", &block[..], String::new()),
            ("/blocks/{id}/certificate", block, String::new()),
            ("/blocks/{id}/rejections", block, String::new()),
            ("/dag/{id}", block, String::new()),
            ("/batches/{id}", batch, String::new()),
            ("/transactions/{id}", transaction, String::new()),
            ("/transactions/{id}/proof", transaction, String::new()),
            ("/receipts/{id}/proof", transaction, String::new()),
            ("/receipts", transaction, "?id={id}".to_owned()),
            ("/outcomes", transaction, "?id={id}".to_owned()),
            ("/blocks", block, "?id={id}".to_owned()),
            ("/batches", batch, "?id={id}".to_owned()),
            ("/transactions", transaction, "?id={id}".to_owned()),
            ("/batches", batch, "?start={id}".to_owned()),
            ("/blocks", "", format!("?start={height:#x}")),
            ("/graph", "", format!("?start={height:#x}&reverse")),
            ("/votes", "", format!("?height={height}")),
            ("/runs/{height}", "", String::new()),
            ("/state", block, "?head={id}".to_owned()),
            ("/state/{address}", block, "?head={id}&proof=true".to_owned()),
            ("/containers", block, "?head={id}".to_owned()),
            ("/dec", block, "?head={id}".to_owned()),
        ] {
            let path =
                route.replace("{height}", &height.to_string()).replace("{address}", &address.to_string())
                    + &query;
            let answer = self.client.try_get(&path.replace("{id}", id)).unwrap();
            assert_eq!(
                (answer.status, &answer.json()["error"]["code"]),
                (410, &json!(138)),
                "{path}: {answer:?}"
            );
            assert_says(&answer.text, &self.gone(*height));
            assert!(document["paths"][route]["get"]["responses"]["410"].is_object(), "{route}");
            if route.contains("{id}") {
                let unknown = self.client.try_get(&path.replace("{id}", &"ab".repeat(64))).unwrap();
                assert_eq!(unknown.status, 404, "{path}");
            }
        }
        assert_says(
            &self.client.try_get(&format!("/blocks/{}", self.base_id())).unwrap().text,
            &self.gone(self.base),
        );
        assert_eq!(self.client.try_get(&format!("/runs/{}", self.base + 1)).unwrap().status, 200);
        let found = self.client.get(&format!("/find?id={transaction}"));
        let expected = json!([
            {"block_id": null, "block_num": height.to_string(), "id": transaction, "kind": "transaction"}
        ]);
        assert_eq!(found["data"], expected);
        assert_eq!(self.client.get(&format!("/find?id={block}"))["data"][0]["block_id"], **block);
    }

    fn check_lists(&self) {
        let above = (self.client.head().height - self.base) as usize;
        // The base has a header, and each later block one transaction.
        for (list, count) in
            [("blocks", above), ("batches", above), ("transactions", above), ("dag", above + 1)]
        {
            for order in ["", "&reverse"] {
                let mut page = self.client.get(&format!("/{list}?limit=40{order}"));
                let mut items = page["data"].as_array().unwrap().len();
                while let Some(next) = page["paging"]["next"].as_str() {
                    page = self.client.get(next.strip_prefix(self.client.url()).unwrap());
                    items += page["data"].as_array().unwrap().len();
                }
                assert_eq!((items, number(&page["paging"]["base"])), (count, self.base), "{list}{order}");
            }
        }
        assert_eq!(self.client.get(&format!("/blocks?head={}", self.base_id()))["data"], json!([]));
    }

    fn check_histories(&self, account: AccountId) {
        let of_value = self.client.get(&format!("/state/{}/history", intkey::address("old")));
        assert_eq!((&of_value["data"], number(&of_value["paging"]["base"])), (&json!([]), self.base));
        let of_account = self.client.get(&format!("/dec/accounts/{account}/history"));
        let changes =
            Vec::from_iter(of_account["data"].as_array().unwrap().iter().map(|it| text(&it["change"])));
        assert_eq!((changes, number(&of_account["paging"]["base"])), (vec!["7"], self.base));
        assert_eq!(self.client.get(&format!("/dec/accounts/{account}"))["data"]["balance"], "9");
        let aliases = self.client.get(&format!("/dec/aliases?account={account}"));
        let alias = AccountId::of_text("treasury").to_string();
        assert_eq!(aliases["data"], json!([{"account": account.to_string(), "id": alias, "name": null}]));
    }

    /// Values that were written below the base are still proven, also at the base itself, through the old boundary.
    fn check_current_values(&self) {
        let value = format!("/state/{}?proof=true", intkey::address("old"));
        let at_base = format!("{value}&head={}", self.base_id());
        for path in [&value, &at_base, "/containers/parts/rows?key=1&proof=true"] {
            check_offline(self.home, "verify-proof", &self.client.get(path)).ok();
        }
        let rows = self.user.ok("dgt query -F csv 'SELECT id FROM parts'");
        assert_eq!(rows.replace('\r', ""), "id\n1\n2\n", "the SQL file must be built again");
    }

    fn check_streams(&self) {
        let client = dgt_client::Client::builder(self.client.url()).build().unwrap();
        let refusal = client.subscribe().after(self.base - 1).next().unwrap().unwrap_err();
        assert!(refusal.is(ErrorKind::HistoryNotKept), "{refusal}");
        assert_eq!(
            client.subscribe().after(self.base).next().unwrap().unwrap().block.block_num.0,
            self.base + 1
        );

        let address = self.client.url().strip_prefix("http://").unwrap();
        let stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let mut socket = tungstenite::client(format!("ws://{address}/subscriptions"), stream).unwrap().0;
        let mut ask = |request: Value| {
            socket.send(request.to_string().into()).unwrap();
            socket.read().unwrap().to_string()
        };
        let old = ask(json!({"action": "get_block_deltas", "block_id": self.past.block}));
        assert_says(&old, &self.gone(self.past.height));
        assert_says(&ask(json!({"action": "subscribe"})), &self.client.head().id);
    }

    fn check_component_port(&self, mut peer: Peer) {
        use proto::{block_response, subscribe_response};
        let mut block = |block_num| {
            peer.call::<proto::BlockResponse>(
                MessageType::BlockByNumber,
                &proto::BlockByNumberRequest { block_num },
            )
        };
        assert_eq!(block(self.base).status(), block_response::Status::NoResource);
        assert_eq!(block(self.base + 1).status(), block_response::Status::Ok);
        let mut subscribe = |known: &str| {
            let request = proto::SubscribeRequest {
                subscriptions: Vec::new(),
                last_known_block_ids: vec![known.to_owned()],
            };
            peer.call::<proto::SubscribeResponse>(MessageType::Subscribe, &request)
        };
        for (known, next) in [(&self.past.block[..], self.past.height + 1), ("0000000000000000", 0)] {
            let refusal = subscribe(known);
            assert_eq!(refusal.status(), subscribe_response::Status::InvalidFilter);
            assert_says(&refusal.response_message, &self.gone(next));
        }
        assert_eq!(subscribe(&self.base_id()).status(), subscribe_response::Status::Ok);
    }

    /// The records of transfer ids stand in for their blocks.
    fn check_payments(&self, account: AccountId) {
        assert_says(&self.user.ok("dgt dec approvals"), &format!("pay 1 to {account}"));
        let half = self.user.json("dgt dec transfer half --by joint.pub");
        let first = half["pending"]["transaction"].as_str().unwrap();
        self.user.ok(&format!("dgt dec approve half --transaction {first} {ADMIN}"));
        assert_says(&self.user.ok(&format!("dgt dec send bob.pub 3 --tid bob-1042 {ADMIN}")), "already paid");
        self.user.ok(&format!("dgt dec transfer bob-1042 --proof {ADMIN} > paid.json"));
        let network = tests::epochs::network_id(self.client);
        let claim =
            self.user.json(&format!("env -u DGT_API_URL dgt verify-proof paid.json --network-id {network}"));
        assert_eq!(
            [&claim["tid"], &claim["outcome"], &claim["execution"]["amount"]],
            ["bob-1042", "paid", "3"]
        );
    }

    fn check_commands(&self, account: AccountId) {
        let lacks = format!("this node no longer has the blocks up to {}", self.base);
        let histories =
            [format!("state history {}", intkey::address("old")), format!("dec history {account}")];
        assert_says(&self.user.ok("dgt block list 2>&1"), &lacks);
        for line in ["batch list", "transaction list", &histories[0], &histories[1]] {
            self.user.refused(&format!("dgt {line}"), &lacks);
            let ran = self.user.run(&format!("dgt {line} --strict=false"));
            assert_says(&ran.stderr, &lacks);
            ran.ok();
        }
        self.user.refused("dgt dec exchange show offer", "its tokens have already been transferred");
        self.user.refused("dgt block show 1", &self.gone(1));
        self.user.refused(&format!("dgt export receipts --url $DGT_API_URL --from {}", self.base), &lacks);
        assert_says(
            &self.user.ok(&format!("dgt export state --url $DGT_API_URL --to {}", self.base)),
            &intkey::address("old").to_string(),
        );
    }
}
