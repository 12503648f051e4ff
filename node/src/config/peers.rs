//! Parses and formats the addresses of other validators: `c1-2=HOST:PORT,a2=HOST:PORT`.

use ledger_types::ValidatorId;
use txfamilies::topology::is_endpoint;

/// Parses a list of validators and their endpoints. An empty string yields an empty list. The names are checked against
/// the network file later.
pub fn parse_peers(text: &str) -> Result<Vec<(String, String)>, String> {
    let mut peers: Vec<(String, String)> = Vec::new();
    for part in text.split(',').filter(|_| !text.is_empty()) {
        let (name, endpoint) = part
            .split_once('=')
            .map(|(name, endpoint)| (name.trim(), endpoint))
            .filter(|(name, _)| !name.is_empty())
            .ok_or_else(|| format!("{part:?} is not NAME=HOST:PORT, for example c1-2=10.0.0.2:8102"))?;
        if peers.iter().any(|(other, _)| other == name) {
            return Err(format!("{name} appears twice"));
        }
        let endpoint = parse_endpoint(endpoint).map_err(|reason| format!("{name}: {reason}"))?;
        peers.push((name.to_owned(), endpoint));
    }
    Ok(peers)
}

/// Formats a list of peers in the syntax that [`parse_peers`] accepts.
pub fn format_peers(peers: &[(String, String)]) -> String {
    peers.iter().map(|(peer, endpoint)| format!("{peer}={endpoint}")).collect::<Vec<_>>().join(",")
}

/// Parses `HOST:PORT`, where the host is a DNS name, an IPv4 address, or an IPv6 address in brackets.
pub fn parse_endpoint(text: &str) -> Result<String, String> {
    let text = text.trim();
    is_endpoint(text).then(|| text.to_owned()).ok_or_else(|| {
        format!("{text:?} is not HOST:PORT, for example node2.example:8102, 10.0.0.2:8102 or [fd00::2]:8102")
    })
}

/// Parses a name such as `c1-1`. Only the exact form that [`ValidatorId`] displays is accepted, so `c01-1` is invalid.
pub fn parse_validator(name: &str) -> Option<ValidatorId> {
    let (cluster, node) = name.strip_prefix('c')?.split_once('-')?;
    let index = |text: &str| text.parse::<u16>().ok()?.checked_sub(1);
    let validator = ValidatorId { cluster: index(cluster)?, node: index(node)? };
    (validator.to_string() == name).then_some(validator)
}
