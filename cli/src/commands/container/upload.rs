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
use crate::connection::slowdown;
use crate::outcome::{Report, interruption};
use crate::output::progress::Progress;
use crate::output::rows_text;
use crate::writing::list_size;

/// Once a `Put` payload reaches this size, no more rows are added to it.
const PUT_BYTES: usize = PAYLOAD_BYTES / 4;

/// Checks rows once more against those of the ledger.
pub(super) type Recheck<'a> = &'a dyn Fn(StagedRows) -> Result<CheckedRows>;

/// What an import has done so far, in all its containers.
#[derive(Clone, Copy, Default)]
pub(super) struct ImportTotals {
    written: u64,
    skipped: SkippedRows,
}

impl ImportTotals {
    pub(super) fn report(self) -> Report {
        Report::default().with("rows_written", self.written).with("rows_skipped", self.skipped)
    }

    pub(super) fn bad_lines(self) -> u64 {
        self.skipped.bad
    }

    fn plus(self, written: u64, skipped: SkippedRows) -> Self {
        let skipped = SkippedRows {
            unchanged: self.skipped.unchanged + skipped.unchanged,
            repeated: self.skipped.repeated + skipped.repeated,
            expired: self.skipped.expired + skipped.expired,
            bad: self.skipped.bad + skipped.bad,
        };
        Self { written: self.written + written, skipped }
    }
}

/// Sends the rows, waits until all are committed, and prints how many were written and skipped. A guarded row is written
/// only over the version that was checked, and is otherwise given to `recheck`.
pub(super) fn upload(
    out: &mut dyn Write,
    writer: &ContainerWriter,
    definition: &Definition,
    CheckedRows { mut staged, mut skipped, guard }: CheckedRows,
    recheck: Recheck<'_>,
    totals: &mut ImportTotals,
) -> Result<()> {
    let (before, mut digest) = (*totals, definition.digest());
    let (all, unchanged_before) = (staged.count(), skipped.unchanged);
    let (mut written, mut most_rows, mut advanced) = (0, ROWS_PER_TRANSACTION, Instant::now());
    let node = Connection::of(&writer.nodes.client);
    let most_bytes = list_size::list_bytes(&node, &writer.signer.key.public_key(), PUT_BYTES);
    let mut progress = Progress::default();
    let stopped = |written: u64| {
        format!("stopped after at least {written} of {}; run the import again to continue", rows_text(all))
    };
    let mut send = || loop {
        let (earlier, skipped_so_far) = (written, skipped);
        let note_written = |done: u64| {
            let report = before.plus(earlier + done, skipped_so_far).report();
            interruption::set_progress(report.and(stopped(earlier + done)));
        };
        note_written(0);
        let mut pipeline = BatchPipeline::new(writer, Some(definition));
        pipeline.on_commit = &note_written;
        if guard != Guard::Nothing {
            pipeline.checked = Some(&staged);
        }
        if guard == Guard::Merge {
            pipeline.digest = Some(digest);
        }
        let mut show = |done| progress.show(&slowdown::task("import"), "rows", written + done, Some(all));
        let pushed = for_each_put(&staged, most_rows, most_bytes, |rows| {
            show(pipeline.committed_rows);
            // Of two imports that want the same keys, the first batch decides. Otherwise each might win some batches.
            if guard == Guard::Protection && pipeline.committed_rows == 0 {
                pipeline.drain(|_| ())?;
            }
            // The next check may stop the import, so nothing more is written before it.
            if guard != Guard::Merge && !pipeline.overtaken.is_empty() {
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
        let current = writer.definition(&definition.name)?;
        ensure!(
            current.id == definition.id
                && current.schema.columns().len() == definition.schema.columns().len(),
            "{} has got a new column or was replaced during the import",
            definition.name
        );
        let is_altered = mem::replace(&mut digest, current.digest()) != current.digest();
        ensure!(
            back_off(advanced, writer.wait),
            "other writers kept changing {}",
            rows_text(pipeline.overtaken.len() as u64)
        );
        let again = recheck(staged.unmerged(&pipeline.overtaken)?)?;
        // One row that others keep changing must not hold up the rest of its batch.
        if guard == Guard::Merge && !is_altered {
            most_rows = most_rows.div_ceil(10);
        }
        skipped.unchanged += again.skipped.unchanged;
        staged = again.staged;
    };
    let sent: Result<()> = send();
    progress.clear();
    if sent.is_ok() {
        skipped.expired += all - written - (skipped.unchanged - unchanged_before);
    }
    *totals = before.plus(written, skipped);
    interruption::set_progress(totals.report());
    sent.with_context(|| stopped(written))?;
    let SkippedRows { unchanged, repeated, expired, bad } = skipped;
    let skipped =
        [(unchanged, "unchanged"), (repeated, "repeated in the file"), (expired, "expired"), (bad, "bad")];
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
