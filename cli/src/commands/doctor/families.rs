//! Checks that a running node has the transaction processors that its network needs.

use dgt_client::api::{NodeState, ProcessorFamily, ProcessorState};
use ledger_types::external::check_cased_name;

use super::report::Finding;
use crate::reading::node_status::last_failure;

/// How long a failure is reported.
const RECENT_MS: u64 = 10 * 60 * 1000;

pub(super) fn findings(node: &NodeState) -> Vec<Finding> {
    let of_family =
        |family| [unserved(node, family), outvoted(family).or_else(|| failed(node, family)), idle(family)];
    node.processors.iter().flat_map(of_family).flatten().collect()
}

fn unserved(node: &NodeState, family: &ProcessorFamily) -> Option<Finding> {
    let ProcessorFamily { name, registered, unserved_versions: versions, .. } = family;
    if versions.is_empty() {
        return None;
    }
    let (cause, fix) = if !node.has_component_port {
        (
            "the component port is closed".to_owned(),
            "set component.address, restart the node, and start the processor",
        )
    } else if registered.iter().any(|it| versions.contains(&it.version)) {
        (
            "its processor is connected, but does not respond".to_owned(),
            "read the processor's log, and restart it",
        )
    } else if registered.is_empty() {
        (
            "no processor has registered".to_owned(),
            "start the processor, and let it connect to component.address",
        )
    } else {
        let others = Vec::from_iter(registered.iter().map(|it| it.version.as_str())).join(", ");
        (
            format!("processors have registered only for {others}"),
            "start a processor for each enabled version, or remove a version with `dgt proposal create`",
        )
    };
    Some(Finding::error(format!("this node cannot run {name} {}: {cause}", versions.join(", ")), fix))
}

fn outvoted(ProcessorFamily { name, state, outvoted_blocks, .. }: &ProcessorFamily) -> Option<Finding> {
    let what = format!(
        "this node's processor for {name} is wrong: its results differ from the results that a quorum of validators \
         has confirmed. Blocks affected so far: {outvoted_blocks}"
    );
    let fix = "compare its program and settings with the other members', then restart it. The node's log names the \
               transactions";
    (*state == ProcessorState::Outvoted).then(|| Finding::error(what, fix))
}

fn failed(node: &NodeState, family: &ProcessorFamily) -> Option<Finding> {
    let failure = family.last_failure.as_ref()?;
    let what =
        format!("{} failed on batch {} {}", family.name, failure.batch_id, last_failure(node, failure));
    let fix = "look up the cause in docs/operate/troubleshooting.md, Processors";
    (node.time_ms.0.saturating_sub(failure.time_ms.0) < RECENT_MS).then(|| Finding::warning(what, fix))
}

fn idle(family: &ProcessorFamily) -> Option<Finding> {
    let name = &family.name;
    // Only a valid name is safe in a command.
    let fix = match check_cased_name(name) {
        Ok(()) => format!("run `dgt processor enable {name}`, or stop the processor"),
        Err(error) => format!("stop the processor, or rename its family: {error}"),
    };
    let what = format!("a processor has registered {name:?}, but the family is not enabled");
    (family.state == ProcessorState::NotEnabled).then(|| Finding::warning(what, fix))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::findings;
    use crate::commands::doctor::report::Severity;
    use crate::reading::node_status::with_families;

    #[test]
    fn an_unserved_family_is_an_error_with_its_cause() {
        let registered = |version: &str, is_answering: bool| json!([{"connections": 1, "is_answering": is_answering, "namespaces": [], "version": version}]);
        for (is_open, registered, cause) in [
            (false, json!([]), "the component port is closed"),
            (true, json!([]), "no processor has registered"),
            (true, registered("2", false), "its processor is connected, but does not respond"),
            (true, registered("1", true), "processors have registered only for 1"),
        ] {
            let family = json!({"state": "unserved", "unserved_versions": ["2"], "registered": registered});
            let mut node = with_families(&[family]);
            node.has_component_port = is_open;
            let found = Vec::from_iter(findings(&node).into_iter().map(|it| (it.severity, it.what)));
            assert_eq!(found, [(Severity::Error, format!("this node cannot run jar 2: {cause}"))]);
        }
    }

    #[test]
    fn recent_failures_and_families_that_are_not_enabled_are_warnings() {
        let failed = |time_ms: &str| -> Value {
            json!({"state": "serving", "last_failure": {"batch_id": "00".repeat(64), "cause": "slow", "time_ms": time_ms}})
        };
        let quiet = ["built_in", "paused", "replayed"].map(|state| json!({"state": state}));
        assert_eq!(findings(&with_families(&quiet)), []);
        let found =
            findings(&with_families(&[failed("1"), failed("695000"), json!({}), json!({"name": "$(x)"})]));
        assert!(found.len() == 3 && found.iter().all(|it| it.severity == Severity::Warning), "{found:?}");
        assert!(found[0].what.ends_with(" 5s ago: slow"), "{found:?}");
        assert!(
            found[1].fix.contains("`dgt processor enable jar`") && !found[2].fix.contains("$("),
            "{found:?}"
        );
    }
}
