//! Writes and reads private columns. All of it needs a holder's node, and a token with the right to private values.

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use bytes::Bytes;
use dgt_api_types::{
    Base64, Data, ErrorKind, HolderReport, PrivateUsage, ResultSet, Row as ShownRow, RowProof,
};
use ledger_types::proto::client::Batch;
use ledger_types::{Address, BatchId};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{
    BodyStatus, Definition, DefinitionSlot, Identifier, Payload, Row, RowError, Slip, Verb,
};

use crate::client::Client;
use crate::error::{Refusal, Result};
use crate::items::Items;
use crate::request::Request;
use crate::signing::random;
use crate::slips::slip_in;
use crate::sql_parameter::SqlParameter;

/// How long a put of private rows stays valid. A node refuses more than an hour, and clocks differ.
const VALID_MS: u64 = 1_800_000;

/// A put whose private values are replaced by commitments. It has no `Debug`, so that they cannot end up in a log.
#[derive(Clone)]
pub struct SealedPut {
    pub payload: Payload,
    /// One for each row.
    pub bodies: Vec<Bytes>,
    pub addresses: Vec<Address>,
}

impl SealedPut {
    /// Each row has its public values without the commitment, and then the private ones. The salts are random, so to
    /// retry, post the same batch and bodies again. `now_ms` is from [`Client::now_ms`].
    ///
    /// The put replaces whole rows, and nothing compares them with the stored ones. [`Put`](crate::Put) does that.
    ///
    /// It fails on a [`Slip`].
    pub fn new(container: &Definition, rows: Vec<Row>, now_ms: u64) -> io::Result<Self> {
        for (at, row) in rows.iter().enumerate() {
            if let Some(Slip::Certain(slip) | Slip::Possible(slip)) = slip_in(container, row) {
                let reason = format!(
                    "rows[{at}]: {slip}. If you intend to publish the value, use \
                     SealedPut::publishing"
                );
                return Err(io::Error::new(io::ErrorKind::InvalidInput, reason));
            }
        }
        Self::publishing(container, rows, now_ms)
    }

    /// Another name for [`SealedPut::new`].
    pub fn strict(container: &Definition, rows: Vec<Row>, now_ms: u64) -> io::Result<Self> {
        Self::new(container, rows, now_ms)
    }

    /// Like [`SealedPut::new`], whatever the public values look like.
    pub fn publishing(container: &Definition, rows: Vec<Row>, now_ms: u64) -> io::Result<Self> {
        let (mut sealed, mut bodies, mut addresses) = (Vec::new(), Vec::new(), Vec::new());
        for row in rows {
            let (row, body) = container.seal(row, random()?).map_err(invalid)?;
            addresses.push(container.row_address(&container.schema.key_of(&row)));
            sealed.push(row);
            bodies.push(body.into());
        }
        let put = Payload::new(container.name.clone(), Verb::Put(sealed));
        let payload =
            Payload { of: Some(container.id), until_ms: Some(now_ms.saturating_add(VALID_MS)), ..put };
        Ok(Self { payload, bodies, addresses })
    }
}

fn invalid(error: RowError) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidInput, error)
}

fn is_unreadable(row: &ShownRow) -> bool {
    row.values.last().is_none_or(|status| status != BodyStatus::Ok.name())
}

impl Client {
    /// A container's definition, for [`SealedPut::new`]. `None` if there is no such container.
    pub fn definition(&self, name: &Identifier) -> Result<Option<Definition>> {
        let stored = self.sharing_reads().state(&name.address())?;
        let slot = stored.map(|value| DefinitionSlot::decode(&value)).transpose();
        let slot = slot.map_err(|_| self.unexpected("/state", "expected a container's definition"))?;
        Ok(slot.and_then(|slot| slot.definition_of(name)))
    }

    /// Like [`Client::commit`], with the bodies of the batch's private rows, in order. A node gets them only if it has
    /// just said that it is a holder's. Afterwards, this calls [`Client::confirm_copies`], which [`Client::verdict`]
    /// does not.
    pub fn commit_private(&self, batch: &Batch, bodies: &[Bytes], patience: Duration) -> Result<BatchId> {
        let began = Instant::now();
        let id = self.commit_with(batch, bodies, patience)?;
        if !bodies.is_empty() {
            self.at_newest().retrying_for(patience.saturating_sub(began.elapsed())).confirm_batch(batch)?;
        }
        Ok(id)
    }

    /// Like [`Client::rows`]. The private values follow the public ones, and then `ok`, `missing` or `invalid`.
    pub fn private_rows(&self, container: &str) -> Items<ShownRow> {
        self.list(self.rows_of(container).query("private", true)).unreadable_if(is_unreadable)
    }

    /// Like [`Client::row`], with the values of [`Client::private_rows`].
    pub fn private_row(&self, container: &str, key: &str) -> Result<Option<ShownRow>> {
        let request = self.rows_of(container).query("key", key).query("private", true);
        let row = self.call::<Data<Vec<ShownRow>>>(&request)?.data.pop();
        self.check_complete(row.as_ref().is_some_and(is_unreadable).into()).map(|()| row)
    }

    /// Like [`Client::row_proof`]. The proof discloses the row's private values to whoever gets it.
    pub fn private_row_proof(&self, container: &str, key: &str) -> Result<RowProof> {
        self.proof_of_row(self.rows_of(container).query("private", true), container, key)
    }

    /// Like [`Client::query`], with the private columns and `_private`.
    pub fn private_query(&self, sql: &str, parameters: &[Value]) -> Result<ResultSet> {
        self.select_private(Request::sql(sql, parameters))
    }

    /// Like [`Client::typed_query`], with the private columns and `_private`.
    pub fn private_typed_query(&self, sql: &str, parameters: &[SqlParameter]) -> Result<ResultSet> {
        self.select_private(Request::typed_sql(sql, parameters))
    }

    fn select_private(&self, request: Request) -> Result<ResultSet> {
        let result = self.select(request.query("private", true).query("complete", false))?;
        self.check_complete(result.unreadable_rows.unwrap_or(0)).map(|()| result)
    }

    /// The bodies of rows, for [`Definition::unseal`]. `None` for a row whose body the node lacks.
    pub fn bodies(&self, container: &str, rows: &[Address]) -> Result<Vec<Option<Bytes>>> {
        let mut bodies = Vec::new();
        while let rest @ [_, ..] = &rows[bodies.len()..] {
            let asked = &rest[..rest.len().min(ROWS_PER_TRANSACTION)];
            let page: Vec<Option<Base64>> = self.about_rows("/private/bodies", container, asked)?;
            if !(1..=asked.len()).contains(&page.len()) {
                return Err(self.unexpected("/private/bodies", "expected one body per row in the response"));
            }
            bodies.extend(page.into_iter().map(|body| body.map(|body| body.0)));
        }
        Ok(bodies)
    }

    /// What each node of each holder says that it has of up to 1,000 rows, or without any, of all.
    pub fn holder_reports(&self, container: &str, rows: &[Address]) -> Result<Vec<HolderReport>> {
        self.about_rows("/private/reports", container, rows)
    }

    /// What each member's private values take on the node.
    pub fn private_usage(&self) -> Result<Vec<PrivateUsage>> {
        self.call::<Data<_>>(&Request::get("/private/usage")).map(|answer| answer.data)
    }

    /// Fails unless the node in use holds the private values of these containers. It would see the values that are
    /// posted to it before it refuses them.
    pub(crate) fn check_holder(&self, containers: &[Identifier]) -> Result<()> {
        let url = self.url();
        let node = self.only(self.current.load(Ordering::Relaxed)).at_newest();
        for name in containers {
            let unknown = || Refusal::of(ErrorKind::ContainerNotFound, name.as_str());
            let holders = node.definition(name)?.ok_or_else(unknown)?.holders();
            if holders.is_empty() {
                continue;
            }
            let store = node.status()?.node.private;
            if store.as_ref().is_some_and(|store| store.member.is_none()) {
                return Err(Refusal::of(
                    ErrorKind::PrivateUnavailable,
                    "the node has not opened a private store",
                )
                .into());
            }
            let (member, is_unlisted) =
                store.map_or((None, false), |store| (store.member, store.is_unlisted));
            let is_holder = holders.iter().any(|holder| Some(holder.to_string()) == member);
            if !is_holder || is_unlisted {
                let reason = match is_holder {
                    true => format!(
                        "nothing was sent to {url}: this node is not registered for its member. Register the node \
                         with `dgt member set`"
                    ),
                    false => {
                        format!("nothing was sent to {url}: this node's member is not a holder of {name}")
                    }
                };
                return Err(Refusal::of(ErrorKind::NotHolder, &reason).into());
            }
        }
        Ok(())
    }

    fn about_rows<T: DeserializeOwned>(&self, path: &str, container: &str, rows: &[Address]) -> Result<T> {
        let request = Request::post(path, &json!({"container": container, "rows": rows}));
        self.call::<Data<T>>(&request).map(|answer| answer.data)
    }
}

/// The keys of the members of which a node has the rows.
pub fn confirmed_members(reports: &[HolderReport]) -> BTreeSet<&str> {
    let confirming = reports.iter().filter(|report| report.holding.is_some_and(|it| it.has_rows));
    confirming.map(|report| report.member.as_str()).collect()
}
