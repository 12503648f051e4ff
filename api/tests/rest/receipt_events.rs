//! The events of receipts, as server-sent events and over both WebSockets.

use api::ApiLimits;
use serde_json::{Value, json};

use crate::client::Stream;
use crate::node::Node;
use crate::signing::{address, batch};
use crate::subscriptions::Subscriber;

/// Commits a block with an event `put/set` for each value.
async fn emit(node: &Node, values: &[&str]) -> Vec<String> {
    let payloads = Vec::from_iter(values.iter().map(|value| format!("{} {value}", address(1))));
    let batch = batch(node.ledger.head().height as u8, &payloads);
    node.commit_all(&[&batch]).await;
    batch.transactions.iter().map(|it| it.id.to_string()).collect()
}

fn path(select: &str, rest: &str) -> String {
    format!("/events?select={}&{rest}", String::from_iter(select.bytes().map(|byte| format!("%{byte:02x}"))))
}

async fn open(node: &Node, select: &str, rest: &str) -> Stream {
    let (answer, stream) = Stream::open(node.address, &path(select, rest), "").await;
    assert_eq!(answer.status, 200);
    stream
}

async fn next(stream: &mut Stream) -> Value {
    let message = stream.next().await.unwrap();
    let (id, data) = message.split_once("\nevent: events\ndata: ").unwrap_or_else(|| panic!("{message:?}"));
    let block: Value = serde_json::from_str(data).unwrap();
    assert_eq!(id.strip_prefix("id: "), block["position"].as_str());
    block
}

/// The height, and the value of each event.
fn brief(block: &Value) -> String {
    let values = block["events"].as_array().unwrap().iter().map(|it| &it["attributes"][0]["value"]);
    String::from_iter([&block["block_num"]].into_iter().chain(values).map(|it| it.as_str().unwrap()))
}

fn position(block: &Value) -> &str {
    block["position"].as_str().unwrap()
}

#[tokio::test]
async fn a_stream_confirms_its_start_and_resumes_after_a_position() {
    let node = Node::start().await;
    emit(&node, &["a"]).await;
    let mut stream = open(&node, "other, put/*", "").await;
    let start = next(&mut stream).await;
    assert_eq!(brief(&start), "1");

    let ids = emit(&node, &["b", "c"]).await;
    let (second, head) = (next(&mut stream).await, node.ledger.head().id);
    let event = |value: &str, id: &str| {
        let attributes = json!([{"key": "value", "value": value}, {"key": "empty"}]);
        json!({"attributes": attributes, "event_type": "put/set", "transaction_id": id})
    };
    let expected = json!({
        "block_id": head, "block_num": "2", "events": [event("b", &ids[0]), event("c", &ids[1])],
        "position": format!("2:{head}:{}", "09".repeat(32)), "time_ms": "1001",
    });
    assert_eq!(second, expected);

    emit(&node, &["d"]).await;
    let resumed = format!("from=0&position={}", position(&start));
    for (rest, header, expected) in [
        ("from=1", String::new(), &["0", "1a", "2bc", "3d"][..]),
        (&resumed, String::new(), &["1", "2bc", "3d"]),
        (&resumed, format!("last-event-id: {}\r\n", position(&second)), &["2", "3d"]),
        (&format!("position=2:{head}"), String::new(), &["2", "3d"]),
    ] {
        let (_, mut stream) = Stream::open(node.address, &path("put/set", rest), &header).await;
        for expected in expected {
            assert_eq!(brief(&next(&mut stream).await), *expected, "{rest} {header}");
        }
    }
}

#[tokio::test]
async fn filters_select_events_and_the_position_advances_without_any() {
    let node = Node::start().await;
    emit(&node, &["a", "ab", "b"]).await;
    let filter = |kind: &str, text: &str| json!({"key": "value", "match_string": text, "filter_type": kind});
    for (filters, expected) in [
        (json!([{"key": "value", "match_string": "a"}]), "1a"),
        (json!([filter("REGEX_ANY", "b$")]), "1abb"),
        (json!([filter("REGEX_ALL", "^a"), filter("SIMPLE_ALL", "ab")]), "1ab"),
        (json!([filter("SIMPLE_ANY", "c")]), "1"),
    ] {
        let select = json!([{"event_type": "put/set", "filters": filters}]).to_string();
        let mut stream = open(&node, &select, "from=1").await;
        next(&mut stream).await;
        assert_eq!(brief(&next(&mut stream).await), expected, "{select}");
    }

    (0..20).for_each(|_| node.commit());
    let mut stream = open(&node, "put", "from=0").await;
    let mut messages = 1;
    while brief(&next(&mut stream).await) != "21" {
        messages += 1;
    }
    assert!(messages < 20, "old blocks without events should be left out");
    node.commit();
    assert_eq!(brief(&next(&mut stream).await), "22");
}

#[tokio::test]
async fn a_dot_stands_for_a_character_or_a_byte() {
    let node = Node::start().await;
    emit(&node, &["Müller", "Miller", "M€ller", "Mü😀er"]).await;
    for (text, expected) in [
        ("^M.ller$", "1MüllerMillerM€ller"),
        ("^M..ller$", "1Müller"),
        ("^M[^i]l", "1MüllerM€ller"),
        (r"(?i)^mü(\W|x)er$", "1Mü😀er"),
        ("^.{5}$", "1Mü😀er"),
        ("^.{4}$", "1"),
    ] {
        let filter = json!({"key": "value", "match_string": text, "filter_type": "REGEX_ANY"});
        let select = json!([{"event_type": "put/set", "filters": [filter]}]).to_string();
        let mut stream = open(&node, &select, "from=1").await;
        next(&mut stream).await;
        assert_eq!(brief(&next(&mut stream).await), expected, "{text}");
    }
}

#[tokio::test]
async fn a_node_that_is_behind_waits_and_then_checks_the_block() {
    let (ahead, behind) = (Node::start().await, Node::start().await);
    emit(&ahead, &["a"]).await;
    let start = next(&mut open(&ahead, "*", "").await).await;
    let resumed = format!("position={}", position(&start));
    let other = format!("position=1:{}", "ab".repeat(64));

    let (mut right, mut wrong) = (open(&behind, "*", &resumed).await, open(&behind, "*", &other).await);
    emit(&behind, &["a"]).await;
    emit(&behind, &["b"]).await;
    assert_eq!([brief(&next(&mut right).await), brief(&next(&mut right).await)], ["1", "2b"]);
    assert_eq!(wrong.next().await, None);
    assert_eq!(behind.get(&path("*", &other)).await.error(), (409, 149));
}

#[tokio::test]
#[ignore = "slow"]
async fn a_node_that_stays_behind_lets_the_subscriber_go() {
    let node = Node::start().await;
    let mut stream = open(&node, "*", &format!("position={}:{}", u64::MAX, "ab".repeat(64))).await;
    assert_eq!([stream.next().await, stream.next().await], [Some(":\n\n".to_owned()), None]);
}

#[tokio::test]
async fn a_bad_request_is_refused_with_its_cause() {
    let node = Node::with_limits(ApiLimits { streams: 1, ..ApiLimits::default() }).await;
    let expression = |text: &str| {
        let filter = json!({"key": "k", "match_string": text, "filter_type": "REGEX_ANY"});
        json!([{"event_type": "a", "filters": [filter]}]).to_string()
    };
    let foreign = format!("position=0:{}:{}", node.ledger.head().id, "08".repeat(32));
    for (select, rest, code, words) in [
        ("", "", 148, "names no event type"),
        (r#"[{"event_type": "a", "filter": []}]"#, "", 148, "unknown field `filter`"),
        (&"a,".repeat(65), "", 148, "limit of 64"),
        (&"a".repeat(1025), "", 148, "limit of 1024"),
        (&expression("("), "", 148, "cannot be used"),
        (&expression("a[ab]{30}"), "", 148, "simplify it"),
        ("a", "position=7", 148, "HEIGHT:BLOCK_ID"),
        ("a", "from=-1", 148, "must be a height"),
        ("a", "address=aa", 148, "cannot be combined"),
        ("a", &foreign, 150, "another network"),
    ] {
        let answer = node.get(&path(select, rest)).await;
        assert!(answer.error().1 == code && answer.body.contains(words), "{select} {rest}: {answer:?}");
    }
    let _only = open(&node, "a", "").await;
    assert_eq!(node.get(&path("a", "")).await.error(), (503, 109));
}

#[tokio::test]
async fn both_web_sockets_carry_the_same_blocks() {
    let node = Node::start().await;
    emit(&node, &["a"]).await;
    for path in ["/subscriptions", "/legacy/subscriptions"] {
        let mut socket = Subscriber::connect_to(node.address, path).await;
        let request = |name: &str, value: Value| {
            json!({"action": "subscribe_events", "select": [{"event_type": "put/*"}], name: value})
                .to_string()
        };
        socket.say(&request("from", json!(1))).await;
        let start = socket.hear().await;
        assert_eq!([brief(&start), brief(&socket.hear().await)], ["0", "1a"]);
        socket.say(&request("position", start["position"].clone())).await;
        assert_eq!([brief(&socket.hear().await), brief(&socket.hear().await)], ["0", "1a"]);
        socket.say(&request("position", json!(format!("1:{}", "ab".repeat(64))))).await;
        assert_eq!(socket.hear().await["code"], 149);
        socket.say(&request("positon", start["position"].clone())).await;
        assert!(socket.hear().await["error"].as_str().unwrap().contains("unknown field `positon`"));
    }
}

#[tokio::test]
async fn only_a_selector_that_can_never_match_is_refused() {
    let node = Node::start().await;
    for (select, words) in [
        ("dec/balanc", "the types that begin with dec/ are dec/approval, dec/balance,"),
        ("dec/balance,dec/offers*", "no event can match `dec/offers*`"),
        ("dec/", "dec/balance"),
        ("settings/updated", "settings/update"),
        ("contract/token", "contract/NAME/KIND"),
        ("contract/*/paid", "only a final *"),
        ("contract//paid", "contract/NAME/KIND"),
        ("sawtooth/block-commit", "component port"),
    ] {
        for route in ["/events", "/events/json"] {
            // The status comes first, because the body of an accepted stream does not end.
            let target = format!("{route}?select={select}");
            assert_eq!(Stream::open(node.address, &target, "").await.0.status, 400, "{target}");
            let refusal = node.get(&target).await;
            assert!(refusal.error().1 == 148 && refusal.body.contains(words), "{target}: {refusal:?}");
        }
    }
    let mut socket = Subscriber::connect_to(node.address, "/subscriptions").await;
    let request = json!({"action": "subscribe_events", "select": [{"event_type": "dec/balanc"}]});
    socket.say(&request.to_string()).await;
    assert_eq!(socket.hear().await["code"], 148);

    for (event_type, key, status) in [
        ("dec/balance", "acount", 400),
        ("dec/balance", "token", 400),
        ("dec/*", "acount", 400),
        ("dec/balance", "account", 200),
        ("dec/*", "token", 200),
        ("contract/later/paid", "acount", 200),
        ("*", "acount", 200),
    ] {
        let select = json!([{"event_type": event_type, "filters": [{"key": key, "match_string": "a"}]}]);
        let encoded = select.to_string().replace('"', "%22");
        let answer = node.get(&format!("/events/json?select={encoded}")).await;
        assert_eq!(answer.status, status, "{select}: {answer:?}");
        assert_eq!(answer.body.contains("Their keys are account,"), status == 400, "{answer:?}");
    }

    let built_in = "*,de*,dec/*,dec/bal*,dec/balance*,dec/balance,dgt/call,topology/relaunched";
    let future = "contract/*,contract/la*,contract/later/*,contract/later/a/b,external/made,decade/ended";
    assert_eq!(node.get(&format!("/events/json?select={built_in},{future}")).await.status, 200);
}

#[tokio::test]
async fn a_stream_names_its_charset_and_no_reader_of_lines_splits_a_value() {
    // Where Python's `splitlines` ends a line.
    let breaks = "\n\r\u{b}\u{c}\u{1c}\u{1d}\u{1e}\u{85}\u{2028}\u{2029}";
    let value = format!("Müller{breaks}Åsa");
    let node = Node::start().await;
    emit(&node, &[&value]).await;
    for (route, list) in [("/events", "events"), ("/events/json", "data")] {
        let target = format!("{route}?select=put/set&from=0");
        let (answer, mut stream) = Stream::open(node.address, &target, "accept: text/event-stream\r\n").await;
        assert!(answer.head.contains("content-type: text/event-stream; charset=utf-8\r\n"), "{answer:?}");
        let mut message = String::new();
        while !message.contains("put/set") {
            message = stream.next().await.unwrap();
        }
        let mut lines = message.split(|character: char| breaks.contains(character));
        let data = lines.find_map(|line| line.strip_prefix("data: ")).unwrap();
        let data: Value = serde_json::from_str(data).unwrap();
        assert_eq!(data[list][0]["attributes"][0]["value"], value);
    }
}
