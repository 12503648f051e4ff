//! Tests the routes under `/containers` on a ledger without containers. The `containers` test suite covers these routes
//! on a real node.

use serde_json::json;

use crate::node::Node;

#[tokio::test]
async fn unknown_containers_and_conflicting_parameters_are_refused() {
    let node = Node::start().await;
    for (path, status, code) in [
        ("/containers/a", 404, 121),
        ("/containers/a/rows", 404, 121),
        ("/containers/1", 400, 122),
        ("/containers/a/rows?proof=true", 400, 123),
        ("/containers/a/rows?key=1&to=2", 400, 123),
    ] {
        let answer = node.get(path).await;
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (status, &json!(code)), "{path}");
    }
}
