//! `dgt feed`, with real nodes and PostgreSQL servers.

mod amounts;
mod catching_up;
mod completeness;
mod faults;
mod gateways;
mod history;
mod holders;
mod money;
mod page;
mod parameters;
mod partitions;
mod past;
mod publications;
mod publishing;
mod quotients;
mod references;
mod refusals;
mod rollback;
mod tables;
mod waiting;
mod zones;
mod long {
    mod connecting;
    mod vanishing;
}
