//! The second phase of an import: sends the validated rows to a node.

use std::io::Write;
use std::mem;

use anyhow::{Context as _, Result};
use import::StagedRows;
use ledger_types::limits::PAYLOAD_BYTES;
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{Definition, Row, Verb, encoded_len};

use super::checking::{CheckedRows, SkippedRows};
use super::pipeline::BatchPipeline;
use super::writer::ContainerWriter;
use crate::output::rows_text;
use crate::progress::Progress;

/// Once a `Put` payload reaches this size, no more rows are added to it.
const PUT_BYTES: usize = PAYLOAD_BYTES / 4;

/// Sends the rows, waits until all are committed, and prints how many were written and skipped.
pub(super) fn upload(
    out: &mut dyn Write,
    writer: &ContainerWriter,
    definition: &Definition,
    rows: &CheckedRows,
) -> Result<()> {
    let all = rows.staged.count();
    let mut pipeline = BatchPipeline::new(writer, Some(definition));
    let mut progress = Progress::default();
    let mut show = |done| progress.show("import", "rows", done, Some(all));
    let pushed = for_each_put(&rows.staged, |rows| {
        show(pipeline.committed_rows);
        pipeline.push(&writer.payload_for(definition, Verb::Put(rows)))
    });
    let sent = pushed.and_then(|()| pipeline.drain(show));
    progress.clear();
    let written = pipeline.committed_rows;
    sent.with_context(|| {
        format!("stopped after at least {written} of {}; repeat the import to continue", rows_text(all))
    })?;
    let SkippedRows { unchanged, repeated, expired, bad } = rows.skipped;
    let expired = expired + all - written;
    let skipped =
        [(unchanged, "unchanged"), (repeated, "repeated in the file"), (expired, "expired"), (bad, "bad")];
    write!(out, "{}: {} written", definition.name, rows_text(written))?;
    for (count, reason) in skipped.into_iter().filter(|(count, _)| *count > 0) {
        write!(out, ", {count} {reason}")?;
    }
    Ok(writeln!(out)?)
}

fn for_each_put(staged: &StagedRows, mut put: impl FnMut(Vec<Row>) -> Result<()>) -> Result<()> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    staged.try_for_each(|_, row| {
        bytes += encoded_len(&row);
        rows.push(row);
        if rows.len() < ROWS_PER_TRANSACTION && bytes < PUT_BYTES {
            return Ok(());
        }
        bytes = 0;
        put(mem::take(&mut rows))
    })?;
    if rows.is_empty() { Ok(()) } else { put(rows) }
}
