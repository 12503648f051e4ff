//! The component port of a node in this process, used over real sockets.

mod clients;
mod common;
mod floods;
mod framing;
mod java;
mod processors;
mod reads;
mod sdk;
mod setting;
mod subscribers;
