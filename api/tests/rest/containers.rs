//! Tests the routes under `/containers` on a ledger without containers. The `containers` test suite covers these routes
//! on a real node.

use api::{ContainerError, ContainerSource, JsonPage, PageBounds, RowClaim, RowSelection, StateAtHeight};
use serde_json::{Value, json};

use crate::node::Node;

pub(crate) struct NoContainers;

impl ContainerSource for NoContainers {
    fn list(&self, _: StateAtHeight<'_>, _: PageBounds<'_>) -> Result<JsonPage, ContainerError> {
        Ok(JsonPage::default())
    }

    fn definition(&self, _: StateAtHeight<'_>, name: &str) -> Result<Value, ContainerError> {
        Err(ContainerError::NotFound(name.to_owned()))
    }

    fn rows(
        &self,
        _: StateAtHeight<'_>,
        name: &str,
        _: RowSelection<'_>,
        _: PageBounds<'_>,
    ) -> Result<JsonPage, ContainerError> {
        Err(ContainerError::NotFound(name.to_owned()))
    }

    fn claim(&self, _: StateAtHeight<'_>, name: &str, _: &str) -> Result<RowClaim, ContainerError> {
        Err(ContainerError::NotFound(name.to_owned()))
    }
}

#[tokio::test]
async fn unknown_containers_and_conflicting_parameters_are_refused() {
    let node = Node::start().await;
    for (path, status, code) in [
        ("/containers/a", 404, 121),
        ("/containers/a/rows", 404, 121),
        ("/containers/a/rows?proof=true", 400, 123),
        ("/containers/a/rows?key=1&to=2", 400, 123),
    ] {
        let answer = node.get(path).await;
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (status, &json!(code)), "{path}");
    }
}
