//! `dgt log`.

use std::io::Write;

use anyhow::Result;
use clap::Args;
use dgt_client::api;

use crate::connection::admin_client::AdminConnection;
use crate::output::printable;

#[derive(Debug, Args)]
pub(super) struct LogFilter {
    /// A log level, or levels per target such as info,consensus=debug. The filter applies until the node stops.
    filter: Option<String>,
    #[command(flatten)]
    admin: AdminConnection,
}

impl LogFilter {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let client = self.admin.client()?;
        let api::LogFilter { filter } = match &self.filter {
            Some(filter) => client.put("/log", filter)?,
            None => client.get("/log")?,
        };
        Ok(writeln!(out, "{}", printable(&filter))?)
    }
}
