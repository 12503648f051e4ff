//! Checks who can change a network, before a member starts its node with the network file.

use genesis::NetworkFile;

use super::report::Finding;
use crate::proposals::setting_slips::{judging, without_effect};
use dgt::config::Settings;
use dgt::home::Home;
use dgt::home::keys::{KeyFiles, read_public};
use dgt::home::unused::has_ledger;

/// Finds nothing for a network that may be running: votes may have changed what its file says.
pub(super) fn control(home: &Home, settings: &Settings, network: &NetworkFile) -> Vec<Finding> {
    let is_founding = settings.follow.is_empty() && settings.join.is_empty() && !has_ledger(&home.data());
    if !is_founding {
        return Vec::new();
    }
    let fix = "read `dgt genesis show`; unless the members agreed on this, request another network file";
    let keys = &network.settings().authorized_keys;
    // The nodes of a test network have no admin keys of their own.
    let own = read_public(&KeyFiles::new(&home.keys(), "admin").public).ok();
    let absent = own.filter(|own| !keys.contains(own));
    let mut findings = Vec::from_iter(absent.map(|own| {
        Finding::warning(format!("this node's admin key, {own}, has no vote on the network's settings"), fix)
    }));
    if network.settings().approval_threshold == 1 && (keys.len() > 1 || absent.is_some()) {
        let what = "one admin key alone can change every setting and replace every validator";
        findings.push(Finding::warning(what, fix));
    }
    let ignored = network
        .settings()
        .other
        .iter()
        .filter_map(|(key, value)| without_effect(key, value, judging(network.settings(), key)));
    findings.extend(ignored.map(|what| Finding::warning(what, "do not rely on it")));
    findings
}
