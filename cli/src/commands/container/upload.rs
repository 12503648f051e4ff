//! The second phase of an import: sends the validated rows to a node.

use std::io::Write;
use std::mem;
use std::time::Instant;

use anyhow::{Context as _, Result, ensure};
use import::StagedRows;
use ledger_types::limits::PAYLOAD_BYTES;
use txfamilies::container::limits::ROWS_PER_TRANSACTION;
use txfamilies::container::{Definition, Row, Verb, encoded_len};

use super::checking::{CheckedRows, Guard, SkippedRows};
use super::pipeline::BatchPipeline;
use super::writer::{ContainerWriter, back_off};
use crate::connection::client::Connection;
use crate::connection::{in_flight, slowdown};
use crate::outcome;
use crate::output::progress::Progress;
use crate::output::rows_text;
use crate::writing::list_size;

/// Once a `Put` payload reaches this size, no more rows are added to it.
const PUT_BYTES: usize = PAYLOAD_BYTES / 4;

/// Checks rows once more against those of the ledger.
pub(super) type Recheck<'a> = &'a dyn Fn(StagedRows) -> Result<CheckedRows>;

/// Sends the rows, waits until all are committed, and prints how many were written and skipped. A guarded row is written
/// only over the version that was checked, and is otherwise given to `recheck`.
pub(super) fn upload(
    out: &mut dyn Write,
    writer: &ContainerWriter,
    definition: &Definition,
    CheckedRows { mut staged, mut skipped, guard }: CheckedRows,
    recheck: Recheck<'_>,
) -> Result<()> {
    let mut is_guarded = guard != Guard::Nothing;
    let (all, unchanged_before) = (staged.count(), skipped.unchanged);
    let (mut written, mut most_rows, mut advanced) = (0, ROWS_PER_TRANSACTION, Instant::now());
    let node = Connection::of(&writer.nodes.client);
    let most_bytes = list_size::list_bytes(&node, &writer.signer.key.public_key(), PUT_BYTES);
    let mut progress = Progress::default();
    let stopped = |written: u64| {
        format!("stopped after at least {written} of {}; run the import again to continue", rows_text(all))
    };
    let mut send = || loop {
        let earlier = written;
        let note_written = |done: u64| {
            outcome::add("rows_written", earlier + done);
            in_flight::note_progress(Some(stopped(earlier + done)));
        };
        note_written(0);
        let mut pipeline = BatchPipeline::new(writer, Some(definition));
        pipeline.on_commit = &note_written;
        pipeline.guard = is_guarded.then_some((&staged, guard));
        let mut show = |done| progress.show(&slowdown::task("import"), "rows", written + done, Some(all));
        let pushed = for_each_put(&staged, most_rows, most_bytes, |rows| {
            show(pipeline.committed_rows);
            // Of two imports that want the same keys, the first batch decides. Otherwise each might win some batches.
            if is_guarded && guard == Guard::Protection && pipeline.committed_rows == 0 {
                pipeline.drain(|_| ())?;
            }
            if guard == Guard::Protection && !pipeline.overtaken.is_empty() {
                pipeline.put_off(definition, &rows);
                return Ok(());
            }
            pipeline.push(&writer.payload_for(definition, Verb::Put(rows)))
        });
        let sent = pushed.and_then(|()| pipeline.drain(show));
        written += pipeline.committed_rows;
        sent?;
        if pipeline.overtaken.is_empty() {
            return Ok(());
        }
        if pipeline.committed_rows > 0 {
            advanced = Instant::now();
        }
        ensure!(
            writer.definition(&definition.name)? == *definition,
            "{} was altered during the import",
            definition.name
        );
        ensure!(
            back_off(advanced, writer.wait),
            "other writers kept changing {}",
            rows_text(pipeline.overtaken.len() as u64)
        );
        let again = recheck(staged.unmerged(&pipeline.overtaken)?)?;
        // One row that others keep changing must not hold up the rest of its batch.
        if guard != Guard::Protection {
            most_rows = most_rows.div_ceil(10);
        }
        is_guarded = again.guard != Guard::Nothing;
        skipped.unchanged += again.skipped.unchanged;
        staged = again.staged;
    };
    let sent: Result<()> = send();
    progress.clear();
    sent.with_context(|| stopped(written))?;
    in_flight::note_progress(None);
    let SkippedRows { unchanged, repeated, expired, bad } = skipped;
    let expired = expired + all - written - (unchanged - unchanged_before);
    let skipped =
        [(unchanged, "unchanged"), (repeated, "repeated in the file"), (expired, "expired"), (bad, "bad")];
    let counts =
        serde_json::json!({"bad": bad, "expired": expired, "repeated": repeated, "unchanged": unchanged});
    outcome::add("rows_skipped", counts);
    write!(out, "{}: {} written", definition.name, rows_text(written))?;
    for (count, reason) in skipped.into_iter().filter(|(count, _)| *count > 0) {
        write!(out, ", {count} {reason}")?;
    }
    Ok(writeln!(out)?)
}

fn for_each_put(
    staged: &StagedRows,
    most_rows: usize,
    most_bytes: usize,
    mut put: impl FnMut(Vec<Row>) -> Result<()>,
) -> Result<()> {
    let mut rows = Vec::new();
    let mut bytes = 0;
    staged.try_for_each(|_, row| {
        bytes += encoded_len(&row);
        rows.push(row);
        if rows.len() < most_rows && bytes < most_bytes {
            return Ok(());
        }
        bytes = 0;
        put(mem::take(&mut rows))
    })?;
    if rows.is_empty() { Ok(()) } else { put(rows) }
}
