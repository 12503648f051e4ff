//! Decides how each family with a processor fares, so that `/status`, metrics and commands agree.

use dgt_api_types::{EnabledFamily, ProcessorFamily, ProcessorState, U64};

use super::status::{FamilyStatus, NodeDescription, NodeStatus};

/// Sorted by name.
pub(crate) fn families(status: &NodeStatus, node: &NodeDescription) -> Vec<ProcessorFamily> {
    // A newcomer only replays, too, but must have its processors by the time it gets its seat.
    let needs_processors = status.following.is_none() || status.seat.joining.is_some();
    let is_built_in = |name: &str| node.families.iter().any(|family| family.names.contains(&name));
    let shapes = status.processors.iter().map(|it| shape(it, needs_processors, is_built_in(&it.name)));
    let mut shapes = Vec::from_iter(shapes);
    shapes.sort_by(|a, b| a.name.cmp(&b.name));
    shapes
}

fn shape(family: &FamilyStatus, needs_processors: bool, is_built_in: bool) -> ProcessorFamily {
    let is_served =
        |version: &str| family.registered.iter().any(|it| it.version == version && it.is_answering);
    let needed = family.enabled.iter().filter(|it| needs_processors && !is_built_in && !it.paused);
    let unserved_versions =
        Vec::from_iter(needed.flat_map(|it| &it.versions).filter(|version| !is_served(version)).cloned());
    let state = match &family.enabled {
        _ if is_built_in => ProcessorState::BuiltIn,
        None => ProcessorState::NotEnabled,
        Some(enabled) if enabled.paused => ProcessorState::Paused,
        Some(_) if !needs_processors => ProcessorState::Replayed,
        Some(_) if family.is_outvoted => ProcessorState::Outvoted,
        Some(_) if !unserved_versions.is_empty() => ProcessorState::Unserved,
        Some(_) if family.is_resting => ProcessorState::Resting,
        Some(_) => ProcessorState::Serving,
    };
    ProcessorFamily {
        dropped_batches: U64(family.dropped_batches),
        enabled: family.enabled.as_ref().map(|it| EnabledFamily {
            is_paused: it.paused,
            versions: it.versions.clone(),
            writes: it.writes.iter().map(ToString::to_string).collect(),
        }),
        is_resting: family.is_resting,
        last_failure: family.last_failure.clone(),
        name: family.name.clone(),
        outvoted_blocks: U64(family.outvoted_blocks),
        registered: family.registered.clone(),
        state,
        unserved_versions,
        waiting_batches: family.waiting_batches,
    }
}
