//! The connection to a node's REST interface and admin port: addresses, logins, the pinned network, fresh reads, paging,
//! retries, and the batches whose outcome is not known yet.

pub(super) mod admin_client;
pub(super) mod chosen_block;
pub(super) mod client;
pub(super) mod credentials;
pub(super) mod decodable;
pub(super) mod freshness;
pub(super) mod known_networks;
pub(super) mod network_pin;
pub(super) mod pages;
pub(super) mod settings;
pub(super) mod signing_network;
pub(super) mod slowdown;
pub(super) mod sources;
pub(super) mod url_flag;
