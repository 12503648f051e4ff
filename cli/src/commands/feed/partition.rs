//! `dgt feed partition`.

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, bail, ensure};
use clap::Args;
use mirror::partition::PartitionPlan;

use crate::output::{Cell, Column, Format, List, ListStyle};
use dgt::text_file::read_text_file;

const COLUMNS: &[Column] =
    &[Column { key: "partition", heading: "PARTITION" }, Column { key: "key", heading: "KEY" }];

#[derive(Debug, Args)]
pub(super) struct Partition {
    /// A zkDB configuration file, with a section for each partition.
    #[arg(value_name = "FILE")]
    configuration: PathBuf,
    /// The container whose table is partitioned.
    #[arg(long, value_name = "NAME", required_unless_present = "sample")]
    container: Option<String>,
    /// The column that selects the partition. It must be a STRING column in the container's key.
    #[arg(long, value_name = "COLUMN", required_unless_present = "sample")]
    by: Option<String>,
    /// Instead of printing SQL, show which partition each key in this file belongs to. The file has one key per line.
    #[arg(long = "try", value_name = "FILE")]
    sample: Option<PathBuf>,
    #[command(flatten)]
    style: ListStyle,
}

impl Partition {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        let path = self.configuration.display();
        let plan =
            PartitionPlan::parse(&read_text_file(&self.configuration)?).with_context(|| path.to_string())?;
        match (&self.sample, self.container.zip(self.by), self.style.format) {
            (Some(sample), _, format) => try_keys(out, &plan, sample, format),
            (None, Some((container, by)), Format::Default) => {
                Ok(write!(out, "{}", plan.script(&container, &by))?)
            }
            _ => bail!("--format applies only to --try"),
        }
    }
}

fn try_keys(out: &mut dyn Write, plan: &PartitionPlan, sample: &Path, format: Format) -> Result<()> {
    let text = read_text_file(sample)?;
    let mut keys = text.split(['\r', '\n']).filter(|key| !key.is_empty()).peekable();
    ensure!(keys.peek().is_some(), "{} has no keys", sample.display());
    let mut list = List::new(out, format, COLUMNS);
    while keys.peek().is_some() {
        let row = |key: &str| vec![Cell::Text(plan.partition_of(key).to_owned()), Cell::Text(key.to_owned())];
        let page = keys.by_ref().take(1000).map(row);
        list.print(&page.collect::<Vec<_>>())?;
    }
    list.finish(None)?;
    Ok(())
}
