//! `dgt container export`.

use std::io::{self, IsTerminal as _, Seek as _, Write};
use std::path::{Path, PathBuf};

use anyhow::{Error, Result, ensure};
use clap::{Args, ValueEnum};
use import::WorkbookWriter;

use super::read::{ChosenRows, Gaps, RowView};
use crate::connection::chosen_block::BlockFlag;
use crate::connection::pages::{End, Outliving, Window};
use crate::local::files::write_new;
use crate::output::progress::Progress;
use crate::output::{Cell, Format, Row};

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum RowsFormat {
    /// Comma-separated values with a header line.
    Csv,
    /// An Excel workbook, in which a spreadsheet does not convert text to numbers or dates.
    Xlsx,
}

#[derive(Debug, Args)]
pub(crate) struct ExportRows {
    #[command(flatten)]
    chosen: ChosenRows,
    #[command(flatten)]
    block: BlockFlag,
    #[command(flatten)]
    outliving: Outliving,
    /// Output format [default: xlsx if the name of the file ends in .xlsx, otherwise csv].
    #[arg(short = 'F', long, value_enum)]
    format: Option<RowsFormat>,
    /// Write to this new file instead of standard output.
    #[arg(short, long, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl ExportRows {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let Some(path) = &self.output else {
            ensure!(
                self.format != Some(RowsFormat::Xlsx) || !io::stdout().is_terminal(),
                "a workbook cannot be shown in a terminal; add --output FILE.xlsx"
            );
            return self.export(out, self.format.unwrap_or(RowsFormat::Csv));
        };
        ensure!(!path.exists(), "{} already exists; remove it, or choose another name", path.display());
        let (mode, format) =
            (if self.chosen.private { 0o600 } else { 0o666 }, self.format.unwrap_or(format_of(path)));
        write_new(path, mode, |file| self.export(file, format))
    }

    fn export(&self, out: &mut dyn Write, format: RowsFormat) -> Result<()> {
        let (container, head) = self.chosen.container(self.block.head.as_deref())?;
        let mut view = self.chosen.view(&container, Gaps::Impossible)?;
        let window = Window::exported(head, self.outliving);
        match format {
            RowsFormat::Csv => {
                let mut list = view.list(out, Format::Csv);
                self.read(&mut view, &window, |rows| list.print(rows))?.finish(list)
            }
            RowsFormat::Xlsx => self.write_workbook(out, &container.name, view, &window),
        }
    }

    /// Shows the progress without a total, because the ledger does not count a container's rows.
    fn read(
        &self,
        view: &mut RowView,
        window: &Window,
        mut each: impl FnMut(&[Row]) -> Result<()>,
    ) -> Result<End> {
        let rows_are_shown = self.output.is_none() && io::stdout().is_terminal();
        let (mut progress, mut done) = (Progress::default(), 0);
        let end = self.chosen.read(view, window, |rows| {
            done += rows.len() as u64;
            if !rows_are_shown {
                // The node answers with empty pages while it sorts the keys of a large container.
                progress.show(
                    if done == 0 { "the node sorts the keys:" } else { "export" },
                    "rows",
                    done,
                    None,
                );
            }
            each(rows)
        });
        progress.clear();
        end
    }

    fn write_workbook(
        &self,
        out: &mut dyn Write,
        name: &str,
        mut view: RowView,
        window: &Window,
    ) -> Result<()> {
        let columns = view.columns.iter().map(|column| Ok((column.name.clone(), column.kind.parse()?)));
        let columns = columns.collect::<Result<_, String>>().map_err(Error::msg)?;
        let mut workbook = WorkbookWriter::new(name, columns).map_err(Error::msg)?;
        let end = self.read(&mut view, window, |rows| {
            let mut rows = rows.iter().map(|row| Vec::from_iter(row.iter().map(Cell::nullable_text)));
            rows.try_for_each(|row| workbook.add(&row)).map_err(Error::msg)
        })?;
        // The library needs a writer that can be sent to another thread.
        let mut file = tempfile::tempfile()?;
        let as_text = workbook.finish(&mut file).map_err(Error::msg)?;
        file.rewind()?;
        io::copy(&mut file, out)?;
        end.warn_unless_snapshot();
        if as_text > 0 {
            eprintln!(
                "note: some numbers and times were exported as text, because a spreadsheet would alter \
                 them. Sums in the spreadsheet skip these cells: {as_text}"
            );
        }
        Ok(out.flush()?)
    }
}

fn format_of(path: &Path) -> RowsFormat {
    match path.extension().is_some_and(|extension| extension.eq_ignore_ascii_case("xlsx")) {
        true => RowsFormat::Xlsx,
        false => RowsFormat::Csv,
    }
}
