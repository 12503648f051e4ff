//! Runs real transaction processors, which use Sawtooth's unmodified SDKs, beside real nodes.

mod block_info;
mod common;
mod life;
mod misbehaving;
mod outvoted;
mod page;
mod long {
    mod rust_sdk;
}
