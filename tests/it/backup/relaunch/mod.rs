//! Tests `dgt relaunch` on networks of real nodes.

mod common;
mod crossing;
mod departed;
mod guide;
mod interruptions;
mod long;
mod mistakes;
mod outsiders;
