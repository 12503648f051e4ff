//! Keeps a put from erasing the columns that it omits. The ledger replaces whole rows, so the client reads the stored
//! rows first, and refuses the put if one has a value in such a column.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use dgt_api_types::{List, StateValue};
use ledger_types::{Address, Hash};
use txfamilies::container::{Definition, Identifier, Row, StoredRow, Value, row_version};

use crate::client::Client;
use crate::error::Result;

/// The largest page of a node with default settings.
const LARGEST_PAGE: usize = 1_000;
/// How many rows the next page has for each wanted row of the last one.
const PAGE_GROWTH: usize = 10;

/// A row of a put that omits columns.
pub(crate) struct PartialRow {
    /// Its position in the put.
    pub(crate) index: usize,
    pub(crate) key: Row,
    /// The positions of the omitted columns in a row of the ledger.
    pub(crate) omitted: Vec<usize>,
    /// The version on which the caller's own condition insists.
    pub(crate) expected: Option<Hash>,
}

/// What the stored rows mean for a put.
pub(crate) enum Finding {
    /// Nothing is erased as long as the rows with these keys have these versions.
    Safe(Vec<(Row, Option<Hash>)>),
    Erases {
        row: usize,
        column: Identifier,
    },
}

impl Client {
    /// Compares rows with those that they would replace. Without rows, it makes no request.
    pub(crate) fn find_erasure(&self, container: &Definition, rows: Vec<PartialRow>) -> Result<Finding> {
        if rows.is_empty() {
            return Ok(Finding::Safe(Vec::new()));
        }
        let addresses = rows.iter().map(|row| container.row_address(&row.key)).collect();
        let values = self.row_values(container, &addresses)?;
        let now_ms = self.signing_time_ms()?;
        let mut versions = Vec::new();
        for PartialRow { index, key, omitted, expected } in rows {
            let Some(value) = values.get(&container.row_address(&key)) else {
                versions.push((key, None));
                continue;
            };
            let stored = StoredRow::decode(value).map_err(|_| self.unexpected("/state", "expected a row"))?;
            if !container.holds(&stored, now_ms) {
                versions.push((key, None));
                continue;
            }
            let version = row_version(value);
            // With another version, the put ends in the conflict that the caller's condition demands.
            let may_commit = expected.is_none() || expected == Some(version);
            let has_value = |at: &usize| !matches!(stored.values.get(*at), None | Some(Value::Null));
            if may_commit && let Some(at) = omitted.into_iter().find(has_value) {
                return Ok(Finding::Erases {
                    row: index,
                    column: container.schema.columns()[at].name.clone(),
                });
            }
            versions.push((key, Some(version)));
        }
        Ok(Finding::Safe(versions))
    }

    /// The values at these addresses. Neighbouring rows share a request, and so does a run of new rows.
    fn row_values(
        &self,
        container: &Definition,
        addresses: &BTreeSet<Address>,
    ) -> Result<BTreeMap<Address, Bytes>> {
        let mut values = BTreeMap::new();
        let (mut next, mut limit) = (addresses.first().copied(), 1);
        while let Some(from) = next {
            let request = self.reading("/state").query("address", container.rows_prefix());
            let page: List<StateValue> = self.call(&request.query("from", from).query("limit", limit))?;
            let known = values.len();
            let wanted = page.data.into_iter().filter(|value| addresses.contains(&value.address));
            values.extend(wanted.map(|value| (value.address, value.data.0)));
            limit = ((values.len() - known) * PAGE_GROWTH).clamp(1, LARGEST_PAGE);
            let Some(position) = page.paging.next_position else { break };
            next = match position.parse::<Address>() {
                Ok(position) if position > from => addresses.range(position..).next().copied(),
                _ => return Err(self.unexpected("/state", "the response does not advance to the next page")),
            };
        }
        Ok(values)
    }
}
