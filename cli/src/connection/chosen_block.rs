//! The flag `--head`, or `--at`, and the block that a height, a day or an instant stands for.

use anyhow::Result;
use api::moment::Moment;
use clap::Args;
use dgt_client::api::{ErrorKind, Vertex, omits_end_of_day};
use ledger_types::BlockId;

use crate::ask::{refuse_incomplete, tell};
use crate::connection::client::Connection;
use dgt::clock::utc;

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

/// Like [`spelt`], but refuses a text that is no moment.
pub(crate) fn checked(text: &str) -> Result<String, String> {
    moment(text).and(spelt(text))
}

/// Requests the block that a height, a day or an instant stands for, and prints which it is.
pub(crate) fn find(connection: &Connection, text: &str) -> Result<BlockId> {
    // The node has Sawtooth's error for a mistyped id.
    if !text.bytes().any(|byte| byte.is_ascii_digit()) {
        text.parse::<Moment>().map_err(anyhow::Error::msg)?;
    }
    check_end(text)?;
    let Vertex { block_num, id, time_ms, .. } = connection.ask(|node| node.block_at(text))?;
    tell(format_args!("note: as of block {block_num}, of {}", utc(time_ms.0)));
    note_same_second(connection, text, block_num.0)?;
    Ok(id)
}

/// Fails if the end of a period looks like the end of a day, but is not.
pub(crate) fn check_end(text: &str) -> Result<()> {
    if !omits_end_of_day(text) {
        return Ok(());
    }
    let day = text.split(['T', 't', ' ']).next().unwrap_or(text);
    let zone = text.find('[').map_or("", |start| &text[start..]);
    let other =
        if zone.is_empty() { format!(" in UTC, or {day}[Europe/Berlin] in a zone") } else { String::new() };
    refuse_incomplete(format_args!(
        "{text} omits the rest of the day. Block times have milliseconds, so a block can be later than this time and \
         still belong to that day. To include the whole day, write {day}{zone}{other}"
    ))
}

/// Tables print times to the second. So the time that they show for a block lies just before that block. `height` is
/// that of the block which `text` stands for.
pub(crate) fn note_same_second(connection: &Connection, text: &str, height: u64) -> Result<()> {
    let instant_ms = match text.parse() {
        Ok(Moment::Time(span)) if span.end() % 1_000 == 0 => *span.end(),
        _ => return Ok(()),
    };
    let next = connection.ask(|node| match node.block_at(height.saturating_add(1)) {
        Err(error) if error.is(ErrorKind::HeightInvalid) => Ok(None),
        found => found.map(Some),
    })?;
    if let Some(next) = next.filter(|next| (next.time_ms.0 / 1_000).cast_signed() == instant_ms / 1_000) {
        tell(format_args!(
            "note: block {} is later in the same second, at {}, and is not included. To include the whole second, add \
             .999 to the seconds",
            next.block_num,
            txfamilies::container::timestamp::format(next.time_ms.0.cast_signed())
        ));
    }
    Ok(())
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
