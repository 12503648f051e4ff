//! Tests the routes under `/dec` before the coin is issued. The `money` test covers them on a real node that has a
//! coin.

use serde_json::json;
use txfamilies::dec::AccountId;

use crate::node::Node;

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
