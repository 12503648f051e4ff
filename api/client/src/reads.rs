//! The routes that read. [`Client::call`] and [`Client::list`] reach those that have no method here.

use bytes::Bytes;
use dgt_api_types::{
    Account, AccountSummary, BalanceChange, Base64, Batch, Block, CastVote, Certificate, Coin, Container,
    Data, ErrorKind, Family, Health, Inclusion, KeyName, Match, Network, Outcome, Receipt, Rejection,
    ResultSet, Revision, Row, RowChange, RowProof, StateProof, StateValue, Status, Transaction, Vertex,
};
use ledger_types::{Address, AddressPrefix, BatchId, BlockId, NetworkId, PublicKey, TransactionId};
use serde::de::DeserializeOwned;
use serde_json::Value;
use txfamilies::dec::AccountId;

use crate::client::Client;
use crate::error::Result;
use crate::items::Items;
use crate::proof::{NetworkHistory, ProofError, TransactionProof, ensure};
use crate::request::{Request, encoded};
use crate::sql_parameter::SqlParameter;

/// The node and its network.
impl Client {
    /// The state of the node and its peers.
    pub fn status(&self) -> Result<Status> {
        self.data(&Request::get("/status"))
    }

    /// Succeeds if a write to the node can be committed. Otherwise the error says why not.
    pub fn ready(&self) -> Result<()> {
        self.call::<Health>(&Request::get("/readyz")).map(drop)
    }

    /// The clusters and their validators.
    pub fn topology(&self) -> Result<Network> {
        self.data(&Request::get("/topology"))
    }

    /// The transaction families that the node executes.
    pub fn families(&self) -> Result<Vec<Family>> {
        self.data(&self.reading("/tx_families"))
    }

    /// The members, users and contracts behind those of the keys that have a name.
    pub fn names(&self, keys: &[PublicKey]) -> Result<Vec<KeyName>> {
        self.names_of(keys)
    }

    /// Like [`Client::names`]. An account has the name of the key from which it is derived, whoever its owners are.
    pub fn account_names(&self, accounts: &[AccountId]) -> Result<Vec<KeyName>> {
        self.names_of(accounts)
    }

    fn names_of(&self, keys: &[impl ToString]) -> Result<Vec<KeyName>> {
        let mut names = Vec::new();
        // Proxies limit the length of a URL.
        for some in keys.chunks(50) {
            let list = Vec::from_iter(some.iter().map(ToString::to_string)).join(",");
            names.extend(
                self.data::<Vec<KeyName>>(&self.waiting(Request::get("/names").query("key", &list)))?,
            );
        }
        Ok(names)
    }
}

/// The chain. Lists begin with the newest item.
impl Client {
    /// The newest block, without its batches.
    pub fn head(&self) -> Result<Vertex> {
        let page = self.list(self.reading("/dag")).at_most(1).next_page().transpose()?;
        let newest = page.and_then(|page| page.items.into_iter().next());
        newest.ok_or_else(|| self.unexpected("/dag", "the response contains no block"))
    }

    /// The blocks, with their batches.
    pub fn blocks(&self) -> Items<Block> {
        self.list(self.reading("/blocks"))
    }

    /// A block by its id.
    pub fn block(&self, id: &BlockId) -> Result<Block> {
        self.data(&self.reading(format!("/blocks/{id}")))
    }

    /// The batches that a block rejected.
    pub fn rejections(&self, block: &BlockId) -> Result<Vec<Rejection>> {
        self.data(&self.reading(format!("/blocks/{block}/rejections")))
    }

    /// The votes that made the block at this height final.
    pub fn votes(&self, height: u64) -> Result<Vec<CastVote>> {
        self.data(&self.reading("/votes").query("height", height))
    }

    /// The committed batches.
    pub fn batches(&self) -> Items<Batch> {
        self.list(self.reading("/batches"))
    }

    /// A committed batch.
    pub fn batch(&self, id: &BatchId) -> Result<Batch> {
        self.data(&self.reading(format!("/batches/{id}")))
    }

    /// The committed transactions.
    pub fn transactions(&self) -> Items<Transaction> {
        self.list(self.reading("/transactions"))
    }

    /// A committed transaction.
    pub fn transaction(&self, id: &TransactionId) -> Result<Transaction> {
        self.data(&self.reading(format!("/transactions/{id}")))
    }

    /// What a committed transaction did.
    pub fn receipt(&self, id: &TransactionId) -> Result<Receipt> {
        self.data(&self.reading("/receipts").query("id", id)).map(|[receipt]: [Receipt; 1]| receipt)
    }

    /// When a transaction was committed, and its events.
    pub fn outcome(&self, id: &TransactionId) -> Result<Outcome> {
        self.data(&self.reading("/outcomes").query("id", id)).map(|[outcome]: [Outcome; 1]| outcome)
    }

    /// Up to 10 blocks, batches and transactions whose ids begin with these 8 or more characters.
    pub fn find(&self, prefix: &str) -> Result<Vec<Match>> {
        self.data(&self.reading("/find").query("id", prefix))
    }
}

/// The state, and what the families keep in it.
impl Client {
    /// The value at an address, if there is one.
    pub fn state(&self, address: &Address) -> Result<Option<Bytes>> {
        match self.data(&self.reading(format!("/state/{address}"))) {
            Ok(Base64(value)) => Ok(Some(value)),
            Err(error) if error.is(ErrorKind::StateNotFound) => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// The values under a prefix, by address.
    pub fn values(&self, prefix: AddressPrefix) -> Items<StateValue> {
        self.list(self.reading("/state").query("address", prefix))
    }

    /// The values that an address has had, newest first.
    pub fn revisions(&self, address: &Address) -> Items<Revision> {
        self.list(self.reading(format!("/state/{address}/history")))
    }

    /// The definitions of all containers.
    pub fn containers(&self) -> Items<Container> {
        self.list(self.reading("/containers"))
    }

    /// The definition of a container.
    pub fn container(&self, name: &str) -> Result<Container> {
        self.data(&self.reading(format!("/containers/{}", encoded(name))))
    }

    /// The rows of a container, in key order.
    pub fn rows(&self, container: &str) -> Items<Row> {
        self.list(self.rows_of(container))
    }

    /// The row with this key, if there is one. A key of several columns is a JSON array.
    pub fn row(&self, container: &str, key: &str) -> Result<Option<Row>> {
        Ok(self.data::<Vec<Row>>(&self.rows_of(container).query("key", key))?.pop())
    }

    /// What each transaction made of the row with this key, newest first, also if the row is deleted. A node that has
    /// pruned lacks older changes, which [`Page`](crate::Page) tells.
    pub fn row_history(&self, container: &str, key: &str) -> Items<RowChange> {
        let request = self.reading(format!("/containers/{}/history", encoded(container)));
        self.list(request.query("key", key))
    }

    /// Runs a SELECT on the node's copy of the containers, with one parameter for each `?`. That copy has only the
    /// newest block. The node limits how long a query runs, so the client waits for as long as the node answers its probes, or
    /// for its [`timeout`](crate::Builder::timeout).
    pub fn query(&self, sql: &str, parameters: &[Value]) -> Result<ResultSet> {
        self.select(Request::sql(sql, parameters))
    }

    /// Like [`Client::query`], for parameters whose types JSON cannot show, such as times and bytes.
    pub fn typed_query(&self, sql: &str, parameters: &[SqlParameter]) -> Result<ResultSet> {
        self.select(Request::typed_sql(sql, parameters))
    }

    pub(crate) fn select(&self, request: Request) -> Result<ResultSet> {
        self.call(&self.pinned(request))
    }

    /// The coin, with its supply and pools.
    pub fn coin(&self) -> Result<Coin> {
        self.data(&self.reading("/dec"))
    }

    /// The coin's accounts.
    pub fn accounts(&self) -> Items<AccountSummary> {
        self.list(self.reading("/dec/accounts"))
    }

    /// An account with its owners, holds and tokens.
    pub fn account(&self, id: &AccountId) -> Result<Account> {
        self.data(&self.reading(format!("/dec/accounts/{id}")))
    }

    /// The changes to an account's balance, newest first.
    pub fn balance_changes(&self, id: &AccountId) -> Items<BalanceChange> {
        self.list(self.reading(format!("/dec/accounts/{id}/history")))
    }

    pub(crate) fn rows_of(&self, container: &str) -> Request {
        self.reading(format!("/containers/{}/rows", encoded(container)))
    }
}

/// Proofs, for the module [`proof`](crate::proof) to verify. A proof of something else than was asked for is an error.
impl Client {
    /// Fetches the network's committees, and verifies them against its current id.
    pub fn history(&self, trusted: NetworkId) -> Result<NetworkHistory> {
        NetworkHistory::of_pages(
            |from| self.data(&Request::get("/network").query("from_epoch", from)),
            trusted,
        )
    }

    /// The certificate that makes a block final. Compare the block that it verifies with this one.
    pub fn certificate(&self, block: &BlockId) -> Result<Certificate> {
        self.data(&self.reading(format!("/blocks/{block}/certificate")))
    }

    /// A proof of the value at an address, or that there is none.
    pub fn state_proof(&self, address: &Address) -> Result<StateProof> {
        let proof: StateProof = self.data(&self.reading(format!("/state/{address}")).query("proof", true))?;
        ensure(proof.address == *address, ProofError::OtherField("address"))?;
        Ok(proof)
    }

    /// A proof of a row, or that there is none.
    pub fn row_proof(&self, container: &str, key: &str) -> Result<RowProof> {
        self.proof_of_row(self.rows_of(container), container, key)
    }

    pub(crate) fn proof_of_row(&self, rows: Request, container: &str, key: &str) -> Result<RowProof> {
        let proof: RowProof = self.data(&rows.query("key", key).query("proof", true))?;
        ensure(proof.container.eq_ignore_ascii_case(container) && proof.key == key, ProofError::OtherRow)?;
        Ok(proof)
    }

    /// A proof of a transaction and its receipt, which anybody can verify with only the id of the `network`.
    pub fn transaction_proof(&self, id: &TransactionId, network: NetworkId) -> Result<TransactionProof> {
        let fetch = |list| self.data::<Inclusion>(&self.reading(format!("/{list}/{id}/proof")));
        let (mut transaction, receipt) = (fetch("transactions")?, fetch("receipts")?);
        ensure(transaction.id == *id && receipt.id == *id, ProofError::OtherTransaction)?;
        // The proof's list of epochs may be truncated, so replace it with the full history.
        let history = self.history(network)?.answer;
        transaction.block.epochs = history.epochs;
        Ok(TransactionProof { transaction, network: history.network_file, receipt })
    }

    pub(crate) fn data<T: DeserializeOwned>(&self, request: &Request) -> Result<T> {
        self.call::<Data<T>>(request).map(|answer| answer.data)
    }
}
