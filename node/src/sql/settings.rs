use std::time::Duration;

/// The `query.*` settings.
#[derive(Clone, Copy, Debug)]
pub struct SqlSettings {
    pub(crate) enabled: bool,
    pub concurrent: usize,
    pub wait: Duration,
    pub timeout: Duration,
    pub rows: usize,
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
