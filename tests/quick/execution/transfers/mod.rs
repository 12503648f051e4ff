//! The records of transfer ids, on a ledger with real files. `txfamilies/tests/families/dec` has the rules that need none.

mod access;
mod bank;
mod compatibility;
mod repeats;
