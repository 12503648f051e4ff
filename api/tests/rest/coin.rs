//! Tests the routes under `/dec` before the coin is issued. The `money` test covers them on a real node that has a
//! coin.

use dgt_api_types::ErrorKind;
use serde_json::json;
use txfamilies::dec::AccountId;

use crate::node::Node;
use crate::schema::check;

#[tokio::test]
async fn there_is_neither_a_coin_nor_an_account() {
    let node = Node::start().await;
    let account = format!("/dec/accounts/{}", AccountId::of_text("nobody"));
    let history = format!("{account}/history");
    for (path, status, code) in
        [("/dec", 404, 118), (&account, 404, 120), (&history, 404, 120), ("/dec/accounts/a", 400, 119)]
    {
        let answer = node.get(path).await;
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (status, &json!(code)), "{path}");
    }
    assert_eq!(node.get("/dec/accounts").await.json()["data"], json!([]));
}

fn transfer_route() -> String {
    format!("/dec/accounts/{}/transfer", AccountId::of_text("nobody"))
}

#[tokio::test]
async fn every_transfer_id_is_free_and_is_read_exactly() {
    let node = Node::start().await;
    let document = node.get("/openapi.json").await.json();
    let longest = "x".repeat(64);
    for (written, id) in [
        ("..", ".."),
        ("a/b", "a/b"),
        ("a%2Bb", "a+b"),
        ("a+b", "a b"),
        ("%252F", "%2F"),
        ("%c3%a4", "ä"),
        ("a,b", "a,b"),
        ("a%26head%3D1%23", "a&head=1#"),
        ("%20a%00", " a\0"),
        ("%ef%bf%bd", "\u{fffd}"),
        (&longest, &longest),
    ] {
        let answer = node.get(&format!("{}?id={written}", transfer_route())).await.json();
        check(&document, &document["components"]["schemas"]["TransferAnswer"], &answer, written);
        assert_eq!([&answer["data"]["id"], &answer["data"]["status"]], [id, "free"]);
        let link = answer["link"].as_str().unwrap();
        let linked = node.get(&link[link.find("/dec/").unwrap()..]).await.json();
        assert_eq!(linked["data"], answer["data"], "{link}");
    }
}

/// To answer "free" would invite a second payment.
#[tokio::test]
async fn a_faulty_question_about_a_transfer_id_is_refused() {
    let node = Node::start().await;
    let route = transfer_route();
    for (path, kind) in [
        (route.clone(), ErrorKind::TransferIdInvalid),
        (format!("{route}?id="), ErrorKind::TransferIdInvalid),
        (format!("{route}?tid=rent"), ErrorKind::ParameterUnknown),
        (format!("{route}?id={}", "x".repeat(65)), ErrorKind::TransferIdInvalid),
        (format!("{route}?id={}", "%C3%A4".repeat(33)), ErrorKind::TransferIdInvalid),
        // An ä in Latin-1.
        (format!("{route}?id=%E4"), ErrorKind::TransferIdInvalid),
        (format!("{route}?id=rent&head=a"), ErrorKind::InvalidResourceId),
        (format!("{route}?id=rent&head={}", "a".repeat(128)), ErrorKind::HeadNotFound),
        (format!("{route}?id=rent&fresh=maybe"), ErrorKind::ConsistencyInvalid),
        ("/dec/accounts/nobody/transfer?id=rent".to_owned(), ErrorKind::AccountInvalid),
    ] {
        assert_eq!(node.get(&path).await.json()["error"]["code"], kind.code(), "{path}");
    }
}
