//! The scenarios that `.ci/long` runs. Each has a cluster of its own.

mod companies;
mod login;
mod outage;
mod restoring;
mod upgrade;
