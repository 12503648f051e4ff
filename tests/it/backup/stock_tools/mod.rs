//! The way through LMDB's own tools and back, and the checks of the files that come of it.

mod as_root;
mod loops;
mod maps;
mod refusals;
