//! The families that the members define in settings: external families and contracts. For the commands that propose,
//! review and check these definitions.

mod amounts;
mod code;
mod defined;
mod escrow;
mod needs;
mod permitted;
mod review;
mod rust_types;
mod tables;

pub(super) use amounts::TypedAmount;
pub(super) use code::Code;
pub(super) use defined::{Families, contract_named, suggestion};
pub(super) use needs::Needs;
pub(super) use permitted::unpermitted;
pub(super) use review::{Review, fields, print_facts};
pub(super) use tables::{blocked, slot_of};
