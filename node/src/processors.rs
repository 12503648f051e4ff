//! Adds the external families and their processors to the status of any role.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use api::{Backlog, FamilyStatus, LinkTraffic, NodeStatus, RegisteredVersion, SignerShare, StatusSource};
use component::{Registration, Registry};
use ledger::Reader;
use ledger::reader::FileUse;

pub(crate) struct WithProcessors {
    /// It reports the figures of its pool, if it has one.
    pub(crate) role: Arc<dyn StatusSource>,
    pub(crate) reader: Reader,
    /// `None` if the component port is closed.
    pub(crate) registry: Option<Arc<Registry>>,
}

impl StatusSource for WithProcessors {
    fn time_ms(&self) -> u64 {
        crate::clock::wall_ms()
    }

    fn status(&self) -> NodeStatus {
        let mut status = self.role.status();
        let mut families: BTreeMap<String, FamilyStatus> = BTreeMap::new();
        let outvoted = self.registry.as_ref().map(|registry| registry.outvoted()).unwrap_or_default();
        // Whatever else reads the state reports that it is damaged. The status must still be served then.
        for (name, definition) in self.reader.external_families().unwrap_or_default() {
            let pooled = status.processors.iter().find(|it| it.name == name).cloned().unwrap_or_default();
            let family = FamilyStatus {
                enabled: Some(definition),
                is_outvoted: outvoted.contains(&name),
                outvoted_blocks: self.registry.as_ref().map_or(0, |registry| registry.outvoted_blocks(&name)),
                ..pooled
            };
            families.insert(name, family);
        }
        for registration in self.registry.iter().flat_map(|registry| registry.registrations()) {
            let Registration { family, version, namespaces, connections, is_answering } = registration;
            let registered = RegisteredVersion { connections, is_answering, namespaces, version };
            families.entry(family).or_default().registered.push(registered);
        }
        status.processors = families.into_iter().map(|(name, it)| FamilyStatus { name, ..it }).collect();
        status.has_component_port = self.registry.is_some();
        status
    }

    fn backlogs(&self) -> (Vec<Backlog>, Vec<SignerShare>) {
        self.role.backlogs()
    }

    fn why_needed(&self, since: Instant, height: u64) -> Option<String> {
        self.role.why_needed(since, height)
    }

    fn traffic(&self) -> LinkTraffic {
        self.role.traffic()
    }

    fn files(&self) -> Vec<FileUse> {
        self.role.files()
    }

    fn disk_free_bytes(&self) -> Option<u64> {
        self.role.disk_free_bytes()
    }
}
