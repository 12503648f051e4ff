//! Why an input had no effect. Ignoring inputs is routine, so it is traced and never treated as an error.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ignored {
    /// The view or height is already decided, or the answer came too late.
    Stale,
    /// Already known.
    Duplicate,
    /// Too far ahead of this node to keep.
    TooFarAhead,
    /// Conflicts with an earlier statement of the same signer; the first one counts.
    Conflicting,
    /// The input is unexpected, such as an answer to a request that this node did not send.
    Unasked,
    /// A guard answer claims a view too far above both the attached certificate and this node's floor.
    Unproven,
    /// The peer exceeded its request limit.
    TooMany,
    Halted,
}
