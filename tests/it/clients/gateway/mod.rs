//! `dgt gateway`, as its operator and its callers see it.
mod attempts;
mod bank;
mod ids;
mod orders;
mod pages;
mod payees;
mod server_login;
mod server_routes;
mod server_setup;
mod steps;
mod streams;
mod tap;
mod waiting;
