//! What each member's batches have cost.

use dgt_api_types::{Data, Usage};

use crate::client::Client;
use crate::error::Result;
use crate::request::Request;

impl Client {
    /// One node's report for a period of at most 366 days. `from` and `to` are days in UTC, such as `2027-01-31`, and
    /// both belong to the period. By default `to` is today, and `from` the first day of that month.
    ///
    /// Check [`Usage::coverage`] before you rely on the sums.
    pub fn usage(&self, from: Option<&str>, to: Option<&str>) -> Result<Usage> {
        let mut request = Request::get("/usage");
        for (name, day) in [("from", from), ("to", to)] {
            if let Some(day) = day {
                request = request.query(name, day);
            }
        }
        Ok(self.call::<Data<Usage>>(&request)?.data)
    }
}
