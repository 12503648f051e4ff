//! Selects the mutant that is active on the current thread.

use std::cell::Cell;

thread_local! {
    static ON: Cell<Option<&'static str>> = const { Cell::new(None) };
}

/// Activates one mutant on this thread and deactivates all others. With `None`, the crate behaves like the original.
pub fn set(name: Option<&'static str>) {
    ON.set(name);
}

pub fn is_on(name: &'static str) -> bool {
    ON.get() == Some(name)
}
