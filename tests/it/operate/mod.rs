//! Setting up nodes and networks, and running them.

mod admin_port;
mod aged;
mod budgets;
mod careless_administrator;
mod dashboard;
mod debian;
mod deploy;
mod docker;
mod doctor;
mod following_doctor;
mod full_site;
mod hsm;
mod idle;
mod kubernetes;
mod login;
mod membership;
mod memory_limit;
mod monitoring;
mod month;
mod platforms;
mod proposals;
mod proxies;
mod replicas;
mod service_record;
mod tls;
mod users;
