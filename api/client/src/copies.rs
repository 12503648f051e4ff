//! Waits until other nodes store the private values of committed rows. [`Copies`] decides how many are enough.

use std::time::{Duration, Instant};

use dgt_api_types::{Copies, Data, HolderReport};
use ledger_types::Address;
use ledger_types::proto::client::Batch;
use serde_json::json;
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{Payload, Verb};

use crate::client::Client;
use crate::error::{Error, Result};
use crate::request::{Request, TimeLimit};

/// How long one request lets the node wait.
const POLL: Duration = Duration::from_secs(2);
const SHORTEST_PAUSE: Duration = Duration::from_millis(5);

impl Client {
    /// Fails with [`Error::TooFewCopies`] unless enough nodes confirm within `patience` that they store the values of
    /// these committed rows. `wanted` is a number of holders, whose default [`Copies::of`] describes.
    pub fn confirm_copies(
        &self,
        container: &str,
        rows: &[Address],
        wanted: Option<usize>,
        patience: Duration,
    ) -> Result<()> {
        let began = Instant::now();
        for part in rows.chunks(ROWS_PER_TRANSACTION) {
            let left = patience.saturating_sub(began.elapsed());
            let client = self.at_newest().retrying_for(left).seeking_holder();
            let reports =
                client.await_reports(container, part, wanted, left).map_err(|error| unchecked(&error))?;
            if let Some(reason) = Copies::of(&reports, wanted).shortfall {
                return Err(Error::TooFewCopies { reason });
            }
        }
        Ok(())
    }

    /// Confirms the default copies of a committed batch's private rows, within this client's time for retries.
    pub(crate) fn confirm_batch(&self, batch: &Batch) -> Result<()> {
        let began = Instant::now();
        for transaction in &batch.transactions {
            let Ok(Payload { name, verb: Verb::Put(rows), .. }) = Payload::decode(&transaction.payload)
            else {
                continue;
            };
            let Some(container) = self.definition(&name).map_err(|error| unchecked(&error))? else {
                continue;
            };
            if container.options.private.is_some() {
                let rows: Vec<_> =
                    rows.iter().map(|row| container.row_address(&container.schema.key_of(row))).collect();
                self.confirm_copies(
                    name.as_str(),
                    &rows,
                    None,
                    self.patience.saturating_sub(began.elapsed()),
                )?;
            }
        }
        Ok(())
    }

    /// Waits until `members` holders, or all, report that a node of theirs has the rows, and returns the last reports.
    /// They may be fewer after `patience`, or if the others decline the rows. Of more than 1,000 rows, a node must be
    /// able to read all of the container.
    pub fn await_copies(
        &self,
        container: &str,
        rows: &[Address],
        members: usize,
        patience: Duration,
    ) -> Result<Vec<HolderReport>> {
        self.await_reports(container, rows, Some(members), patience)
    }

    /// Like [`Client::await_copies`], with the `wanted` of [`Copies::of`].
    #[doc(hidden)]
    pub fn await_reports(
        &self,
        container: &str,
        rows: &[Address],
        wanted: Option<usize>,
        patience: Duration,
    ) -> Result<Vec<HolderReport>> {
        let (began, rows) = (Instant::now(), if rows.len() > ROWS_PER_TRANSACTION { &[] } else { rows });
        let mut request = Request::post("/private/reports", &json!({"container": container, "rows": rows}));
        request.time = TimeLimit::After(POLL);
        if let Some(wanted) = wanted {
            request = request.query("copies", wanted);
        }
        loop {
            let asked = Instant::now();
            request = request.query("wait", POLL.min(patience.saturating_sub(began.elapsed())).as_secs());
            let mut reports = self.call::<Data<Vec<HolderReport>>>(&request)?.data;
            // A report on all rows says only that none is missing.
            for holding in reports.iter_mut().filter_map(|report| report.holding.as_mut()) {
                holding.has_rows &= !rows.is_empty() || holding.counts.invalid == 0;
            }
            if Copies::of(&reports, wanted).is_final || began.elapsed() >= patience {
                return Ok(reports);
            }
            // A node of 0.6.0 does not wait, and each request is a line in the audit log.
            let pause = (began.elapsed() / 4).clamp(SHORTEST_PAUSE, POLL).saturating_sub(asked.elapsed());
            std::thread::sleep(pause.min(patience.saturating_sub(began.elapsed())));
        }
    }
}

fn unchecked(error: &Error) -> Error {
    Error::TooFewCopies { reason: format!("the copies of their private values cannot be checked: {error}") }
}
