//! What a runaway job costs four companies that have a budget, and the committee's page docs/operate/budgets.md.

mod companies;
mod job;
mod page;
mod prometheus;
mod trial;
mod long {
    mod loads;
}
