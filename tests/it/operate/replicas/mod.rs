//! Tests that run replicas and archives as real processes.

mod circle;
mod common;
mod faults;
mod files;
mod gateways;
mod recipes;
mod serving;
mod long {
    mod vanishing;
}
