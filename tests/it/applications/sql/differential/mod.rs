//! Compares dgt's SQL with PostgreSQL's. Nothing here starts a server: the caller supplies [`Engines`].

mod answers;
pub(crate) mod fixed;
pub(crate) mod generator;
mod tables;
pub(crate) mod tpch;
pub(crate) mod verdict;

pub(crate) use answers::{Answer, Engines, Rows};
pub(crate) use tables::Table;

use super::Random;

fn pick<T: Clone>(random: &mut Random, items: &[T]) -> T {
    items[random.index(items.len())].clone()
}
