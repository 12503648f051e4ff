use std::time::Duration;

/// The `query.*` settings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SqlSettings {
    pub(crate) enabled: bool,
    pub(crate) concurrent: usize,
    pub(crate) wait: Duration,
    pub(crate) timeout: Duration,
    pub(crate) rows: usize,
    pub(crate) answer_mib: usize,
    pub(crate) memory_mib: usize,
}

impl Default for SqlSettings {
    fn default() -> Self {
        Self {
            enabled: true,
            concurrent: 2,
            wait: Duration::from_secs(2),
            timeout: Duration::from_secs(10),
            rows: 10_000,
            answer_mib: 8,
            memory_mib: 256,
        }
    }
}
