//! The libraries, and programs that use REST.

mod chain_time;
mod crowds;
mod docs_page;
mod embedded_node;
mod events;
mod gateway;
mod guarantees;
mod idempotency_route;
mod java_and_go;
mod javascript;
mod lingering;
mod load_balancer;
mod load_generator;
mod many_calls;
mod members;
mod openapi;
mod pinned;
mod proxied;
mod python;
mod rust;
mod settled_instants;
mod verdicts;
mod without_library;
