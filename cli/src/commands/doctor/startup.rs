//! Finds the settings and variables with which a start would be refused. It calls the checks of the start itself, so
//! the `dgt doctor` of a new release shows before an upgrade what that release will refuse.

use super::report::Finding;
use crate::local::node_flags::environment;
use dgt::config::{ResolvedSettings, unknown_variables};
use dgt::exposure;
use dgt::home::Home;
use dgt::home::last_settings::LastSettings;
use dgt::home::refusal::Refusal;

pub(super) fn findings(home: &Home, resolved: &ResolvedSettings, is_running: bool) -> Vec<Finding> {
    let mut findings: Vec<Finding> = Vec::new();
    for variable in unknown_variables(environment()) {
        let what = format!("the environment variable {variable} is not a known setting");
        findings.push(Finding::error(what, "correct its name, or remove it"));
    }
    // The node's service may have flags and variables that this process lacks. The last start has recorded them.
    let with_recorded = exposure::refusals(home, &LastSettings::complete(home, resolved));
    if is_running {
        findings.extend(with_recorded.into_iter().map(Finding::from));
        return findings;
    }
    findings.extend(LastSettings::check_login(home, &resolved.settings).err().map(unless_added));
    for refusal in exposure::refusals(home, &resolved.settings) {
        findings.push(if with_recorded.is_empty() { unless_added(refusal) } else { refusal.into() });
    }
    findings
}

/// Not an error, because the last start had the missing setting, and the next one may get it from the same place.
fn unless_added(Refusal { what, fix, .. }: Refusal) -> Finding {
    let what = format!(
        "the node will not start with these settings, unless flags or environment variables add to them: {what}"
    );
    Finding::warning(what, fix)
}
