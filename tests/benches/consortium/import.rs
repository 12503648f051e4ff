//! Measures what an import costs a network behind slow links, and what it costs other clients.

use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;
use tests::lab::{Content, Import, Links};
use tests::measure::{Figures, Output, Shape};

/// The number of writes that are timed before the import.
const IDLE_WRITES: usize = 12;

#[derive(Clone, Debug, Args)]
#[command(next_help_heading = "The part `import`")]
pub(crate) struct Importing {
    /// The size of the file
    #[arg(long, default_value_t = 10.0)]
    megabytes: f64,
    /// Post this many batches of one transaction instead of a file
    #[arg(long, value_name = "COUNT", conflicts_with = "megabytes")]
    batches: Option<NonZeroUsize>,
    /// How many of those batches each request posts
    #[arg(long, value_name = "COUNT", default_value = "100", requires = "batches")]
    per_list: NonZeroUsize,
    /// Set the routing between clusters to `relay` instead of `direct`
    #[arg(long = "relay")]
    is_relayed: bool,
    /// A binary that one node runs, such as a release
    #[arg(long, value_name = "DGT")]
    other: Option<PathBuf>,
    /// Which node that is. Node 1 imports [default: the last]
    #[arg(long, value_name = "NODE", requires = "other")]
    other_at: Option<NonZeroUsize>,
}

impl Importing {
    pub(super) fn measure(&self, shape: Shape, links: Links, runs: u32, output: &mut Output) {
        let content = match self.batches {
            Some(count) => Content::Batches { count: count.get(), per_list: self.per_list.get() },
            None => Content::File { megabytes: self.megabytes },
        };
        let node = self.other_at.map_or(shape.all_nodes(), NonZeroUsize::get);
        let other = self.other.as_ref().map(|program| {
            (
                node - 1,
                program.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", program.display())),
            )
        });
        let mut title = format!("{shape} import of {content:?}, {links}");
        if self.is_relayed {
            title += ", relaying";
        }
        if let Some((_, program)) = &other {
            title += &format!(", node {node} runs {}", program.display());
        }
        let import =
            Import { shape, links, content, is_relayed: self.is_relayed, other, idle_writes: IDLE_WRITES };
        let runs: Vec<Figures> = (0..runs).map(|_| import.run().figures()).collect();
        let setting =
            [("what", "import".to_owned()), ("shape", shape.to_string()), ("links", links.to_string())];
        output.show(&format!("{title}, {} run(s)", runs.len()), &setting, &runs);
    }
}
