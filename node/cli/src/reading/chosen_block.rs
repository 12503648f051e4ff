//! The flag `--head`, or `--at`, and the block that a height, a day or an instant stands for.

use anyhow::Result;
use api::moment::Moment;
use clap::Args;
use dgt_client::api::ErrorKind;
use ledger_types::BlockId;

use crate::connection::client::Connection;

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct BlockFlag {
    /// Read as of this block instead of the newest one: an id, a height, an instant such as 2026-12-31T18:00+01:00, or the
    /// end of a day such as 2026-12-31. Times are in UTC unless they name a zone, as 2026-12-31[Europe/Berlin] does.
    #[arg(long, visible_alias = "at", value_name = "BLOCK", value_parser = spelt)]
    #[allow(rustdoc::broken_intra_doc_links, reason = "this is help text")]
    pub(crate) head: Option<String>,
}

impl BlockFlag {
    /// A connection whose reads are all of the chosen block.
    pub(crate) fn pin(&self, connection: &Connection) -> Result<Connection> {
        match &self.head {
            Some(text) => connection.as_of(connection.block_id(text)?),
            None => Ok(connection.clone()),
        }
    }
}

/// Writes a moment as the node takes it. Only in a URL could a space be mistaken for something else.
#[allow(clippy::unnecessary_wraps, reason = "a value parser must return a result")]
pub(crate) fn spelt(text: &str) -> Result<String, String> {
    Ok(text.trim().replacen(' ', "T", 1))
}

pub(crate) fn moment(text: &str) -> Result<Moment, String> {
    spelt(text)?.parse()
}

/// A chain in which blocks can be looked up.
pub(crate) trait Timeline {
    fn height_of(&self, id: &BlockId) -> Result<u64>;

    /// The height of the last block at or before an instant, if the chain had begun by then.
    fn last_block(&self, instant_ms: i64) -> Result<Option<u64>>;

    /// The height at which a period begins.
    fn first_of(&self, moment: &Moment) -> Result<u64> {
        match moment {
            Moment::Id(id) => self.height_of(id),
            Moment::Height(height) => Ok(*height),
            Moment::Time(span) => Ok(self.last_block(span.start() - 1)?.map_or(0, |height| height + 1)),
        }
    }

    /// The height at which a period ends.
    fn last_of(&self, moment: &Moment) -> Result<u64> {
        let Moment::Time(span) = moment else { return self.first_of(moment) };
        self.last_block(*span.end())?.ok_or_else(|| anyhow::anyhow!("the chain had not begun at that time"))
    }
}

impl Timeline for Connection {
    fn height_of(&self, id: &BlockId) -> Result<u64> {
        Ok(self.ask(|node| node.block_at(id))?.block_num.0)
    }

    fn last_block(&self, instant_ms: i64) -> Result<Option<u64>> {
        let Ok(since_1970) = u64::try_from(instant_ms) else { return Ok(None) };
        let instant = txfamilies::container::timestamp::format(since_1970.cast_signed());
        self.ask(|node| match node.block_at(instant) {
            Err(error) if error.is(ErrorKind::InstantTooEarly) => Ok(None),
            found => found.map(|block| Some(block.block_num.0)),
        })
    }
}
