//! Defines the subcommands, dispatches them, and maps their results to exit codes.

mod archive;
mod backup;
mod batch;
mod bgt;
mod block;
mod client;
mod completions;
mod config;
mod container;
mod contract;
mod dec;
mod deploy;
mod digest;
mod doctor;
mod dumps;
mod ending;
mod export;
mod feed;
mod gateway;
mod genesis;
mod identity;
mod init;
mod join;
mod keygen;
mod keys;
mod log_filter;
mod mdb;
mod member;
mod next_start;
mod operator;
mod peer;
mod private;
mod processor;
mod proposal;
mod prune;
mod query;
mod receipt;
mod relaunch;
mod rollback;
mod rotate;
mod settings;
mod snapshot;
mod start;
mod state;
mod status;
mod testnet;
mod topology;
mod transaction;
mod verify;
mod verify_certificate;
mod verify_proof;

use std::io::Write;
use std::path::PathBuf;
use std::process::ExitCode;

use anyhow::Result;
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgAction, CommandFactory as _, FromArgMatches as _, Parser, Subcommand};
use dgt_client::url::masked;

use self::container::ContainerCommand;
use self::verify_certificate::VerifyCertificate;
use self::verify_proof::VerifyProof;
use crate::connection::network_pin;
use crate::local::files;
use crate::local::own_node::OwnNode;
use crate::local::place::home_of_data_dir;
use crate::outcome::{Invocation, Report, with_outcome_flags};
use crate::{ask, help};
use dgt::home::Home;
use dgt::sql_worker;

/// A permissioned blockchain ledger node.
#[derive(Debug, Parser)]
#[command(name = "dgt", version, max_term_width = help::WIDTH)]
struct Cli {
    #[command(subcommand)]
    command: Command,
    /// On by default. With --strict=false, accept a stale or incomplete read or backup.
    #[arg(long, global = true, env = "DGT_STRICT", hide_env_values = true, value_name = "BOOL")]
    #[arg(action = ArgAction::Set, num_args = 0..=1, require_equals = true, value_parser = ask::switch)]
    #[arg(default_missing_value = "true", display_order = 900)]
    strict: Option<bool>,
    /// Confirm that a network that was rolled back is no trial copy. Only protocols 1 and 2 need this.
    #[arg(long, global = true, hide = true)]
    not_a_copy: bool,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Create a node's folder with a settings file and keys, without starting the node.
    Init(init::Init),
    /// Prepare a node's folder to join a running network, or to replace one of the network's machines.
    Join(join::Join),
    /// Run a node. Without options, this runs a single-node network in ./dgt_clust/c1/dgt1.
    Start(start::Start),
    /// Show and check a node's settings.
    Config(config::Config),
    /// Create a key pair: NAME.priv and NAME.pub.
    Keygen(keygen::Keygen),
    /// Export a node's secret keys as one file, and import them into a node's folder.
    #[command(subcommand)]
    Keys(keys::Keys),
    /// Create a member's keys, record its nodes, and enrol its users.
    #[command(subcommand)]
    Member(member::Members),
    /// Create and inspect network files, which define a network and its block 0.
    #[command(subcommand)]
    Genesis(genesis::Genesis),
    /// Write the files with which a member runs its nodes, for Docker Compose or Helm.
    #[command(subcommand)]
    Deploy(deploy::Deploy),
    /// Run a whole test network on this machine.
    #[command(subcommand)]
    Testnet(testnet::Testnet),
    /// List, show and submit batches.
    Batch(batch::Batch),
    /// List and show blocks, and the votes that made them final.
    Block(block::Block),
    /// List, show and prove transactions.
    Transaction(transaction::Transaction),
    /// List and show values in the state.
    State(state::State),
    /// Run a SQL query on containers.
    Query(query::Query),
    /// Answer queries for the node that started this process.
    #[command(name = sql_worker::COMMAND, hide = true)]
    QueryWorker {
        /// The SQL file.
        file: PathBuf,
    },
    /// Show the receipts of transactions.
    Receipt(receipt::Receipt),
    /// List a node's links to its peers.
    Peer(peer::Peer),
    /// List the network's settings.
    Settings(settings::Settings),
    /// Propose changes to the network's settings and vote on them.
    Proposal(proposal::Proposal),
    /// List transaction processors, and propose to enable or pause their families.
    Processor(processor::Processor),
    /// Use policies and roles to control who may submit batches.
    Identity(identity::Identity),
    /// Show the network's clusters and validators, and propose additions, replacements or removals.
    Topology(topology::Topology),
    /// Give a running validator a new vote key.
    Rotate(rotate::Rotate),
    /// Show a node's status.
    #[command(mut_arg("fresh", |flag| flag.hide(true)))]
    Status(status::Status),
    /// Show or change the log level of a running node.
    Log(log_filter::LogFilter),
    /// Manage the tokens and roles that control access to a node's admin port.
    #[command(subcommand)]
    Operator(operator::Operators),
    /// Manage the tokens and roles with which clients log in to a node's REST interface.
    #[command(subcommand)]
    Client(client::Clients),
    /// Create, update and list wallets that hold demo tokens.
    #[command(subcommand)]
    Bgt(bgt::Bgt),
    /// Create containers (tables), and write, import, read and export their rows.
    #[command(subcommand)]
    Container(Box<ContainerCommand>),
    /// Show which members store the values of private columns, and purge erased values from a node's files.
    #[command(subcommand)]
    Private(private::Private),
    /// Write, deploy and call contracts: the members' own rules, in WebAssembly.
    #[command(subcommand)]
    Contract(Box<contract::Contracts>),
    /// Issue the network's coin, make payments, and trade the members' tokens.
    #[command(subcommand)]
    Dec(Box<dec::Dec>),
    /// Print a digest of the records in each file of a stopped node, to compare nodes and backups.
    Digest(digest::Digest),
    /// Write the records of an LMDB file as text, exactly as `mdb_dump -n` does.
    Dump(dumps::Dump),
    /// Create an LMDB file from a dump, atomically.
    Load(dumps::Load),
    /// Create, verify and restore backups of a running or stopped node.
    #[command(subcommand)]
    Backup(backup::Backup),
    /// Copy verified blocks into files, from which a replica can follow the chain offline.
    Archive(archive::Archive),
    /// Start a node from the state of a recent block, without the blocks before it.
    #[command(subcommand)]
    Snapshot(snapshot::Snapshot),
    /// Mirror the ledger into PostgreSQL, and publish rows from PostgreSQL back to the ledger.
    Feed(feed::Feed),
    /// Run a gateway, through which programs in any language write to the ledger with JSON.
    #[command(subcommand)]
    Gateway(Box<gateway::Gateway>),
    /// Export a ledger as JSON lines or CSV, from a stopped node's files or a running node.
    Export(export::Export),
    /// Run mdb_dump, mdb_load, mdb_stat or mdb_copy, with the same options as the standard LMDB tools. You can also
    /// create a link to this binary, give the link the tool's name, and run the link.
    #[command(subcommand)]
    Mdb(mdb::Mdb),
    /// Verify the chain in a stopped node's files.
    Verify(verify::Verify),
    /// Delete a stopped node's oldest blocks, after checking that an archive contains them.
    Prune(prune::Prune),
    /// Roll a stopped node back to a block that all members agreed on. The chain continues under a new network id.
    Rollback(rollback::Rollback),
    /// Continue a network without validators and members that are gone for good. Run it on each stopped node that
    /// stays, after `dgt rollback`.
    Relaunch(Box<relaunch::Relaunch>),
    /// Apply --restored or --trust-vote-store to a stopped node's next start only. Without a flag, show which of them
    /// will apply.
    NextStart(next_start::NextStart),
    /// Verify offline that a block is final, using the response from /blocks/{id}/certificate.
    VerifyCertificate(VerifyCertificate),
    /// Verify a proof offline: a proof of a state value, of a value's absence, of a transaction or of a receipt.
    VerifyProof(VerifyProof),
    /// Check that a node takes part in its network and accepts batches.
    Healthcheck(status::Healthcheck),
    /// Diagnose problems with a node and its machine, and suggest fixes.
    Doctor(Box<doctor::Doctor>),
    /// Print a completion script for a shell.
    Completions(completions::Completions),
    /// Write the manual pages.
    Man(completions::Man),
    /// Print the version.
    Version,
}

/// Runs the command line.
pub(crate) fn run() -> ExitCode {
    let mut words = std::env::args_os();
    let program = words.next().unwrap_or_default();
    let (command, invocation, home) = match mdb::Mdb::named(&program, words.collect()) {
        Some(tool) => (Command::Mdb(tool), Invocation::default(), None),
        None => parse().unwrap_or_else(|error| exit_with(&without_passwords(help::with_tips(error)))),
    };
    ending::run(&invocation, |out| match home.as_ref().and_then(Home::ownership) {
        Some(ownership) => ownership.give_new_files_of(|| execute(command, out)),
        None => execute(command, out),
    })
}

fn program() -> clap::Command {
    network_pin::offered(with_outcome_flags(Cli::command()))
}

/// Also returns the node's folder on which the command works.
fn parse() -> Result<(Command, Invocation, Option<Home>), clap::Error> {
    let mut program = program();
    let mut matches = program.try_get_matches_from_mut(std::env::args_os()).map_err(with_full_help)?;
    if let Some(url) = files::url_among_paths(&matches) {
        let advice = match matches.subcommand_name() {
            Some("backup") => {
                ". To keep a backup in a bucket, use a pipe: see docs/reference/backups.md#to-a-bucket"
            }
            _ => "",
        };
        let reason = format!("{url} is a URL, where a file or folder on this machine is expected{advice}\n");
        return Err(clap::Error::raw(ErrorKind::ValueValidation, masked(&reason)));
    }
    crate::connection::credentials::protect_user_file();
    crate::connection::credentials::note_home(&matches);
    network_pin::note(&matches);
    crate::connection::slowdown::note_flags(&matches);
    let invocation = Invocation::of(&program, &matches);
    if invocation.is_write {
        network_pin::pin_named_folder();
    } else {
        crate::connection::freshness::note_read(&matches);
    }
    let home = home_of_data_dir(&matches).or_else(|| OwnNode::noted().map(|own| own.home.clone()));
    let Cli { command, strict, not_a_copy } =
        Cli::from_arg_matches_mut(&mut matches).map_err(|error| error.format(&mut program))?;
    ask::set_strict(strict);
    crate::writing::governance::set_not_a_copy(not_a_copy);
    Ok((command, invocation, home))
}

/// clap returns help as an error. This replaces its plain help with that of [`help`], which no other run has to build.
fn with_full_help(error: clap::Error) -> clap::Error {
    if ![ErrorKind::DisplayHelp, ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand].contains(&error.kind())
    {
        return error;
    }
    let program = if std::env::args_os().len() <= 1 {
        help::for_beginners(program())
    } else {
        help::grouped(help::annotated(program()))
    };
    program.try_get_matches().err().unwrap_or(error)
}

/// Ends the process with clap's own exit code, for invalid usage, --help or --version.
fn exit_with(error: &clap::Error) -> ! {
    if error.use_stderr() {
        let words: Vec<_> = std::env::args_os().collect();
        let text = error.to_string();
        let message = text.trim_start_matches("error: ").trim_end();
        ending::report_usage(&Invocation::despite_error(program(), &words), message);
    }
    error.exit()
}

/// Masks the passwords and private keys in the arguments that an error quotes.
fn without_passwords(mut error: clap::Error) -> clap::Error {
    let arguments = Vec::from_iter(std::env::args_os().map(|it| it.to_string_lossy().into_owned()));
    if error.use_stderr() && error.to_string().contains("PRIVATE KEY-----") {
        let reason = "an argument is a private key. Save the key in a file, and give that file's path\n";
        return clap::Error::raw(ErrorKind::ValueValidation, reason);
    }
    for kind in [ContextKind::InvalidValue, ContextKind::InvalidArg, ContextKind::InvalidSubcommand] {
        let Some(ContextValue::String(quoted)) = error.get(kind) else { continue };
        // A list may have been split inside a password, which only the whole argument reveals.
        let is_split = |whole: &&String| {
            quoted.contains([':', '@'])
                && whole.contains(',')
                && whole.contains(quoted)
                && masked(whole) != **whole
        };
        let shown = masked(arguments.iter().find(is_split).unwrap_or(quoted));
        error.insert(kind, ContextValue::String(shown));
    }
    error
}

fn execute(command: Command, out: &mut dyn Write) -> Result<Report> {
    if let Command::Status(_)
    | Command::Healthcheck(_)
    | Command::Doctor(_)
    | Command::Testnet(_)
    | Command::Join(_)
    | Command::Rotate(_) = command
    {
        crate::connection::freshness::examine_nodes();
    }
    match command {
        Command::Init(init) => init.run(out).map(Report::from),
        Command::Join(join) => join.run(out).map(Report::from),
        Command::Start(start) => start.run().map(Report::from),
        Command::Config(config) => config.run(out).map(Report::from),
        Command::Keygen(keygen) => keygen.run(out).map(Report::from),
        Command::Keys(keys) => keys.run(out).map(Report::from),
        Command::Member(member) => member.run(out),
        Command::Gateway(gateway) => gateway.run(out).map(Report::from),
        Command::Genesis(genesis) => genesis.run(out).map(Report::from),
        Command::Deploy(deploy) => deploy.run(out).map(Report::from),
        Command::Testnet(testnet) => testnet.run(out).map(Report::from),
        Command::Batch(batch) => batch.run(out),
        Command::Block(block) => block.run(out).map(Report::from),
        Command::Transaction(transaction) => transaction.run(out).map(Report::from),
        Command::State(state) => state.run(out).map(Report::from),
        Command::Query(query) => query.run(out).map(Report::from),
        Command::QueryWorker { file } => {
            sql_worker::serve(&file, out, || std::process::exit(0)).map(Report::from)
        }
        Command::Receipt(receipt) => receipt.run(out).map(Report::from),
        Command::Peer(peer) => peer.run(out).map(Report::from),
        Command::Settings(settings) => settings.run(out).map(Report::from),
        Command::Proposal(proposal) => proposal.run(out),
        Command::Processor(processor) => processor.run(out),
        Command::Identity(identity) => identity.run(out),
        Command::Topology(topology) => topology.run(out),
        Command::Rotate(rotate) => rotate.run(out),
        Command::Status(status) => status.run(out).map(Report::from),
        Command::Log(log) => log.run(out).map(Report::from),
        Command::Operator(operator) => operator.run(out).map(Report::from),
        Command::Client(client) => client.run(out).map(Report::from),
        Command::Bgt(bgt) => bgt.run(out),
        Command::Container(container) => container.run(out),
        Command::Private(private) => private.run(out).map(Report::from),
        Command::Contract(contract) => contract.run(out, dec::call_approval::send),
        Command::Dec(dec) => dec.run(out),
        Command::Digest(digest) => digest.run(out).map(Report::from),
        Command::Dump(dump) => dump.run(out).map(Report::from),
        Command::Load(load) => load.run(out).map(Report::from),
        Command::Backup(backup) => backup.run(out).map(Report::from),
        Command::Archive(archive) => archive.run(out).map(Report::from),
        Command::Snapshot(snapshot) => snapshot.run(out).map(Report::from),
        Command::Feed(feed) => feed.run(out).map(Report::from),
        Command::Export(export) => export.run(out).map(Report::from),
        Command::Mdb(mdb) => mdb.run(out).map(Report::from),
        Command::Verify(verify) => verify.run(out).map(Report::from),
        Command::Prune(prune) => prune.run(out).map(Report::from),
        Command::Rollback(rollback) => rollback.run(out).map(Report::from),
        Command::Relaunch(relaunch) => relaunch.run(out).map(Report::from),
        Command::NextStart(next) => next.run(out).map(Report::from),
        Command::VerifyCertificate(verify) => verify.run(out).map(Report::from),
        Command::VerifyProof(verify) => verify.run(out),
        Command::Healthcheck(healthcheck) => healthcheck.run(out).map(Report::from),
        Command::Doctor(doctor) => doctor.run(out).map(Report::from),
        Command::Completions(completions) => completions.run(out, program()).map(Report::from),
        Command::Man(man) => man.run(out, help::annotated(program())).map(Report::from),
        Command::Version => Ok(writeln!(out, "dgt {}", env!("CARGO_PKG_VERSION"))?.into()),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::Cli;
    use crate::help::{GROUPS, named_and_guessed};

    #[test]
    fn each_visible_command_is_in_exactly_one_group_of_the_help() {
        let program = Cli::command();
        let visible = program.get_subcommands().filter(|command| !command.is_hide_set());
        let mut visible: Vec<&str> = visible.map(clap::Command::get_name).chain(["help"]).collect();
        let mut grouped: Vec<&str> = GROUPS.iter().flat_map(|(_, names)| names.split(' ')).collect();
        visible.sort_unstable();
        grouped.sort_unstable();
        assert_eq!(grouped, visible);
    }

    /// Whether the words are a command, which its flags may follow.
    fn exists(program: &clap::Command, words: &str) -> bool {
        let found = words.split(' ').try_fold(program, |command, word| match word.strip_prefix("--") {
            Some(flag) => command.get_arguments().any(|it| it.get_long() == Some(flag)).then_some(command),
            None => command.find_subcommand(word),
        });
        found.is_some()
    }

    #[test]
    fn tips_and_neighbours_name_real_commands_and_no_guess_is_one() {
        let mut program = super::program();
        // This gives the subcommands their inherited flags.
        program.build();
        let (named, guessed) = named_and_guessed();
        assert!(named.contains(&"backup restore".to_owned()) && guessed.contains(&"restore"));
        for command in named {
            assert!(exists(&program, &command), "there is no `dgt {command}`");
        }
        for guess in guessed {
            assert!(!exists(&program, guess), "`dgt {guess}` exists, so its tip never shows");
            let parent = guess.rsplit_once(' ').map(|(parent, _)| parent);
            assert!(parent.is_none_or(|it| exists(&program, it)), "`dgt {guess}` fails at an earlier word");
        }
    }
}
