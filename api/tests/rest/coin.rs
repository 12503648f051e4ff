//! Tests the routes under `/dec` before the coin is issued. The `money` test covers them on a real node that has a
//! coin.

use api::{AccountChange, CoinError, CoinSource, StateAtHeight};
use ledger_types::receipt::Receipt;
use ledger_types::{AddressPrefix, TransactionId, VoteKey};
use serde_json::{Value, json};

use crate::node::Node;

pub(crate) struct NotIssued;

impl CoinSource for NotIssued {
    fn coin(&self, _: StateAtHeight<'_>) -> Result<Value, CoinError> {
        Err(CoinError::NoCoin)
    }

    fn account(&self, _: StateAtHeight<'_>, _: &str) -> Result<Value, CoinError> {
        Err(CoinError::NoAccount)
    }

    fn aliases(&self, _: StateAtHeight<'_>, _: &[&str]) -> Result<(Value, bool), CoinError> {
        Ok((json!([]), false))
    }

    fn accounts_prefix(&self) -> AddressPrefix {
        "c2939ebc".parse().unwrap()
    }

    fn account_summary(&self, _: &[u8]) -> Result<Value, CoinError> {
        Err(CoinError::NoAccount)
    }

    fn last_change(&self, _: StateAtHeight<'_>, _: &str) -> Result<Option<TransactionId>, CoinError> {
        Err(CoinError::NoAccount)
    }

    fn change(&self, _: &Receipt, _: &str) -> Option<AccountChange> {
        None
    }

    fn account_of(&self, key: &VoteKey) -> String {
        key.to_string()
    }
}

#[tokio::test]
async fn there_is_neither_a_coin_nor_an_account() {
    let node = Node::start().await;
    for (path, code) in [("/dec", 118), ("/dec/accounts/a", 120), ("/dec/accounts/a/history", 120)] {
        let answer = node.get(path).await;
        assert_eq!((answer.status, &answer.json()["error"]["code"]), (404, &json!(code)), "{path}");
    }
    assert_eq!(node.get("/dec/accounts").await.json()["data"], json!([]));
}
