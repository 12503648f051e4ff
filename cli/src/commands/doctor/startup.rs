//! Finds the settings and variables with which a start would be refused. It calls the checks of the start itself, so
//! the `dgt doctor` of a new release shows before an upgrade what that release will refuse.

use super::report::Finding;
use crate::local::node_flags::environment;
use dgt::config::{ResolvedSettings, unknown_variables};
use dgt::exposure;
use dgt::home::Home;
use dgt::home::last_settings::LastSettings;

pub(super) fn findings(home: &Home, resolved: &ResolvedSettings, is_running: bool) -> Vec<Finding> {
    let unknown = |variable| {
        let what = format!("the environment variable {variable} is not a known setting");
        Finding::error(what, "correct its name, or remove it")
    };
    let mut findings: Vec<Finding> = unknown_variables(environment()).into_iter().map(unknown).collect();
    // A running node's service may have flags and variables that this process lacks.
    let settings = if is_running { LastSettings::complete(home, resolved) } else { resolved.settings.clone() };
    findings.extend(exposure::refusals(home, &settings).into_iter().map(Finding::from));
    // Not an error, because the last start had the login, and the next one probably gets it from the same place.
    if !is_running && let Err(refusal) = LastSettings::check_login(home, &settings) {
        let what = format!(
            "the node will not start with these settings, unless flags or environment variables add to them: {}",
            refusal.what
        );
        findings.push(Finding::warning(what, refusal.fix));
    }
    findings
}
