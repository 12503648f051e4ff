//! Process-level faults: unread output, a hanging system resolver, panicking threads.

mod panics;
mod resolver;
mod shim;
mod unread;
