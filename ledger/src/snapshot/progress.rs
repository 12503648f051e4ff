//! How far an installation has come.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct InstallProgress {
    pub step: InstallStep,
    pub done: u64,
    pub total: u64,
}

/// The long steps of [`Installation::stage`](super::Installation::stage), in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum InstallStep {
    /// Counts chunks.
    SortingState,
    /// Counts records.
    WritingState,
    /// Counts blocks. After the last one, the log is checked and its segments are built.
    WritingIds,
}
