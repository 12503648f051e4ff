//! A node's files: backups, restores and rollbacks, and the ways to keep a large ledger.

mod data_files;
mod dumps;
mod hurried;
mod large_ledgers;
mod mdb_commands;
mod moved_validators;
mod new_machines;
mod old_committees;
mod old_folders;
mod only_validator;
mod outdated_bundle;
mod pruning;
mod relaunch;
mod replayed_batches;
mod restoring;
mod rollback;
mod running_nodes;
mod serving_snapshots;
mod sets;
mod snapshots;
mod start_messages;
mod stock_tools;
mod streams;
mod unvoted;
mod vote_store;
