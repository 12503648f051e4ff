//! The syntax of a node's address.

use std::net::Ipv6Addr;

use ledger_types::{Protocol, Rule};

/// The maximum length of a DNS name, without its final dot.
const HOST_BYTES: usize = 253;

/// Whether the text is `HOST:PORT`, where the host is a DNS name, an IPv4 address, or an IPv6 address in brackets.
/// A name may end with a dot.
pub fn is_endpoint(text: &str) -> bool {
    text.rsplit_once(':').is_some_and(|(host, port)| is_host(host) && is_port(port))
}

/// The first protocol that knows the syntax of this valid address.
pub fn endpoint_since(address: &str) -> Protocol {
    if address.contains(".:") { Rule::FinalDotInHosts.since() } else { Protocol::V1 }
}

pub(crate) fn check_endpoint(name: &str, address: &str, protocol: Protocol) -> Result<(), String> {
    // Limit the total length too, because a port may have any number of leading zeros.
    let is_valid = address.len() <= HOST_BYTES + ":65535".len() && is_endpoint(address);
    (is_valid && protocol >= endpoint_since(address))
        .then_some(())
        .ok_or_else(|| format!("The address of {name} is not HOST:PORT"))
}

fn is_host(host: &str) -> bool {
    match host.strip_prefix('[') {
        Some(rest) => rest.strip_suffix(']').is_some_and(|address| address.parse::<Ipv6Addr>().is_ok()),
        None => {
            let is_label = |label: &str| {
                !label.is_empty()
                    && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
            };
            let name = host.strip_suffix('.').unwrap_or(host);
            name.len() <= HOST_BYTES && name.split('.').all(is_label)
        }
    }
}

fn is_port(port: &str) -> bool {
    port.bytes().all(|byte| byte.is_ascii_digit()) && port.parse::<u16>().is_ok_and(|port| port != 0)
}
