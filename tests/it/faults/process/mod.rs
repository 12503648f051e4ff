//! Process-level faults: unread output, a hanging system resolver, panicking and hanging threads.

mod panics;
mod resolver;
mod shim;
mod stall;
mod unread;
