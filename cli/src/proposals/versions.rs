//! Which validators know a protocol, by the versions that they report.

use anyhow::Result;
use dgt_client::api::NodeState;
use ledger_types::{Protocol, Quorum, ValidatorId, setting};

use crate::connection::client::Connection;
use crate::membership::read_membership;
use dgt::home::names;

const RELEASES: &str = include_str!("../../releases.txt");
const OWN: &str = env!("CARGO_PKG_VERSION");

/// The version of the previous release, and the newest protocol that it supports. Nodes link with no older release.
fn previous_release() -> (&'static str, u64) {
    let mut columns = RELEASES.lines().next_back().unwrap_or_default().split_whitespace().skip(1);
    let version = columns.next();
    let protocol = columns.next().and_then(|number| number.parse::<u64>().ok());
    version.zip(protocol).expect("invariant: the last line has a version and a protocol")
}

/// Whether a version of dgt supports the protocol with this number. `None` if this version cannot tell.
pub(super) fn supports(version: &str, number: u64) -> Option<bool> {
    let asked = series(version)?;
    let known = [previous_release(), (OWN, Protocol::NEWEST.number())];
    match known.into_iter().find(|(release, _)| series(release) == Some(asked)) {
        Some((_, newest)) => Some(number <= newest),
        // Old rules stay in later versions.
        None => (asked > series(OWN)? && number <= Protocol::NEWEST.number()).then_some(true),
    }
}

/// The major and the minor number. A patch release adds no protocol.
fn series(version: &str) -> Option<(u64, u64)> {
    let mut numbers = version.split('.').map(|part| part.parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// Describes the programs that stop at the protocol `number`. No node knows their versions, except those of validators.
pub(super) fn stopping_programs(number: u64) -> String {
    format!(
        "upgrade the programs that do not support {}={number} before it takes effect. Nodes, replicas and feeds that \
         do not support the protocol stop",
        setting::PROTOCOL
    )
}

/// The version of a validator, if `node` knows it.
fn version_of(node: &NodeState, id: ValidatorId) -> Option<&str> {
    match node.links.iter().find(|link| link.validator == id.to_string()) {
        Some(link) => link.version.as_deref(),
        None => (node.name == id.to_string()).then_some(node.version.as_str()),
    }
}

/// Warns of the validators that would or might stop if the network raised its protocol to `number`. Also returns whether
/// one is known to stop.
pub(super) fn warnings(connection: &Connection, number: u64) -> Result<(Vec<String>, bool)> {
    let committee = read_membership(connection)?.committee;
    let node = connection.node_state()?;
    let (mut able, mut old, mut unknown) = (Vec::new(), Vec::new(), Vec::new());
    for (id, _) in committee.validators() {
        match version_of(&node, id).and_then(|version| Some((version, supports(version, number)?))) {
            Some((_, true)) => able.push(id),
            Some((version, false)) => old.push(format!("{} has {version}", names::both(&committee, id))),
            None => unknown.push(id),
        }
    }
    let vote = format!("{}={number}", setting::PROTOCOL);
    let mut warnings = Vec::new();
    if !old.is_empty() {
        warnings
            .push(format!("validators whose version does not support {vote} will stop: {}", old.join(", ")));
    }
    if !unknown.is_empty() {
        let advice = match node.following {
            Some(_) => "This node does not vote, so query a validator with --url",
            None => "`dgt status` shows the versions that this node knows",
        };
        let names = names::list(&committee, unknown.into_iter());
        warnings.push(format!("it is unknown whether these validators support {vote}: {names}. {advice}"));
    }
    if !Quorum::of(&committee).is_met_by(able) {
        warnings.push(
            "without them there is no quorum: if they stop, the network commits nothing until they are upgraded"
                .to_owned(),
        );
    }
    Ok((warnings, !old.is_empty()))
}

#[cfg(test)]
mod tests {
    use super::{OWN, Protocol, previous_release, supports};

    #[test]
    fn a_version_supports_the_protocols_up_to_its_newest() {
        for (version, newest) in [previous_release(), (OWN, Protocol::NEWEST.number())] {
            assert_eq!(supports(version, newest), Some(true), "{version}");
            assert_eq!(supports(version, newest + 1), Some(false), "{version}");
        }
    }

    #[test]
    fn a_later_version_supports_the_known_protocols_and_an_earlier_one_is_unknown() {
        let newest = Protocol::NEWEST.number();
        assert_eq!([supports("99.0.0", newest), supports("99.0.0", newest + 1)], [Some(true), None]);
        assert_eq!(supports("0.0.1", newest), None);
    }
}
