//! `dgt dump` and `dgt load`: convert an LMDB file to and from text.

mod dump;
mod load;

pub(super) use dump::Dump;
pub(super) use load::Load;
