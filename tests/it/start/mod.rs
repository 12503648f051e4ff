//! The first steps: a first node, the first examples, and a test network.

mod examples;
mod first_start;
mod genesis;
mod pages;
mod saved_states;
mod testnet;
