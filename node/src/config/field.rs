//! Parses and formats the values of settings, according to each setting's type.

use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use api::Cors;
use ledger_types::PublicKey;

use super::acceptance::Acceptance;
use super::issuers::Issuers;
use super::peers::{format_peers, parse_endpoint, parse_peers};
use super::settings::LogFormat;
use crate::log;
use crate::network::Transport;
use crate::runs::{ChainSource, Checkpoint};

/// A typed reference to the value of a setting.
pub(crate) enum Field<'a> {
    Address(&'a mut SocketAddr),
    OptionalAddress(&'a mut Option<SocketAddr>),
    ZeroMqAddress(&'a mut Option<SocketAddr>),
    Ip(&'a mut Option<IpAddr>),
    Hosts(&'a mut Vec<String>),
    Endpoint(&'a mut Option<String>),
    Transport(&'a mut Transport),
    Peers(&'a mut Vec<(String, String)>),
    Sources(&'a mut Vec<ChainSource>),
    Checkpoint(&'a mut Option<Checkpoint>),
    Member(&'a mut Option<PublicKey>),
    Acceptance(&'a mut Acceptance),
    Issuers(&'a mut Issuers),
    Number(&'a mut usize),
    Millis(&'a mut Duration),
    Switch(&'a mut bool),
    Cors(&'a mut Cors),
    Format(&'a mut LogFormat),
    Path(&'a mut Option<PathBuf>),
    Level(&'a mut String),
    Text(&'a mut String),
}

impl Field<'_> {
    /// Whether the value is written as an integer in TOML.
    pub(super) fn is_number(&self) -> bool {
        matches!(self, Self::Number(_) | Self::Millis(_))
    }

    /// Whether the value is a string in TOML.
    pub(super) fn is_string(&self) -> bool {
        !self.is_number() && !matches!(self, Self::Switch(_) | Self::Issuers(_))
    }

    /// The value as text, without quotes.
    pub(super) fn text(&self) -> String {
        match self {
            Self::Address(address) => address.to_string(),
            Self::OptionalAddress(address) | Self::ZeroMqAddress(address) => {
                address.map(|address| address.to_string()).unwrap_or_default()
            }
            Self::Ip(ip) => ip.map(|ip| ip.to_string()).unwrap_or_default(),
            Self::Hosts(names) => names.join(","),
            Self::Endpoint(endpoint) => endpoint.as_deref().unwrap_or_default().to_owned(),
            Self::Transport(transport) => transport.to_string(),
            Self::Peers(peers) => format_peers(peers),
            Self::Sources(sources) => sources.iter().map(ToString::to_string).collect::<Vec<_>>().join(","),
            Self::Checkpoint(checkpoint) => checkpoint.map(|it| it.to_string()).unwrap_or_default(),
            Self::Member(key) => key.map(|it| it.to_string()).unwrap_or_default(),
            Self::Acceptance(acceptance) => acceptance.to_string(),
            Self::Issuers(issuers) => issuers.to_string(),
            Self::Number(number) => number.to_string(),
            Self::Millis(time) => time.as_millis().to_string(),
            Self::Switch(is_on) => is_on.to_string(),
            Self::Cors(Cors::Off) => "off".to_owned(),
            Self::Cors(Cors::Any) => "any".to_owned(),
            Self::Cors(Cors::Origins(origins)) => origins.join(","),
            Self::Format(format) => format.to_string(),
            Self::Path(path) => path.as_ref().map(|path| path.display().to_string()).unwrap_or_default(),
            Self::Level(text) | Self::Text(text) => text.to_string(),
        }
    }

    /// Parses and sets the value. A number must be within `range`.
    pub(super) fn set(self, text: &str, range: &RangeInclusive<u64>) -> Result<(), String> {
        match self {
            Self::Address(address) => *address = parse_address(text)?,
            Self::OptionalAddress(address) => {
                *address = (!text.is_empty()).then(|| parse_address(text)).transpose()?;
            }
            Self::ZeroMqAddress(address) => {
                *address = (!text.is_empty()).then(|| parse_zeromq_address(text)).transpose()?;
            }
            Self::Ip(ip) => *ip = parse_ip(text)?,
            Self::Hosts(names) => *names = parse_hosts(text)?,
            Self::Endpoint(endpoint) => {
                *endpoint = (!text.is_empty()).then(|| parse_endpoint(text)).transpose()?;
            }
            Self::Transport(transport) => *transport = text.parse()?,
            Self::Peers(peers) => *peers = parse_peers(text)?,
            Self::Sources(sources) => {
                *sources = text.split_terminator(',').map(str::parse).collect::<Result<_, _>>()?;
            }
            Self::Checkpoint(checkpoint) => {
                *checkpoint = (!text.is_empty()).then(|| text.parse()).transpose()?;
            }
            Self::Member(key) => {
                let parsed = (!text.is_empty()).then(|| text.trim().to_ascii_lowercase().parse()).transpose();
                *key =
                    parsed.map_err(|_| "expected the member's public key, as `dgt member list` shows it")?;
            }
            Self::Acceptance(acceptance) => {
                *acceptance = text.parse::<Acceptance>().map_err(|error| error.to_string())?;
            }
            Self::Issuers(issuers) => *issuers = Issuers::parse(text).map_err(|error| error.to_string())?,
            Self::Number(number) => {
                let value = parse_number(text, range)?;
                *number = usize::try_from(value).map_err(|_| "too large for this machine")?;
            }
            Self::Millis(time) => *time = Duration::from_millis(parse_number(text, range)?),
            Self::Switch(is_on) => *is_on = text.parse().map_err(|_| "expected true or false")?,
            Self::Cors(cors) => *cors = parse_cors(text)?,
            Self::Format(format) => *format = text.parse()?,
            Self::Path(path) => *path = (!text.is_empty()).then(|| PathBuf::from(text)),
            Self::Level(level) => {
                log::parse_filter(text)?;
                text.clone_into(level);
            }
            Self::Text(value) => text.trim().clone_into(value),
        }
        Ok(())
    }
}

fn parse_address(text: &str) -> Result<SocketAddr, String> {
    text.parse().map_err(|_| "expected IP:PORT, for example 127.0.0.1:8108".to_owned())
}

/// Accepts brackets, in which Compose writes an IPv6 address.
fn parse_ip(text: &str) -> Result<Option<IpAddr>, &'static str> {
    if text.is_empty() {
        return Ok(None);
    }
    let ip =
        text.trim_matches(['[', ']']).parse().map_err(|_| "expected an IP address, such as 127.0.0.1")?;
    Ok(Some(ip))
}

/// A name with a port, a scheme or a wildcard would never match.
fn parse_hosts(text: &str) -> Result<Vec<String>, &'static str> {
    let names: Vec<&str> = text.split(',').map(str::trim).filter(|name| !name.is_empty()).collect();
    let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
    if !names.iter().all(|name| name.bytes().all(is_valid)) {
        return Err("expected host names without ports or wildcards, such as ledger,ledger.example");
    }
    Ok(names.into_iter().map(str::to_owned).collect())
}

/// Also accepts the spellings of Sawtooth's settings, except names of interfaces.
fn parse_zeromq_address(text: &str) -> Result<SocketAddr, String> {
    let text = text.strip_prefix("tcp://").unwrap_or(text);
    let address = match text.split_once(':') {
        Some(("localhost", port)) => format!("127.0.0.1:{port}").parse(),
        Some(("*", port)) => format!("0.0.0.0:{port}").parse(),
        _ => text.parse(),
    };
    let advice =
        if text.starts_with("eth") { "; in a Docker container, write 0.0.0.0 instead of eth0" } else { "" };
    address
        .map_err(|_| format!("expected IP:PORT or tcp://IP:PORT, for example tcp://127.0.0.1:4004{advice}"))
}

fn parse_number(text: &str, range: &RangeInclusive<u64>) -> Result<u64, String> {
    let number = text.parse().ok().filter(|number| range.contains(number));
    number.ok_or_else(|| format!("expected a number from {} to {}", range.start(), range.end()))
}

fn parse_cors(text: &str) -> Result<Cors, String> {
    match text {
        "off" => return Ok(Cors::Off),
        "any" => return Ok(Cors::Any),
        _ => {}
    }
    let origins: Vec<String> = text.split(',').map(|origin| origin.trim().to_owned()).collect();
    match origins.iter().all(|origin| is_origin(origin)) {
        true => Ok(Cors::Origins(origins)),
        false => Err("expected `off`, `any`, or origins such as https://wallet.example".to_owned()),
    }
}

/// Whether `text` is an origin in the form that browsers send: a scheme, a host and an optional port.
fn is_origin(text: &str) -> bool {
    let host = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    host.is_some_and(|host| {
        !host.is_empty() && host.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'/')
    })
}
