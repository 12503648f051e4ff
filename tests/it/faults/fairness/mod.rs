//! The pool on real nodes: no key, queue or failure keeps other batches waiting.

mod common;
mod floods;
mod order;
mod rests;
mod signers;
mod stranded;
