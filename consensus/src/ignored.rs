//! Why an input had no effect. Ignoring inputs is routine, so it is traced and never treated as an error.

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ignored {
    /// The view or height is already decided, or the answer came too late.
    Stale,
    /// The input is already known.
    Duplicate,
    /// The input is too far ahead of this node to be kept.
    TooFarAhead,
    /// The input conflicts with an earlier statement by the same signer. Only the earlier statement counts.
    Conflicting,
    /// The input is unexpected, such as an answer to a request that this node did not send.
    Unasked,
    /// A guard answer claims a view that is too high: neither the attached certificate nor this node's floor is close
    /// enough to support the claim.
    Unproven,
    /// The peer exceeded its request limit.
    TooMany,
    Halted,
}
