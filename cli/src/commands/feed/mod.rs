//! `dgt feed`: keeps a PostgreSQL mirror in sync with the ledger.
//!
//! The `fetch` thread verifies runs and converts them to rows. The main thread (module `follow`) owns the database
//! connection. The `post` thread sends the member's batches, so that a slow node never delays the mirror.
//!
//! The feed is a follower in a process of its own, and all its state is in the database (docs/build/postgresql.md).
//!
//! `fetch` verifies runs as a replica does, and encodes their rows for COPY, in parts of about 1 MiB. It waits while
//! 4 MiB of them are not stored yet.
//!
//! The main thread writes all waiting parts in one transaction: cursor, outbox, history, journal and tables. The cursor
//! moves only from the block that this feed has read. This thread also signs the outbox's rows, always to the same
//! transactions.
//!
//! `post` sends the next batch only when the mirror has the verdict on the last one, so transactions keep their order.

mod fetch;
mod follow;
mod partition;
mod plan;
mod post;
mod problems;
mod publish;
mod report;

use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, Result, ensure};
use clap::{Args, Subcommand};
use ledger_types::signature::Curve;
use mirror::MirrorScope;
use mirror::connect::Destination;

use crate::ask::{NoDoubt, warn};
use crate::connection::sources::NetworkChoice;
use crate::proof::unvoted::AcceptUnvoted;
use dgt::home::keys::read_private;
use dgt::home::signing_key::SigningKey;
use dgt::runs::ChainSource;
use plan::FeedPlan;

#[derive(Debug, Args)]
#[command(
    args_conflicts_with_subcommands = true,
    subcommand_negates_reqs = true,
    disable_help_subcommand = true
)]
pub(super) struct Feed {
    #[command(subcommand)]
    command: Option<Command>,
    /// The database, in any form that psql accepts: a name, a URI, or parameters such as service=NAME [default: taken
    /// from the PG* environment variables].
    database: Option<String>,
    /// Node URLs or archive folders, separated by commas.
    #[arg(long, required_unless_present = "sql", value_delimiter = ',', value_name = "SOURCE")]
    from: Vec<ChainSource>,
    #[command(flatten)]
    network: NetworkChoice,
    #[command(flatten)]
    unvoted: AcceptUnvoted,
    /// The private key file for signing the rows of published tables [default: publish nothing].
    #[arg(long, value_name = "FILE")]
    key: Option<PathBuf>,
    /// Exit when the mirror has caught up. With --key, also wait until all published rows are committed or rejected.
    /// Then fail if a table has a problem or ledger.outbox has refused rows.
    #[arg(long)]
    once: bool,
    /// Mirror only containers, without blocks, transactions, events and state.
    #[arg(long)]
    no_history: bool,
    /// Print the SQL that creates the mirror's schemas, and exit.
    #[arg(long)]
    sql: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Print the SQL that spreads a container's table over disks and servers.
    Partition(partition::Partition),
}

impl Feed {
    pub(super) fn run(self, out: &mut dyn Write) -> Result<()> {
        if let Some(Command::Partition(partition)) = self.command {
            return partition.run(out);
        }
        if self.sql {
            return Ok(writeln!(out, "BEGIN;\n\n{}\nCOMMIT;", mirror::schema_sql())?);
        }
        let has_node = self.from.iter().any(|source| matches!(source, ChainSource::Node(_)));
        ensure!(
            has_node || self.key.is_none(),
            "--key needs a node in --from. With --key, the feed posts batches, and a folder cannot accept batches"
        );
        let destination = Destination::resolve(self.database.as_deref())?;
        destination.warnings().iter().for_each(|warning| warn(NoDoubt::Recovering, warning));
        let genesis = self.network.read()?;
        let scope = if self.no_history { MirrorScope::ContainersOnly } else { MirrorScope::Everything };
        let (first_epoch, block_0) = plan::start_of_chain(&genesis, scope)?;
        let plan = FeedPlan {
            destination,
            sources: self.from,
            checkpoint: self.network.checkpoint(&genesis)?,
            lineage: genesis.lineage,
            first_epoch,
            block_0,
            scope,
            key: self.key.as_deref().map(read_publishing_key).transpose()?,
            once: self.once,
            unvoted: self.unvoted,
        };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        runtime.context("starting the runtime")?.block_on(follow::run(&plan, out))
    }
}

/// The outbox keeps its rows in order, and publishes each once, by signing the same transactions again.
fn read_publishing_key(path: &Path) -> Result<SigningKey> {
    let key = read_private(path, Curve::Ed25519)?;
    // Most devices randomize ECDSA, so that is refused at the start. Each connection to an agent repeats the test.
    ensure!(
        key.public_key().curve() != Curve::Secp256k1 || !matches!(key.is_repeatable(), Ok(false)),
        "the agent of {} gives different signatures for the same message, so the feed could publish a row twice. Give \
         the feed an Ed25519 key",
        path.display()
    );
    Ok(key.for_repeats())
}
